using System.Collections.Concurrent;
using Toystore.Client;
using Toystore.Server.Console;

namespace Toystore.Cli.Dev;

/// <summary>
/// The local cluster as the page Play of its consoles uses it: the actions of <c>toystore dev</c>, and a client for each node.
/// </summary>
/// <param name="layout">The paths of the cluster's files.</param>
/// <param name="self">The id of the node that serves the page.</param>
internal sealed class PlayedCluster(DevLayout layout, string self) : ILocalCluster
{
    private readonly ConcurrentDictionary<string, ToystoreHttpClient> _clients = new(StringComparer.Ordinal); // one for each node so far

    /// <inheritdoc/>
    public string Self => self;

    /// <inheritdoc/>
    public string? Token { get; } = layout.ReadToken();

    /// <inheritdoc/>
    public IReadOnlyList<IReadOnlyList<string>> Sides => [.. Cluster.Sides.Select(side => side.Select(member => member.Id).ToList())];

    /// <inheritdoc/>
    public ILookup<string, string> Regions =>
        Cluster
            .Members.Where(static member => member.Region is not null)
            .ToLookup(static member => member.Region!, static member => member.Id);

    private LocalCluster Cluster => new(layout, TimeProvider.System);

    /// <inheritdoc/>
    public IToystore StoreOf(string node) => Client(node);

    /// <inheritdoc/>
    public IClusterView ViewOf(string node) => Client(node);

    /// <inheritdoc/>
    public void Cut(IEnumerable<string> nodes) => Cluster.Cut(nodes);

    /// <inheritdoc/>
    public bool IsLinkCut(string one, string other) => DevFaults.Read(layout.FaultsFile).IsLinkCut(one, other);

    /// <inheritdoc/>
    public void SetLink(string one, string other, bool isCut) => Cluster.SetLink(one, other, isCut);

    /// <inheritdoc/>
    public void Heal() => Cluster.Heal();

    /// <inheritdoc/>
    public bool IsRunning(string node) => layout.RunningNode(node) is not null;

    /// <inheritdoc/>
    public Task StartAsync(string node, CancellationToken cancellationToken) => Cluster.StartAsync(Cluster.Find(node), cancellationToken);

    /// <inheritdoc/>
    public async Task<string> AddAsync(CancellationToken cancellationToken) => (await Cluster.AddAsync(cancellationToken)).Member.Id;

    /// <inheritdoc/>
    public Task WipeAsync(string node, CancellationToken cancellationToken) => Cluster.WipeAsync(node, cancellationToken);

    private ToystoreHttpClient Client(string node) =>
        _clients.GetOrAdd(node, id => new ToystoreHttpClient(
            ToystoreHttpOptions.ForCommandLine([new Uri($"http://{Cluster.Find(id).Http}")]) with
            {
                Token = Token,
            }
        ));
}
