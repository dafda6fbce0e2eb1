using Toystore.Core;

namespace Toystore.Cli.Init;

/// <summary>
/// The files of a region that joins a running cluster. They go into a folder of the cluster's own directory, whose secrets and
/// certificate authority they share. The cluster is only asked, not changed.
/// </summary>
internal sealed class JoiningRegion(string directory, Terminal terminal)
{
    private const string FolderPrefix = "region-";
    private const int MembersListed = 3;

    /// <summary>Reads the address of the member to ask.</summary>
    /// <exception cref="UsageException">The text is not an address, or does not fit the use of TLS.</exception>
    public static Uri MemberAt(string text, bool usesTls) =>
        !NodeAddress.TryParse(text, out var address)
            ? throw new UsageException($"--join is '{text}': give the HTTP address of a member, like 10.0.0.1:8101.")
        : address.IsSecure != usesTls
            ? throw new UsageException("For a cluster with TLS, give both --tls and an https:// address. Otherwise give neither.")
        : address.ToUri();

    /// <summary>Writes the files for the only region of a plan, then prints a list of them and the next steps.</summary>
    /// <exception cref="UsageException">The region cannot join, or its files exist already. Nothing was written.</exception>
    public async Task WriteAsync(InitPlan plan, TopologyReport cluster, bool replaces, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(directory, FolderPrefix + plan.Layout.All[0].Name);
        if (cluster.Members[0].Region is null || !NodeId.TryParse(cluster.FreeId, out var free))
        {
            throw new UsageException("The cluster has no regions. First name the one that its members are in: `toystore region add NAME`.");
        }

        if (cluster.Members.FirstOrDefault(member => plan.Members.Any(added => added.Peer.ToString() == member.Peer)) is { } same)
        {
            throw new UsageException($"{same.Peer} is the address of {same.Id}: list only new machines.");
        }

        if (!replaces && Path.Exists(folder))
        {
            throw new UsageException($"{folder} already exists, so nothing was written. Replace its files with --force.");
        }

        plan = plan with { FirstId = Math.Max(free.Value, LastPlannedId(folder) + 1) };
        if (plan.UsesTls)
        {
            InitCertificates.Add(plan, Path.Combine(directory, InitCertificates.Folder), TimeProvider.System.GetUtcNow());
        }

        var addresses = cluster.Members.OrderBy(static member => member.Away).Select(static member => member.Http).OfType<string>();
        var join = string.Join(',', addresses.Take(MembersListed).Select(http => plan.UsesTls ? $"https://{http}" : http));
        await new InitFiles(folder).WriteAsync(SystemdFiles.Joining(plan, join), terminal, cancellationToken);
    }

    // The cluster does not know the ids of other regions that have files, but have not joined yet.
    private ulong LastPlannedId(string except) =>
        (Directory.Exists(directory) ? Directory.GetDirectories(directory, FolderPrefix + "*") : [])
            .Where(folder => folder != except)
            .SelectMany(static folder => Directory.GetFiles(folder, "*.env"))
            .Select(static file => NodeId.TryParse(Path.GetFileNameWithoutExtension(file), out var id) ? id.Value : 0)
            .DefaultIfEmpty()
            .Max();
}
