using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Storage;
using Toystore.Tasks;
using Turn = Toystore.Node.Copies.KeyTurns<Toystore.Node.Copies.HeldContainer>.Turn;

namespace Toystore.Node.Copies;

/// <summary>
/// A batch of writes that are handed to the store together, without allocating containers. Each replaces the value of a plain copy (one
/// with at most one version, <see cref="PlainContainer"/>), by the <see cref="CopyRules"/> of a single change. Only writes that need not
/// wait can join. Nothing may be awaited between the first one and <see cref="WriteAsync"/>: until then the group holds the turns (per-key
/// locks) of its copies, and no mark rises. Not thread-safe. Can be used again once a write has ended.
/// </summary>
internal sealed class WriteGroup(
    Replica replica,
    KeyTurns<HeldContainer> turns,
    RecordReader reader,
    IStore store,
    DotMint mint,
    CopyRules rules,
    Durability durability
)
{
    private const int ValueBytesMax = RecordFormat.SmallBytesMax - 1024;
    private const int RecordsBytesMax = 64 * 1024;

    private readonly bool _reusesMemory = store.CopiesBatches;
    private readonly List<Member> _members = [];
    private readonly List<Part> _parts = [];
    private readonly Stack<StoreBatch> _spareBatches = [];
    private readonly List<ValueTask<StoreWrite>> _storing = []; // for each part
    private readonly byte[] _peeked = new byte[RecordFormat.SmallBytesMax]; // the record that a write builds on
    private byte[] _records = []; // one after the other, as far as they fit; memory that is reused stays in the processor's cache
    private int _recordsBytes; // also of those that did not fit
    private ClusterSnapshot? _begun;
    private UnixTime _now;
    private int _phase;
    private int _expected;

    // The state of the write being added: its turn, the key's pending content, the index of this group's last write of the key (-1 for
    // none), its copy, and its effect on the tree.
    private Turn? _turn;
    private HeldContainer? _latest;
    private int _earlier;
    private PlainContainer _copy;
    private TreeChange _tree;
    private Dot _replaced; // the dot of that copy before the write
    private bool _hadHead;
    private bool _wasWhollyPacked;

    /// <summary>The number of writes that have joined.</summary>
    public int Count => _members.Count;

    /// <summary>Reserves capacity for writes that began under the given topology.</summary>
    public void Expect(int writes, ClusterSnapshot begun)
    {
        _expected = writes;
        _members.EnsureCapacity(writes);
        _begun = begun;
        _now = mint.Now;
    }

    /// <summary>
    /// Adds a write that has arrived, as the bytes of its container. Returns false if the caller must apply it on its
    /// own.
    /// </summary>
    [SkipLocalsInit]
    public bool TryJoin(in StoreKey place, ReadOnlySpan<byte> container)
    {
        if (
            !PlainContainer.TryRead(container, out var incoming)
            || incoming is not { HasVersion: true, Kind: <= ValueKind.Collection }
            || incoming.ValueLength + incoming.Packed.Length > ValueBytesMax
            || (incoming.Kind != ValueKind.Collection && incoming.Packed.Length > 0)
            || ContainerCodec.SizeOf(incoming) != container.Length // it has more than a plain container keeps
            || !TryEnter(place)
        )
        {
            return false;
        }

        var hasJoined = false;
        try
        {
            var packed = incoming.Packed.In(container);
            hasJoined =
                TryRead(place)
                && (
                    (packed.IsEmpty && _copy.Packed.Length == 0)
                    || PackedElements.AreNext(PackedOfCopy(), packed, incoming.View, incoming.Dot)
                )
                && !(_hadHead && replica.ReportsExpired(_tree, incoming.Dot)) // watchers need the value of that head
                && rules.TryMerge(place, ref _copy, incoming, _begun!, _now)
                && Add(place, ContainerCodec.TypeIn(container, incoming), container[^incoming.ValueLength..], packed);
            return hasJoined;
        }
        finally
        {
            LeaveUnless(hasJoined);
        }
    }

    /// <summary>Hands all writes to the store. Completes when their outcomes are known.</summary>
    public ValueTask WriteAsync()
    {
        if (_members.Count == 0)
        {
            return default;
        }

        replica.NoteUnsynced(durability);
        replica.Life?.Wrote();
        var areOver = true;
        foreach (ref var part in CollectionsMarshal.AsSpan(_parts))
        {
            using (GatheredWrites.Pause()) // these are gathered already
            {
                TrackOutcome(ref part, replica.Write(part.Batch, durability));
            }

            areOver &= part.IsOver;
        }

        foreach (ref var member in CollectionsMarshal.AsSpan(_members))
        {
            Leave(ref member, CollectionsMarshal.AsSpan(_parts)[member.Part]);
        }

        rules.Marks?.Leave(_phase);
        if (!areOver)
        {
            return EndAsync();
        }

        End();
        return default;
    }

    /// <summary>The outcome of a write, by the order in which they joined.</summary>
    public StoreWrite this[int index] => CollectionsMarshal.AsSpan(_members)[index].Outcome;

    /// <summary>Resets the group, once all outcomes are known.</summary>
    public void Clear()
    {
        if (_reusesMemory)
        {
            KeepMemory();
        }

        _begun = null;
        _latest = null;
        _recordsBytes = 0;
        _members.Clear();
        _parts.Clear();
        _storing.Clear();
    }

    private void KeepMemory()
    {
        foreach (var part in _parts)
        {
            part.Batch.Clear();
            _spareBatches.Push(part.Batch);
        }

        if (_records.Length < Math.Min(_recordsBytes, RecordsBytesMax))
        {
            _records = new byte[Math.Min(2 * _recordsBytes, RecordsBytesMax)];
        }
    }

    // The container outlives the group's memory, so it gets bytes of its own.
    private static Container Decode(ReadOnlyMemory<byte> record)
    {
        var isSound = ContainerCodec.TryRead(RecordFormat.ContainerIn(record).ToArray(), out var container, out _);
        Invariant.Require(isSound, "a record that was just made can be read");
        return container;
    }

    private static bool IsOver<T>(ValueTask<T> task, [MaybeNullWhen(false)] out T result)
    {
        var isOver = task.IsCompletedSuccessfully;
        result = isOver ? task.Result : default;
        return isOver;
    }

    private bool TryEnter(in StoreKey place)
    {
        if (_members.Count == 0 && !(IsOver(replica.MayBeginAsync(durability), out var mayBegin) && mayBegin))
        {
            return false;
        }

        if (!turns.TryEnter(place, out _turn, out _latest))
        {
            // The turn is taken. The write can still join if this group holds the turn, for an earlier write of the same key.
            _earlier = _turn?.InGroup ?? _members.Count;
            return _earlier < _members.Count && _members[_earlier].Turn == _turn;
        }

        if (_members.Count == 0)
        {
            _phase = rules.Marks?.Enter() ?? 0;
        }

        _earlier = -1;
        return true;
    }

    private void LeaveUnless(bool hasJoined)
    {
        if (!hasJoined && _earlier < 0)
        {
            turns.Leave(_turn!, null);
            if (_members.Count == 0)
            {
                rules.Marks?.Leave(_phase);
            }
        }
    }

    // Reads the copy that a write builds on, if it is plain and whole.
    private bool TryRead(in StoreKey place)
    {
        var isPlain =
            _earlier >= 0 ? PlainContainer.TryRead(RecordFormat.ContainerIn(_members[_earlier].Record).Span, out _copy)
            : _latest is not { } underway ? reader.TryReadPlain(place, _peeked, out _copy)
            : underway is { Unknowing: false, Trouble: RecordTrouble.None } && PlainContainer.TryFrom(underway.Container, out _copy);
        isPlain = isPlain && _copy.Kind <= ValueKind.Collection;
        if (isPlain)
        {
            var hash = StoreOrder.HashOf(place.Key);
            _replaced = _copy.Dot;
            _hadHead = _copy.Kind == ValueKind.Collection;
            _wasWhollyPacked = _hadHead && _copy.TypeLength > 0;
            _tree = new TreeChange(place.Slot, hash, VersionsHash.Of(hash, _copy), default)
            {
                Showed = TreeChange.UntilOf(_copy),
                Tombstones = -TreeChange.TombstonesOf(_copy),
                Database = Databases.Of(place.Key.Span),
            };
        }

        return isPlain;
    }

    private ReadOnlySpan<byte> PackedOfCopy() =>
        _copy.Packed.In(RecordFormat.ContainerIn(_earlier >= 0 ? _members[_earlier].Record : _peeked).Span);

    private bool Add(in StoreKey place, ReadOnlySpan<byte> type, ReadOnlySpan<byte> value, ReadOnlySpan<byte> packed)
    {
        var length = RecordFormat.LengthOf(_copy);
        var record = _records.Length - _recordsBytes >= length ? _records.AsMemory(_recordsBytes, length) : new byte[length];
        _recordsBytes += length;
        RecordFormat.Encode(place, _copy, type, value, record.Span, packed);
        replica.Outside?.Note(place, _copy.Dot);
        var part = PartFor(store.PartOf(place.Slot));
        var tree = _tree with
        {
            After = VersionsHash.Of(_tree.Key, _copy),
            Shows = TreeChange.UntilOf(_copy),
            Tombstones = _tree.Tombstones + TreeChange.TombstonesOf(_copy),
        };
        _parts[part].Batch.Add(new StoreChange(place, record, Delete: false) { Tree = tree }, makesRoom: _copy.Kind == ValueKind.Tombstone);
        var followsWrite = _latest is not null;
        if (_earlier >= 0)
        {
            ref var earlier = ref CollectionsMarshal.AsSpan(_members)[_earlier];
            earlier.ReplacedBy = _members.Count;
            followsWrite = earlier.FollowsWrite;
        }

        _turn!.InGroup = _members.Count;
        _members.Add(new Member(_turn, record, part) { Trace = TraceOf(place, tree, length, value), FollowsWrite = followsWrite });
        return true;
    }

    // Returns the follow-up work of the write being added, whose record has `length` bytes.
    private Replica.WriteTrace TraceOf(in StoreKey place, in TreeChange tree, int length, ReadOnlySpan<byte> value) =>
        new(place.Slot, tree.Key, ReplacesUnknown: false, UntidySlots.SweepableAt(_copy), Restores: false)
        {
            ShortLived = UntidySlots.BeginsShortLife(tree, _copy.Dot.Time) ? place.Key : default,
            Change = replica.HasListeners ? ChangeOf(place, tree, length, value) : default,
        };

    private AppliedChange ChangeOf(in StoreKey place, in TreeChange tree, int length, ReadOnlySpan<byte> value) =>
        new(place.Key, _copy.Dot, _copy.Kind, ChangeOrigin.Arrived)
        {
            HadHead = _hadHead,
            WasWhollyPacked = _wasWhollyPacked,
            HasHead = _copy.Kind == ValueKind.Collection,
            AwaitsElements = AppliedChange.IsAwaitingHead(_copy.Kind, value),
            Showed = tree.Showed,
            Shows = tree.Shows,
            Bytes = _copy.Kind == ValueKind.Tombstone ? 0 : length,
            Expired = replica.ReportsExpired(tree, _copy.Dot) ? ReplacedCopy() : null,
        };

    private Container ReplacedCopy() => Container.Empty.Put(new Sibling(_replaced, default, expiresAt: _tree.Showed), default);

    private int PartFor(int number)
    {
        for (var index = 0; index < _parts.Count; index++)
        {
            if (_parts[index].Number == number)
            {
                return index;
            }
        }

        _parts.Add(
            new Part(number, _spareBatches.TryPop(out var spare) ? spare : new StoreBatch { Expected = _expected - _members.Count })
        );
        return _parts.Count - 1;
    }

    private void TrackOutcome(ref Part part, ValueTask<StoreWrite> storing)
    {
        part.IsOver = IsOver(storing, out part.Outcome);
        _storing.Add(part.IsOver ? default : storing);
    }

    // Ends the turn of a write that has been handed to the store.
    private void Leave(ref Member member, in Part part)
    {
        member.State =
            part.IsOver && Replica.IsRefusal(part.Outcome) ? State.Refused
            : part is { IsOver: true, Outcome: StoreWrite.Done } && !member.FollowsWrite ? State.Written
            : State.Underway;
        if (member.ReplacedBy > 0)
        {
            return; // the last write of the key has the turn
        }

        if (member.State == State.Written)
        {
            // The next change finds this one in the store, so no container has to be made for it.
            replica.NoteOutcome(StoreWrite.Done);
            replica.Ended(member.Trace, StoreWrite.Done, followsFailure: turns.LeaveWritten(member.Turn));
        }
        else
        {
            // A write that the store refuses at once leaves no trace.
            var next = new KeyTurns<HeldContainer>.EncodedContent(member.Record, static record => new(Decode(record), Unknowing: false));
            member.Number = turns.Leave(member.Turn, written: null, member.State == State.Refused ? null : next);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask EndAsync()
    {
        for (var index = 0; index < _parts.Count; index++)
        {
            if (!_parts[index].IsOver)
            {
                var outcome = await Replica.OutcomeOfAsync(_storing[index]);
                CollectionsMarshal.AsSpan(_parts)[index].Outcome = outcome;
            }
        }

        End();
    }

    // Goes backwards, because a write that was replaced within the group shares its successor's outcome.
    private void End()
    {
        var members = CollectionsMarshal.AsSpan(_members);
        for (var index = members.Length - 1; index >= 0; index--)
        {
            ref var member = ref members[index];
            var outcome = CollectionsMarshal.AsSpan(_parts)[member.Part].Outcome;
            member.Outcome =
                member.ReplacedBy > 0 ? members[member.ReplacedBy].Outcome
                : member.State == State.Underway ? replica.Finish(member.Turn, member.Number, outcome, default, member.Trace)
                : outcome;
        }
    }

    // The state of a write when its turn ended.
    private enum State : byte
    {
        Underway,
        Written,
        Refused,
    }

    // One write of the group.
    private struct Member(Turn turn, ReadOnlyMemory<byte> record, int part)
    {
        public readonly Turn Turn = turn;
        public readonly ReadOnlyMemory<byte> Record = record;
        public readonly int Part = part;
        public Replica.WriteTrace Trace;
        public long Number;
        public int ReplacedBy; // the number of the next write of the key in this group; 0 for none
        public bool FollowsWrite; // a write of the key from outside this group was under way when this one joined
        public State State;
        public StoreWrite Outcome;
    }

    // The batch for one part of the store (IStore.PartOf), and its outcome.
    private struct Part(int number, StoreBatch batch)
    {
        public readonly int Number = number;
        public readonly StoreBatch Batch = batch;
        public bool IsOver;
        public StoreWrite Outcome;
    }
}
