using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The slots that this node <em>knows</em>, meaning that it has lost none of their data (docs/protocols/floors.md, rules 14 and 17). A node
/// whose disk is new, was wiped, is an older copy, or lost unsynced writes may once have acknowledged data that it no longer holds. For
/// such a slot it accepts writes, but answers reads with "I do not know" until it has merged from enough other owners
/// (<see cref="Refilling"/>).
/// </summary>
/// <remarks>
/// Stored under <c>healing/known</c>: u8 version 2, u64 number of the topology that the record refers to, 2 KiB in which bit i of byte j is
/// set if slot 8 j + i is known. The record is synced before it takes effect, so a loss that was noticed is not forgotten, and a disk
/// without the record knows nothing. There is one exception: while a cluster is being founded no data can be missing
/// (<see cref="FoundAsync"/>). A slot with a damaged record is known except for that key; but other owners cannot rely on it as complete
/// until it is refilled as well.
/// <para>
/// A slot that this node gains is unknown, too (docs/protocols/moves.md): a gaining owner is like one that has lost everything. Knowledge
/// from an ownership that has ended does not count for the next one (moves.md, rule 11), whether or not this process has seen the
/// topologies between: an ownership that began after the topology of the record is a new one.
/// </para>
/// </remarks>
internal sealed partial class KnownSlots
{
    private readonly IStore _store;
    private readonly NodeId _self;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _lock = new(); // guards _refilling, _unknown, _damaged, and the replacement of _ring and _shared
    private readonly Refilling _refilling;
    private readonly SlotSet _unknown;
    private readonly DamagedKeys _damaged = new();
    private readonly TurnOrder _turns = new();
    private volatile Ring _ring;
    private volatile SlotSet _shared; // slots with other owners, who may have what this node lacks; replaced, never modified
    private SlotSet? _unreadable; // the slots that answer no reads; replaced, never modified; null if there are none

    public KnownSlots(IStore store, Ring ring, NodeId self, TimeProvider time, ILogger logger)
    {
        _store = store;
        _ring = ring;
        _self = self;
        _time = time;
        _logger = logger;
        _shared = SharedIn(ring);
        _refilling = new Refilling(ring, self, _shared.Copy());
        _unknown = _shared.Copy();
        _unreadable = _shared.Copy();
    }

    /// <summary>The marks, whose stamp for a slot changes when a record of the slot is lost; null if there are none.</summary>
    public Marks? Marks { get; init; }

    /// <summary>Returns true while this node is catching up with topologies that its disk may have forgotten.</summary>
    public Func<bool> IsInDoubt { get; set; } = static () => false;

    /// <summary>The positions of the copies in the cluster's log, which any loss takes away; null if it has none.</summary>
    public Positions? Positions { get; init; }

    /// <summary>True if this process has found that the whole disk may have lost writes.</summary>
    public bool HasLostAll { get; private set; }

    /// <summary>True if the disk had no record: no earlier process has used it.</summary>
    public bool IsNew { get; private set; }

    /// <summary>The number of slots in which this node may be missing data.</summary>
    public int LackingCount
    {
        get
        {
            lock (_lock)
            {
                return Doubtful().Count;
            }
        }
    }

    /// <summary>True if this node may be missing data in any slot. With regions, that includes the slots that it has to merge.</summary>
    public bool LacksAny
    {
        get
        {
            lock (_lock)
            {
                return _refilling.Lacking.Count > 0 || (!_ring.Topology.Regions.IsEmpty && _refilling.Staying.Count > 0);
            }
        }
    }

    /// <summary>
    /// This node's progress with moving slots: the gained slots that it has copied, and the retained slots whose required merge is done
    /// (docs/protocols/moves.md, rule 7).
    /// </summary>
    public (SlotSet Gained, SlotSet Stayed) Standing
    {
        get
        {
            lock (_lock)
            {
                var gained = new SlotSet(_ring.SlotsGainedBy(_self).ToArray()).Except(Doubtful());
                return (gained, _refilling.Stayed.Copy());
            }
        }
    }

    /// <summary>
    /// Adopts a newer topology. Slots that this node gains by it are unknown. Must be called before anything is answered under that
    /// topology.
    /// </summary>
    public void Follow(Ring ring)
    {
        lock (_lock)
        {
            var before = _ring.Topology.Epoch.Number;
            var shared = SharedIn(ring);
            _ring = ring;
            _shared = shared;
            _refilling.Follow(ring);
            var gained = new SlotSet();
            foreach (var slot in shared.Slots())
            {
                if (ring.Topology.BegunOf(slot, _self) > before)
                {
                    gained.Add(slot);
                }
            }

            foreach (var slot in gained.Slots())
            {
                _refilling.Lose(slot);
            }

            Positions?.Lose(gained);
            _refilling.Lacking.IntersectWith(shared);
            _unknown.UnionWith(gained);
            _unknown.IntersectWith(shared);

            Publish();
        }
    }

    /// <summary>
    /// Notes the slots of which non-owners still hold data. Called once all members have reported; <paramref name="oldest"/> is the number
    /// of the oldest topology under which one of them did.
    /// </summary>
    public void HearOfCopies(SlotSet held, ulong oldest)
    {
        lock (_lock)
        {
            _refilling.HeldElsewhere = held.Union(SlotSet.ChangedAfter(_ring.Topology, oldest));
        }
    }

    /// <summary>
    /// True if this node has not lost a slot as a whole. Ask before reading the store: if the slot is refilled in between, the store may
    /// have answered before that.
    /// </summary>
    public bool Knows(Slot slot) => Volatile.Read(ref _unreadable) is not { } unknown || !unknown.Contains(slot);

    /// <summary>True if this node has lost neither this slot nor any after it.</summary>
    public bool KnowsFrom(Slot first) =>
        Volatile.Read(ref _unreadable) is not { } unknown || !unknown.Slots().Any(slot => slot.Index >= first.Index);

    /// <summary>Returns the given slots in which this node is missing no data.</summary>
    public SlotSet KnownOf(SlotSet slots)
    {
        lock (_lock)
        {
            return slots.Except(Doubtful());
        }
    }

    /// <summary>Returns the given slots that anti-entropy with another owner would help to refill.</summary>
    public SlotSet WantedFrom(NodeId other, SlotSet slots)
    {
        lock (_lock)
        {
            return _refilling.WantedFrom(other, slots);
        }
    }

    /// <summary>Reads the record from the disk; call it once. Slots that it does not name are unknown.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(_store, Place, _time, cancellationToken);
        IsNew = read.Status == StoreReadStatus.Absent;
        if (read.Status == StoreReadStatus.Found && Read(read.Bytes) is var (known, document))
        {
            lock (_lock)
            {
                var gained = new SlotSet(_shared.ToArray().Where(slot => _ring.Topology.BegunOf(slot, _self) > document));
                known.ExceptWith(gained);

                _refilling.Lacking.ExceptWith(known);
                _unknown.ExceptWith(known);
                Publish();
            }
        }
        else if (!IsNew)
        {
            Log.KnownLost(_logger, read.Status);
        }
    }

    /// <summary>
    /// Marks all slots as known when a cluster is founded, since nobody can have written anything. Returns false if the disk did not store
    /// that.
    /// </summary>
    public async ValueTask<bool> FoundAsync()
    {
        SlotSet all;
        lock (_lock)
        {
            // Slots that this node has gained since may have been written by their earlier owners.
            all = new SlotSet(_unknown.ToArray().Where(slot => _ring.Topology.BegunOf(slot, _self) == 1));
            _refilling.Lacking.ExceptWith(all);
        }

        return await KnowAsync(all, []);
    }

    /// <summary>Stores the current set, so that the next process does not mistake the disk for a new one.</summary>
    public ValueTask<bool> KeepAsync() => CommitAsync(new SlotSet());

    /// <summary>
    /// Marks all slots as unknown, because any of them may have lost data. Only merges from now on count towards their refill.
    /// </summary>
    public async ValueTask<bool> LoseAllAsync(string why)
    {
        HasLostAll = true;
        if (!await LoseAsync(_shared, why))
        {
            return false;
        }

        IsNew = false;
        return true;
    }

    /// <summary>Marks slots as unknown, because they may have lost data.</summary>
    public ValueTask<bool> LoseAsync(SlotSet slots, string why)
    {
        var lost = _shared.Intersect(slots);
        Positions?.Lose(lost);
        if (lost.Count == 0)
        {
            return new ValueTask<bool>(true);
        }

        lock (_lock)
        {
            foreach (var slot in lost.Slots())
            {
                _refilling.Lose(slot);
            }

            _unknown.UnionWith(lost);
            Publish();
        }

        Log.SlotsLost(_logger, lost.Count, why);
        return CommitAsync(new SlotSet());
    }

    /// <summary>
    /// Notes that the record of a key cannot be read any more. If the record had been replaced after an earlier loss, the replacement is
    /// lost as well, and what was merged into it does not count. Returns true if the loss is new. The next process finds it on the disk
    /// again.
    /// </summary>
    public bool LoseRecord(Key key)
    {
        lock (_lock)
        {
            if (!HasOtherOwners(key) || !LoseSlotIf(_damaged.Lose(key), key))
            {
                return false;
            }

            Marks?.Lose(Slot.Of(key));
        }

        return true;
    }

    /// <summary>Notes that the record of a key is marked as incomplete, or is about to be.</summary>
    public void NoteIncomplete(Key key)
    {
        lock (_lock)
        {
            _ = HasOtherOwners(key) && LoseSlotIf(_damaged.NoteIncomplete(key), key);
        }
    }

    /// <summary>Notes a damaged record that a scan has found: lost, or marked as incomplete.</summary>
    public void FindDamaged(Key key, bool isLost)
    {
        if (isLost)
        {
            LoseRecord(key);
        }
        else
        {
            NoteIncomplete(key);
        }
    }

    /// <summary>
    /// True if the record of a damaged key may be marked as whole: its slot is refilled, and the record was not lost again since. Ask only
    /// while nobody can change the key.
    /// </summary>
    public bool IsCompleting(Key key)
    {
        lock (_lock)
        {
            return _damaged.IsCompleting(key);
        }
    }

    /// <summary>
    /// Notes that an anti-entropy exchange with another owner has settled these slots, and that both sides are synced.
    /// <paramref name="knowing"/>: the slots that the other owner knew when the exchange began; <paramref name="stood"/>: the slots in
    /// which its floor has not changed since; <paramref name="document"/>: the number of the topology under which the exchange began, since
    /// slots that changed after it do not count. Returns the
    /// slots that are refilled by this, and their damaged keys. Mark these keys as whole, then call <see cref="KnowAsync"/>.
    /// </summary>
    public (SlotSet Slots, IReadOnlyList<Key> Damaged) Merged(
        NodeId from,
        SlotSet settled,
        SlotSet knowing,
        SlotSet stood,
        ulong document = ulong.MaxValue
    )
    {
        var refilled = new SlotSet();
        var damaged = new List<Key>();
        lock (_lock)
        {
            var wanted = _refilling.Lacking.Union(_refilling.Staying).Intersect(settled);
            var unchanged = wanted.Slots().Where(slot => _ring.Topology.SinceOf(slot) <= document);
            foreach (var slot in unchanged)
            {
                if (_refilling.Merged(from, slot, knowing.Contains(slot), stood.Contains(slot)))
                {
                    refilled.Add(slot);
                    damaged.AddRange(_damaged.BeginCompleting(slot));
                }
            }
        }

        return (refilled, damaged);
    }

    /// <summary>
    /// Marks slots that <see cref="Merged"/> returned as known, except those of which something was lost since. <paramref name="whole"/>:
    /// their damaged keys that are marked as whole on the disk; <paramref name="isKept"/>: false if their floors could not be stored.
    /// Returns false if the slots have to be refilled again, because of that or because the disk did not store the record.
    /// </summary>
    public async ValueTask<bool> KnowAsync(SlotSet refilled, IReadOnlyList<Key> whole, bool isKept = true)
    {
        var isWhole = refilled.Copy();
        lock (_lock)
        {
            _damaged.EndCompleting(whole, refilled);
            foreach (var slot in refilled.Slots().Where(_damaged.AnyIn))
            {
                _refilling.Lose(slot);
                isWhole.Remove(slot);
            }
        }

        if (isKept && await CommitAsync(isWhole))
        {
            return true;
        }

        lock (_lock)
        {
            foreach (var slot in isWhole.Slots())
            {
                _refilling.Lose(slot);
            }
        }

        return false;
    }

    // A sole owner has no other copy to refill from.
    private bool HasOtherOwners(Key key) => _ring.IsOwner(Slot.Of(key), _self) && _ring.Owners(Slot.Of(key)).Length > 1;

    private bool LoseSlotIf(bool isLost, Key key)
    {
        if (isLost)
        {
            _refilling.Lose(Slot.Of(key));
            Positions?.Lose(new SlotSet([Slot.Of(key)]));
        }

        return isLost;
    }

    private SlotSet SharedIn(Ring ring)
    {
        var shared = new SlotSet();
        foreach (var other in ring.Topology.Members)
        {
            if (other.Id != _self)
            {
                shared.UnionWith(SlotSet.OwnedBy(ring, other.Id));
            }
        }

        shared.IntersectWith(SlotSet.OwnedBy(ring, _self));
        return shared;
    }

    // Returns the slots that may lack data: those that answer no reads, are being refilled, or have a damaged key.
    private SlotSet Doubtful()
    {
        var doubtful = Unreadable();
        doubtful.UnionWith(_refilling.Lacking);
        foreach (var slot in _damaged.Slots)
        {
            doubtful.Add(slot);
        }

        doubtful.IntersectWith(_shared);
        return doubtful;
    }

    private SlotSet Unreadable() => _unknown.Copy();

    private void Publish()
    {
        var unreadable = Unreadable();
        Volatile.Write(ref _unreadable, unreadable.Count == 0 ? null : unreadable);
    }
}
