using System.Runtime.Versioning;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;
using static Toystore.Tests.Storage.ModelledStore;

namespace Toystore.Tests.Storage;

/// <summary>Votes, and the tombstones of new keys, are usually removed before RocksDB has seen them. Nobody can tell.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed class ShortLivedRecordsTests : IDisposable
{
    private const int StepsOfTrim = 7;
    private const int LogBytes = 256 << 10;

    private readonly TemporaryDirectory _temporary = new();
    private int _steps;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private int Trims => Volatile.Read(ref _steps) / StepsOfTrim;

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task Tombstones_that_outlive_a_file_of_the_log_and_a_short_scan_are_purged_without_reaching_a_sorted_file()
    {
        await using var store = Open(_temporary["store"]);
        var model = new ModelledStore(store);
        var keys = Enumerable.Range(0, 100).Select(static number => StoreKey.Data($"{{q}}{number}")).ToList();
        foreach (var (number, key) in keys.Index())
        {
            await model.Put(key).Put(Vote(number), 300).WriteAsync();
            await model.Bury(key, 300).Remove(Vote(number)).WriteAsync();
        }

        await AssertPagesAsync(store, model, Slot.Of("{q}"), recordsMax: 7);
        await TrimAsync(model);
        await TrimAsync(model);
        await AssertSurvivesKillAsync(model);
        keys.ForEach(key => model.Remove(key));
        await model.WriteAsync();
        await TrimAsync(model);
        Assert.InRange(SortedBytes(), 0, 15_000); // each kind has 30,000 random bytes
        await AssertSurvivesKillAsync(model);
    }

    [Fact]
    public async Task Tombstones_that_are_never_purged_are_saved_after_three_files_of_the_log()
    {
        await using var store = Open(_temporary["store"]);
        var model = new ModelledStore(store);
        for (var number = 0; number < 100; number++)
        {
            await model.Bury(StoreKey.Data($"k{number}"), 300).WriteAsync();
        }

        for (var trims = 1; trims <= 4; trims++)
        {
            await TrimAsync(model);
            Assert.Equal(trims == 4, SortedBytes() > 30_000);
        }

        await AssertSurvivesKillAsync(model);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_full_file_of_the_log_waits_for_the_removal_of_its_segments_until_the_next_file_is_full(bool areRemoved)
    {
        await using var store = Open(_temporary["store"]);
        var model = new ModelledStore(store);
        await model.Put(StoreKey.Data("first")).WriteAsync(); // a store defers no write before it has marked its names
        var segments = Enumerable.Range(0, 10).Select(Vote).ToList();
        segments.ForEach(segment => model.Put(segment, 10_000));
        await model.WriteAsync();
        await FillLogAsync(model);
        while (LogFiles() < 2)
        {
            await model.Remove(Vote(-1)).WriteAsync();
        }

        await AssertSurvivesKillAsync(model);
        Assert.Equal(0, Trims);
        if (areRemoved)
        {
            segments.ForEach(segment => model.Remove(segment));
        }
        else
        {
            await FillLogAsync(model);
        }

        while (Trims == 0)
        {
            await model.Remove(Vote(-1)).WriteAsync();
        }

        Assert.Equal(areRemoved, SortedBytes() < 50_000);
    }

    [Theory]
    [InlineData(1, 64 << 10)]
    [InlineData(2, 1 << 20)]
    [InlineData(3, 24 << 20)]
    public async Task Reads_pages_names_and_restarts_show_what_was_written(int seed, int tableBytes)
    {
        var random = new Random(seed);
        Dictionary<StoreKey, byte[]> expected;
        await using (var store = Open(_temporary["store"], tableBytes))
        {
            var model = new ModelledStore(store);
            for (var step = 0; step < 20_000; step++)
            {
                for (var changes = random.Next(1, 6); changes > 0; changes--)
                {
                    Change(model, random, step);
                }

                await model.WriteAsync();
                if (random.Next(1000) == 0)
                {
                    await AssertPagesAsync(store, model, Slot.Of("{q}"), recordsMax: random.Next(20, 500));
                }
                else if (random.Next(3000) == 0)
                {
                    await AssertNamesAsync(store, model, max: random.Next(20, 500));
                }
            }

            await store.CheckpointAsync(_temporary["copy"], Cancel);
            expected = model.Records;
        }

        Assert.InRange(Trims, 2, int.MaxValue);
        foreach (var directory in new[] { "store", "copy" })
        {
            await using var again = Open(_temporary[directory]);
            Assert.Equal(Describe(expected), Describe(await ReadAllAsync(again)));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(StepsOfTrim)]
    public async Task A_power_cut_at_any_step_of_deleting_a_file_of_the_log_loses_no_synced_write(int cutAt)
    {
        using var disk = new PowerCutDisk();
        using var reached = new SemaphoreSlim(0);
        using var allowed = new SemaphoreSlim(0);
        await using var store = Open(disk["store"], betweenSteps: () =>
        {
            reached.Release();
            allowed.Wait(TimeSpan.FromMinutes(1), Cancel);
        });
        var model = new ModelledStore(store);
        for (var step = 1; step <= StepsOfTrim; step++)
        {
            model.Put(Data("value", step)).Put(Data("deleted", step)).Put(Data("purged", step)).Bury(Data("grown", step));
            await model.Put(Vote(step)).Put(Vote(100 + step)).WriteAsync();
            await model.Bury(Data("deleted", step)).Bury(Data("purged", step)).WriteAsync();
        }

        await FillLogAsync(model);

        // The contents of the store after the last synced write, and after each later one. No write is synced after the third step.
        List<string[]> moments = [];
        for (var step = 1; step <= cutAt; step++)
        {
            Assert.True(await reached.WaitAsync(TimeSpan.FromMinutes(1), Cancel));
            var isSynced = step <= 3;
            await model.Bury(Data("grown", step), 500).Bury(Data("value", step)).WriteAsync(isSynced ? Durability.Fsync : Durability.Os);
            moments = [.. isSynced ? [] : moments, [.. Describe(model.Records)]];
            await model.Remove(Data("purged", step)).Remove(Vote(step)).WriteAsync();
            moments.Add([.. Describe(model.Records)]);
            if (step < cutAt)
            {
                allowed.Release();
            }
        }

        disk.CutPower(letGo: () =>
        {
            allowed.Release(StepsOfTrim);
            store.DisposeAsync().AsTask().Wait(Cancel);
        });
        await using var again = Open(disk["store"]);
        Assert.Contains(Describe(await ReadAllAsync(again)).ToArray(), moments);

        static StoreKey Data(string kind, int step) => StoreKey.Data($"{kind} {step}");
    }

    // Most keys are new, soon deleted, and purged much later. Their names are long, so that they fill many runs.
    private static void Change(ModelledStore model, Random random, int step)
    {
        var kind = random.Next(1000);
        var age = kind < 700 ? random.Next(10) : random.Next(2000, 2010);
        var number = random.Next(10) == 0 ? random.Next(20) : step - age;
        var key = StoreKey.Data($"{(number % 4 == 0 ? "" : "{q}")}{number}".PadRight(400));
        var vote = Vote(step - random.Next(20));
        _ = kind switch
        {
            < 2 => model.Put(key, RecordFormat.SmallBytesMax),
            < 50 => model.Put(vote, random.Next(8, 2000)),
            < 150 => model.Remove(vote),
            < 300 => model.Put(key, random.Next(8, 100)),
            < 700 => model.Bury(key, random.Next(8, 100)),
            _ => model.Remove(key),
        };
    }

    private static async Task AssertPagesAsync(RocksDbStore store, ModelledStore model, Slot slot, int recordsMax)
    {
        var found = new List<StoreRecord>();
        for (var isComplete = false; !isComplete; )
        {
            Key? after = found.Count == 0 ? default(Key?) : found[^1].Key.Key;
            var page = await store.ScanAsync(StoreArea.Data, slot, after, slot, recordsMax, bytesMax: 100_000, Cancel);
            found.AddRange(page.Records);
            isComplete = page.Complete;
        }

        var expected = KeysOf(model.Records).Where(key => Slot.Of(key) == slot).Order(Comparer<Key>.Create(StoreOrder.Compare));
        Assert.Equal(expected, found.Select(static record => record.Key.Key));
        Assert.All(found, record => Assert.Equal(model.Records[record.Key], record.Bytes.ToArray()));
    }

    private static async Task AssertNamesAsync(RocksDbStore store, ModelledStore model, int max)
    {
        var found = new List<Key>();
        for (var count = max; count == max; )
        {
            byte[] from = found.Count == 0 ? [] : [.. found[^1].Span, 0];
            var names = await store.NamesAsync(default, from, max, Cancel);
            found.AddRange(names!);
            count = names!.Count;
        }

        Assert.Equal(KeysOf(model.Records).Order(), found);
    }

    // Leaves no record behind.
    private static Task FillLogAsync(ModelledStore model) => model.Put(Vote(-1), 2 * LogBytes).Remove(Vote(-1)).WriteAsync();

    private async Task TrimAsync(ModelledStore model)
    {
        var before = Volatile.Read(ref _steps);
        await FillLogAsync(model);
        while (Volatile.Read(ref _steps) < before + StepsOfTrim)
        {
            // A trim begins with a write, and only once the thread of the last one has ended.
            if (Volatile.Read(ref _steps) == before)
            {
                await model.Remove(Vote(-1)).WriteAsync();
            }

            await Task.Delay(TimeSpan.FromMilliseconds(5), Cancel);
        }
    }

    private async Task AssertSurvivesKillAsync(ModelledStore model)
    {
        await using var crashed = Open(
            StoreFiles.Copy(_temporary["store"], _temporary[$"crashed {Trims}"]),
            betweenSteps: static () => { }
        );
        Assert.Equal(Describe(model.Records), Describe(await ReadAllAsync(crashed)));
    }

    private int LogFiles() =>
        Directory
            .EnumerateFiles(_temporary["store"], "*.log", SearchOption.AllDirectories)
            .Count(static file => new FileInfo(file).Length > 0);

    private long SortedBytes() =>
        new DirectoryInfo(_temporary["store"]).EnumerateFiles("*.sst", SearchOption.AllDirectories).Sum(static file => file.Length);

    private RocksDbStore Open(string directory, int tableBytes = 16 << 20, Action? betweenSteps = null) =>
        RocksDbStore.Open(
            new RocksDbStoreOptions
            {
                Directory = directory,
                Shards = 1,
                WriteBufferBytes = LogBytes / 4,
                RecordCacheBytes = tableBytes,
                FreeBytesReserve = 0,
                BetweenTrimSteps = betweenSteps ?? (() => Interlocked.Increment(ref _steps)),
            },
            TimeProvider.System
        );
}
