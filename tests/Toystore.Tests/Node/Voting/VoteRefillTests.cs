using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Voting;

/// <summary>Owners that have lost their votes, or have gained a slot (docs/protocols/atomic.md, rule 10).</summary>
public sealed class VoteRefillTests
{
    private static readonly ClusterShape FiveOwners = VotingWorld.Five with { N = 5, R = 3, W = 3 };

    [Fact]
    public void An_owner_with_a_new_disk_does_not_count_until_all_others_have_answered() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.StopAsync(owners[2]);
                await cluster.StopAsync(owners[1]);
                await cluster.StartWithAsync(owners[1], disk: null);
                await cluster.PassAsync(5000);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[0], "incr {t}"));
                await cluster.StartAsync(owners[2]);
                await cluster.PassAsync(20_000);
                await cluster.StopAsync(owners[0]);
                Assert.Equal("2", await cluster.AskAsync(owners[1], "incr {t}"));
            }
        );

    // The leader counts its own store, that of the disk that is then lost, and one that arrives after the refill.
    [Fact]
    public void An_increment_that_a_refill_has_overtaken_is_not_lost() =>
        TestCluster.Run(FiveOwners with { Set = static options => options.Timeout = TimeSpan.FromSeconds(30) }, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            var leader = owners[0];
            var next = owners[1];
            var wiped = owners[3];
            var late = owners[4];
            await cluster.AskAsync(leader, "incr {t}");
            await cluster.PassAsync(1000);
            foreach (var other in owners[1..])
            {
                cluster.Link(other, leader).Rule = static request => request is PeerRequest.Rounds ? Passage.Refuse : Passage.Deliver;
                cluster.Link(leader, other).Rule = request =>
                    request is PeerRequest.HoldKey or PeerRequest.ReadDigest or PeerRequest.ReadContainer
                    || (request is PeerRequest.Votes votes && (votes.Kind != VoteKind.Store || other == wiped || other == late))
                        ? Passage.Deliver
                        : Passage.Refuse;
            }

            cluster.Link(leader, late).Hold();
            var second = cluster.AskAsync(leader, "incr {t}");
            await cluster.PassAsync(1000); // the round's read may first wait for the late owner
            cluster.Crash(wiped);
            cluster.Cut(leader, wiped);
            await cluster.StartWithAsync(wiped, disk: null);
            await cluster.PassAsync(10_000);
            Assert.False(second.IsCompleted);
            foreach (var other in owners[1..4])
            {
                cluster.Link(other, late).Rule = OnlyVotes;
                cluster.Link(late, other).Rule = OnlyVotes;
            }

            cluster.Link(leader, late).Release();
            Assert.Equal("2", await second);
            await cluster.PassAsync(2000);
            cluster.Crash(leader);

            // Only the late owner has the increment, and it answers no reads.
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(next, "incr {t}"));
            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.True(cluster.Nodes[wiped].Engine.Known.Knows(Slot.Of("{t}")));
            Assert.Equal("3", await cluster.AskAsync(next, "incr {t}"));
        });

    [Fact]
    public void A_busy_slot_is_refilled_although_another_owner_stays_down() => TestCluster.Run(FiveOwners, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "incr {t}");
            await cluster.PassAsync(1000);
            cluster.Crash(owners[3]);
            cluster.Crash(owners[4]);
            var start = cluster.StartWithAsync(owners[4], disk: null);
            for (var count = 2; count < 1000; count++)
            {
                Assert.Equal($"{count}", await cluster.AskAsync(owners[0], "incr {t}"));
                await cluster.PassAsync(20);
            }

            await start;
            Assert.True(cluster.Nodes[owners[4]].Engine.Known.Knows(Slot.Of("{t}")));
        });

    [Theory]
    [InlineData(5, 3, 3)]
    [InlineData(3, 1, 3)]
    public void An_owner_with_a_new_disk_answers_reads_although_another_stays_down(int n, int r, int w) =>
        TestCluster.Run(FiveOwners with { Members = n, N = n, R = r, W = w }, async cluster =>
        {
            await cluster.AskAsync(0, "incr {t}");
            await cluster.PutAsync(0, "plain", "v");
            await cluster.PassAsync(1000);
            cluster.Crash(0);
            cluster.Crash(1);
            await cluster.StartWithAsync(1, disk: null);
            await cluster.PassAsync(20_000);
            cluster.Crash(2);
            Assert.Equal("1", await cluster.ReadAsync(1, "{t}"));
            Assert.Equal("v", await cluster.ReadAsync(1, "plain"));
        });

    [Fact]
    public void The_ballots_from_before_the_loss_of_a_disk_are_void() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.StopAsync(owners[1]);
                cluster.Fabric.Sent.Clear();
                await cluster.StartWithAsync(owners[1], disk: null);
                await cluster.PassAsync(20_000);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "incr {t}"));
                Assert.Contains(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise });
            }
        );

    // The transaction is stored in the second slot, and is only a vote in the first, at two of its owners.
    [Fact]
    public void A_refill_copies_the_open_vote() => TestCluster.Run(VotingWorld.Five with { Members = 7 }, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(4, 5, 6);
            await cluster.ExecAsync(0, $"set {a} 100", $"set {b} 0");
            await cluster.PassAsync(1000);
            cluster.Lose(0, VoteKind.Store, 2, 3);
            cluster.Link(0, 1).Rule = static _ => Passage.LoseRequest;
            _ = cluster.ExecAsync(0, $"decrby {a} 30", $"incrby {b} 30");
            await cluster.PassAsync(400); // the hub's read may wait for the silent owner first
            cluster.Crash(0);
            cluster.Crash(2);
            await cluster.StartWithAsync(2, disk: null);
            BlockRecovery(cluster);
            await cluster.PassAsync(30_000);
            Assert.Equal(1, await cluster.OpenVotesAsync(2));
            cluster.Heal();
            cluster.Crash(3);
            Assert.Equal("[70 30]", await cluster.ExecAsync(1, $"incrby {a} 0", $"incrby {b} 0"));
        });

    [Fact]
    public void An_owner_that_gains_a_slot_copies_its_open_vote() => TestCluster.Run(VotingWorld.Five with { Members = 4 }, async cluster =>
        {
            var key = cluster.KeyOf(1, 2, 3);
            await cluster.AskAsync(1, $"incr {key}");
            await cluster.PassAsync(1000);
            cluster.Lose(1, VoteKind.Store, 2, 3);
            _ = cluster.AskAsync(1, $"incr {key}");
            await cluster.PassAsync(50);
            BlockRecovery(cluster);
            var leaving = cluster.Leaving(3);
            cluster.Nodes.ForEach(node => node.Engine.Follow(leaving));
            await cluster.PassAsync(5000);
            Assert.Equal(1, await cluster.OpenVotesAsync(0));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_gained_slot_needs_a_fence_if_the_disk_may_have_forgotten_gaining_it(bool isInDoubt) =>
        TestCluster.Run(VotingWorld.Five with { Members = 4 }, async cluster =>
        {
            var slot = Slot.Of(cluster.KeyOf(1, 2, 3));
            await cluster.PassAsync(3000);
            var engine = cluster.Nodes[0].Engine;
            engine.Introductions.MustRead = () => isInDoubt;
            engine.Follow(cluster.Leaving(3));
            Assert.True(engine.Known.Missing.All.Contains(slot));
            Assert.Equal(isInDoubt, engine.Known.Missing.Lost.Contains(slot));
        });

    [Fact]
    public void A_slot_that_is_gained_after_a_rollback_still_needs_a_fence_after_a_restart() =>
        TestCluster.Run(VotingWorld.Five with { Members = 4 }, async cluster =>
        {
            await cluster.PassAsync(3000);
            var node = cluster.Nodes[0];
            await node.Engine.Known.LoseAllAsync("its disk is an older copy of itself");
            var restarted = new KnownSlots(node.Store, new Ring(cluster.Leaving(3)), node.Id, node.Clock, node.Log);
            await restarted.LoadAsync(default);
            Assert.True(restarted.Missing.Lost.Contains(Slot.Of(cluster.KeyOf(1, 2, 3))));
        });

    // A refill asks only N - W + 1 = 2 other owners, which could both lack what a mere majority has stored.
    [Fact]
    public void An_increment_needs_W_owners_where_that_is_more_than_a_majority() =>
        TestCluster.Run(FiveOwners with { R = 1, W = 4 }, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "incr {t}");
            await cluster.PassAsync(3000);
            cluster.Part(owners[3..]);
            Assert.NotEqual("2", await cluster.AskAsync(owners[0], "incr {t}"));
            await cluster.PassAsync(10_000);
            Assert.Equal("1", await cluster.ReadAsync(owners[0], "{t}", r: 3));
        });

    // The leader counts its own store, the one that then rots, and one that arrives after the record has been restored.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_increment_whose_record_rots_while_it_is_stored_is_not_lost(bool hasVoted) =>
        TestCluster.Run(FiveOwners with { Set = static options => options.Timeout = TimeSpan.FromSeconds(30) }, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            var leader = owners[0];
            var rotten = owners[3];
            var late = owners[4];
            await cluster.AskAsync(leader, "incr {t}");
            await cluster.PassAsync(3000);
            foreach (var other in owners[1..])
            {
                cluster.Link(other, leader).Rule = static _ => Passage.Refuse;
                cluster.Link(leader, other).Rule = request =>
                    request switch
                    {
                        PeerRequest.Votes { Kind: VoteKind.Store } when other != rotten && other != late => Passage.Refuse,
                        PeerRequest.Votes { Kind: VoteKind.Propose } when other == rotten && !hasVoted => Passage.Refuse,
                        PeerRequest.Votes or PeerRequest.HoldKey or PeerRequest.ReadDigest or PeerRequest.ReadContainer => Passage.Deliver,
                        _ => Passage.Refuse,
                    };
            }

            cluster.Link(leader, late).Hold();
            var second = cluster.AskAsync(leader, "incr {t}");
            await cluster.PassAsync(200);
            await cluster.Nodes[rotten].Store.CorruptAsync("{t}");
            await cluster.ReadAsync(rotten, "{t}");
            await cluster.PassAsync(200);
            cluster.Link(leader, late).Release();
            Assert.Equal("2", await second);
            cluster.Isolate(leader);
            cluster.Isolate(late);
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[rotten].GetAsync("{t}", new ReadOptions { Sloppy = false }));
            cluster.Heal();
            await cluster.PassAsync(60_000);
            Assert.Equal("2", await cluster.ReadAsync(rotten, "{t}", r: 5));
        });

    [Theory]
    [InlineData(1000, true)]
    [InlineData(120_000, false)]
    public void A_damaged_record_loses_its_slot_only_soon_after_a_store_without_a_vote(int milliseconds, bool isLost) =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(3000);
                cluster.Lose(owners[0], VoteKind.Propose, owners[2]);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "incr {t}"));
                await cluster.PassAsync(milliseconds);
                var known = cluster.Nodes[owners[2]].Engine.Known;
                Assert.True(known.LoseRecord("{t}"));
                Assert.Equal(isLost, known.Missing.Lost.Contains(Slot.Of("{t}")));
            }
        );

    [Fact]
    public void A_damaged_promise_counts_as_a_lost_disk() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(1000);
                var store = cluster.Nodes[owners[1]].Store.Kept;
                await cluster.StopAsync(owners[2]);
                await cluster.StopAsync(owners[1]);
                await store.WriteAsync(
                    new StoreBatch().Put(VoteRecords.PromisePlace(Slot.Of("{t}")), new byte[20]),
                    Durability.Fsync,
                    default
                );
                await cluster.StartAsync(owners[1]);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[0], "incr {t}"));
                await cluster.StartAsync(owners[2]);
                await cluster.PassAsync(20_000);
                await cluster.StopAsync(owners[2]);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "incr {t}"));
            }
        );

    [Fact]
    public void An_open_vote_holds_the_floor_of_its_slot_back() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(1000);
                cluster.Lose(owners[0], VoteKind.Store, owners[1..]);
                _ = cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(50);
                BlockRecovery(cluster);
                await cluster.PutAsync(0, "other", "v");
                await cluster.PassAsync(10 * 60_000);
                var floors = cluster.Nodes[owners[1]].Engine.Floors;
                Assert.True(floors[Slot.Of("{t}")] < floors[Slot.Of("other")]);
            }
        );

    [Fact]
    public void An_owner_that_has_yet_to_copy_the_votes_holds_the_floors_back() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.StopAsync(owners[1]);
                cluster.Lose(owners[1], VoteKind.Copy, owners[0], owners[2]);
                await cluster.StartWithAsync(owners[1], disk: null);
                await cluster.PassAsync(10 * 60_000);
                var floors = cluster.Nodes[owners[0]].Engine.Floors;
                Assert.Equal(default, floors[Slot.Of("{t}")]);
                cluster.Heal();
                await cluster.PassAsync(10 * 60_000);
                Assert.NotEqual(default, floors[Slot.Of("{t}")]);
            }
        );

    [Fact]
    public void An_owner_does_not_vote_for_a_record_below_its_mark() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(1000);
                cluster.Lose(owners[0], VoteKind.Propose, owners[1..]);
                _ = cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(50);
                var node = cluster.Nodes[owners[1]];
                await node.Engine.Marks.RaiseAsync(HybridTime.At(UnixTime.From(node.Clock.GetUtcNow().AddMinutes(1))));
                cluster.Heal();
                Assert.Equal(VoteVerdict.TooLow, await cluster.ProposeAgainAsync(owners[0], owners[1]));
            }
        );

    [Fact]
    public void An_owner_keeps_its_vote_until_a_quorum_has_stored_the_records() => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var a = cluster.KeyOf(1, 2, 3);
            var b = cluster.KeyOf(2, 3, 4);
            await cluster.ExecAsync(0, $"set {a} 100", $"set {b} 0");
            await cluster.PassAsync(1000);
            cluster.Lose(0, VoteKind.Store, 2, 3, 4);
            _ = cluster.ExecAsync(0, $"decrby {a} 30", $"incrby {b} 30");
            await cluster.PassAsync(50);
            BlockRecovery(cluster);
            cluster.Crash(0);
            await cluster.PassAsync(5000);
            Assert.Equal(1, await cluster.OpenVotesAsync(1));
        });

    private static Passage OnlyVotes(PeerRequest request) => request is PeerRequest.Votes ? Passage.Deliver : Passage.Refuse;

    private static void BlockRecovery(TestCluster cluster)
    {
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.Lose(node, VoteKind.Promise, Enumerable.Range(0, cluster.Nodes.Count).Where(other => other != node));
        }
    }
}
