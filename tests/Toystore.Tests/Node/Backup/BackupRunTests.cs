using System.IO.Compression;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Node.Backup;

/// <summary>What backups store, and what becomes of them when their place fails or rots.</summary>
public sealed class BackupRunTests
{
    private static readonly BackupKey SomeKey = new(new byte[32]);

    [Fact]
    public void A_second_backup_stores_the_neighbours_of_what_has_changed_and_reads_only_their_slots() =>
        BackupWorld.Run(async world =>
        {
            var random = new Random(1);
            for (var key = 0; key < 4000; key++)
            {
                await world.PutAsync($"{{{key % 40}}}{key}", random.GetHexString(200));
            }

            var first = await world.BackUpAsync();
            for (var key = 0; key < 4000; key += 100)
            {
                await world.PutAsync($"{{{key % 40}}}{key}", random.GetHexString(200));
            }

            var read = new List<int>();
            var watched = new WatchedCluster(world.Node, asked =>
            {
                read.AddRange(asked is SlotQuery { Detail: SlotDetail.Values } query ? query.Slots : []);
                return Task.CompletedTask;
            });
            var patient = new RetryingCluster(watched, default, world.Cluster.Time);
            var second = await (await BackupRun.BeginAsync(patient, world.Archive, "", isFull: false, default)).FinishAsync(default);
            Assert.InRange(second.Summary.BytesWritten, 1, first.Summary.BytesWritten / 8);
            Assert.Equal([Slot.Of("{0}"u8).Index, Slot.Of("{20}"u8).Index], read.ToHashSet());
            Assert.Equal(await world.HeldAsync(), await BackupWorld.LinesAsync(world.Archive, second));
            var third = (await world.BackUpAsync()).Summary;
            Assert.Equal((0, 4000), (third.BytesWritten, third.Keys));
        });

    [Fact]
    public void One_more_element_of_a_large_collection_stores_one_part() =>
        BackupWorld.Run(async world =>
        {
            await world.AddAsync("h", CollectionType.Hash, 5000);
            var first = await world.BackUpAsync();
            await world.Store.AddElementsAsync("h", CollectionType.Hash, [CollectionElement.Field("f17a", "v")]);
            var second = await world.BackUpAsync();
            var row = Slot.Of("h"u8).Index / BackupRow.SlotCount;
            Assert.InRange(second.Rows[row].BytesWritten, 1, first.Rows[row].BytesWritten / 3);
            Assert.Equal(await world.HeldAsync(), await BackupWorld.LinesAsync(world.Archive, second));
        });

    [Fact]
    public void A_backup_of_a_prefix_is_no_base_for_a_whole_one() =>
        BackupWorld.Run(async world =>
        {
            await world.PutAsync("{a}shop", "1");
            await world.PutAsync("{a}other", "2");
            await world.AddAsync("{a}shops", CollectionType.Set, 1);
            Assert.Equal(
                ["{a}shop=1", "{a}shops=Set m0::0"],
                await BackupWorld.LinesAsync(world.Archive, await world.BackUpAsync("{a}shop"))
            );
            Assert.Equal(3, (await BackupWorld.LinesAsync(world.Archive, await world.BackUpAsync())).Count);
        });

    [Fact]
    public void An_unreadable_slot_is_taken_from_the_previous_backup_and_marked_incomplete() =>
        BackupWorld.Run(
            async world =>
            {
                var key = world.Cluster.KeyWhere(static owners => !owners.Contains(0));
                await world.PutAsync(key, "old");
                var first = await world.BackUpAsync();
                world.Cluster.Isolate(0);
                var second = await world.BackUpAsync();
                Assert.Equal([$"{key}=old"], await BackupWorld.LinesAsync(world.Archive, second));
                Assert.Equal(Slot.Count, second.Summary.IncompleteSlots);
                Assert.InRange(
                    second.Doubts.Single(doubt => doubt.Slot == Slot.Of(key).Index).AsOf!.Value,
                    first.Begun.AddSeconds(-1),
                    first.Ended
                );

                world.Cluster.Heal();
                await world.PutAsync("later", "stays");
                Assert.Equal(Slot.Count, (await world.RestoreAsync(second, RestoreMode.Exact)).InexactSlots.Count);
                Assert.Equal("stays", await world.Cluster.ReadAsync(0, "later"));
            },
            members: 4
        );

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(150)]
    [InlineData(-130)]
    [InlineData(-129)]
    public void A_place_that_fails_at_any_moment_keeps_its_backups_and_the_run_goes_on(int changes) =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(100);
            var first = await world.BackUpAsync();
            var before = await world.HeldAsync();
            await world.DeleteAllAsync();
            await world.FillAsync(50);
            await world.PutAsync("k1", "changed");

            // A negative number counts from the end, by a run into a copy of the place.
            var files = world.Place.Files.ToList();
            world.Place.ChangesLeft = 10_000;
            await world.BackUpAsync();
            world.Place.Files.Clear();
            files.ForEach(file => world.Place.Files.Add(file.Key, file.Value));
            world.Place.ChangesLeft = changes >= 0 ? changes : 10_000 - world.Place.ChangesLeft + changes;

            var problem = await Assert.ThrowsAsync<BackupException>(() => world.BackUpAsync());
            Assert.Equal("memory cannot be written: No space left on device.", problem.Message);
            world.Place.ChangesLeft = int.MaxValue;
            Assert.Equal(changes == -129 ? 2 : 1, (await world.Archive.BackupsAsync(default)).Count);
            Assert.Equal(before, await BackupWorld.LinesAsync(world.Archive, first));

            var run = await BackupRun.ResumeAsync(world.Patient, world.Archive, "", default);
            Assert.Equal((changes > 1 || changes < 0, changes is > 3 or < 0), (run is not null, run?.Progress.Slots > BackupRow.SlotCount));
            var second = await (run?.FinishAsync(default) ?? world.BackUpAsync());
            Assert.Equal(await world.HeldAsync(), await BackupWorld.LinesAsync(world.Archive, second));
            Assert.DoesNotContain(world.Place.Files.Keys, static name => name.Contains("/runs/", StringComparison.Ordinal));
        });

    [Theory]
    [InlineData(false, "flip")]
    [InlineData(false, "cut")]
    [InlineData(false, "remove")]
    [InlineData(true, "flip")]
    public void A_damaged_file_is_named_and_the_next_backup_does_not_build_on_it(bool isRow, string damage) =>
        BackupWorld.Run(async world =>
        {
            await world.PutAsync("k", "v");
            var first = await world.BackUpAsync();
            var note = first.Rows.Single(static row => row.Keys == 1);
            var hash = isRow ? note.Name : (await world.Archive.RowAsync(note, default)).Chunks.Single().Pack.Name;
            var name = world.Place.Packs.Single(name => name.EndsWith(hash, StringComparison.Ordinal));
            world.Place.Files[name][^1] ^= 1;
            if (damage == "cut")
            {
                world.Place.Files[name] = world.Place.Files[name][..^1];
            }

            _ = damage == "remove" && world.Place.Files.Remove(name);

            var check = await world.VerifyAsync(first);
            Assert.StartsWith($"memory/{name} ", Assert.Single(check.Problems), StringComparison.Ordinal);
            Assert.Contains(Slot.Of("k"u8).Index, check.DamagedSlots);
            Assert.True((await Assert.ThrowsAsync<BackupException>(() => world.RestoreAsync(first))).IsDamage);

            var state = await world.BeginRestoreAsync(first, RestoreMode.Exact);
            await new RestoreRun(world.Patient, world.Archive, first, state) { SkipsDamage = true }.RunAsync(default);
            Assert.Equal(check.DamagedSlots, state.DamagedSlots);
            Assert.Equal(["k=v"], await BackupWorld.LinesAsync(world.Archive, await world.BackUpAsync()));
        });

    [Fact]
    public void No_change_of_a_manifest_goes_unnoticed() =>
        BackupWorld.Run(async world =>
        {
            var backup = await world.BackUpAsync();
            var name = world.Place.Files.Keys.Single(static name => name.Contains("/backups/", StringComparison.Ordinal));
            var whole = world.Place.Files[name];
            foreach (var at in Enumerable.Range(0, 400).Concat(Enumerable.Range(whole.Length - 50, 48)))
            {
                foreach (var damaged in (byte[][])[whole[..at], [.. whole[..at], (byte)(whole[at] ^ 4), .. whole[(at + 1)..]]])
                {
                    world.Place.Files[name] = damaged;
                    var archive = new Archive(world.Place, world.Archive.Cluster, BackupKey.None);
                    var problem = await Record.ExceptionAsync(async () =>
                        Assert.Equivalent(backup, await archive.BackupAsync(backup.Id, TestContext.Current.CancellationToken), strict: true)
                    );
                    Assert.True(
                        problem is null || (problem is BackupException && problem.Message.Contains(name, StringComparison.Ordinal)),
                        $"{at}: {problem}"
                    );
                }
            }
        });

    [Fact]
    public void An_encrypted_backup_shows_nothing_and_needs_its_key_and_its_signature() =>
        BackupWorld.Run(async world =>
        {
            // Random bytes do not compress, so they would lie there as they are.
            var secret = new byte[64];
            new Random(1).NextBytes(secret);
            await world.Store.PutAsync(Key.From(secret), new Value(secret));
            var plain = world.Archive;
            await world.BackUpAsync();
            Assert.Contains(world.Place.Files.Values, file => file.AsSpan().IndexOf(secret.AsSpan(0, 16)) >= 0);
            var before = world.Place.Files.Keys.ToList();

            world.Archive = new Archive(world.Place, plain.Cluster, SomeKey);
            var backup = await world.BackUpAsync();
            before.ForEach(name => world.Place.Files.Remove(name));
            Assert.DoesNotContain(world.Place.Files.Values, file => file.AsSpan().IndexOf(secret.AsSpan(0, 16)) >= 0);
            Assert.Equal(await world.HeldAsync(), await BackupWorld.LinesAsync(world.Archive, backup));
            Assert.Contains("--backup-key", Assert.Throws<BackupException>(() => plain.For(backup)).Message, StringComparison.Ordinal);
            var other = new Archive(world.Place, plain.Cluster, new BackupKey([.. new byte[31], 1]));
            Assert.Contains(
                SomeKey.Fingerprint!,
                Assert.Throws<BackupException>(() => other.For(backup)).Message,
                StringComparison.Ordinal
            );

            await other.WriteAsync(Archive.BackupFile(backup.Id), backup with { Prefix = "x" }, BackupJson.Default.BackupManifest, default);
            var forged = await Assert.ThrowsAsync<BackupException>(() =>
                new Archive(world.Place, plain.Cluster, SomeKey).BackupAsync(backup.Id, TestContext.Current.CancellationToken)
            );
            Assert.Contains("without the key", forged.Message, StringComparison.Ordinal);
        });

    [Fact]
    [Slow]
    public void Small_and_mostly_outdated_packs_are_repacked() =>
        BackupWorld.Run(async world =>
        {
            var large = new string('x', 20_000);
            for (var round = 0; round < 20; round++)
            {
                await world.PutAsync($"{{a}}{round}", large);
                await world.BackUpAsync();
            }

            Assert.InRange((await PacksAsync()).Count, 1, 17);
            for (var round = 1; round < 20; round++)
            {
                await world.Store.DeleteAsync($"{{a}}{round}");
            }

            await world.BackUpAsync();
            Assert.Equal(1, Assert.Single(await PacksAsync()).Chunks);

            async Task<List<Pack>> PacksAsync() =>
                [
                    .. (await world.Archive.RowAsync((await world.BackUpAsync()).Rows[Slot.Of("a"u8).Index / BackupRow.SlotCount], default))
                        .Chunks.Select(static chunk => chunk.Pack)
                        .Distinct(),
                ];
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_plain_backup_is_begun_or_resumed_beside_an_encrypted_one(bool isFinished) =>
        BackupWorld.Run(async world =>
        {
            await world.FillAsync(3);
            var plain = world.Archive;
            await world.BackUpAsync();
            await world.Cluster.PassAsync(5);
            await BackupRun.BeginAsync(world.Patient, plain, "", isFull: false, default);
            var encrypted = await BackupRun.BeginAsync(
                world.Patient,
                new Archive(world.Place, plain.Cluster, SomeKey),
                "",
                isFull: false,
                default
            );
            if (isFinished)
            {
                await encrypted.FinishAsync(default);
            }

            var files = world.Place.Files.Count;
            var successor = new Archive(world.Place, $"{Guid.Empty}", BackupKey.None);
            var cancel = TestContext.Current.CancellationToken;
            await Assert.ThrowsAsync<BackupException>(() => BackupRun.BeginAsync(world.Patient, plain, "p", isFull: true, cancel));
            await Assert.ThrowsAsync<BackupException>(() => BackupRun.ResumeAsync(world.Patient, plain, "", cancel));
            await Assert.ThrowsAsync<BackupException>(() => BackupRun.BeginAsync(world.Patient, successor, "", isFull: false, cancel));
            Assert.Equal(files, world.Place.Files.Count);
        });

    [Fact]
    public void Entries_that_are_cut_or_changed_are_refused_or_read_and_never_throw()
    {
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        EntryCodec.Write(buffer, new("k", [new Value("v"u8.ToArray(), "", DateTimeOffset.MaxValue) { ContentEncoding = "br" }, null]));
        var first = buffer.WrittenCount;
        EntryCodec.Write(
            buffer,
            new("z", [], new(CollectionType.SortedSet, DateTimeOffset.UnixEpoch, [CollectionElement.Member("m", -1)], true, false))
        );
        var whole = buffer.WrittenSpan.ToArray();
        Assert.Equal("", EntryCodec.Read(whole)![0].Versions[0]!.Value.ContentType);
        for (var at = 1; at < whole.Length; at++)
        {
            Assert.Equal(at == first, EntryCodec.Read(whole.AsMemory(0, at)) is not null);
            for (var other = 0; other < 256; other++)
            {
                Assert.InRange(EntryCodec.Read((byte[])[.. whole[..at], (byte)other, .. whole[(at + 1)..]])?.Count ?? 0, 0, whole.Length);
            }
        }
    }

    // The file is never made anew: later releases have to restore what this one has written. A new format gets a file of its own.
    [Fact]
    public void A_backup_in_the_first_format_restores() =>
        BackupWorld.Run(async world =>
        {
            using var zip = ZipFile.OpenRead(Path.Combine(Sources.Root, "tests/Toystore.Tests/Node/Backup/format-1.zip"));
            foreach (var entry in zip.Entries)
            {
                using var bytes = new MemoryStream();
                entry.Open().CopyTo(bytes);
                world.Place.Files[entry.FullName] = bytes.ToArray();
            }

            world.Archive = new Archive(world.Place, Assert.Single(await Archive.ClustersAsync(world.Place, default)), SomeKey);
            var backup = await world.Archive.BackupAsync(Assert.Single(await world.Archive.BackupsAsync(default)), default);
            Assert.Equal([new(Restored.Added, 8)], (await world.RestoreAsync(backup)).Counts);
            Assert.Equal(await BackupWorld.LinesAsync(world.Archive, backup), await world.HeldAsync());
            Assert.Equal("one|two", (await world.Cluster.ReadAsync(0, "siblings")).Replace(",", "|", StringComparison.Ordinal));
            var web = Assert.Single(Assert.IsType<ReadOutcome.Found>(await world.Store.GetAsync("web")).Values);
            Assert.Equal(("hi", "text/x", "gzip"), (Encoding.UTF8.GetString(web.Bytes.Span), web.ContentType, web.ContentEncoding));
            foreach (var (key, count) in ((string, int)[])[("hash", 2), ("set", 3), ("zset", 2), ("list", 1500), ("stream", 1)])
            {
                Assert.Equal(count, Assert.IsType<ElementReadOutcome.Page>(await world.Store.GetElementsAsync(key)).Count);
            }
        });
}
