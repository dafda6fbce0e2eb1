using Toystore.Commands;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Three nodes, N = 3, R = W = 2: scripts that list the keys of the cluster.</summary>
public sealed class ListingScriptTests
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

    private static readonly ClusterShape Shape = new();

    [Fact]
    public void A_loop_that_scans_and_deletes_lists_its_keys_in_a_few_steps() => LogWorld.Run(Shape, async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 300).Select(number => cluster.PutAsync(0, $"group:{number}", "v")));
            await cluster.PutAsync(0, "other", "v");
            cluster.Fabric.Sent.Clear();

            Assert.Equal("300", await EvalAsync(cluster, 1, DeleteByScan));

            Assert.InRange(cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.ScanKeys), 1, 8);
            Assert.Equal("[[other] 1]", await EvalAsync(cluster, 2, "return {redis.call('keys', '*'), redis.call('dbsize')}"));
        });

    [Fact]
    public void A_script_does_not_list_a_key_that_it_finds_deleted() => LogWorld.Run(Shape, async cluster =>
        {
            const string Sum =
                "local sum = 0 for _, key in ipairs(redis.call('keys', 'n:*')) do sum = sum + redis.call('get', key) end return sum";
            await cluster.AskAsync(0, "mset n:{a}1 1 n:{a}2 2");
            Assert.Equal("3", await EvalAsync(cluster, 0, Sum, "{a}"));
            cluster.Link(0, 1).Distance = TimeSpan.FromMilliseconds(20);
            cluster.Link(0, 2).Distance = TimeSpan.FromMilliseconds(20);

            // The key is deleted when the owners have listed it, and their answers are under way.
            cluster.Fabric.Sent.Clear();
            var script = EvalAsync(cluster, 0, Sum, "{a}");
            while (!cluster.Fabric.Sent.Exists(static sent => sent.Request is PeerRequest.ScanKeys))
            {
                await cluster.PassAsync(1);
            }

            await cluster.PassAsync(30);
            await cluster.AskAsync(0, "del n:{a}1");

            Assert.Equal("2", await script);
        });

    [Fact]
    public void A_script_deletes_what_it_has_listed_although_each_listing_finds_a_new_key() => LogWorld.Run(Shape, async cluster =>
        {
            var created = new List<Task<string>>();
            await cluster.PutAsync(0, "group:old", "v");
            foreach (var link in (Link[])[cluster.Link(0, 1), cluster.Link(0, 2)])
            {
                link.Rule = request =>
                {
                    if (request is PeerRequest.ScanKeys)
                    {
                        created.Add(CreateAsync(created.Count));
                    }

                    link.Delay = request is PeerRequest.ScanKeys ? static () => TimeSpan.FromMilliseconds(20) : null;
                    return Passage.Deliver;
                };
            }

            var script = EvalAsync(cluster, 1, DeleteByScan, "a", "b");
            await cluster.PassAsync(500);

            Assert.True(script.IsCompleted);
            var left = await Task.WhenAll(created.Select((_, number) => cluster.AskAsync(1, $"exists group:{number}")));
            Assert.Equal($"{left.Count(static found => found == "0") + 1}", await script); // a concurrent write may survive
            Assert.Equal("0", await cluster.AskAsync(1, "exists group:old"));

            async Task<string> CreateAsync(int number)
            {
                await cluster.PassAsync(1);
                return await cluster.ExecAsync(2, $"incr group:{number}", "incr count");
            }
        });

    [Fact]
    public void A_script_lists_the_keys_of_many_dead_workers() => LogWorld.Run(Shape, async cluster =>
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

            Assert.Equal("[200 250]", await EvalAsync(cluster, 1, Requeue, "mail"));
        });

    [Fact]
    public void A_listing_has_the_acknowledged_writes_that_its_leader_has_missed() => LogWorld.Run(Shape, async cluster =>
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
    public void A_listing_sees_the_earlier_operations_of_its_batch() => LogWorld.Run(Shape, async cluster =>
        {
            const string Listing = "eval return{redis.call('keys','*'),redis.call('dbsize')} 1 {t}";
            string[] requests = ["incr {t}a", "sadd {t}b x", "del {t}a", Listing, "srem {t}b x", Listing];
            var replies = await Task.WhenAll(requests.Select(cluster.SessionAt(0).CallAsync));
            Assert.Equal(["1", "1", "1", "[[{t}b] 1]", "1", "[[] 0]"], replies);
        });

    [Fact]
    public void A_script_whose_listing_fails_writes_nothing() => LogWorld.Run(Shape with { Members = 5 }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Max() == 2);
            cluster.Part(3, 4);
            Assert.Equal("CLUSTERDOWN", await EvalAsync(cluster, 0, "redis.call('incr', KEYS[1]) return redis.pcall('keys', '*')", key));
            Assert.Equal("1", await cluster.AskAsync(0, $"incr {key}"));
        });

    [Fact]
    public void A_transaction_waits_only_once_for_a_member_that_hangs() => LogWorld.Run(Shape, async cluster =>
        {
            var led = cluster.KeyWhere(static owners => owners[0] == 0);
            await cluster.AskAsync(0, $"incr {led}");
            cluster.Isolate(2, Passage.LoseRequest);
            Assert.Equal("[OK 1]", await cluster.ExecAsync(0, "flushall", $"incr {led}"));
        });

    [Fact]
    public void A_leader_without_a_Redis_endpoint_refuses_commands_about_the_server() =>
        LogWorld.Run(Shape, async cluster =>
            Assert.Contains(
                "needs a Redis endpoint",
                await EvalAsync(cluster, 0, "return redis.pcall('info').err"),
                StringComparison.Ordinal
            )
        );

    private static async Task<string> EvalAsync(TestCluster cluster, int node, string script, params object[] keys) =>
        Asking.Text(await cluster.Nodes[node].Engine.Commands.RunAsync(Words.Of(["eval", script, keys.Length, .. keys])));
}
