using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>Writes that change nothing, and the <c>WATCH</c> of their key <c>{t}</c>. Redis 8 gives the same results.</summary>
public sealed class UnchangedKeyTests
{
    private const string Group = "xadd {t} 1-1 f v; xgroup create {t} g $; xgroup createconsumer {t} g c";

    [Theory]
    [InlineData("sadd {t} a b", "sadd {t} b a", "sadd {t} a c")]
    [InlineData("sadd {t} a; sadd other a b", "smove other {t} a", "smove other {t} b")]
    [InlineData("sadd other a", "sinterstore {t} other none", "sunionstore {t} other none")]
    [InlineData("zadd {t} 1 a", "zadd {t} ch 1 a", "zadd {t} 2 a")]
    [InlineData("zadd {t} 1 a", "zadd {t} xx 1 a", "zadd {t} xx 2 a")]
    [InlineData("zadd {t} 1 a", "zincrby {t} 0 a", "zincrby {t} 1 a")]
    [InlineData("geoadd {t} 13 38 a", "geoadd {t} 13 38 a", "geoadd {t} 14 38 a")]
    [InlineData("setbit {t} 1 1", "setbit {t} 2 0", "setbit {t} 8 0")]
    [InlineData("setbit {t} 1 1", "bitfield {t} overflow fail incrby u8 0 255", "bitfield {t} incrby u8 0 1")]
    [InlineData(Group, "xsetid {t} 1-1", "xadd {t} * f v")]
    [InlineData(Group, "xgroup setid {t} g $", "xadd {t} * f v")]
    public void Only_a_write_that_changes_the_key_aborts_its_WATCH(string setUp, string unchanging, string changing) =>
        Run(
            async (cluster, owners) =>
            {
                foreach (var request in setUp.Split("; "))
                {
                    await cluster.AskAsync(owners[0], request);
                }

                Assert.False(await AbortsAsync(cluster, unchanging));
                Assert.True(await AbortsAsync(cluster, changing));
            }
        );

    [Fact]
    public void A_member_with_a_record_of_its_own_is_not_written_again_either() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], $"sadd {{t}} {Members(300)}");
                Assert.False(await AbortsAsync(cluster, "sadd {t} 7 299"));
            }
        );

    [Theory]
    [InlineData(3)]
    [InlineData(300)]
    public void A_member_that_is_added_again_to_a_watched_set_outlasts_a_removal_that_only_one_owner_knows(int members) =>
        TestCluster.Run(new ClusterShape(Members: 5) { Level = ClusterLevel.Newest }, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], $"sadd {{t}} {Members(members)}");
            await cluster.PassAsync(1000);
            var standIn = Enumerable.Range(0, 5).Except(owners).First();
            cluster.Part(owners[2], standIn);
            await cluster.PassAsync(30_000);
            Assert.Equal("2", await cluster.AskAsync(owners[2], "srem {t} 1 2"));

            await cluster.AskAsync(owners[0], "toy.version {t}");
            Assert.Equal("0", await cluster.AskAsync(owners[0], "sadd {t} 1"));
            cluster.Heal();
            await cluster.PassAsync(120_000);
            Assert.Equal("[1 0]", await cluster.AskAsync(owners[1], "smismember {t} 1 2"));
        });

    private static async Task<bool> AbortsAsync(TestCluster cluster, string request)
    {
        var version = long.Parse(await cluster.AskAsync(0, "toy.version {t}"), provider: null);
        Assert.IsNotType<Reply.Error>(await cluster.Nodes[1].Engine.Commands.RunAsync(Asking.WordsOf(request)));
        var transaction = new Job([Asking.WordsOf("incr {t}n")]) { IsTransaction = true, Watched = [("{t}", version)] };
        return await cluster.Nodes[0].Engine.Commands.RunAsync(transaction) is Reply.NullArray;
    }
}
