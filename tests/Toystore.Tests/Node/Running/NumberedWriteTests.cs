using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Running;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>What the cluster does with the tries of a .NET client's numbered write.</summary>
public sealed class NumberedWriteTests
{
    [Fact]
    public void A_second_try_through_another_node_gets_the_reply_of_the_first() =>
        LogWorld.Run(async cluster =>
        {
            var first = FirstTry(cluster);
            Assert.Equal("1", await AskAsync(cluster, 1, first, "incr n"));
            Assert.Equal("2", await cluster.AskAsync(1, "incr n"));

            Assert.Equal("1", await AskAsync(cluster, 2, RepeatOf(first), "incr n"));
            Assert.Equal("2", await cluster.AskAsync(1, "get n"));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(LogWorld.Settling)]
    public void The_next_leader_knows_the_reply_before_and_after_a_cut(int milliseconds) =>
        LogWorld.Run(async cluster =>
        {
            var first = FirstTry(cluster);
            Assert.Equal("1", await AskAsync(cluster, 1, first, "incr n"));
            await TakeOverAsync(cluster, milliseconds);

            Assert.Equal("1", await AskAsync(cluster, 2, RepeatOf(first), "incr n"));
            Assert.Equal("1", await cluster.AskAsync(1, "get n"));
        });

    [Fact]
    public void A_late_try_does_not_run_after_another_has_changed_nothing() =>
        LogWorld.Run(async cluster =>
        {
            var first = FirstTry(cluster);
            Assert.Equal("nil", await AskAsync(cluster, 2, RepeatOf(first), "lpop q"));
            await cluster.AskAsync(1, "rpush q item");
            await TakeOverAsync(cluster, afterMilliseconds: 0);

            Assert.Equal("nil", await AskAsync(cluster, 1, first, "lpop q"));
            Assert.Equal("1", await cluster.AskAsync(1, "llen q"));
        });

    [Fact]
    public void A_late_try_does_not_run_after_the_next_write_of_its_lane() =>
        LogWorld.Run(async cluster =>
        {
            var first = FirstTry(cluster);
            Assert.Equal("1", await AskAsync(cluster, 1, RepeatOf(first), "incr n"));
            Assert.Equal("2", await AskAsync(cluster, 1, new CallTry(first.Lane, first.Number + 1, isRepeat: false), "incr n"));

            await AskAsync(cluster, 2, first, "incr n");
            Assert.Equal(("2", null), (await cluster.AskAsync(1, "get n"), first.Mark));
        });

    [Fact]
    public void A_late_try_does_not_run_after_its_receipt_has_expired() =>
        LogWorld.Run(async cluster =>
        {
            var first = FirstTry(cluster);
            Assert.Equal("1", await AskAsync(cluster, 1, RepeatOf(first), "incr n"));
            await cluster.PassAsync(65_000);
            await AskAsync(cluster, 2, first, "incr n");
            Assert.NotNull(CallTry.TimeIn(first.Mark));

            await TakeOverAsync(cluster, LogWorld.Settling);
            await AskAsync(cluster, 2, first, "incr n");
            Assert.Equal("1", await cluster.AskAsync(1, "get n"));
            Assert.Equal("2", await AskAsync(cluster, 2, new CallTry(2, CallTry.TimeIn(first.Mark)!.Value, isRepeat: false), "incr n"));
        });

    [Fact]
    public void A_number_that_is_far_ahead_of_the_leaders_clock_is_refused() =>
        LogWorld.Run(async cluster =>
        {
            var ahead = new CallTry(1, FirstTry(cluster).Number + TimeSpan.TicksPerHour, isRepeat: false);
            await AskAsync(cluster, 1, ahead, "incr n");
            Assert.Equal("nil", await cluster.AskAsync(1, "get n"));
            Assert.InRange(FirstTry(cluster).Number - CallTry.TimeIn(ahead.Mark)!.Value, 0, TimeSpan.TicksPerSecond);
        });

    [Fact]
    public void A_second_try_waits_for_a_long_first_one()
    {
        var thread = new TaskCompletionSource();
        LogWorld.Run(LogWorld.Three with { Seams = seams => seams with { RunAside = RunAsideAsync } }, async cluster =>
        {
            // A script may use other keys in each run, and be long in only one. Another command stands for that.
            var first = FirstTry(cluster);
            var running = AskAsync(cluster, 1, first, $"rpush q {string.Join(' ', Enumerable.Range(0, 6000))}");
            await cluster.PassAsync(100);
            var repeating = AskAsync(cluster, 2, RepeatOf(first), "rpush other item");
            await cluster.PassAsync(100);

            thread.SetResult();
            Assert.Equal(["6000", "6000"], await Task.WhenAll(running, repeating));
        });

        async Task RunAsideAsync(Action action)
        {
            await thread.Task;
            action();
        }
    }

    [Fact]
    public void A_repeat_is_not_answered_from_a_receipt_that_cannot_be_committed() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(0, "incr n"));
            cluster.Nodes[1..].ForEach(static node => node.Store.Rule = static _ => StoreWrite.ReadOnly);
            var first = FirstTry(cluster);
            var running = AskAsync(cluster, 0, first, "incr n");
            await cluster.PassAsync(10);
            cluster.Nodes[1..].ForEach(static node => node.Store.Writable = StoreWrite.ReadOnly);
            await cluster.PassAsync(500);

            var repeat = RepeatOf(first);
            Assert.NotEqual("2", await AskAsync(cluster, 0, repeat, "incr n"));
            Assert.Null(repeat.Mark);
            await running;
        });

    [Fact]
    public void Conditional_writes_and_updates_have_one_outcome() =>
        LogWorld.Run(async cluster =>
        {
            var first = FirstTry(cluster);
            var creates = new WriteOptions { Precondition = new Precondition.Absent(), Try = first };
            var done = Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync("n", TestCluster.Value("1"), creates));
            Assert.Equal(done, await cluster[2].PutAsync("n", TestCluster.Value("1"), creates with { Try = RepeatOf(first) }));

            var adds = new WriteOptions { Try = new CallTry(first.Lane, first.Number + 1, isRepeat: false) };
            await cluster[1].UpdateAsync("n", new Update.Add(1), adds);
            await cluster[2].UpdateAsync("n", new Update.Add(1), adds with { Try = RepeatOf(adds.Try) });
            Assert.Equal(("2", CallTry.Settled), (await cluster.ReadAsync(0, "n"), adds.Try.Mark));
        });

    [Fact]
    public void A_node_without_the_log_merges_no_numbered_write() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Part(2);
            await cluster.PassAsync(5000);
            var put = FirstTry(cluster);
            var add = FirstTry(cluster);
            var pop = FirstTry(cluster);
            var replaces = new WriteOptions { Policy = ConflictPolicy.Replace, Try = put };
            Assert.IsType<WriteOutcome.NotDone>(await cluster[2].PutAsync("k", TestCluster.Value("v"), replaces));
            await AskAsync(cluster, 2, add, "sadd s member");
            await AskAsync(cluster, 2, pop, "lpop q");
            Assert.Equal((CallTry.Unnumbered, CallTry.Unnumbered, null), (put.Mark, add.Mark, pop.Mark));

            cluster.Heal();
            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal("0", await cluster.AskAsync(0, "exists k s"));
        });

    [Fact]
    public void A_quorum_write_is_not_repeated() =>
        LogWorld.Run(async cluster =>
        {
            var first = new WriteOptions { Policy = ConflictPolicy.Siblings, Try = FirstTry(cluster) };
            Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync("k", TestCluster.Value("v"), first));
            var repeat = first with { Try = RepeatOf(first.Try) };
            Assert.IsType<WriteOutcome.Invalid>(await cluster[2].PutAsync("k", TestCluster.Value("v"), repeat));
        });

    [Fact]
    public void Beyond_their_limit_the_oldest_receipts_are_forgotten()
    {
        var time = new FakeTimeProvider();
        var receipts = new CallReceipts(time);
        var tries = Enumerable.Range(0, CallReceipts.CountMax + 1).Select(n => new CallTry((ulong)n, n + 1, isRepeat: false)).ToList();
        tries.ForEach(each => receipts.Keep(each, Reply.Ok));
        receipts.ForgetOld();

        Assert.Equal(CallReceipts.CountMax, receipts.All.Count);
        Assert.IsType<Reply.Error>(receipts.ReplyTo(tries[0]));
        Assert.Equal(Reply.Ok, receipts.ReplyTo(tries[1]));
    }

    private static CallTry FirstTry(TestCluster cluster) => new(lane: 1, cluster.Time.GetUtcNow().UtcTicks, isRepeat: false);

    private static CallTry RepeatOf(CallTry first) => new(first.Lane, first.Number, isRepeat: true);

    private static async Task<string> AskAsync(TestCluster cluster, int node, CallTry numbered, string request) =>
        Asking.Text(await cluster.Nodes[node].Engine.Commands.RunAsync(new Operation([Asking.WordsOf(request)]) { Try = numbered }));

    // The writes make it worth cutting the log, past the entries so far.
    private static async Task TakeOverAsync(TestCluster cluster, int afterMilliseconds)
    {
        for (var passed = 0; passed < afterMilliseconds; passed += 1000)
        {
            await cluster.AskAsync(1, $"set filler {new string('x', 1000)}");
            await cluster.PassAsync(1000);
        }

        cluster.Crash(0);
        await cluster.PassAsync(2000);
    }
}
