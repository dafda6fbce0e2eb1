using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Queues;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Backup;

/// <summary>A work queue is restored as one thing, whatever clients do meanwhile, and wherever the restore is interrupted.</summary>
public sealed class QueueRestoreTests
{
    [Fact]
    public void A_queue_that_the_cluster_lacks_comes_back_as_it_was() =>
        BackupWorld.Run(async world =>
        {
            await EnqueueAsync(world, [.. Enumerable.Range(0, 1100).Select(static number => $"job{number}")]);
            var later = world.Cluster.Time.GetUtcNow().AddDays(1).ToUnixTimeMilliseconds();
            await AskAsync(
                world,
                "zrem queue:{q}:waiting job1 job2",
                $"zadd queue:{{q}}:leased {later} job1",
                "zadd queue:{q}:dead 5.25 job2"
            );
            await AskAsync(world, $"zadd queue:{{q}}:completed {later} done", $"pexpireat queue:{{q}}:completed {later}");
            await AskAsync(
                world,
                "hset queue:{q}:receipt:control paused 1",
                "hset queue:{q}:recurring daily 7",
                "rpush queue:{q}:signal 1"
            );
            var backup = await world.BackUpAsync();
            var held = await world.HeldAsync();
            await world.DeleteAllAsync();
            Assert.Equal([new(Restored.Added, 9)], (await world.RestoreAsync(backup)).Counts);
            Assert.Equal(held, await world.HeldAsync());
        });

    [Theory]
    [InlineData("Missing")]
    [InlineData("Replace")]
    [InlineData("Exact")]
    [InlineData("Beside")]
    public void No_mode_writes_anything_if_the_cluster_has_the_queue_too(string mode) =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(20);
            await EnqueueAsync(world, "old");
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            await AskAsync(world, "zadd queue:{q}:completed 1 old");
            var held = await world.HeldAsync();
            var refusal = await Assert.ThrowsAsync<BackupException>(() => world.RestoreAsync(backup, Enum.Parse<RestoreMode>(mode)));
            Assert.Contains("--queues merge", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(held, await world.HeldAsync());
            Assert.DoesNotContain(world.Place.Files.Keys, static name => name.Contains(Archive.Restores, StringComparison.Ordinal));
        });

    [Theory]
    [InlineData(null)]
    [InlineData("Replace")]
    public void Jobs_that_are_enqueued_during_a_restore_stay_beside_those_of_the_backup_although_it_is_interrupted(string? fate) =>
        BackupWorld.Run(async world =>
        {
            await world.PutAsync("order", "v");
            string[] old = [.. Enumerable.Range(0, 450).Select(static number => $"old{number}")];
            await EnqueueAsync(world, old);
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            if (fate is not null)
            {
                await EnqueueAsync(world, "replaced");
            }

            var state = await world.BeginRestoreAsync(backup, queues: fate is null ? null : Enum.Parse<QueueFate>(fate));
            var added = new List<string>();
            var merges = 0;
            var watched = new WatchedCluster(world.Node, async asked =>
            {
                if (asked is RestoreBatch { Entries.Count: > 0 } or RestoreBatch { Queue.Step: QueueStep.Merge })
                {
                    added.Add($"new{added.Count}");
                    await EnqueueAsync(world, added[^1]);
                }

                if (asked is RestoreBatch { Queue.Step: QueueStep.Merge })
                {
                    Assert.Equal("v", await world.Cluster.ReadAsync(0, "order"));
                    await (++merges == 2 ? throw new BackupException("killed") : Task.CompletedTask);
                }
            });
            await Assert.ThrowsAsync<BackupException>(RunAsync);
            state = (await RestoreRun.UnfinishedAsync(world.Archive, state.Cluster, default))!;
            await RunAsync();
            await AssertJobsAsync(world, [.. old, .. added]);

            Task RunAsync() => new RestoreRun(new(watched, default, world.Cluster.Time), world.Archive, backup, state).RunAsync(default);
        });

    [Fact]
    public void A_prefix_takes_all_of_a_queue_or_none_and_can_rename_it() =>
        BackupWorld.Run(async world =>
        {
            await EnqueueAsync(world, "job");
            var backup = await world.BackUpAsync();
            var partial = await world.BackUpAsync("queue:{q}:w");
            await world.DeleteAllAsync();
            foreach (var (from, prefix) in ((BackupManifest, string)[])[(backup, "queue:{q}:jobs"), (partial, "")])
            {
                var refusal = await Assert.ThrowsAsync<BackupException>(() => world.RestoreAsync(from, prefix: prefix));
                Assert.Contains("--prefix 'queue:{q}:'", refusal.Message, StringComparison.Ordinal);
            }

            Assert.Empty(await world.HeldAsync());
            await world.RestoreAsync(backup, prefix: "queue:{q}:", to: "old/");
            var renamed = await world.BackUpAsync();
            await world.RestoreAsync(renamed, prefix: "old/", to: "queue:{q}:");
            await AssertJobsAsync(world, "job");
            await Assert.ThrowsAsync<BackupException>(() => world.RestoreAsync(renamed, prefix: "old/", to: "queue:{q}:"));
        });

    [Theory]
    [InlineData(null)]
    [InlineData("Skip", "job")]
    public void An_exact_restore_deletes_all_of_a_newer_queue_or_none(string? fate, params string[] left) =>
        BackupWorld.Run(async world =>
        {
            var backup = await world.BackUpAsync();
            await EnqueueAsync(world, "job");
            var state = await world.BeginRestoreAsync(backup, RestoreMode.Exact, queues: fate is null ? null : Enum.Parse<QueueFate>(fate));
            await AskAsync(world, "zadd queue:{q}:waiting 2 job"); // newer than the restore, unlike its payload
            await new RestoreRun(world.Patient, world.Archive, backup, state).RunAsync(default);
            await AssertJobsAsync(world, left);
        });

    [Fact]
    public void A_job_that_is_in_no_sorted_set_becomes_due() =>
        BackupWorld.Run(async world =>
        {
            await EnqueueAsync(world, "job");
            await AskAsync(world, "del queue:{q}:waiting");
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            await world.RestoreAsync(backup);
            await AssertJobsAsync(world, "job");
        });

    [Fact]
    public void The_keys_of_another_program_under_the_names_of_a_queue_are_restored_unchanged() =>
        BackupWorld.Run(async world =>
        {
            await AskAsync(world, "rpush queue:{q}:jobs a", "set queue:{q}:completed 5", "zadd queue:{q}:dead 1 a 1 b");
            var backup = await world.BackUpAsync();
            var held = await world.HeldAsync();
            await AskAsync(world, "del queue:{q}:dead");
            await world.RestoreAsync(backup, RestoreMode.Exact);
            Assert.Equal(held, await world.HeldAsync());
        });

    [Fact]
    public void A_queue_in_a_damaged_slot_replaces_nothing() =>
        BackupWorld.Run(async world =>
        {
            await EnqueueAsync(world, [.. Enumerable.Range(0, 1100).Select(static number => $"job{number}")]);
            await world.BackUpAsync();
            var packs = world.Place.Files.Keys.ToList();
            await AskAsync(world, "hset queue:{q}:types a b");
            var backup = await world.BackUpAsync();
            var note = backup.Rows[Slot.Of("q"u8).Index / BackupRow.SlotCount];
            var row = await world.Archive.RowAsync(note, default);
            world.Place.Files.Remove(
                packs.First(name => row.Chunks.Any(chunk => name.EndsWith(chunk.Pack.Name, StringComparison.Ordinal)))
            );
            await world.DeleteAllAsync();
            await EnqueueAsync(world, "new");
            var state = await world.BeginRestoreAsync(backup, queues: QueueFate.Replace);
            await new RestoreRun(world.Patient, world.Archive, backup, state) { SkipsDamage = true }.RunAsync(default);
            Assert.Equal([new(Restored.Refused, 1)], state.Counts);
            await AssertJobsAsync(world, "new");
        });

    [Fact]
    public void A_node_refuses_a_single_key_of_a_queue() =>
        BackupWorld.Run(async world =>
        {
            var part = new CollectionPart(CollectionType.Hash, null, [CollectionElement.Field("job", "payload")], true, true);
            var batch = new RestoreBatch(Guid.AllBitsSet, default, RestoreMode.Exact, false)
            {
                Entries = [new("queue:{q}:jobs", [], part), new("queue:{q}:waiting", [])],
            };
            var answer = await world.Node.RestoreAsync(batch, default);
            Assert.Equal([(byte)Restored.Refused, (byte)Restored.Refused], answer.Outcomes);
        });

    private static async Task EnqueueAsync(BackupWorld world, params string[] ids) =>
        await world.Cluster.ExecAsync(
            0,
            $"hset queue:{{q}}:jobs {string.Join(' ', ids.Select(static id => $"{id} payload"))}",
            $"hset queue:{{q}}:states {string.Join(' ', ids.Select(static id => $"{id} {{}}"))}",
            $"zadd queue:{{q}}:waiting {string.Join(' ', ids.Select(static id => $"1 {id}"))}"
        );

    private static async Task AskAsync(BackupWorld world, params string[] requests) => await world.Cluster.ExecAsync(0, requests);

    private static async Task AssertJobsAsync(BackupWorld world, params string[] ids)
    {
        foreach (var part in (string[])["jobs", "states", "waiting"])
        {
            var page = await world.Store.GetElementsAsync($"queue:{{q}}:{part}", new() { Limit = 1000 }) as ElementReadOutcome.Page;
            Assert.Equal(
                ids.Order(),
                (page?.Elements ?? []).Select(static each => System.Text.Encoding.UTF8.GetString(each.Name.Span)).Order()
            );
        }
    }
}
