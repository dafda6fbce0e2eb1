using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Reads, counts and salvages the hints on the disk.</summary>
internal sealed partial class HintStore
{
    private const int PageRecords = 1000;
    private const int PageBytes = 4 << 20;
    private const int SalvageAttempts = 5;
    private static readonly TimeSpan SalvagePause = TimeSpan.FromSeconds(1);
    private static readonly Slot LastSlot = new(Slot.Count - 1);

    /// <summary>Counts the hints on the disk. Returns false if the disk could not be read; the caller then tries again.</summary>
    public async Task<bool> LoadAsync(CancellationToken cancellationToken)
    {
        var first = new StorePlace(StoreArea.Hints, default);
        Key? after = null;
        var last = StorePlace.Hints(new NodeId(ulong.MaxValue), LastSlot);
        var found = new List<(StoreKey Place, long Bytes, UnixTime Since)>();
        for (var isComplete = false; !isComplete; )
        {
            StorePage page;
            try
            {
                page = await Store.ScanAsync(first, after, last, PageRecords, PageBytes, cancellationToken);
            }
            catch (StoreException problem)
            {
                logger.NotCounted(problem.Message);
                return false;
            }

            foreach (var record in page.Records)
            {
                first = record.Key.Place;
                after = record.Key.Key;
                found.Add(
                    (record.Key, BytesOf(record.Key, record.Bytes.Length), HintFormat.Decode(record.Key, record.Bytes)?.Since ?? Now)
                );
            }

            isComplete = page.Complete;
        }

        foreach (var (place, bytes, since) in found)
        {
            _counts.Found(place.Target, place.Slot, bytes, since);
        }

        foreach (var tally in _counts.All())
        {
            logger.Found(tally.Target, tally.Count, tally.Bytes);
        }

        _isLoaded = true;
        if (found.Count > 0)
        {
            Kept?.Invoke();
        }

        return true;
    }

    /// <summary>Returns all hints of a key, for whichever owner, merged. A hint that the disk does not return counts as empty.</summary>
    public async ValueTask<Container> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        var all = Container.Empty;
        foreach (var target in _counts.TargetsIn(Slot.Of(key)) ?? [])
        {
            all = all.Merge((await ReadAsync(StoreKey.Hint(target, key), cancellationToken)).Hint?.Container ?? Container.Empty);
        }

        return all;
    }

    /// <summary>
    /// Reads the next hints for an owner, from right after <paramref name="after"/>, or from the first if that is null. Returns at most
    /// <paramref name="bytesMax"/> bytes, but always at least one hint.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public ValueTask<StorePage> PageAsync(
        NodeId target,
        StoreKey? after,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    ) =>
        Store.ScanAsync(
            after?.Place ?? StorePlace.Hints(target, default),
            after?.Key,
            StorePlace.Hints(target, LastSlot),
            recordsMax,
            bytesMax,
            cancellationToken
        );

    /// <summary>
    /// Finds the slots in which these owners' hints cannot be read, and drops the hints there, because they block every scan of the
    /// remaining hints. Called once the disk has failed for a long time. Returns false if the salvage fails too. The dropped hints are
    /// lost, as with a lost disk.
    /// </summary>
    public async Task<bool> SalvageAsync(IReadOnlyList<NodeId> targets, CancellationToken cancellationToken)
    {
        foreach (var target in targets)
        {
            // Halves the range until only unreadable slots are left: nearly all slots can be read.
            var ranges = new Stack<(int First, int Last)>([(0, Slot.Count - 1)]);
            while (ranges.TryPop(out var range))
            {
                if (await CanReadAsync(target, range.First, range.Last, cancellationToken))
                {
                    continue;
                }

                if (range.First < range.Last)
                {
                    var middle = (range.First + range.Last) / 2;
                    ranges.Push((middle + 1, range.Last));
                    ranges.Push((range.First, middle));
                }
                else if (!await GiveUpAsync(target, new Slot((ushort)range.First)))
                {
                    return false;
                }
            }
        }

        return _isLoaded || await LoadAsync(cancellationToken);
    }

    /// <summary>
    /// Counts an owner's hints in a slot on the disk. Returns false if the disk could not be read, or something changed meanwhile.
    /// </summary>
    public async ValueTask<bool> RecountAsync(NodeId target, Slot slot, CancellationToken cancellationToken)
    {
        var version = _counts.VersionOf(target, slot);
        var place = StorePlace.Hints(target, slot);
        var count = 0;
        var bytes = 0L;
        var oldest = Now;
        Key? after = null;
        for (var isComplete = false; !isComplete; )
        {
            StorePage page;
            try
            {
                page = await Store.ScanAsync(place, after, place, PageRecords, PageBytes, cancellationToken);
            }
            catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
            {
                return false;
            }

            foreach (var record in page.Records)
            {
                var since = HintFormat.Decode(record.Key, record.Bytes)?.Since ?? oldest;
                after = record.Key.Key;
                if (since < oldest)
                {
                    oldest = since;
                }

                count++;
                bytes += BytesOf(record.Key, record.Bytes.Length);
            }

            isComplete = page.Complete;
        }

        return _counts.TryRecount(target, slot, version, count, bytes, oldest);
    }

    private async Task<bool> CanReadAsync(NodeId target, int first, int last, CancellationToken cancellationToken)
    {
        // An occasional failure must not be taken for a loss.
        for (var attempt = 0; attempt < SalvageAttempts; attempt++)
        {
            try
            {
                var place = StorePlace.Hints(target, new Slot((ushort)first));
                Key? after = null;
                StorePage page;
                do
                {
                    page = await Store.ScanAsync(
                        place,
                        after,
                        StorePlace.Hints(target, new Slot((ushort)last)),
                        PageRecords,
                        PageBytes,
                        cancellationToken
                    );
                    if (page.Records.Count != 0)
                    {
                        place = page.Records[^1].Key.Place;
                        after = page.Records[^1].Key.Key;
                    }
                } while (!page.Complete);
                return true;
            }
            catch (StoreException)
            {
                await Task.Delay(SalvagePause, time, cancellationToken);
            }
        }

        return false;
    }

    private async ValueTask<bool> GiveUpAsync(NodeId target, Slot slot)
    {
        logger.Unreadable(target, slot);
        SwitchActorIfRemoved(null);
        StoreWrite outcome;
        try
        {
            outcome = await Store.DropSlotAsync(StorePlace.Hints(target, slot), CancellationToken.None);
        }
        catch (ObjectDisposedException)
        {
            return false;
        }

        Miss(target, slot);
        _counts.Suspect(target, slot);
        return outcome == StoreWrite.Done;
    }

    private async ValueTask<HeldHint> ReadAsync(StoreKey place, CancellationToken cancellationToken)
    {
        if (await GetAsync(place, cancellationToken) is not { } read)
        {
            return new HeldHint(null, BytesOf(place, 0), RecordTrouble.Unreadable); // not damaged, so neither logged nor counted
        }

        if (read.Status == StoreReadStatus.Absent)
        {
            return default;
        }

        if (read.Status == StoreReadStatus.Found && HintFormat.Decode(place, read.Bytes) is { } hint)
        {
            return new HeldHint(hint, BytesOf(place, read.Bytes.Length));
        }

        counters.CountCorruptRecord();
        logger.Lost(place.Target, place.Slot, read.Status);
        return new HeldHint(
            null,
            BytesOf(place, read.Bytes.Length),
            read.Status == StoreReadStatus.Unreadable ? RecordTrouble.Unreadable : RecordTrouble.Garbled
        );
    }

    // Returns null if the node has stopped.
    private async ValueTask<StoreRead?> GetAsync(StoreKey place, CancellationToken cancellationToken)
    {
        try
        {
            return await Store.GetAsync(place, cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }
}
