using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Scripts on their way to the leader. The client asks node 4.</summary>
public sealed class ScriptDigestTests
{
    private const int SourceBytes = 10_000;

    private static readonly string Push = Padded("return redis.call('rpush', KEYS[1], ARGV[1])");
    private static readonly string Length = Padded("return redis.call('llen', KEYS[1])");

    [Fact]
    public void A_source_travels_to_a_leader_only_once() =>
        Run(
            async (cluster, list) =>
            {
                Assert.Equal(["1", "2"], [await PushAsync(cluster, list, "a"), await PushAsync(cluster, list, "b")]);
                Assert.Equal([true, false], HaveSources(cluster));
            }
        );

    [Fact]
    public void A_read_only_script_stays_read_only_under_its_digest() =>
        Run(
            async (cluster, list) =>
            {
                await PushAsync(cluster, list, "a");
                Assert.Equal("ERR", await AskAsync(cluster, "eval_ro", Push, list, "b"));
                Assert.Equal([true, false], HaveSources(cluster));
                Assert.Equal("[a]", await cluster.AskAsync(4, $"lrange {list} 0 -1"));
            }
        );

    [Fact]
    public void A_new_leader_gets_the_source_again_and_no_command_overtakes_the_script() =>
        Run(
            async (cluster, list) =>
            {
                await PushAsync(cluster, list, "a");
                await ReplaceLeaderAsync(cluster, list);
                await Task.WhenAll(PushAsync(cluster, list, "b"), cluster.AskAsync(4, $"rpush {list} c"), PushAsync(cluster, list, "d"));
                Assert.True(HaveSources(cluster)[0]);
                Assert.Equal("[a b c d]", await cluster.AskAsync(4, $"lrange {list} 0 -1"));
            }
        );

    [Fact]
    public void A_transaction_runs_once_and_whole_if_its_leader_lacks_its_last_script() =>
        Run(
            async (cluster, list) =>
            {
                await AskAsync(cluster, "eval", Length, list);
                await ReplaceLeaderAsync(cluster, list);
                var operation = new Operation([Words.Of("eval", Push, 1, list, "a").Kept(), Words.Of("eval", Length, 1, list).Kept()])
                {
                    IsTransaction = true,
                };
                Assert.Equal("[1 1]", Asking.Text(await cluster.Nodes[4].Engine.Commands.RunAsync(operation)));
            }
        );

    [Fact]
    public void A_batch_with_a_digest_is_unreadable_for_a_node_that_knows_no_digests()
    {
        var scripts = new ScriptDigests();
        var leader = new NodeId(1);
        Operation[] batch = [new Operation([Words.Of("eval", Push, 1, "list", "a").Kept()])];
        Assert.Null(scripts.Choose(leader, batch));
        Assert.Null(OperationCodec.DecodeOperations(OperationCodec.Encode(batch, scripts.Choose(leader, batch))));
    }

    [Theory]
    [InlineData(255, false)]
    [InlineData(256, true)]
    [InlineData(1 << 20, true)]
    [InlineData((1 << 20) + 1, false)]
    public void Very_short_and_very_long_sources_always_travel(int bytes, bool hasDigest)
    {
        var scripts = new ScriptDigests();
        var leader = new NodeId(1);
        Operation[] operations = [new Operation([Words.Of("eval", "return 1".PadRight(bytes), 0).Kept()])];
        Assert.Null(scripts.Choose(leader, operations));
        Assert.Equal(hasDigest, scripts.Choose(leader, operations) is not null);
    }

    private static string Padded(string script) => script.PadRight(SourceBytes);

    private static Task<string> PushAsync(TestCluster cluster, Key list, string item) => AskAsync(cluster, "eval", Push, list, item);

    private static async Task<string> AskAsync(TestCluster cluster, string command, string script, Key key, params string[] arguments) =>
        Asking.Text(await cluster.Nodes[4].Engine.Commands.RunAsync(Words.Of([command, script, 1, key, .. arguments]).Kept()));

    private static List<bool> HaveSources(TestCluster cluster) =>
        [
            .. cluster
                .Fabric.Sent.Select(static sent => sent.Request)
                .OfType<PeerRequest.RunBatch>()
                .Where(static batch => batch.Operations() > 0)
                .Select(static batch => batch.Message.Length > SourceBytes),
        ];

    private static async Task ReplaceLeaderAsync(TestCluster cluster, Key list)
    {
        await cluster.StopAsync(0);
        await cluster.StartAsync(0);
        await cluster.PassAsync(15_000);
        await cluster.AskAsync(4, $"lrem {list} 0 nothing");
        cluster.Fabric.Sent.Clear();
    }

    private static void Run(Func<TestCluster, Key, Task> scenario) => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var list = cluster.KeyOf(1, 2, 3);
            await cluster.AskAsync(1, $"lpop {list}");
            cluster.Fabric.Sent.Clear();
            await scenario(cluster, list);
        });
}
