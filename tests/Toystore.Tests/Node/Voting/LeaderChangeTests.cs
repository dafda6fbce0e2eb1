using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Voting;

/// <summary>Atomic operations in one slot, while its leader changes (docs/protocols/atomic.md, rules 1 to 6).</summary>
public sealed class LeaderChangeTests
{
    [Fact]
    public void A_leader_that_is_cut_off_gives_out_no_number_and_goes_on_with_writes_that_merge() =>
        TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            var other = Enumerable.Range(0, 5).Except(cluster.OwnersOf("{t}")).First();
            Assert.Equal("1", await cluster.AskAsync(owners[0], "incr {t}"));
            cluster.Part(owners[0], other);
            Assert.Equal("2", await cluster.AskAsync(owners[1], "incr {t}"));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[0], "incr {t}"));
            Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t}set a"));
            cluster.Heal();
            Assert.Equal(["3", "4"], [await cluster.AskAsync(owners[0], "incr {t}"), await cluster.AskAsync(owners[1], "incr {t}")]);
        });

    [Fact]
    public void A_leader_that_does_not_know_of_its_successor_is_refused_and_runs_its_job_again() =>
        Run(
            async (cluster, owners) =>
            {
                Assert.Equal("1", await cluster.AskAsync(owners[0], "incr {t}"));
                cluster.Isolate(owners[0]);
                Assert.Equal("2", await cluster.AskAsync(owners[1], "incr {t}"));
                cluster.Heal();
                Assert.Equal("3", await cluster.AskAsync(owners[0], "incr {t}"));
            }
        );

    [Fact]
    public void A_script_that_shares_its_round_with_a_recovery_sees_a_write_that_the_leader_has_missed() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(5000);
                cluster.Cut(owners[0], owners[1], Passage.LoseRequest);
                await cluster.PutAsync(owners[1], "{t}note", "written");

                // The recovery and the script wait behind the increment, and so are sent together.
                cluster.Link(owners[0], owners[2]).Hold();
                var increment = cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(10);
                var recovery = cluster.Nodes[owners[0]].Engine.Commands.RecoverAsync(Slot.Of("{t}"));
                var script = cluster.AskAsync(owners[0], "eval return(redis.call('get',KEYS[1])) 1 {t}note");
                cluster.Link(owners[0], owners[2]).Release();
                await recovery;
                Assert.Equal(("2", "written"), (await increment, await script));
            }
        );

    [Fact]
    public void A_vote_that_a_new_leader_has_not_seen_is_never_recovered_later() =>
        TestCluster.Run(new ClusterShape(5, 5, 3, 3), async cluster =>
        {
            const string Read = "eval_ro return(redis.call('get',KEYS[1])) 1 {t}"; // it writes no receipt
            var owners = cluster.OwnersOf("{t}");
            Assert.Equal("1", await cluster.AskAsync(owners[0], "incr {t}"));
            await cluster.PassAsync(200);

            cluster.Lose(owners[0], VoteKind.Propose, owners[1..4]);
            _ = cluster.AskAsync(owners[0], "incr {t}");
            await cluster.PassAsync(10);
            Assert.NotNull(cluster.Nodes[owners[4]].Engine.Votes.VoteOf(Slot.Of("{t}")).Open);
            cluster.Crash(owners[0]);
            cluster.Isolate(owners[4]);
            Assert.Equal("1", await cluster.AskAsync(owners[1], Read));

            cluster.Crash(owners[1]);
            cluster.Heal();
            Assert.Equal("1", await cluster.AskAsync(owners[2], Read));
        });

    [Fact]
    public void A_chosen_transaction_is_completed_by_the_next_leader() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.ExecAsync(owners[0], "set {t}a 100", "set {t}b 0");
                cluster.Lose(owners[0], VoteKind.Store, owners[1..]);
                _ = cluster.ExecAsync(owners[0], "decrby {t}a 30", "incrby {t}b 30");
                await cluster.PassAsync(50);
                cluster.Crash(owners[0]);
                Assert.Equal("[65 30 5]", await cluster.ExecAsync(owners[1], "decrby {t}a 5", "get {t}b", "incrby {t}c 5"));
            }
        );

    [Fact]
    public void A_vote_that_the_next_leader_has_not_found_is_never_completed() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(1000);
                cluster.Lose(owners[0], VoteKind.Propose, owners[1]);
                cluster.Link(owners[0], owners[2]).Rule = static _ => Passage.LoseReply;
                _ = cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(50);
                cluster.Crash(owners[0]);
                await cluster.StopAsync(owners[2]);
                cluster.Heal();
                await cluster.StartAsync(owners[0]);
                await cluster.PassAsync(3000);
                Assert.Equal("1", await cluster.AskAsync(owners[0], "set {t} 0 nx get"));
                cluster.Crash(owners[0]);
                await cluster.StartAsync(owners[2]);
                await cluster.PassAsync(3000);
                Assert.Equal("2", await cluster.AskAsync(owners[1], "incr {t}"));
            }
        );

    [Fact]
    public void A_proposal_is_in_no_copy_before_it_is_chosen() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                cluster.Lose(owners[0], VoteKind.Propose, owners[1..]);
                var asked = cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(100);
                Assert.Equal(("1", false), (await cluster.ReadAsync(owners[0], "{t}", r: 3), asked.IsCompleted));
            }
        );

    [Theory]
    [InlineData(Passage.LoseRequest)] // no owner has voted, so it runs again
    [InlineData(Passage.LoseReply)] // the recovery finds it
    public void A_leader_finds_out_what_has_become_of_its_proposal(Passage passage) =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                foreach (var link in owners[1..].Select(owner => cluster.Link(owners[0], owner)))
                {
                    var proposals = 0;
                    link.Rule = request =>
                        request is PeerRequest.Votes { Kind: VoteKind.Propose } && proposals++ == 0 ? passage : Passage.Deliver;
                }

                Assert.Equal(["2", "3"], [await cluster.AskAsync(owners[0], "incr {t}"), await cluster.AskAsync(owners[0], "incr {t}")]);
            }
        );

    [Fact]
    public void An_increment_sees_a_plain_write_that_its_leader_has_missed() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                cluster.Link(owners[1], owners[0]).Rule = static _ => Passage.Refuse;
                var set = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
                Assert.IsType<WriteOutcome.Done>(await cluster[owners[1]].PutAsync("{t}", TestCluster.Value("100"), set));
                Assert.Equal("101", await cluster.AskAsync(owners[0], "incr {t}"));
            }
        );

    [Fact]
    public void Operations_resume_within_two_seconds_when_the_leader_hangs() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[2], "incr {t}");
                cluster.Isolate(owners[0], Passage.LoseRequest);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal(["2", "3"], [await cluster.AskAsync(owners[2], "incr {t}"), await cluster.AskAsync(owners[2], "incr {t}")]);
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 0.5, 2);
            }
        );

    [Fact]
    public void A_node_that_cannot_reach_the_leader_goes_through_one_that_can() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            var other = Enumerable.Range(0, 5).Except(cluster.OwnersOf("{t}")).First();
            await cluster.AskAsync(owners[0], "incr {t}");
            cluster.Cut(other, owners[0]);
            cluster.Fabric.Sent.Clear();
            Assert.Equal("2", await cluster.AskAsync(other, "incr {t}"));
            Assert.IsType<WriteOutcome.Done>(await cluster[other].UpdateAsync("{t}", new Update.Add(1)));
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise });
        });

    [Fact]
    public void A_promise_outlasts_a_restart() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "set {t} 0 nx");
                cluster.Isolate(owners[0]);
                var link = cluster.Link(owners[1], owners[2]);
                link.Rule = static request =>
                    request is PeerRequest.Votes { Kind: VoteKind.Propose } ? Passage.LoseRequest : Passage.Deliver;
                await cluster.PassAsync(600);
                _ = cluster.AskAsync(owners[1], "incr {t}");
                await cluster.PassAsync(50);
                cluster.Crash(owners[1]);
                cluster.Crash(owners[2]);
                await cluster.StartAsync(owners[2]);
                cluster.Heal();
                Assert.Equal(VoteVerdict.Outvoted, await cluster.ProposeAgainAsync(owners[0], owners[2]));
                Assert.Equal("1", await cluster.AskAsync(owners[0], "incr {t}"));
            }
        );

    [Fact]
    public void Votes_leave_the_disks_although_their_notices_are_lost() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                cluster.Link(owners[0], owners[1]).Rule = static request =>
                    request is PeerRequest.Votes { Each: [] } ? Passage.LoseRequest : Passage.Deliver;
                await cluster.PassAsync(600);
                Assert.Equal((0, 1), (await cluster.OpenVotesAsync(owners[2]), await cluster.OpenVotesAsync(owners[1])));
                cluster.Heal();
                await cluster.PassAsync(3000);
                Assert.Equal(0, await cluster.OpenVotesAsync(owners[1]));
            }
        );

    [Fact]
    public void A_sole_owner_needs_no_vote() => TestCluster.Run(new ClusterShape(1, 1, 1, 1), async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(0, "incr {t}"));
            Assert.DoesNotContain(cluster.Nodes[0].Store.Asked, static write => write.Batch.Changes[0].Key.Area == StoreArea.Votes);
        });

    [Fact]
    public void Conditional_writes_of_one_slot_share_a_proposal() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                cluster.Fabric.Sent.Clear();
                var absent = new WriteOptions { Precondition = new Precondition.Absent() };
                var puts = ((string[])["{t}", "{t}a", "{t}b"]).Select(key =>
                    cluster[owners[0]].PutAsync(key, TestCluster.Value("v"), absent).AsTask()
                );
                Assert.Equal([false, true, true], (await Task.WhenAll(puts)).Select(static outcome => outcome is WriteOutcome.Done));
                Assert.Equal(2, cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Propose }));
            }
        );
}
