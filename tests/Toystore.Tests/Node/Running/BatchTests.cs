using Toystore.Commands;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>What the leader does with the tries of a batch: those that come late or twice, and those that have to wait.</summary>
public sealed class BatchTests
{
    [Fact]
    public void A_try_that_names_another_term_does_not_run() =>
        LogWorld.Run(async cluster =>
        {
            var named = cluster.NewTry();
            cluster.Crash(0);
            await cluster.PassAsync(1000);

            Assert.IsType<BatchAnswer.Leads>(await cluster.TryAsync(named, OperationOf("incr n")));
            Assert.Equal("nil", await cluster.AskAsync(1, "get n"));
        });

    [Fact]
    public void A_late_try_does_not_run_after_its_senders_next_batch() =>
        LogWorld.Run(async cluster =>
        {
            var first = cluster.NewTry();
            Assert.Equal(["1"], Replies(await cluster.TryAsync(first, OperationOf("incr n"))));
            Assert.Equal(["1"], Replies(await cluster.TryAsync(first with { Number = 2 }, OperationOf("get n"))));

            Assert.IsType<BatchAnswer.NotTaken>(await cluster.TryAsync(first, OperationOf("incr n")));
            Assert.Equal("1", await cluster.AskAsync(1, "get n"));
        });

    [Fact]
    public void A_late_try_does_not_run_after_its_sender_was_forgotten() =>
        LogWorld.Run(async cluster =>
        {
            var named = cluster.NewTry();
            Assert.Equal(["1"], Replies(await cluster.TryAsync(named, OperationOf("incr n"))));
            await cluster.PassAsync(70_000);

            Assert.IsType<BatchAnswer.Leads>(await cluster.TryAsync(named, OperationOf("incr n")));
            Assert.Equal("1", await cluster.AskAsync(1, "get n"));
        });

    [Fact]
    public void A_late_try_does_not_run_at_the_next_leader_after_its_receipt_was_cut() =>
        LogWorld.Run(async cluster =>
        {
            var named = cluster.NewTry();
            Assert.Equal(["1"], Replies(await cluster.TryAsync(named, OperationOf("incr n"))));
            await cluster.PassAsync(70_000);
            await cluster.AskAsync(1, "set other write");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Crash(0);
            await cluster.PassAsync(1000);

            Assert.IsType<BatchAnswer.Leads>(await cluster.TryAsync(named with { Term = cluster.NewTry().Term }, OperationOf("incr n")));
            Assert.Equal("1", await cluster.AskAsync(1, "get n"));
        });

    [Fact]
    public void A_batch_that_is_repeated_at_the_next_leader_after_a_cut_does_not_run_twice() =>
        LogWorld.Run(async cluster =>
        {
            var named = cluster.NewTry();
            Assert.Equal(["1"], Replies(await cluster.TryAsync(named, OperationOf("incr n"))));
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Crash(0);
            await cluster.PassAsync(1000);

            Assert.Equal(["1"], Replies(await cluster.TryAsync(named with { Term = cluster.NewTry().Term }, OperationOf("incr n"))));
        });

    [Fact]
    public void A_batch_that_waits_for_its_key_does_not_run_after_its_senders_next_one() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var far = cluster.KeyWhere(static owners => !owners.Contains(0));
            cluster.Delay(0, static request => request is PeerRequest.ToOwner, 300, 1, 2, 3, 4);
            var first = cluster.NewTry() with { IsAlone = true };
            var waiting = cluster.TryAsync(first, OperationOf($"incr {far}"));
            await cluster.PassAsync(10);

            Assert.Equal(["nil"], Replies(await cluster.TryAsync(first with { Number = 2 }, OperationOf($"get {far}"))));
            Assert.IsType<BatchAnswer.Interrupted>(await waiting);
        });

    [Fact]
    public void A_read_that_is_repeated_at_the_next_leader_does_not_see_the_write_that_followed_it() =>
        LogWorld.Run(async cluster =>
        {
            var client = new ClientState();
            var named = cluster.NewTry();
            Operation[] operations = [OperationOf("get k", client), OperationOf("set k v", client)];
            Assert.Equal(["nil", "OK"], Replies(await cluster.TryAsync(named, operations)));
            cluster.Crash(0);
            await cluster.PassAsync(1000);

            Assert.Equal(["nil", "OK"], Replies(await cluster.TryAsync(named with { Term = cluster.NewTry().Term }, operations)));
        });

    [Fact]
    public void An_operation_that_waits_for_its_key_is_sent_back_so_that_the_others_get_their_replies() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var far = cluster.KeyWhere(static owners => !owners.Contains(0));
            var near = cluster.KeyWhere(static owners => owners.Contains(0));
            for (var owner = 1; owner < 5; owner++)
            {
                cluster.Link(0, owner).DelayOf = static request => TimeSpan.FromMilliseconds(request is PeerRequest.ToOwner ? 300 : 0);
            }

            var answer = await cluster.TryAsync(cluster.NewTry(), OperationOf($"incr {far}"), OperationOf($"incr {near}"));
            Assert.Equal([Reply.SendAlone.Instance, Reply.Of(1)], Assert.IsType<BatchAnswer.Ran>(answer).Replies);
        });

    [Fact]
    public void A_long_operation_keeps_its_keys_and_holds_up_no_others()
    {
        var thread = new TaskCompletionSource();
        LogWorld.Run(LogWorld.Three with { Seams = seams => seams with { RunAside = RunAsideAsync } }, async cluster =>
        {
            var filling = cluster.AskAsync(1, $"rpush q {string.Join(' ', Enumerable.Range(0, 6000))}");
            await cluster.PassAsync(100);
            var pushing = cluster.AskAsync(2, "rpush q last");
            Assert.Equal("1", await cluster.AskAsync(2, "incr n"));
            await cluster.PassAsync(100);
            Assert.False(pushing.IsCompleted);

            thread.SetResult();
            Assert.Equal(["6000", "6001"], await Task.WhenAll(filling, pushing));
        });

        async Task RunAsideAsync(Action action)
        {
            await thread.Task;
            action();
        }
    }

    [Fact]
    public void The_key_of_a_long_operation_stays_in_memory_however_long_that_takes()
    {
        var thread = new TaskCompletionSource();
        LogWorld.Run(LogWorld.Three with { Seams = seams => seams with { RunAside = RunAsideAsync } }, async cluster =>
        {
            var filling = cluster.AskAsync(1, $"rpush q {string.Join(' ', Enumerable.Range(0, 6000))}");
            await cluster.PassAsync(1500);

            thread.SetResult();
            Assert.Equal(("6000", 0), (await filling, cluster.Leader()));
        });

        async Task RunAsideAsync(Action action)
        {
            await thread.Task;
            action();
        }
    }

    private static Operation OperationOf(string request, ClientState? client = null) =>
        new([Asking.WordsOf(request)]) { Client = client ?? new ClientState() };

    private static IEnumerable<string> Replies(BatchAnswer answer) => Assert.IsType<BatchAnswer.Ran>(answer).Replies.Select(Asking.Text);
}
