using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Nodes that get more work than they can do within a timeout. Their disks take simulated time for each record.</summary>
public sealed class OverloadTests
{
    private static readonly ClusterShape Three = new();

    [Fact]
    [Slow]
    public void Fifty_pipelines_of_400_increments_at_fresh_nodes_have_no_error() => TestCluster.Run(Three, async cluster =>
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
    public void A_burst_that_takes_many_timeouts_has_no_error(string request) => TestCluster.Run(Three, async cluster =>
        {
            SlowDown(cluster, millisecondsPerRecord: 2);
            var requests = Enumerable.Range(0, 3000).Select(key => request.Replace("#", $"{key}", StringComparison.Ordinal));
            Assert.Equal(["1"], (await Task.WhenAll(requests.Select(each => cluster.AskAsync(0, each)))).Distinct());
        });

    // Each batch reads the receipt that the one before has written.
    [Fact]
    public void No_batch_is_sent_again_because_the_leaders_disk_is_the_last_to_store() => TestCluster.Run(Three, async cluster =>
        {
            SlowDown(cluster, millisecondsPerRecord: 2);
            await Task.WhenAll(Enumerable.Range(0, 20).Select(key => cluster.AskAsync(0, $"incr {{one}}{key}")));
            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.RunJobs), 1, 2);
        });

    [Fact]
    public void A_burst_of_conditional_writes_has_no_error() => TestCluster.Run(Three, async cluster =>
        {
            SlowDown(cluster, millisecondsPerRecord: 2);
            var options = new WriteOptions { Precondition = new Precondition.Absent() };
            var writes = Enumerable.Range(0, 2000).Select(key => cluster[0].PutAsync($"{key}", TestCluster.Value("a"), options).AsTask());
            Assert.Empty((await Task.WhenAll(writes)).SkipWhile(static outcome => outcome is WriteOutcome.Done));
        });

    [Fact]
    public void Slots_without_a_quorum_hold_up_no_others_and_fail_in_a_few_timeouts() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var keys = Enumerable.Range(0, 100_000).Select(static key => $"{key}");
            var withQuorum = keys.Where(key => cluster.OwnersOf(key).Max() < 3).Take(200).ToList();
            await IncrementAsync(withQuorum); // slots that share an election wait for each other
            cluster.Isolate(3, Passage.LoseRequest);
            cluster.Isolate(4, Passage.LoseRequest);
            var stuck = IncrementAsync(keys.Where(key => cluster.OwnersOf(key).Count(static owner => owner >= 3) == 2).Take(1000));
            var healthy = IncrementAsync(withQuorum);
            await cluster.PassAsync(100);
            Assert.True(healthy.IsCompleted);
            Assert.Equal(["2"], (await healthy).Distinct());
            await cluster.PassAsync(15_000);
            Assert.True(stuck.IsCompleted);

            Task<string[]> IncrementAsync(IEnumerable<string> some) => Task.WhenAll(some.Select(key => cluster.AskAsync(0, $"incr {key}")));
        });

    [Fact]
    public void Blocked_clients_and_a_slot_that_is_held_up_leave_the_window_to_others() => TestCluster.Run(Three, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            var commands = cluster.Nodes[owners[1]].Engine.Commands;
            var many = Enumerable.Range(0, 4 * WorkWindow.InitialSize).ToList();
            var never = new TaskCompletionSource().Task;
            many.ForEach(key => _ = commands.WaitAsync(Asking.WordsOf($"blpop list{key} 0"), never).AsTask());
            await cluster.PassAsync(100);
            var link = cluster.Link(owners[1], owners[0]);
            link.Rule = static request => request is PeerRequest.RunJobs ? Passage.LoseRequest : Passage.Deliver;
            var held = many.ConvertAll(_ => cluster.AskAsync(owners[1], "incr {t}"));
            cluster.Heal();
            var others = Task.WhenAll(many.Select(key => cluster.AskAsync(owners[1], $"incr {key}")));
            await cluster.PassAsync(100);
            Assert.True(others.IsCompleted);
            Assert.DoesNotContain(held, static job => job.IsCompleted);
        });

    [Fact]
    public void A_call_that_has_waited_through_a_pause_of_the_process_does_not_begin() =>
        TestCluster.Run(async cluster =>
        {
            var window = new WorkWindow(TimeSpan.FromSeconds(2), cluster.Time);
            var calls = Enumerable.Range(0, WorkWindow.InitialSize + 1).Select(_ => window.EnterAsync(1).AsTask()).ToList();
            await cluster.PassAsync(5000);
            window.Leave(await calls[0], hasSucceeded: true);
            Assert.False((await calls[^1]).IsGranted);
            Assert.Equal(1, window.Waits);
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
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                foreach (var some in Enumerable.Range(0, 12_000).Chunk(1000))
                {
                    await cluster.ExecAsync(owners[0], [.. some.Select(item => add.Replace("#", $"{item}", StringComparison.Ordinal))]);
                }

                SlowDown(cluster, millisecondsPerRecord: 0.5);
                var sender = owners.Skip(1).Max(); // neither the leader nor the hub
                Assert.Equal(reply, await cluster.AskAsync(sender, change));
                Assert.Equal(left, await cluster.AskAsync(sender, count));
            }
        );

    [Theory]
    [InlineData("{t}new")]
    [InlineData("elsewhere")] // at the hub
    public void Commands_of_other_nodes_wait_for_a_large_change(string name) =>
        RunWithLargeSet(
            async (cluster, set) =>
            {
                var rename = await BeginRenameAsync(cluster, set, name.Replace("{t}", set, StringComparison.Ordinal));
                var increment = cluster.AskAsync(2, $"incr {set}n");
                var update = cluster[2].UpdateAsync($"{set}m", new Update.Add(1)).AsTask();
                await cluster.PassAsync(4500);
                Assert.False(rename.IsCompleted);
                Assert.Equal(("[OK]", "1"), (await rename, await increment));
                Assert.IsType<WriteOutcome.NotDone>(await update);
            }
        );

    [Fact]
    public void A_transaction_waits_at_its_node_for_a_large_change_of_that_node() =>
        RunWithLargeSet(
            async (cluster, set) =>
            {
                var rename = await BeginRenameAsync(cluster, set, "elsewhere");
                var behind = cluster.ExecAsync(1, $"incr {set}n", "incr a");
                await cluster.PassAsync(4500);
                Assert.False(rename.IsCompleted);
                Assert.Equal(("[OK]", "[1 1]"), (await rename, await behind));
            }
        );

    [Fact]
    public void The_sender_of_a_large_change_waits_through_a_short_pause_of_the_leader() =>
        RunWithLargeSet(
            async (cluster, set) =>
            {
                var rename = await BeginRenameAsync(cluster, set, $"{set}new");
                List<Link> links = [cluster.Link(0, 1), cluster.Link(1, 0), cluster.Link(0, 2), cluster.Link(2, 0)];
                cluster.Fabric.Sent.Clear();
                links.ForEach(static link => link.Hold());
                await cluster.PassAsync(1300);
                links.ForEach(static link => link.Release());
                Assert.Equal("[OK]", await rename);
                Assert.DoesNotContain(cluster.Fabric.Sent, sent =>
                    sent.To == cluster.Nodes[2].Id && sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise }
                );
            }
        );

    // Node 0 leads the set, and is the hub.
    private static void RunWithLargeSet(Func<TestCluster, string, Task> scenario) => TestCluster.Run(Three, async cluster =>
        {
            var set = $"{{{cluster.KeyOf(0, 1, 2)}}}";
            await cluster.AskAsync(0, $"sadd {set} {ThreeOwners.Members(11_000)}");
            SlowDown(cluster, millisecondsPerRecord: 0.5);
            await scenario(cluster, set);
        });

    private static async Task<Task<string>> BeginRenameAsync(TestCluster cluster, string set, string name)
    {
        var rename = cluster.ExecAsync(1, $"rename {set} {name}");
        await cluster.PassAsync(200);
        return rename;
    }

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
