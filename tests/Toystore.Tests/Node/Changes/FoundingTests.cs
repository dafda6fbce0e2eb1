using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

public sealed class FoundingTests
{
    [Fact]
    public void A_node_alone_founds_its_cluster_at_once() => AgreementWorld.Run(1, async world =>
        {
            await world.StartAsync(0);
            await Pump.SettleAsync();
            Assert.True(world[0].HasTopology);
            Assert.Equal(world.Setup.Topology.Epoch, world[0].Agreement.Epoch);
        });

    [Fact]
    public void Nodes_that_start_together_found_one_cluster_whose_acceptors_they_are() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAllAsync();
            await world.PassAsync(2000);
            Assert.All(world.Nodes, node => Assert.True(node.HasTopology));
            var first = world[0].Agreement.Newest!;
            Assert.All(world.Nodes, node => Assert.Equal(first, node.Agreement.Newest));
            Assert.Equal(world.Nodes.Select(node => node.Agreement.Acceptor.Name), first.Acceptors.ToArray());
            Assert.Equal(1UL, first.Epoch.Number);
        });

    [Fact]
    public void Nine_founders_begin_with_three_owner_sets_and_do_not_take_that_for_a_change_of_options() =>
        AgreementWorld.RunFounded(9, async world =>
        {
            world.Crash(4);
            await world.StartAsync(4);
            await world.PassAsync(20_000);
            Assert.All(world.Nodes, node =>
            {
                var (topology, options, _) = node.Agreement.Edition!;
                Assert.Equal((3, true), (OwnerSets.Of(topology.Owners).Count, topology.IsSettled));
                Assert.Equal(world.Setup.Topology.Fingerprint, options);
                Assert.DoesNotContain(node.Log.Records, static line => line.Id == 1507);
            });
        });

    [Fact]
    public void A_cluster_that_an_earlier_release_has_founded_keeps_its_owners() => AgreementWorld.Run(9, async world =>
        {
            foreach (var setup in new[] { world.Setup with { FoundsMixed = true }, world.Setup })
            {
                for (var node = 0; node < 9; node++)
                {
                    await world.StartAsync(node, setup);
                }

                await world.PassAsync(20_000);
                var topology = world[0].Agreement.Edition!.Topology;
                Assert.Equal((84, true), (OwnerSets.Of(topology.Owners).Count, topology.IsSettled));
                for (var node = 0; node < 9; node++)
                {
                    world.Crash(node);
                }
            }
        });

    [Fact]
    public void A_founder_whose_initial_settings_were_not_taken_warns_at_its_first_start() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.StartAsync(1);
            await world.PassAsync(20_000);
            var other = world.Setup with { SettingsToFound = new ClusterSettings(CommandOrder.Slot, WithoutMajority.Merge) };
            for (var starts = 0; starts < 2; starts++)
            {
                await world.StartAsync(2, other);
                await world.PassAsync(2000);
                world.Crash(2);
            }

            var warning = Assert.Single(world.Nodes.SelectMany(static node => node.Log.Records), static line => line.Id == 1507);
            Assert.Contains("`toystore cluster set order slot`", warning.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_minority_founds_nothing_and_says_who_is_missing() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.PassAsync(60_000);
            Assert.False(world[0].HasTopology);
            Assert.Contains("n2, n3 cannot be reached (Nothing listens there).", world[0].Agreement.Problem, StringComparison.Ordinal);
            Assert.Contains(world[0].Log.Records, line =>
                line.Message.Contains("n2, n3 cannot be reached (Nothing listens there).", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void A_majority_founds_the_cluster_and_a_late_seed_becomes_an_acceptor() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(1);
            await world.StartAsync(2);
            await world.PassAsync(5000);
            Assert.True(world[1].HasTopology);
            Assert.Equal(1, world[1].Agreement.Newest!.Acceptors.Length);
            await world.StartAsync(0);
            await world.PassAsync(5000);
            Assert.True(world[0].HasTopology);
            Assert.All(world.Nodes, node => Assert.Equal(world[0].Agreement.Newest, node.Agreement.Newest));
            Assert.Equal(world.Nodes.Select(node => node.Agreement.Acceptor.Name), world[0].Agreement.Newest!.Acceptors.ToArray());
        });

    [Fact]
    public void Two_halves_of_a_list_that_cannot_reach_each_other_found_one_cluster_at_most() => AgreementWorld.Run(5, async world =>
        {
            foreach (var (one, other) in new[] { (0, 2), (0, 3), (0, 4), (1, 2), (1, 3), (1, 4) })
            {
                world.Cut(one, other);
            }

            await world.StartAllAsync();
            await world.PassAsync(10_000);
            Assert.Equal([false, false, true, true, true], world.Nodes.Select(node => node.HasTopology));
            world.Heal();
            await world.PassAsync(10_000);
            Assert.All(world.Nodes, node => Assert.Equal(world[2].Agreement.Newest, node.Agreement.Newest));
        });

    [Fact]
    public void Another_seed_founds_the_cluster_if_the_first_dies() => AgreementWorld.Run(3, async world =>
        {
            foreach (var other in new[] { 1, 2 })
            {
                world.Fabric[world[0].Id, world[other].Id].Rule = request =>
                    request is PeerRequest.Register ? Passage.Refuse : Passage.Deliver;
            }

            await world.StartAllAsync();
            await world.PassAsync(10_000);
            Assert.All(world.Nodes, node => Assert.True(node.HasTopology));
        });

    [Fact]
    public void A_seed_with_other_options_takes_those_of_its_cluster_and_says_what_differs() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.StartAsync(1);
            await world.PassAsync(5000);
            var options = AgreementWorld.Options(3);
            options.W = 3;
            await world.StartAsync(2, AgreementWorld.Read(options));
            await world.PassAsync(10_000);
            Assert.Equal(2, world[2].Agreement.Edition!.Topology.Quorums.Writes);
            var warning = Assert.Single(world[2].Log.Records, static line => line.Id == 1507);
            Assert.Contains("W is 2 in the cluster and 3 in the options.", warning.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_seed_with_other_options_and_another_address_is_not_let_in() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            await world.StartAsync(1);
            await world.PassAsync(5000);
            var options = AgreementWorld.Options(3);
            options.W = 3;
            options.Members[0].Zone = "cellar";
            options.Members[2].Peer = "127.0.0.1:7999";
            await world.StartAsync(2, AgreementWorld.Read(options));
            await world.PassAsync(10_000);
            Assert.False(world[2].HasTopology);
            Assert.Contains(
                "W is 2 in the cluster and 3 in the options. The zone of n1 is default in the cluster and cellar in the options.",
                world[2].Agreement.Problem,
                StringComparison.Ordinal
            );
        });

    [Fact]
    public void A_list_of_seeds_with_other_options_founds_nothing_with_the_others() => AgreementWorld.Run(3, async world =>
        {
            await world.StartAsync(0);
            var options = AgreementWorld.Options(3);
            options.W = 3;
            await world.StartAsync(1, AgreementWorld.Read(options));
            await world.PassAsync(30_000);
            Assert.False(world[0].HasTopology);
            Assert.False(world[1].HasTopology);
        });

    [Fact]
    public void A_restart_waits_for_nobody() => AgreementWorld.RunFounded(3, async world =>
        {
            var before = world[0].Agreement.Newest;
            for (var node = 0; node < 3; node++)
            {
                world.Crash(node);
            }

            await world.StartAsync(0);
            await Pump.SettleAsync();
            Assert.True(world[0].HasTopology);
            Assert.Equal(before, world[0].Agreement.Newest);
        });

    [Fact]
    public void Options_that_all_members_are_started_with_anew_are_put_in_force() => AgreementWorld.RunFounded(3, async world =>
        {
            var options = AgreementWorld.Options(3);
            options.R = 1;
            options.W = 3;
            options.Members[1].Http = "127.0.0.1:80";
            for (var node = 0; node < 3; node++)
            {
                world.Crash(node);
                await world.StartAsync(node, AgreementWorld.Read(options));
            }

            await world.PassAsync(20_000);
            Assert.All(world.Nodes, node => Assert.Equal(new Quorums(3, 1, 3), node.Agreement.Edition!.Topology.Quorums));
            Assert.Equal(2UL, world[0].Agreement.Epoch.Number);
            Assert.Equal(
                "Options that all members have. R is 1 now and 2 before. W is 3 now and 2 before. The HTTP address of n2 is 127.0.0.1:80 now and not set before.",
                world[0].Agreement.Edition!.Notes[^1].What
            );
        });

    [Fact]
    public void New_options_are_put_in_force_in_a_cluster_with_few_owner_sets_which_it_keeps() =>
        AgreementWorld.RunFounded(6, async world =>
        {
            var options = AgreementWorld.Options(6);
            options.W = 3;
            for (var node = 0; node < 6; node++)
            {
                world.Crash(node);
                await world.StartAsync(node, AgreementWorld.Read(options));
            }

            await world.PassAsync(20_000);
            var topology = world[0].Agreement.Edition!.Topology;
            Assert.Equal((new Quorums(3, 2, 3), 2), (topology.Quorums, OwnerSets.Of(topology.Owners).Count));
        });

    [Fact]
    public void Options_of_some_members_are_not_put_in_force() => AgreementWorld.RunFounded(3, async world =>
        {
            var options = AgreementWorld.Options(3);
            options.R = 1;
            for (var node = 0; node < 2; node++)
            {
                world.Crash(node);
                await world.StartAsync(node, AgreementWorld.Read(options));
            }

            await world.PassAsync(20_000);
            Assert.Equal(1UL, world[0].Agreement.Epoch.Number);
        });

    [Fact]
    public void Options_that_would_move_copies_are_not_put_in_force() => AgreementWorld.RunFounded(3, async world =>
        {
            var options = AgreementWorld.Options(3);
            options.Members[1].Weight = 2;
            for (var node = 0; node < 3; node++)
            {
                world.Crash(node);
                await world.StartAsync(node, AgreementWorld.Read(options));
            }

            await world.PassAsync(20_000);
            Assert.Equal(1UL, world[0].Agreement.Epoch.Number);
        });

    [Theory]
    [InlineData("hits/", true)]
    [InlineData("carts/hits/", false)]
    public void Options_with_counters_come_into_force_only_outside_local_prefixes(string prefix, bool isInForce) =>
        AgreementWorld.RunFounded(3, async world =>
        {
            var topology = world[0].Agreement.Edition!.Topology;
            TopologyChange[] changes = [new TopologyChange.AddRegion("east"), new TopologyChange.SetLocal("carts/", IsLocal: true)];
            var local = TopologyVerdict.Of(topology.Change(changes, default));
            await world[0].Agreement.ChangeAsync("Carts are local.", _ => local, CancellationToken.None);
            var options = AgreementWorld.Options(3);
            options.Policies.Add(new() { Prefix = prefix, Policy = "counters" });
            for (var node = 0; node < 3; node++)
            {
                world.Crash(node);
                await world.StartAsync(node, AgreementWorld.Read(options));
            }

            await world.PassAsync(20_000);
            Assert.Equal(isInForce, world[0].Agreement.Edition!.Topology.Policies.For(prefix) == ConflictPolicy.Counters);
        });

    [Fact]
    public void Unchanged_options_do_not_undo_later_changes() => AgreementWorld.RunFounded(3, async world =>
        {
            var options = AgreementWorld.Options(3);
            options.R = 1;
            var changed = AgreementWorld.Read(options).Topology;
            await world[0]
                .Agreement.ChangeAsync(
                    "R is 1.",
                    edition => edition.Topology.Quorums.Reads == 1 ? TopologyVerdict.Settled.Instance : new TopologyVerdict.Next(changed),
                    CancellationToken.None
                );
            for (var node = 0; node < 3; node++)
            {
                world.Crash(node);
                await world.StartAsync(node);
            }

            await world.PassAsync(20_000);
            Assert.All(world.Nodes, node => Assert.Equal(1, node.Agreement.Edition!.Topology.Quorums.Reads));
            Assert.DoesNotContain(world[0].Log.Records, line => line.Message.Contains("in the options", StringComparison.Ordinal));
        });

    [Fact]
    public void Options_that_differ_from_the_cluster_after_a_restart_are_ignored_and_logged() => AgreementWorld.RunFounded(3, async world =>
        {
            world.Crash(0);
            var options = AgreementWorld.Options(3);
            options.R = 3;
            await world.StartAsync(0, AgreementWorld.Read(options));
            await Pump.SettleAsync();
            Assert.Equal(2, (await world[0].Agreement.First).Quorums.Reads);
            Assert.Contains(world[0].Log.Records, line =>
                line.Message.Contains("R is 2 in the cluster and 3 in the options.", StringComparison.Ordinal)
            );
        });
}
