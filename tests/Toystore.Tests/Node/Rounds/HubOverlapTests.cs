using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Rounds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Rounds that run at the same time at the hub, which is node 0. Each of the keys a to f has a slot of its own.</summary>
public sealed class HubOverlapTests
{
    private const string Spin = "for i = 1, 200000 do end ";

    // Increments the keys that it names, and then those that it only gets as arguments.
    private const string Increment = """
        local sums = {}
        for _, keys in ipairs({KEYS, ARGV}) do
            for _, key in ipairs(keys) do sums[#sums + 1] = redis.call('incr', key) end
        end
        return sums
        """;

    private readonly TaskCompletionSource _threads = new(); // long scripts run once it is set
    private Func<Task> _compute = static () => Task.CompletedTask; // lets the time of a long script pass

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    public void A_long_script_holds_up_only_its_own_slots(int sender, int other) =>
        Run(async cluster =>
        {
            var slow = await BeginLongAsync(cluster, sender, "a b");
            var behind = EvalAsync(cluster, other, "b c");
            await cluster.PassAsync(100);
            Assert.Equal("[1 1 1]", await EvalAsync(cluster, other, "d e", "f"));
            Assert.Equal("2", await cluster.AskAsync(other, "incr d"));
            Assert.IsType<WriteOutcome.Done>(await cluster[other].UpdateAsync("e", new Update.Add(1)));
            Assert.False(slow.IsCompleted || behind.IsCompleted);
            _threads.SetResult();
            Assert.Equal(("[1 1]", "[2 1]"), (await slow, await behind));
        });

    [Fact]
    public void The_later_jobs_of_a_client_wait_for_its_long_script() =>
        Run(async cluster =>
        {
            var client = new ClientState();
            var slow = await BeginLongAsync(cluster, 1, "a b", "c", client);
            var later = EvalAsync(cluster, 1, "c d", client: client);
            await cluster.PassAsync(100);
            _threads.SetResult();
            Assert.Equal(("[1 1 1]", "[2 1]"), (await slow, await later));
        });

    [Theory]
    [InlineData("a b")]
    [InlineData("a {a}b")]
    public void A_pipeline_of_long_scripts_may_take_longer_than_the_timeout(string keys) =>
        Run(async cluster =>
        {
            _threads.SetResult();
            _compute = () => Task.Delay(TimeSpan.FromMilliseconds(400), cluster.Time);
            var client = new ClientState();
            var counts = Enumerable.Range(1, 16);
            var replies = await Task.WhenAll(counts.Select(_ => EvalAsync(cluster, 1, keys, client: client, source: Spin + Increment)));
            Assert.Equal(counts.Select(static count => $"[{count} {count}]"), replies);
        });

    [Fact]
    public void Work_that_waits_for_one_slot_keeps_its_place_in_the_others() =>
        Run(async cluster =>
        {
            _ = await BeginLongAsync(cluster, 0, "a b");
            var first = EvalAsync(cluster, 1, "b c");
            await cluster.PassAsync(20);
            var second = EvalAsync(cluster, 2, "d e", "c");
            await cluster.PassAsync(20);
            _threads.SetResult();
            Assert.Equal(("[2 1]", "[1 1 2]"), (await first, await second));
        });

    [Fact]
    public void A_batch_that_has_waited_too_long_frees_its_other_slots_and_is_sent_again() =>
        Run(async cluster =>
        {
            _ = await BeginLongAsync(cluster, 0, "a b");
            var late = EvalAsync(cluster, 1, "b c");
            await cluster.PassAsync(1000);
            var behind = EvalAsync(cluster, 2, "c d");
            await cluster.PassAsync(2800); // a batch has four seconds
            var hasPassed = behind.IsCompleted;
            _threads.SetResult();
            Assert.True(hasPassed);
            Assert.Equal("[1 1]", await behind);
            Assert.EndsWith(" 2]", await late, StringComparison.Ordinal);
        });

    [Fact]
    public void Scripts_that_find_a_slot_busy_wait_at_the_hub_and_then_share_a_proposal() =>
        Run(async cluster =>
        {
            var slow = await BeginLongAsync(cluster, 0, "a b");
            cluster.Fabric.Sent.Clear();
            var first = EvalAsync(cluster, 1, "c d", "a");
            await cluster.PassAsync(100);
            var second = EvalAsync(cluster, 2, "e f", "a");
            await cluster.PassAsync(100);
            _threads.SetResult();
            Assert.Equal(("[1 1]", "[1 1 2]", "[1 1 3]"), (await slow, await first, await second));
            Assert.Equal(2, BatchesSent(cluster));
            var votes = cluster.Fabric.Sent.SelectMany(static sent => (sent.Request as PeerRequest.Votes)?.Each ?? []);
            Assert.Equal(2, votes.Select(static vote => vote.Vote.Open?.Name).Where(static name => name > 0).Distinct().Count());
        });

    [Fact]
    public void Two_scripts_that_each_find_a_slot_of_the_other_run_one_after_the_other() =>
        Run(async cluster =>
        {
            var first = await BeginLongAsync(cluster, 1, "a b", "c");
            var second = await BeginLongAsync(cluster, 2, "c d", "a");
            _threads.SetResult();
            Assert.Equal(["[1 1 1]", "[2 1 2]"], (await Task.WhenAll(first, second)).Order());
        });

    [Fact]
    public void A_slow_batch_keeps_its_receipt_while_others_pass_it() =>
        Run(async cluster =>
        {
            cluster.Link(1, 0).Rule = static request => request is PeerRequest.ToLeader ? Passage.LoseReply : Passage.Deliver;
            var lost = EvalAsync(cluster, 1, "a b");
            await cluster.PassAsync(1000);
            cluster.Heal();
            var sameSlot = EvalAsync(cluster, 1, "a c");
            Assert.Equal("[1 1]", await EvalAsync(cluster, 1, "d e"));
            Assert.False(lost.IsCompleted);
            Assert.Equal(("[1 1]", "[2 1]"), (await lost, await sameSlot));
        });

    [Fact]
    public void A_long_script_does_not_find_a_key_that_a_later_job_has_seen_expire() =>
        Run(async cluster =>
        {
            await cluster.AskAsync(0, "set c 100 px 100");
            var slow = await BeginLongAsync(cluster, 1, "a b", "c");
            await cluster.PassAsync(200);
            Assert.Equal("[0 1]", await cluster.ExecAsync(2, "exists c", "incr d"));
            _threads.SetResult();
            Assert.Equal("[1 1 1]", await slow);
        });

    [Fact]
    public void An_owner_takes_a_returned_slot_back_while_work_of_the_hub_waits_for_it() =>
        Run(async cluster =>
        {
            var key = cluster.KeyOf(1, 0, 2);
            await cluster.ExecAsync(0, $"incr {key}", "incr f");
            await cluster.PassAsync(12 * 60_000);
            _ = await BeginLongAsync(cluster, 0, "a b");
            var behind = EvalAsync(cluster, 2, $"a {key}");
            await cluster.PassAsync(20);
            var increment = cluster.AskAsync(1, $"incr {key}");
            await cluster.PassAsync(100);
            Assert.True(increment.IsCompleted);
            _threads.SetResult();
            Assert.Equal(("2", "[2 3]"), (await increment, await behind));
        });

    [Fact]
    public void A_script_is_not_sent_again_for_the_slow_loan_of_a_later_one() =>
        Run(async cluster =>
        {
            _ = await BeginLongAsync(cluster, 1, "a f"); // the next two wait for it, and then share a batch
            var both = Task.WhenAll(EvalAsync(cluster, 1, "a b"), EvalAsync(cluster, 1, $"a {cluster.KeyOf(2, 0, 1)}"));
            cluster.Fabric.Sent.Clear();
            cluster.Link(0, 2).Hold();
            _threads.SetResult();
            await cluster.PassAsync(600);
            Assert.False(both.IsCompleted);
            cluster.Link(0, 2).Release();
            Assert.Equal(["[2 1]", "[3 1]"], await both);
            Assert.Equal(1, BatchesSent(cluster));
        });

    [Fact]
    public void A_snapshot_that_begins_during_a_script_gets_the_image_of_a_key_that_the_script_finds_later() =>
        Run(async cluster =>
        {
            var commands = cluster.Nodes[2].Engine.Commands;
            var slot = Slot.Of((Key)"c");
            var slow = await BeginLongAsync(cluster, 1, "a b", "c");
            var id = Assert.IsType<Reply.Integer>(await commands.UseSnapshotAsync(slot, SnapshotJobs.ToBegin())).Value;
            _threads.SetResult();
            Assert.Equal("[1 1 1]", await slow);
            var images = SnapshotJobs.RecordsOf(await commands.UseSnapshotAsync(slot, SnapshotJobs.ToReadRecords(id, null, null, 1000)));
            Assert.Equal("0"u8.ToArray(), Assert.Single(images!.Images).Container.LastWrite!.Value.ToArray());
        });

    [Theory]
    [InlineData("a new", "")]
    [InlineData("a b", "new")]
    public void A_script_that_has_waited_long_for_a_loan_is_sent_again_with_all_its_time(string named, string found) =>
        Run(async cluster =>
        {
            cluster.Fabric.Sent.Clear();
            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var script = EvalAsync(cluster, 1, named, found);
            await cluster.PassAsync(600);
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            Assert.Equal(found.Length == 0 ? "[1 1]" : "[1 1 1]", await script);
            Assert.Equal(2, BatchesSent(cluster));
        });

    private static int BatchesSent(TestCluster cluster) =>
        cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.ToLeader { Request: PeerRequest.RunJobs });

    private static async Task<Task<string>> BeginLongAsync(
        TestCluster cluster,
        int node,
        string named,
        string found = "",
        ClientState? client = null
    )
    {
        var script = EvalAsync(cluster, node, named, found, client, Spin + Increment);
        await cluster.PassAsync(20);
        return script;
    }

    private static async Task<string> EvalAsync(
        TestCluster cluster,
        int node,
        string named,
        string found = "",
        ClientState? client = null,
        string source = Increment
    )
    {
        string[] words = ["eval", source, $"{named.Split(' ').Length}", .. $"{named} {found}".TrimEnd().Split(' ')];
        return Asking.Text(await cluster.Nodes[node].Engine.Commands.RunAsync(new Job([Words.Of(words).Kept()]) { Client = client }));
    }

    private void Run(Func<TestCluster, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five with { Members = 3, Seams = seams => seams with { RunAside = RunAsideAsync } }, async cluster =>
        {
            await cluster.ExecAsync(0, [.. "abcdef".Select(static key => $"incrby {key} 0")]);
            await cluster.PassAsync(1000);
            await scenario(cluster);
        });

    private async Task RunAsideAsync(Action action)
    {
        await _threads.Task;
        await _compute();
        action();
    }
}
