using Toystore.Commands;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Scripts that use keys which they do not name.</summary>
public sealed class UnnamedKeyTests
{
    [Fact]
    public void A_script_that_is_run_again_for_its_keys_pops_the_same_members() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            const string Pop = "for _, id in ipairs(redis.call('spop', KEYS[1], 10)) do redis.call('incr', ARGV[1] .. id) end return 1";
            var tag = $"{{{cluster.KeyOf(1, 2, 3)}}}";
            await cluster.AskAsync(0, $"sadd set {ThreeOwners.Members(3000)}");
            cluster.Fabric.Sent.Clear();

            Assert.Equal("1", await EvalAsync(cluster, Pop, 1, "set", tag));

            var requests = cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.ToOwner>();
            var loads = requests.Select(static request => OwnerRequest.Decode(request.Message)).OfType<OwnerRequest.Read>();
            Assert.Equal(10, loads.Sum(static load => load.Records.Count));
        });

    // Each script learns the name of its second key from its first. The leader owns none of them.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_unnamed_keys_of_scripts_that_run_together_are_read_together(bool isTransaction) =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            const int Scripts = 30;
            const string Source =
                "local id = redis.call('incr', KEYS[1]) return redis.call('rpush', redis.call('get', KEYS[1] .. id), id) * id";
            var tag = $"{{{cluster.KeyOf(1, 2, 3)}}}";
            var ids = Enumerable.Range(1, Scripts).ToList();
            var commands = cluster.Nodes[0].Engine.Commands;
            await cluster.ExecAsync(0, [.. ids.Select(id => $"set {tag}{id} {tag}log{id}")]);
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Delay(0, static request => request is PeerRequest.ToOwner, 10, 1, 2, 3);
            var script = Words.Of("eval", Source, 1, tag).Kept();

            var (reply, milliseconds) = await cluster.TimeAsync(async () =>
                isTransaction
                    ? await commands.RunAsync(new Operation([.. ids.Select(_ => script)]) { IsTransaction = true })
                    : new Reply.Array(await Task.WhenAll(ids.ConvertAll(_ => commands.RunAsync(script).AsTask())))
            );

            Assert.Equal($"[{string.Join(' ', ids)}]", Asking.Text(reply));
            Assert.InRange(milliseconds, 10, 10 * Scripts);
            Assert.Equal("[30 [30]]", await cluster.ExecAsync(0, $"get {tag}", $"lrange {tag}log30 0 -1"));
        });

    [Fact]
    public void A_script_with_hundreds_of_keys_counts_as_one_run() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("1", await EvalAsync(cluster, "for number = 1, 500 do redis.call('get', number) end return 1", 0));
            Assert.Equal(1, cluster.Nodes.Sum(static node => node.Engine.Counters.ScriptRuns));
        });

    [Fact]
    public void The_keys_count_against_the_memory_of_a_script() =>
        LogWorld.Run(LogWorld.Five with { Seams = static seams => seams with { OpenBytesMax = 4000 } }, async cluster =>
        {
            const string ReadMany = "for number = 1, tonumber(ARGV[1]) do redis.call('get', ARGV[2] .. number) end return 1";
            var tag = $"{{{cluster.KeyOf(1, 2, 3)}}}";
            await Task.WhenAll(Enumerable.Range(1, 50).Select(number => cluster.PutAsync(0, $"{tag}{number}", new string('x', 100))));
            await cluster.PassAsync(LogWorld.Settling);

            Assert.Equal("1", await EvalAsync(cluster, ReadMany, 0, 5, tag));
            Assert.Equal("OOM", await EvalAsync(cluster, ReadMany, 0, 50, tag));
        });

    [Fact]
    public void A_wrong_guess_of_a_key_without_an_owner_does_not_fail_a_script() =>
        LogWorld.Run(new ClusterShape(Members: 5, N: 2), async cluster =>
        {
            const string Script = """
                local function get(key) return redis.call('get', key) or error(redis.call('get', ARGV[3])) end
                return get(ARGV[1]) + get(ARGV[2])
                """;
            var first = cluster.KeyOf(1, 2);
            var second = cluster.KeyOf(2, 1);
            var lost = cluster.KeyOf(3, 4);
            await cluster.ExecAsync(0, $"incr {first}", $"incr {second}");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(3, 4);

            Assert.Equal("2", await EvalAsync(cluster, Script, 0, first, second, lost));
            Assert.Equal("CLUSTERDOWN", await EvalAsync(cluster, Script, 0, first, lost, lost));
        });

    [Fact]
    public void A_script_that_finds_a_key_keeps_its_place_before_the_later_commands_of_its_client() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var other = cluster.KeyOf(1, 2, 3);
            var script = $"eval redis.call('set','{other}',redis.call('scard',KEYS[1]))return(redis.call('del',KEYS[1])) 1 set";

            Assert.Equal(["0", "1"], await Task.WhenAll(((string[])[script, "sadd set a"]).Select(cluster.SessionAt(0).CallAsync)));
            Assert.Equal("[[a] 0]", await cluster.ExecAsync(0, "smembers set", $"get {other}"));
        });

    private static async Task<string> EvalAsync(TestCluster cluster, params object[] words) =>
        Asking.Text(await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of(["eval", .. words])));
}
