using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Voting.HoldWorld;

namespace Toystore.Tests.Node.Rounds;

/// <summary>When the holds of rounds begin and end (docs/protocols/holds.md).</summary>
public sealed class HoldTests
{
    public static TheoryData<int, int, int, int> Shapes =>
        new()
        {
            { 1, 1, 1, 1 },
            { 3, 1, 1, 1 },
            { 3, 3, 2, 2 },
            { 3, 3, 1, 3 },
            { 4, 4, 2, 3 },
            { 5, 3, 2, 2 },
            { 5, 5, 3, 3 },
        };

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Nothing_is_held_right_after_an_answer(int members, int n, int r, int w) =>
        TestCluster.Run(Three with { Members = members, N = n, R = r, W = w }, async cluster =>
        {
            string[][] transactions =
            [
                ["incr a"],
                ["setnx a 5"],
                ["get a", "get {a}2"],
                ["lpop b"],
                ["incr c", "sadd d 1"],
                ["get c", "get e"],
            ];
            foreach (var commands in transactions.Concat(transactions))
            {
                Assert.StartsWith("[", await cluster.ExecAsync(members - 1, commands));
                await cluster.PassAsync(1);
                Assert.DoesNotContain(cluster.Nodes, static node => node.Engine.Holds.AnyHolds);
            }
        });

    [Theory]
    [MemberData(nameof(Shapes))]
    public void A_script_holds_the_keys_that_it_names_or_finds_until_it_is_stored(int members, int n, int r, int w) =>
        TestCluster.Run(Three with { Members = members, N = n, R = r, W = w }, async cluster =>
        {
            const string Script = "eval redis.call('get','{a}found');redis.call('scard','far');return(redis.call('incr',KEYS[1])) 1 a";
            Assert.Equal("1", await cluster.AskAsync(0, Script));
            await cluster.PassAsync(1000);
            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var running = cluster.AskAsync(0, Script);
            await cluster.PassAsync(10);
            Assert.All<string>(["a", "{a}found", "far"], key => Assert.InRange(cluster.Holders(key).Length, w, n));
            Assert.Empty(cluster.Holders("{a}other"));
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            Assert.Equal("2", await running);
        });

    [Fact]
    public void Conditional_writes_that_share_a_proposal_hold_their_keys_until_it_is_stored() =>
        Run(
            async (cluster, key) =>
            {
                var keys = Enumerable.Range(0, 4).Select(number => (Key)$"{{{key}}}{number}").ToList();
                var ifAbsent = new WriteOptions { Precondition = new Precondition.Absent() };
                cluster.Delay(0, IsStoreOfRound, 50, 1, 2);
                var writes = keys.ConvertAll(each => cluster[0].PutAsync(each, TestCluster.Value("v"), ifAbsent).AsTask());
                await cluster.PassAsync(25);
                Assert.Equal([1, 2], cluster.Holders(keys[0]));
                Assert.All(await Task.WhenAll(writes), static outcome => Assert.IsType<WriteOutcome.Done>(outcome));
                await cluster.PassAsync(1);
                Assert.Empty(keys.SelectMany(each => cluster.Holders(each)));
            }
        );

    [Fact]
    public void A_change_of_several_proposals_holds_its_keys_until_the_last_is_stored() =>
        Run(
            async (cluster, key) =>
            {
                var set = $"{{{key}}}set";
                var stores = 0;
                cluster.Delay(0, request => IsStoreOfRound(request) && ++stores > 2, 50, 1, 2);
                var running = cluster.ExecAsync(0, $"incr {key}", $"sadd {set} {string.Join(' ', Enumerable.Range(0, 10_001))}");
                await cluster.PassAsync(25);
                Assert.Equal(4, stores);
                Assert.Equal([1, 2], cluster.Holders(set));
                Assert.Equal("[2 10001]", await running);
            }
        );

    [Fact]
    public void Two_owners_cannot_each_confirm_a_part_of_one_read() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.ExecAsync(0, $"get {key}", "incr other");
                await cluster.PassAsync(1);
                cluster.HoldsAt(1).TryNotice(StoreKey.Data(key), name: 5);
                cluster.HoldsAt(2).TryNotice(StoreKey.Data("other"), name: 5);
                cluster.Fabric.Sent.Clear();
                Assert.Equal("[1 1]", await cluster.ExecAsync(0, $"get {key}", "get other"));
                Assert.Contains(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.HoldKey);
            }
        );

    [Fact]
    public void A_slot_with_a_ballot_is_held_when_its_quorums_change()
    {
        ClusterSnapshot? twoOwners = null;
        TestCluster.Run(Three with { N = 2 }, cluster => Task.FromResult(twoOwners = cluster.Nodes[1].Engine.Snapshot));
        Run(
            (cluster, key) =>
            {
                var before = cluster.Nodes[1].Engine.Snapshot;
                cluster.HoldsAt(1).Follow(before, before);
                Assert.Empty(cluster.Holders(key));
                cluster.HoldsAt(1).Follow(before, twoOwners!);
                Assert.Equal((HoldState.Unsure, HoldState.Free), (cluster.StateAt(1, key), cluster.StateAt(1, "elsewhere")));
                return Task.CompletedTask;
            }
        );
    }

    [Fact]
    public void A_read_of_one_key_holds_nothing() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Delay(0, static _ => true, 5, 1, 2);
                var reading = cluster.AskAsync(0, $"get {key}");
                await cluster.PassAsync(1);
                Assert.Empty(cluster.Holders(key));
                Assert.Equal("1", await reading);
            }
        );

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    public void A_round_waits_for_notices_and_then_cancels_them(int one, int other) =>
        Run(
            async (cluster, key) =>
            {
                var place = StoreKey.Data(key);
                Assert.All<int>([one, other], node => Assert.Equal(HoldState.Free, cluster.HoldsAt(node).TryNotice(place, name: 5)));
                var running = cluster.AskAsync(0, $"incr {key}");
                await cluster.PassAsync(150);
                Assert.False(running.IsCompleted);
                Assert.Equal("2", await running);
                Assert.False(cluster.HoldsAt(one).EndNotice(place, name: 5) && cluster.HoldsAt(other).EndNotice(place, name: 5));
                await cluster.PassAsync(1);
                Assert.Empty(cluster.Holders(key));
            }
        );

    [Theory]
    [InlineData(0, false, 800)]
    [InlineData(1000, false, 200)]
    [InlineData(0, true, 200)]
    public void A_round_waits_longer_only_for_a_new_notice_while_all_owners_are_up(int age, bool isOwnerDown, int wait) =>
        Run(
            async (cluster, key) =>
            {
                cluster.HoldsAt(0).TryNotice(StoreKey.Data(key), name: 5);
                await cluster.PassAsync(age);
                if (isOwnerDown)
                {
                    cluster.Crash(2);
                }

                var began = cluster.Time.GetTimestamp();
                Assert.Equal("2", await cluster.AskAsync(0, $"incr {key}"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, wait, wait + 100);
            }
        );

    [Fact]
    public void An_idle_owner_drops_the_notice_of_a_lost_write() =>
        Run(
            async (cluster, key) =>
            {
                cluster.HoldsAt(1).TryNotice(StoreKey.Data(key), name: 5);
                await cluster.PassAsync(20_000);
                Assert.False(cluster.HoldsAt(1).EndNotice(StoreKey.Data(key), name: 5));
            }
        );

    [Fact]
    public void Owners_that_are_slow_to_hold_a_key_are_no_reason_to_fall_back() =>
        Run(
            async (cluster, key) =>
            {
                var set = $"{{{key}}}set";
                cluster.HoldsAt(0).TryNotice(StoreKey.Data(set), name: 5);
                cluster.Delay(0, static request => request is PeerRequest.HoldKey, 5000, 1, 2);
                Assert.Equal("TRYAGAIN", await cluster.AskAsync(0, $"sadd {set} 1"));
            }
        );

    [Fact]
    public void A_read_detects_a_hold_that_began_and_ended_while_it_ran() =>
        Run(
            async (cluster, key) =>
            {
                var place = StoreKey.Data(key);
                var watch = cluster.HoldsAt(1).Watch(place.Slot);
                await cluster.AskAsync(0, $"incr {key}");
                await cluster.PassAsync(1);
                Assert.Equal((HoldState.Free, HoldState.Held), (cluster.StateAt(1, key), cluster.HoldsAt(1).StateSince(place, watch)));
            }
        );

    [Fact]
    public void An_owner_that_misses_the_store_frees_the_key_a_timeout_after_an_empty_proposal() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Lose(0, VoteKind.Store, 2);
                await cluster.AskAsync(0, $"incr {key}");
                await cluster.PassAsync(2900);
                Assert.Equal([2], cluster.Holders(key));
                await cluster.PassAsync(1000);
                Assert.Empty(cluster.Holders(key));
            }
        );

    [Fact]
    public void An_owner_keeps_its_hold_for_as_long_as_it_reaches_no_leader() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Lose(0, VoteKind.Store, 2);
                await cluster.AskAsync(0, $"incr {key}");
                await cluster.PassAsync(1);
                cluster.Isolate(2, Passage.LoseRequest);
                await cluster.PassAsync(30_000);
                Assert.Equal([2], cluster.Holders(key));
                cluster.Heal();
                await cluster.PassAsync(15_000);
                Assert.Empty(cluster.Holders(key));
            }
        );

    [Fact]
    public void A_restarted_owner_holds_the_slots_that_have_ballots_until_they_are_recovered() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(1);
                await cluster.StartAsync(1);
                await cluster.PassAsync(1500);
                Assert.Equal((HoldState.Unsure, HoldState.Free), (cluster.StateAt(1, key), cluster.StateAt(1, "elsewhere")));
                Assert.Equal(1, cluster.HoldsAt(1).CountUnsureSlots());
                await cluster.PassAsync(3000);
                Assert.Empty(cluster.Holders(key));
            }
        );

    [Fact]
    public void An_owner_that_has_missed_the_election_still_knows_of_its_hold_after_a_restart() =>
        TestCluster.Run(VotingWorld.Five with { N = 5, R = 3, W = 3 }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 0);
            cluster.Link(0, 4).Rule = static request => request is PeerRequest.Votes ? Passage.LoseRequest : Passage.Deliver;
            Assert.All<int>([1, 2], node =>
                cluster.Link(0, node).Rule = static request => request is PeerRequest.HoldKey ? Passage.Overload : Passage.Deliver
            );
            Assert.Equal("1", await cluster.AskAsync(0, $"incr {key}"));
            cluster.Crash(4);
            await cluster.StartAsync(4);
            await cluster.PassAsync(500);
            Assert.Equal(HoldState.Unsure, cluster.StateAt(4, key));
        });

    [Fact]
    public void A_refilled_owner_holds_the_slots_that_have_ballots_until_they_are_recovered() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(1);
                await cluster.StartWithAsync(1, disk: null);
                Assert.Equal(HoldState.Unsure, cluster.StateAt(1, "elsewhere"));
                while (cluster.StateAt(1, "elsewhere") != HoldState.Free)
                {
                    await cluster.PassAsync(100);
                }

                Assert.Equal(HoldState.Unsure, cluster.StateAt(1, key));
                await cluster.PassAsync(10_000);
                Assert.Empty(cluster.Holders(key));
            }
        );

    [Fact]
    public void A_moving_slot_is_held_by_a_majority_of_both_sets_and_at_first_whole_by_its_new_owner() =>
        TestCluster.Run(Three with { Members = 4 }, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.AskAsync(0, $"incr {key}");
            var moving = cluster.Leaving(2);
            cluster.Nodes[3].Engine.Known.Follow(new Ring(moving));
            cluster.FollowAll(moving);
            await cluster.PassAsync(1000);
            Assert.Equal([3], cluster.Holders(key));
            await cluster.PassAsync(5000);
            Assert.Empty(cluster.Holders(key));

            cluster.Delay(0, static request => request is PeerRequest.HoldKey, 100, 1, 3);
            var running = cluster.AskAsync(0, $"incr {key}");
            await cluster.PassAsync(90);
            Assert.Equal([0, 2], cluster.Holders(key));
            Assert.False(running.IsCompleted);
            Assert.Equal("2", await running);
        });

    [Fact]
    public void Plain_requests_for_a_free_key_allocate_nothing_for_holds() =>
        Run(
            static (cluster, key) =>
            {
                var holds = cluster.HoldsAt(1);
                var place = StoreKey.Data(key);
                Use();
                var before = GC.GetAllocatedBytesForCurrentThread();
                var counts = Use();
                Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
                Assert.True(counts);
                return Task.CompletedTask;

                bool Use() =>
                    holds.StateSince(place, holds.Watch(place.Slot)) == holds.TryNotice(place, name: 5) && holds.EndNotice(place, name: 5);
            }
        );

    // Node 0 leads the key, whose value is 1.
    private static void Run(Func<TestCluster, Key, Task> scenario) => TestCluster.Run(Three, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.AskAsync(0, $"incr {key}");
            await cluster.PassAsync(1000);
            await scenario(cluster, key);
        });
}
