using System.Runtime.Versioning;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

/// <summary>Small records are in the log and in memory long before the database has them. Nobody can tell.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed class DeferredWritesTests : IDisposable
{
    private const int Large = RecordFormat.SmallBytesMax;

    private readonly TemporaryDirectory _temporary = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _temporary.Dispose();

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 32 << 10)]
    [InlineData(3, 16 << 20)]
    public async Task Reads_scans_names_checkpoints_and_restarts_show_what_was_written(int seed, int tableBytes)
    {
        var random = new Random(seed);
        var expected = new Dictionary<string, int>();
        var number = 0;
        for (var start = 0; start < 4; start++)
        {
            await using var store = Open(_temporary["store"], tableBytes);
            await AssertHoldsAsync(store, expected);
            for (var step = 0; step < 4000; step++)
            {
                var key = $"{{{random.Next(10)}}}{random.Next(30)}";
                Assert.Equal(expected.GetValueOrDefault(key), await ReadAsync(store, key));
                switch (random.Next(300))
                {
                    case 0:
                        Assert.Equal(StoreWrite.Done, await store.DropSlotAsync(StoreArea.Data, Slot.Of(key), Cancel));
                        expected = expected.Where(other => Slot.Of(other.Key) != Slot.Of(key)).ToDictionary();
                        break;
                    case 1:
                        await AssertHoldsAsync(store, expected);
                        break;
                    case < 20:
                        await store.WriteAsync(new StoreBatch().Delete(StoreKey.Data(key)), Durability.Os, Cancel);
                        expected.Remove(key);
                        break;
                    case var kind:
                        await WriteAsync(store, expected[key] = ++number, kind < 30 ? Large : random.Next(4, kind < 40 ? Large : 300), key);
                        break;
                }
            }

            if (start % 2 == 1)
            {
                await store.CheckpointAsync(_temporary[$"copy {start}"], Cancel);
                await WriteAsync(store, -1, 4, "afterwards");
                await using var copy = Open(_temporary[$"copy {start}"]);
                await AssertHoldsAsync(copy, expected);
                expected["afterwards"] = -1;
            }
        }
    }

    [Fact]
    public async Task A_key_that_is_written_again_and_again_takes_the_room_of_one_record()
    {
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 },
            TimeProvider.System
        );
        for (var number = 1; number <= 10_000; number++)
        {
            await WriteAsync(store, number, 1000, "k");
        }

        Assert.InRange(store.State.BytesUsed, 1000, 2 << 20); // RocksDB takes memory by the MiB
    }

    [Fact]
    public async Task Records_beside_votes_are_deferred_and_both_survive_a_crash()
    {
        const int Rounds = 1000;
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 },
            TimeProvider.System
        );
        for (var number = 1; number <= Rounds; number++)
        {
            var record = new byte[10_000];
            BitConverter.TryWriteBytes(record, number);
            var batch = new StoreBatch().Put(Vote(number), new byte[8]).Put(StoreKey.Data("k"), record).Delete(Vote(number - 1));
            Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Os, Cancel));
        }

        Assert.InRange(store.State.BytesUsed, 1000, 3 << 20);
        await using var crashed = Open(StoreFiles.Copy(_temporary["store"], _temporary["crashed"]));
        foreach (var each in new[] { store, crashed })
        {
            await AssertHoldsAsync(each, new() { ["k"] = Rounds });
            var votes = await each.ScanAsync(StoreArea.Votes, default, null, new Slot(Slot.Count - 1), Rounds, int.MaxValue, Cancel);
            Assert.Equal(Vote(Rounds), Assert.Single(votes.Records).Key);
        }

        static StoreKey Vote(int number) => new(StoreArea.Votes, Slot.Of("k"), $"vote {number}");
    }

    [Fact]
    public async Task Small_records_beside_a_large_one_are_deferred()
    {
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 },
            TimeProvider.System
        );
        for (var number = 1; number <= 100; number++)
        {
            var batch = new StoreBatch().Put(StoreKey.Data("large"), RecordOf("large", number, Large));
            for (var small = 0; small < 10; small++)
            {
                batch.Put(StoreKey.Data($"k{small}"), new byte[10_000]);
            }

            Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Os, Cancel));
        }

        Assert.InRange(store.State.BytesUsed, 1000, 5 << 20); // the small ones were 10 MB
    }

    [Fact]
    public async Task A_small_record_that_follows_a_large_one_of_its_key_in_a_batch_survives_a_crash()
    {
        await using var store = Open(_temporary["store"], tableBytes: 16 << 20, bufferBytes: 64 << 20);
        var key = StoreKey.Data("k");
        var last = RecordOf("k", 3, 100);
        await store.WriteAsync(new StoreBatch().Put(key, RecordOf("k", 1, 100)), Durability.Os, Cancel);
        await store.WriteAsync(new StoreBatch().Put(key, RecordOf("k", 2, Large)).Put(key, last), Durability.Os, Cancel);
        await using var crashed = Open(StoreFiles.Copy(_temporary["store"], _temporary["crashed"]));
        Assert.Equal(last, (await crashed.GetAsync(key, Cancel)).Bytes.ToArray());
    }

    [Fact]
    public async Task Batches_of_large_and_small_records_for_the_same_keys_survive_a_crash_in_their_order()
    {
        var random = new Random(1);
        var expected = new Dictionary<string, byte[]>();
        await using var store = Open(_temporary["store"], tableBytes: 16 << 20, bufferBytes: 64 << 20);
        for (var number = 1; number <= 200; number++)
        {
            var batch = new StoreBatch();
            for (var left = random.Next(1, 20); left > 0; left--)
            {
                var key = $"{{s}}{random.Next(12)}";
                expected[key] = RecordOf(key, (100 * number) + left, random.Next(5) == 0 ? Large : 100);
                batch.Put(StoreKey.Data(key), expected[key]);
            }

            Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Os, Cancel));
            await AssertRecordsAsync(store);
            if (number % 40 == 0)
            {
                await using var crashed = Open(StoreFiles.Copy(_temporary["store"], _temporary[$"crashed {number}"]));
                await AssertRecordsAsync(crashed);
                var names = await crashed.NamesAsync(default, default, 1000, Cancel);
                Assert.Equal(expected.Keys.Order(StringComparer.Ordinal), names!.Select(static name => name.ToString()));
            }
        }

        async Task AssertRecordsAsync(RocksDbStore each)
        {
            foreach (var (key, record) in expected)
            {
                Assert.Equal(record, (await each.GetAsync(StoreKey.Data(key), Cancel)).Bytes.ToArray());
            }
        }
    }

    [Fact]
    public async Task A_full_file_of_the_log_is_deleted_and_what_it_had_is_kept()
    {
        string first;
        await using (var store = Open(_temporary["store"]))
        {
            await WriteAsync(store, 1, 4, "early");
            await WriteAsync(store, 2, 4, "early");
            first = StoreFiles.Log(_temporary["store"]);
            for (var number = 1; number <= 400; number++)
            {
                await WriteAsync(store, number, 1000, "late");
            }
        }

        Assert.False(File.Exists(first));
        await using var again = Open(_temporary["store"]);
        await AssertHoldsAsync(again, new() { ["early"] = 2, ["late"] = 400 });
    }

    [Fact]
    public async Task Names_that_are_saved_in_the_background_are_listed_at_any_moment_and_go_with_their_keys()
    {
        await using var store = RocksDbStore.Open(
            new RocksDbStoreOptions { Directory = _temporary["store"], Shards = 1 },
            TimeProvider.System
        );
        var expected = new SortedSet<string>(StringComparer.Ordinal);
        for (var round = 0; round < 12; round++)
        {
            // The last write of a round makes enough names for a save to begin.
            var keys = Enumerable.Range(0, 2100).Select(number => $"{number * 7919 % 2100} {round}".PadRight(250)).ToArray();
            foreach (var some in keys.Chunk(100))
            {
                await WriteAsync(store, 1, 4, some);
            }

            expected.UnionWith(keys);
            if (round % 2 == 1 && expected.Max is { } last && expected.Remove(last))
            {
                await store.WriteAsync(new StoreBatch().Delete(StoreKey.Data(last)), Durability.Os, Cancel);
            }

            Assert.Equal(expected, (await store.NamesAsync(default, default, int.MaxValue, Cancel))!.Select(static key => key.ToString()));
        }
    }

    [Fact]
    public async Task A_log_cut_at_any_byte_has_the_batches_before_the_cut()
    {
        using var disk = new SmallDisk(mebibytes: 64); // syncs cost nothing there
        await using var store = Open(disk["store"]);
        var ends = new List<long>();
        for (var number = 1; number <= 3; number++)
        {
            await WriteAsync(store, number, 4, "a", "b");
            ends.Add(StoreFiles.EndOf(StoreFiles.Log(disk["store"])));
        }

        for (var cut = 0; cut <= ends[^1]; cut++)
        {
            using (var log = File.OpenWrite(StoreFiles.Log(StoreFiles.Copy(disk["store"], disk["cut"]))))
            {
                log.SetLength(cut);
            }

            await using (var opened = Open(disk["cut"]))
            {
                var whole = ends.Count(end => end <= cut);
                Assert.Equal((whole, whole), (await ReadAsync(opened, "a"), await ReadAsync(opened, "b")));
            }

            Directory.Delete(disk["cut"], recursive: true);
        }
    }

    // Sorted files have some of the latest writes, and the log is replayed over them.
    [Fact]
    public async Task A_power_cut_leaves_the_writes_up_to_some_moment_and_none_after_it()
    {
        using var disk = new PowerCutDisk();
        await using (var store = Open(disk["store"]))
        {
            await store.WriteAsync(new StoreBatch().Put(StoreKey.Data("{s}a"), BitConverter.GetBytes(1)), Durability.Fsync, Cancel);
            await WriteAsync(store, 2, 4, "{s}a", "{s}b");
            await store.CheckpointAsync(_temporary["copy"], Cancel); // which writes a sorted file
            disk.CutPower(letGo: () => store.DisposeAsync().AsTask().Wait(Cancel));
        }

        await using var again = Open(disk["store"]);
        await AssertHoldsAsync(again, new() { ["{s}a"] = 2, ["{s}b"] = 2 });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_synced_write_of_the_nodes_state_that_is_postponed_is_not_overtaken_by_the_next_one(bool withKey)
    {
        await using var store = Open(_temporary["store"]);
        var state = StoreKey.System("state");
        for (var round = 0; round < 10; round++)
        {
            await WriteAsync(store, round, 100_000, "unsynced");
            var first = store.WriteAsync(new StoreBatch().Put(state, "first"u8.ToArray()), Durability.Fsync, Cancel);
            var next = new StoreBatch().Put(state, "next"u8.ToArray());
            var second = store.WriteAsync(withKey ? next.Put(StoreKey.Data("k"), new byte[1]) : next, Durability.Os, Cancel);
            Assert.Equal((StoreWrite.Done, StoreWrite.Done), (await first, await second));
            Assert.Equal("next"u8.ToArray(), (await store.GetAsync(state, Cancel)).Bytes.ToArray());
        }
    }

    [Fact]
    public async Task A_synced_write_of_the_nodes_state_that_is_postponed_survives_a_power_cut_with_all_before_it()
    {
        using var disk = new PowerCutDisk();
        await using (var store = Open(disk["store"]))
        {
            await WriteAsync(store, 1, 40_000, "unsynced");
            var state = new StoreBatch().Put(StoreKey.System("state"), new byte[1]);
            Assert.Equal(StoreWrite.Done, await store.WriteAsync(state, Durability.Fsync, Cancel));
            disk.CutPower(letGo: () => store.DisposeAsync().AsTask().Wait(Cancel));
        }

        await using var again = Open(disk["store"]);
        Assert.Equal(StoreReadStatus.Found, (await again.GetAsync(StoreKey.System("state"), Cancel)).Status);
        await AssertHoldsAsync(again, new() { ["unsynced"] = 1 });
    }

    [Fact]
    public async Task Scans_show_unsaved_records_on_a_disk_so_full_that_the_database_takes_none()
    {
        using var disk = new SmallDisk(mebibytes: 64);
        var time = new FakeTimeProvider(); // the store does not notice that the disk is full until it moves
        await using var store = await OpenWithRefusingDatabaseAsync(disk, time);
        await WriteAsync(store, 2, 4, "k"); // the last page of the log has room
        Assert.Equal(StoreWrite.Full, await store.WriteAsync(new StoreBatch().Delete(StoreKey.Data("k")), Durability.Os, Cancel));
        time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<StoreException>(() => ScanAsync(store));

        // Once the writer has answered this, it has replayed the log.
        Assert.Equal(StoreWrite.Full, await store.WriteAsync(new StoreBatch().Delete(StoreKey.Data("k")), Durability.Fsync, Cancel));
        await AssertHoldsAsync(store, new() { ["k"] = 2 });
    }

    [Fact]
    public async Task A_listing_fails_rather_than_leave_out_names_that_the_database_has_refused()
    {
        using var disk = new SmallDisk(mebibytes: 64);
        var time = new FakeTimeProvider();
        await using var store = await OpenWithRefusingDatabaseAsync(disk, time);
        await WriteAsync(store, 2, 4, "new"); // the last page of the log has room
        time.Advance(TimeSpan.FromSeconds(1)); // the store notices that the disk is full, and does not open for writing again
        await Assert.ThrowsAsync<StoreException>(() => store.NamesAsync(default, default, 10, Cancel).AsTask());

        // Once the writer has answered this, it has replayed the log.
        Assert.Equal(StoreWrite.Full, await store.WriteAsync(new StoreBatch().Delete(StoreKey.Data("k")), Durability.Fsync, Cancel));
        await AssertHoldsAsync(store, new() { ["k"] = 1, ["new"] = 2 });
    }

    [Fact]
    public async Task No_reader_sees_half_of_a_batch_or_less_than_one_before_it()
    {
        await using var store = Open(_temporary["store"], tableBytes: 4 << 10);
        await WriteAsync(store, 1, 4, "{s}a", "{s}b");
        var seen = new int[3]; // by each reader
        var writing = Task.Run(WriteAllAsync, Cancel);
        await Task.WhenAll([writing, .. seen.Select((_, reader) => Task.Run(() => ReadAllAsync(reader), Cancel))]);

        async Task WriteAllAsync()
        {
            for (var number = 2; number <= 5000; number++)
            {
                await WriteAsync(store, number, number % 7 == 0 ? Large : 4 + (number % 200), "{s}a", "{s}b");
                Assert.Equal(number, await ReadAsync(store, "{s}b"));
            }
        }

        async Task ReadAllAsync(int reader)
        {
            while (!writing.IsCompleted)
            {
                var least = seen.Max();
                var number = reader == 0 ? Assert.Single((await ScanAsync(store)).Values.Distinct()) : await ReadAsync(store, "{s}a");
                Assert.True(number >= least, $"{number} after {least}");
                Volatile.Write(ref seen[reader], number);
                await Task.Yield();
            }
        }
    }

    // Writes the key "k", and fills the disk. RocksDB takes no writes once it has failed to write a sorted file.
    private async Task<RocksDbStore> OpenWithRefusingDatabaseAsync(SmallDisk disk, FakeTimeProvider time)
    {
        var store = RocksDbStore.Open(
            new RocksDbStoreOptions
            {
                Directory = disk["store"],
                Shards = 1,
                FreeBytesReserve = 16 << 20,
            },
            time
        );
        await WriteAsync(store, 1, 4, "k");
        disk.Fill();
        await Assert.ThrowsAsync<StoreException>(() => store.CheckpointAsync(_temporary["copy"], Cancel).AsTask());
        return store;
    }

    private static RocksDbStore Open(string directory, int tableBytes = 1 << 20, int bufferBytes = 64 << 10) =>
        RocksDbStore.Open(
            new RocksDbStoreOptions
            {
                Directory = directory,
                Shards = 1,
                WriteBufferBytes = bufferBytes,
                RecordCacheBytes = tableBytes,
                FreeBytesReserve = 0,
            },
            TimeProvider.System
        );

    private static async Task WriteAsync(RocksDbStore store, int number, int length, params string[] keys)
    {
        var batch = new StoreBatch();
        var record = new byte[length];
        BitConverter.TryWriteBytes(record, number);
        Array.ForEach(keys, key => batch.Put(StoreKey.Data(key), record));
        Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Os, Cancel));
    }

    private static byte[] RecordOf(string key, int number, int length)
    {
        var dot = new Dot(new ActorId(new NodeId(1), 2), new HybridTime((ulong)number));
        var container = Container.Empty.Put(new Sibling(dot, new byte[length], "text/plain"), default);
        return RecordFormat.Encode(StoreKey.Data(key), container, RecordFlags.None);
    }

    private static async Task<int> ReadAsync(RocksDbStore store, string key) =>
        await store.GetAsync(StoreKey.Data(key), Cancel) is { Status: not StoreReadStatus.Absent } read
            ? BitConverter.ToInt32(read.Bytes.Span)
            : 0;

    private static async Task<Dictionary<string, int>> ScanAsync(RocksDbStore store)
    {
        var page = await store.ScanAsync(StoreArea.Data, default, null, new Slot(Slot.Count - 1), 1000, int.MaxValue, Cancel);
        return page.Records.ToDictionary(record => record.Key.Key.ToString(), record => BitConverter.ToInt32(record.Bytes.Span));
    }

    private static async Task AssertHoldsAsync(RocksDbStore store, Dictionary<string, int> expected)
    {
        var names = await store.NamesAsync(default, default, 1000, Cancel);
        var shown = new List<int>();
        await store.ShowKeysAsync(names!, (in _, _, record) => shown.Add(BitConverter.ToInt32(record)), Cancel);
        Assert.Equal(expected.Keys.Order(StringComparer.Ordinal), names!.Select(static name => name.ToString()));
        Assert.Equal(expected.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => pair.Value), shown);
        Assert.Equal(expected, await ScanAsync(store));
    }
}
