using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Routing;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Jobs;

/// <summary>Three nodes, N = 3, R = W = 2: scripts that list the keys of the cluster.</summary>
public sealed class ListingJobTests
{
    private const string DeleteByScan = """
        local at, deleted = '0', 0
        repeat
            local page = redis.call('scan', at, 'match', 'group:*')
            at = page[1]
            for _, key in ipairs(page[2]) do deleted = deleted + redis.call('del', key) end
        until at == '0'
        return deleted
        """;

    private static readonly ClusterShape Shape = new() { Level = ClusterLevel.Newest };

    [Fact]
    public void A_loop_that_scans_and_deletes_lists_and_opens_its_keys_in_a_few_steps() => TestCluster.Run(Shape, async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 300).Select(number => cluster.PutAsync(0, $"group:{number}", "v")));
            await cluster.PutAsync(0, "other", "v");
            cluster.Fabric.Sent.Clear();

            Assert.Equal("300", await EvalAsync(cluster, 1, DeleteByScan));

            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.ScanKeys), 1, 16);
            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request.Digests().Any()), 0, 30);
            Assert.Equal("[[other] 1]", await EvalAsync(cluster, 2, "return {redis.call('keys', '*'), redis.call('dbsize')}"));
        });

    [Fact]
    public void A_script_that_lists_the_keys_of_each_dead_worker_does_not_run_again_for_each() => TestCluster.Run(Shape, async cluster =>
        {
            const string Requeue = """
                local left = 0
                for worker = 1, 100 do
                    local held = 'held:' .. worker .. ':'
                    for _, message in ipairs(redis.call('smembers', held .. 'mail')) do redis.call('rpush', KEYS[1], message) end
                    redis.call('del', held .. 'mail')
                    left = left + #redis.call('keys', held .. '*')
                end
                return {redis.call('llen', KEYS[1]), left}
                """;
            await Task.WhenAll(Enumerable.Range(1, 100).Select(worker => cluster.AskAsync(0, $"sadd held:{worker}:mail a b")));
            await Task.WhenAll(Enumerable.Range(0, 250).Select(number => cluster.PutAsync(0, $"held:7:{number}", "v")));
            cluster.Fabric.Sent.Clear();

            Assert.Equal("[200 250]", await EvalAsync(cluster, 1, Requeue, "mail"));

            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request.Digests().Any()), 0, 30);
        });

    [Fact]
    public void A_listing_has_the_acknowledged_writes_that_its_leader_has_missed() => TestCluster.Run(Shape, async cluster =>
        {
            var led = cluster.KeyWhere(static owners => owners[0] == 0);
            await cluster.PutAsync(1, "old", "v", w: 3);
            cluster.Isolate(0);
            await cluster.PutAsync(1, "new", "v");
            Assert.Equal("1", await cluster.AskAsync(1, "del old"));
            cluster.Heal();

            Assert.Equal("[new]", await cluster.AskAsync(0, $"eval return(redis.call('keys','*')) 1 {led}"));
        });

    [Fact]
    public void A_listing_sees_the_earlier_jobs_of_its_round() => TestCluster.Run(Shape, async cluster =>
        {
            const string Listing = "eval return{redis.call('keys','*'),redis.call('dbsize')} 1 {t}";
            string[] requests = ["incr {t}a", "sadd {t}b x", "del {t}a", Listing, "srem {t}b x", Listing];
            var replies = await Task.WhenAll(requests.Select(request => cluster.AskAsync(0, request)));
            Assert.Equal(["1", "1", "1", "[[{t}b] 1]", "1", "[[] 0]"], replies);
        });

    [Fact]
    public void A_script_whose_listing_fails_writes_nothing() => TestCluster.Run(Shape with { Members = 5 }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Max() == 2);
            cluster.Part(3, 4);
            Assert.Equal("CLUSTERDOWN", await EvalAsync(cluster, 0, "redis.call('incr', KEYS[1]) return redis.pcall('keys', '*')", key));
            Assert.Equal("1", await cluster.AskAsync(0, $"incr {key}"));
        });

    [Fact]
    public void A_transaction_that_is_split_in_a_partition_still_runs_its_scripts_as_its_user() =>
        TestCluster.Run(Shape with { Members = 5 }, async cluster =>
        {
            var (near, far) = (cluster.KeyWhere(static owners => owners.Max() == 2), cluster.KeyWhere(static owners => owners.Min() == 2));
            await cluster.PutAsync(0, near, "secret", w: 3);
            cluster.Part(0, 1);
            var engine = cluster.Nodes[0].Engine;
            var keys = new SessionKeys(new ClientState(), engine.Store, Find, int.MaxValue, cluster.Time);
            WordList[] requests = [Asking.WordsOf($"eval_ro return(redis.call('get',KEYS[1])) 1 {near}"), Asking.WordsOf($"get {far}")];

            Assert.Equal("[secret CLUSTERDOWN]", Asking.Text(await keys.RunAsync(new Job(requests) { IsTransaction = true })));
            var refused = await keys.RunAsync(new Job(requests) { IsTransaction = true, User = "removed" });
            Assert.Equal("[TRYAGAIN CLUSTERDOWN]", Asking.Text(refused));

            CommandRouter Find(bool writes, out Reply? problem)
            {
                problem = null;
                return engine.Commands;
            }
        });

    [Fact]
    public void A_leader_without_a_Redis_endpoint_refuses_commands_about_the_server() =>
        TestCluster.Run(Shape, async cluster =>
            Assert.Contains(
                "needs a Redis endpoint",
                await EvalAsync(cluster, 0, "return redis.pcall('info').err"),
                StringComparison.Ordinal
            )
        );

    private static async Task<string> EvalAsync(TestCluster cluster, int node, string script, params object[] keys) =>
        Asking.Text(await cluster.Nodes[node].Engine.Commands.RunAsync(Words.Of(["eval", script, keys.Length, .. keys])));
}
