using Toystore.Node.Backup;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Backup;

/// <summary>A backup has the keys of a slot as they were at one moment, whatever jobs do to them while it reads.</summary>
public sealed class SnapshotTests
{
    [Theory]
    [InlineData(1, 5, false)]
    [InlineData(3, 5, false)]
    [InlineData(5, 5, true)]
    [InlineData(3, 3000, false)] // several pages, and an image that is sorted on another thread
    public void Items_that_move_during_a_backup_are_in_it_once(int members, int items, bool isBorrowed) =>
        BackupWorld.Run(
            async world =>
            {
                await FillAsync(world, items);
                if (isBorrowed)
                {
                    await world.Cluster.ExecAsync(0, "incr {t}moves", "del other");
                }

                var before = await world.HeldAsync();
                var backup = await BackUpAsync(world, () => MoveAsync(world, 0));
                Assert.Empty(DoubtsOf(backup));
                Assert.Equal(before, await BackupWorld.LinesAsync(world.Archive, backup));
                Assert.NotEqual(before, await world.HeldAsync());
            },
            members
        );

    [Fact]
    public void Keys_that_come_and_go_during_a_backup_are_as_they_were_before() =>
        BackupWorld.Run(
            async world =>
            {
                await FillAsync(world, 5);
                var before = await world.HeldAsync();
                var renames = 0;
                var backup = await BackUpAsync(world, () =>
                    world.Cluster.ExecAsync(0, $"rename {{t}}{(renames == 0 ? "a" : renames)} {{t}}{++renames}", "del {t}moves")
                );
                Assert.Equal(before, await BackupWorld.LinesAsync(world.Archive, backup));
            },
            members: 3
        );

    [Fact]
    public void A_slot_that_the_hub_borrows_every_few_seconds_is_backed_up_whole() =>
        BackupWorld.Run(
            async world =>
            {
                await FillAsync(world, 5);
                var backup = await BackUpAsync(world, async () =>
                {
                    await MoveAsync(world, 0);
                    await world.Cluster.ExecAsync(0, "incr {t}moves", "del other");
                    await world.Cluster.PassAsync(1200);
                });
                Assert.Empty(DoubtsOf(backup));
            },
            members: 5
        );

    [Fact]
    public void A_slot_is_read_again_if_its_leader_dies() =>
        BackupWorld.Run(
            async world =>
            {
                var tag = world.Cluster.KeyWhere(static owners => owners[0] == 1);
                await world.Cluster.AskAsync(0, $"rpush {{{tag}}}a {ThreeOwners.Members(20)}");
                await world.Cluster.AskAsync(0, $"rpush {{{tag}}}b x");
                var reads = 0;
                var backup = await BackUpAsync(world, async () =>
                {
                    if (++reads == 2)
                    {
                        world.Cluster.Crash(1);
                    }

                    await world.Cluster.AskAsync(0, $"lmove {{{tag}}}a {{{tag}}}b left left");
                });
                var items = (await BackupWorld.LinesAsync(world.Archive, backup)).SelectMany(static line => line.Split(' ')[1..]).ToList();
                Assert.Empty(DoubtsOf(backup));
                Assert.Equal(21, items.Count);
                Assert.Distinct(items);
            },
            members: 3
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slot_without_a_snapshot_is_complete_only_if_it_stands_still(bool isBusy) =>
        BackupWorld.Run(
            async world =>
            {
                await FillAsync(world, 50);
                await world.Cluster.PassAsync(200);
                RefuseVotes(world.Cluster);
                var backup = await BackUpAsync(world, () => isBusy ? PushDespiteRefusalsAsync(world.Cluster) : Task.CompletedTask);
                Assert.Equal(isBusy ? 1 : 0, DoubtsOf(backup).Count(static doubt => doubt.Contains("snapshot", StringComparison.Ordinal)));
            },
            members: 3
        );

    private static void RefuseVotes(Worlds.TestCluster cluster)
    {
        foreach (var (from, to) in ((int, int)[])[(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)])
        {
            cluster.Link(from, to).Rule = static request =>
                request is Toystore.Node.Peers.Messages.PeerRequest.Votes ? Worlds.Passage.Refuse : Worlds.Passage.Deliver;
        }
    }

    private static async Task PushDespiteRefusalsAsync(Worlds.TestCluster cluster)
    {
        cluster.Heal();
        await cluster.AskAsync(0, "rpush {t}b y");
        RefuseVotes(cluster);
    }

    private static IEnumerable<string> DoubtsOf(BackupManifest backup) =>
        backup.Rows.SelectMany(static row => row.Doubts).Select(static doubt => doubt.Reason);

    private static async Task FillAsync(BackupWorld world, int items)
    {
        await world.Cluster.AskAsync(0, $"rpush {{t}}a {ThreeOwners.Members(items)}");
        await world.Cluster.ExecAsync(0, "rpush {t}b x", "incr {t}moves");
    }

    private static async Task MoveAsync(BackupWorld world, int node) =>
        Assert.StartsWith(
            "[",
            await world.Cluster.ExecAsync(node, "lmove {t}a {t}b right left", "incr {t}moves"),
            StringComparison.Ordinal
        );

    // Runs `change` before each read of a snapshot.
    private static async Task<BackupManifest> BackUpAsync(BackupWorld world, Func<Task> change)
    {
        var watched = new WatchedCluster(world.Node, asked =>
            asked is SlotQuery { Detail: SlotDetail.Values, Slots.Length: > 0 } or PartQuery ? change() : Task.CompletedTask
        );
        var patient = new RetryingCluster(watched, TimeSpan.FromSeconds(3), world.Cluster.Time);
        return await (await BackupRun.BeginAsync(patient, world.Archive, "", isFull: true, default)).FinishAsync(default);
    }
}
