using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>
/// Work that grows with a script or a collection: it runs aside, outlasts deadlines and failures, and holds up only its own key.
/// </summary>
public sealed class LongWorkTests
{
    private const int Large = 11_000;
    private const string LongScript = "local n = 0 for i = 1, 200000 do n = n + 1 end return n + redis.call('incr', KEYS[1])";

    private readonly List<Action> _aside = []; // each runs one computation that waits for its thread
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
    public void A_long_script_runs_once_on_another_thread_and_other_slots_go_on() =>
        Run(async cluster =>
        {
            _holdsAside = true;
            var script = EvalAsync(cluster, "redis.call('incr', KEYS[1]) " + LongScript, "{t}");
            Assert.Equal("1", await cluster.AskAsync(0, "incr other"));
            Assert.False(script.IsCompleted);
            Assert.Single(_aside)();
            Assert.Equal("200002", await script);
        });

    [Fact]
    public void A_long_script_that_gets_no_thread_in_time_is_refused_and_does_nothing() =>
        Run(async cluster =>
        {
            _holdsAside = true;
            var scripts = ((string[])["a", "b", "c"]).Select(key => EvalAsync(cluster, LongScript, key)).ToList();
            Assert.Equal("TRYAGAIN", await scripts[2]);
            Assert.Equal(2, _aside.Count);
            _holdsAside = false;
            _aside.ForEach(static run => run());
            await Task.WhenAll(scripts);
            Assert.Equal("200001", await EvalAsync(cluster, LongScript, "c"));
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

    [Theory]
    [InlineData(StoreWrite.Full, false, "OOM", "0")]
    [InlineData(StoreWrite.Failed, false, "UNKNOWN", "0")]
    [InlineData(StoreWrite.Failed, true, "UNKNOWN", "1")]
    internal void A_failed_write_leaves_its_collection_in_memory_as_the_disk_has_it(
        StoreWrite failure,
        bool stays,
        string error,
        string isMember
    ) =>
        Run(async cluster =>
        {
            await cluster.AskAsync(0, $"sadd {{t}} {new string('a', 3000)}"); // too large to be packed
            var store = cluster.Nodes[0].Store;
            var loads = 0;
            store.Rule = _ => failure;
            store.FailedWritesStay = stays;
            Assert.Equal(error, await cluster.AskAsync(0, "sadd {t} b"));
            store.Rule = static _ => StoreWrite.Done;
            store.Naming = () => Task.FromResult(loads++);
            Assert.Equal(isMember, await cluster.AskAsync(0, "sismember {t} b"));
            Assert.Equal(0, loads);
        });

    [Fact]
    [Slow]
    public void A_script_that_finds_its_keys_in_a_collection_runs_twice_however_many_they_are() =>
        Run(async cluster =>
        {
            const string Drain =
                "local n = 0 for _, id in ipairs(redis.call('smembers', KEYS[1])) do n = n + 1 + redis.call('del', '{t}' .. id, '{t}logs' .. id) end return n";
            await FillAsync(cluster, "sadd");
            await cluster.AskAsync(0, "hset {t}7 data x");
            Assert.Equal($"{Large + 1}", await EvalAsync(cluster, Drain, "{t}"));
            Assert.Equal(2, _runAside);
        });

    [Fact]
    public void A_transaction_whose_keys_do_not_fit_into_memory_is_refused_before_all_are_read() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1) { Seams = static seams => seams with { OpenBytesMax = 100_000 } }, async cluster =>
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
    public void Short_writes_into_large_strings_take_turns() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1) { Seams = static seams => seams with { LargeWritesMax = 1 } }, async cluster =>
        {
            const int Bytes = 1 << 20;
            var store = cluster.Nodes[0].Store;
            var keys = (string[])["a", "b", "c"];
            foreach (var key in keys)
            {
                await cluster.PutAsync(0, key, new string('x', Bytes));
                await cluster.AskAsync(0, $"strlen {key}");
            }

            store.HoldWrites();
            store.Asked.Clear();
            var appends = keys.Select(key => cluster.AskAsync(0, $"append {key} y")).ToList();
            await cluster.PassAsync(100);
            Assert.Single(store.Asked, static asked => asked.Batch.Bytes > Bytes);
            store.ReleaseWrites();
            Assert.Equal(Enumerable.Repeat($"{Bytes + 1}", 3), await Task.WhenAll(appends));
        });

    [Fact]
    public void The_waiting_reads_of_a_client_that_has_left_do_not_run_and_its_writes_do() =>
        Run(async cluster =>
        {
            var client = new ClientState();
            var first = RunAsync(cluster, client, "sadd {t} a");
            var read = RunAsync(cluster, client, "smembers {t}");
            var write = RunAsync(cluster, client, "sadd {t} b");
            client.HasLeft = true;
            Assert.Equal(("1", "TRYAGAIN", "1"), (await first, await read, await write));
        });

    private static async Task<string> RunAsync(TestCluster cluster, ClientState client, string request) =>
        Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(new Job([Asking.WordsOf(request)]) { Client = client }));

    private static async Task<string> EvalAsync(TestCluster cluster, string source, string key) =>
        Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of("eval", source, 1, key)));

    private static async Task FillAsync(TestCluster cluster, string command) =>
        Assert.Equal($"{Large}", await cluster.AskAsync(0, $"{command} {{t}} {ThreeOwners.Members(Large)}"));

    private void Run(Func<TestCluster, Task> scenario) =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1) { Seams = seams => seams with { RunAside = RunAsideAsync } }, scenario);

    private async Task RunAsideAsync(Action action)
    {
        _runAside++;
        if (_holdsAside)
        {
            var thread = new TaskCompletionSource();
            _aside.Add(thread.SetResult);
            await thread.Task;
        }

        action();
    }
}
