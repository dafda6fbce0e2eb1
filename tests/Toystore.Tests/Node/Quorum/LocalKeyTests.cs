using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Plain requests for local keys (regions.md, rules 1, 4, 7 and 13). Nodes 0 to 2 vote in east, and 3 to 6 are in west.</summary>
public sealed class LocalKeyTests
{
    private const string Local = "local/k";

    internal static readonly ClusterShape Shape = ClusterShape.Of(new RegionPlan(3, 4)) with
    {
        Settings = new ClusterSettings(CommandOrder.All, WithoutMajority.Refuse),
    };

    private static CancellationToken Cancel => CancellationToken.None;

    [Fact]
    public void Every_node_sees_the_writes_of_its_region_without_waiting_for_another() => TestCluster.Run(Shape, async cluster =>
        {
            await WithinRegionAsync(cluster, async () =>
            {
                foreach (var node in cluster.NodesIn("west"))
                {
                    Assert.Equal("OK", await cluster.CallAsync(node, $"set {Local} {node}"));
                    await cluster.PutAsync(node, "local/put", $"{node}", TestCluster.ContextOf(await cluster[node].GetAsync("local/put")));
                    foreach (var reader in cluster.NodesIn("west"))
                    {
                        Assert.Equal($"{node}", await cluster.CallAsync(reader, $"get {Local}"));
                        Assert.Equal($"{node}", await cluster.ReadAsync(reader, "local/put"));
                    }
                }
            });
            await cluster.PassAsync(200);
            Assert.Equal("6", await cluster.CallAsync(0, $"get {Local}"));
        });

    [Fact]
    public void A_member_of_the_region_stands_in_although_global_keys_refuse_without_a_majority() => TestCluster.Run(Shape, async cluster =>
        {
            var owners = cluster.OwnersIn("west", Local);
            cluster.Part(owners[1], owners[2]);
            await WithinRegionAsync(cluster, async () =>
            {
                Assert.Equal("OK", await cluster.CallAsync(owners[0], $"set {Local} 1"));
                Assert.Equal("1", await cluster.CallAsync(owners[0], $"get {Local}"));
            });
        });

    [Fact]
    public void An_owner_without_its_region_serves_stale_reads_and_refuses_writes() =>
        TestCluster.Run(Shape with { Set = static options => options.StaleReads = true }, async cluster =>
        {
            var owner = cluster.OwnersIn("west", Local)[0];
            await cluster.PutAsync(owner, Local, "1");
            cluster.Part([.. cluster.NodesIn("west").Except([owner])]);
            await WithinRegionAsync(cluster, async () =>
            {
                Assert.True((await cluster[owner].GetAsync(Local)).MayBeStale);
                Assert.Equal("1", await cluster.CallAsync(owner, $"get {Local}"));
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(owner, $"set {Local} 2"));
            });
        });

    [Fact]
    public void Requests_that_wait_for_the_voters_do_not_use_up_the_limit_of_local_ones() =>
        TestCluster.Run(Shape with { Set = static options => options.RequestsMax = 20 }, async cluster =>
        {
            var far = Enumerable.Range(0, 20).Select(number => cluster.CallAsync(3, $"get {number}")).ToList();
            Assert.Equal("TRYAGAIN", await cluster.CallAsync(3, "get global"));
            Assert.Equal("OK", await cluster.CallAsync(3, $"set {Local} 1"));
            Assert.Equal("3", await cluster.CallAsync(3, $"bitcount {Local}"));
            Assert.DoesNotContain(far, static read => read.IsCompleted);
            await Task.WhenAll(far);
        });

    [Fact]
    public void Distant_voters_do_not_delay_the_hedging_of_local_reads() => TestCluster.Run(Shape, async cluster =>
        {
            var owners = cluster.OwnersIn("west", Local);
            await Task.WhenAll(Enumerable.Range(0, 200).Select(number => cluster.CallAsync(owners[0], $"get {number}")));
            var reads = 0;
            foreach (var other in owners[1..])
            {
                cluster.Link(owners[0], other).Rule = request =>
                    request is PeerRequest.ReadDigest && reads++ == 0 ? Passage.LoseRequest : Passage.Deliver;
            }

            await WithinRegionAsync(cluster, async () => Assert.Equal("nil", await cluster.CallAsync(owners[0], $"get {Local}")));
            Assert.Equal(2, reads);
        });

    [Theory]
    [InlineData("set late/k 2", "OK")]
    [InlineData("get late/k", "1")]
    [InlineData("incr late/k", "ERR")]
    public void A_request_of_a_node_that_has_missed_a_new_prefix_goes_on_as_a_local_one(string request, string reply) =>
        TestCluster.Run(Shape, async cluster =>
        {
            cluster.Follow(WithLatePrefix(cluster, isLocal: true), 0, 1, 2, 4, 5, 6);
            foreach (var (from, to) in cluster.NodesIn("west").SelectMany(from => Enumerable.Range(0, 4).Select(to => (from, to))))
            {
                cluster.Link(from, to).Rule = _ => from == 3 ? Passage.Deliver : Passage.Refuse;
            }

            Assert.Equal("OK", await cluster.CallAsync(cluster.OwnersIn("west", "late/k").First(node => node != 3), "set late/k 1"));
            Assert.False(cluster.Nodes[3].Engine.Snapshot.IsLocal("late/k"u8));
            Assert.Equal(reply, await cluster.CallAsync(3, request));
            Assert.Equal(reply == "OK" ? "2" : "1", await cluster.CallAsync(3, "get late/k"));
        });

    [Fact]
    public void Reads_and_writes_of_applications_go_on_as_local_ones_too() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Follow(WithLatePrefix(cluster, isLocal: true), 0);
            await cluster.PutAsync(1, "late/k", "1");
            Assert.Equal("1", await cluster.ReadAsync(2, "late/k"));
            Assert.All(cluster.Nodes, static node => Assert.True(node.Engine.Snapshot.IsLocal("late/k"u8)));
        });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Without_regions_local_keys_do_not_wait_for_a_hung_leader(int members) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            cluster.FollowAll(WithLatePrefix(cluster, isLocal: true));
            await cluster.PassAsync(1000);
            var leader = cluster.Leader();
            var others = Enumerable.Range(0, members).Except([leader]).ToList();
            foreach (var other in others)
            {
                cluster.Link(other, leader).Hold();
                cluster.Link(leader, other).Hold();
            }

            // The leader is one of the key's owners, and the clients' nodes are the other two.
            var key = cluster.KeyWhere(owners => owners.Contains(leader), "late/");
            var owners = cluster.OwnersOf(key).Except([leader]).ToArray();
            var global = cluster.CallAsync(owners[0], "set global 1");
            var (_, milliseconds) = await cluster.TimeAsync(async () =>
            {
                Assert.Equal("OK", await cluster.CallAsync(owners[0], $"set {key} 1"));
                Assert.Equal("1", await cluster.CallAsync(owners[1], $"get {key}"));
                await cluster.PutAsync(owners[1], key, "2", TestCluster.ContextOf(await cluster[owners[1]].GetAsync(key)));
                Assert.Equal("2", await cluster.ReadAsync(owners[0], key));
                return await cluster.CallAsync(owners[0], $"del {key}");
            });
            Assert.InRange(milliseconds, 0, 100); // a question to the hung owner is hedged
            Assert.False(global.IsCompleted);
            Assert.Equal("nil", await cluster.CallAsync(owners[1], $"get {key}"));
            await global;
        });

    [Fact]
    public void A_cart_takes_items_in_both_regions_during_a_cut_and_has_all_afterwards() => TestCluster.Run(Shape, async cluster =>
        {
            await AddAsync(0, "eggs");
            await cluster.PassAsync(200);
            cluster.Part(cluster.NodesIn("west"));
            await WithinRegionAsync(cluster, () => Task.WhenAll(AddAsync(1, "ham"), AddAsync(3, "jam"), AddAsync(4, "tea")));
            Assert.Equal(["eggs", "jam", "tea"], (await cluster[5].GetAsync<string[]>(Local, Merge, null, Cancel))!.Order());
            cluster.Heal();
            await cluster.PassAsync(15_000);
            foreach (var node in (int[])[2, 6])
            {
                Assert.Equal(["eggs", "ham", "jam", "tea"], (await cluster[node].GetAsync<string[]>(Local, Merge, null, Cancel))!.Order());
            }

            Task AddAsync(int node, string item) =>
                cluster[node].UpdateAsync<string[]>(Local, cart => [.. cart ?? [], item], Merge, Cancel).AsTask();

            static string[] Merge(string[] one, string[] other) => [.. one.Union(other)];
        });

    /// <summary>Returns the next topology, in which <c>late/</c> is local or global.</summary>
    internal static Topology WithLatePrefix(TestCluster cluster, bool isLocal) =>
        Assert
            .IsType<ChangeOutcome.Made>(cluster.Nodes[0].Engine.Snapshot.Topology.Change([new TopologyChange.SetLocal("late/", isLocal)]))
            .Next;

    /// <summary>Runs requests, which together must take less time than a message to the other region.</summary>
    internal static async Task WithinRegionAsync(TestCluster cluster, Func<Task> requests)
    {
        var began = cluster.Time.GetTimestamp();
        await requests();
        Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, Shape.Regions!.Delay * 0.9);
    }
}
