using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Regions.Layouts;

namespace Toystore.Tests.Node.Regions;

/// <summary>Global keys in a region that is cut off from their voters (docs/protocols/regions.md, rule 3).</summary>
public sealed class RegionFallbackTests
{
    [Theory]
    [InlineData(OneVotes)]
    [InlineData(TwoVote)]
    [InlineData(ThreeVote)]
    public void Both_sides_read_and_write_and_merge_afterwards(string voting) => TestCluster.Run(ShapeOf(voting), async cluster =>
        {
            await CallAsync(cluster, 0, "set old v", "set gone v", $"sadd set {Twenty}");
            await CutOffWestAsync(cluster);

            var began = cluster.Time.GetTimestamp();
            Assert.Equal("v nil OK 1 1", await CallAsync(cluster, 3, "get old", "get new", "set new w", "del gone", "hset hash west 1"));
            Assert.Equal("w nil 1 0", await CallAsync(cluster, 4, "get new", "get gone", "hget hash west", "scard absent"));
            Assert.Equal("1 1 0 20", await CallAsync(cluster, 5, "sadd set west", "srem set 1", "srem set 1", "scard set"));
            Assert.Equal("OK [1 2]", await CallAsync(cluster, 5, "mset x 1 y 2", "mget x y"));
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 50);
            Assert.Equal("OK 1 1", await CallAsync(cluster, 1, "set old e", "hset hash east 1", "sadd set east"));

            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("[e w nil] 2 21", await CallAsync(cluster, 2, "mget old new gone", "hlen hash", "scard set"));
        });

    [Theory]
    [InlineData(OneVotes)]
    [InlineData(TwoVote)]
    [InlineData(ThreeVote)]
    public void Atomic_operations_and_strict_requests_are_refused(string voting) => TestCluster.Run(ShapeOf(voting), async cluster =>
        {
            await CallAsync(cluster, 0, "set k 1", "rpush list a");
            await CutOffWestAsync(cluster);
            foreach (var node in cluster.NodesIn("west"))
            {
                foreach (var request in (string[])["incr k", "lpop list", "set lock me nx", "rename k other", "sunionstore {k}a {k}b"])
                {
                    Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(node, request));
                }

                Assert.IsType<ReadOutcome.Unavailable>(await cluster[node].GetAsync("k", new ReadOptions { Sloppy = false }));
                Assert.IsType<WriteOutcome.NotDone>(await cluster[node].DeleteAsync("k", new WriteOptions { Sloppy = false }));
            }
        });

    [Fact]
    public void Outcomes_say_that_they_are_not_strict_even_at_a_node_without_a_copy() =>
        TestCluster.Run(ClusterShape.Of(PlanOf(OneVotes) with { InWest = 4 }) with { Set = ShapeOf(OneVotes).Set }, async cluster =>
        {
            await CutOffWestAsync(cluster);
            var node = cluster.NodesIn("west").Except(cluster.OwnersIn("west", "k")).Single();
            Assert.True(await cluster[node].GetAsync("k") is ReadOutcome.NotFound { MayBeStale: true });
            Assert.True(await cluster[node].PutAsync("k", TestCluster.Value("v")) is WriteOutcome.Done { StandIns: >= 2 });
            Assert.True(await cluster[node].GetAsync("k") is ReadOutcome.Found { MayBeStale: true });
        });

    [Theory]
    [InlineData("lww")]
    [InlineData("replace")]
    [InlineData("siblings")]
    public void A_delete_is_the_last_write_even_if_the_region_has_never_seen_the_key(string policy) =>
        TestCluster.Run(
            ShapeOf(OneVotes) with
            {
                Set = options => options.Policies.Add(new() { Prefix = "k", Policy = policy }),
            },
            async cluster =>
            {
                await CutOffWestAsync(cluster);
                Assert.Equal("OK", await cluster.CallAsync(0, "set k v"));
                await cluster.PassAsync(1000);
                Assert.IsType<WriteOutcome.Done>(await cluster[3].DeleteAsync("k"));

                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("nil", await cluster.CallAsync(0, "get k"));
            }
        );

    [Fact]
    public void Without_stale_reads_the_region_takes_only_writes() => TestCluster.Run(ClusterShape.Of(PlanOf(OneVotes)), async cluster =>
        {
            await CutOffWestAsync(cluster);
            Assert.Equal("OK 1 CLUSTERDOWN CLUSTERDOWN", await CallAsync(cluster, 3, "set k v", "sadd s a", "get k", "scard s"));
        });

    [Fact]
    public void Without_majority_refuse_stops_only_Redis_commands() =>
        TestCluster.Run(
            ShapeOf(OneVotes) with
            {
                Settings = new ClusterSettings { WithoutMajority = WithoutMajority.Refuse },
            },
            async cluster =>
            {
                await CutOffWestAsync(cluster);
                await cluster.PutAsync(3, "k", "v");
                Assert.Equal("v", await cluster.ReadAsync(4, "k"));
                Assert.Equal("CLUSTERDOWN CLUSTERDOWN CLUSTERDOWN", await CallAsync(cluster, 3, "set k w", "get k", "sadd s a"));
            }
        );

    [Theory]
    [InlineData(OneVotes, true)]
    [InlineData(OneVotes, false)]
    [InlineData(TwoVote, false)]
    public void A_cart_takes_items_on_both_sides(string voting, bool hasStaleReads) =>
        TestCluster.Run(ShapeOf(voting) with { Set = options => options.StaleReads = hasStaleReads }, async cluster =>
        {
            await AddAsync(0, 1);
            await CutOffWestAsync(cluster);
            Assert.Equal("1 2", await AddAsync(3, 2));
            Assert.Equal("1 2 3", await AddAsync(4, 3));
            Assert.Equal("1 4", await AddAsync(1, 4));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("1 2 3 4 5", await AddAsync(5, 5));

            async Task<string> AddAsync(int node, int item)
            {
                var cart = await cluster[node]
                    .UpdateAsync<int[]>("cart", items => [.. items ?? [], item], (one, other) => [.. one.Union(other)]);
                return string.Join(' ', cart.Order());
            }
        });

    [Theory]
    [InlineData(OneVotes)]
    [InlineData(TwoVote)]
    public void A_counter_that_merges_keeps_the_increments_of_all_nodes(string voting) =>
        TestCluster.Run(
            ShapeOf(voting) with
            {
                Set = static options => options.Policies.Add(new() { Prefix = "n", Policy = "counters" }),
            },
            async cluster =>
            {
                await cluster.CallAsync(0, "incr n");
                await CutOffWestAsync(cluster);
                for (var node = 0; node < 6; node++)
                {
                    await CallAsync(cluster, node, "incr n", "incr n");
                }

                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("14", await cluster.CallAsync(4, "incr n"));
            }
        );

    [Fact]
    public void A_list_that_was_cached_in_the_region_does_not_give_a_popped_item_again() =>
        TestCluster.Run(ShapeOf(ThreeVote), async cluster =>
        {
            await cluster.CallAsync(0, $"rpush list {Twenty}");
            await CutOffWestAsync(cluster);
            Assert.Equal("1", await cluster.CallAsync(0, "lpop list"));
            Assert.Equal("21 1", await CallAsync(cluster, 3, "rpush list west", "lindex list 0"));

            cluster.Heal();
            cluster.Part(cluster.NodesIn("east"));
            Assert.Equal("2 19", await CallAsync(cluster, 3, "lpop list", "llen list"));
        });

    [Fact]
    public void A_set_that_was_cached_in_part_in_the_region_is_completed_from_the_voters() =>
        TestCluster.Run(ShapeOf(ThreeVote, roundTripMs: 0), async cluster =>
        {
            await cluster.CallAsync(0, $"sadd set {Twenty}");
            await CutOffWestAsync(cluster);
            Assert.Equal("1", await cluster.CallAsync(0, "sadd set east"));
            await cluster.PassAsync(1000);

            // Read repair brings west the head without the new member.
            cluster.Heal();
            await cluster[cluster.OwnersIn("west", "set")[0]].GetAsync("set", new ReadOptions { R = 3 });
            cluster.Part(cluster.NodesIn("west"));
            Assert.Equal("20", await cluster.CallAsync(3, "scard set"));

            cluster.Heal();
            cluster.Part(cluster.NodesIn("east"));
            Assert.Equal("21", await cluster.CallAsync(3, "scard set"));
        });

    [Theory]
    [InlineData(null)]
    [InlineData(OneVotes)]
    [InlineData(TwoVote)]
    [InlineData(ThreeVote)]
    public void A_node_that_reaches_one_voter_keeps_the_order_through_it_as_without_regions(string? voting) =>
        TestCluster.Run(voting is null ? new ClusterShape(6) : ShapeOf(voting), async cluster =>
        {
            await cluster.PassAsync(1000);
            var voters = cluster.OwnersOf("k");
            var node = Enumerable.Range(0, 6).Except(voters).Last();
            foreach (var voter in voters[1..])
            {
                cluster.Cut(node, voter);
                cluster.Link(node, voter).Believed = cluster.Link(voter, node).Believed = PeerState.Refusing;
            }

            Assert.Equal("1 OK 6 6", await CallAsync(cluster, node, "incr k", "set k 5", "incr k", "get k"));
            Assert.True(await cluster[node].PutAsync("k", TestCluster.Value("v")) is WriteOutcome.Done { StandIns: 0 });
            Assert.True(await cluster[node].GetAsync("k") is ReadOutcome.Found { MayBeStale: false });
        });

    [Fact]
    public void An_owner_that_does_not_vote_is_no_stand_in() => TestCluster.Run(ShapeOf(OneVotes), async cluster =>
        {
            await cluster.PassAsync(1000);
            var write = new PeerRequest.CoordinateWrite("k", TestCluster.Value("v"), new WriteOptions());
            var sender = cluster.Nodes[3];
            var deadline = Deadline.After(TimeSpan.FromSeconds(2), cluster.Time);
            var reply = await sender.Network.CallAsync(cluster.Nodes[4].Id, sender.Engine.Snapshot.Epoch, write, deadline, default);
            Assert.True(reply is PeerReply.Written(WriteOutcome.NotDone));
        });

    [Theory]
    [InlineData(OneVotes, 3)]
    [InlineData(OneVotes, 5)]
    [InlineData(TwoVote, 3)]
    public void A_slot_whose_voters_were_removed_takes_only_sloppy_requests_until_it_has_moved(string voting, int inWest) =>
        TestCluster.Run(ClusterShape.Of(PlanOf(voting) with { InWest = inWest }) with { Set = ShapeOf(voting).Set }, async cluster =>
        {
            await CallAsync(cluster, 0, "set k 1");
            await CutOffWestAsync(cluster);
            var removed = cluster
                .Nodes[3]
                .Engine.Snapshot.Topology.After(
                    ChangeConsent.StoppedForGood | ChangeConsent.LostWrites,
                    new TopologyChange.SetVoters(["west"]),
                    new TopologyChange.RemoveRegion("east", IsLost: true)
                );
            cluster.Follow(removed, cluster.NodesIn("west"));
            foreach (var node in cluster.NodesIn("west"))
            {
                Assert.Equal("1 OK 1", await CallAsync(cluster, node, "get k", "set k 1", $"sadd s {node}"));
                Assert.Equal("CLUSTERDOWN CLUSTERDOWN", await CallAsync(cluster, node, "incr k", "rename k other"));
                Assert.IsType<WriteOutcome.NotDone>(await cluster[node].DeleteAsync("k", new WriteOptions { Sloppy = false }));
            }
        });

    [Theory]
    [Slow]
    [InlineData(OneVotes, "2", "CLUSTERDOWN")]
    [InlineData(TwoVote, "CLUSTERDOWN", "CLUSTERDOWN")]
    [InlineData(ThreeVote, "CLUSTERDOWN", "2")]
    public void All_nodes_write_again_soon_after_the_home_is_cut_off_silently(string voting, string inEast, string inWest) =>
        RegionWorld.Run(PlanOf(voting), async world =>
        {
            Assert.Equal("1", await AskAsync(3, "incr {k}n"));
            Assert.Equal("1", await AskAsync(3, "msetnx k 1 other 2"));
            world.Cut("east", "west");
            world.Cut("east", "north");
            await world.Loop.PassAsync(TimeSpan.FromSeconds(20));
            for (var node = 0; node < 6; node++)
            {
                Assert.Equal("1", await AskAsync(node, $"sadd {{k}}set {node}"));
                Assert.IsType<WriteOutcome.Done>(
                    await world.AtAsync(node, static engine => engine.Store.PutAsync("k", TestCluster.Value("v")))
                );
            }

            Assert.Equal((inEast, inWest), (await AskAsync(1, "incr {k}n"), await AskAsync(4, "incr {k}n")));

            async Task<string> AskAsync(int node, string request) =>
                Asking.Text(await world.AtAsync(node, engine => engine.Commands.RunAsync(Asking.WordsOf(request))));
        });

    private static async Task CutOffWestAsync(TestCluster cluster)
    {
        await cluster.PassAsync(1000);
        cluster.Part(cluster.NodesIn("west"));
    }

    private static async Task<string> CallAsync(TestCluster cluster, int node, params string[] requests)
    {
        var replies = new List<string>();
        foreach (var request in requests)
        {
            replies.Add(await cluster.CallAsync(node, request));
        }

        return string.Join(' ', replies);
    }
}
