using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>The hub, node 0, keeps only the slots that it uses, unless all slots have the same owners (docs/protocols/atomic.md).</summary>
public sealed class UnusedLoanTests
{
    private const string SetAll = "for _, key in ipairs(KEYS) do redis.call('set', key, 1) end return #KEYS";
    private const string IncrementUnnamed = "redis.call('incr', KEYS[1]) return redis.call('incr', ARGV[1])";

    [Theory]
    [InlineData(5, 900, false, 0)]
    [InlineData(5, 1100, false, 1)]
    [InlineData(5, 1100, true, 1)]
    [InlineData(3, 60_000, false, 0)]
    [InlineData(3, 60_000, true, 0)]
    public void A_job_of_one_slot_ends_a_loan_that_was_unused_for_a_second(int members, int pause, bool senderKnowsHub, int leader) =>
        TestCluster.Run(new ClusterShape(members), async cluster =>
        {
            var a = cluster.KeyOf(1, 2, members == 3 ? 0 : 3);
            var b = cluster.KeyOf(2, 1, 0);
            await cluster.ExecAsync(2, $"incr {a}", $"incr {b}");
            Assert.Equal("2", await cluster.AskAsync(senderKnowsHub ? 2 : 0, $"incr {a}"));
            await cluster.PassAsync(pause);
            Assert.Equal(("3", leader), await IncrementAsync(cluster, a));
            Assert.Equal(2 - leader, cluster.Nodes[0].Engine.Leader.Borrowed);
        });

    [Fact]
    public void A_loan_stays_while_transactions_use_it_and_ends_although_jobs_of_one_slot_do() =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 1, 0);
            var leaders = new List<int>();
            for (var step = 0; step < 10; step++)
            {
                if (step < 5)
                {
                    await cluster.ExecAsync(2, $"incr {a}", $"incr {b}");
                }

                await cluster.PassAsync(400);
                leaders.Add((await IncrementAsync(cluster, a)).Leader);
            }

            Assert.Equal([0, 0, 0, 0, 0, 0, 1, 1, 1, 1], leaders);
            Assert.Equal("[16 6]", await cluster.ExecAsync(2, $"incr {a}", $"incr {b}"));
        });

    [Fact]
    public void A_script_that_makes_up_keys_of_its_own_slot_does_not_stay_with_the_hub() =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 1, 0);
            await cluster.ExecAsync(2, $"incr {a}", $"incr {b}");
            for (var step = 0; step < 4; step++)
            {
                await cluster.PassAsync(400);
                Assert.Equal(
                    Reply.Of(1),
                    await cluster.Nodes[2].Engine.Commands.RunAsync(Words.Of("eval", IncrementUnnamed, 1, a, $"{{{a}}}{step}"))
                );
            }

            Assert.Equal(1, cluster.Nodes[0].Engine.Leader.Borrowed);
        });

    [Fact]
    public void A_script_that_finds_another_slot_keeps_both_loans() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 1, 0);
            for (var step = 1; step <= 8; step++)
            {
                await cluster.PassAsync(400);
                cluster.Fabric.Sent.Clear();
                Assert.Equal(Reply.Of(step), await cluster.Nodes[2].Engine.Commands.RunAsync(Words.Of("eval", IncrementUnnamed, 1, a, b)));
                Assert.Equal(
                    step == 1,
                    cluster.Fabric.Sent.Exists(static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Lend })
                );
            }
        });

    [Fact]
    public void A_loan_that_was_slow_to_arrive_does_not_count_as_unused() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 1, 0);
            foreach (var lender in new[] { 1, 2 })
            {
                cluster.Link(0, lender).DelayOf = static request =>
                    request is PeerRequest.Votes { Kind: VoteKind.Lend } ? TimeSpan.FromMilliseconds(1200) : TimeSpan.Zero;
            }

            var transaction = cluster.ExecAsync(2, $"incr {a}", $"incr {b}");
            await cluster.PassAsync(100);

            // This job waits behind the transaction at the hub, and runs while that is sent again.
            var job = new Job([Asking.WordsOf($"incr {{{a}}}other")]);
            var since = cluster.Nodes[0].Engine.Snapshot.Topology.SinceOf(Slot.Of(a));
            var deadline = Deadline.After(TimeSpan.FromSeconds(10), cluster.Nodes[0].Clock);
            var batch = new JobBatch([job], IsToFallback: false) { Role = LeaderRole.Hub };
            Assert.Null((await cluster.Nodes[0].Engine.Leader.RunAsync(Slot.Of(a), batch, since, deadline)).Redirect);
            Assert.Equal("[1 1]", await transaction);
            Assert.Equal(2, cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Lend }));
        });

    [Fact]
    public void A_hub_that_keeps_meeting_new_slots_borrows_no_others_and_gets_the_next_ones_without_an_election() =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            await cluster.PassAsync(1000);
            var keys = Enumerable.Range(0, 10_000).Select(static number => $"key{number}").DistinctBy(static key => Slot.Of(key)).ToArray();
            await SetAllAsync(keys[..2000]);
            await cluster.PassAsync(500);
            Assert.InRange(cluster.Nodes[0].Engine.Leader.Borrowed, 1, 2000);
            cluster.Fabric.Sent.Clear();
            await SetAllAsync(keys[2000..2200]);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise });

            async Task SetAllAsync(string[] all)
            {
                foreach (var some in all.Chunk(20))
                {
                    var script = Words.Of(["eval", SetAll, $"{some.Length}", .. some]).Kept();
                    Assert.Equal(Reply.Of(some.Length), await cluster.Nodes[2].Engine.Commands.RunAsync(script));
                }
            }
        });

    private static async Task<(string Number, int Leader)> IncrementAsync(TestCluster cluster, Key key)
    {
        cluster.Fabric.Sent.Clear();
        var number = await cluster.AskAsync(2, $"incr {key}");
        var proposal = cluster
            .Fabric.Sent.Select(static sent => sent.Request)
            .OfType<PeerRequest.Votes>()
            .Last(static votes => votes is { Kind: VoteKind.Propose, Each.Length: > 0 });
        return (number, cluster.Nodes.FindIndex(node => node.Id == proposal.Leader));
    }
}
