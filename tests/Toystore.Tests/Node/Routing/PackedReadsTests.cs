using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Requests;
using Toystore.Node.Routing;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Routing;

/// <summary>Reads of one key in a batch. Nodes 0 to 2 own the key, node 0 leads, and node 2 reads.</summary>
public sealed class PackedReadsTests
{
    private const string NotTaken = "not taken";
    private const string NotConfirmed = "not confirmed";
    private static readonly string Kilobyte = new('v', 1024);

    [Fact]
    public void Reading_a_cache_entry_at_an_owner_costs_the_messages_of_a_GET() =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(
                    cluster,
                    $"set {{{key}}}string {Kilobyte}",
                    $"hset {key} absexp 1 sldexp 2 data {Kilobyte}",
                    $"expire {key} 100"
                );
                var batch = cluster.Nodes[2].Engine.BatchAfter(null);
                Assert.Equal(BatchRead.Found, batch.TryRead($"{{{key}}}string", new byte[2000], out _));
                await batch.EndAsync();
                var ofGet = Assert.Single(await TakeMessagesAsync(cluster));

                Assert.Equal($"[1 2 {Kilobyte}]", await ReadAsync(cluster, $"hmget {key} absexp sldexp data"));
                Assert.Equal([ofGet], await TakeMessagesAsync(cluster));

                Assert.IsType<ElementReadOutcome.Page>(await cluster[2].GetElementsAsync(key));
                Assert.Equal([ofGet], await TakeMessagesAsync(cluster));
            }
        );

    [Theory]
    [InlineData("hset K b 1 a 2", "hgetall K; hget K a; hmget K a x; hlen K; hscan K 0; httl K fields 1 a; type K; ttl K")]
    [InlineData("sadd K b a c", "smembers K; sismember K a; scard K; srandmember K 5")]
    [InlineData("zadd K 2 a 1 b", "zrange K 0 -1; zrangebyscore K 2 3; zrank K a; zcount K 0 1")]
    [InlineData("rpush K b a c", "lrange K 0 -1; llen K; lindex K -1; lpos K a")]
    [InlineData("exists K", "hmget K a b; smembers K; llen K; type K; pttl K")]
    public void A_batch_replies_as_the_leader_does(string write, string reads) =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(cluster, With(key, write));
                foreach (var read in With(key, reads).Split("; "))
                {
                    Assert.Equal(await cluster.AskAsync(0, read), await ReadAsync(cluster, read));
                }
            }
        );

    [Theory]
    [InlineData("set K 1", "ttl K")]
    [InlineData("sadd K a; del K", "scard K")]
    [InlineData("sadd K a", "hlen K")]
    [InlineData("sadd K a", "srandmember K -100000")]
    [InlineData("sadd K V", "srandmember K -100")]
    [InlineData("hset K a V; hset K b V c V", "hget K a")]
    [InlineData("hset K a 1 b 2; hexpire K 100 fields 1 a", "hlen K")]
    public void Other_records_errors_and_large_replies_are_left_to_the_leader(string writes, string read) =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(cluster, With(key, writes).Split("; "));
                Assert.Equal(NotTaken, await ReadAsync(cluster, With(key, read)));
            }
        );

    [Theory]
    [InlineData("hset a b c")]
    [InlineData("hget a")]
    [InlineData("sinter a b")]
    [InlineData("zunion 2 a b")]
    [InlineData("sort_ro a")]
    [InlineData("eval_ro s 1 a")]
    [InlineData("toy.whole a 1 0 0 x")]
    public void Anything_but_a_read_of_one_named_key_is_ineligible_for_a_batch(string request)
    {
        var words = Asking.WordsOf(request);
        Assert.False(PackedReads.Suits(words.Command!, words));
    }

    [Fact]
    public void A_collection_that_has_expired_is_absent() =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(cluster, $"sadd {key} a", $"expire {key} 10");
                Assert.Equal("1", await ReadAsync(cluster, $"scard {key}"));
                await cluster.PassAsync(10_000);
                Assert.Equal("0", await ReadAsync(cluster, $"scard {key}"));
            }
        );

    [Fact]
    public void A_copy_that_has_missed_a_write_is_not_shown() =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(cluster, $"sadd {key} a");
                cluster.Isolate(2);
                await WriteAsync(cluster, $"srem {key} a");
                cluster.Heal();
                Assert.Equal(NotConfirmed, await ReadAsync(cluster, $"scard {key}"));
                Assert.IsType<ElementReadOutcome.NotFound>(await cluster[2].GetElementsAsync(key));
            }
        );

    [Fact]
    public void A_key_that_a_round_holds_is_not_read() =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(cluster, $"sadd {key} a");
                cluster.Cut(0, 2);
                cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
                var adding = cluster.AskAsync(0, $"sadd {key} b");
                await cluster.PassAsync(10);
                Assert.Equal(NotTaken, await ReadAsync(cluster, $"scard {key}", node: 0));
                Assert.Equal(NotConfirmed, await ReadAsync(cluster, $"scard {key}"));
                cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
                Assert.Equal("1", await adding);
            }
        );

    [Fact]
    public void Only_an_owner_takes_a_read() =>
        Run(async (cluster, key) => Assert.Equal(NotTaken, await ReadAsync(cluster, $"hlen {key}", 4)));

    [Fact]
    public void Reading_a_small_hash_allocates_little() =>
        Run(
            async (cluster, key) =>
            {
                await WriteAsync(cluster, $"hset {key} a 1 b 2 c 3");
                var batch = cluster.Nodes[2].Engine.BatchAfter(null);
                var request = Asking.WordsOf($"hmget {key} a b c");
                Assert.IsType<Reply.Array>(PackedReads.TryBegin(batch, request, out _));
                var before = GC.GetAllocatedBytesForCurrentThread();
                for (var read = 0; read < 100; read++)
                {
                    PackedReads.TryBegin(batch, request, out _);
                }

                Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / 100, 0, 2100);
            }
        );

    private static void Run(Func<TestCluster, Key, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five, cluster =>
            scenario(cluster, cluster.KeyWhere(static owners => owners[0] == 0 && owners.Max() == 2))
        );

    private static string With(Key key, string requests) =>
        requests.Replace("K", key.ToString(), StringComparison.Ordinal).Replace("V", Kilobyte, StringComparison.Ordinal);

    private static async Task WriteAsync(TestCluster cluster, params string[] requests)
    {
        foreach (var request in requests)
        {
            await cluster.AskAsync(0, request);
        }

        await cluster.PassAsync(3000); // until the votes are dropped
        cluster.Fabric.Sent.Clear();
    }

    private static async Task<Type[]> TakeMessagesAsync(TestCluster cluster)
    {
        await cluster.PassAsync(10);
        Type[] sent = [.. cluster.Fabric.Sent.Select(static sent => sent.Request.GetType())];
        cluster.Fabric.Sent.Clear();
        return sent;
    }

    private static async Task<string> ReadAsync(TestCluster cluster, string request, int node = 2)
    {
        var batch = cluster.Nodes[node].Engine.BatchAfter(null);
        var words = Asking.WordsOf(request);
        Assert.True(PackedReads.Suits(words.Command!, words));
        var reply = PackedReads.TryBegin(batch, words, out _);
        await batch.EndAsync();
        return reply is null ? NotTaken
            : batch.IsConfirmed(0) ? Asking.Text(reply)
            : NotConfirmed;
    }
}
