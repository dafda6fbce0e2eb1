using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Backup;

/// <summary>Reads this node's copies or hints of some slots, as its part of a <see cref="SlotSurvey"/>.</summary>
internal sealed class LocalSlots(CurrentCluster current, IStore store, Replica replica, HintStore hintStore, SlotFloors floors)
{
    private const int RecordsMax = 16 << 10;
    private const int BytesMax = 4 << 20;

    /// <summary>
    /// Answers a scan under the given topology. Returns <see cref="PeerReply.StaleEpoch"/> if the topology has changed by the end of the
    /// scan, since this node may have given slots away.
    /// </summary>
    public async ValueTask<PeerReply> AnswerAsync(
        ClusterSnapshot cluster,
        PeerRequest.ScanSlots request,
        CancellationToken cancellationToken
    )
    {
        if (!floors.IsLoaded || !hintStore.IsLoaded)
        {
            return new PeerReply.Failed("it has not read its disk yet");
        }

        try
        {
            var reply = await (
                request.OfHints ? ReadHintsAsync(request, cancellationToken) : ReadCopiesAsync(cluster, request, cancellationToken)
            );
            return current.Now.Epoch == cluster.Epoch ? reply : new PeerReply.StaleEpoch(current.Now.Epoch);
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return new PeerReply.Failed(problem.Message);
        }
    }

    // Read the floors before the records: only then does a floor prove that a missing older write was deleted or replaced.
    private async Task<PeerReply> ReadCopiesAsync(
        ClusterSnapshot cluster,
        PeerRequest.ScanSlots request,
        CancellationToken cancellationToken
    )
    {
        var owned = request.Slots.Where(slot => cluster.Whole.PositionToRead(slot) >= 0).ToList();
        var known = owned.Where(HasAllDataOf).Select(slot => new KnownSlot(slot, floors[slot], RootOf(slot))).ToList();
        var found = new List<HeldKey>();
        ScanPosition? covered = null;
        if (request.Detail != SlotDetail.Hashes)
        {
            covered = await ScanAsync(request, owned, static slot => new StorePlace(StoreArea.Data, slot), Take, cancellationToken);
        }

        // Report no root for a slot with a damaged record. The Merkle tree counts that record as absent, so the root could match a backup
        // from before the record was written.
        var sound = replica.Known?.KnownOf(new SlotSet(owned));
        known = known.ConvertAll(slot => sound?.Contains(slot.Slot) == false ? slot with { Root = null } : slot);

        // Check again, since a slot may have become incomplete during the scan.
        return new PeerReply.Slots(known.FindAll(slot => HasAllDataOf(slot.Slot)), new PeerReply.Keys(found, covered));

        void Take(StoreRecord record)
        {
            var held = replica.Decode(record);
            found.Add(new HeldKey(record.Key.Key, Trimmed(request, held.Container), held.Unknowing));
        }
    }

    private async Task<PeerReply> ReadHintsAsync(PeerRequest.ScanSlots request, CancellationToken cancellationToken)
    {
        var found = new List<HeldKey>();
        var covered = new List<ScanPosition>();
        foreach (var target in hintStore.Tallies().Select(static tally => tally.Target))
        {
            if (await ScanAsync(request, [.. request.Slots], slot => StorePlace.Hints(target, slot), Take, cancellationToken) is { } end)
            {
                covered.Add(end);
            }
        }

        return new PeerReply.Slots(
            [],
            new PeerReply.Keys(found, covered.Count == 0 ? null : covered.MinBy(static end => StorePosition.Of(end.Key)))
        );

        void Take(StoreRecord record) =>
            found.Add(
                HintFormat.Decode(record.Key, record.Bytes) is { } hint
                    ? new HeldKey(record.Key.Key, Trimmed(request, hint.Container), Unknowing: false)
                    : new HeldKey(record.Key.Key, Container.Empty, Unknowing: true)
            );
    }

    // Slots that follow each other are read as one range. Returns the last record that was looked at, unless none is left.
    private async Task<ScanPosition?> ScanAsync(
        PeerRequest.ScanSlots request,
        List<Slot> slots,
        Func<Slot, StorePlace> placeOf,
        Action<StoreRecord> take,
        CancellationToken cancellationToken
    )
    {
        var bytesLeft = Math.Clamp(request.BytesMax, 1, BytesMax);
        for (int first = 0, last = 0; first < slots.Count; first = ++last)
        {
            while (last + 1 < slots.Count && slots[last + 1].Index == slots[last].Index + 1)
            {
                last++;
            }

            var after = request.After is { } key && Slot.Of(key) == slots[first] ? request.After : null;
            var page = await store.ScanAsync(placeOf(slots[first]), after, placeOf(slots[last]), RecordsMax, bytesLeft, cancellationToken);
            foreach (var record in page.Records)
            {
                bytesLeft -= record.Bytes.Length + record.Key.Key.Length;
                if (request.Prefix.IsEmpty || Databases.NameOf(ClientKeyOf(record.Key.Key).Span).StartsWith(request.Prefix.Span))
                {
                    take(record);
                }
            }

            if (!page.Complete || bytesLeft <= 0)
            {
                return new ScanPosition(page.Records[^1].Key.Slot, page.Records[^1].Key.Key);
            }
        }

        return null;
    }

    private static Key ClientKeyOf(Key record) => ElementKeys.TryGetCollection(record, out var collection) ? collection : record;

    // Collections are read through their leaders, so the bytes of their records need not travel.
    private static Container Trimmed(PeerRequest.ScanSlots request, Container container) =>
        request.Detail == SlotDetail.Values
        && !container.Has(ValueKind.Element)
        && container.Siblings is not [{ Kind: ValueKind.Collection }]
            ? container
            : container.WithoutValues();

    private bool HasAllDataOf(Slot slot) => (replica.Known?.Knows(slot) ?? true) && !floors.IsLost(slot);

    private ulong? RootOf(Slot slot) => store.Trees.TryReadRoot(slot, out var root) ? root : null;
}
