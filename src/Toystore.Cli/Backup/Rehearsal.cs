using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Node.Backup;
using Toystore.Queues;

namespace Toystore.Cli.Backup;

/// <summary>
/// Restores a backup into a cluster of one, inside this process and in a temporary directory, and compares the result with it.
/// </summary>
internal static class Rehearsal
{
    /// <summary>Rehearses. Returns the restore, and the sentences about keys that are not as in the backup.</summary>
    public static async Task<(RestoreState Restore, List<string> Problems)> RunAsync(
        Terminal terminal,
        Archive archive,
        BackupManifest backup,
        CancellationToken cancellationToken
    )
    {
        var directory = Directory.CreateTempSubdirectory("toystore-rehearsal-");
        try
        {
            var options = new ToystoreOptions
            {
                ClusterId = archive.Cluster,
                NodeId = "n1",
                Members = [new MemberOptions { Id = "n1", Peer = $"127.0.0.1:{FreePort()}" }],
                DataDirectory = directory.FullName,
                Durability = WriteDurability.Os,
                ValueBytesMax = 64 << 20,
                Timeout = TimeSpan.FromSeconds(30),
            };
            await using var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
            await node.StartAsync(cancellationToken);
            var cluster = new RetryingCluster(node.Backup, RetryingCluster.UsualTimeout, TimeProvider.System);
            var restored = await RestoreAsync("Restoring", isDryRun: false);
            var again = await RestoreAsync("Comparing", isDryRun: true);

            // A key that is missing would be added.
            return (
                restored,
                [
                    .. restored.Examples.GetValueOrDefault(Restored.Refused, []),
                    .. again.Examples.GetValueOrDefault(Restored.Added, []).Select(static key => $"{key} is missing after the restore."),
                ]
            );

            async Task<RestoreState> RestoreAsync(string doing, bool isDryRun)
            {
                var target = await cluster.AskAsync(its => its.BackupStateAsync(cancellationToken), cancellationToken);
                var state = RestoreRun.Begin(target, new RestoreOrder(backup.Id, RestoreMode.Missing, "", null, null, QueueFate.Skip));
                var run = new RestoreRun(cluster, archive, backup, state) { IsDryRun = isDryRun, KeepsState = false };
                await BackupProgressBar.ShowAsync(terminal, doing, run.RunAsync(cancellationToken), () => run.Progress);
                return state;
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
