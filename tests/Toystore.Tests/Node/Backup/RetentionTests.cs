using System.Diagnostics.Metrics;
using System.Globalization;
using Toystore.Node.Backup;

namespace Toystore.Tests.Node.Backup;

/// <summary>When nodes make backups, and which backups and files go.</summary>
public sealed class RetentionTests
{
    private static readonly DateTimeOffset Now = new(2026, 5, 20, 12, 0, 0, TimeSpan.Zero);

    // Each backup is its age in hours; ! marks an incomplete one, and p one of a prefix.
    [Theory]
    [InlineData("24h:all", "1 2 23 25 90", "25 90")]
    [InlineData("2h:all,3d:daily", "1 2 3 13 14 37 38 80", "3 14 38 80")]
    [InlineData("1y:monthly", "1 400 500 600 9000", "400 600 9000")]
    [InlineData("4w:weekly", "1 50 70 100", "50 100")]
    [InlineData("1h:all", "50 60", "60")]
    [InlineData("1h:all", "50! 60! 70 80", "60! 80")]
    [InlineData("3d:daily", "1 13! 14", "13!")]
    [InlineData("1h:all", "50 60p 70p", "70p")]
    public void A_rule_keeps_the_best_of_each_period_and_always_the_newest(string rule, string backups, string gone) =>
        Assert.Equal(
            gone.Split(' '),
            KeepRule
                .Read(rule)!
                .Outdated(
                    backups
                        .Split(' ')
                        .Select(static id => new BackupSummary(
                            id,
                            Now.AddHours(-int.Parse(id.TrimEnd('!', 'p'), CultureInfo.InvariantCulture)),
                            Now,
                            id[^1] == 'p' ? "p" : "",
                            0,
                            0,
                            id[^1] == '!' ? 1 : 0,
                            null
                        )),
                    Now
                )
                .Select(static backup => backup.Id)
        );

    [Theory]
    [InlineData("")]
    [InlineData("24h")]
    [InlineData("0d:all")]
    [InlineData("24:all")]
    [InlineData("1d:all,1y:yearly")]
    public void An_invalid_rule_is_refused(string text) => Assert.Null(KeepRule.Read(text));

    [Fact]
    public void A_file_is_deleted_after_two_days_without_a_reference_unless_an_unfinished_run_needs_it() =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(200);
            var first = await world.BackUpAsync();
            await world.FillAsync(20);
            await world.PutAsync("k1", "changed");
            await world.Cluster.PassAsync(5);
            var run = await BackupRun.BeginAsync(world.Patient, world.Archive, "", isFull: false, default);
            world.Place.ChangesLeft = 100;
            await Assert.ThrowsAsync<BackupException>(() => run.FinishAsync(TestContext.Current.CancellationToken));
            world.Place.ChangesLeft = int.MaxValue;
            await world.Archive.DeleteAsync(Archive.BackupFile(first.Id), default);
            await SweepAsync(0);
            await SweepAsync(3);

            var second = await (await BackupRun.ResumeAsync(world.Patient, world.Archive, "", default))!.FinishAsync(default);
            var (removed, waiting) = await SweepAsync(4);
            Assert.Equal((0, true), (removed, waiting > 0));
            Assert.Equal(0, (await SweepAsync(5.9)).Removed);
            var (freed, left) = await SweepAsync(6);
            Assert.Equal((true, 0), (freed > 0, left));
            Assert.Equal(await world.HeldAsync(), await BackupWorld.LinesAsync(world.Archive, second));

            await world.Archive.DeleteAsync(Archive.BackupFile(second.Id), default);
            await SweepAsync(7);
            await SweepAsync(9);
            Assert.Empty(world.Place.Packs);

            Task<(long Removed, long Waiting)> SweepAsync(double days) =>
                Retention.SweepAsync(world.Archive, Now.AddDays(days), default, default);
        });

    [Fact]
    public void A_sweep_fails_and_names_the_backup_if_a_row_is_damaged() =>
        BackupWorld.Run(async world =>
        {
            var backup = await world.BackUpAsync();
            world.Place.Files[world.Place.Packs[0]][0] ^= 1;
            var problem = await Assert.ThrowsAsync<BackupException>(() =>
                Retention.SweepAsync(world.Archive, Now, default, TestContext.Current.CancellationToken)
            );
            Assert.Contains($"toystore backup remove memory {backup.Id}", problem.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_newer_backup_that_is_damaged_or_of_another_lineage_does_not_expire_an_older_one() =>
        BackupWorld.Run(async world =>
        {
            var rule = KeepRule.Read("1m:all")!;
            var later = world.Cluster.Time.GetUtcNow().AddDays(1);
            var first = await world.BackUpAsync();
            await world.PutAsync("k", "v");
            var second = await world.BackUpAsync();
            var pack = (await world.Archive.RowAsync(second.Rows.Single(static row => row.Keys == 1), default)).Chunks.Single().Pack;
            await world.Archive.PutAsync(Archive.Damaged + pack.Name, default, default);
            var problem = await Assert.ThrowsAsync<BackupException>(ApplyAsync);
            Assert.Contains($"while {second.Id} is damaged", problem.Message, StringComparison.Ordinal);

            await world.Archive.WriteAsync(
                Archive.BackupFile(first.Id),
                first with
                {
                    Lineage = "earlier",
                },
                BackupJson.Default.BackupManifest,
                default
            );
            world.Archive = new Archive(world.Place, world.Archive.Cluster, BackupKey.None);
            await world.BackUpAsync();
            Assert.Equal([second.Id], (await ApplyAsync()).Select(static backup => backup.Id));

            Task<List<BackupSummary>> ApplyAsync() => Retention.ApplyAsync(world.Archive, rule, later, isDryRun: false, default);
        });

    [Fact]
    public void A_run_is_not_taken_up_once_it_is_overtaken_or_damaged_and_goes_after_two_days() =>
        BackupWorld.Run(async world =>
        {
            var run = await BackupRun.BeginAsync(world.Patient, world.Archive, "", isFull: false, default);
            await world.Archive.PutAsync(Archive.RunFile(run.Id, 0), "{"u8.ToArray(), default);
            await world.Archive.PutAsync(Archive.RunFile("9"), "{"u8.ToArray(), default);
            Assert.Equal(run.Id, (await BackupRun.ResumeAsync(world.Patient, world.Archive, "", default))?.Id);
            await world.BackUpAsync();
            Assert.Null(await BackupRun.ResumeAsync(world.Patient, world.Archive, "", default));
            foreach (var (days, left) in ((int, int)[])[(1, 2), (3, 0)])
            {
                await Retention.ApplyAsync(
                    world.Archive,
                    KeepRule.Read("9d:all")!,
                    world.Cluster.Time.GetUtcNow().AddDays(days),
                    false,
                    default
                );
                Assert.Equal(left, (await world.Archive.RunsAsync(default)).Count);
            }
        });

    [Fact]
    public void Space_is_freed_at_once_only_while_there_is_no_run() =>
        BackupWorld.Run(async world =>
        {
            await world.PutAsync("k", "old");
            var first = await world.BackUpAsync();
            await world.PutAsync("k", "new");
            var second = await world.BackUpAsync();
            await world.Archive.DeleteAsync(Archive.BackupFile(first.Id), default);
            var run = await BackupRun.BeginAsync(world.Patient, world.Archive, "", isFull: false, default);
            await Assert.ThrowsAsync<BackupException>(SweepAsync);
            await world.Archive.RemoveRunAsync(run.Id, default);
            Assert.Equal(first.Rows.Single(static row => row.Keys == 1).BytesWritten, await SweepAsync());
            Assert.Equal(["k=new"], await BackupWorld.LinesAsync(world.Archive, second));

            Task<long> SweepAsync() => Retention.SweepNowAsync(world.Archive, default);
        });

    [Fact]
    public void A_backup_from_the_future_does_not_end_the_schedule() =>
        BackupWorld.Run(async world =>
        {
            var ahead = await world.BackUpAsync() with { Begun = world.Cluster.Time.GetUtcNow().AddYears(1) };
            await world.Archive.WriteAsync(Archive.BackupFile(ahead.Id), ahead, BackupJson.Default.BackupManifest, default);
            await using var schedule = new BackupSchedule(new(), world.Archive, world.Patient, static () => 0, new FakeLogger());
            schedule.Start();
            await world.Cluster.PassAsync(1000);
            Assert.NotEqual(ahead.Id, Assert.Single(schedule.State.Backups).Id);
        });

    [Fact]
    public void A_run_that_was_given_up_makes_no_backup() =>
        BackupWorld.Run(async world =>
        {
            var run = await BackupRun.BeginAsync(world.Patient, world.Archive, "", isFull: false, default);
            await world.Archive.RemoveRunAsync(run.Id, default);
            await Assert.ThrowsAsync<BackupException>(() => run.FinishAsync(TestContext.Current.CancellationToken));
            Assert.Empty(await world.Archive.BackupsAsync(default));
        });

    [Fact]
    public void Nodes_take_turns_and_one_takes_up_the_run_of_another_that_has_stopped() =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(5);
            var options = new BackupOptions { Every = TimeSpan.FromMinutes(4), Keep = "5m:all" };
            var log = new FakeLogger();
            var hanging = new TaskCompletionSource();
            var hangs = false;
            var first = Schedule(
                0,
                new WatchedCluster(world.Node, asked =>
                    hangs && asked is SlotQuery { Slots: [> 8000, ..] } ? hanging.Task : Task.CompletedTask
                )
            );
            await using var second = Schedule(1, world.Node);
            await world.Cluster.PassAsync(200_000);
            Assert.Single(second.State.Backups);

            hangs = true;
            await world.Cluster.PassAsync(100_000);
            var (unfinished, _) = Assert.Single(await world.Archive.RunsAsync(default));
            Assert.InRange(first.State.Running!.Slots, 7000, 9000);
            await first.DisposeAsync();
            await world.Cluster.PassAsync(150_000);
            Assert.Equal([unfinished], second.State.Backups.Select(static backup => backup.Id));
            Assert.Equal([2000, 2000], log.Records.Select(static line => line.Id.Id));

            BackupSchedule Schedule(int position, IClusterBackup node)
            {
                var schedule = new BackupSchedule(
                    options,
                    new Archive(world.Place, world.Archive.Cluster, BackupKey.None),
                    new(node, default, world.Cluster.Time),
                    () => position,
                    log
                );
                schedule.Start();
                return schedule;
            }
        });

    [Fact]
    public void A_cluster_that_was_founded_anew_under_its_old_id_makes_no_backup_until_it_is_told_to() =>
        BackupWorld.Run(async world =>
        {
            var old = await world.BackUpAsync() with { Lineage = "another" };
            await world.Archive.WriteAsync(Archive.BackupFile(old.Id), old, BackupJson.Default.BackupManifest, default);
            var options = new BackupOptions { Every = TimeSpan.FromMinutes(1) };
            await using var schedule = new BackupSchedule(options, world.Archive, world.Patient, static () => 0, new FakeLogger());
            schedule.Start();
            await world.Cluster.PassAsync(100_000);
            Assert.Equal(
                (1, true),
                (schedule.State.Backups.Length, schedule.State.Problem!.Contains("re-created", StringComparison.Ordinal))
            );
            schedule.Order();
            await world.Cluster.PassAsync(100_000);
            Assert.Equal((3, null), (schedule.State.Backups.Length, schedule.State.Problem));
        });

    [Fact]
    public void A_schedule_whose_place_fails_says_so_and_its_age_grows_until_a_backup_succeeds() =>
        BackupWorld.Run(async world =>
        {
            using var meter = new Meter("backups");
            using var listener = new MeterListener();
            var age = 0.0;
            listener.InstrumentPublished = (instrument, its) =>
            {
                if (instrument.Meter == meter && instrument.Name == "toystore.backup.age")
                {
                    its.EnableMeasurementEvents(instrument);
                }
            };
            listener.SetMeasurementEventCallback<double>((_, value, _, _) => age = value);
            listener.Start();
            await using var schedule = new BackupSchedule(
                new BackupOptions(),
                world.Archive,
                world.Patient,
                static () => 0,
                new FakeLogger()
            );
            world.Place.ChangesLeft = 0;
            schedule.Publish(meter);
            schedule.Start();
            await world.Cluster.PassAsync(100_000);
            listener.RecordObservableInstruments();
            Assert.Equal((100, "memory cannot be written: No space left on device."), (Math.Round(age), schedule.State.Problem));

            world.Place.ChangesLeft = int.MaxValue;
            await world.Cluster.PassAsync(30_000);
            listener.RecordObservableInstruments();
            Assert.Equal((10, null), (Math.Round(age), schedule.State.Problem));
        });
}
