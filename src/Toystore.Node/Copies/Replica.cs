using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Queues;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// This node's copy of the keys: reads, merges, and the writes that the node coordinates. Changes of one key run one at a time
/// (<see cref="KeyTurns{THeld}"/>). Everything that is read is on the disk, at least as durably as its writer asked for.
/// </summary>
/// <remarks>
/// Each write tells the store how it changes the hash tree of its slot, which anti-entropy compares. That change may be wrong if the write
/// was built on a write that the disk then refused, or on a lost record. The slot is then marked as suspect, and scanned again, once the
/// write has ended.
/// </remarks>
internal sealed partial class Replica(
    IStore store,
    DotMint mint,
    CopyRules rules,
    SlotFloors floors,
    UntidySlots untidy,
    NodeCounters counters,
    ILogger logger
) : CopyWriter<HeldContainer, Replica.WriteTrace>(store, mint, rules)
{
    private readonly RecordReader _reader = new(store, floors, rules.Cluster, counters, logger);

    /// <summary>
    /// Raised when a write of a copy has ended, and can be read. Raised for a failed write too, since the disk may have stored it anyway.
    /// Runs on the thread that has ended the write, and must be quick.
    /// </summary>
    public event AppliedHandler? Applied;

    /// <summary>
    /// Raised before a copy loses versions that no later one replaces, with the floor that allows it: by a sweep, or by a merge with a copy
    /// that was swept. The bytes of the key are valid only during the call.
    /// </summary>
    public event Action<Key, HybridTime>? Purging;

    /// <summary>True while any node has watchers, who have to learn of the expired copies that writes replace.</summary>
    public bool IsWatched
    {
        get => _reader.IsWatched;
        set => _reader.IsWatched = value;
    }

    /// <summary>The slots that this node knows; null if it knows all.</summary>
    public KnownSlots? Known
    {
        get => _reader.Known;
        init => _reader.Known = value;
    }

    /// <summary>
    /// The hints that this node keeps for others; null if it keeps none. Its own writes in a slot build on the hints, too, that it kept
    /// there before it owned the slot (docs/protocols/moves.md, rule 22).
    /// </summary>
    public HintStore? HintStore { get; set; }

    /// <summary>The versions that the cluster's log may lack; null if it has none.</summary>
    public OutsideVersions? Outside { get; init; }

    /// <summary>The disk's record of unsynced writes; null if there is none.</summary>
    public DiskLife? Life { get; init; }

    /// <summary>True if anybody listens to <see cref="Applied"/>.</summary>
    public bool HasListeners => Applied is not null;

    /// <summary>The reading of this node's clock. No floor is above it.</summary>
    public HybridTime Clock => Mint.Reading;

    /// <summary>The actor under which this node mints.</summary>
    public ActorId Actor => Mint.Actor;

    /// <summary>
    /// A past clock reading above which members still accept new writes: half a margin ago, or this node's mark if that is later.
    /// </summary>
    public HybridTime EarlyReading =>
        Rules.Marks is { } marks
            ? new HybridTime(Math.Max(marks.Mark.Value, HybridTime.At(Mint.Now + (-marks.Margin / 2)).Value))
            : HybridTime.At(Mint.Now);

    /// <summary>Advances the clock past another member's mark, however far ahead it is: all members' clocks have passed it.</summary>
    public void Adopt(HybridTime mark) => Mint.Raise(mark);

    /// <summary>Returns this node's stamp for a slot (<see cref="Marks.StampOf"/>); 0 if copies need none.</summary>
    public ulong StampOf(Slot slot) => Rules.Marks?.StampOf(slot) ?? 0;

    /// <inheritdoc cref="Marks.LossesOf"/>
    public int LossesOf(Slot slot) => Rules.Marks?.LossesOf(slot) ?? 0;

    /// <summary>True if a write of a copy is on its way to the disk.</summary>
    public bool IsBeingWritten(StoreKey place) => Turns.IsInUse(place);

    /// <summary>Returns the copies with a prefix that are on their way to the disk, as they will be afterwards.</summary>
    public List<(StoreKey Place, HeldContainer Held)> BeingWritten(byte[] prefix) =>
        Turns.Pending(place => place.Key.Span.StartsWith(prefix));

    /// <summary>Returns the number of keys that are being changed.</summary>
    public IEnumerable<QueueReading> Queues() => [new("keys being changed", Turns.Count, null)];

    /// <summary>
    /// Merges a container into this copy. <paramref name="completes"/>: true if the container was merged from so many owners that it lacks
    /// nothing acknowledged; it is then refused unless its arrival has the present stamp (<see cref="StampOf"/>).
    /// <paramref name="arrival"/>: how the container came here; the default skips the checks of its origin.
    /// </summary>
    public ValueTask<LocalWrite> MergeAsync(
        Key key,
        Container incoming,
        Durability durability,
        bool completes,
        Arrival arrival = default
    ) => ChangeAsync(StoreKey.Data(key), new Arrived(incoming, arrival with { Completes = completes }), durability);

    /// <summary>Applies a client's write to this copy, with a dot of this node. See <see cref="CopyRules.Apply"/>.</summary>
    public ValueTask<LocalWrite> ApplyWriteAsync(Key key, ClientWrite write, Durability durability, WritePermit permit) =>
        ChangeAsync(StoreKey.Data(key), write with { Permit = permit }, durability);

    /// <summary>
    /// Applies writes of different keys as one batch. <paramref name="isKnown"/>: says, once an element can be read, whether its collection
    /// in memory has it (<see cref="ChangeOrigin.Merge"/>).
    /// </summary>
    public ValueTask<LocalWrites> ApplyTogetherAsync(
        StoreKey[] places,
        ClientWrite[] writes,
        Durability durability,
        Predicate<Key>? isKnown
    )
    {
        Prefetch(places);
        return ChangeTogetherAsync(places, writes, durability, isKnown);
    }

    /// <summary>
    /// Merges containers of different keys in one slot, all or none. <paramref name="isKnown"/>: see <see cref="ApplyTogetherAsync"/>.
    /// </summary>
    public ValueTask<LocalWrites> MergeTogetherAsync(
        StoreKey[] places,
        Arrived[] arrived,
        Durability durability,
        Predicate<Key>? isKnown = null
    )
    {
        Prefetch(places);
        return ChangeTogetherAsync(places, arrived, durability, isKnown);
    }

    /// <summary>Returns an empty group for writes of plain values.</summary>
    public WriteGroup NewGroup(Durability durability) => new(this, Turns, _reader, Store, Mint, Rules, durability);

    /// <summary>True if a write with this dot replaces an expired copy, and watchers have to learn of that.</summary>
    public bool ReportsExpired(in TreeChange tree, Dot write) => IsWatched && tree.Showed != default && tree.Showed <= write.Time.Physical;

    /// <inheritdoc/>
    protected override WriteTrace Knowing(in WriteTrace trace, Predicate<Key>? isKnown) =>
        trace with
        {
            Change = trace.Change with
            {
                IsOfSet = true,
                Origin = isKnown?.Invoke(trace.Change.Key) == true ? ChangeOrigin.Merge : trace.Change.Origin,
            },
        };

    /// <inheritdoc/>
    /// <remarks>
    /// The disk records that there may be unsynced writes before such a write is visible or acknowledged. Otherwise nobody would know after
    /// a power failure that it is lost.
    /// </remarks>
    internal override ValueTask<bool> MayBeginAsync(Durability durability) =>
        durability == Durability.Os && Life is { } life ? life.NoteUnsyncedAsync() : new ValueTask<bool>(true);

    /// <inheritdoc/>
    protected override async ValueTask<Container?> ReadElsewhereAsync(StoreKey place)
    {
        if (HintStore is not { } hintStore || !hintStore.HasInherited(place.Slot))
        {
            return null;
        }

        // Hints from before this node owned the slot are complete once the topology is settled.
        if (Rules.Cluster?.SettlingOf(place.Slot) is { } settling)
        {
            await settling;
        }

        return await hintStore.ReadAsync(place.Key, CancellationToken.None);
    }

    /// <inheritdoc/>
    protected override HeldContainer Next(StoreKey place, in HeldContainer held, in LocalWrite changed, bool completes, bool counts) =>
        new(changed.Result, held.Unknowing && !completes);

    /// <inheritdoc/>
    protected override bool IsSame(in HeldContainer held, in HeldContainer next) =>
        ReferenceEquals(held.Container, next.Container) && held.Unknowing == next.Unknowing && held.Trouble == RecordTrouble.None;

    /// <inheritdoc/>
    internal override StoreChange ToChange(
        StoreKey place,
        in HeldContainer held,
        in HeldContainer next,
        out bool makesRoom,
        out WriteTrace trace
    )
    {
        var hash = StoreOrder.HashOf(place.Key);
        var tree = TreeChange.Of(place.Slot, hash, held.Container, next.Container) with { Database = Databases.Of(place.Key.Span) };
        trace = new WriteTrace(
            place.Slot,
            hash,
            held.Trouble == RecordTrouble.Garbled,
            next.Unknowing ? null : untidy.SweepableAt(place.Key, next.Container),
            held.Unknowing && !next.Unknowing
        )
        {
            ShortLived = UntidySlots.BeginsShortLife(tree, next.Container.LastWrite?.Dot.Time ?? default) ? place.Key : default,
            Change = Applied is null
                ? default
                : AppliedChange.Of(place.Key, held.Container, next.Container, Mint.Actor) with
                {
                    Showed = tree.Showed,
                    Shows = tree.Shows,
                    Expired = ReportsExpired(tree, next.Container.LastWrite?.Dot ?? default) ? held.Container.ForWatches() : null,
                },
        };

        var before = held.Container;
        var after = next.Container;
        Outside?.NoteChange(place, before, after);
        var losesVersions = after.Siblings.Length < before.Siblings.Length;
        if (losesVersions && (after.LastWrite is not { } last || before.Context.Covers(last.Dot)))
        {
            Purging?.Invoke(place.Key, after.Context.Floor > floors[place.Slot] ? after.Context.Floor : floors[place.Slot]);
        }

        // An absent key already implies the slot's floor, so a record that holds nothing more can be deleted.
        var isNothing = next.Container.IsEmpty && !next.Unknowing && next.Container.Context.Floor <= floors[place.Slot];
        Life?.Wrote();
        if (next.Unknowing || held.Trouble == RecordTrouble.Garbled)
        {
            Known?.NoteIncomplete(place.Key);
        }

        var dropsRepair = losesVersions && before.Has(ValueKind.Collection) && before.Context.Covers(after.Context);

        // A full disk still accepts these changes. They include a rewritten head that adds no packed element, because removing an element
        // rewrites the head of its collection.
        makesRoom =
            isNothing
            || next.Container.IsTombstone
            || dropsRepair
            || (Store.Writable == StoreWrite.Full && QueueKeys.IsBookkeeping(place.Key))
            || (next.Container.Has(ValueKind.Collection) && held.Container.Has(ValueKind.Collection) && !AddsPacked(before, after));
        byte[]? record = isNothing
            ? default
            : RecordFormat.Encode(place, next.Container, next.Unknowing ? RecordFlags.Incomplete : RecordFlags.None);
        trace = trace with
        {
            Removes = isNothing,
            Change = trace.Change with { Bytes = after.IsTombstone || after.IsEmpty ? 0 : record!.Length },
        };
        return new StoreChange(place, record, Delete: isNothing) { Tree = tree };
    }

    /// <inheritdoc/>
    internal override void Ended(in WriteTrace trace, StoreWrite written, bool followsFailure)
    {
        if (followsFailure || trace.ReplacesUnknown)
        {
            Store.Trees.Suspect(trace.Slot);
        }

        if (trace.Restores && written == StoreWrite.Done)
        {
            counters.CountRestored();
        }

        if (trace.SweepableAt is { } at && !(trace.Removes && written == StoreWrite.Done))
        {
            NoteUntidy(trace, at);
        }

        if (trace.Change.Key.Length > 0)
        {
            Applied?.Invoke(trace.Change with { HasFailed = written != StoreWrite.Done });
        }
    }

    private void NoteUntidy(in WriteTrace trace, HybridTime at)
    {
        if (trace.ShortLived.Length > 0)
        {
            untidy.NoteKey(trace.Slot, trace.ShortLived, at);
        }
        else
        {
            untidy.Note(trace.Slot, trace.Hash, at);
        }
    }

    private static bool AddsPacked(Container before, Container after)
    {
        foreach (var version in after.Siblings)
        {
            if (!before.Context.Covers(version.Dot) && after.Packed.Has(version.Dot))
            {
                return true;
            }
        }

        return false;
    }

    private void Prefetch(StoreKey[] places)
    {
        if (places.Length > 1)
        {
            var keys = new Prefetching(Store);
            foreach (var place in places)
            {
                keys.Add(place.Key);
            }

            keys.Flush();
        }
    }

    /// <summary>The follow-up work of a write, to be done once the write has ended.</summary>
    /// <param name="Slot">The slot of the key.</param>
    /// <param name="Hash">The hash of the key.</param>
    /// <param name="ReplacesUnknown">True if the replaced record's contribution to the tree is unknown.</param>
    /// <param name="SweepableAt">The lowest floor at which something in the record can be swept; null if there is none.</param>
    /// <param name="Restores">True if the key was unknown here, and is known once the write has succeeded.</param>
    internal readonly record struct WriteTrace(Slot Slot, KeyHash Hash, bool ReplacesUnknown, HybridTime? SweepableAt, bool Restores)
    {
        /// <summary>True if the write removes the record. Nothing is left to sweep if it succeeds.</summary>
        public bool Removes { get; init; }

        /// <summary>
        /// The key, if its record will soon be swept (<see cref="UntidySlots.BeginsShortLife"/>); otherwise <c>default</c>.
        /// </summary>
        public Key ShortLived { get; init; }

        /// <summary>The change to report to <see cref="Applied"/>; <c>default</c> if nobody listens.</summary>
        public AppliedChange Change { get; init; }

        /// <summary>Returns the same work for a change of another origin.</summary>
        public WriteTrace From(ChangeOrigin origin) => this with { Change = Change with { Origin = origin } };
    }
}
