using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

public sealed class TopologyAgreementTests
{
    [Fact]
    public void A_change_that_is_made_is_on_a_majority_of_disks_when_it_is_said_to_hold() => AgreementWorld.RunFounded(3, async world =>
        {
            var outcome = await world.ChangeAsync(1, "A change.");
            Assert.Null(outcome.Problem);
            var states = new[] { await world.OnDiskAsync(0), await world.OnDiskAsync(1), await world.OnDiskAsync(2) };
            Assert.True(states.Count(state => state.Newest!.Epoch.Number == 2) >= 2);
        });

    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    public void A_node_stores_a_change_before_it_reports_success(int members) => AgreementWorld.RunFounded(members, async world =>
        {
            for (var node = 0; node < members; node++)
            {
                var outcome = await world.ChangeAsync(node, "A change.");
                Assert.Equal(outcome.Newest!.Topology.Epoch, (await world.OnDiskAsync(node)).Newest!.Epoch);
            }
        });

    [Fact]
    public void A_change_is_told_to_all_members() => AgreementWorld.RunFounded(7, async world =>
        {
            await world.ChangeAsync(3, "A change.");
            await world.PassAsync(100);
            Assert.All(world.Nodes, node => Assert.Equal(2UL, node.Agreement.Epoch.Number));
            Assert.All(world.Nodes, node => Assert.Equal([2UL], node.Heard.Select(topology => topology.Epoch.Number)));
        });

    [Fact]
    public void A_member_that_was_away_hears_of_it_when_it_is_back() => AgreementWorld.RunFounded(5, async world =>
        {
            world.Crash(4);
            await world.ChangeAsync(0, "A change.");
            await world.ChangeAsync(1, "Another.");
            await world.StartAsync(4);
            await world.PassAsync(20_000);
            Assert.Equal(3UL, world[4].Agreement.Epoch.Number);
            Assert.Equal(["A change.", "Another."], world[4].Agreement.Edition!.Notes.Skip(1).Select(note => note.What));
        });

    [Fact]
    public void A_request_under_a_later_epoch_makes_a_node_ask_who_sent_it() => AgreementWorld.RunFounded(3, async world =>
        {
            world.Cut(0, 2);
            world.Cut(1, 2);
            await world.ChangeAsync(0, "A change.");
            world.Heal();
            await world[0]
                .Network.CallAsync(
                    world[2].Id,
                    world[0].Agreement.Epoch,
                    new PeerRequest.ReadDigest("key"),
                    Deadline.After(TimeSpan.FromSeconds(1), world.Time),
                    CancellationToken.None
                );
            await Pump.SettleAsync();
            Assert.Equal(2UL, world[2].Agreement.Epoch.Number);
        });

    [Fact]
    public void Changes_of_several_nodes_at_once_all_hold() => AgreementWorld.RunFounded(5, async world =>
        {
            var changes = Enumerable
                .Range(0, 5)
                .Select(node =>
                    world[node]
                        .Agreement.ChangeAsync($"By {node}.", edition => new TopologyVerdict.Next(edition.Topology), CancellationToken.None)
                )
                .ToList();
            foreach (var change in changes)
            {
                Assert.Null((await change).Problem);
            }

            await world.PassAsync(20_000);
            Assert.All(world.Nodes, node => Assert.Equal(world[0].Agreement.Newest, node.Agreement.Newest));
            Assert.Equal(
                ["By 0.", "By 1.", "By 2.", "By 3.", "By 4."],
                world[0].Agreement.Edition!.Notes.Skip(1).Select(note => note.What).Order(StringComparer.Ordinal)
            );
        });

    [Fact]
    public void A_refused_change_says_why() =>
        AgreementWorld.RunFounded(3, async world =>
            Assert.Equal(
                "It is too late.",
                (
                    await world[0]
                        .Agreement.ChangeAsync("A change.", _ => new TopologyVerdict.Refuse("It is too late."), CancellationToken.None)
                ).Problem
            )
        );

    [Fact]
    public void Nothing_is_changed_without_a_majority_of_the_acceptors() => AgreementWorld.RunFounded(3, async world =>
        {
            world.Crash(1);
            world.Crash(2);
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2), world.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                world[0].Agreement.ChangeAsync("A change.", edition => new TopologyVerdict.Next(edition.Topology), timeout.Token)
            );
            Assert.Equal(1UL, world[0].Agreement.Epoch.Number);
        });

    [Fact]
    public void A_topology_is_not_used_before_it_is_stored() => AgreementWorld.RunFounded(3, async world =>
        {
            world[2].Store.Rule = _ => StoreWrite.Full;
            await world.ChangeAsync(0, "A change.");
            await world.PassAsync(10_000);
            Assert.Equal(1UL, world[2].Agreement.Epoch.Number);
            Assert.Empty(world[2].Heard);
            world[2].Store.Rule = _ => StoreWrite.Done;
            await world.PassAsync(20_000);
            Assert.Equal(2UL, world[2].Agreement.Epoch.Number);
        });

    [Fact]
    public void An_emptied_disk_uses_no_topology_until_a_majority_decides_a_new_one() => AgreementWorld.RunFounded(3, async world =>
        {
            world.Crash(2);
            world.Cut(1, 2);
            world.Cut(0, 1);
            await world.StartEmptiedAsync(2);
            await world.PassAsync(30_000);
            Assert.NotNull(world[2].Agreement.Newest);
            Assert.False(world[2].HasTopology);
            world.Heal();
            await world.PassAsync(30_000);
            Assert.True(world[2].HasTopology);
            Assert.Equal(2UL, world[2].Agreement.Epoch.Number);
        });

    [Fact]
    public void An_acceptor_whose_disk_was_emptied_is_named_by_its_new_one() => AgreementWorld.RunFounded(3, async world =>
        {
            var before = world[1].Agreement.Acceptor.Name;
            world.Crash(1);
            await world.StartEmptiedAsync(1);
            await world.PassAsync(5000);
            Assert.NotEqual(before, world[1].Agreement.Acceptor.Name);
            Assert.True(world[0].Agreement.Newest!.Names(world[1].Agreement.Acceptor.Name));
            Assert.False(world[0].Agreement.Newest!.Names(before));
        });

    [Fact]
    public void An_emptied_disk_that_waits_for_a_majority_does_not_say_that_it_is_overloaded() =>
        AgreementWorld.RunFounded(3, async world =>
        {
            world.Crash(1);
            world.Crash(2);
            await world.StartEmptiedAsync(1);
            await world.PassAsync(2000);
            Assert.Same(PeerReply.Unreachable.LostDisk, await AskForCopyAsync());

            await world.StartAsync(2);
            await world.PassAsync(5000);
            Assert.IsType<PeerReply.Overloaded>(await AskForCopyAsync()); // these nodes never start an engine

            ValueTask<PeerReply> AskForCopyAsync() =>
                world[0]
                    .Network.CallAsync(
                        world[1].Id,
                        default,
                        new PeerRequest.ReadDigest("key"),
                        Deadline.After(TimeSpan.FromSeconds(1), world.Time),
                        CancellationToken.None
                    );
        });

    [Fact]
    public void An_emptied_disk_does_not_found_its_cluster_again() => AgreementWorld.RunFounded(3, async world =>
        {
            var founded = world[0].Agreement.Newest!;
            world.Crash(1);
            world.Crash(2);
            await world.StartEmptiedAsync(1);
            await world.PassAsync(30_000);
            Assert.False(world[1].HasTopology);
            Assert.Equal(founded, world[1].Agreement.Newest);
        });

    [Fact]
    public void A_sole_acceptor_that_loses_its_disk_adopts_the_topology_of_the_others() => AgreementWorld.RunFounded(2, async world =>
        {
            Assert.Equal([world[0].Id], world[0].Agreement.Newest!.Acceptors.ToArray().Select(name => name.Node));
            world.Crash(0);
            await world.StartEmptiedAsync(0);
            await world.PassAsync(30_000);
            Assert.True(world[0].HasTopology);
            Assert.Equal(world[1].Agreement.Newest, world[0].Agreement.Newest);
            Assert.Contains(world[0].Log.Records, line => line.Message.Contains("toystore topology force", StringComparison.Ordinal));
        });

    [Fact]
    public void A_disk_in_doubt_becomes_an_acceptor_again_under_its_new_id() => AgreementWorld.RunFounded(3, async world =>
        {
            world.Crash(1);
            await world.StartAsync(1);
            await world.PassAsync(100);
            Assert.True(await world[1].Agreement.DoubtAsync("others remember more"));
            await world.PassAsync(20_000);
            Assert.False(world[1].Agreement.Acceptor.MustRead);
            Assert.True(world[0].Agreement.Newest!.Names(world[1].Agreement.Acceptor.Name));
        });

    [Fact]
    public void A_message_that_makes_no_sense_is_answered_with_a_failure() =>
        AgreementWorld.RunFounded(3, async world =>
            Assert.IsType<PeerReply.Failed>(
                await world[0]
                    .Network.CallAsync(
                        world[1].Id,
                        default,
                        new PeerRequest.Register(new byte[] { 250, 1 }),
                        Deadline.After(TimeSpan.FromSeconds(1), world.Time),
                        CancellationToken.None
                    )
            )
        );

    [Fact]
    public void Before_there_is_a_topology_everything_else_is_refused_as_not_done() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.StartAsync(1);
            Assert.IsType<PeerReply.Overloaded>(
                await world[0]
                    .Network.CallAsync(
                        world[1].Id,
                        default,
                        new PeerRequest.ReadDigest("key"),
                        Deadline.After(TimeSpan.FromSeconds(1), world.Time),
                        CancellationToken.None
                    )
            );
        });
}
