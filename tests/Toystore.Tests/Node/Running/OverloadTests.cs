using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Nodes that get more work than they can do within a timeout. Their disks take simulated time for each record.</summary>
public sealed class OverloadTests
{
    private static readonly ClusterShape Three = new();

    [Fact]
    [Slow]
    public void Fifty_pipelines_of_400_increments_at_fresh_nodes_have_no_error() => LogWorld.Run(Three, async cluster =>
        {
            SlowDown(cluster, millisecondsPerRecord: 0.5);
            var connections = Enumerable
                .Range(0, 50)
                .Select(async connection =>
                {
                    foreach (var underway in Enumerable.Range(0, 400).Chunk(128))
                    {
                        var replies = await Task.WhenAll(
                            underway.Select(key => cluster.AskAsync(connection % 3, $"incr {connection}:{key}"))
                        );
                        Assert.Equal(["1"], replies.Distinct());
                    }
                });
            await Task.WhenAll(connections);
        });

    [Theory]
    [InlineData("incr #")]
    [InlineData("sadd # member")]
    [InlineData("incr {one}#")]
    public void A_burst_that_takes_many_timeouts_has_no_error(string request) => LogWorld.Run(Three, async cluster =>
        {
            SlowDown(cluster, millisecondsPerRecord: 2);
            var requests = Enumerable.Range(0, 3000).Select(key => request.Replace("#", $"{key}", StringComparison.Ordinal));
            Assert.Equal(["1"], (await Task.WhenAll(requests.Select(each => cluster.AskAsync(0, each)))).Distinct());
        });

    [Fact]
    public void A_burst_of_conditional_writes_has_no_error() => LogWorld.Run(Three, async cluster =>
        {
            SlowDown(cluster, millisecondsPerRecord: 2);
            var options = new WriteOptions { Precondition = new Precondition.Absent() };
            var writes = Enumerable.Range(0, 2000).Select(key => cluster[0].PutAsync($"{key}", TestCluster.Value("a"), options).AsTask());
            Assert.Empty((await Task.WhenAll(writes)).SkipWhile(static outcome => outcome is WriteOutcome.Done));
        });

    [Theory]
    [Slow]
    [InlineData("rpush {t} #", "del {t}", "1", "llen {t}", "0")]
    [InlineData("rpush {t} #", "ltrim {t} 0 0", "OK", "llen {t}", "1")]
    [InlineData("zadd {t} 1 #", "zremrangebyrank {t} 1 -1", "11999", "zcard {t}", "1")]
    [InlineData("xadd {t} * a #", "xtrim {t} maxlen 1", "11999", "xlen {t}", "1")]
    [InlineData("sadd {t} #", "rename {t} {t}new", "OK", "scard {t}new", "12000")]
    [InlineData("sadd {t} #", "rename {t} elsewhere", "OK", "scard elsewhere", "12000")]
    public void A_large_collection_is_removed_trimmed_or_renamed_on_slow_disks(
        string add,
        string change,
        string reply,
        string count,
        string left
    ) =>
        LogWorld.Run(async cluster =>
        {
            foreach (var some in Enumerable.Range(0, 12_000).Chunk(1000))
            {
                await cluster.ExecAsync(0, [.. some.Select(item => add.Replace("#", $"{item}", StringComparison.Ordinal))]);
            }

            SlowDown(cluster, millisecondsPerRecord: 0.5);

            Assert.Equal(reply, await cluster.AskAsync(2, change));
            Assert.Equal(left, await cluster.AskAsync(2, count));
        });

    [Fact]
    public void Keys_without_an_owner_hold_up_no_others_and_fail_in_a_few_timeouts() =>
        LogWorld.Run(new ClusterShape(Members: 5, N: 2), async cluster =>
        {
            var keys = Enumerable.Range(0, 100_000).Select(static key => $"{key}");
            cluster.Isolate(3, Passage.LoseRequest);
            cluster.Isolate(4, Passage.LoseRequest);

            var stuck = IncrementAsync(keys.Where(key => cluster.OwnersOf(key).Min() == 3).Take(1000));
            var healthy = IncrementAsync(keys.Where(key => cluster.OwnersOf(key).Max() < 3).Take(200));
            await cluster.PassAsync(100);

            Assert.True(healthy.IsCompleted);
            Assert.Equal(["1"], (await healthy).Distinct());
            await cluster.PassAsync(15_000);
            Assert.True(stuck.IsCompleted);

            Task<string[]> IncrementAsync(IEnumerable<string> some) => Task.WhenAll(some.Select(key => cluster.AskAsync(0, $"incr {key}")));
        });

    [Fact]
    public void Blocked_clients_hold_up_no_others() => LogWorld.Run(Three, async cluster =>
        {
            var many = Enumerable.Range(0, 200).ToList();
            var never = new TaskCompletionSource().Task;
            many.ForEach(key => _ = cluster.Nodes[1].Engine.Commands.WaitAsync(Asking.WordsOf($"blpop list{key} 0"), never).AsTask());
            await cluster.PassAsync(100);

            var others = Task.WhenAll(many.Select(key => cluster.AskAsync(1, $"incr {key}")));
            await cluster.PassAsync(100);

            Assert.True(others.IsCompleted);
        });

    private static void SlowDown(TestCluster cluster, double millisecondsPerRecord)
    {
        foreach (var store in cluster.Nodes.Select(static node => node.Store))
        {
            var last = Task.CompletedTask;
            var owed = 0.0; // timers take whole milliseconds
            store.HoldWrites();
            store.WhenAsked = batch => last = WriteAfterAsync(last, batch.Changes.Length);

            async Task WriteAfterAsync(Task earlier, int records)
            {
                await earlier;
                await Task.Yield();
                owed += records * millisecondsPerRecord;
                await cluster.PassAsync(Math.Floor(owed));
                owed %= 1;
                store.ReleaseWrites(1);
            }
        }
    }
}
