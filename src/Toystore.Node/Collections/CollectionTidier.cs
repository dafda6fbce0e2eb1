using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Collections;

/// <summary>
/// Purges the element records that a collection leaves behind when it expires, or when only its key is overwritten or deleted. A delayed
/// head could show them again, so each owner waits until the slot's floor (the time up to which all owners have all writes) has passed the
/// end of the collection. It then purges its own records, and evicts the collection from memory. Also has concurrent heads merged into one,
/// so that listings show the key as commands do. Nobody is told when a head is replaced by that of a new collection, so all elements are
/// scanned after a start, and again after each <c>betweenWalks</c>.
/// </summary>
internal sealed class CollectionTidier(
    CurrentCluster current,
    Replica replica,
    TimeProvider time,
    LocalElements local,
    CollectionCache cache,
    ReplacedElements replaced,
    SlotFloors floors,
    UntidySlots untidy,
    TimeSpan betweenWalks,
    Func<ICommandRunner> commands
) : BackgroundLoop
{
    private const int NotedMax = 100_000;
    private const int KeysAtOnce = 128;
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WorkBetweenPauses = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new(); // guards the three fields below
    private Dictionary<Key, HybridTime> _noted = []; // with the floor that each waits for
    private bool _mayHaveMissed = true; // after a start, and when there was no room for a note
    private int _notedSinceLook;
    private long _pausedAt;
    private long _walkedAt;

    /// <summary>True if notes come faster than they are dealt with. A note that does not fit costs a scan of all elements.</summary>
    public bool IsBehind => Volatile.Read(ref _notedSinceLook) >= NotedMax / 2;

    /// <summary>Notes a key whose collection may have ended, or whose head may have to be written anew.</summary>
    public void Note(Key key) => Note(Key.From(key.Span.ToArray()), default);

    private void Note(Key key, HybridTime floor)
    {
        lock (_lock)
        {
            _notedSinceLook += floor == default && _notedSinceLook < NotedMax ? 1 : 0;
            _mayHaveMissed |= _noted.Count >= NotedMax;
            if (_noted.Count < NotedMax)
            {
                _noted[key] = _noted.TryGetValue(key, out var earlier) && earlier < floor ? earlier : floor;
            }
        }
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        while (true)
        {
            await Task.Delay(BetweenLooks, time, Stopping);
            _pausedAt = time.GetTimestamp();
            if (floors.IsLoaded)
            {
                await replaced.RemoveAsync(Stopping);
                await LookAsync();
            }
        }
    }

    private async Task LookAsync()
    {
        List<Key> due;
        bool walks;
        lock (_lock)
        {
            due = [.. _noted.Where(each => each.Value <= floors[Slot.Of(each.Key)]).Select(static each => each.Key)];
            due.ForEach(key => _noted.Remove(key));
            _notedSinceLook = 0;
            walks = (_mayHaveMissed || time.GetElapsedTime(_walkedAt) >= betweenWalks) && _noted.Count < NotedMax / 2;
            if (walks)
            {
                _walkedAt = time.GetTimestamp();
            }

            _mayHaveMissed &= !walks;
        }

        await TidyAsync(due.OrderBy(static key => Slot.Of(key).Index), isSuspect: true);
        if (walks && !await WalkAsync())
        {
            lock (_lock)
            {
                _mayHaveMissed = true;
            }
        }
    }

    // Looks at the key of every collection that has elements here. Returns false if the disk could not be read.
    private async Task<bool> WalkAsync()
    {
        try
        {
            for (byte[]? from = []; from is not null; )
            {
                (var records, from) = await local.KeysAsync(ElementKeys.Mark.ToArray(), from);
                var keys = records
                    .Select(static record => ElementKeys.TryGetCollection(record, out var key) ? key : default)
                    .Distinct()
                    .ToList();
                await TidyAsync(keys.Where(static key => key.Length > 0), isSuspect: false);
                if (from is not null && keys[^1].Length > 0)
                {
                    from = KeyGroups.Beyond(ElementKeys.PrefixOf(keys[^1]));
                }
            }

            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    // `isSuspect`: true to have the leader look at a head, even if its key has only one.
    private async Task TidyAsync(IEnumerable<Key> keys, bool isSuspect)
    {
        foreach (var some in keys.Chunk(KeysAtOnce))
        {
            var purges = new Dictionary<Key, Purge>();
            foreach (var key in some)
            {
                await PauseAsync();
                if (await SettleAsync(key, isSuspect) is { } record)
                {
                    purges[key] = new Purge(record);
                }
            }

            await PurgeAsync(purges);
        }
    }

    // Returns the record of a key if it is final about which elements show. Otherwise the key is noted again, unless this node is no owner.
    private async ValueTask<Container?> SettleAsync(Key key, bool isSuspect)
    {
        if (!current.Now.Whole.Owns(Slot.Of(key)))
        {
            return null;
        }

        var (record, unknowing, _) = await replica.ReadAsync(key, Stopping);
        if (!unknowing && CollectionHead.WithoutOutdatedRepairs(record) is { } uncovered)
        {
            // This needs no dot, so the string keeps its place among later writes that have not arrived yet.
            await replica.MergeAsync(key, uncovered, Durability.Os, completes: false);
            Note(key, default);
            return null;
        }

        var isPlain = !isSuspect && record.Siblings is [{ Kind: ValueKind.Collection }];
        var head = CollectionHead.Of(record, UnixTime.From(time.GetUtcNow()));
        if (head is null && !unknowing && cache.Find(key) is { Loading.IsCompleted: true })
        {
            cache.Remove(key);
        }

        // The leader would only write a head again whose elements are still awaited.
        var isEarly = record.Siblings.Length == 1 && head is { IsUnconfirmed: false } && head.AwaitsUntil > record.Context.Floor;
        var isSettled = isPlain || isEarly || head is null || await commands().RunAsync(Words.Of(NodeCommands.Settle, key)) == Reply.Zero;
        if (!isSettled || unknowing || !record.Context.Entries.IsEmpty)
        {
            // Concurrent heads that could not be merged are tried again soon.
            Postpone(key, Later(ListedIn(record), head?.AwaitsUntil ?? default), isRetriedSoon: !isSettled && record.Siblings.Length > 1);
            return null;
        }

        return record;
    }

    // Purges the elements that no head of their key shows, and notes the keys again whose elements have to wait for a higher floor.
    private async Task PurgeAsync(Dictionary<Key, Purge> purges)
    {
        try
        {
            await PurgePagesAsync(purges);
        }
        catch (StoreException) when (purges.Count > 1)
        {
            // A collection that cannot be read must not hold up the others.
            foreach (var (key, purge) in purges)
            {
                await PurgeAsync(new Dictionary<Key, Purge> { [key] = purge });
            }

            return;
        }
        catch (StoreException)
        {
            foreach (var purge in purges.Values)
            {
                purge.WaitsFor = purge.Floor.Next;
            }
        }

        foreach (var (key, purge) in purges)
        {
            if (purge.WaitsFor is { } floor)
            {
                Postpone(key, floor, isRetriedSoon: false);
            }
        }
    }

    private async Task PurgePagesAsync(Dictionary<Key, Purge> purges)
    {
        // Each page has a watch of its own, which would otherwise fill up with the purges of a large collection.
        var watch = replica.WatchWrites();
        try
        {
            await local.ReadPagesAsync([.. purges.Keys], async page =>
            {
                await PurgePageAsync(page, purges, watch);
                await PauseAsync();
                watch.Dispose();
                watch = replica.WatchWrites();
            });
        }
        finally
        {
            watch.Dispose();
        }
    }

    private async ValueTask PurgePageAsync(List<HeldKey> page, Dictionary<Key, Purge> purges, WriteWatch watch)
    {
        var sweeps = new List<KeySweep>(page.Count);
        var swept = new List<(Purge Purge, Container Container)>(page.Count);
        foreach (var (record, container, unknowing) in page)
        {
            if (
                !ElementKeys.TryGetCollection(record, out var key)
                || !purges.TryGetValue(key, out var purge)
                || !purge.HasOrphan(container)
            )
            {
                continue;
            }

            // An element above the floor under which the head was read may belong to a head that has not arrived.
            var floor = purge.Floor;
            if (container.Context.Under(floor).Entries.IsEmpty)
            {
                var seen = unknowing ? null : container;
                sweeps.Add(
                    new KeySweep(record, seen, LastWriteWins: false, version => version.Dot.Time <= floor && purge.IsOrphan(version))
                );
                swept.Add((purge, container));
            }
            else
            {
                purge.WaitFor(container);
            }
        }

        foreach (var ((purge, container), outcome) in swept.Zip(await replica.SweepAsync(sweeps, watch)))
        {
            if (outcome != StoreWrite.Done)
            {
                purge.WaitFor(container);
            }
        }
    }

    private void Postpone(Key key, HybridTime floor, bool isRetriedSoon)
    {
        untidy.Note(Slot.Of(key), StoreOrder.HashOf(key), floor); // floors rise only while somebody waits for them
        Note(key, isRetriedSoon ? default : floor);
    }

    private static HybridTime ListedIn(Container container) => ((VersionView)container).Listed;

    private static HybridTime Later(HybridTime one, HybridTime other) => one > other ? one : other;

    // Pauses for as long as it has worked, so that at least half of a processor is left to clients.
    private async ValueTask PauseAsync()
    {
        Stopping.ThrowIfCancellationRequested();
        if (time.GetElapsedTime(_pausedAt) >= WorkBetweenPauses)
        {
            await Task.Delay(WorkBetweenPauses, time, Stopping);
            _pausedAt = time.GetTimestamp();
        }
    }

    // The purge of one key's elements, given the record of that key.
    private sealed class Purge(Container head)
    {
        private readonly HashSet<ulong> _shown = ShownBy(head.Siblings);

        public HybridTime Floor { get; } = head.Context.Floor;

        // The floor that the remaining elements wait for; null if none do.
        public HybridTime? WaitsFor { get; set; }

        public bool IsOrphan(Sibling version) => ElementRecords.GenerationOf(version) is { } generation && !_shown.Contains(generation);

        public bool HasOrphan(Container element)
        {
            foreach (var version in element.Siblings)
            {
                if (IsOrphan(version))
                {
                    return true;
                }
            }

            return false;
        }

        public void WaitFor(Container element) => WaitsFor = Later(WaitsFor ?? Floor, ListedIn(element));

        private static HashSet<ulong> ShownBy(ReadOnlySpan<Sibling> versions)
        {
            var shown = new HashSet<ulong>();
            foreach (var version in versions)
            {
                if (version.Kind == ValueKind.Bytes)
                {
                    shown.Clear(); // a string hides the heads before it for good: whatever replaces it replaces them
                }
                else if (CollectionHead.Read(version) is { } read)
                {
                    shown.UnionWith(read.RecordGenerations);
                }
            }

            return shown;
        }
    }
}
