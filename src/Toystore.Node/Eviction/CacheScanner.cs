using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;
using Toystore.Storage;

namespace Toystore.Node.Eviction;

/// <summary>
/// Feeds this node's stored records to the caches' indexes, page by page, wrapping around at the end of the store. A <em>full scan</em>
/// runs after a start, a newly marked cache and a move of slots. It also finds the expiring hash fields whose timers were dropped.
/// Otherwise the scanner only refills the pools of eviction candidates that are partial (<see cref="CandidatePool.IsPartial"/>). Not
/// thread-safe.
/// </summary>
internal sealed class CacheScanner(CurrentCluster current, IStore store, TimeProvider time, ExpiryQueue fieldTimers)
{
    /// <summary>The number of keys that a page counts for even if it has fewer. This bounds the work for a sparse cache.</summary>
    public const int PageKeysMin = PageRecords / 6;

    private const int PageRecords = 4096;
    private const int PageBytes = 16 << 20;

    private static readonly TimeSpan BetweenFullScans = TimeSpan.FromHours(6); // a write that failed may be on the disk after all
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan BetweenScansForFields = TimeSpan.FromMinutes(1);
    private static readonly StorePlace End = new(StoreArea.Data, new Slot(Slot.Count - 1));

    private Cache[] _scanned = []; // the caches when the last full scan began
    private ulong _scannedMoves;
    private Deadline _nextFullScan;
    private Deadline _nextScanForFields;
    private int _slot;
    private Key? _after;
    private long _keysToFind; // for partial pools

    /// <summary>True while a full scan is under way.</summary>
    public bool IsInFullScan { get; private set; }

    /// <summary>Requests a full scan for a cache.</summary>
    public void Rescan(Cache cache)
    {
        cache.IsScanned = false;
        _scanned = [];
    }

    /// <summary>Asks the next scan to find this many more keys for the pools.</summary>
    public void Refill(int keys) => _keysToFind += keys;

    /// <summary>Reads the records that are due: the heads that samples lack, and some pages.</summary>
    public async Task AdvanceAsync(CacheSet set, CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        var hasMoved = cluster.Topology.IsSettled && cluster.Ring.LastChange != _scannedMoves;
        var hasNewCache = set.All.Except(_scanned).Any();
        if (hasNewCache || (!IsInFullScan && (hasMoved || _nextFullScan.HasPassed(time) || LacksFieldTimers())))
        {
            _scannedMoves = cluster.Ring.LastChange;
            _nextFullScan = Deadline.After(BetweenFullScans, time);
            IsInFullScan = true;
            MoveTo(0);
        }

        _scanned = set.All;
        if (IsInFullScan)
        {
            _keysToFind = Math.Max(_keysToFind, 2 * PageKeysMin);
        }

        do
        {
            await ReadAsync(set, readsPage: _keysToFind > 0, cancellationToken);
        } while (_keysToFind > 0);
    }

    /// <summary>Lets go of the caches, since none is marked any more.</summary>
    public void Clear() => _scanned = [];

    private bool LacksFieldTimers() =>
        _nextScanForFields.HasPassed(time) && fieldTimers.TakeDropped(UnixTime.From(time.GetUtcNow())) is not null;

    private async Task ReadAsync(CacheSet set, bool readsPage, CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        var now = UnixTime.From(time.GetUtcNow());
        var heads = set.All.SelectMany(static cache => cache.Index.BeginRead()).ToList();
        var found = 0;
        try
        {
            if (heads.Count > 0)
            {
                await store.ShowKeysAsync(heads, Visit, cancellationToken);
            }

            if (readsPage)
            {
                var from = new StorePlace(StoreArea.Data, new Slot((ushort)_slot));
                var last = await store.ShowAsync(from, _after, End, PageRecords, PageBytes, Visit, cancellationToken);
                MoveTo(last?.Slot.Index ?? Slot.Count, last?.Key);
            }
        }
        catch (StoreException)
        {
            MoveTo(_slot + 1); // one damaged slot must not hide the others
            _nextFullScan = Deadline.After(AfterFailure, time);
        }

        _keysToFind -= readsPage ? Math.Max(found, PageKeysMin) : 0;
        var endsScan = _slot == Slot.Count;
        foreach (var cache in set.All)
        {
            cache.Index.EndRead(endsScan);
            cache.IsScanned |= endsScan;
        }

        if (endsScan)
        {
            if (IsInFullScan)
            {
                _nextScanForFields = Deadline.After(BetweenScansForFields, time);
            }

            IsInFullScan = false;
            _keysToFind = 0;
            MoveTo(0);
        }

        void Visit(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            if (!cluster.Whole.Owns(place.Slot) || (!ElementKeys.Has(name) && !IsLiveInCache(place, name, bytes)))
            {
                return;
            }

            var stored = new StoreKey(place.Area, place.Slot, Key.From(name.ToArray()));
            if (
                CacheRecord.TryGetClientKey(stored.Key, out var key)
                && set.CacheOf(key) is { } cache
                && CacheRecord.Of(stored, bytes) is { } record
            )
            {
                cache.Index.NoteFound(key, record, now);
                if (record.FieldDueAt != default && IsInFullScan)
                {
                    fieldTimers.Add(stored.Key, record.FieldDueAt);
                }

                found += ElementKeys.Has(name) ? 0 : 1;
            }
        }

        // This allocates nothing: most records of a busy cache are tombstones.
        bool IsLiveInCache(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes) =>
            set.Marks.IndexOf(name) >= 0
            && RecordFormat.TryGlance(place, name, StoreOrder.HashOf(name), bytes, out var glance, out _)
            && glance.ShowsAt(now);
    }

    private void MoveTo(int slot, Key? after = null)
    {
        _slot = slot;
        _after = after;
    }
}
