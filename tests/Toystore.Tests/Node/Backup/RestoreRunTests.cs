using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Backup;

/// <summary>What a restore makes of the keys that are there, and how it goes on after an interruption.</summary>
public sealed class RestoreRunTests
{
    [Fact]
    public void Every_kind_of_key_comes_back_as_it_was() =>
        BackupWorld.Run(
            async world =>
            {
                var later = world.Cluster.Time.GetUtcNow().AddDays(1);
                await world.Store.PutAsync(
                    Key.From(new byte[] { 0, 255 }),
                    new Value(new byte[] { 255, 0 }, "text/x", later) { ContentEncoding = "gzip" }
                );
                await world.PutAsync("empty", "");
                await world.PutAsync("large", new string('x', 5 << 20));
                await world.Cluster.PutAsync(0, "both", "one");
                await world.Cluster.PutAsync(1, "both", "two");
                var unseeing = TestCluster.ContextOf(await world.Store.GetAsync("hidden"));
                await world.PutAsync("hidden", "value");
                await world.Store.DeleteAsync("hidden", new WriteOptions { Context = unseeing });
                foreach (var type in Enum.GetValues<CollectionType>().Except([CollectionType.Stream]))
                {
                    await world.AddAsync($"small {type}", type, 3, later);
                    await world.AddAsync($"large {type}", type, 1100);
                }

                var backup = await world.BackUpAsync();
                var held = await world.HeldAsync();
                Assert.Superset(new HashSet<string>(["both=one|two", "hidden=value|deleted", "empty="]), held.ToHashSet());
                await world.DeleteAllAsync();
                Assert.Empty(await world.HeldAsync());
                Assert.Equal([new(Restored.Added, 13)], (await world.RestoreAsync(backup)).Counts);
                Assert.Equal(held, await world.HeldAsync());
            },
            members: 3
        );

    [Theory]
    [InlineData("Missing", "changed=new deleted=old came=new same=old typed=Set_m0::0", "Added=1 Same=1 Kept=2")]
    [InlineData("Replace", "changed=old deleted=old came=new same=old typed=old", "Added=1 Replaced=2 Same=1")]
    [InlineData("Exact", "changed=old deleted=old same=old typed=old", "Added=1 Replaced=2 Deleted=1 Same=1")]
    [InlineData("Beside", "changed=new|old deleted=old came=new same=old typed=Set_m0::0", "Added=1 Beside=1 Same=1 Refused=1")]
    public void Each_mode_does_what_the_table_says_and_a_dry_run_counts_the_same(string mode, string held, string counts) =>
        BackupWorld.Run(async world =>
        {
            foreach (var key in (string[])["changed", "deleted", "same", "typed"])
            {
                await world.PutAsync(key, "old");
            }

            var backup = await world.BackUpAsync();
            await world.PutAsync("changed", "new");
            await world.PutAsync("came", "new");
            await world.Store.DeleteAsync("deleted");
            await world.Store.AddElementsAsync("typed", CollectionType.Set, [CollectionElement.Member("m0")], new() { Replaces = true });
            var before = await world.HeldAsync();
            var dry = await world.BeginRestoreAsync(backup, Enum.Parse<RestoreMode>(mode));
            await new RestoreRun(world.Patient, world.Archive, backup, dry) { IsDryRun = true }.RunAsync(default);
            Assert.Equal(before, await world.HeldAsync());

            var state = await world.RestoreAsync(backup, Enum.Parse<RestoreMode>(mode));
            Assert.Equal(held.Split(' ').Select(static line => line.Replace('_', ' ')).Order(), await world.HeldAsync());
            Assert.All([dry, state], its =>
                Assert.Equal(
                    counts,
                    string.Join(' ', its.Counts.OrderBy(static count => count.Key).Select(static count => $"{count.Key}={count.Value}"))
                )
            );
        });

    [Theory]
    [InlineData("Missing", true)]
    [InlineData("Missing", false)]
    [InlineData("Replace", false)]
    [InlineData("Exact", false)]
    public void A_client_that_only_increments_its_fencing_counter_draws_higher_tokens_after_a_restore(string mode, bool isLost) =>
        BackupWorld.Run(async world =>
        {
            await world.Cluster.AskAsync(0, "incr lock:{7}");
            await world.Cluster.AskAsync(0, "set lock:{8} 1 ex 1000"); // no counter, since it expires
            var backup = await world.BackUpAsync();
            await world.Cluster.AskAsync(0, "incrby lock:{7} 1000");
            await world.Cluster.AskAsync(0, "incr lock:{9}");
            await (isLost ? world.DeleteAllAsync() : Task.CompletedTask);
            await world.RestoreAsync(backup, Enum.Parse<RestoreMode>(mode));
            Assert.InRange(long.Parse(await world.Cluster.AskAsync(0, "incr lock:{7}"), provider: null), 1002, long.MaxValue);
            Assert.Equal("1", await world.Cluster.ReadAsync(0, "lock:{8}"));
            Assert.Equal(isLost ? "1" : "2", await world.Cluster.AskAsync(0, "incr lock:{9}"));
        });

    [Fact]
    public void A_replaced_collection_loses_the_elements_that_came_since() =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("small", CollectionType.Hash, 2);
            await world.AddAsync("large", CollectionType.List, 2100);
            var backup = await world.BackUpAsync();
            var held = await world.HeldAsync();
            await world.AddAsync("small", CollectionType.Hash, 5, world.Cluster.Time.GetUtcNow().AddDays(1));
            await world.AddAsync("large", CollectionType.List, 5);
            Assert.Equal([new(Restored.Kept, 2)], (await world.RestoreAsync(backup)).Counts);
            Assert.Equal([new(Restored.Replaced, 2)], (await world.RestoreAsync(backup, RestoreMode.Replace)).Counts);
            Assert.Equal(held, await world.HeldAsync());
        });

    [Theory]
    [Slow]
    [InlineData("Missing")]
    [InlineData("Replace")]
    [InlineData("Beside")]
    public void An_unchanged_collection_of_any_type_and_size_is_the_same_in_a_dry_run_and_in_a_restore(string mode) =>
        BackupWorld.Run(async world =>
        {
            foreach (var type in Enum.GetValues<CollectionType>().Except([CollectionType.Stream]))
            {
                await world.AddAsync($"{{slot}}small {type}", type, 3, world.Cluster.Time.GetUtcNow().AddDays(1));
                await world.AddAsync($"{{slot}}large {type}", type, 1100);
            }

            await world.Cluster.AskAsync(0, "xadd stream 1-1 field value");
            await world.Cluster.AskAsync(0, "xgroup create stream group 0");
            await world.Cluster.AskAsync(0, "xclaim stream group ada 0 1-1 force justid");
            var backup = await world.BackUpAsync();
            var dry = await world.BeginRestoreAsync(backup, Enum.Parse<RestoreMode>(mode));
            await new RestoreRun(world.Patient, world.Archive, backup, dry) { IsDryRun = true }.RunAsync(default);
            Assert.Equal([new(Restored.Same, 9)], dry.Counts);
            Assert.Equal([new(Restored.Same, 9)], (await world.RestoreAsync(backup, Enum.Parse<RestoreMode>(mode))).Counts);
        });

    [Theory]
    [Slow]
    [InlineData(3)]
    [InlineData(1100)]
    public void A_collection_with_any_one_difference_is_replaced(int count) =>
        BackupWorld.Run(async world =>
        {
            (string Key, CollectionType Type, string Command)[] changes =
            [
                ("value", CollectionType.Hash, "hset value f2 other"),
                ("score", CollectionType.SortedSet, $"zadd score 9999 m{count - 1}"),
                ("longer", CollectionType.List, "rpush longer item"),
                ("shorter", CollectionType.List, "rpop shorter"),
                ("member", CollectionType.Set, "srem member m2"),
                ("expiry", CollectionType.Set, "expire expiry 1000"),
            ];
            foreach (var (key, type, _) in changes)
            {
                await world.AddAsync(key, type, count);
            }

            var backup = await world.BackUpAsync();
            var held = await world.HeldAsync();
            foreach (var (_, _, command) in changes)
            {
                await world.Cluster.AskAsync(0, command);
            }

            Assert.Equal([new(Restored.Replaced, 6)], (await world.RestoreAsync(backup, RestoreMode.Replace)).Counts);
            Assert.Equal(held, await world.HeldAsync());
            Assert.Equal([new(Restored.Same, 6)], (await world.RestoreAsync(backup, RestoreMode.Replace)).Counts);
        });

    [Theory]
    [InlineData(false, 1)] // the user may not back up, and is not asked again
    [InlineData(true, 2)]
    public void A_large_collection_that_cannot_be_read_is_replaced(bool isTransient, int reads) =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("one", CollectionType.Set, 1100);
            await world.AddAsync("two", CollectionType.Set, 1100);
            var backup = await world.BackUpAsync();
            var failures = 0;
            var watched = new WatchedCluster(world.Node, asked =>
                asked is PartQuery ? throw new BackupException($"failure {++failures}") { IsTransient = isTransient } : Task.CompletedTask
            );
            var state = await world.BeginRestoreAsync(backup, RestoreMode.Replace);
            await new RestoreRun(new(watched, default, world.Cluster.Time), world.Archive, backup, state).RunAsync(default);
            Assert.Equal([new(Restored.Replaced, 2)], state.Counts);
            Assert.Equal(reads, failures);
        });

    [Fact]
    public void A_prefix_bounds_what_is_written_and_deleted_and_can_be_exchanged() =>
        BackupWorld.Run(async world =>
        {
            await world.PutAsync("a/1", "old");
            await world.PutAsync("b/1", "old");
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            await world.PutAsync("a/2", "new");
            await world.PutAsync("b/2", "new");
            await world.RestoreAsync(backup, RestoreMode.Exact, "a/");
            await world.RestoreAsync(backup, prefix: "b/", to: "copy/");
            Assert.Equal(["a/1=old", "b/2=new", "copy/1=old"], await world.HeldAsync());
            Assert.Equal([new(Restored.Refused, 1)], (await world.RestoreAsync(backup, prefix: "a/1", to: "")).Counts);
        });

    [Fact]
    public void Expired_keys_are_counted_or_given_a_new_expiry() =>
        BackupWorld.Run(async world =>
        {
            var soon = world.Cluster.Time.GetUtcNow().AddSeconds(5);
            await world.PutAsync("string", "v", soon);
            await world.AddAsync("set", CollectionType.Set, 1, soon);
            var backup = await world.BackUpAsync();
            await world.Cluster.PassAsync(6000);
            Assert.Equal([new(Restored.Expired, 2)], (await world.RestoreAsync(backup)).Counts);
            Assert.Empty(await world.HeldAsync());
            Assert.Equal([new(Restored.Added, 2)], (await world.RestoreAsync(backup, expired: TimeSpan.FromHours(1))).Counts);
            var expiry = Assert.IsType<ElementReadOutcome.Page>(await world.Store.GetElementsAsync("set")).ExpiresAt!.Value;
            Assert.InRange(expiry - world.Cluster.Time.GetUtcNow(), TimeSpan.FromMinutes(59), TimeSpan.FromHours(1));
        });

    [Fact]
    public void A_restore_that_is_interrupted_before_every_other_call_ends_whole_and_leaves_what_clients_write_meanwhile() =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(12);
            await world.AddAsync("list", CollectionType.List, 4500);
            var backup = await world.BackUpAsync();
            var held = await world.HeldAsync();
            await world.DeleteAllAsync();
            await world.PutAsync("list", "a string");
            var state = await world.BeginRestoreAsync(backup, RestoreMode.Exact);
            var interruptions = 0;
            await world.PutAsync("k3", "a client's");
            await world.PutAsync("came", "a client's");
            for (var calls = 0; ; interruptions++, calls = 0)
            {
                // Each call takes so long that the state is stored after it.
                var watched = new WatchedCluster(world.Node, asked => asked is not RestoreBatch { Entries.Count: > 0 } ? Task.CompletedTask
                    : ++calls < 3 ? world.Cluster.PassAsync(1100)
                    : throw new BackupException("killed"));
                var run = new RestoreRun(new RetryingCluster(watched, default, world.Cluster.Time), world.Archive, backup, state);
                if (await Record.ExceptionAsync(() => run.RunAsync(TestContext.Current.CancellationToken)) is null)
                {
                    break;
                }

                state = (await RestoreRun.UnfinishedAsync(world.Archive, state.Cluster, default))!;
                Assert.InRange(interruptions, 0, 50);
            }

            Assert.InRange(interruptions, 6, 50);
            Assert.Equal(
                held.Except(["k3=v3"]).Concat(["k3=a client's", "came=a client's"]).Order(StringComparer.Ordinal),
                await world.HeldAsync()
            );
            Assert.Null(await RestoreRun.UnfinishedAsync(world.Archive, state.Cluster, default));
        });

    [Fact]
    public void A_large_collection_is_finished_although_no_state_was_stored_after_its_first_part() =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("hash", CollectionType.Hash, 2100);
            var backup = await world.BackUpAsync();
            var held = await world.HeldAsync();
            await world.DeleteAllAsync();
            var watched = new WatchedCluster(world.Node, static asked =>
                asked is RestoreBatch { Entries: [{ Part.IsFirst: false }] } ? throw new BackupException("killed") : Task.CompletedTask
            );
            var state = await world.BeginRestoreAsync(backup);
            await Assert.ThrowsAsync<BackupException>(() =>
                new RestoreRun(new(watched, default, world.Cluster.Time), world.Archive, backup, state).RunAsync(
                    TestContext.Current.CancellationToken
                )
            );
            await world.Store.AddElementsAsync("hash", CollectionType.Hash, [CollectionElement.Field("f999", "a client's")]);
            state = (await RestoreRun.UnfinishedAsync(world.Archive, state.Cluster, default))!;
            Assert.Equal(Slot.Of("hash"u8).Index, state.Slot);
            await new RestoreRun(world.Patient, world.Archive, backup, state).RunAsync(default);
            Assert.Equal([held[0].Replace("f999:v999", "f999:a client's", StringComparison.Ordinal)], await world.HeldAsync());
        });

    [Fact]
    public void A_large_collection_that_a_client_empties_between_its_parts_counts_as_not_restored_and_as_nothing_else() =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("queue", CollectionType.List, 2100);
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            var watched = new WatchedCluster(world.Node, asked =>
                asked is RestoreBatch { Entries: [{ Part.IsFirst: false }] } ? EmptyAsync() : Task.CompletedTask
            );
            var state = await world.BeginRestoreAsync(backup);
            await new RestoreRun(new(watched, default, world.Cluster.Time), world.Archive, backup, state).RunAsync(default);
            Assert.Equal([new(Restored.Refused, 1)], state.Counts);
            Assert.Contains("Stop the clients that remove its elements", state.Examples[Restored.Refused][0], StringComparison.Ordinal);

            async Task EmptyAsync()
            {
                var page = Assert.IsType<ElementReadOutcome.Page>(await world.Store.GetElementsAsync("queue"));
                await world.Store.RemoveElementsAsync("queue", [.. page.Elements.Select(static item => item.Name)]);
            }
        });

    [Theory]
    [InlineData(1)] // the collection stays, with an item of the first page
    [InlineData(0)]
    public void A_large_collection_that_clients_empty_during_the_backup_is_restored_as_it_was_before(int kept) =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("queue", CollectionType.List, 1100);
            var watched = new WatchedCluster(world.Node, asked =>
                asked is PartQuery { After: not null } ? EmptyAsync() : Task.CompletedTask
            );
            var run = await BackupRun.BeginAsync(new(watched, default, world.Cluster.Time), world.Archive, "", isFull: true, default);
            var backup = await run.FinishAsync(default);
            await world.DeleteAllAsync();
            Assert.Equal([new(Restored.Added, 1)], (await world.RestoreAsync(backup)).Counts);
            Assert.Equal(1100, Assert.IsType<ElementReadOutcome.Page>(await world.Store.GetElementsAsync("queue")).Count);

            async Task EmptyAsync()
            {
                var page = Assert.IsType<ElementReadOutcome.Page>(await world.Store.GetElementsAsync("queue", new() { Limit = 1100 }));
                await world.Store.RemoveElementsAsync("queue", [.. page.Elements.Skip(kept).Select(static item => item.Name)]);
            }
        });

    [Fact]
    public void A_second_restore_from_a_read_only_place_does_not_pass_half_a_collection_as_kept() =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("hash", CollectionType.Hash, 2100);
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            world.Place.ChangesLeft = 0;
            var watched = new WatchedCluster(world.Node, static asked =>
                asked is RestoreBatch { Entries: [{ Part.IsFirst: false }] } ? throw new BackupException("killed") : Task.CompletedTask
            );
            var first = new RestoreRun(
                new(watched, default, world.Cluster.Time),
                world.Archive,
                backup,
                await world.BeginRestoreAsync(backup)
            );
            await Assert.ThrowsAsync<BackupException>(() => first.RunAsync(TestContext.Current.CancellationToken));

            var state = await world.BeginRestoreAsync(backup);
            await new RestoreRun(world.Patient, world.Archive, backup, state).RunAsync(default);
            Assert.Equal([Restored.Refused], state.Counts.Keys);
        });

    [Fact]
    public void A_place_that_may_only_be_read_restores_and_says_that_it_cannot_resume() =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(3);
            var backup = await world.BackUpAsync();
            await world.DeleteAllAsync();
            world.Place.ChangesLeft = 0;
            var run = new RestoreRun(world.Patient, world.Archive, backup, await world.BeginRestoreAsync(backup));
            await run.RunAsync(default);
            Assert.Equal((3, true), ((await world.HeldAsync()).Count, run.StateProblem is not null));
        });
}
