using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

public sealed class LevelChangeTests
{
    private static readonly ChangeOrder ToNewest = new([new("level") { Level = ClusterLevel.Newest }]);
    private static readonly ChangeOrder ToFirst = new([new("level") { Level = 1 }]);

    [Fact]
    public void A_raised_cluster_has_raised_every_disk() =>
        Run(
            async (world, changes, _) =>
            {
                Assert.All(world.Nodes, node => Assert.Equal(1, node.Store.Level));
                var report = await changes.ChangeAsync(ToNewest);
                Assert.True(report.Done, report.Summary);
                Assert.Contains("Content-Encoding", report.Summary, StringComparison.Ordinal);
                await world.PassAsync(2000);
                Assert.All(world.Nodes, node => Assert.Equal((8, 8), (node.Store.Level, node.Agreement.Edition!.Topology.Level.Number)));
                Assert.True((await changes.ChangeAsync(ToNewest)).Done);
            }
        );

    [Fact]
    public void A_disk_that_cannot_be_raised_keeps_its_node_from_learning_the_level() =>
        Run(
            async (world, changes, _) =>
            {
                world[2].Store.IsRaised = false;
                Assert.True((await changes.ChangeAsync(ToNewest)).Done);
                await world.PassAsync(5000);
                Assert.Equal((1, 1), (world[2].Store.Level, world[2].Agreement.Edition!.Topology.Level.Number));
                world[2].Store.IsRaised = true;
                await world.PassAsync(5000);
                Assert.Equal((8, 8), (world[2].Store.Level, world[2].Agreement.Edition!.Topology.Level.Number));
            }
        );

    [Fact]
    public void A_member_that_is_not_ready_is_named_and_can_be_left_out() =>
        Run(
            async (world, changes, members) =>
            {
                members.Away.Add("n2");
                members.Outdated.Add("n3");
                var report = await changes.ChangeAsync(ToNewest);
                Assert.False(report.Done);
                Assert.Equal(
                    "The cluster is at level 1, and this release serves only at level 8. n3 runs an older release. "
                        + "Stop all nodes and start this release on each. "
                        + "No answer from n2: the level is raised as soon as all members run. To go on without a member that is gone, run "
                        + "`toystore cluster upgrade --finish --without n3 --without n2`, or set the option UpgradeWithout in an application.",
                    report.Summary
                );
                Assert.False((await changes.ChangeAsync(ToNewest with { Without = ["n3"] })).Done);
                Assert.Equal(1, world[0].Agreement.Edition!.Topology.Level.Number);

                // Without most of those who decide nothing could be decided, on this or on anything later.
                var headless = await changes.ChangeAsync(ToNewest with { Without = ["n3", "n2"] });
                Assert.False(headless.Done);
                Assert.Contains("Start or upgrade one of n2, n3 first.", headless.Summary, StringComparison.Ordinal);
                members.Away.Clear();
                Assert.True((await changes.ChangeAsync(ToNewest with { Without = ["n3"] })).Done);
            }
        );

    [Fact]
    public void A_plan_raises_nothing() =>
        Run(
            async (world, changes, _) =>
            {
                var report = await changes.ChangeAsync(ToNewest with { PlanOnly = true });
                Assert.True(report.Done);
                Assert.Contains("no node can go back", report.Summary, StringComparison.Ordinal);
                Assert.Equal(1, world[0].Agreement.Edition!.Topology.Level.Number);
            }
        );

    [Theory]
    [InlineData(99, "knows levels up to")]
    [InlineData(null, "Give a level")]
    public void An_impossible_level_change_is_refused_with_the_reason(int? level, string reason) =>
        Run(
            async (_, changes, _) =>
            {
                var report = await changes.ChangeAsync(new ChangeOrder([new("level") { Level = level }]));
                Assert.False(report.Done);
                Assert.Contains(reason, report.Summary, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void The_level_cannot_be_lowered() =>
        Run(
            async (_, changes, _) =>
            {
                Assert.True((await changes.ChangeAsync(ToNewest)).Done);
                var report = await changes.ChangeAsync(ToFirst);
                Assert.False(report.Done);
                Assert.Contains("cannot go back", report.Summary, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void Finishing_an_upgrade_twice_does_not_offer_a_rollback() =>
        Run(
            async (world, changes, _) =>
            {
                Assert.True((await changes.ChangeAsync(ToNewest)).Done);
                var epoch = world[0].Agreement.Epoch;
                var again = await changes.ChangeAsync(ToNewest);
                Assert.True(again.Done);
                Assert.Equal($"The cluster is at level {ClusterLevel.Newest}.", again.Summary);
                Assert.Equal(epoch, world[0].Agreement.Epoch);
            }
        );

    [Theory] // votes that arrive, and whose answers do not
    [InlineData(true)]
    [InlineData(false)]
    public void An_interrupted_raise_is_decided_before_its_outcome_is_reported(bool arrives) =>
        Run(
            async (world, changes, _) =>
            {
                var isCut = true;
                foreach (var other in new[] { 1, 2 })
                {
                    world.Fabric[world[0].Id, world[other].Id].Rule = request =>
                        !isCut || !IsVote(request) ? Passage.Deliver
                        : other == 1 && arrives ? Passage.LoseReply
                        : Passage.LoseRequest;
                }

                var raising = changes.ChangeAsync(ToNewest).AsTask();
                await world.PassAsync(4900);
                isCut = false;
                var report = await raising;
                var level = world[0].Agreement.Edition!.Topology.Level.Number;
                Assert.True(report.Done == (level == 8), report.Summary);
                Assert.DoesNotContain("Do not start an older release", report.Summary, StringComparison.Ordinal);
                await world.PassAsync(1000);
                Assert.Null((await ConfirmAsync(world[1].Agreement)).Problem);
                await world.PassAsync(2000);
                Assert.All(world.Nodes, node => Assert.Equal(level, node.Agreement.Edition!.Topology.Level.Number));
            }
        );

    [Fact]
    public void A_repeated_cancel_is_not_answered_from_a_decision_before_a_later_raise() =>
        Run(
            async (world, changes, _) =>
            {
                // n1 has it decided that the cluster stays, and does not hear so.
                foreach (var other in new[] { 1, 2 })
                {
                    world.Fabric[world[0].Id, world[other].Id].Rule = request => IsVote(request) ? Passage.LoseReply : Passage.Deliver;
                }

                Assert.False((await changes.ChangeAsync(ToFirst)).Done);
                world.Cut(0, 1);
                world.Cut(0, 2);
                Assert.Null((await ConfirmAsync(world[1].Agreement)).Problem);

                // Then n2 has it decided that the cluster is raised, and does not hear so either.
                world.Fabric[world[1].Id, world[2].Id].Rule = request => IsVote(request) ? Passage.LoseReply : Passage.Deliver;
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1), world.Time);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                    world[1]
                        .Agreement.ChangeAtAnyLevelAsync(
                            "The raise.",
                            edition => new TopologyVerdict.Next(edition.Topology.RaisedTo(8)),
                            timeout.Token
                        )
                );
                world.Heal();
                Assert.Contains("The cluster is at level 8.", (await changes.ChangeAsync(ToFirst)).Summary, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void No_rollback_is_offered_without_a_majority() =>
        Run(
            async (world, changes, _) =>
            {
                world.Crash(1);
                world.Crash(2);
                foreach (var order in new[] { ToNewest, ToFirst })
                {
                    var report = await changes.ChangeAsync(order);
                    Assert.False(report.Done);
                    Assert.Contains("Do not start an older release", report.Summary, StringComparison.Ordinal);
                }

                await world.StartAsync(1);
                await world.StartAsync(2);
                await world.PassAsync(2000);
                var settled = await changes.ChangeAsync(ToFirst);
                Assert.True(settled.Done, settled.Summary);
                Assert.Contains("can still go back", settled.Summary, StringComparison.Ordinal);
                await world.PassAsync(2000);
                Assert.All(world.Nodes, node => Assert.Equal(1, node.Agreement.Edition!.Topology.Level.Number));
            }
        );

    [Fact]
    public void Nothing_but_the_level_changes_before_the_raise() =>
        Run(
            async (world, changes, _) =>
            {
                var weight = new ChangeOrder([new("weight", "n2") { Weight = 2 }]);
                var report = await changes.ChangeAsync(weight with { PlanOnly = true });
                Assert.False(report.Done);
                Assert.StartsWith(PendingRaise.Opening(1), report.Summary, StringComparison.Ordinal);
                Assert.StartsWith(PendingRaise.Opening(1), (await world.ChangeAsync(1, "A change.")).Problem, StringComparison.Ordinal);

                Assert.True((await changes.ChangeAsync(ToNewest)).Done);
                Assert.False((await changes.ChangeAsync(weight)).Done);
                await world.OpenLogAsync();
                Assert.True((await changes.ChangeAsync(weight)).Done);
            }
        );

    [Theory]
    [InlineData(3, 2, true)]
    [InlineData(3, 3, false)] // no entry is committed
    [InlineData(5, 3, false)] // the records of its slots are never stored
    public void A_member_is_left_out_only_if_the_others_can_open_the_log(int members, int w, bool canOpen)
    {
        var topology = Topology.Found(Clusters.Id, Clusters.Of(members), new Quorums(3, 2, w), []);
        Assert.Equal(canOpen, new FirstVoters(topology, ["n3"]).CanOpenWithout(["n3"]));
    }

    [Fact]
    public void Two_of_five_members_are_not_left_out_since_some_keys_would_have_one_owner()
    {
        var voters = new FirstVoters(Clusters.Topology(Clusters.Of(5)), ["n4", "n5"]);
        Assert.True(voters.CanOpenWithout(["n5"]));
        Assert.False(voters.CanOpenWithout(["n4", "n5"]));
    }

    [Fact]
    public void A_forced_topology_cannot_lower_the_level() =>
        Run(
            async (world, changes, _) =>
            {
                var old = world[0].Agreement.Newest!;
                var edition = world[0].Agreement.Edition!;
                Assert.True((await changes.ChangeAsync(ToNewest)).Done);
                Assert.Null(await world[0].Agreement.Acceptor.AnswerAsync(new Toystore.Core.Agreement.RegisterRequest.Force(old)));
                Assert.Equal((1, 8), (edition.Topology.Level.Number, world[0].Agreement.Edition!.Topology.Level.Number));
            }
        );

    // Decides on a later topology, which completes a raise that an acceptor still holds.
    private static Task<TopologyOutcome> ConfirmAsync(TopologyAgreement agreement) =>
        agreement.ChangeAtAnyLevelAsync(
            "A change.",
            edition =>
                edition.Tells(agreement.Self, "A change.") ? TopologyVerdict.Settled.Instance : new TopologyVerdict.Next(edition.Topology),
            CancellationToken.None
        );

    private static bool IsVote(PeerRequest request) =>
        request is PeerRequest.Register(var message)
        && Toystore.Core.Agreement.RegisterCodec.ReadRequest(message.Span) is Toystore.Core.Agreement.RegisterRequest.Accept;

    private static void Run(Func<AgreementWorld, ClusterChanges, StatedDisks, Task> scenario) => AgreementWorld.Run(3, async world =>
        {
            for (var i = 0; i < 3; i++)
            {
                await world.StartAsync(i, world.Setup with { LevelToFound = ClusterLevel.First });
            }

            await world.PassAsync(2000);
            var members = new StatedDisks(() => world[0].Agreement.Edition!.Topology);
            await scenario(
                world,
                new ClusterChanges(
                    world[0].Agreement,
                    new ClusterTopology(world[0].Agreement, world.Setup with { Self = world[0].Id }),
                    () => members,
                    0,
                    world.Time
                ),
                members
            );
        });
}
