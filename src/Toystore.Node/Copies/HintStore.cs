using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The hints that this node keeps for owners that missed a write (Dynamo §4.6). There is one merged hint per owner and key, so a key
/// written a hundred thousand times while its owner is away is one hint. A hint can be read like any other copy. If its owner cannot be
/// reached, the hint counts towards W; it is then marked, and never dropped before it is delivered. Changes of one hint run one at a time.
/// </summary>
/// <remarks>
/// If no owner of a key can be reached, this node coordinates writes of the key as a stand-in, on top of all hints that it keeps of the
/// key, for whichever owner. So the newest of these hints contains all dots that the node minted for the key, as an owner's copy does. Once
/// a hint with such dots is removed, they may be missing here. The node then mints nothing more under the same actor
/// (<see cref="DotMint.Abandon"/>): the next dot would claim to have seen what it has never seen.
/// </remarks>
internal sealed partial class HintStore(
    IStore store,
    DotMint mint,
    CopyRules rules,
    HintLimits limits,
    NodeCounters counters,
    TimeProvider time,
    ILogger logger
) : CopyWriter<HeldHint, HintStore.WriteTrace>(store, mint, rules)
{
    private readonly HintCounts _counts = new();
    private readonly Lock _lock = new(); // guards _standInActor
    private ActorId _standInActor; // the actor of this node's latest write as a stand-in
    private SlotSet? _inherited; // replaced, never modified; null for none
    private volatile bool _isLoaded;

    /// <summary>Raised when an owner has missed a write for which no hint exists. Its slot then has to be repaired at once.</summary>
    public event Action<NodeId, Slot>? Missed;

    /// <summary>
    /// The function that reads this node's leftover copy of a key from when it owned the slot, which is usually empty. Writes that it
    /// coordinates as a stand-in build on that copy too (docs/protocols/moves.md, rule 22).
    /// </summary>
    public Func<Key, ValueTask<Container>> Former { get; set; } = static _ => new ValueTask<Container>(Container.Empty);

    /// <summary>Raised when there are hints to deliver.</summary>
    public event Action? Kept;

    /// <summary>
    /// True once the hints on the disk are counted. Until then the node accepts no hints, and <see cref="SlotsWithHints"/> returns null.
    /// </summary>
    public bool IsLoaded => _isLoaded;

    /// <summary>True if there is a hint for any owner.</summary>
    public bool Any => _counts.Any;

    /// <summary>Returns the number of hints that are being changed.</summary>
    public IEnumerable<QueueReading> Queues() => [new("hints being changed", Turns.Count, null)];

    /// <summary>Returns the number and size of hints, by owner.</summary>
    public HintTally[] Tallies() => _counts.All();

    /// <summary>Returns the number and size of the hints for an owner.</summary>
    public HintTally TallyOf(NodeId target) => _counts.Of(target);

    /// <summary>
    /// Notes that this node is about to own these slots. Hints that it already keeps there for others then count as inherited until they
    /// are delivered: its own writes have to build on them.
    /// </summary>
    public void Inherit(SlotSet gained) => Volatile.Write(ref _inherited, gained.Union(Volatile.Read(ref _inherited) ?? new SlotSet()));

    /// <summary>True if this node may still have hints in a slot from before it owned that slot. Takes no lock as a rule.</summary>
    public bool HasInherited(Slot slot) =>
        Volatile.Read(ref _inherited)?.Contains(slot) == true && _counts.Any && _counts.TargetsIn(slot) is not null;

    /// <summary>True if there are hints for an owner. Takes no lock.</summary>
    public bool HasFor(NodeId target) => _counts.Has(target);

    /// <summary>
    /// Returns the slots for which this node may hold an undelivered copy: bit <c>slot % 64</c> of word <c>slot / 64</c>; null while that
    /// is unknown. A slot is included from before a hint is written until after the hint was durable at its owner, or was dropped.
    /// </summary>
    public ulong[]? SlotsWithHints() => _isLoaded ? _counts.SlotsWithHints() : null;

    /// <summary>
    /// Keeps a copy for an owner, merged with the hint that exists already. <paramref name="counts"/>: true if the copy counts towards W.
    /// Refuses the copy as <see cref="StoreWrite.Full"/> if the hints for that owner are too large or, for a copy that does not count, too
    /// old. <paramref name="arrival"/>: how the copy came here.
    /// </summary>
    public ValueTask<LocalWrite> KeepAsync(
        NodeId target,
        Key key,
        Container container,
        Durability durability,
        bool counts,
        Arrival arrival = default
    ) =>
        _isLoaded
            ? ChangeAsync(StoreKey.Hint(target, key), new Arrived(container, arrival) { Counts = counts }, durability)
            : new ValueTask<LocalWrite>(NotCounted);

    /// <summary>
    /// Coordinates a write as a stand-in, because this node or the sender can reach no owner of the key. The write gets a dot of this node,
    /// is kept as a hint for <paramref name="target"/>, and counts in place of that owner.
    /// </summary>
    public ValueTask<LocalWrite> ApplyWriteAsync(NodeId target, Key key, ClientWrite write, Durability durability, WritePermit permit) =>
        _isLoaded
            ? ChangeAsync(StoreKey.Hint(target, key), write with { Permit = permit }, durability)
            : new ValueTask<LocalWrite>(NotCounted);

    /// <summary>
    /// Removes a hint that is no longer needed, because the content of <paramref name="record"/> is durable at its owner or is given up.
    /// Keeps the hint if it has changed since it was read. Returns true if the hint is gone.
    /// </summary>
    public async ValueTask<bool> RemoveAsync(StoreRecord record)
    {
        var place = record.Key;
        var turn = await Turns.EnterAsync(place);
        HeldHint? written = null;
        long number;
        ValueTask<StoreWrite> storing;
        WriteTrace trace;
        try
        {
            if (
                Turns.Latest(turn) is not null
                || await GetAsync(place, CancellationToken.None) is not { Status: StoreReadStatus.Found } now
                || !now.Bytes.Span.SequenceEqual(record.Bytes.Span)
            )
            {
                return false;
            }

            var held = new HeldHint(HintFormat.Decode(place, record.Bytes), BytesOf(place, record.Bytes.Length));
            SwitchActorIfRemoved(held.Hint?.Container);
            NoteUnsynced(Durability.Os);
            storing = Begin(place, held, default, Durability.Os, out trace);
            written = default(HeldHint);
        }
        finally
        {
            number = Turns.Leave(turn, written);
        }

        return await FinishAsync(turn, number, storing, default, trace) == StoreWrite.Done;
    }

    /// <summary>Returns the slots in which an owner has hints, ascending.</summary>
    public List<Slot> SlotsOf(NodeId target) => _counts.SlotsOf(target);

    /// <summary>Returns the slots in which an owner's hints have to be counted again.</summary>
    public List<Slot> Doubted(NodeId target) => _counts.Doubted(target);

    /// <summary>Counts a write that an owner has missed and that got no hint, and requests a repair of its slot.</summary>
    public void Miss(NodeId target, Slot slot)
    {
        counters.CountDroppedHint();
        Missed?.Invoke(target, slot);
    }

    /// <summary>Removes a garbled hint and requests the repair of its slot, since the owner misses the content.</summary>
    public async ValueTask LoseAsync(StoreRecord record)
    {
        counters.CountCorruptRecord();
        logger.Lost(record.Key.Target, record.Key.Slot, StoreReadStatus.Garbled);
        Miss(record.Key.Target, record.Key.Slot);
        await RemoveAsync(record);
    }

    /// <summary>Returns the current record of a hint; null if the hint is gone or the disk does not return it.</summary>
    public async ValueTask<StoreRecord?> RecordAsync(StoreKey place, CancellationToken cancellationToken) =>
        await GetAsync(place, cancellationToken) is { Status: StoreReadStatus.Found } read ? new StoreRecord(place, read.Bytes) : null;

    /// <inheritdoc/>
    protected override async ValueTask<HeldHint> ReadToChangeAsync(StoreKey place)
    {
        var held = await ReadAsync(place, CancellationToken.None);
        if (held.Trouble == RecordTrouble.Garbled)
        {
            SwitchActorIfRemoved(null);
            Miss(place.Target, place.Slot);
        }

        return held;
    }

    /// <inheritdoc/>
    protected override async ValueTask<Container?> ReadElsewhereAsync(StoreKey place)
    {
        // Writes accepted under an older topology are only sure to be readable once the change has settled.
        if (Rules.Cluster?.Settling is { } settling)
        {
            await settling;
        }

        return (await ReadAsync(place.Key, CancellationToken.None)).Merge(await Former(place.Key));
    }

    /// <inheritdoc/>
    protected override HeldHint Next(StoreKey place, in HeldHint held, in LocalWrite changed, bool completes, bool counts)
    {
        if (changed.Newest != default && changed.Newest.Actor == Mint.Actor) // not if another node's write is sent again
        {
            lock (_lock)
            {
                _standInActor = changed.Newest.Actor;
            }
        }

        var next = new HintRecord(changed.Result, held.Hint?.Since ?? Now, counts || held.Hint is { Counts: true });
        return new HeldHint(next, BytesOf(place, HintFormat.SizeOf(next)));
    }

    /// <inheritdoc/>
    protected override bool IsSame(in HeldHint held, in HeldHint next) =>
        held.Hint is { } old
        && next.Hint is { } changed
        && ReferenceEquals(old.Container, changed.Container)
        && old.Counts == changed.Counts;

    /// <inheritdoc/>
    /// <remarks>An existing hint may change as long as it does not grow.</remarks>
    protected override string? Excess(StoreKey place, in HeldHint held, in HeldHint next)
    {
        var tally = _counts.Of(place.Target);
        var more = next.Bytes - held.Bytes;
        if (more > 0 && tally.Bytes + more > BytesMaxFor(place.Target, next.Hint is { Counts: true }))
        {
            return $"it already keeps {tally.Bytes >> 20} MiB of hints for {place.Target}, which is the limit";
        }

        return held.Hint is null && next.Hint is { Counts: false } && tally.Count > 0 && Now - tally.Oldest > limits.AgeMax
            ? $"{place.Target} has been away for longer than hints are kept"
            : null;
    }

    /// <inheritdoc/>
    internal override StoreChange ToChange(StoreKey place, in HeldHint held, in HeldHint next, out bool makesRoom, out WriteTrace trace)
    {
        makesRoom = next.Hint is null or { Container.IsTombstone: true };
        if (next.Hint is not { } hint)
        {
            trace = new WriteTrace(place, RemovedBytes: held.Bytes, IsFirst: false);
            _counts.Begin(place.Target, place.Slot, 0, 0, Now);
            return new StoreChange(place, default, Delete: true);
        }

        trace = new WriteTrace(place, RemovedBytes: 0, IsFirst: !_counts.Any);
        if (held.Hint is null && _counts.Of(place.Target).Count == 0)
        {
            logger.Keeps(place.Target);
        }

        _counts.Begin(place.Target, place.Slot, held.Bytes == 0 ? 1 : 0, next.Bytes - held.Bytes, hint.Since);
        return new StoreChange(place, HintFormat.Encode(place, hint), Delete: false);
    }

    /// <inheritdoc/>
    internal override void Ended(in WriteTrace trace, StoreWrite written, bool followsFailure)
    {
        var place = trace.Place;
        var removed = trace.RemovedBytes;
        _counts.End(place.Target, place.Slot, written == StoreWrite.Done, removed > 0 ? -1 : 0, -removed);
        if (trace.IsFirst)
        {
            Kept?.Invoke();
        }
    }

    private static LocalWrite NotCounted =>
        LocalWrite.Refused(CopyRefusal.NotWritable, StoreWrite.Overloaded, "it is still counting the hints on its disk");

    private UnixTime Now => UnixTime.From(time.GetUtcNow());

    // The members of another region are cut off together, so their hints that do not count towards W share one limit. That keeps disk
    // space, and at least half of each member's limit, free for the hints that do count.
    private long BytesMaxFor(NodeId target, bool counts)
    {
        if (counts || Rules.Cluster?.Now is not { } cluster || cluster.IsNear(target))
        {
            return limits.BytesMax;
        }

        var region = cluster.Topology.RegionOf(target);
        var members = 0;
        foreach (var member in cluster.Topology.Members)
        {
            members += member.Region == region ? 1 : 0;
        }

        return limits.BytesMax / Math.Max(2, members);
    }

    private static long BytesOf(StoreKey place, int record) => place.Key.Length + record;

    // Switches actors if a removed hint had dots of this node, since the next dot would cover them. `removed` is null if its content is
    // unknown.
    private void SwitchActorIfRemoved(Container? removed)
    {
        ActorId actor;
        lock (_lock)
        {
            actor = _standInActor;
        }

        if (actor != default && (removed is null || removed.Context[actor] != default))
        {
            Mint.Abandon(actor, "the writes that this node made as a stand-in now belong to their owners");
        }
    }

    /// <summary>The follow-up work of a write, to be done once the write has ended.</summary>
    /// <param name="Place">The place of the hint.</param>
    /// <param name="RemovedBytes">The size of the hint that the write removes; 0 if it removes none.</param>
    /// <param name="IsFirst">True if there was no hint before.</param>
    internal readonly record struct WriteTrace(StoreKey Place, long RemovedBytes, bool IsFirst);
}

/// <summary>The hint that this node keeps of a key for one owner.</summary>
/// <param name="Hint">The hint; null if there is none.</param>
/// <param name="Bytes">The size of the key and the record, in bytes.</param>
/// <param name="Trouble">The problem with the record on the disk.</param>
internal readonly record struct HeldHint(HintRecord? Hint, long Bytes, RecordTrouble Trouble = RecordTrouble.None) : IHeldCopy
{
    /// <inheritdoc/>
    public Container Container => Hint?.Container ?? Container.Empty;
}
