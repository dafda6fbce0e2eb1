using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Collections;

/// <summary>
/// Tidies up after collections that have ended without their elements: by expiry, or by a write or delete of their key alone. Once the
/// floor has passed that, no head can come that shows these elements, and each owner purges its own. Also has concurrent heads merged
/// into one, so that listings show the key as commands do. Nobody is told when a head is replaced by that of a new collection, so all
/// elements are looked through after a start, and again after each <c>betweenWalks</c>.
/// </summary>
internal sealed class CollectionTidier(
    CoordinationParts parts,
    LocalElements local,
    SlotFloors floors,
    UntidySlots untidy,
    TimeSpan betweenWalks,
    Func<ICommandRunner> commands
) : IBackgroundJob
{
    private const int NotedMax = 100_000;
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WithoutPause = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new(); // guards the two fields below
    private Dictionary<Key, HybridTime> _noted = []; // with the floor that each waits for
    private bool _mayHaveMissed = true; // after a start, and when there was no room for a note
    private Task _loop = Task.CompletedTask;
    private long _pausedAt;
    private long _walkedAt;

    /// <summary>Notes a key whose collection may have ended, or whose head may have to be written anew.</summary>
    public void Note(Key key) => Note(Key.From(key.Span.ToArray()), default);

    /// <inheritdoc/>
    public void Start() => _loop = WorkAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _loop;
        _stopping.Dispose();
    }

    private void Note(Key key, HybridTime floor)
    {
        lock (_lock)
        {
            _mayHaveMissed |= _noted.Count >= NotedMax;
            if (_noted.Count < NotedMax)
            {
                _noted[key] = _noted.TryGetValue(key, out var earlier) && earlier < floor ? earlier : floor;
            }
        }
    }

    private async Task WorkAsync()
    {
        try
        {
            while (true)
            {
                await Task.Delay(BetweenLooks, parts.Time, _stopping.Token);
                _pausedAt = parts.Time.GetTimestamp();
                if (floors.IsLoaded && parts.Cluster.Now.Topology.Level.Number >= ClusterLevel.OfCollections)
                {
                    await LookAsync();
                }
            }
        }
        catch (Exception problem) when (problem is OperationCanceledException or ObjectDisposedException)
        {
            // the node stops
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
            walks = (_mayHaveMissed || parts.Time.GetElapsedTime(_walkedAt) >= betweenWalks) && _noted.Count < NotedMax / 2;
            _walkedAt = walks ? parts.Time.GetTimestamp() : _walkedAt;
            _mayHaveMissed &= !walks;
        }

        foreach (var key in due)
        {
            await TidyAsync(key, isSuspect: true);
        }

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
                foreach (var key in keys.Where(static key => key.Length > 0))
                {
                    await TidyAsync(key, isSuspect: false);
                }

                from = from is not null && keys[^1].Length > 0 ? KeyGroups.Beyond(ElementKeys.PrefixOf(keys[^1])) : from;
            }

            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    // `isSuspect`: true to have the first owner look at the head, even if the key has only one.
    private async Task TidyAsync(Key key, bool isSuspect)
    {
        await PauseAsync();
        var slot = Slot.Of(key);
        if (!parts.Cluster.Now.Owns(slot))
        {
            return;
        }

        var (record, unknowing, _) = await parts.Replica.ReadAsync(key, _stopping.Token);
        var isPlain = !isSuspect && record.Siblings is [{ Kind: ValueKind.Collection }];
        var head = CollectionHead.Of(record, UnixTime.From(parts.Time.GetUtcNow()));
        var isSettled = isPlain || head is null || await commands().RunAsync(Words.Of(NodeCommands.Settle, key)) == Reply.Zero;
        var wanted =
            !isSettled || unknowing || !record.Context.Entries.IsEmpty
                ? Later(ListedIn(record), head?.AwaitsUntil ?? default)
                : await PurgeAsync(key, record);
        if (wanted is { } floor)
        {
            // Floors rise only while somebody waits for them. Concurrent heads that could not be merged are tried again soon.
            untidy.Note(slot, StoreOrder.HashOf(key), floor);
            Note(key, !isSettled && record.Siblings.Length > 1 ? default : floor);
        }
    }

    // Purges the elements that no head of a record shows. Returns the floor that the remaining ones wait for; null if there are none.
    private async Task<HybridTime?> PurgeAsync(Key key, Container head)
    {
        // A string hides the heads before it for good: whatever replaces it replaces them.
        var versions = head.Siblings.ToArray();
        var shown = versions[(Array.FindLastIndex(versions, static version => version.Kind == ValueKind.Bytes) + 1)..]
            .SelectMany(static version => CollectionHead.Read(version)?.Generations ?? [])
            .ToHashSet();
        var (floor, wanted) = (head.Context.Floor, default(HybridTime?));
        try
        {
            await local.ReadPagesAsync(key, PurgePageAsync);
        }
        catch (StoreException)
        {
            return floor.Next;
        }

        return wanted;

        async ValueTask PurgePageAsync(List<HeldKey> page)
        {
            foreach (var held in page)
            {
                if (held.Container.Siblings.ToArray().Any(IsOrphan) && !await IsPurgedAsync(held.Key, held.Container))
                {
                    wanted = Later(wanted ?? floor, ListedIn(held.Container));
                }
            }

            await PauseAsync();
        }

        bool IsOrphan(Sibling version) => ElementRecords.GenerationOf(version) is { } generation && !shown.Contains(generation);

        // An element above the floor under which the head was read may belong to a head that has not arrived.
        async Task<bool> IsPurgedAsync(Key record, Container container) =>
            container.Context.Under(floor).Entries.IsEmpty
            && await parts.Replica.PurgeAsync(record, version => version.Dot.Time <= floor && IsOrphan(version)) == StoreWrite.Done;
    }

    private static HybridTime ListedIn(Container container) => ((VersionView)container).Listed;

    private static HybridTime Later(HybridTime one, HybridTime other) => one > other ? one : other;

    // Pauses for as long as it has worked, so that at least half of a processor is left to clients.
    private async ValueTask PauseAsync()
    {
        _stopping.Token.ThrowIfCancellationRequested();
        if (parts.Time.GetElapsedTime(_pausedAt) >= WithoutPause)
        {
            await Task.Delay(WithoutPause, parts.Time, _stopping.Token);
            _pausedAt = parts.Time.GetTimestamp();
        }
    }
}
