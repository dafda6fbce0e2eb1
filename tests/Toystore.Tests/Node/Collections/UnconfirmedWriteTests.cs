using Toystore.Node.Peers;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Merging writes whose reply or result would rest on a key that fewer than R nodes have.</summary>
public sealed class UnconfirmedWriteTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    [Theory]
    [InlineData("sadd {t} a", "sadd {t} b", "srem {t} b")]
    [InlineData("hset {t} a 1", "hset {t} b 1", "hdel {t} b")]
    [InlineData("zadd {t} 1 a", "zadd {t} 2 b", "zrem {t} b")]
    [InlineData("zadd {t} 1 a", "zadd {t} 2 b", "zremrangebyscore {t} 2 2")]
    [InlineData("zadd {t} 1 a", "zadd {t} 2 b", "zremrangebyrank {t} 1 1")]
    [InlineData("zadd {t} 1 a", "zadd {t} 1 b", "zremrangebylex {t} [b [b")]
    [InlineData("rpush {t} a", "rpush {t} b", "ltrim {t} 0 0")]
    [InlineData("rpush {t} a", "rpush {t} b", "lrem {t} 0 b")]
    [InlineData("rpush {t} a", "rpush {t} b", "lset {t} 1 c")]
    [InlineData("rpush {t} a", "rpush {t} b", "linsert {t} before b c")]
    [InlineData("xadd {t} 1-1 f v", "xadd {t} 2-1 f v", "xdel {t} 2-1")]
    [InlineData("xadd {t} 1-1 f v", "xadd {t} 2-1 f v", "xtrim {t} maxlen 1")]
    [InlineData("exists {t}", "sadd {t} a", "srem {t} a")]
    [InlineData("exists {t}", "rpush {t} a", "lpushx {t} b")]
    [InlineData("exists {t}", "xadd {t} 1-1 f v", "xadd {t} nomkstream * f v")]
    [InlineData("sadd {t} a", "expire {t} 9000", "persist {t}")]
    [InlineData("set {t} v", "del {t}", "sadd {t} a")]
    public void A_lone_node_refuses_a_write_that_changes_nothing_in_its_copy(string before, string missed, string write) =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], before);
                await cluster.PassAsync(1000);
                cluster.Isolate(owners[2]);
                await cluster.AskAsync(owners[0], missed);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[2], write));
                Assert.Equal("CLUSTERDOWN", await cluster.ExecAsync(owners[2], write));
            }
        );

    [Fact]
    public void A_leader_that_has_not_noticed_that_it_is_alone_acknowledges_no_removal() =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "sadd {t} a");
                cluster.Isolate(owners[0], Passage.LoseRequest);
                Assert.IsNotType<ElementWriteOutcome.Done>(await cluster[owners[0]].RemoveElementsAsync("{t}", ["b"u8.ToArray()]));
            }
        );

    [Theory]
    [InlineData("sadd {t}from a", "sunionstore {t} {t}from")]
    [InlineData("sadd {t}from a", "sinterstore {t} {t} {t}from")]
    [InlineData("exists {t}from", "sdiffstore {t} {t}from")]
    [InlineData("zadd {t}from 1 a", "zunionstore {t} 1 {t}from")]
    [InlineData("zadd {t}from 1 a", "zrangestore {t} {t}from 0 -1")]
    [InlineData("geoadd {t}from 1 1 a", "geosearchstore {t} {t}from fromlonlat 1 1 byradius 1 km")]
    [InlineData("set {t}from v", "bitop not {t} {t}from")]
    [InlineData("rpush {t}from 1", "sort {t}from store {t}")]
    [InlineData("exists {t}", "sort {t} alpha store {t}")]
    public void The_smaller_side_stores_no_result_of_a_key_that_it_cannot_read(string before, string write) =>
        Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            await cluster.AskAsync(0, "sadd {t} kept");
            await cluster.AskAsync(0, before);
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(await CutOffTwoAsync(cluster), write));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("[kept]", await cluster.AskAsync(0, "smembers {t}"));
        });

    [Fact]
    public void The_smaller_side_builds_only_on_keys_that_it_has_written() => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            await cluster.AskAsync(0, "set {t}weight:a 1");
            var node = await CutOffTwoAsync(cluster);
            Assert.Equal("[1 OK]", await cluster.ExecAsync(node, "lpush {t}log a", "ltrim {t}log 0 99"));
            Assert.Equal("0", await cluster.AskAsync(node, "lrem {t}log 0 b"));
            Assert.Equal("1", await cluster.AskAsync(node, "sort {t}log alpha store {t}sorted"));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(node, "sort {t}log by {t}weight:* store {t}sorted"));
            Assert.Equal("[2 0]", await cluster.ExecAsync(node, "lpush {t}log b", "srem {t}unread b"));
            Assert.Equal("[b a]", await cluster.AskAsync(node, "lrange {t}log 0 -1"));
        });

    [Fact]
    public void A_write_that_changes_nothing_succeeds_on_the_smaller_side_while_W_nodes_answer() =>
        Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            var node = await CutOffTwoAsync(cluster);
            var owners = cluster.OwnersOf("{t}");
            Array.ForEach(owners[..2], owner => cluster.Link(node, owner).Believed = PeerState.Refusing);
            Assert.Equal("0", await cluster.AskAsync(node, "zremrangebyscore {t}window 0 9"));
            cluster.Cut(node, Enumerable.Range(0, 5).Except(owners).First(), Passage.LoseRequest);
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(node, "zremrangebyscore {t}window 0 9"));
        });

    // Cuts off one owner and one stand-in, and returns the owner.
    private static async Task<int> CutOffTwoAsync(TestCluster cluster)
    {
        await cluster.PassAsync(1000);
        var owners = cluster.OwnersOf("{t}");
        cluster.Part(owners[2], Enumerable.Range(0, 5).Except(owners).First());
        return owners[2];
    }
}
