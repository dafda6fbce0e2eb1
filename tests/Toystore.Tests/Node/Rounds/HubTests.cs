using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Routing;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Jobs for several slots (docs/protocols/atomic.md, rules 7 and 8). The hub, node 0, owns neither of their two keys.</summary>
public sealed class HubTests
{
    [Theory]
    [InlineData("rpush A 1 2", "lmove A B left right", "lrange B 0 -1", "[1]")]
    [InlineData("sadd A 1 2", "smove A B 2", "smembers B", "[2]")]
    [InlineData("hset A f 1", "rename A B", "hget B f", "1")]
    [InlineData("set A 1", "msetnx B 2 A 2", "get B", "nil")]
    [InlineData("del A", "msetnx B 2 A 2", "get B", "2")]
    public void A_move_across_slots_is_one_proposal(string before, string move, string read, string found) =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.AskAsync(1, Named(before));
                cluster.Fabric.Sent.Clear();
                await cluster.AskAsync(2, Named(move));
                var proposals = cluster
                    .Fabric.Sent.SelectMany(static sent => (sent.Request as PeerRequest.Votes)?.Each ?? [])
                    .Select(static question => question.Vote.Open)
                    .Where(static proposal => proposal is { Name: > 0 });
                Assert.Equal(
                    found == "nil" ? [] : [2],
                    proposals.DistinctBy(static proposal => proposal!.Name).Select(static proposal => proposal!.Slots.Count)
                );
                Assert.Equal(found, await cluster.AskAsync(3, Named(read)));

                string Named(string request) =>
                    request.Replace(" A", $" {a}", StringComparison.Ordinal).Replace(" B", $" {b}", StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_script_uses_keys_of_any_slots_without_naming_them() =>
        Run(
            async (cluster, a, b) =>
            {
                var script = Words.Of("eval", $"return redis.call('incrby', '{a}', 2) + redis.call('incrby', '{b}', 3)", 0);
                Assert.Equal(Reply.Of(5), await cluster.Nodes[3].Engine.Commands.RunAsync(script));
                Assert.Equal(["2", "3"], [await cluster.ReadAsync(1, a), await cluster.ReadAsync(1, b)]);
            }
        );

    [Theory]
    [InlineData(true, "[70 30]")] // both slots have voted
    [InlineData(false, "[100 0]")] // only the first has
    public void A_transaction_whose_hub_dies_is_stored_whole_or_not_at_all(bool isChosen, string balances) =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.ExecAsync(0, $"set {a} 100", $"set {b} 0");
                cluster.Lose(0, VoteKind.Store, 1, 2, 3, 4);
                cluster.Lose(0, isChosen ? VoteKind.Store : VoteKind.Propose, 4, 5, 6);
                _ = cluster.ExecAsync(0, $"decrby {a} 30", $"incrby {b} 30");
                await cluster.PassAsync(50);
                cluster.Crash(0);
                Assert.Equal(balances, $"[{await cluster.AskAsync(2, $"incrby {a} 0")} {await cluster.AskAsync(5, $"incrby {b} 0")}]");
            }
        );

    [Fact]
    public void The_owners_complete_an_interrupted_transaction_although_nobody_asks_for_its_keys() =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.ExecAsync(0, $"set {a} 100", $"set {b} 0");
                cluster.Lose(0, VoteKind.Store, 4, 5, 6);
                _ = cluster.ExecAsync(0, $"decrby {a} 30", $"incrby {b} 30");
                await cluster.PassAsync(50);
                cluster.Crash(0);
                await cluster.PassAsync(3000);
                Assert.Equal(["70", "30"], [await cluster.ReadAsync(1, a), await cluster.ReadAsync(1, b)]);
            }
        );

    [Fact]
    public void Operations_of_a_borrowed_slot_go_to_the_hub_until_it_gives_the_slot_back() =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.ExecAsync(1, $"incr {a}", $"incr {b}");
                Assert.Equal(("2", 0), await IncrementAsync());
                Assert.IsType<WriteOutcome.Done>(await cluster[4].UpdateAsync(a, new Update.Add(1)));
                await cluster.PassAsync(11 * 60_000);
                Assert.Equal(("4", 1), await IncrementAsync());

                async Task<(string Number, int Leader)> IncrementAsync()
                {
                    cluster.Fabric.Sent.Clear();
                    var number = await cluster.AskAsync(3, $"incr {a}");
                    var leader = cluster
                        .Fabric.Sent.Select(static sent => sent.Request)
                        .OfType<PeerRequest.Votes>()
                        .Last(static votes => votes.Kind == VoteKind.Propose)
                        .Leader;
                    return (number, cluster.Nodes.FindIndex(node => node.Id == leader));
                }
            }
        );

    [Fact]
    public void The_hub_takes_its_slots_back_when_it_returns() =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.StopAsync(0);
                Assert.Equal("[1 1]", await cluster.ExecAsync(3, $"incr {a}", $"incr {b}"));
                await cluster.StartAsync(0);
                Assert.Equal("[2 2]", await cluster.ExecAsync(3, $"incr {a}", $"incr {b}"));
                Assert.Equal("3", await cluster.AskAsync(3, $"incr {a}"));
            }
        );

    // Node 1 has been the hub, and still has the script's own slot. Node 0 has taken back the slot of the other key.
    [Theory]
    [InlineData(1)] // node 1 learns that from its own election
    [InlineData(4)] // or from a lender
    public void A_script_whose_slots_are_at_two_hubs_runs_at_the_first_hub(int lender) =>
        Run(
            async (cluster, a, _) =>
            {
                var found = cluster.KeyOf(lender, 5, 6);
                var other = cluster.KeyOf(2, 3, 4);
                await cluster.StopAsync(0);
                Assert.Equal("[1 1]", await cluster.ExecAsync(3, $"incr {a}", $"incr {found}"));
                await cluster.StartAsync(0);
                Assert.Equal("[2 1]", await cluster.ExecAsync(0, $"incr {found}", $"incr {other}"));

                var script = Words.Of("eval", $"return {{redis.call('incr', KEYS[1]), redis.call('incr', '{found}')}}", 1, $"{a}");
                Assert.Equal("[2 3]", Asking.Text(await cluster.Nodes[3].Engine.Commands.RunAsync(script)));
            }
        );

    [Fact]
    public void A_slot_without_a_quorum_fails_only_the_jobs_that_use_it() =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.ExecAsync(0, $"incr {a}", $"incr {b}");
                await cluster.PassAsync(1000);
                await cluster.StopAsync(4);
                await cluster.StopAsync(5);
                var both = cluster.ExecAsync(0, $"incr {a}", $"incr {b}");
                var one = cluster.AskAsync(0, $"incr {a}");
                Assert.Equal(("CLUSTERDOWN", "2"), (await both, await one));
            }
        );

    [Fact]
    public void A_transaction_of_writes_that_merge_goes_on_in_a_partition() =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.ExecAsync(0, $"sadd {a} 1", $"sadd {b} 1");
                cluster.Part(0, 1, 4);
                var keys = new SessionKeys(new ClientState(), cluster[1], Find, int.MaxValue, cluster.Time);
                var job = new Job([Asking.WordsOf($"sadd {a} 2"), Asking.WordsOf($"sadd {b} 2"), Asking.WordsOf("mset x 1 y 2")])
                {
                    IsTransaction = true,
                };
                Assert.Equal("[1 1 OK]", Asking.Text(await keys.RunAsync(job)));

                CommandRouter Find(bool writes, out Reply? problem)
                {
                    problem = null;
                    return cluster.Nodes[1].Engine.Commands;
                }
            }
        );

    [Theory]
    [InlineData(false)] // it was just paused
    [InlineData(true)]
    public void A_node_that_refuses_writes_for_a_moment_runs_no_command_of_several_keys_in_steps(bool isStarting) =>
        TestCluster.Run(cluster =>
        {
            var keys = new SessionKeys(new ClientState(), cluster[1], Find, int.MaxValue, cluster.Time);
            string[] requests = ["rename a b", "renamenx a b", "msetnx a 1 b 2", "mset a 1 b 2", "copy a b", "del a"];
            Assert.All(requests.Select(static request => Asking.WordsOf(request)), request =>
                Assert.Equal(CommandPath.Leader, keys.Paths.PathOf(Job.CommandOf(request), request))
            );
            return Task.CompletedTask;

            CommandRouter? Find(bool writes, out Reply? problem)
            {
                problem = writes || isStarting ? Errors.Of(ErrorCause.Transient, "Try again.") : null;
                return problem is null ? cluster.Nodes[1].Engine.Commands : null;
            }
        });

    [Fact]
    public void A_client_that_waits_for_a_borrowed_list_is_served_at_once() =>
        Run(
            async (cluster, a, b) =>
            {
                await cluster.ExecAsync(0, $"rpush {a} x", $"del {b}");
                var waiting = cluster
                    .Nodes[2]
                    .Engine.Commands.WaitAsync(Asking.WordsOf($"blpop {b} 0"), new TaskCompletionSource().Task)
                    .AsTask();
                await cluster.PassAsync(1300);
                await cluster.AskAsync(3, $"lmove {a} {b} left left");
                await cluster.PassAsync(20);
                Assert.True(waiting.IsCompleted);
            }
        );

    [Fact]
    public void The_placement_of_a_key_names_its_leader() =>
        Run(
            async (cluster, a, b) =>
            {
                Assert.Equal(($"{cluster.Nodes[1].Id}", false), await LeaderAsync());
                cluster.Crash(1);
                Assert.Equal(($"{cluster.Nodes[cluster.OwnersOf(a)[1]].Id}", false), await LeaderAsync());
                await cluster.ExecAsync(5, $"incr {a}", $"incr {b}");
                Assert.Equal(($"{cluster.Nodes[0].Id}", true), await LeaderAsync());

                async Task<(string?, bool)> LeaderAsync()
                {
                    var placement = await cluster.Nodes[6].Engine.View.PlacementAsync(a);
                    return (placement.Leader, placement.IsBorrowed);
                }
            }
        );

    [Fact]
    public void A_transaction_outlasts_a_hub_that_gets_no_ballot_at_its_first_try() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            foreach (var owner in (int[])[2, 3])
            {
                cluster.Link(1, owner).Rule = static request => request is PeerRequest.Votes ? Passage.Overload : Passage.Deliver;
            }

            var transaction = cluster.ExecAsync(4, $"incr {cluster.KeyOf(1, 2, 3)}", $"incr {cluster.KeyOf(2, 3, 4)}");
            await cluster.PassAsync(2500);
            Assert.False(transaction.IsCompleted);
            cluster.Heal();
            Assert.Equal("[1 1]", await transaction);
        });

    [Theory]
    [InlineData(0, 2)] // the hub's own client, which needs no receipt
    [InlineData(4, 2)]
    [InlineData(4, 1)] // the script names one key, and so begins at an owner
    [InlineData(4, 0)]
    public void A_script_outlasts_a_leader_that_gets_no_ballot_at_its_first_try(int node, int named) =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 3, 4);
            cluster.Link(1, 2).Rule = cluster.Link(1, 3).Rule = static request =>
                request is PeerRequest.Votes ? Passage.Overload : Passage.Deliver;
            var script = Words.Of("eval", $"return {{redis.call('incr', '{a}'), redis.call('incr', '{b}')}}", named, a, b);
            var running = cluster.Nodes[node].Engine.Commands.RunAsync(script).AsTask();
            await cluster.PassAsync(2500);
            Assert.False(running.IsCompleted);
            cluster.Heal();
            Assert.Equal("[1 1]", Asking.Text(await running));
        });

    [Fact]
    public void A_script_that_returns_the_error_of_a_changing_leader_runs_once() =>
        Run(
            async (cluster, a, b) =>
            {
                foreach (
                    var error in (Reply.Error[])
                        [(Reply.Error)Errors.Of(Refusals.NoLeader), Errors.Of(ErrorCause.Busy, Refusals.SlowOwners.Detail)]
                )
                {
                    var script = Words.Of("eval", "redis.call('incr', KEYS[1]) return redis.error_reply(ARGV[1])", 2, a, b, error.Text);
                    Assert.Equal("TRYAGAIN", Asking.Text(await cluster.Nodes[4].Engine.Commands.RunAsync(script)));
                }

                Assert.Equal("2", await cluster.AskAsync(4, $"get {a}"));
            }
        );

    // The candidate has never heard of the loan. If it took a ballot with the third owner, the lender would still vote for the hub's next
    // proposal.
    [Theory]
    [InlineData(0)]
    [InlineData(1)] // node 0 hangs, and is silent too
    public void An_owner_that_is_cut_off_from_the_hub_and_its_lender_leaves_the_slot_to_the_hub(int hub) =>
        Run(
            async (cluster, _, b) =>
            {
                var lender = hub + 1;
                var candidate = hub + 2;
                var third = hub + 3;
                var a = cluster.KeyWhere(owners => owners.SequenceEqual([lender, candidate, third]));
                await cluster.AskAsync(lender, $"incr {a}");
                for (var node = 1; hub > 0 && node < cluster.Nodes.Count; node++)
                {
                    cluster.Cut(node, 0, Passage.LoseRequest);
                    cluster.Link(node, 0).Believed = PeerState.Suspect;
                }

                foreach (var node in (int[])[hub, lender])
                {
                    cluster.Link(node, candidate).Rule = static _ => Passage.Refuse;
                    cluster.Link(candidate, node).Rule = static _ => Passage.LoseRequest;
                    cluster.Link(candidate, node).Believed = PeerState.Suspect;
                }

                Assert.Equal("[2 1]", await cluster.ExecAsync(hub, $"incr {a}", $"incr {b}"));
                Assert.Equal("3", await cluster.AskAsync(lender, $"incr {a}")); // the lender now remembers the hub
                await cluster.PassAsync(600);
                Assert.Equal("4", await cluster.AskAsync(candidate, $"incr {a}"));

                var lastWrite = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
                Assert.IsType<WriteOutcome.Done>(await cluster[lender].UpdateAsync(a, new Update.Add(1), lastWrite));
                Assert.Equal("5", await cluster.AskAsync(third, $"get {a}"));
            }
        );

    // Seven members. The first key's owners are 1, 2 and 3, and those of the second 4, 5 and 6.
    private static void Run(Func<TestCluster, Key, Key, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five with { Members = 7 }, cluster =>
            scenario(cluster, cluster.KeyOf(1, 2, 3), cluster.KeyOf(4, 5, 6))
        );
}
