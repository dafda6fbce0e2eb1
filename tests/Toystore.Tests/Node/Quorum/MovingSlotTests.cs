using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// Requests over slots that move (docs/protocols/moves.md, rules 4 to 6). Of five members the last two leave: a key of one that stays and
/// those two goes to the three that stay.
/// </summary>
public sealed class MovingSlotTests
{
    private static readonly ClusterShape Five = new(Members: 5);
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    [Fact]
    public void A_write_needs_W_old_owners_and_W_new_owners() =>
        Run(
            (cluster, key, stays) =>
            {
                var (one, other) = Gainers(stays);
                cluster.FollowAll(Begun(cluster));
                cluster.Link(stays, one).Hold();
                cluster.Link(stays, other).Hold();
                return CheckAsync();

                async Task CheckAsync()
                {
                    var writing = cluster[stays].PutAsync(key, TestCluster.Value("v")).AsTask();
                    await Pump.SettleAsync();
                    Assert.True(await HoldsAsync(cluster, 3, key) && await HoldsAsync(cluster, 4, key));
                    Assert.False(writing.IsCompleted);
                    cluster.Link(stays, one).Release();
                    Assert.IsType<WriteOutcome.Done>(await writing);
                    Assert.False(await HoldsAsync(cluster, other, key));
                }
            }
        );

    [Fact]
    public void Owners_in_both_sets_count_in_both() => Dynamo.Run(new ClusterShape(Members: 4), async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(3));
            var stay = cluster.OwnersOf(key).Where(owner => owner != 3).ToArray();
            cluster.FollowAll(cluster.Leaving(3));
            for (var other = 0; other < 4; other++)
            {
                if (!stay.Contains(other))
                {
                    cluster.Link(stay[0], other).Hold();
                }
            }

            await cluster.PutAsync(stay[0], key, "v");
        });

    [Fact]
    public void A_coordinator_that_missed_the_move_adopts_the_newer_topology_and_writes_once() =>
        Run(
            async (cluster, key, stays) =>
            {
                var (one, other) = Gainers(stays);
                var begun = Begun(cluster);
                cluster.Follow(begun, [0, 1, 2, 3]);
                await cluster.PutAsync(4, key, "v");
                Assert.Equal(begun.Epoch, cluster.Nodes[4].Engine.Snapshot.Epoch);
                await Pump.SettleAsync();
                foreach (var node in (int[])[one, other, stays, 3, 4])
                {
                    Assert.True(await HoldsAsync(cluster, node, key));
                }

                cluster.FollowAll(Next(begun));
                Assert.Equal("v", await cluster.ReadAsync(other, key, r: 3));
            }
        );

    [Fact]
    public void A_former_owner_keeps_a_slot_until_the_new_owners_have_confirmed_it() =>
        Run(
            async (cluster, key, _) =>
            {
                await cluster.PutAsync(3, key, "v");
                await cluster.PassAsync(1000);
                cluster.Part(3);
                var settled = Next(Next(Begun(cluster)));
                cluster.Nodes.ForEach(node => node.Engine.Follow(settled));
                await cluster.PassAsync(10_000);
                Assert.True(await HoldsAsync(cluster, 3, key));

                cluster.Heal();
                await cluster.PassAsync(10_000);
                Assert.False(await HoldsAsync(cluster, 3, key));
            }
        );

    [Fact]
    public void A_write_through_a_former_owner_reaches_the_current_owners() =>
        Run(
            async (cluster, key, stays) =>
            {
                var settled = Next(Next(Begun(cluster)));
                cluster.Follow(settled, [0, 1, 2, 3]);
                await cluster.PutAsync(4, key, "v");
                Assert.Equal("v", await cluster.ReadAsync(stays, key, r: 3));
            }
        );

    [Fact]
    public void A_write_succeeds_and_its_coordinator_learns_of_a_move_that_only_one_owner_knows() =>
        Run(
            async (cluster, key, stays) =>
            {
                var begun = Begun(cluster);
                cluster.Follow(begun, [3]);
                cluster.Link(4, stays).Hold();
                var writing = cluster.PutAsync(4, key, "v");
                await Pump.SettleAsync();
                Assert.Equal(begun.Epoch, cluster.Nodes[4].Engine.Snapshot.Epoch);
                cluster.Link(4, stays).Release();
                await writing;
                Assert.Equal("v", await cluster.ReadAsync(stays, key, r: 3));
            }
        );

    [Fact]
    public void A_read_restarts_if_the_topology_changes() =>
        Run(
            async (cluster, key, stays) =>
            {
                var begun = Begun(cluster);
                cluster.FollowAll(begun);
                await cluster.PutAsync(stays, key, "v");
                await Pump.SettleAsync();
                var readNew = Next(begun);
                cluster.Follow(readNew, [0, 1, 2, 3]);
                cluster.Fabric.Sent.Clear();
                Assert.Equal("v", await cluster.ReadAsync(4, key));
                Assert.Equal(readNew.Epoch, cluster.Nodes[4].Engine.Snapshot.Epoch);
                Assert.Contains(cluster.Fabric.Sent, sent => sent.To == cluster.Nodes[Gainers(stays).One].Id);
            }
        );

    [Fact]
    public void An_outdated_owner_learns_the_topology_before_it_answers() =>
        Run(
            async (cluster, key, stays) =>
            {
                var begun = Begun(cluster);
                cluster.Follow(begun, [stays]);
                await cluster.PutAsync(stays, key, "v");
                Assert.True(cluster.Nodes.Count(node => node.Engine.Snapshot.Epoch == begun.Epoch) >= 3);
            }
        );

    [Fact]
    public void A_write_succeeds_without_an_owner_that_cannot_learn_the_topology() =>
        Run(
            async (cluster, key, stays) =>
            {
                var begun = Begun(cluster);
                cluster.Follow(begun, [0, 1, 2, 3]);
                cluster.Nodes[4].Engine.Current.HeardOf = static (_, _) => { };
                await cluster.PutAsync(stays, key, "v");
                await cluster.PassAsync(10_000);
                Assert.False(await HoldsAsync(cluster, 4, key));
            }
        );

    [Fact]
    public void Moves_of_other_slots_do_not_affect_requests() => Dynamo.Run(Five, async cluster =>
        {
            var begun = Begun(cluster);
            var still = cluster.KeyWhere(owners => !owners.Contains(3) && !owners.Contains(4));
            cluster.Follow(begun, [0, 1]);
            await cluster.PutAsync(2, still, "v");
            await cluster.PutAsync(0, still, "w");
            Assert.Equal("v,w", await cluster.ReadAsync(1, still, r: 3));
            Assert.NotEqual(begun.Epoch, cluster.Nodes[2].Engine.Snapshot.Epoch);
        });

    [Fact]
    public void Only_one_of_two_conditional_writes_under_different_topologies_wins() => TestCluster.Run(Five, async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 3 && owners.Contains(4));
            var begun = Begun(cluster);
            var absent = new WriteOptions { Precondition = new Precondition.Absent() };
            var readNew = Next(begun);
            cluster.FollowAll(begun);
            var first = IndexOf(cluster, begun, key);
            var next = IndexOf(cluster, readNew, key);
            Assert.NotEqual(first, next);
            for (var other = 0; other < 5; other++)
            {
                var link = cluster.Link(first, other);
                link.Rule = request =>
                {
                    if (CarriesWrite(request))
                    {
                        link.Hold();
                    }

                    return Passage.Deliver;
                };
            }

            var old = cluster[first].PutAsync(key, TestCluster.Value("old"), absent).AsTask();
            await Pump.SettleAsync();
            Assert.False(old.IsCompleted);
            cluster.Follow(readNew, Enumerable.Range(0, 5).Where(node => node != first));
            var won = await cluster[next].PutAsync(key, TestCluster.Value("new"), absent);
            cluster.Heal();
            Assert.IsType<WriteOutcome.Done>(won);
            Assert.IsType<WriteOutcome.PreconditionFailed>(await old);
        });

    // While the update is on its way to the leader, the other nodes learn a newer topology.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_update_survives_a_topology_change_and_happens_once(int steps) => LogWorld.Run(Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(3));
            var begun = Begun(cluster);
            cluster.FollowAll(begun);
            cluster.Link(3, 0).Hold();
            var updating = cluster[3].UpdateAsync(key, new Update.Add(1), LastWrite).AsTask();
            await Pump.SettleAsync();
            Assert.False(updating.IsCompleted);
            cluster.Follow(steps == 1 ? Next(begun) : Next(Next(begun)), [0, 1, 2, 4]);
            Assert.IsType<WriteOutcome.Done>(await cluster[1].UpdateAsync(key, new Update.Add(1), LastWrite));
            cluster.Link(3, 0).Release();
            Assert.IsType<WriteOutcome.Done>(await updating);
            Assert.Equal("2", await cluster.ReadAsync(2, key));
        });

    [Fact]
    public void A_conditional_write_restarts_if_the_topology_changes_before_it_is_stored() =>
        Run(
            async (cluster, key, stays) =>
            {
                var settled = Next(Next(Begun(cluster)));
                cluster.Follow(settled, [0, 1, 2, 3]);
                var absent = new WriteOptions { Precondition = new Precondition.Absent() };
                Assert.IsType<WriteOutcome.Done>(await cluster[4].PutAsync(key, TestCluster.Value("v"), absent));
                Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[stays].PutAsync(key, TestCluster.Value("w"), absent));
                Assert.Equal("v", await cluster.ReadAsync(stays, key, r: 3));
            }
        );

    [Fact]
    public void A_read_waits_until_the_new_owners_have_its_value() =>
        Run(
            async (cluster, key, stays) =>
            {
                await cluster.PutAsync(stays, key, "v");
                var begun = Begun(cluster);
                cluster.FollowAll(begun);
                await Pump.SettleAsync();
                var (one, other) = Gainers(stays);
                cluster.Nodes[one].Store.HoldWrites();
                cluster.Nodes[other].Store.HoldWrites();
                var reading = cluster.ReadAsync(3, key);
                await Pump.SettleAsync();
                Assert.False(reading.IsCompleted);
                cluster.Nodes[one].Store.ReleaseWrites();
                Assert.Equal("v", await reading);
                Assert.True(await HoldsAsync(cluster, one, key));
                cluster.Nodes[other].Store.ReleaseWrites();
            }
        );

    [Fact]
    public void Read_repair_runs_during_a_move_even_if_the_quorums_do_not_overlap() =>
        TestCluster.Run(Five with { R = 2, W = 1 }, async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(3) && owners.Contains(4));
            var stays = cluster.OwnersOf(key).Single(owner => owner < 3);
            cluster.Link(stays, 3).Hold();
            cluster.Link(stays, 4).Hold();
            await cluster.PutAsync(stays, key, "v");
            cluster.FollowAll(Begun(cluster));
            cluster.Link(3, 4).Believed = PeerState.Refusing;
            Assert.Equal("v", await cluster.ReadAsync(3, key));
            await Pump.SettleAsync();
            Assert.True(await HoldsAsync(cluster, 3, key));
        });

    [Fact]
    public void Reading_a_missing_key_during_a_move_writes_nothing() =>
        Run(
            async (cluster, key, stays) =>
            {
                cluster.FollowAll(Begun(cluster));
                cluster.Fabric.Sent.Clear();
                Assert.Equal("-", await cluster.ReadAsync(stays, key));
                Assert.DoesNotContain(cluster.Fabric.Sent, sent => sent.Request is PeerRequest.Store);
            }
        );

    // The hint's target does not own the slot, so it goes to all current and future owners.
    [Fact]
    public void A_hint_for_a_non_owner_goes_to_both_old_and_new_owners() =>
        Run(
            async (cluster, key, stays) =>
            {
                cluster.FollowAll(Begun(cluster));
                var value = new Sibling(new Dot(new ActorId(new NodeId(9), 1), new HybridTime(1)), "v"u8.ToArray());
                cluster.Fabric.Sent.Clear();
                await cluster
                    .Nodes[stays]
                    .Engine.Hints.KeepAsync(new NodeId(0xbeef), key, Container.Empty.Put(value, default), Durability.Fsync, counts: true);
                await cluster.PassAsync(10_000);
                Assert.Empty(cluster.Nodes[stays].Engine.Hints.Tallies());
                var given = cluster
                    .Fabric.Sent.Where(sent => sent.Request is PeerRequest.Store store && store.Key == key)
                    .Select(sent => sent.To)
                    .Distinct()
                    .Order();
                Assert.Equal(cluster.Nodes.Where(node => node != cluster.Nodes[stays]).Select(node => node.Id).Order(), given);
            }
        );

    [Fact]
    public void Keys_are_listed_while_they_move() =>
        Run(
            async (cluster, key, stays) =>
            {
                await cluster.PutAsync(stays, key, "v");
                await cluster.PutAsync(3, "another", "v");
                var begun = Begun(cluster);
                cluster.Follow(begun, [0, 2, 4]);
                foreach (var node in (int[])[1, 0])
                {
                    var page = Assert.IsType<ListOutcome.Page>(await cluster[node].ListAsync());
                    Assert.Equal(2, page.Keys.Count);
                }
            }
        );

    [Fact]
    public void A_removed_member_gets_no_requests_and_no_hints() => Dynamo.Run(new ClusterShape(Members: 5), async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(4));
            var left = cluster.OwnersOf(key).Where(owner => owner != 4).ToArray();
            var removed = cluster.Nodes[0].Engine.Snapshot.Topology.After(new TopologyChange.Remove(cluster.Nodes[4].Id));
            cluster.Follow(removed, [0, 1, 2, 3]);
            cluster.Fabric.Sent.Clear();
            await cluster.PutAsync(left[0], key, "v");
            Assert.Equal("v", await cluster.ReadAsync(left[1], key));
            cluster.Crash(left[1]);
            await cluster.PutAsync(left[0], key, "w");
            var stranger = Enumerable.Range(0, 4).First(node => !left.Contains(node));
            Assert.Equal("v,w", await cluster.ReadAsync(stranger, key));
            Assert.DoesNotContain(cluster.Fabric.Sent, sent => sent.To == cluster.Nodes[4].Id && !sent.Request.IsOfLog());
            Assert.All(cluster.Nodes.Take(4).Where(node => node.IsUp), node => Assert.False(node.Engine.Hints.HasFor(cluster.Nodes[4].Id)));
        });

    [Fact]
    public void Requests_from_a_removed_member_are_refused() => TestCluster.Run(new ClusterShape(Members: 5), async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(4));
            cluster.Follow(cluster.Nodes[0].Engine.Snapshot.Topology.After(new TopologyChange.Remove(cluster.Nodes[4].Id)), [0, 1, 2, 3]);
            Assert.IsNotType<WriteOutcome.Done>(await cluster[4].PutAsync(key, TestCluster.Value("v")));
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[4].GetAsync(key));
            foreach (var node in (int[])[0, 1, 2, 3])
            {
                Assert.False(await HoldsAsync(cluster, node, key));
            }
        });

    private static bool CarriesWrite(PeerRequest request) => request is PeerRequest.Store;

    private static void Run(Func<TestCluster, Key, int, Task> scenario) => TestCluster.Run(Five, cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(3) && owners.Contains(4));
            return scenario(cluster, key, cluster.OwnersOf(key).Single(owner => owner < 3));
        });

    private static (int One, int Other) Gainers(int stays) => ((stays + 1) % 3, (stays + 2) % 3);

    private static Topology Begun(TestCluster cluster) => cluster.Leaving(3, 4);

    private static Topology Next(Topology topology) => topology.Step(topology.AllDone())!;

    // Returns the index of the key's first owner.
    private static int IndexOf(TestCluster cluster, Topology topology, Key key)
    {
        var first = new Ring(topology).Owners(Slot.Of(key))[0];
        return cluster.Nodes.FindIndex(node => node.Id == first);
    }

    private static async Task<bool> HoldsAsync(TestCluster cluster, int node, Key key) =>
        (await cluster.Nodes[node].Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None)).Status == StoreReadStatus.Found;
}
