using Toystore.Commands;
using Toystore.Node.Collections;
using Toystore.Node.Runtime;

namespace Toystore.Tests.Node.Collections;

/// <summary>A cache with a share of 25 units, in a heap of 100, and collections of just under one unit each.</summary>
public sealed class FullCacheTests : IAsyncDisposable
{
    private const long Unit = 1 << 20;

    private static readonly Element Content = Element.Of([], new byte[Unit - 2000]);

    private readonly FakeTimeProvider _time = new();
    private readonly FakeLogger _log = new();
    private readonly FakeHeap _heap = new();
    private readonly CollectionReloads _reloads;
    private readonly CollectionCache _cache;

    public FullCacheTests()
    {
        _reloads = new CollectionReloads(_log, _time);
        _cache = new CollectionCache(25 * Unit, _heap, _reloads, _time);
        _cache.Start();
    }

    private long Cached => (_cache.Bytes + Unit - 1) / Unit;

    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    [Theory]
    [InlineData(25, 1, 0)]
    [InlineData(26, 1, 5)]
    [InlineData(30, 1, 9)]
    [InlineData(30, 3, 9)]
    [InlineData(100, 1, 79)]
    public void Cycling_through_collections_reloads_a_constant_number_on_each_pass(int count, int usesEach, int loadsEachPass)
    {
        Assert.Equal(count, LoadsOfPass("a", count, usesEach));
        Assert.All(Enumerable.Range(0, 50), _ => Assert.Equal(loadsEachPass, LoadsOfPass("a", count, usesEach)));
        Assert.InRange(_reloads.Count, 45 * loadsEachPass, 50 * loadsEachPass); // a few traces overwrite each other
        Assert.Equal(25, Cached);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(20)]
    [InlineData(25)]
    public void A_new_working_set_is_in_memory_after_three_passes(int count)
    {
        LoadsOfPass("old", 30);
        LoadsOfPass("old", 30);
        Assert.InRange(Enumerable.Range(0, 3).Sum(_ => LoadsOfPass("new", count)), count, 2.2 * count);
        Assert.Equal(0, LoadsOfPass("new", count));
    }

    [Fact]
    public void Collections_that_are_used_once_evict_stable_ones_only_after_those_were_long_idle()
    {
        LoadsOfPass("stable", 20);
        LoadsOfPass("scan", 300);
        Assert.Equal(0, LoadsOfPass("stable", 20));
        LoadsOfPass("longer scan", 500);
        Assert.Equal(20, LoadsOfPass("stable", 20));
    }

    [Fact]
    public void The_cache_borrows_free_memory()
    {
        Borrow();
        Assert.Equal((50, 0, 0), (Cached, LoadsOfPass("a", 50), _heap.Collections));
        LoadsOfPass("a", 60);
        Assert.Equal(50, Cached);
    }

    [Fact]
    public void Young_garbage_is_left_to_the_runtime()
    {
        Borrow();
        Pass(_heap.Reading with { Used = 78 * Unit, Kept = 56 * Unit });
        Assert.Equal((50, 0), (Cached, _heap.Collections));
    }

    [Fact]
    public void Old_garbage_starts_one_garbage_collection_and_evicts_nothing()
    {
        Borrow();
        Pass(_heap.Reading with { Used = 78 * Unit, Kept = 65 * Unit });
        Assert.Equal((50, 1), (Cached, _heap.Collections));
        CollectGarbage(otherUnits: 5);
        Assert.Equal((50, 1), (Cached, _heap.Collections));
    }

    [Theory]
    [InlineData(20, 35)]
    [InlineData(45, 25)]
    public void An_idle_cache_gives_back_what_others_need_and_borrows_it_again_afterwards(int otherUnits, int kept)
    {
        Borrow();
        CollectGarbage(otherUnits);
        Assert.Equal(kept, Cached);
        CollectGarbage(otherUnits: 5);
        Assert.Equal((50 - kept, 50), (LoadsOfPass("a", 50), Cached));
    }

    [Fact]
    public void A_nearly_full_heap_gets_its_excess_back_once_without_waiting_for_the_garbage_collector()
    {
        Borrow();
        Pass(_heap.Reading with { Used = 90 * Unit, Kept = 90 * Unit });
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.InRange(Cached, 39, 40);
    }

    [Theory]
    [InlineData(55, true)]
    [InlineData(90, false)]
    public void A_failed_allocation_is_worth_a_retry_only_if_compacting_frees_the_heap(int liveUnits, bool hasRoom)
    {
        _heap.Reading = new HeapReading(100 * Unit, Used: 99 * Unit, Kept: 99 * Unit, liveUnits * Unit, LastFullGc: 1);
        Assert.Equal(hasRoom, _cache.TryMakeRoom());
    }

    [Fact]
    public void The_cache_shrinks_when_the_machine_runs_out_of_memory()
    {
        Borrow();
        Pass(_heap.Reading with { Limit = 80 * Unit });
        Assert.Equal(39, Cached);
    }

    [Theory]
    [InlineData(30, 0)]
    [InlineData(100, 2)]
    public void Many_reloads_are_logged_every_ten_minutes_and_a_few_are_not(int count, int warnings)
    {
        for (var minute = 0; minute < 15; minute++)
        {
            LoadsOfPass("a", count);
            _time.Advance(TimeSpan.FromSeconds(61));
        }

        Assert.Equal(warnings, _log.Collector.Count);
        Assert.All(_log.Collector.GetSnapshot(), static line => Assert.Contains("25 MiB", line.Message, StringComparison.Ordinal));
    }

    // Fills the cache while other objects take five units.
    private void Borrow()
    {
        _heap.Reading = new HeapReading(100 * Unit, Used: 5 * Unit, Kept: 5 * Unit, Live: 5 * Unit, LastFullGc: 1);
        Assert.Equal(50 * Unit, _cache.FitToHeap());
        LoadsOfPass("a", 50);
    }

    private void CollectGarbage(int otherUnits)
    {
        var live = _cache.Bytes + (otherUnits * Unit);
        Pass(new HeapReading(100 * Unit, live, live, live, _heap.Reading.LastFullGc + 1));
    }

    private void Pass(HeapReading reading)
    {
        _heap.Reading = reading;
        _time.Advance(TimeSpan.FromMilliseconds(100));
        _time.Advance(TimeSpan.FromMilliseconds(100));
    }

    private int LoadsOfPass(string prefix, int count, int usesEach = 1)
    {
        var loads = 0;
        for (var use = 0; use < count * usesEach; use++)
        {
            var key = $"{prefix}{use / usesEach}";
            if (_cache.Find(key) is not { } cached)
            {
                loads++;
                _heap.Reading = _heap.Reading with { Used = _heap.Reading.Used + Unit };
                _cache.Add(cached = new CachedCollection(key, [1], new Collection(KeyType.List), since: 0));
                cached.Collection.Replace(null, Content);
            }

            _cache.NoteUse(cached);
        }

        return loads;
    }

    // It has nothing to lend until a test gives it a limit.
    private sealed class FakeHeap : IHeap
    {
        public HeapReading Reading { get; set; }

        public int Collections { get; private set; }

        public HeapReading Read() => Reading;

        public void Collect() => Collections++;

        public void Compact() => Reading = Reading with { Used = Reading.Live, Kept = Reading.Live };
    }
}
