using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>The keys that a script uses without naming them (docs/protocols/rounds.md), at three nodes.</summary>
public sealed class UnnamedKeyTests
{
    private const string Get = "redis.call('incr', KEYS[1]) return redis.call('get', ARGV[1])";

    private const string ReadMany = "for number = 1, tonumber(ARGV[1]) do redis.call('get', '{a}' .. number) end return 1";

    private const string AddJob = """
        local id = redis.call('incr', KEYS[1])
        redis.call('hset', ARGV[1] .. id, 'data', 1)
        return redis.call('lpush', ARGV[1] .. 'wait', id)
        """;

    private static readonly Key Named = (Key)"{a}id";

    [Fact]
    public void A_script_runs_once_at_the_leader_of_its_slot() =>
        Run(
            async (cluster, _) =>
            {
                var before = Runs(cluster);
                Assert.Equal(["1", "2"], [await EvalAsync(cluster, AddJob, "{a}"), await EvalAsync(cluster, AddJob, "{a}")]);
                Assert.Equal(2, Runs(cluster) - before);
            }
        );

    [Fact]
    public void A_script_runs_once_at_a_hub_that_has_its_slots() =>
        Run(
            async (cluster, _) =>
            {
                await EvalAsync(cluster, AddJob, "{b}");
                await EvalAsync(cluster, AddJob, "{b}");
                var before = Runs(cluster);
                Assert.Equal("3", await EvalAsync(cluster, AddJob, "{b}"));
                Assert.Equal(1, Runs(cluster) - before);
            }
        );

    [Fact]
    public void A_script_sees_a_write_that_its_leader_has_missed() =>
        Run(
            async (cluster, leader) =>
            {
                var writer = (leader + 1) % 3;
                await cluster.PutAsync(writer, "{a}k", "old", w: 3);
                cluster.Link(writer, leader).Rule = static request => request is PeerRequest.Votes ? Passage.Deliver : Passage.LoseRequest;
                await cluster[writer]
                    .PutAsync("{a}k", TestCluster.Value("new"), new WriteOptions { Policy = ConflictPolicy.LastWriteWins });
                Assert.Equal("old", await cluster.ReadAsync(leader, "{a}k", r: 1));
                Assert.Equal("new", await EvalAsync(cluster, Get, "{a}k"));
            }
        );

    [Fact]
    public void The_key_is_held_until_the_round_is_stored() =>
        Run(
            async (cluster, leader) =>
            {
                Link[] links = [cluster.Link(leader, (leader + 1) % 3), cluster.Link(leader, (leader + 2) % 3)];
                var holds = cluster.Nodes[leader].Engine.Holds;
                var place = StoreKey.Data((Key)"{a}k");
                Array.ForEach(links, static link => link.Hold());
                var running = EvalAsync(cluster, Get, "{a}k");
                await cluster.PassAsync(5);
                Assert.Equal(HoldState.Held, holds.StateOf(place));
                Array.ForEach(links, static link => link.Release());
                await running;
                await cluster.PassAsync(100);
                Assert.Equal(HoldState.Free, holds.StateOf(place));
            }
        );

    [Fact]
    public void A_collection_that_has_to_be_loaded_is_opened_once() =>
        Run(
            async (cluster, leader) =>
            {
                await cluster.AskAsync(leader, $"sadd {{a}}set {ThreeOwners.Members(500)}");
                await cluster.StopAsync(leader);
                await cluster.StartAsync(leader);
                await cluster.PassAsync(15_000);
                await cluster.AskAsync(leader, $"incr {Named}");
                await cluster.AskAsync(leader, $"incr {Named}");
                cluster.Nodes[leader].Store.Naming = () => cluster.PassAsync(5);
                cluster.Fabric.Sent.Clear();
                Assert.Equal("500", await EvalAsync(cluster, "return redis.call('scard', ARGV[1])", "{a}set"));
                var questions = cluster
                    .Fabric.Sent.Select(static sent => sent.Request)
                    .OfType<PeerRequest.Votes>()
                    .SelectMany(static votes => votes.Each);
                Assert.Equal(1, questions.Max(static question => question.Digests.Count(static digest => digest.Key == (Key)"{a}set")));
            }
        );

    [Fact]
    public void The_keys_count_against_the_memory_of_a_script() =>
        Run(
            async (cluster, _) =>
            {
                Assert.Equal("1", await EvalAsync(cluster, ReadMany, "5"));
                Assert.Equal("OOM", await EvalAsync(cluster, ReadMany, "50"));
            },
            new ClusterShape { Seams = static seams => seams with { OpenBytesMax = 4000 } }
        );

    [Fact]
    public void One_run_opens_hundreds_of_keys() =>
        Run(
            async (cluster, _) =>
            {
                var before = Runs(cluster);
                Assert.Equal("1", await EvalAsync(cluster, ReadMany, "500"));
                Assert.Equal(1, Runs(cluster) - before);
            }
        );

    [Fact]
    public void A_script_with_more_than_1000_keys_is_run_again_for_the_rest() =>
        Run(
            async (cluster, _) =>
            {
                var before = Runs(cluster);
                Assert.Equal("1", await EvalAsync(cluster, ReadMany, "1001"));
                Assert.InRange(Runs(cluster) - before, 2, 3); // one of them may only guess keys
            }
        );

    [Fact]
    public void The_expiry_of_the_key_joins_the_proposal() =>
        Run(
            async (cluster, leader) =>
            {
                var expiry = cluster.Time.GetUtcNow().AddMinutes(1).ToUnixTimeMilliseconds();
                await cluster.AskAsync(leader, $"set {{a}}k value pxat {expiry}");
                await cluster.PassAsync(100);
                cluster.Fabric.Sent.Clear();
                var before = Runs(cluster);
                Assert.Equal("value", await EvalAsync(cluster, Get, "{a}k"));
                Assert.Equal(1, Runs(cluster) - before);
                var votes = cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.Votes>();
                Assert.Equal(expiry, votes.First(static each => each.Kind == VoteKind.Propose).Each[0].Terms.HoldBy?.Milliseconds);
            }
        );

    private static long Runs(TestCluster cluster) => cluster.Nodes.Sum(static node => node.Engine.Counters.ScriptRuns);

    private static async Task<string> EvalAsync(TestCluster cluster, string script, string argument) =>
        Asking.Text(
            await cluster.Nodes[cluster.OwnersOf(Named)[0]].Engine.Commands.RunAsync(Words.Of("eval", script, 1, Named, argument).Kept())
        );

    private static void Run(Func<TestCluster, int, Task> scenario, ClusterShape? shape = null) =>
        TestCluster.Run(shape ?? new ClusterShape(), async cluster =>
        {
            await cluster.AskAsync(0, $"incr {Named}");
            await cluster.AskAsync(0, $"incr {Named}");
            await scenario(cluster, cluster.OwnersOf(Named)[0]);
        });
}
