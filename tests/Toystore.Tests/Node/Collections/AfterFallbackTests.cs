using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Five nodes: what one majority has shown of a fallback's write, the next shows too.</summary>
public sealed partial class AfterFallbackTests
{
    private static readonly ClusterShape Five = new(Members: 5)
    {
        Seams = static seams => seams with { CollectionCacheBytes = 1 }, // only the last collection stays
    };

    [Theory]
    [InlineData("sadd {t} a b", "sadd {t} c", "scard {t}", "3", false)]
    [InlineData("sadd {t} a b", "sadd {t} c", "scard {t}", "3", true)]
    [InlineData("sadd {t} a b", "srem {t} a", "smembers {t}", "[b]", false)]
    [InlineData("hset {t} a 1", "hset {t} a 2", "hget {t} a", "2", false)]
    [InlineData("exists {t}", "sadd {t} a", "scard {t}", "1", false)]
    [InlineData("xadd {t} 1-1 f v", "xadd {t} * f v", "xlen {t}", "2", false)]
    public void The_next_leader_shows_what_the_writer_has_shown(string before, string write, string read, string wanted, bool evicts) =>
        Run(before, write, async (cluster, owners) =>
        {
            if (evicts)
            {
                await cluster.AskAsync(owners[0], "sadd {t}other x");
            }

            Assert.Equal(wanted, await AskPairAsync(cluster, owners[0], owners[1], read));
            Assert.Equal(wanted, await AskPairAsync(cluster, owners[1], owners[2], read));
        });

    [Fact]
    public void Pops_at_two_leaders_keep_the_order_of_the_list() => Run("rpush {t} c", "lpush {t} b a", async (cluster, owners) =>
        {
            Assert.Equal("a", await AskPairAsync(cluster, owners[0], owners[1], "lpop {t}"));
            Assert.Equal("b", await AskPairAsync(cluster, owners[1], owners[2], "lpop {t}"));
        });

    [Fact]
    public void A_removal_stays_although_the_other_owner_never_had_the_element() => Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            Assert.Equal("1", await AskPairAsync(cluster, owners[0], owners[1], "sadd {t} b"));
            await cluster.PassAsync(100);
            Assert.Equal("1", await AskPairAsync(cluster, owners[1], StandInOf(owners), "srem {t} b"));
            Assert.Equal("[a]", await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
            Assert.Equal("[a]", await AskPairAsync(cluster, owners[0], owners[2], "smembers {t}"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_a_full_owner_has_missed_is_shown_by_every_majority(bool evicts) => Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            cluster.Part(owners[2]);
            var full = cluster.Nodes[owners[1]].Store;
            full.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full;
            full.Writable = StoreWrite.Full;
            Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} b"));
            full.Rule = static _ => StoreWrite.Done;
            full.Writable = StoreWrite.Done;
            if (evicts)
            {
                await cluster.AskAsync(owners[0], "sadd {t}other x");
            }

            Assert.Equal("[a b]", await AskPairAsync(cluster, owners[0], owners[1], "smembers {t}"));
            Assert.Equal("[a b]", await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
        });

    [Theory]
    [InlineData("srem {t} a b", "[]", "[c]")]
    [InlineData("del {t}", "[]", "[c]")]
    [InlineData("del {t}; del {t}", "[]", "[c]")]
    [InlineData("del {t}; sadd {t} d", "[d]", "[c d]")]
    public void Elements_that_a_majority_has_shown_as_deleted_stay_away_when_a_concurrent_write_brings_the_head_back(
        string writes,
        string shown,
        string merged
    ) => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            int[] standIns = [.. Enumerable.Range(0, 5).Except(owners)];
            await cluster.AskAsync(owners[0], "sadd {t} a b");
            await cluster.PassAsync(3000);
            foreach (var write in writes.Split("; "))
            {
                Assert.Matches("^[0-2]$", await AskPairAsync(cluster, owners[0], standIns[0], write));
            }

            Assert.Equal("1", await AskPairAsync(cluster, owners[2], standIns[1], "sadd {t} c"));
            Assert.Equal(shown, await AskMajorityAsync(cluster, [owners[0], owners[1], standIns[0]], "smembers {t}"));
            Assert.Equal(merged, await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
        });

    private static int StandInOf(int[] owners) => Enumerable.Range(0, 5).Except(owners).First();

    // The first owner takes the write with a stand-in, and then uses the collection once more.
    private static void Run(string before, string write, Func<TestCluster, int[], Task> scenario) => Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");

            await cluster.AskAsync(owners[0], before);
            await cluster.PassAsync(3000);
            await AskPairAsync(cluster, owners[0], StandInOf(owners), write);
            await cluster.AskAsync(owners[0], "type {t}");
            await scenario(cluster, owners);
        });

    // Two owners get the last stand-in for a majority of the voters. An owner and a stand-in are the smaller side.
    private static Task<string> AskPairAsync(TestCluster cluster, int node, int other, string request)
    {
        var owners = cluster.OwnersOf("{t}");
        if (owners.Contains(other))
        {
            return AskMajorityAsync(cluster, [node, other, Enumerable.Range(0, 5).Except(owners).Last()], request);
        }

        Join(cluster, node, other);
        return cluster.AskAsync(node, request);
    }

    private static async Task<string> AskMajorityAsync(TestCluster cluster, int[] side, string request)
    {
        Join(cluster, side);
        await cluster.PassAsync(4000); // until it has a leader, and the owners have delivered
        return await cluster.AskAsync(side[0], request);
    }

    // Leaves only some nodes connected, without anti-entropy.
    private static void Join(TestCluster cluster, params int[] side)
    {
        cluster.Heal();
        foreach (var alone in Enumerable.Range(0, cluster.Nodes.Count).Except(side))
        {
            cluster.Part(alone);
        }

        foreach (var link in side.SelectMany(one => side.Select(other => cluster.Link(one, other))))
        {
            link.Rule = static request => request is PeerRequest.Rounds or PeerRequest.Repair ? Passage.Refuse : Passage.Deliver;
        }
    }
}
