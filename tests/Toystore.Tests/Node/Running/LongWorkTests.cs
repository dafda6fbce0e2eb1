using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Work that grows with a script or a collection: it runs aside, outlasts deadlines, and holds up only its own keys.</summary>
public sealed class LongWorkTests
{
    private const int Large = 11_000;
    private const string LongScript = "local n = 0 for i = 1, 200000 do n = n + 1 end return n + redis.call('incr', KEYS[1])";

    private readonly List<Action> _aside = []; // each runs one computation that waits for its thread
    private Func<Task> _compute = static () => Task.CompletedTask; // lets the time of a long operation pass
    private bool _holdsAside;
    private int _runAside;

    [Fact]
    public void A_short_script_runs_where_it_has_arrived() =>
        Run(async cluster =>
        {
            Assert.Equal("1", await EvalAsync(cluster, "return redis.call('incr', KEYS[1])", "{t}"));
            Assert.Equal(0, _runAside);
        });

    [Fact]
    public void A_long_script_runs_once_on_another_thread_and_other_keys_go_on() =>
        Run(async cluster =>
        {
            _holdsAside = true;
            var script = EvalAsync(cluster, "redis.call('incr', KEYS[1]) " + LongScript, "{t}");
            await cluster.PassAsync(10);
            Assert.Equal("1", await cluster.AskAsync(0, "incr other"));
            Assert.False(script.IsCompleted);
            Assert.Single(_aside)();
            Assert.Equal("200002", await script);
        });

    [Fact]
    public void Sorting_a_large_collection_outlasts_the_timeout_and_holds_up_only_its_key_and_its_client() =>
        Run(async cluster =>
        {
            await cluster.AskAsync(
                0,
                $"zadd {{t}} {string.Join(' ', Enumerable.Range(0, Large).Select(static rank => $"{rank} m{rank}"))}"
            );
            await cluster.StopAsync(0);
            await cluster.StartAsync(0);
            await cluster.PassAsync(3000);
            _holdsAside = true;
            var client = new ClientState();
            var pop = RunAsync(cluster, client, "zremrangebyrank {t} 0 0");
            var behind = RunAsync(cluster, client, "incr {t}n");
            var second = RunAsync(cluster, new ClientState(), "zrank {t} m1");
            await cluster.PassAsync(20_000);
            Assert.Equal("1", await RunAsync(cluster, new ClientState(), "incr {t}n"));
            Assert.IsType<WriteOutcome.Done>(await cluster[0].UpdateAsync("{t}n", new Update.Add(1)));
            Assert.False(pop.IsCompleted || behind.IsCompleted || second.IsCompleted);
            Assert.Single(_aside)();
            Assert.Equal(("1", "3", "0"), (await pop, await behind, await second));
        });

    [Fact]
    [Slow]
    public void A_script_that_finds_its_keys_in_a_collection_runs_twice_however_many_they_are() =>
        Run(async cluster =>
        {
            const string Drain =
                "local n = 0 for _, id in ipairs(redis.call('smembers', KEYS[1])) do n = n + 1 + redis.call('del', '{t}' .. id, '{t}logs' .. id) end return n";
            await FillAsync(cluster, "sadd");
            _runAside = 0;
            await cluster.AskAsync(0, "hset {t}7 data x");
            Assert.Equal($"{Large + 1}", await EvalAsync(cluster, Drain, "{t}"));
            Assert.Equal(2, _runAside);
        });

    [Fact]
    public void A_transaction_whose_keys_do_not_fit_into_memory_is_refused_before_all_are_read() =>
        LogWorld.Run(new ClusterShape(1, 1, 1, 1) { Seams = static seams => seams with { OpenBytesMax = 100_000 } }, async cluster =>
        {
            var keys = Enumerable.Range(0, 40).Select(static index => $"{{t}}{index}").ToList();
            foreach (var key in keys)
            {
                await cluster.PutAsync(0, key, new string('x', 10_000));
            }

            Assert.Equal("OOM", await cluster.ExecAsync(0, [.. keys.Select(static key => $"strlen {key}")]));
            Assert.Equal(Enumerable.Repeat("10001", 40), await Task.WhenAll(keys.Select(key => cluster.AskAsync(0, $"append {key} y"))));
        });

    [Fact]
    public void The_waiting_reads_of_a_client_that_has_left_do_not_run_and_its_writes_do() =>
        Run(async cluster =>
        {
            var client = new ClientState();
            cluster.Nodes[0].Store.HoldWrites();
            var first = RunAsync(cluster, client, "sadd {t} a");
            await cluster.PassAsync(1);
            var read = RunAsync(cluster, client, "smembers {t}");
            var write = RunAsync(cluster, client, "sadd {t} b");
            client.HasLeft = true;
            cluster.Nodes[0].Store.ReleaseWrites();
            Assert.Equal(("1", "TRYAGAIN", "1"), (await first, await read, await write));
        });

    [Fact]
    public void The_later_operations_of_a_client_wait_for_its_long_script() =>
        Run(async cluster =>
        {
            _holdsAside = true;
            var client = new ClientState();
            var slow = RunAsync(cluster, client, Words.Of("eval", LongScript, 1, "a").Kept());
            var later = RunAsync(cluster, client, "incr b");
            await cluster.PassAsync(100);

            Assert.False(later.IsCompleted);
            Assert.Single(_aside)();
            Assert.Equal(("200001", "1"), (await slow, await later));
        });

    [Fact]
    public void A_pipeline_of_long_scripts_may_take_longer_than_the_timeout() =>
        Run(async cluster =>
        {
            _compute = () => cluster.PassAsync(400);
            var client = new ClientState();
            var counts = Enumerable.Range(1, 16);

            var replies = await Task.WhenAll(counts.Select(_ => RunAsync(cluster, client, Words.Of("eval", LongScript, 1, "a").Kept())));
            Assert.Equal(counts.Select(static count => $"{200_000 + count}"), replies);
        });

    [Fact]
    public void A_long_script_does_not_find_a_key_that_a_later_operation_has_seen_expire() =>
        Run(async cluster =>
        {
            await cluster.AskAsync(0, "set c 100 px 100");
            _holdsAside = true;
            var slow = EvalAsync(cluster, "for i = 1, 200000 do end return redis.call('incr', 'c')", "a");
            await cluster.PassAsync(200);
            Assert.Equal("[0 1]", await cluster.ExecAsync(0, "exists c", "incr d"));

            _holdsAside = false;
            Assert.Single(_aside)();
            Assert.Equal("1", await slow);
        });

    [Fact]
    public void A_key_that_is_named_many_times_counts_once_against_the_memory() =>
        LogWorld.Run(new ClusterShape(1, 1, 1, 1) { Seams = static seams => seams with { OpenBytesMax = 100_000 } }, async cluster =>
        {
            await cluster.PutAsync(0, "k", new string('x', 10_000));

            Assert.StartsWith("[10000", await cluster.ExecAsync(0, [.. Enumerable.Repeat("strlen k", 40)]), StringComparison.Ordinal);
        });

    private static Task<string> RunAsync(TestCluster cluster, ClientState client, string request) =>
        RunAsync(cluster, client, Asking.WordsOf(request));

    private static async Task<string> RunAsync(TestCluster cluster, ClientState client, WordList request) =>
        Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(new Operation([request]) { Client = client }));

    private static async Task<string> EvalAsync(TestCluster cluster, string source, string key) =>
        Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of("eval", source, 1, key)));

    private static async Task FillAsync(TestCluster cluster, string command) =>
        Assert.Equal($"{Large}", await cluster.AskAsync(0, $"{command} {{t}} {ThreeOwners.Members(Large)}"));

    private void Run(Func<TestCluster, Task> scenario) =>
        LogWorld.Run(new ClusterShape(1, 1, 1, 1) { Seams = seams => seams with { RunAside = RunAsideAsync } }, scenario);

    private async Task RunAsideAsync(Action action)
    {
        _runAside++;
        if (_holdsAside)
        {
            var thread = new TaskCompletionSource();
            _aside.Add(thread.SetResult);
            await thread.Task;
        }

        await _compute();
        action();
    }
}
