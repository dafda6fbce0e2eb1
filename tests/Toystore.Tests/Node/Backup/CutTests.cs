using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Backup;

/// <summary>A backup is one moment of the whole cluster (docs/protocols/backup.md).</summary>
public sealed class CutTests
{
    [Theory]
    [InlineData(1, 5)]
    [InlineData(3, 5)]
    [InlineData(5, 3000)] // element records, and several pages
    public void A_backup_has_the_writes_before_it_and_none_of_those_during_it(int members, int items) =>
        BackupWorld.RunSettled(members, async world =>
        {
            await world.Cluster.ExecAsync(0, $"rpush from {ThreeOwners.Members(items)}", "rpush to x", "set moves 0");
            var backup = await BackUpAsync(world, () => world.Cluster.ExecAsync(0, "lmove from to right left", "incr moves"));
            var lines = await BackupWorld.LinesAsync(world.Archive, backup);
            Assert.Empty(DoubtsOf(backup));
            Assert.Equal([items, 0, 1], lines.Select(static line => line.Count(static letter => letter == ' ')));
            Assert.Equal("moves=0", lines[1]);
            Assert.NotEqual(lines, await world.HeldAsync());
        });

    [Fact]
    public void Keys_that_come_and_go_during_a_backup_are_as_they_were_before() => BackupWorld.RunSettled(3, static async world =>
        {
            await world.Cluster.ExecAsync(0, "rpush list0 a b", "incr moves");
            var before = await world.HeldAsync();
            var renames = 0;
            var backup = await BackUpAsync(world, () => world.Cluster.ExecAsync(0, $"rename list{renames} list{++renames}", "del moves"));
            Assert.Equal(before, await BackupWorld.LinesAsync(world.Archive, backup));
        });

    [Fact]
    public void Values_are_read_only_from_a_cut() =>
        BackupWorld.Run(static async world =>
        {
            var query = new SlotQuery([0], SlotDetail.Values, [], null);
            Assert.False(
                (await Assert.ThrowsAsync<BackupException>(() => world.Node.ReadSlotsAsync(query, CancellationToken.None))).IsTransient
            );
        });

    [Fact]
    public void Members_that_take_their_snapshots_at_different_times_show_the_same_transactions() =>
        BackupWorld.RunSettled(5, static async world =>
        {
            var cluster = world.Cluster;
            for (var member = 1; member < 5; member++)
            {
                var delay = TimeSpan.FromMilliseconds(400 * member);
                cluster.Link(0, member).DelayOf = request => request is PeerRequest.OfCut ? delay : TimeSpan.Zero;
            }

            var backingUp = world.BackUpAsync();
            while (!backingUp.IsCompleted)
            {
                await OrderAsync(world);
                await cluster.PassAsync(50);
            }

            await AssertOneMomentAsync(world, await backingUp);
        });

    // The second owner takes its snapshot late, so it would have a write that follows one which the leader holds back.
    [Theory]
    [InlineData(500, "")]
    [InlineData(1900, "logged=1 quorum=1")] // the write cannot wait for so long, and the backup takes another cut
    public void A_quorum_write_is_in_a_backup_only_with_the_writes_that_ended_before_it(int delay, string lines) =>
        BackupWorld.RunSettled(3, async world =>
        {
            var cluster = world.Cluster;
            var isLate = false;
            cluster.Link(0, 1).DelayOf = request =>
            {
                var isFirst = !isLate && request is PeerRequest.OfCut { Step: CutStep.TakeCopies };
                isLate |= isFirst;
                return TimeSpan.FromMilliseconds(isFirst ? delay : 0);
            };
            var backingUp = world.BackUpAsync();
            while (!isLate && !backingUp.IsCompleted)
            {
                await cluster.PassAsync(1);
            }

            Assert.Equal("OK", await cluster.AskAsync(2, "set logged 1"));
            await cluster.PutAsync(2, "quorum", "1", w: 2);
            Assert.Equal(lines, string.Join(' ', await BackupWorld.LinesAsync(world.Archive, await backingUp)));
        });

    [Fact]
    public void A_quorum_write_does_not_bring_half_of_a_later_transaction_to_the_copies() => BackupWorld.RunSettled(3, static async world =>
        {
            var cluster = world.Cluster;
            Assert.IsType<Reply.Bulk>(await cluster.RunAtLeaderAsync(RecordCommands.Pause(7)));
            await cluster.ExecAsync(0, "set lww:a 1", "set b 1");
            var write = cluster.PutAsync(1, "lww:a", "2", w: 2);
            await cluster.PassAsync(500);
            Assert.Empty((await cluster.CopyAsync(1, "lww:a")).Siblings.ToArray());
            Assert.Equal(Reply.Ok, await cluster.RunAtLeaderAsync(RecordCommands.Resume(7)));
            await write;
        });

    [Fact]
    public void Writes_go_on_while_many_records_wait_for_a_pause() => BackupWorld.RunSettled(3, static async world =>
        {
            var cluster = world.Cluster;
            await cluster.RunAtLeaderAsync(RecordCommands.Pause(7));
            await Task.WhenAll(Enumerable.Range(0, 20).Select(key => cluster.AskAsync(0, $"setrange large{key} 1000000 x")));
            await cluster.PassAsync(1500);
            Assert.InRange((await cluster.TimeAsync(() => cluster.AskAsync(1, "incr n"))).Milliseconds, 0, 100);
            Assert.Equal(Reply.Ok, await cluster.RunAtLeaderAsync(RecordCommands.Resume(7)));
        });

    [Fact]
    public void A_region_that_does_not_vote_backs_up_large_collections() =>
        LogWorld.Run(ClusterShape.Of(new RegionPlan()), static async cluster =>
        {
            await cluster.AskAsync(0, $"sadd large {ThreeOwners.Members(600)}");
            var patient = new RetryingCluster(cluster.Nodes[cluster.NodesIn("west")[0]].Engine.Backup, TimeSpan.Zero, cluster.Time);
            var cut = (await RunCut.TakeAsync(patient, default)).Cut;
            var page = await patient.AskAsync(
                its => its.ReadPartAsync(new PartQuery("large"u8.ToArray(), null) { Cut = cut }, default),
                default
            );
            Assert.Null(page.Doubt);
            Assert.Equal(600, Assert.Single(page.Entries).Part!.Elements.Count);
        });

    [Fact]
    public void A_leader_that_takes_over_between_two_snapshots_ends_the_cut() => BackupWorld.RunSettled(5, static async world =>
        {
            var cluster = world.Cluster;
            var isDelayed = false;
            cluster.Link(1, 4).DelayOf = request =>
            {
                var isFirst = !isDelayed && request is PeerRequest.OfCut { Step: CutStep.TakeCopies };
                isDelayed |= isFirst;
                return TimeSpan.FromMilliseconds(isFirst ? 1900 : 0);
            };
            await OrderAsync(world);
            var patient = new RetryingCluster(cluster.Nodes[1].Engine.Backup, TimeSpan.FromSeconds(30), cluster.Time);
            var backingUp = (await BackupRun.BeginAsync(patient, world.Archive, "", isFull: true, default)).FinishAsync(default);
            while (!isDelayed)
            {
                await cluster.PassAsync(1);
            }

            cluster.Crash(0);
            await OrderAsync(world, node: 2);
            await cluster.AskAsync(2, "dbsize"); // has all written behind
            await AssertOneMomentAsync(world, await backingUp);
        });

    [Fact]
    public void A_backup_whose_owners_restart_takes_another_cut() => BackupWorld.RunSettled(3, static async world =>
        {
            await OrderAsync(world);
            var reads = 0;
            var backup = await BackUpAsync(world, async () =>
            {
                if (++reads == 60)
                {
                    foreach (var node in (int[])[1, 2])
                    {
                        await world.Cluster.StopAsync(node);
                        await world.Cluster.StartAsync(node);
                        await world.Cluster.PassAsync(5000);
                    }

                    await OrderAsync(world);
                }
            });
            Assert.Equal("2", await AssertOneMomentAsync(world, backup));
        });

    [Fact]
    public void A_resumed_backup_is_the_moment_of_its_resumption() => BackupWorld.RunSettled(3, static async world =>
        {
            await OrderAsync(world);
            var reads = 0;
            await Assert.ThrowsAsync<BackupException>(() =>
                BackUpAsync(world, () => ++reads < 60 ? Task.CompletedTask : throw new BackupException("The run is interrupted."))
            );
            await OrderAsync(world);
            var run = await BackupRun.ResumeAsync(world.Patient, world.Archive, "", default);
            Assert.InRange(run!.Progress.Slots, 1, Slot.Count - 1);
            Assert.Equal("2", await AssertOneMomentAsync(world, await run.FinishAsync(default)));
        });

    [Fact]
    public void A_backup_without_the_log_says_that_it_may_lack_writes() => BackupWorld.RunSettled(3, static async world =>
        {
            await OrderAsync(world);
            world.Cluster.Refuse(static (request, _) => request is PeerRequest.ToVoter or PeerRequest.RunBatch or PeerRequest.ToOwner);
            var cut = new BackupCut(7, ["n1", "n2", "n3"]);
            await AskAllAsync(new PeerRequest.OfCut(cut.Id, CutStep.TakeHints, default));
            await AskAllAsync(new PeerRequest.OfCut(cut.Id, CutStep.TakeCopies, Positions: default));
            var query = new SlotQuery([Slot.Of("order0").Index], SlotDetail.Values, [], null) { Cut = cut };
            var state = Assert.Single((await world.Node.ReadSlotsAsync(query, default)).Slots);
            Assert.Contains("leader", state.Doubt, StringComparison.Ordinal);

            async Task AskAllAsync(PeerRequest request)
            {
                foreach (var (index, node) in world.Cluster.Nodes.Index())
                {
                    var caller = world.Cluster.Nodes[(index + 1) % 3].Engine;
                    var deadline = Toystore.Node.Runtime.Deadline.After(TimeSpan.FromSeconds(1), world.Cluster.Time);
                    Assert.IsType<PeerReply.Here>(await caller.Peers.CallAsync(node.Id, caller.Snapshot.Epoch, request, deadline, default));
                }
            }
        });

    [Fact]
    public void A_restore_keeps_a_key_that_only_the_log_has_and_its_own_writes_are_read_at_once() =>
        BackupWorld.RunSettled(3, static async world =>
        {
            await world.Cluster.ExecAsync(0, "set kept old", "set lost old", "rpush list a b");
            var backup = await world.BackUpAsync();
            await world.Cluster.ExecAsync(0, "set kept new", "del lost list");
            await world.RestoreAsync(backup);
            Assert.Equal("new", await world.Cluster.ReadAsync(1, "kept"));
            Assert.Equal("old", await world.Cluster.ReadAsync(1, "lost"));
            Assert.Equal("2", await world.Cluster.AskAsync(1, "llen list"));
        });

    private static IEnumerable<string> DoubtsOf(BackupManifest backup) =>
        backup.Rows.SelectMany(static row => row.Doubts).Select(static doubt => doubt.Reason);

    // Counts up in many slots at once.
    private static async Task OrderAsync(BackupWorld world, int node = 0) =>
        Assert.StartsWith(
            "[",
            await world.Cluster.ExecAsync(node, [.. Enumerable.Range(0, 40).Select(static key => $"incr order{key}")]),
            StringComparison.Ordinal
        );

    // Returns the number of orders.
    private static async Task<string> AssertOneMomentAsync(BackupWorld world, BackupManifest backup)
    {
        var lines = await BackupWorld.LinesAsync(world.Archive, backup);
        Assert.Empty(DoubtsOf(backup));
        Assert.Equal(40, lines.Count);
        return Assert.Single(lines.Select(static line => line.Split('=')[1]).Distinct());
    }

    // Runs `change` before each read.
    private static async Task<BackupManifest> BackUpAsync(BackupWorld world, Func<Task> change)
    {
        var watched = new WatchedCluster(world.Node, asked =>
            asked is SlotQuery { Detail: SlotDetail.Values } or PartQuery ? change() : Task.CompletedTask
        );
        var patient = new RetryingCluster(watched, TimeSpan.FromSeconds(3), world.Cluster.Time);
        return await (await BackupRun.BeginAsync(patient, world.Archive, "", isFull: true, default)).FinishAsync(default);
    }
}
