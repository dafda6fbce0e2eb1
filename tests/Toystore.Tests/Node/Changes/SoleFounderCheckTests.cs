using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node.Changes;

/// <summary>A node that was started alone, and the greetings of nodes that know its id.</summary>
public sealed class SoleFounderCheckTests : IAsyncDisposable
{
    private const string OtherCluster = "11111111-2222-3333-4444-555555555555";

    private static readonly Hello Claim = new(0, 0, new(new Guid(OtherCluster)), new(2), new(1), new Epoch(7, 3), 0, PeerLane.Data, 0);

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData(1, true, false, true)]
    [InlineData(60, false, false, true)]
    [InlineData(60, true, true, true)]
    [InlineData(60, true, false, false)]
    public async Task Only_its_own_cluster_stops_a_node_that_has_data_and_is_not_new(int seconds, bool hasData, bool isAdmitted, bool stops)
    {
        var check = await StartAsync();
        if (hasData)
        {
            await _store.WriteAsync(new StoreBatch().Put(StoreKey.Data("k"), new byte[1]), Durability.Os, Cancel);
        }

        _time.Advance(TimeSpan.FromSeconds(seconds));
        var hello = isAdmitted ? Claim with { Cluster = new(new Guid(LocalNode.Cluster)) } : Claim;
        Assert.True(check.Note(new PeerGreeting(hello, "there", isAdmitted ? CallerTrust.Proved : CallerTrust.SameMachine)));
        Assert.Equal(stops, await check.FindProblemAsync(Cancel) is not null);
    }

    [Fact]
    public async Task A_greeting_is_no_claim_if_it_is_for_another_id_or_from_a_node_that_joins()
    {
        var check = await StartAsync();
        Hello[] hellos =
        [
            Claim with
            {
                Expected = new(3),
            },
            Claim with
            {
                Epoch = default,
            },
            Claim with
            {
                Cluster = new(new Guid(LocalNode.Cluster)),
                Epoch = new Epoch(7, 2),
            },
        ];
        Assert.All(hellos, hello => Assert.False(check.Note(new PeerGreeting(hello, "there", CallerTrust.Proved))));
        Assert.Null(await check.FindProblemAsync(Cancel));
    }

    [Fact]
    public async Task A_greeting_that_came_before_the_disk_was_read_is_judged_by_the_topology_on_it()
    {
        var setup = OptionsReader.Read(LocalNode.Of(1, "127.0.0.1:9101").Options, out _)!;
        var known = new KnownTopology(setup);
        var check = new SoleFounderCheck(setup, known, _store, _time, NullLogger.Instance);
        Assert.True(check.Note(new PeerGreeting(Claim with { Cluster = setup.Topology.ClusterId }, "there", CallerTrust.Proved)));

        var edition = Edition.First(setup.Topology, setup.Self, default, "The cluster was founded.");
        AcceptorName[] acceptors = [new(setup.Self, new DiskId(1))];
        var first = Decree.First(setup.Seeds!, Claim.Epoch.Lineage, acceptors, edition.Encode());
        known.Newest = new KnownDecree(first.Next(acceptors, first.Value).Next(acceptors, first.Value), edition);
        await check.LoadAsync(Cancel);
        Assert.Null(await check.FindProblemAsync(Cancel));
    }

    [Theory]
    [Integration]
    [InlineData(LocalNode.Cluster)]
    [InlineData(OtherCluster)]
    public async Task An_emptied_first_node_serves_no_empty_store_and_comes_back_as_it_says(string clusterAfterLoss)
    {
        using var files = new TemporaryDirectory();
        string[] peers = [LocalNode.FreeAddress(), LocalNode.FreeAddress(), LocalNode.FreeAddress()];
        await using var first = LocalNode.Of(1, peers[0]);
        await using var second = LocalNode.Of(2, peers);
        await using var third = LocalNode.Of(3, peers);
        await first.StartAsync();
        foreach (var node in (LocalNode[])[second, third])
        {
            node.Options.Joins = true;
            await node.StartAsync();
            await node.UntilWritableAsync();
        }

        await LocalNode.UntilAsync(async () => (await second.Node.MovesAsync(Cancel)).Settled);
        await second.Node.SetAsync("k", "v", cancellationToken: Cancel);
        await first.DisposeAsync();

        first.Options.ClusterId = clusterAfterLoss;
        first.Options.Store = StoreKind.RocksDb;
        first.Options.DataDirectory = files["lost"];
        await first.StartAsync();

        // With the id of its cluster, the node may get the topology before it has founded its own.
        await LocalNode.UntilAsync(async () =>
            first.Node.Problem?.Contains("--id n1", StringComparison.Ordinal) == true
            || (await first.Node.TopologyAsync(Cancel)).Members.Count == 3
        );
        Assert.IsNotType<ReadOutcome.NotFound>(await first.Node.GetAsync("k", null, Cancel));

        first.Options.ClusterId = LocalNode.Cluster;
        first.Options.DataDirectory = files["emptied"];
        first.Options.Joins = true;
        first.Options.Members.Add(second.Options.Members[1]);
        await first.StartAsync();
        await first.UntilWritableAsync();
        Assert.Equal("v", await first.Node.GetStringAsync("k", Cancel));
        await first.DisposeAsync();
    }

    [Fact]
    public async Task A_claim_holds_at_later_starts_until_the_node_has_another_address()
    {
        var check = await StartAsync();
        check.Note(new PeerGreeting(Claim, "there", CallerTrust.SameMachine));
        var problem = await check.FindProblemAsync(Cancel);
        Assert.Contains("--id n1 --peer 127.0.0.1:9101 --join", problem, StringComparison.Ordinal);

        Assert.Equal(problem, await (await StartAsync()).FindProblemAsync(Cancel));
        Assert.Null(await (await StartAsync("127.0.0.1:9102")).FindProblemAsync(Cancel));
    }

    [Fact]
    public async Task A_restart_undoes_the_claim_of_a_stranger()
    {
        var check = await StartAsync();
        check.Note(new PeerGreeting(Claim, "there", CallerTrust.Stranger));
        Assert.Contains("restart this node", await check.FindProblemAsync(Cancel), StringComparison.Ordinal);
        Assert.Null(await (await StartAsync()).FindProblemAsync(Cancel));
    }

    [Fact]
    [Integration]
    public async Task A_member_with_the_key_stops_a_first_node_that_has_another_cluster_id_and_has_taken_writes()
    {
        using var files = new TemporaryDirectory();
        string[] peers = [LocalNode.FreeAddress(), LocalNode.FreeAddress()];
        await using var first = LocalNode.Of(1, peers[0]);
        await using var second = LocalNode.Of(2, peers);
        first.Options.ClusterKeys = [Convert.ToBase64String(new byte[32])];
        second.Options.ClusterKeys = first.Options.ClusterKeys;
        second.Options.Joins = true;
        second.Options.Store = StoreKind.RocksDb;
        second.Options.DataDirectory = files["second"];
        await first.StartAsync();
        await second.StartAsync();
        await second.UntilWritableAsync();
        await second.DisposeAsync();

        first.Options.ClusterId = OtherCluster;
        first.Options.Store = StoreKind.RocksDb;
        first.Options.DataDirectory = files["lost"];
        await first.StartAsync();
        await first.UntilWritableAsync();
        await first.Node.SetAsync("k", "v", cancellationToken: Cancel);
        await first.StartAsync(); // its disk is not new any more

        await second.StartAsync();
        await LocalNode.UntilAsync(() => Task.FromResult(first.Node.Problem?.Contains("--id n1", StringComparison.Ordinal) == true));
        await first.DisposeAsync();
        await second.DisposeAsync();
    }

    private async Task<SoleFounderCheck> StartAsync(string peer = "127.0.0.1:9101")
    {
        var setup = OptionsReader.Read(LocalNode.Of(1, peer).Options, out _)!;
        var check = new SoleFounderCheck(setup, new KnownTopology(setup), _store, _time, NullLogger.Instance);
        await check.LoadAsync(Cancel);
        return check;
    }
}
