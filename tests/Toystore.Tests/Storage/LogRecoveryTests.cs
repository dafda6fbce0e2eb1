using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Storage.Rocks;
using static Toystore.Tests.Storage.StoreFiles;

namespace Toystore.Tests.Storage;

/// <summary>
/// What a process that died, or a machine that lost power, leaves: the files as they were, the log ending anywhere behind what was synced.
/// Each test takes a copy of the files of an open store and cuts or damages the log in it.
/// </summary>
[Integration]
public sealed class LogRecoveryTests : IAsyncDisposable
{
    private const int Writes = 12;
    private const int HeaderBytes = 7;
    private const int Sector = 512;
    private const int Page = 4096;
    private const int Unsynced = 30;

    private readonly TemporaryDirectory _temporary = new();
    private RocksDbStore? _store;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await (_store?.DisposeAsync() ?? default);
        _temporary.Dispose();
    }

    [Fact]
    public async Task A_log_cut_anywhere_has_every_write_acknowledged_before_the_cut_and_no_half_of_a_batch()
    {
        var ends = await WriteAsync();
        var cuts = ends.SelectMany((end, i) => new[] { end, end + 1, (end + ends[Math.Min(i + 1, Writes - 1)]) / 2 })
            .Where(cut => cut <= ends[^1])
            .Distinct()
            .ToList();
        Assert.True(cuts.Count > 2 * Writes);
        foreach (var cut in cuts)
        {
            var copy = Copy($"cut at {cut}");
            using (var log = File.OpenWrite(Log(copy)))
            {
                log.SetLength(cut);
            }

            await using var store = Open(copy);
            Assert.Equal(ends.Count(end => end <= cut), await WholeBatches(store));
        }
    }

    [Fact]
    public async Task A_log_that_ends_in_zeros_has_every_acknowledged_write()
    {
        await WriteAsync();
        var copy = Copy("zeros");
        using (var log = new FileStream(Log(copy), FileMode.Append))
        {
            log.Write(new byte[100_000]);
        }

        await using var store = Open(copy);
        Assert.Equal(Writes, await WholeBatches(store));
    }

    [Fact]
    public async Task A_file_that_ends_in_zeros_is_followed_by_the_next_one()
    {
        var ends = await WriteAsync();
        var copy = Copy("two files");
        var first = Log(copy);
        var split = (int)ends[Writes / 2];
        var bytes = File.ReadAllBytes(first);
        File.WriteAllBytes(Path.Combine(Path.GetDirectoryName(first)!, $"{LogFormat.NumberOf(first) + 1}.log"), bytes[split..]);
        Overwrite(first, split, new byte[bytes.Length - split]);
        await using var store = Open(copy);
        Assert.Equal(Writes, await WholeBatches(store));
    }

    [Fact]
    public async Task Small_synced_writes_leave_the_length_of_the_file_as_it_is()
    {
        await WriteAsync();
        var log = Log(_temporary["store"]);
        var length = new FileInfo(log).Length;
        await WriteAsync(_store!, Writes, Durability.Fsync);
        Assert.Equal(length, new FileInfo(log).Length);
        await using var store = Open(Copy("killed"));
        Assert.Equal(Writes + 1, await WholeBatches(store));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deleting_the_logs_before_or_after_a_clean_stop_loses_no_writes(bool isRunning)
    {
        await WriteAsync();
        if (!isRunning)
        {
            await _store!.DisposeAsync();
        }

        DeleteLogs(_temporary["store"]);
        await _store!.DisposeAsync();
        await using var store = Open(_temporary["store"]);
        Assert.Equal(Writes, await WholeBatches(store));
        Assert.Equal(3 * Writes, (await store.NamesAsync(default, default, 1000, Cancel))!.Count);
    }

    [Fact]
    public async Task Logs_that_are_deleted_after_a_crash_are_damage_until_the_loss_is_accepted()
    {
        await WriteAsync();
        var copy = Copy("cleaned");
        DeleteLogs(copy);
        var refused = Assert.Throws<StoreException>(() => Open(copy));
        Assert.True(refused.IsDamage);
        Assert.Contains("log cleaners", refused.Message, StringComparison.Ordinal);
        await RocksDbStore.Open(new RocksDbStoreOptions { Directory = copy, AcceptDamagedLog = true }, TimeProvider.System).DisposeAsync();
        await Open(copy).DisposeAsync();
    }

    [Fact]
    public async Task A_store_that_has_replayed_its_log_and_stopped_cleanly_needs_it_no_more()
    {
        await WriteAsync();
        var copy = Copy("killed");
        await Open(copy).DisposeAsync();
        DeleteLogs(copy);
        await using var store = Open(copy);
        Assert.Equal(Writes, await WholeBatches(store));
    }

    [Fact]
    public async Task A_log_damaged_before_its_end_is_refused_rather_than_cut_there()
    {
        var ends = await WriteAsync();
        var copy = Copy("damaged");
        var bytes = File.ReadAllBytes(Log(copy));
        bytes[ends[Writes / 2] - 20] ^= 0x10;
        File.WriteAllBytes(Log(copy), bytes);
        var refused = Assert.Throws<StoreException>(() => Open(copy));
        Assert.Contains("move the directory yourself", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Writes / 2)]
    [InlineData(Writes - 1)]
    public async Task A_bit_flipped_anywhere_in_the_header_of_a_record_is_refused(int record)
    {
        // checksum, length, kind: whatever the length says, whole records that follow show that this was not the end, and so does the rest
        // of the last one
        var ends = await WriteAsync();
        var whole = File.ReadAllBytes(Log(_temporary["store"]));
        var copy = Copy("damaged");
        for (var bit = 0; bit < 8 * HeaderBytes; bit++)
        {
            var bytes = whole.ToArray();
            bytes[ends[record - 1] + (bit / 8)] ^= (byte)(1 << (bit % 8));
            File.WriteAllBytes(Log(copy), bytes);
            var refused = Assert.Throws<StoreException>(() => Open(copy));
            Assert.True(refused.IsDamage, $"bit {bit}: {refused.Message}");
            Assert.Contains("--damaged-store", refused.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Writes / 2)]
    [InlineData(Writes - 1)]
    public async Task A_record_whose_header_is_zeros_is_refused(int record)
    {
        var ends = await WriteAsync();
        var copy = Copy("damaged");
        Overwrite(Log(copy), record == 0 ? 0 : ends[record - 1], new byte[HeaderBytes]);
        Assert.True(Assert.Throws<StoreException>(() => Open(copy)).IsDamage);
    }

    [Fact]
    public async Task Zeros_between_records_are_refused()
    {
        // a page of the log that the disk has lost, and others after it
        await WriteAsync();
        var copy = Copy("damaged");
        Overwrite(Log(copy), 4096, new byte[4096]);
        Assert.True(Assert.Throws<StoreException>(() => Open(copy)).IsDamage);
    }

    [Fact]
    public async Task A_last_write_of_which_the_disk_has_only_some_sectors_is_dropped()
    {
        // Power went while it was synced: nobody was told that it is written, and its sectors reach the disk in any order.
        var begin = (await WriteAsync())[^1];
        await WriteAsync(ValueOf(Writes, 100_000));
        var end = EndOf(Log(_temporary["store"]));
        for (var from = begin; from < end - (2 * Sector); from += 9_973)
        {
            var copy = Copy($"a hole behind {from}");
            Overwrite(Log(copy), (from + Sector - 1) / Sector * Sector, new byte[Sector]);
            await using var store = Open(copy);
            Assert.Equal(Writes, await WholeBatches(store));
        }
    }

    [Theory]
    [InlineData(Sector, false)]
    [InlineData(Page, false)]
    [InlineData(Sector, true)]
    [InlineData(Page, true)]
    public async Task A_hole_in_the_log_after_the_last_sync_loses_no_synced_write(int missing, bool isSyncUnderWay)
    {
        // The system writes the pages of a file in any order, and the disk the sectors of a page.
        var synced = (await WriteAsync())[^1];
        await WriteUnsyncedAsync();
        if (isSyncUnderWay)
        {
            await WriteAsync(_store!, Writes + Unsynced, Durability.Fsync);
        }

        var end = EndOf(Log(_temporary["store"]));
        Assert.True(end - synced > 2 * Page);
        for (var from = synced; from < end; from = (from / missing * missing) + missing)
        {
            var copy = Copy($"a hole at {from}");
            Overwrite(Log(copy), from, new byte[Math.Min((from / missing * missing) + missing, end) - from]);
            int whole;
            await using (var store = Open(copy))
            {
                whole = await WholeBatches(store);
                Assert.InRange(whole, Writes, Writes + Unsynced);
                await WriteAsync(store, whole, Durability.Fsync);
            }

            await using var again = Open(copy);
            Assert.Equal(whole + 1, await WholeBatches(again));
        }
    }

    [Theory]
    [InlineData(Sector)]
    [InlineData(Page)]
    public async Task A_hole_in_the_log_before_a_completed_sync_is_reported_as_damage(int missing)
    {
        // The first sync has brought to disk what came before it, and the mark of the second one says so.
        _store = Open(_temporary["store"]);
        await WriteUnsyncedAsync(first: 0);
        await WriteAsync(_store, Unsynced, Durability.Fsync);
        var synced = EndOf(Log(_temporary["store"]));
        await WriteAsync(_store, Unsynced + 1, Durability.Os);
        await WriteAsync(_store, Unsynced + 2, Durability.Fsync);
        for (var from = 0L; from + missing <= synced; from += missing)
        {
            var copy = Copy($"a hole at {from}");
            Overwrite(Log(copy), from, new byte[missing]);
            Assert.True(Assert.Throws<StoreException>(() => Open(copy)).IsDamage, $"{from}");
        }
    }

    [Fact]
    public async Task A_log_of_which_nothing_was_synced_opens_whatever_is_missing()
    {
        // The logs of stores that write no marks look like this, too.
        _store = Open(_temporary["store"]);
        await WriteUnsyncedAsync(first: 0);
        var end = EndOf(Log(_temporary["store"]));
        for (var from = 0L; from < end; from += Sector)
        {
            var copy = Copy($"a hole at {from}");
            Overwrite(Log(copy), from, new byte[Math.Min(Sector, end - from)]);
            await using var store = Open(copy);
            Assert.InRange(await WholeBatches(store), 0, Unsynced - 1);
        }
    }

    [Fact]
    public async Task A_cut_log_opens_also_when_the_value_that_was_cut_is_a_log_itself()
    {
        var ends = await WriteAsync();
        await WriteAsync(File.ReadAllBytes(Log(_temporary["store"]))[..(int)ends[^1]]);
        var copy = Copy("cut");
        var end = EndOf(Log(copy));
        using (var log = File.OpenWrite(Log(copy)))
        {
            log.SetLength(end - 1000);
        }

        await using var store = Open(copy);
        Assert.Equal(Writes, await WholeBatches(store));
    }

    [Fact]
    public async Task The_damage_of_a_log_that_is_not_needed_is_not_looked_at()
    {
        // What it has is in a sorted file, and a power cut has brought back what was deleted.
        await WriteAsync();
        var copy = Copy("once more");
        var old = Log(copy);
        var bytes = File.ReadAllBytes(old);
        await using (Open(copy)) { }

        bytes[HeaderBytes + 100] ^= 1;
        File.WriteAllBytes(old, bytes);
        await using var store = Open(copy);
        Assert.Equal(Writes, await WholeBatches(store));
    }

    [Fact]
    public async Task A_bit_flipped_in_the_list_of_files_is_refused()
    {
        await WriteAsync();
        var copy = Copy("damaged");
        await using (var store = Open(copy))
        {
            await store.CheckpointAsync(_temporary["checkpoint"], Cancel);
        }

        var list = Assert.Single(Directory.GetFiles(Path.Combine(copy, "shard-00"), "MANIFEST-*"));
        var whole = File.ReadAllBytes(list);
        foreach (var record in RecordsIn(whole))
        {
            var bytes = whole.ToArray();
            bytes[record + 5] ^= 0x40; // the upper byte of its length
            File.WriteAllBytes(list, bytes);
            Assert.True(Assert.Throws<StoreException>(() => Open(copy)).IsDamage);
        }
    }

    [Theory]
    [InlineData(6)] // the kind
    [InlineData(500)]
    public async Task A_damaged_log_can_be_accepted_and_then_has_what_came_before_the_damage(int at)
    {
        var ends = await WriteAsync();
        var copy = Copy("damaged");
        var bytes = File.ReadAllBytes(Log(copy));
        bytes[ends[(Writes / 2) - 1] + at] ^= 0x04;
        File.WriteAllBytes(Log(copy), bytes);
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions { Directory = copy, AcceptDamagedLog = true },
            TimeProvider.System
        );
        Assert.Equal(Writes / 2, await WholeBatches(store));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Whole_logs_and_logs_torn_anywhere_behind_the_last_sync_are_never_taken_for_damaged(int seed)
    {
        var random = new Random(seed);
        _store = Open(_temporary["store"]);
        var shard = Path.Combine(_temporary["store"], "shard-00");
        var synced = 0L;
        for (var i = 0; i < 600; i++)
        {
            // Some end close to the end of a block, where a header does not fit, or nothing but a header.
            var length = random.Next(4) == 0 ? random.Next(100_000) : random.Next(3000);
            var durability = random.Next(10) > 0 ? Durability.Os : Durability.Fsync;
            await _store.WriteAsync(new StoreBatch().Put(StoreKey.Data($"{i}"), ValueOf(i, length + 1)), durability, Cancel);
            var log = Log(_temporary["store"]);
            if (durability == Durability.Fsync)
            {
                synced = EndOf(log);
            }

            if (i % 20 == 0)
            {
                Assert.Null(LogCheck.FindInLogs(shard));
                Assert.Null(LogCheck.FindInManifest(shard));
                var copy = Path.Combine(Directory.CreateDirectory(_temporary[$"{i}"]).FullName, Path.GetFileName(log));
                File.Copy(log, copy);
                Tear(copy, synced, random);
                Assert.Null(LogCheck.FindInLogs(Path.GetDirectoryName(copy)!));
                using (var file = File.OpenWrite(copy))
                {
                    file.SetLength(random.NextInt64(file.Length));
                }

                Assert.Null(LogCheck.FindInLogs(Path.GetDirectoryName(copy)!));
            }
        }
    }

    /// <summary>
    /// Makes zeros of a third of the sectors of a log, or of its pages, but for what is before <paramref name="synced"/>.
    /// </summary>
    private static void Tear(string log, long synced, Random random)
    {
        var bytes = File.ReadAllBytes(log);
        var missing = random.Next(2) == 0 ? Sector : Page;
        for (var from = synced / missing * missing; from < bytes.Length; from += missing)
        {
            if (random.Next(3) == 0)
            {
                bytes.AsSpan((int)Math.Max(from, synced)..(int)Math.Min(from + missing, bytes.Length)).Clear();
            }
        }

        File.WriteAllBytes(log, bytes);
    }

    /// <summary>Where the records of a short log begin.</summary>
    private static IEnumerable<int> RecordsIn(byte[] log)
    {
        for (var at = 0; at < log.Length && log[at + 6] != 0; at += HeaderBytes + log[at + 4] + (log[at + 5] << 8))
        {
            yield return at;
        }
    }

    private static void DeleteLogs(string store) =>
        Array.ForEach(Directory.GetFiles(store, "*.log", SearchOption.AllDirectories), File.Delete);

    private static void Overwrite(string file, long at, byte[] bytes)
    {
        using var stream = File.OpenWrite(file);
        stream.Position = at;
        stream.Write(bytes);
    }

    private static RocksDbStore Open(string directory) =>
        RocksDbStore.Open(new RocksDbStoreOptions { Directory = directory, Shards = 1 }, TimeProvider.System);

    /// <summary>How many batches are there, from the first on without a gap, each of them whole.</summary>
    private static async Task<int> WholeBatches(RocksDbStore store)
    {
        var page = await store.ScanAsync(StoreArea.Data, default, null, new Slot(Slot.Count - 1), 1000, int.MaxValue, Cancel);
        var batches = page.Records.GroupBy(r => r.Bytes.Span[0]).OrderBy(g => g.Key).ToList();
        Assert.Equal(Enumerable.Range(0, batches.Count).Select(i => (byte)i), batches.Select(g => g.Key));
        Assert.All(batches, batch => Assert.Equal(3, batch.Count()));
        return batches.Count;
    }

    /// <summary>Writes batches of three records, each synced, and returns how long the log was after each was acknowledged.</summary>
    private async Task<List<long>> WriteAsync()
    {
        _store = Open(_temporary["store"]);
        var ends = new List<long>();
        for (var i = 0; i < Writes; i++)
        {
            var batch = new StoreBatch();
            for (var k = 0; k < 3; k++)
            {
                batch.Put(StoreKey.Data($"{i} {k}"), ValueOf(i, 500));
            }

            Assert.Equal(StoreWrite.Done, await _store.WriteAsync(batch, Durability.Fsync, Cancel));
            ends.Add(EndOf(Log(_temporary["store"])));
        }

        return ends;
    }

    /// <summary>Writes batches that are not synced.</summary>
    private async Task WriteUnsyncedAsync(int first = Writes)
    {
        for (var i = 0; i < Unsynced; i++)
        {
            await WriteAsync(_store!, first + i, Durability.Os);
        }
    }

    /// <summary>Writes one small batch of three records.</summary>
    private static async Task WriteAsync(RocksDbStore store, int number, Durability durability)
    {
        var batch = new StoreBatch();
        for (var k = 0; k < 3; k++)
        {
            batch.Put(StoreKey.Data($"{number} {k}"), ValueOf(number, 100));
        }

        Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, durability, Cancel));
    }

    /// <summary>Writes one more record.</summary>
    private async Task WriteAsync(byte[] value) =>
        Assert.Equal(
            StoreWrite.Done,
            await _store!.WriteAsync(new StoreBatch().Put(StoreKey.Data("one more"), value), Durability.Fsync, Cancel)
        );

    private static byte[] ValueOf(int batch, int length)
    {
        var value = new byte[length];
        new Random(batch).NextBytes(value);
        value[0] = (byte)batch;
        return value;
    }

    private string Copy(string name) => StoreFiles.Copy(_temporary["store"], _temporary[name]);
}
