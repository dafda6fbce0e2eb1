using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Backup;

/// <summary>Reads this node's copies or hints of some slots, as they are now or were at a cut: its part of a survey.</summary>
internal sealed class LocalSlots(
    CurrentCluster current,
    IStore store,
    Replica replica,
    HintStore hintStore,
    SlotKnowledge knowledge,
    HeldCuts cuts
)
{
    private const int RecordsMax = 16 << 10;
    private const int BytesMax = 4 << 20;

    private delegate ValueTask<StorePage> Scan(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    );

    /// <summary>The snapshots of cuts.</summary>
    public HeldCuts Cuts => cuts;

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
        if (!knowledge.IsLoaded || !hintStore.IsLoaded)
        {
            return new PeerReply.Failed("it has not read its disk yet");
        }

        try
        {
            var known = request.OfHints ? [] : knowledge.Before(cluster, request.Slots);
            var targets = hintStore.Tallies().Select(static tally => tally.Target);
            var records = request.OfHints
                ? await ReadHintsAsync(store.ScanAsync, targets, request, cancellationToken)
                : await ReadCopiesAsync(store.ScanAsync, cluster, request, cancellationToken);
            var reply = new PeerReply.Slots(knowledge.After(known), records);
            return current.Now.Epoch == cluster.Epoch ? reply : new PeerReply.StaleEpoch(current.Now.Epoch);
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return new PeerReply.Failed(problem.Message);
        }
    }

    /// <summary>Answers a scan from the snapshots of its cut.</summary>
    public async ValueTask<PeerReply> AnswerFromCutAsync(PeerRequest.ScanSlots request, CancellationToken cancellationToken)
    {
        if (cuts.Use(request.Cut) is not { Copies: { } copies } cut)
        {
            return new PeerReply.Failed("it has no snapshots of that cut");
        }

        try
        {
            if (request.OfHints)
            {
                return new PeerReply.Slots([], await ReadHintsAsync(cut.Hints.ScanAsync, cut.Targets, request, cancellationToken));
            }

            var records = request.Collection is { } collection
                ? await ReadCollectionAsync(copies, collection, request, cancellationToken)
                : await ReadCopiesAsync(copies.ScanAsync, cut.Cluster, request, cancellationToken);
            return new PeerReply.Slots([.. request.Slots.Where(cut.Known.ContainsKey).Select(slot => cut.Known[slot])], records);
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return new PeerReply.Failed(problem.Message);
        }
    }

    private async Task<PeerReply.Keys> ReadCopiesAsync(
        Scan scan,
        ClusterSnapshot cluster,
        PeerRequest.ScanSlots request,
        CancellationToken cancellationToken
    )
    {
        var owned = request.Slots.Where(slot => request.Detail != SlotDetail.Hashes && cluster.Whole.PositionToRead(slot) >= 0).ToList();
        var found = new List<HeldKey>();
        var covered = await ScanAsync(scan, request, owned, static slot => new StorePlace(StoreArea.Data, slot), Take, cancellationToken);
        return new PeerReply.Keys(found, covered);

        void Take(StoreRecord record) => found.Add(Decode(request, record));
    }

    private async Task<PeerReply.Keys> ReadCollectionAsync(
        IStoreSnapshot copies,
        Key collection,
        PeerRequest.ScanSlots request,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(collection);
        var bytesMax = Math.Clamp(request.BytesMax, 1, BytesMax);
        var head = request.After is null ? await FindAsync(copies, collection, cancellationToken) : [];
        var page = await copies.ScanByNameAsync(
            slot,
            ElementKeys.PrefixOf(collection),
            request.After,
            RecordsMax,
            bytesMax,
            cancellationToken
        );
        var records = head.Concat(page.Records);
        return new PeerReply.Keys(
            [.. records.Select(record => Decode(request, record))],
            page.Complete ? null : new ScanPosition(slot, page.Records[^1].Key.Key)
        );
    }

    // Returns the record of a key, if it has one. Other keys may have the same hash.
    private static async Task<StoreRecord[]> FindAsync(IStoreSnapshot copies, Key key, CancellationToken cancellationToken)
    {
        var slot = Slot.Of(key);
        var hash = StoreOrder.HashOf(key);
        for (ScanStart start = hash; ; )
        {
            var page = await copies.ScanAsync(StoreArea.Data, slot, start, slot, recordsMax: 1, bytesMax: 1, cancellationToken);
            if (page.Records is not [var record] || StoreOrder.HashOf(record.Key.Key) != hash)
            {
                return [];
            }

            if (record.Key.Key == key)
            {
                return [record];
            }

            start = (Key?)record.Key.Key;
        }
    }

    private static async Task<PeerReply.Keys> ReadHintsAsync(
        Scan scan,
        IEnumerable<NodeId> targets,
        PeerRequest.ScanSlots request,
        CancellationToken cancellationToken
    )
    {
        var found = new List<HeldKey>();
        var covered = new List<ScanPosition>();
        foreach (var target in targets)
        {
            if (
                await ScanAsync(scan, request, [.. request.Slots], slot => StorePlace.Hints(target, slot), Take, cancellationToken) is
                { } end
            )
            {
                covered.Add(end);
            }
        }

        return new PeerReply.Keys(found, covered.Count == 0 ? null : covered.MinBy(static end => StorePosition.Of(end.Key)));

        void Take(StoreRecord record) =>
            found.Add(
                HintFormat.Decode(record.Key, record.Bytes) is { } hint
                    ? new HeldKey(record.Key.Key, Trimmed(request, hint.Container), Unknowing: false)
                    : new HeldKey(record.Key.Key, Container.Empty, Unknowing: true)
            );
    }

    // Slots that follow each other are read as one range. Returns the last record that was looked at, unless none is left.
    private static async Task<ScanPosition?> ScanAsync(
        Scan scan,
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
            var page = await scan(placeOf(slots[first]), after, placeOf(slots[last]), RecordsMax, bytesLeft, cancellationToken);
            foreach (var record in page.Records)
            {
                bytesLeft -= record.Bytes.Length + record.Key.Key.Length;
                if (IsWanted(request, record.Key.Key))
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

    private static bool IsWanted(PeerRequest.ScanSlots request, Key record) =>
        request.Collection is { } collection
            ? ClientKeyOf(record) == collection
            : request.Prefix.IsEmpty || Databases.NameOf(ClientKeyOf(record).Span).StartsWith(request.Prefix.Span);

    private static Key ClientKeyOf(Key record) => ElementKeys.TryGetCollection(record, out var collection) ? collection : record;

    // Element records are read again with their collection, so their bytes need not travel with the slot.
    private static Container Trimmed(PeerRequest.ScanSlots request, Container container) =>
        request.Collection is not null || (request.Detail == SlotDetail.Values && !container.Has(ValueKind.Element))
            ? container
            : container.WithoutValues();

    private HeldKey Decode(PeerRequest.ScanSlots request, StoreRecord record)
    {
        var held = replica.Decode(record);
        return new HeldKey(record.Key.Key, Trimmed(request, held.Container), held.Unknowing);
    }
}
