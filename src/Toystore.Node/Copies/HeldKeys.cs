using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// This node's <see cref="KeyHolds"/>, safe to call from any thread (docs/protocols/holds.md). They keep atomic operations and plain writes
/// from overwriting each other: a round <em>holds</em> a key from its read to its store, and a plain write leaves a <em>notice</em> while
/// it is under way. A free key costs at most a lookup, and no allocation.
/// </summary>
/// <remarks>
/// Reads take no lock on their key, so callers bracket their use of a copy instead. A hold or a notice begins before the copy is read, and
/// ends once the write can be read. A plain read begins with <see cref="Watch"/>, and asks afterwards whether the key has stayed free.
/// </remarks>
internal sealed class HeldKeys( NodeRandom random, TimerWheel wheel, TimeProvider time)
{
    private const int WaitsMax = 5; // the most waits of a new hold while this node's disk is busy with a write of its key
    private const int SlowWriteWaitsMax = 4; // a notice younger than this many waits may belong to a write that is only slow

    private readonly Lock _lock = new(); // guards the holds and the waiters
    private readonly KeyHolds _holds = new();
    private readonly List<Waiter> _waiters = [];
    private readonly int[] _releases = new int[Slot.Count]; // by slot; raised under the lock, before a key shows as free
    private readonly long _origin = time.GetTimestamp();
    private volatile bool _hasHolds;
    private volatile bool _isLoaded;

    /// <summary>Raised when there may be a hold or a notice, after there was none. Handlers must be quick.</summary>
    public event Action? NeedsUpkeep;

    /// <summary>Returns true while a write of a key is on its way to this node's disk.</summary>
    public Func<StoreKey, bool> IsBeingWritten { get; set; } = static _ => false;

    /// <summary>True if anything is held.</summary>
    public bool AnyHolds => _hasHolds;

    /// <summary>The time on the clock of the holds.</summary>
    public Instant Now => new(time.GetElapsedTime(_origin).Ticks);

    /// <summary>Holds the slots in which an earlier process may have held keys. No key is free before this call.</summary>
    public void Load(ClusterSnapshot cluster)
    {
        _isLoaded = true;
    }

    /// <summary>Returns a random id for a notice or a round. It is odd, and so never 0.</summary>
    public ulong NewName() => random.Next() | 1;

    /// <summary>Returns the state of a key at this moment.</summary>
    public HoldState StateOf(in StoreKey place)
    {
        if (IsUnsure(place.Slot))
        {
            return HoldState.Unsure;
        }

        if (!_hasHolds)
        {
            return HoldState.Free;
        }

        var key = StoreOrder.HashOf(place.Key);
        lock (_lock)
        {
            return _holds.StateOf(place.Slot, key);
        }
    }

    /// <summary>Begins a read or a write of a copy.</summary>
    public HoldWatch Watch(Slot slot) => new(Volatile.Read(ref _releases[slot.Index]));

    /// <summary>Returns the state of a key, which is free only if it has been so ever since <see cref="Watch"/>.</summary>
    public HoldState StateSince(in StoreKey place, HoldWatch watch)
    {
        var state = StateOf(place);
        return state == HoldState.Free && Watch(place.Slot) != watch ? HoldState.Held : state;
    }

    /// <inheritdoc cref="KeyHolds.TryNotice"/>
    public HoldState TryNotice(in StoreKey place, ulong name)
    {
        if (IsUnsure(place.Slot))
        {
            return HoldState.Unsure;
        }

        var key = StoreOrder.HashOf(place.Key);
        var now = Now;
        lock (_lock)
        {
            var state = _holds.TryNotice(place.Slot, key, name, now);
            NeedsUpkeep?.Invoke();
            return state;
        }
    }

    /// <summary>Ends a notice, once its write can be read or will not be stored. Returns true if the notice was still in place.</summary>
    public bool EndNotice(in StoreKey place, ulong name)
    {
        var key = StoreOrder.HashOf(place.Key);
        lock (_lock)
        {
            var wasInPlace = _holds.EndNotice(key, name);
            WakeWaiters(round: null);
            return wasInPlace;
        }
    }

    /// <summary>Holds a key for a round. Returns false if the round must not read it yet, and has to use <see cref="HoldAsync"/>.</summary>
    public bool TryHold(in StoreKey place, in HoldName hold) =>
        TryHoldForVote(place, hold) && !IsUnsure(place.Slot) ;

    /// <summary>
    /// Holds a key whose digest this node is about to check. Returns false if a plain write is under way, or the round has ended. No
    /// promise is stored here, because the vote stores it.
    /// </summary>
    public bool TryHoldForVote(in StoreKey place, in HoldName hold)
    {
        var key = StoreOrder.HashOf(place.Key);
        var now = Now;
        lock (_lock)
        {
            var isHeld = _holds.TryHold(place.Slot, key, hold, now);
            Publish();
            return isHeld && !_holds.HasNotices(key);
        }
    }

    /// <summary>
    /// Holds a key for a round, and waits for the plain writes that are under way. Their notices are cancelled after
    /// <paramref name="waitMax"/>, or later if one of them waits for this disk, or if its coordinator may only be slow.
    /// Returns false if the round has ended, or must not count on this node.
    /// </summary>
    public async ValueTask<bool> HoldAsync(StoreKey place, HoldName hold, TimeSpan waitMax, Func<Slot, bool> areOwnersUp)
    {
        if (TryHold(place, hold))
        {
            return true;
        }

        return !IsUnsure(place.Slot)
            && await AwaitNoticesAsync(place, hold.Round, waitMax, areOwnersUp);
    }

    /// <inheritdoc cref="KeyHolds.Release"/>
    public void Release(ulong round, ReadOnlySpan<Slot> slots)
    {
        lock (_lock)
        {
            foreach (var slot in slots)
            {
                _releases[slot.Index]++;
            }

            _holds.Release(round, slots);
            Publish();
            WakeWaiters(round);
        }
    }

    /// <summary>Holds whole slots until they are recovered.</summary>
    public void HoldSlots(IEnumerable<Slot> slots)
    {
        foreach (var slot in slots)
        {
            lock (_lock)
            {
                _holds.HoldSlot(slot, Now);
                Publish();
            }
        }
    }

    /// <summary>Ends a slot's earlier holds after a delay. See <see cref="KeyHolds.NoteRecovery"/>.</summary>
    public void NoteRecovery(Slot slot, Instant askedAt, TimeSpan delay)
    {
        lock (_lock)
        {
            _holds.NoteRecovery(slot, askedAt, Now + delay);
        }
    }

    /// <summary>Ends a slot's holds of lower ballots after a delay. See <see cref="KeyHolds.NoteFinished"/>.</summary>
    public bool NoteFinished(Slot slot, SlotBallot ballot, TimeSpan delay)
    {
        lock (_lock)
        {
            return _holds.NoteFinished(slot, ballot, Now + delay);
        }
    }

    /// <summary>Ends the holds that are due, and returns the slots that need a recovery. See <see cref="KeyHolds.Advance"/>.</summary>
    public List<Slot> Advance(TimeSpan age)
    {
        var freed = new List<Slot>();
        var stuck = new List<Slot>();
        lock (_lock)
        {
            _holds.Advance(Now, age, freed, stuck);
            freed.ForEach(slot => _releases[slot.Index]++);
            Publish();
        }

        return stuck;
    }

    /// <summary>Ends the notices that are older than <paramref name="age"/>. Returns true if others remain.</summary>
    public bool DropNotices(TimeSpan age)
    {
        lock (_lock)
        {
            _holds.DropNotices(before: Now - age);
            return _holds.Notices > 0;
        }
    }

    /// <summary>Returns the number of slots that are held whole.</summary>
    public int CountUnsureSlots()
    {
        lock (_lock)
        {
            return _holds.WholeSlots;
        }
    }

    /// <summary>Returns the numbers of holds and notices.</summary>
    public IEnumerable<QueueReading> Queues() =>
        [new("holds of rounds", _holds.Count, null), new("notices of plain writes", _holds.Notices, null)];

    private bool IsUnsure(Slot slot) => !_isLoaded ;

    // Requires the lock.
    private void Publish()
    {
        var hadHolds = _hasHolds;
        _hasHolds = _holds.Count > 0;
        if (_hasHolds && !hadHolds)
        {
            NeedsUpkeep?.Invoke();
        }
    }

    // Wakes each waiter whose key has no notices, and the waiters of a round whose hold has ended. Requires the lock.
    private void WakeWaiters(ulong? round)
    {
        foreach (var waiter in _waiters)
        {
            if (!_holds.HasNotices(waiter.Key) || (waiter.Round == round && !_holds.Has(waiter.Slot, waiter.Round)))
            {
                waiter.Wake();
            }
        }
    }

    private async ValueTask<bool> AwaitNoticesAsync(StoreKey place, ulong round, TimeSpan waitMax, Func<Slot, bool> areOwnersUp)
    {
        var key = StoreOrder.HashOf(place.Key);
        for (var waits = 1; ; waits++)
        {
            await WaitAsync(new Waiter(place.Slot, key, round), waitMax);
            var mayCancel = waits == WaitsMax || !IsBeingWritten(place);
            var mayBeSlow = waits < SlowWriteWaitsMax && areOwnersUp(place.Slot); // one of them coordinates the write
            lock (_lock)
            {
                // The round may have finished without this owner. The notices are then those of later writes.
                var isHeld = _holds.Has(place.Slot, round);
                if (!isHeld || !_holds.HasNotices(key))
                {
                    return isHeld;
                }

                if (mayCancel && !(mayBeSlow && _holds.HasNoticeAfter(key, Now - (SlowWriteWaitsMax * waitMax))))
                {
                    _holds.CancelNotices(key);
                    return true;
                }
            }
        }
    }

    private async ValueTask WaitAsync(Waiter waiter, TimeSpan waitMax)
    {
        lock (_lock)
        {
            _waiters.Add(waiter);
            WakeWaiters(waiter.Round);
        }

        wheel.Schedule(waiter, Deadline.After(waitMax, time));
        await waiter.WaitAsync();
        wheel.Cancel(waiter);
        lock (_lock)
        {
            _waiters.Remove(waiter);
        }
    }

    // A new hold that waits for the notices of its key. It resumes on another thread, so it may be woken under a lock.
    private sealed class Waiter(Slot slot, KeyHash key, ulong round) : AnswerSignal
    {
        public Slot Slot => slot;

        public KeyHash Key => key;

        public ulong Round => round;

        public void Wake() => SignalElsewhere();

        protected internal override void OnDue() => Wake();
    }
}

/// <summary>The result of <see cref="HeldKeys.Watch"/>: the number of holds released in a slot so far.</summary>
internal readonly record struct HoldWatch(int Releases);
