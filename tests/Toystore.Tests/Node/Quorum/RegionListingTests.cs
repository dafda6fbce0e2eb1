using System.Text;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Listings and counts in three regions (regions.md, rule 15). East has the voters; nodes 3 to 5 are west.</summary>
public sealed class RegionListingTests
{
    private const int West = 3;

    [Theory]
    [InlineData(0)]
    [InlineData(West)]
    public void Each_key_counts_once_and_a_lost_region_delays_nothing(int node) =>
        Run(async cluster =>
        {
            await cluster.PutAsync(0, "a", "v");
            await cluster.PutAsync(6, "local/north", "v");
            await cluster.PassAsync(500);
            Array.ForEach(cluster.NodesIn("north"), lost => cluster.Isolate(lost, Passage.LoseRequest));
            await cluster.PutAsync(node, "local/own", "v");
            var began = cluster.Time.GetTimestamp();
            Assert.Equal("a local/north local/own", await ListAsync(cluster, node));
            Assert.Equal(3, await CountAsync(cluster, node));
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, node == West ? 450 : 10); // five round trips
        });

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_local_prefix_is_listed_without_any_other_region(int database) =>
        Run(async cluster =>
        {
            var key = Key.From(Databases.Join(database, "local/k"u8.ToArray()));
            cluster.LinksBetween("west", "east").ForEach(static link => link.Rule = static _ => Passage.LoseRequest);
            await cluster.PutAsync(West, key, "v");
            var began = cluster.Time.GetTimestamp();
            var outcome = await cluster[West].ListAsync(new ListOptions { Prefix = key.Memory[..^1] });
            Assert.Equal([key], Assert.IsType<ListOutcome.Page>(outcome).Keys);
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 10);
            Assert.IsType<ListOutcome.Unavailable>(await cluster[West].ListAsync(new ListOptions { Prefix = key.Memory[..^2] }));
        });

    [Fact]
    public void While_regions_differ_global_keys_are_those_of_the_voters_and_local_keys_those_of_the_region() =>
        Run(async cluster =>
        {
            await cluster.PutAsync(0, "deleted", "v");
            await cluster.PutAsync(West, "local/deleted", "v");
            await cluster.PassAsync(500);
            cluster.Part(cluster.NodesIn("west"));
            await cluster[0].DeleteAsync("deleted");
            await cluster[West].DeleteAsync("local/deleted");
            await cluster.PutAsync(0, "global", "v");
            await cluster.PutAsync(0, "local/east", "v");
            await cluster.PutAsync(West, "local/west", "v");
            foreach (var link in cluster.LinksBetween("west", "east"))
            {
                link.Believed = null;
                link.Rule = static request =>
                    request is PeerRequest.ScanKeys or PeerRequest.ScanNames or PeerRequest.RunBatch ? Passage.Deliver : Passage.Overload;
            }

            Assert.Equal("global local/west", await ListAsync(cluster, West));
            Assert.Equal("global local/", await ListAsync(cluster, West, new() { Order = ListOrder.Name, Delimiter = "/"u8.ToArray() }));
            Assert.Equal("global local/deleted local/east", await ListAsync(cluster, 0));
        });

    [Fact]
    public void A_count_includes_a_local_key_that_has_not_reached_the_voters() =>
        Run(async cluster =>
        {
            cluster.Part(cluster.NodesIn("west"));
            await cluster.PutAsync(0, "global", "v");
            await cluster.PutAsync(West, "local/k", "v");
            foreach (var link in cluster.LinksBetween("west", "east"))
            {
                link.Believed = null;
                link.Rule = static request => request is PeerRequest.Rounds or PeerRequest.RunBatch ? Passage.Deliver : Passage.Overload;
            }

            Assert.Equal(2, await CountAsync(cluster, West));
        });

    [Fact]
    public void Operators_see_the_copies_of_all_regions_and_the_sizes_of_one() =>
        Run(async cluster =>
        {
            var engine = cluster.Nodes[West].Engine;
            await cluster.PutAsync(0, "a", "v");
            await cluster.PassAsync(500);
            var report = await engine.Inspection.CopiesAsync("a");
            Assert.Equal((true, 9), (report.Agree, report.Copies.Count));

            cluster.Part(cluster.NodesIn("west"));
            await cluster.PutAsync(West, "local/k", "v", w: 3);
            var sizes = await engine.Insight.ScanAsync(null, [], 10, default).LastAsync();
            Assert.Equal((2, 0), (sizes.Keys, sizes.SlotsMissed));
        });

    private static void Run(Func<TestCluster, Task> scenario) => TestCluster.Run(ClusterShape.Of(new RegionPlan(3, 3, 3)), async cluster =>
        {
            await cluster.PassAsync(2000);
            await scenario(cluster);
        });

    private static async Task<string> ListAsync(TestCluster cluster, int node, ListOptions? options = null)
    {
        var outcome = await cluster[node].ListAsync(options);
        Assert.True(outcome is ListOutcome.Page, $"{outcome}");
        var page = (ListOutcome.Page)outcome;
        return string.Join(' ', page.Keys.Concat(page.Prefixes).Select(static key => Encoding.UTF8.GetString(key.Span)).Order());
    }

    private static async Task<long?> CountAsync(TestCluster cluster, int node) =>
        Assert.IsType<ListOutcome.Page>(await cluster[node].ListAsync(new ListOptions { Counts = true })).Counts?.ByDatabase[0].Keys;
}
