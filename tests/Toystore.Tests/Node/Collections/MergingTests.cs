using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>
/// Five nodes, N = 3, R = W = 2. The smaller side of a partition is the last owner of the tag <c>{t}</c> and a stand-in; the larger side
/// has the other two owners.
/// </summary>
public sealed class MergingTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    [Theory]
    [InlineData("sadd {t} a b", "sadd {t} c", "sadd {t} d", "smembers {t}", "[a b c d]")]
    [InlineData("exists {t}", "sadd {t} c", "sadd {t} d", "smembers {t}", "[c d]")]
    [InlineData("hset {t} a 1", "hset {t} a 2 b 2", "hset {t} a 3 c 3", "hgetall {t}", "[a=3 b=2 c=3]")]
    [InlineData("zadd {t} 1 a", "zadd {t} 3 b", "zadd {t} 2 c", "zrange {t} 0 -1", "[a c b]")]
    [InlineData("rpush {t} a", "rpush {t} b b", "rpush {t} c", "lrange {t} 0 -1", "[a b b c]")]
    [InlineData("rpush {t} a", "lpush {t} b", "lpush {t} c", "lrange {t} 0 -1", "[c b a]")]
    public void What_both_sides_add_is_there_on_every_node(string before, string larger, string smaller, string read, string wanted) =>
        Run(before, larger, smaller, read, wanted);

    [Theory]
    [InlineData("sadd {t} a b", "del {t}", "sadd {t} c", "smembers {t}", "[c]")]
    [InlineData("sadd {t} a b", "sadd {t} c", "del {t}", "smembers {t}", "[c]")]
    [InlineData("sadd {t} a b", "sadd {t} a", "srem {t} a b", "smembers {t}", "[a]")]
    [InlineData("rpush {t} a", "lpop {t}", "rpush {t} b", "lrange {t} 0 -1", "[b]")]
    [InlineData("sadd {t} a b", "srem {t} a", "srem {t} b", "exists {t}", "0")]
    public void A_removal_takes_what_it_saw_and_nothing_else(string before, string larger, string smaller, string read, string wanted) =>
        Run(before, larger, smaller, read, wanted);

    [Theory]
    [InlineData("sadd {t} a", "pexpireat {t} 4102444800000", "sadd {t} b", "pexpiretime {t}", "4102444800000")]
    [InlineData("exists {t}", "sadd {t} a", "rpush {t} b", "type {t}", "list")]
    [InlineData("sadd {t} a", "sadd {t} b", "set {t} v", "type {t}", "string")]
    public void The_last_change_decides_the_expiry_and_the_type(string before, string larger, string smaller, string read, string wanted) =>
        Run(before, larger, smaller, read, wanted);

    [Theory]
    [InlineData("lpop {t}")]
    [InlineData("rpoplpush {t} {t}other")]
    [InlineData("hincrby {t}other f 1")]
    [InlineData("toy.version {t}")]
    public void The_smaller_side_refuses_an_atomic_operation(string step) => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            await cluster.AskAsync(0, "rpush {t} a");
            var (larger, smaller) = await PartAsync(cluster);
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(smaller, step));
            Assert.Equal("a", await cluster.AskAsync(larger, "lpop {t}"));
        });

    [Fact]
    public void A_side_without_any_owner_takes_writes_that_arrive_afterwards() => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            await cluster.AskAsync(0, "sadd {t} a");
            var owners = cluster.OwnersOf("{t}");
            var others = Enumerable.Range(0, 5).Except(owners).ToList();
            cluster.Part([.. others]);
            Assert.Equal(
                ["1", "1", "1"],
                [
                    await cluster.AskAsync(others[0], "sadd {t} b"),
                    await cluster.AskAsync(others[1], "sadd {t} c"),
                    await cluster.AskAsync(others[1], "srem {t} b"),
                ]
            );
            await ShowsEverywhereAsync(cluster, "smembers {t}", "[a c]");
        });

    [Fact]
    public void An_item_that_arrives_long_after_its_head_is_there_although_the_list_was_emptied_in_between() =>
        Unpacked.Run(Five, async cluster =>
        {
            await cluster.AskAsync(0, "rpush {t} a");
            var (larger, smaller) = await PartAsync(cluster);
            Assert.Equal("2", await cluster.AskAsync(smaller, "rpush {t} b"));
            var place = StoreKey.Data("{t}");
            var owners = cluster.OwnersOf("{t}");
            var record = await cluster.Nodes[owners[2]].Store.Kept.GetAsync(place, CancellationToken.None);
            Assert.True(RecordFormat.TryDecode(place, record.Bytes, out var head, out _));
            var engine = cluster.Nodes[larger].Engine;
            var arrived = await engine.Peers.CallAsync(
                cluster.Nodes[owners[0]].Id,
                engine.Snapshot.Epoch,
                new PeerRequest.Store(place.Key, head, Durability.Fsync, TellHigher: false, Completes: false),
                Deadline.After(TimeSpan.FromSeconds(1), cluster.Time),
                CancellationToken.None
            );
            Assert.IsType<PeerReply.Stored>(arrived);
            Assert.Equal(("a", "nil"), (await cluster.AskAsync(larger, "lpop {t}"), await cluster.AskAsync(larger, "lpop {t}")));
            await ShowsEverywhereAsync(cluster, "lrange {t} 0 -1", "[b]");
        });

    private static void Run(string before, string onLarger, string onSmaller, string read, string wanted) =>
        Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            await cluster.AskAsync(0, before);
            var (larger, smaller) = await PartAsync(cluster);
            Assert.Matches("^([0-9a-z]|OK)$", await cluster.AskAsync(larger, onLarger));
            await cluster.PassAsync(10);
            Assert.Matches("^([0-9a-z]|OK)$", await cluster.AskAsync(smaller, onSmaller));
            await ShowsEverywhereAsync(cluster, read, wanted);
        });

    // Returns a node of each side.
    private static async Task<(int Larger, int Smaller)> PartAsync(TestCluster cluster)
    {
        await cluster.PassAsync(10);
        var owners = cluster.OwnersOf("{t}");
        int[] smaller = [owners[2], Enumerable.Range(0, 5).Except(owners).First()];
        cluster.Part(smaller);
        return (owners[1], smaller[1]);
    }

    private static async Task ShowsEverywhereAsync(TestCluster cluster, string read, string wanted)
    {
        cluster.Heal();
        await cluster.PassAsync(20_000);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            Assert.Equal((node, wanted), (node, await cluster.AskAsync(node, read)));
        }

        var listed = Assert.IsType<ListOutcome.Page>(await cluster[0].ListAsync()).Keys;
        Assert.True(wanted == "0" || listed.SequenceEqual(["{t}"]), $"The listing shows {listed.Count} keys.");
    }
}
