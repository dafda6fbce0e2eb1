using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>
/// Lists this node's keys as its part of a listing. The cost follows the keys that are listed: those with a rare prefix are found by name,
/// slots that have none according to their trees are skipped, and records are read in place.
/// </summary>
internal sealed class KeyScanner(CurrentCluster current, IStore store, Replica replica, TimeProvider time)
{
    private const int PageRecordsMax = 16 << 10;
    private const int PageBytes = 4 << 20;

    // The maximum number of empty slots in a row within one scan. RocksDB passes the deleted keys in them faster than it begins another
    // scan.
    private const int EmptySlotsMax = 16;

    /// <summary>
    /// Returns the lowest hash of a request that wants only keys which show a value here. Its lowest bit is set to say so, which misses no
    /// key. Without the bit, a request gets all keys, deleted ones too.
    /// </summary>
    public static KeyHash Visible(KeyHash from) => new(from.Value | 1);

    // The number of names that are read at once.
    private const int NamesAtOnce = 256;

    // The limit on the names that a prefix lookup holds in memory. Beyond it, the records are scanned instead.
    private const int NamesMax = 64 << 10;

    /// <summary>
    /// Returns the next keys that a <see cref="PeerRequest.ScanKeys"/> or <see cref="PeerRequest.ScanNames"/> asks for, using at most half
    /// of the remaining time. Returns <see cref="PeerReply.StaleEpoch"/> if this node has changed its topology meanwhile, since it may have
    /// given away keys that the caller expects from it.
    /// </summary>
    public async ValueTask<PeerReply> ScanAsync(
        ClusterSnapshot cluster,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (!KnowsReadableSlots(cluster.Whole, (request as PeerRequest.ScanKeys)?.First ?? default))
        {
            return new PeerReply.Failed("it may have lost some of its keys, and other owners have not refilled it yet");
        }

        PeerReply reply;
        try
        {
            var stop = Deadline.After(deadline.Remaining(time) / 2, time);
            reply = request switch
            {
                PeerRequest.ScanKeys scan => await FindByNameAsync(scan, stop, cancellationToken)
                    ?? await WalkAsync(scan, stop, cancellationToken),
                PeerRequest.ScanNames scan => await ListByNameAsync(scan, stop, cancellationToken),
                _ => throw new ArgumentOutOfRangeException(nameof(request)),
            };
        }
        catch (StoreException problem)
        {
            reply = new PeerReply.Failed(problem.Message);
        }

        return current.Now.Epoch == cluster.Epoch ? reply : new PeerReply.StaleEpoch(current.Now.Epoch);
    }

    private async ValueTask<PeerReply> WalkAsync(PeerRequest.ScanKeys request, Deadline stop, CancellationToken cancellationToken)
    {
        var now = UnixTime.From(time.GetUtcNow());
        var page = new Page(request.Prefix, request.Limit, OnlyVisible: request.From.Value % 2 == 1, now);
        var slot = request.First;
        var start = request.After is { } after ? after : (ScanStart)new KeyHash(request.From.Value & ~1UL);
        for (
            var records = Math.Clamp(request.Limit, 1, PageRecordsMax);
            store.Trees.FirstHeld(slot, EmptySlotsMax, page.OnlyVisible ? now : null) is var (first, last);
            records = Math.Min(4 * records, PageRecordsMax)
        )
        {
            if (first != slot)
            {
                slot = first;
                start = default;
            }

            var shown = await store.ShowAsync(
                new StorePlace(StoreArea.Data, slot),
                start,
                new StorePlace(StoreArea.Data, last),
                records,
                PageBytes,
                page.See,
                cancellationToken
            );
            RequestRepairs(page);
            if (page.IsFull)
            {
                return PeerReply.Keys.UpTo(page.Found, page.Found[^1].Key);
            }

            if (shown is { } key)
            {
                if (stop.HasPassed(time))
                {
                    return PeerReply.Keys.UpTo(page.Found, key.Key);
                }

                slot = key.Slot;
                start = key.Key;
            }
            else if (last.Index == Slot.Count - 1)
            {
                break;
            }
            else
            {
                slot = new Slot((ushort)(last.Index + 1));
                start = default;
            }
        }

        return new PeerReply.Keys(page.Found, null);
    }

    // Looks up the keys with a prefix in the name index. Returns null if scanning the records may be cheaper, or if the index is
    // unavailable.
    private async ValueTask<PeerReply?> FindByNameAsync(PeerRequest.ScanKeys request, Deadline stop, CancellationToken cancellationToken)
    {
        if (request.Prefix.IsEmpty)
        {
            return null;
        }

        var max = NamesAtOnce + (int)Math.Min(NamesMax, Math.Sqrt((double)request.Limit * store.Trees.Keys));
        IReadOnlyList<Key>? names;
        try
        {
            names = await store.NamesAsync(request.Prefix, default, max, cancellationToken);
        }
        catch (StoreException)
        {
            return null; // a damaged name says nothing about the records
        }

        if (names is null || names.Count == max)
        {
            return null;
        }

        var page = new Page(request.Prefix, request.Limit, OnlyVisible: request.From.Value % 2 == 1, UnixTime.From(time.GetUtcNow()));
        var wanted = names.Where(IsWanted).OrderBy(Slot.Of).ThenBy(StoreOrder.HashOf).ThenBy(static key => key).ToList();
        foreach (var some in wanted.Chunk(NamesAtOnce))
        {
            await store.ShowKeysAsync(some.TakeWhile(_ => !page.IsFull), page.See, cancellationToken);
            RequestRepairs(page);
            if (page.IsFull)
            {
                return PeerReply.Keys.UpTo(page.Found, page.Found[^1].Key);
            }

            if (stop.HasPassed(time) && some[^1] != wanted[^1])
            {
                return PeerReply.Keys.UpTo(page.Found, some[^1]);
            }
        }

        return new PeerReply.Keys(page.Found, null);

        bool IsWanted(Key key)
        {
            var order = Slot.Of(key).CompareTo(request.First);
            return order != 0 ? order > 0
                : request.After is { } after ? StoreOrder.Compare(key, after) > 0
                : StoreOrder.HashOf(key).Value >= (request.From.Value & ~1UL);
        }
    }

    private async ValueTask<PeerReply> ListByNameAsync(PeerRequest.ScanNames request, Deadline stop, CancellationToken cancellationToken)
    {
        var page = new Page(request.Prefix, request.Limit, OnlyVisible: true, UnixTime.From(time.GetUtcNow()));
        var groups = new KeyGroups(request.Prefix, request.Delimiter);
        for (byte[]? from = request.From.ToArray(); from is not null; )
        {
            if (await store.NamesAsync(request.Prefix, from, NamesAtOnce, cancellationToken) is not { } names)
            {
                return new PeerReply.Failed("it is still building its index of key names, as it does after an upgrade");
            }

            await store.ShowKeysAsync(names.TakeWhile(_ => !page.IsFull).Where(name => !IsShown(name)), page.See, cancellationToken);
            RequestRepairs(page);
            if (page.IsFull)
            {
                return PeerReply.Keys.UpTo(page.Found, page.Found[^1].Key);
            }

            if (names.Count < NamesAtOnce)
            {
                break;
            }

            if (stop.HasPassed(time))
            {
                return PeerReply.Keys.UpTo(page.Found, names[^1]);
            }

            var database = Databases.Of(names[^1].Span);
            from =
                ElementKeys.Has(names[^1].Span) ? KeyGroups.Beyond(ElementKeys.Mark)
                : database > Databases.OfPrefix(request.Prefix.Span) ? KeyGroups.Beyond(Databases.PrefixOf(database).Span)
                : IsShown(names[^1]) ? KeyGroups.Beyond(groups.Of(names[^1]).Span)
                : KeyGroups.After(names[^1]);
        }

        return new PeerReply.Keys(page.Found, null);

        // True if the last key that was found is in the same group.
        bool IsShown(Key name) => page.Found.Count > 0 && groups.Joins(page.Found[^1].Key, name);
    }

    private void RequestRepairs(Page page)
    {
        page.Garbled.ForEach(record => replica.Decode(record)); // requests their repair
        page.Garbled.Clear();
    }

    // True if this node has lost no data of the slots, from `first` on, whose reads it answers. A slot that is still moving to this node
    // does not count, since nobody relies on this node for it yet.
    private bool KnowsReadableSlots(ClusterSnapshot cluster, Slot first)
    {
        if (replica.Known is not { } known || known.KnowsFrom(first))
        {
            return true;
        }

        foreach (var slot in cluster.Ring.SlotsOf(cluster.Self))
        {
            if (slot.Index >= first.Index && !known.Knows(slot) && cluster.PositionToRead(slot) >= 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The keys found for a request. Receives records one after the other.</summary>
    /// <param name="Prefix">The prefix of the keys that are wanted.</param>
    /// <param name="Limit">The number of keys that are wanted.</param>
    /// <param name="OnlyVisible">True if only keys that show a value, in the database of the prefix, are wanted.</param>
    /// <param name="Now">The time against which expiries are checked.</param>
    private sealed record Page(ReadOnlyMemory<byte> Prefix, int Limit, bool OnlyVisible, UnixTime Now)
    {
        public List<HeldKey> Found { get; } = [];

        public List<StoreRecord> Garbled { get; } = [];

        public bool IsFull => Found.Count >= Limit;

        public void See(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            // The records of elements are listed only if the prefix asks for them, as that of an owner that looks for its damaged records
            // does.
            if (
                !IsFull
                && name.StartsWith(Prefix.Span)
                && (!ElementKeys.Has(name) || ElementKeys.Has(Prefix.Span))
                && !(OnlyVisible && (Databases.Of(name) != Databases.OfPrefix(Prefix.Span) || ShowsNothing(place, name, bytes)))
            )
            {
                Found.Add(Read(new StoreKey(place.Area, place.Slot, Key.From(name.ToArray())), bytes));
            }
        }

        // A damaged or incomplete record may show something once it is repaired.
        private bool ShowsNothing(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes) =>
            RecordFormat.TryGlance(place, name, default, bytes, out var glance, out var flags)
            && !flags.HasFlag(RecordFlags.Incomplete)
            && !glance.ShowsAt(Now);

        private HeldKey Read(StoreKey key, ReadOnlySpan<byte> bytes)
        {
            if (RecordFormat.TryDecodeWithoutValues(key, bytes, out var container, out var flags))
            {
                return new HeldKey(key.Key, container, flags.HasFlag(RecordFlags.Incomplete));
            }

            Garbled.Add(new StoreRecord(key, bytes.ToArray()));
            return new HeldKey(key.Key, Container.Empty, Unknowing: true);
        }
    }
}
