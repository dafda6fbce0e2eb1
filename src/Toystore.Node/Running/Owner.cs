using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>This node's copies as the log's leader uses them. Safe to call from any thread.</summary>
/// <remarks>
/// Only committed records come here, so it does not matter whether their sender still leads. A read names the position that it needs
/// (<see cref="Positions"/>). A loss of data resets positions, so a read is discarded if <see cref="Positions.Losses"/> changes during it.
/// </remarks>
internal sealed class Owner(
    CurrentCluster cluster,
    IStore store,
    Replica replica,
    Positions positions,
    OutsideVersions outside,
    LocalElements elements,
    OldVotes votes,
    NodeRandom random
)
{
    private const int RecordsAtOnce = 512;
    private const int AnswerBytesMax = 4 << 20;

    private readonly ulong _process = random.Next();
    private readonly TurnOrder _stores = new();
    private readonly ConcurrentStack<WriteGroup> _spareGroups = new(); // as many as one message needs
    private readonly Dictionary<(Slot Slot, long Number), (int Parts, int Losses)> _begun = []; // only in a turn of _stores

    /// <summary>Answers another node.</summary>
    public async ValueTask<PeerReply> AnswerAsync(ReadOnlyMemory<byte> message) =>
        OwnerRequest.Decode(message) is { } request
            ? new PeerReply.OfLog((await AnswerAsync(request)).Encode())
            : new PeerReply.Failed("the request of the log's leader cannot be read");

    /// <summary>Answers a request.</summary>
    public async ValueTask<OwnerAnswer> AnswerAsync(OwnerRequest request)
    {
        try
        {
            return request switch
            {
                OwnerRequest.Store records => await StoreAsync(records),
                OwnerRequest.Report(var epoch) => await ReportAsync(epoch),
                OwnerRequest.Read(var records) => await ReadAsync(records),
                OwnerRequest.ReadNames(var slots) => await ReadNamesAsync(slots),
                OwnerRequest.ReadElements(var collection, var from) => await ReadElementsAsync(collection, from),
                OwnerRequest.Deliver => new OwnerAnswer.Undelivered(await outside.AwaitDeliveryAsync()),
                OwnerRequest.ReadVotes(var after) => await votes.ReadAsync(after),
                _ => throw new InvalidOperationException($"unknown request {request}"),
            };
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return OwnerAnswer.Unable.Instance;
        }
    }

    /// <summary>True if this node owns a slot.</summary>
    public bool Has(Slot slot) => cluster.Now.Whole.Owns(slot);

    /// <summary>Returns the copy of a key if it is at a position, and needs no read of the disk; otherwise null.</summary>
    public Container? Peek(Slot slot, Key key, long needed)
    {
        var losses = positions.Losses;
        var copy = IsAt(slot, needed) ? replica.PeekKnown(new StoreKey(StoreArea.Data, slot, key)) : null;
        return losses == positions.Losses && cluster.Now.Whole.Owns(slot) ? copy : null;
    }

    /// <summary>
    /// Copies the record of a string to a buffer, if the copy is at a position, needs no read of the disk, and has nothing that the log
    /// lacks. <paramref name="value"/>: the range of its value; null if it has none.
    /// </summary>
    public bool TryPeekValue(Slot slot, Key key, long needed, UnixTime now, Span<byte> buffer, out Range? value)
    {
        value = null;
        var losses = positions.Losses;
        return IsAt(slot, needed)
            && replica.TryReadLastValue(new StoreKey(StoreArea.Data, slot, key), now, buffer, out value, out _)
            && MatchesLog(slot, losses);
    }

    /// <summary>Returns a large record without its values, on the same conditions; otherwise null.</summary>
    public Container? PeekLarge(Slot slot, Key key, long needed, out int bodyBytes)
    {
        bodyBytes = 0;
        var losses = positions.Losses;
        var head = IsAt(slot, needed) ? replica.PeekLarge(new StoreKey(StoreArea.Data, slot, key), out bodyBytes) : null;
        return MatchesLog(slot, losses) ? head : null;
    }

    // True if a copy that was just read has nothing that the log lacks, and nothing was lost or given away meanwhile.
    private bool MatchesLog(Slot slot, int losses) => outside.IsClear(slot) && losses == positions.Losses && cluster.Now.Whole.Owns(slot);

    private bool IsAt(Slot slot, long needed) => positions[slot] >= needed && cluster.Now.Whole.Owns(slot) && replica.Known!.Knows(slot);

    private async Task<OwnerAnswer> StoreAsync(OwnerRequest.Store request)
    {
        if (!cluster.Now.HasSetLogs)
        {
            outside.NoteLeader(LogId.Main);
        }

        using var turn = _stores.Take();
        await turn.Begun;
        var losses = positions.Losses;
        var now = cluster.Now.Whole;
        var parts = request
            .Parts.Where(part => now.Owns(part.Slot) && !(request.IsRepeated && part.Number <= positions[part.Slot]))
            .ToList();
        var isDone = await MergeAsync(parts, now);
        if (isDone)
        {
            parts.ForEach(part => NoteStored(part, losses));
        }

        if (request.Cuts is { } cuts)
        {
            positions.NoteCuts(cuts);
        }

        return new OwnerAnswer.Stored(isDone, store.Writable == StoreWrite.Full, _process + (ulong)losses, positions.HasGaps());
    }

    // Most records simply replace the one version that their copy has, and need not be decoded for that.
    private async Task<bool> MergeAsync(List<RecordPart> parts, ClusterSnapshot now)
    {
        var records = new List<EncodedRecord>(parts.Sum(static part => part.Count));
        if (!parts.TrueForAll(part => part.TryAddRecordsTo(records)))
        {
            throw new StoreException("The records are malformed.");
        }

        var others = new List<EncodedRecord>();
        var writes = new List<Task>();
        for (var first = 0; first < records.Count; first += RecordsAtOnce)
        {
            writes.Add(ReplaceAsync(records.GetRange(first, Math.Min(RecordsAtOnce, records.Count - first)), now, others));
            await Task.Yield(); // this thread serves sockets too
        }

        await Task.WhenAll(writes);
        var isDone = await MergeDecodedAsync(others, now);
        foreach (var record in outside.IsEmpty ? [] : records)
        {
            outside.NoteLogged(record.Place.Key, record.Decode());
        }

        return isDone;
    }

    // Adds the records that have to be merged in another way to `others`.
    private async Task ReplaceAsync(List<EncodedRecord> records, ClusterSnapshot now, List<EncodedRecord> others)
    {
        var group = _spareGroups.TryPop(out var spare) ? spare : replica.NewGroup(Durability.Fsync);
        var numbers = Join(group, records, now);
        await group.WriteAsync();
        lock (others)
        {
            others.AddRange(records.Where((_, index) => numbers[index] < 0 || group[numbers[index]] != StoreWrite.Done));
        }

        group.Clear();
        _spareGroups.Push(group);
    }

    private int[] Join(WriteGroup group, List<EncodedRecord> records, ClusterSnapshot now)
    {
        var prefetching = new Prefetching(store);
        foreach (var record in records)
        {
            prefetching.Add(record.Place.Key);
        }

        prefetching.Flush();
        group.Expect(records.Count, now);
        return [.. records.Select(record => group.TryJoin(record.Place, record.Container.Span) ? group.Count - 1 : -1)];
    }

    private async Task<bool> MergeDecodedAsync(List<EncodedRecord> encoded, ClusterSnapshot now)
    {
        var records = new Dictionary<Key, Container>(encoded.Count);
        foreach (var record in encoded)
        {
            ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(records, record.Place.Key, out _);
            sum = sum?.Merge(record.Decode()) ?? record.Decode();
        }

        var writes = new List<Task<StoreWrite>>();
        foreach (var some in records.Chunk(RecordsAtOnce))
        {
            var places = Array.ConvertAll(some, static record => StoreKey.Data(record.Key));
            var arrived = new Arrived[some.Length];
            for (var index = 0; index < some.Length; index++)
            {
                var arrival = new Arrival(IsForeign: false, Newest: default, Stamp: 0)
                {
                    Since = cluster.SinceUnder(now, places[index].Slot),
                };
                arrived[index] = new Arrived(some[index].Value, arrival) { UsesReserve = true };
            }

            writes.Add((await replica.MergeTogetherAsync(places, arrived, Durability.Fsync)).FinishAsync());
            await Task.Yield(); // this thread serves sockets too
        }

        return Array.TrueForAll(await Task.WhenAll(writes), static outcome => outcome == StoreWrite.Done);
    }

    // After a handover two logs stream the same parts, each at its own pace.
    private void NoteStored(RecordPart part, int losses)
    {
        var name = (part.Slot, part.Number);
        var stored = _begun.TryGetValue(name, out var begun) && begun.Losses == losses ? begun.Parts : 0;
        if (part.Offset > stored)
        {
            return; // an earlier part is missing
        }

        if (part.IsLast)
        {
            _begun.Remove(name);
            positions.NoteStored(part.Slot, part.Number, losses);
            return;
        }

        foreach (var passed in _begun.Keys.Where(each => each.Number <= positions[each.Slot]).ToList())
        {
            _begun.Remove(passed);
        }

        _begun[name] = (Math.Max(stored, part.Offset + 1), losses);
    }

    // A slot's future owners copy from this disk once it follows their topology. So records that are reported under an earlier one get
    // there.
    private async Task<OwnerAnswer> ReportAsync(Epoch epoch) =>
        await positions.SaveAsync() is { } saved && cluster.Now.Epoch == epoch
            ? new OwnerAnswer.Reported(saved)
            : OwnerAnswer.Unable.Instance;

    private async ValueTask<OwnerAnswer> ReadAsync(IReadOnlyList<WantedRecord> records)
    {
        var losses = positions.Losses;
        var copies = new List<Container?>(records.Count);
        var bytes = 0L;
        foreach (var (key, needed) in records.TakeWhile(_ => bytes < AnswerBytesMax))
        {
            var slot = Slot.Of(key);
            var held = IsAt(slot, needed) ? await replica.ReadAsync(key, CancellationToken.None) : default(HeldContainer?);
            var copy =
                held is { Unknowing: false, Trouble: not RecordTrouble.Unreadable } known && IsAt(slot, needed) ? known.Container : null;
            bytes += copy is null ? 0 : ContainerCodec.SizeOf(copy);
            copies.Add(copy);
        }

        return losses == positions.Losses ? new OwnerAnswer.Copies(copies) : OwnerAnswer.Unable.Instance;
    }

    private async ValueTask<OwnerAnswer> ReadNamesAsync(IReadOnlyList<WantedSlot> slots)
    {
        var losses = positions.Losses;
        var lists = new List<uint[]?>(slots.Count);
        foreach (var (slot, needed) in slots)
        {
            var hashes = IsAt(slot, needed) ? await HashesInAsync(slot) : null;
            lists.Add(IsAt(slot, needed) ? hashes : null);
        }

        return losses == positions.Losses ? new OwnerAnswer.Names(lists) : OwnerAnswer.Unable.Instance;
    }

    private async ValueTask<uint[]> HashesInAsync(Slot slot)
    {
        var place = new StorePlace(StoreArea.Data, slot);
        var hashes = new List<uint>();
        RecordVisitor add = (in _, key, _) => hashes.Add(KnownNames.HashOf(key));
        for (Key? after = null; hashes.Count < KnownNames.RecordsMax; )
        {
            var left = KnownNames.RecordsMax - hashes.Count;
            if (await store.ShowAsync(place, after, place, left, AnswerBytesMax, add, CancellationToken.None) is not { } reached)
            {
                break;
            }

            after = reached.Key;
        }

        return [.. hashes];
    }

    private async ValueTask<OwnerAnswer> ReadElementsAsync(WantedRecord collection, ReadOnlyMemory<byte> from)
    {
        var losses = positions.Losses;
        var slot = Slot.Of(collection.Key);
        if (!IsAt(slot, collection.Needed))
        {
            return OwnerAnswer.Unable.Instance;
        }

        var (records, next) = await elements.LoadPageAsync(collection.Key, from);
        var isWhole = losses == positions.Losses && IsAt(slot, collection.Needed) && !records.Exists(static held => held.Unknowing);
        return isWhole
            ? new OwnerAnswer.Elements(records.ConvertAll(static held => (held.Key, held.Container)), next)
            : OwnerAnswer.Unable.Instance;
    }
}
