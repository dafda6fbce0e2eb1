using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Scripts that use keys which they do not name, and so are run again once these are open.</summary>
public sealed class ScriptRerunTests
{
    [Fact]
    public void A_script_that_is_run_again_for_its_keys_pops_the_same_members() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} {Members(3000)}");
                cluster.Fabric.Sent.Clear();
                const string Source =
                    "for _, id in ipairs(redis.call('spop', KEYS[1], 10)) do redis.call('set', '{t}' .. id, 1) end return 1";
                Assert.Equal(Reply.One, await cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Words.Of("eval", Source, 1, "{t}")));
                Assert.Equal(11, cluster.Fabric.Sent.SelectMany(static sent => sent.Request.Digests()).Distinct().Count());
            }
        );

    // Each script learns the name of its second key from its first.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_unnamed_keys_of_scripts_that_run_together_are_read_together(bool isTransaction) =>
        Run(
            async (cluster, owners) =>
            {
                const int Scripts = 30;
                const string Source =
                    "local id = redis.call('incr', KEYS[1]) return redis.call('rpush', redis.call('get', '{t}job' .. id), id) * id";
                var ids = Enumerable.Range(1, Scripts).ToList();
                var commands = cluster.Nodes[owners[0]].Engine.Commands;
                await cluster.ExecAsync(0, [.. ids.Select(id => $"set {{t}}job{id} {{t}}log{id}")]);
                cluster.Link(owners[0], owners[1]).Delay = cluster.Link(owners[0], owners[2]).Delay = static () =>
                    TimeSpan.FromMilliseconds(10);
                var began = cluster.Time.GetTimestamp();
                var script = Words.Of("eval", Source, 1, "{t}").Kept();
                var reply = isTransaction
                    ? await commands.RunAsync(new Job([.. ids.Select(_ => script)]) { IsTransaction = true })
                    : new Reply.Array(await Task.WhenAll(ids.ConvertAll(_ => commands.RunAsync(script).AsTask())));
                Assert.Equal($"[{string.Join(' ', ids)}]", Asking.Text(reply));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 10, 10 * Scripts);
                Assert.Equal("[30 [30]]", await cluster.ExecAsync(0, "get {t}", "lrange {t}log30 0 -1"));
            }
        );

    [Fact]
    public void A_script_that_finds_keys_for_ever_is_ended_in_time_for_the_next_command() =>
        TestCluster.Run(
            new ClusterShape(R: 3), // so that each read asks the other owners, and takes virtual time
            async cluster =>
            {
                var owners = cluster.OwnersOf("{t}");
                cluster.Link(owners[0], owners[1]).Delay = cluster.Link(owners[0], owners[2]).Delay = static () =>
                    TimeSpan.FromMilliseconds(50);
                const string Source = "for i = 1, 1e9 do redis.call('get', '{t}' .. i) end";
                var script = cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Words.Of("eval", Source, 1, "{t}"));
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} a"));
                Assert.Contains("KEYS", Assert.IsType<Reply.Error>(await script).Text, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_script_that_meets_a_key_of_another_slot_keeps_its_place_before_later_commands() =>
        Run(
            async (cluster, owners) =>
            {
                const string Source = "redis.call('set', 'other', redis.call('scard', KEYS[1])) return redis.call('del', KEYS[1])";
                var script = cluster.Nodes[owners[0]].Engine.Commands.RunAsync(Words.Of("eval", Source, 1, "{t}"));
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} a"));
                Assert.Equal(Reply.Zero, await script);
                Assert.Equal("[[a] 0]", await cluster.ExecAsync(0, "smembers {t}", "get other"));
            }
        );
}
