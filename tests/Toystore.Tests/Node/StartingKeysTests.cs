using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node;

/// <summary>Nodes with and without a cluster key, and whom they admit. Only their announced names are off loopback.</summary>
public sealed class StartingKeysTests : IDisposable
{
    private const string Elsewhere = "elsewhere.invalid:9101";

    private readonly TemporaryDirectory _files = new();
    private readonly string _first = LocalNode.FreeAddress();
    private readonly string _second = LocalNode.FreeAddress();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task Several_members_off_loopback_do_not_start_without_a_key(int number, bool joins)
    {
        await using var node = LocalNode.Of(number, Elsewhere, _second);
        node.Options.ListenPeer = _first;
        node.Options.Joins = joins;
        await AssertRefusedAsync(node);
    }

    [Fact]
    public async Task A_node_off_loopback_without_a_key_serves_alone_and_admits_a_peer_once_it_has_one()
    {
        await using var first = LocalNode.Of(1, Elsewhere);
        first.Options.ListenPeer = _first;
        await first.StartAsync();
        await first.UntilWritableAsync();
        await first.Node.SetAsync("k", "v", cancellationToken: Cancel);

        await using var guest = Joiner();
        await guest.StartAsync();
        await guest.UntilProblemAsync("n1 has no cluster key in use");
        Assert.Single((await first.Node.TopologyAsync(Cancel)).Members);

        var added = await first.Node.ChangeKeysAsync(new KeyChange("add", LocalNode.Key), Cancel);
        await first.Node.ChangeKeysAsync(new KeyChange("use", added.Members[0].Keys![0]), Cancel);
        await guest.UntilProblemAsync("n1 demands the cluster key");
    }

    [Fact]
    [Integration]
    public async Task A_joining_node_needs_the_key_also_on_loopback_and_keeps_the_one_that_it_has_fetched()
    {
        await using var first = LocalNode.Of(1, _first);
        first.Options.ClusterKeys.Add(LocalNode.Key);
        await first.StartAsync();
        await first.UntilWritableAsync();
        await first.Node.SetAsync("k", "v", cancellationToken: Cancel);

        await using var second = OnDisk(Joiner());
        await second.StartAsync();
        await second.UntilProblemAsync("n1 demands the cluster key, and n2 has none");
        Assert.Null((await second.Node.TopologyAsync(Cancel)).Epoch);

        second.Options.FetchKeys = static _ => Task.FromResult<string[]>([LocalNode.Key]);
        await second.StartAsync();
        await second.UntilWritableAsync();

        second.Options.FetchKeys = static _ => throw new InvalidOperationException("it has the key");
        await second.StartAsync();
        await second.UntilWritableAsync();
        Assert.Equal("v", await second.Node.GetStringAsync("k", Cancel));
    }

    [Fact]
    [Integration]
    public async Task Members_that_only_the_disk_names_count_too_and_a_key_opens_that_disk()
    {
        await using var first = OnDisk(LocalNode.Of(1, _first));
        await first.StartAsync();
        await using var second = Joiner();
        await second.StartAsync();
        await second.UntilWritableAsync();

        first.Options.ListenPeer = _first;
        first.Options.Members[0].Peer = Elsewhere;
        await AssertRefusedAsync(first);

        first.Options.ClusterKeys.Add(LocalNode.Key);
        await first.StartAsync();
        await first.Node.Loaded;
        Assert.Equal(2, (await first.Node.TopologyAsync(Cancel)).Members.Count);
    }

    private static async Task AssertRefusedAsync(LocalNode node)
    {
        var refusal = await Assert.ThrowsAnyAsync<OptionsValidationException>(node.StartAsync);
        Assert.Contains($"anybody who reaches {Elsewhere}", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("TOYSTORE_CLUSTER_KEYS", refusal.Message, StringComparison.Ordinal);
    }

    private LocalNode Joiner()
    {
        var node = LocalNode.Of(2, _first, _second);
        node.Options.Joins = true;
        return node;
    }

    private LocalNode OnDisk(LocalNode node)
    {
        node.Options.Store = StoreKind.RocksDb;
        node.Options.DataDirectory = _files[node.Options.NodeId];
        return node;
    }
}
