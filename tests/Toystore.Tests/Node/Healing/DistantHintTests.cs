using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>Hints for owners that are far away, or in another region.</summary>
public sealed class DistantHintTests
{
    [Theory]
    [Slow]
    [InlineData(false)]
    [InlineData(true)] // each hint is refused once, and sent again with the stamp
    public void At_least_5000_hints_a_second_reach_an_owner_that_is_80_ms_away(bool areBelowMark) =>
        TestCluster.Run(async cluster =>
        {
            await KeepManyAsync(cluster, 20_000, roundTripMilliseconds: 80);
            await cluster.Nodes[2].Engine.Marks.RaiseAsync(areBelowMark ? Now(cluster) : default);
            for (var waited = 0; waited < 10_000 && cluster.CountHints(0) > 11_000; waited += 10) // the slow start of background work
            {
                await cluster.PassAsync(10);
            }

            var before = cluster.CountHints(0);
            await cluster.PassAsync(1500);
            Assert.InRange(before - cluster.CountHints(0), 7500, 11_000);
        });

    [Fact]
    public void A_near_owner_gets_small_pages_even_if_most_of_its_answers_are_slow() =>
        TestCluster.Run(async cluster =>
        {
            var asked = 0;
            cluster.Link(0, 2).DelayOf = request => TimeSpan.FromMilliseconds(request is PeerRequest.AskRoom && ++asked % 4 == 0 ? 0 : 80);
            await KeepManyAsync(cluster, 320, roundTripMilliseconds: 2);
            await cluster.PassAsync(10_000);
            var pages = cluster.Fabric.Sent.Select(sent => sent.Request).OfType<PeerRequest.AskRoom>();
            Assert.Equal(Enumerable.Repeat(16, 20), pages.Select(page => page.Hints));
        });

    [Theory]
    [InlineData("local/k", 0, "- - -")]
    [InlineData("k", 3, "v v v")] // the voters may have counted it
    public void A_counted_hint_goes_to_its_groups_without_waiting_for_a_silent_region(string key, int keptForEast, string inEast) =>
        Distant.Run(new RegionPlan(3, 5), async cluster =>
        {
            cluster.FollowAll(cluster.WithAllSlotsChanged());
            var owners = cluster.OwnersIn("west", key);
            var standIn = cluster.NodesIn("west").Except(owners).First();
            cluster.LinksBetween("west", "east").Set(Passage.LoseRequest);
            await KeepAsync(cluster, standIn, owners[0], key, counts: true);
            await cluster.PassAsync(4000);
            Assert.Equal(("v v v", keptForEast), (await cluster.CopiesInAsync("west", key), cluster.CountHints(standIn)));

            cluster.LinksBetween("west", "east").Set(Passage.Deliver);
            await cluster.PassAsync(20_000);
            Assert.Equal((inEast, 0), (await cluster.CopiesInAsync("east", key), cluster.CountHints(standIn)));
        });

    [Fact]
    public void Only_the_uncounted_hints_for_another_region_share_one_limit() =>
        Distant.Run(
            new RegionPlan(),
            async cluster =>
            {
                Assert.Equal(StoreWrite.Done, await KeepAsync(cluster, 3, 0, "a", counts: false, bytes: 300 << 10));
                Assert.Equal(StoreWrite.Full, await KeepAsync(cluster, 3, 0, "b", counts: false, bytes: 100 << 10));
                Assert.Equal(StoreWrite.Done, await KeepAsync(cluster, 3, 0, "c", counts: true, bytes: 600 << 10));
                Assert.Equal(StoreWrite.Done, await KeepAsync(cluster, 3, 4, "d", counts: false, bytes: 900 << 10));
            },
            hintBytesMax: 1 << 20
        );

    private static async Task KeepManyAsync(TestCluster cluster, int hints, int roundTripMilliseconds)
    {
        cluster.Fabric.Links.Set(Passage.Deliver);
        cluster.Link(0, 2).Distance = TimeSpan.FromMilliseconds(roundTripMilliseconds / 2);
        for (var i = 0; i < hints; i++)
        {
            Assert.Equal(StoreWrite.Done, await KeepAsync(cluster, 0, 2, $"k{i}", counts: false, bytes: 100));
        }
    }

    private static async Task<StoreWrite> KeepAsync(TestCluster cluster, int holder, int target, Key key, bool counts, int bytes = 1)
    {
        var value = new Sibling(
            new Dot(new ActorId(cluster.Nodes[1].Id, 1), Now(cluster)),
            TestCluster.Value(new string('v', bytes)).Bytes
        );
        var hints = cluster.Nodes[holder].Engine.Hints;
        return await (
            await hints.KeepAsync(cluster.Nodes[target].Id, key, Container.Empty.Put(value, default), Durability.Os, counts)
        ).Stored;
    }

    private static HybridTime Now(TestCluster cluster) => HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()));
}
