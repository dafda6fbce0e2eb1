using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>Writes that change nothing, and the <c>WATCH</c> of their key <c>{t}</c>. Redis 8 gives the same results.</summary>
public sealed class UnchangedKeyTests
{
    private const string Group = "xadd {t} 1-1 f v; xgroup create {t} g $; xgroup createconsumer {t} g c";

    private static readonly ClusterShape Five = new(Members: 5);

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
        Promptly.Run(Five, async cluster =>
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

    [Theory]
    [InlineData("sadd {t} m; sadd {t}from m", "srem {t} m", "smove {t}from {t} m", "smembers {t}", "[m]")]
    [InlineData("sadd {t} m; sadd {t}from m", "del {t}", "smove {t}from {t} m", "smembers {t}", "[m]")]
    [InlineData("sadd {t}from m", "set {t} v", "sinterstore {t} {t}from {t}none", "exists {t}", "0")]
    [InlineData("setbit {t} 7 1", "del {t}", "setbit {t} 7 1", "getbit {t} 7", "1")]
    [InlineData("set {t} a", "set {t} b", "bitfield {t} incrby u8 0 0", "get {t}", "a")]
    [InlineData("zadd {t} 1 a", "zrem {t} a", "zadd {t} xx 1 a", "zrange {t} 0 -1", "[a]")]
    [InlineData("zadd {t} 1 a 2 b", "zrem {t} a", "zadd {t} xx 1 a 3 b", "zrange {t} 0 -1", "[a b]")]
    [InlineData("zadd {t} 1 a 2 b", "zadd {t} 3 a", "zincrby {t} 0 a", "zrange {t} 0 -1", "[a b]")]
    [InlineData(Group, "del {t}", "xsetid {t} 1-1", "exists {t}", "1")]
    [InlineData(Group, "del {t}", "xgroup setid {t} g $", "exists {t}", "1")]
    public void A_write_that_changes_nothing_outlasts_an_earlier_one_on_the_smaller_side(
        string setUp,
        string earlier,
        string unchanging,
        string read,
        string expected
    )
    {
        foreach (var isWatched in (bool[])[false, true])
        {
            Promptly.Run(Five, async cluster =>
            {
                var owners = cluster.OwnersOf("{t}");
                foreach (var request in setUp.Split("; "))
                {
                    await cluster.AskAsync(owners[0], request);
                }

                await cluster.PassAsync(1000);
                cluster.Part(owners[2], Enumerable.Range(0, 5).Except(owners).First());
                await cluster.PassAsync(10_000);
                Assert.Matches("^(OK|0|1)$", await cluster.AskAsync(owners[2], earlier));
                await cluster.PassAsync(1000);
                await cluster.AskAsync(owners[0], isWatched ? "toy.version {t}" : "exists {t}");
                Assert.IsNotType<Reply.Error>(await cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Asking.WordsOf(unchanging)));
                cluster.Heal();
                await cluster.PassAsync(30_000);
                Assert.Equal(expected, await cluster.AskAsync(owners[1], read));
            });
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_changes_nothing_outlasts_a_DEL_that_only_stand_ins_hold(bool areReachable) =>
        Promptly.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            int[] standIns = [.. Enumerable.Range(0, 5).Except(owners)];
            await cluster.AskAsync(owners[0], "setbit {t} 7 1");
            Assert.False(await AbortsAsync(cluster, "setbit {t} 7 1"));
            cluster.Part(standIns);
            await cluster.PassAsync(10_000);
            Assert.Matches("^[01]$", await cluster.CallAsync(standIns[0], "del {t}"));
            if (areReachable)
            {
                cluster.Heal();
                foreach (var link in standIns.SelectMany(standIn => owners.Select(owner => cluster.Link(standIn, owner))))
                {
                    link.Rule = static _ => Passage.Refuse;
                }
            }

            await cluster.PassAsync(10_000);
            await cluster.AskAsync(owners[0], "toy.version {t}");
            Assert.Equal("1", await cluster.AskAsync(owners[0], "setbit {t} 7 1"));
            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.Equal("1", await cluster.AskAsync(owners[1], "getbit {t} 7"));
        });

    [Fact]
    public void A_key_counts_as_watched_for_a_limited_time() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "sadd {t} a");
                var version = await cluster.AskAsync(0, "toy.version {t}");
                await cluster.PassAsync(31_000);
                await cluster.AskAsync(0, "sadd {t} a");
                Assert.NotEqual(version, await cluster.AskAsync(0, "toy.version {t}"));
            }
        );

    private static async Task<bool> AbortsAsync(TestCluster cluster, string request)
    {
        var version = long.Parse(await cluster.AskAsync(0, "toy.version {t}"), provider: null);
        Assert.IsNotType<Reply.Error>(await cluster.Nodes[1].Engine.Commands.RunAsync(Asking.WordsOf(request)));
        var transaction = new Operation([Asking.WordsOf("incr {t}n")]) { IsTransaction = true, Watched = [("{t}", version)] };
        return await cluster.Nodes[0].Engine.Commands.RunAsync(transaction) is Reply.NullArray;
    }
}
