using Toystore.Node.Peers;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Regions.Layouts;

namespace Toystore.Tests.Node.Regions;

/// <summary>Global keys while a quorum of their voters can be reached (docs/protocols/regions.md, rule 1).</summary>
public sealed class GlobalKeyTests
{
    // The round trips of GET, SET, INCR, and of SMOVE between large sets. They are the most that any node of a region needs.
    [Theory]
    [InlineData(OneVotes, 80, "0 0 0 0", "1 1 1 1")]
    [InlineData(TwoVote, 80, "1 1 1 1", "2 2 2 2")]
    [InlineData(ThreeVote, 80, "1 1 1 1", "2 2 2 2")]
    [InlineData(TwoVote, 150, "1 1 1 1", "2 2 2 2")]
    [InlineData(ThreeVote, 150, "1 1 1 1", "2 2 2 2")]
    public void Requests_cross_between_regions_only_as_often_as_the_protocol_needs(
        string voting,
        int roundTripMs,
        string inHome,
        string elsewhere
    ) => TestCluster.Run(ShapeOf(voting, roundTripMs), async cluster =>
        {
            var from = cluster.KeyWhere(voters => voting == OneVotes || !voters.Contains(0), "set");
            await cluster.CallAsync(0, $"sadd {from} {Twenty}");
            await cluster.CallAsync(0, $"smove {from} to 20");
            await cluster.CallAsync(0, "incr n");
            for (var read = 0; read < 100; read++)
            {
                await Task.WhenAll(Enumerable.Range(0, 6).Select(node => cluster.CallAsync(node, "get k"))); // hedging learns the distance
            }

            Assert.Equal((inHome, elsewhere), (await MeasureAsync("east"), await MeasureAsync("west")));

            async Task<string> MeasureAsync(string region)
            {
                var most = new double[4];
                foreach (var node in cluster.NodesIn(region))
                {
                    string[] requests = ["get k", "set k v", "incr n", $"smove {from} to {node + 1}"];
                    foreach (var (index, request) in requests.Index())
                    {
                        var began = cluster.Time.GetTimestamp();
                        Assert.Matches(@"^(nil|v|OK|[1-9])$", await cluster.CallAsync(node, request));
                        most[index] = Math.Max(
                            most[index],
                            Math.Round(cluster.Time.GetElapsedTime(began).TotalMilliseconds / roundTripMs, 1)
                        );
                    }
                }

                return string.Join(' ', most);
            }
        });

    [Theory]
    [InlineData(OneVotes)]
    [InlineData(TwoVote)]
    [InlineData(ThreeVote)]
    public void Concurrent_clients_of_all_regions_share_one_order(string voting) =>
        TestCluster.Run(ShapeOf(voting, roundTripMs: 150), async cluster =>
        {
            await cluster.PassAsync(2000);
            await cluster.CallAsync(4, $"rpush list {Twenty}");
            Assert.Equal("1 2 3 4 5 6", await AllAsync("incr n"));
            Assert.Equal("1 2 3 4 5 6", await AllAsync("lmove list taken left right"));
            Assert.Equal("OK nil nil nil nil nil", await AllAsync("set lock me nx"));
            Assert.Equal("0 0 0 0 0 1", await AllAsync("del lock"));
            Assert.Equal("6 6 6 6 6 6", await AllAsync("llen taken"));

            async Task<string> AllAsync(string request)
            {
                var replies = await Task.WhenAll(Enumerable.Range(0, 6).Select(node => cluster.CallAsync(node, request)));
                return string.Join(' ', replies.Order(StringComparer.Ordinal));
            }
        });

    [Theory]
    [InlineData("east", 3)]
    [InlineData("west", 0)]
    [InlineData("north", 4)]
    public void With_three_voting_regions_any_of_them_may_be_lost(string lost, int node) =>
        TestCluster.Run(ShapeOf(ThreeVote), async cluster =>
        {
            await cluster.PassAsync(2000);
            await cluster.CallAsync(1, $"rpush list {Twenty}");
            await cluster.CallAsync(1, "lmove list taken left right");
            await cluster.CallAsync(1, "set lock first nx");
            Array.ForEach(cluster.NodesIn(lost), cluster.Crash);

            Assert.Equal("nil", await cluster.CallAsync(node, "set lock second nx"));
            Assert.Equal("2", await cluster.CallAsync(node, "lmove list taken left right"));
            Assert.True(await cluster[node].GetAsync("lock") is ReadOutcome.Found { MayBeStale: false, StandIns: 0 });
        });

    [Fact]
    public void The_leader_is_in_the_home_and_not_at_a_witness_while_another_voter_can_lead() =>
        TestCluster.Run(ClusterShape.Of(PlanOf(ThreeVote) with { Voting = ["west", "east", "north"] }), async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Contains(cluster.Leader(), cluster.NodesIn("west"));
            Array.ForEach(cluster.NodesIn("west"), cluster.Crash);
            await cluster.PassAsync(5000);
            Assert.Contains(cluster.Leader(), cluster.NodesIn("east"));
        });

    [Fact]
    [Slow]
    public void Owners_that_do_not_vote_purge_the_elements_of_an_expired_collection() => TestCluster.Run(ShapeOf(OneVotes), async cluster =>
        {
            await cluster.CallAsync(0, $"sadd set {Twenty}");
            await cluster.CallAsync(0, "expire set 5");
            await cluster.PassAsync(2000);
            Assert.Equal(21, await cluster.RecordsAsync(4));
            await cluster.PassAsync(600_000);
            Assert.Equal(0, await cluster.RecordsAsync(4));
        });

    [Fact]
    public void A_home_with_few_members_leads_for_a_region_that_it_cannot_call() =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan(3, 4)), async cluster =>
        {
            await cluster.PassAsync(2000);
            cluster.LinksBetween("east", "west").ForEach(static link => link.Believed = PeerState.Refusing);
            Assert.Equal("1", await cluster.CallAsync(3, "incr n"));
        });
}
