using Microsoft.Extensions.Logging;
using Toystore.Node.Backup;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Settings;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>The certificate and the keys in the files that a node's options name.</summary>
/// <param name="Tls">The use of TLS between the nodes; null for none.</param>
/// <param name="DiskKey">The key under which secrets are stored; null for none.</param>
/// <param name="OldDiskKey">A key under which they may have been stored; null for none.</param>
/// <param name="BackupKey">The key of the node's own backups.</param>
internal sealed record NodeSecrets(PeerTls? Tls, DiskKey? DiskKey, DiskKey? OldDiskKey, BackupKey BackupKey)
{
    /// <summary>Reads the files.</summary>
    /// <exception cref="SettingsException">A file cannot be used.</exception>
    public static NodeSecrets Read(ToystoreOptions options, NodeSetup setup, TimeProvider time, ILoggerFactory loggers) =>
        new(
            options.PeerTlsInUse is { } mode ? ReadTls(options, mode, setup, time, loggers.CreateLogger<WatchedCertificate>()) : null,
            ReadKey(options.DiskKey, "DiskKey (--disk-key)"),
            ReadKey(options.OldDiskKey, "OldDiskKey (--old-disk-key)"),
            ReadBackupKey(options.Backup.Key)
        );

    /// <summary>Returns the store that the node is to use. Disposes of <paramref name="store"/> if the node cannot start with it.</summary>
    /// <exception cref="StoreException">The store has secrets under another key.</exception>
    public async Task<IStore> UnlockAsync(IStore store, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        try
        {
            return await WrappingStore.OpenAsync(store, DiskKey, OldDiskKey, time, logger, cancellationToken);
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    private static PeerTls ReadTls(ToystoreOptions options, PeerTlsMode mode, NodeSetup setup, TimeProvider time, ILogger logger)
    {
        try
        {
            var key = string.IsNullOrEmpty(options.PeerKey) ? null : options.PeerKey;
            var tls = new PeerTls(new WatchedCertificate(options.PeerCertificate!, key, options.PeerAuthority, time, logger))
            {
                Connects = mode != PeerTlsMode.Accept,
                AllowsPlain = mode != PeerTlsMode.Require,
                ChecksNames = options.PeerNames != PeerNamesKind.Any,
            };
            return tls.NameProblem(tls.Certificate.Current().Shown.TargetCertificate, setup.Topology.ClusterId, setup.Self) is { } problem
                ? throw Refusal($"The certificate in {options.PeerCertificate} {problem}. To set the id of a joining node, use --id.")
                : tls;
        }
        catch (Exception problem) when (WatchedCertificate.IsOfFiles(problem))
        {
            throw Refusal(
                $"The peer certificate cannot be used: {problem.Message} PeerCertificate, PeerKey and PeerAuthority (--peer-certificate, --peer-key, --peer-ca) must be PEM files; `toystore certificates make` creates them."
            );
        }
    }

    private static DiskKey? ReadKey(string? path, string option)
    {
        try
        {
            return string.IsNullOrEmpty(path) ? null : DiskKey.Read(path);
        }
        catch (Exception problem) when (WatchedCertificate.IsOfFiles(problem))
        {
            throw Refusal($"{option} cannot be used: {problem.Message} `openssl rand -base64 32` makes a new key.");
        }
    }

    private static BackupKey ReadBackupKey(string? path)
    {
        try
        {
            return BackupKey.Read(path);
        }
        catch (BackupException problem)
        {
            throw Refusal(problem.Message);
        }
    }

    private static SettingsException Refusal(string problem) => new(typeof(ToystoreOptions), [problem]);
}
