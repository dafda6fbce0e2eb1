using System.Runtime.InteropServices;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Core.Voting;

/// <summary>
/// An owner's holds and notices, which order plain reads and writes with rounds (docs/protocols/holds.md). A round <em>holds</em> a key
/// from its read to its store. A plain write leaves a <em>notice</em> from its question to its store. Not thread-safe.
/// </summary>
/// <remarks>
/// Take an EXPIRE that has read a key, and a SET. If the hold came first, the SET gets no notice, and becomes a job behind the EXPIRE. If
/// the notice came first, the EXPIRE waits for the SET, and reads its value. Either way the EXPIRE cannot bring the old value back.
/// <para>
/// Keys are known by their hashes, so no message has to be kept for its bytes. Two keys with one hash only delay each other.
/// </para>
/// </remarks>
internal sealed class KeyHolds
{
    private const int EndedMax = 1024;
    private const int SpareMax = 64;
    private const int SpareKeysMax = 1024;

    private readonly Dictionary<ulong, RoundEntry> _rounds = [];
    private readonly Dictionary<Slot, Hold> _wholeSlots = [];
    private readonly Dictionary<KeyHash, int> _holdsOfKey = [];
    private readonly Dictionary<Notice, Instant> _notices = [];
    private readonly Dictionary<KeyHash, int> _noticesOfKey = [];
    private readonly ulong[] _ended = new ulong[EndedMax]; // a ring, so that a request which was overtaken by its release holds nothing
    private readonly Stack<RoundEntry> _spare = [];
    private int _nextEnded;

    private delegate void HoldVisitor(ref Hold hold, bool isWhole);

    /// <summary>The number of holds: one for each round, and one for each slot that is held whole.</summary>
    public int Count => _rounds.Count + _wholeSlots.Count;

    /// <summary>The number of slots that are held whole.</summary>
    public int WholeSlots => _wholeSlots.Count;

    /// <summary>The number of notices.</summary>
    public int Notices => _notices.Count;

    /// <summary>Returns the state of a key.</summary>
    public HoldState StateOf(Slot slot, KeyHash key) =>
        Count == 0 ? HoldState.Free
        : _holdsOfKey.ContainsKey(key) ? HoldState.Held
        : _wholeSlots.ContainsKey(slot) ? HoldState.Unsure
        : HoldState.Free;

    /// <summary>Leaves the notice of a plain write if its key is free. Returns the key's state.</summary>
    public HoldState TryNotice(Slot slot, KeyHash key, ulong name, Instant now)
    {
        var state = StateOf(slot, key);
        if (state == HoldState.Free && _notices.TryAdd(new Notice(key, name), now))
        {
            Increment(_noticesOfKey, key);
        }

        return state;
    }

    /// <summary>Ends a notice. Returns true if it has stood until now.</summary>
    public bool EndNotice(KeyHash key, ulong name)
    {
        var hasStood = _notices.Remove(new Notice(key, name));
        if (hasStood)
        {
            Decrement(_noticesOfKey, key);
        }

        return hasStood;
    }

    /// <summary>True if a plain write of a key is under way.</summary>
    public bool HasNotices(KeyHash key) => _noticesOfKey.ContainsKey(key);

    /// <summary>True if a key has a notice that was left after some time.</summary>
    public bool HasNoticeAfter(KeyHash key, Instant time) => _notices.Any(each => each.Key.Key == key && each.Value > time);

    /// <summary>Ends all notices of a key, so that their writes no longer count here.</summary>
    public void CancelNotices(KeyHash key)
    {
        foreach (var notice in _notices.Keys)
        {
            if (notice.Key == key)
            {
                EndNotice(key, notice.Name);
            }
        }
    }

    /// <summary>Ends the notices from before some time, whose writes are lost.</summary>
    public void DropNotices(Instant before)
    {
        foreach (var (notice, since) in _notices)
        {
            if (since < before)
            {
                EndNotice(notice.Key, notice.Name);
            }
        }
    }

    /// <summary>Holds a key for a round. Returns false if the round has ended.</summary>
    public bool TryHold(Slot slot, KeyHash key, in HoldName name, Instant now)
    {
        if (!_rounds.TryGetValue(name.Round, out var entry) && !_ended.AsSpan().Contains(name.Round))
        {
            entry = _spare.TryPop(out var spare) ? spare : new RoundEntry();
            entry.HasEnded = false;
            _rounds.Add(name.Round, entry);
        }

        if (entry is not { HasEnded: false })
        {
            return false;
        }

        entry.Add(
            new Hold(slot, now)
            {
                Key = key,
                Ballot = name.Ballot,
                WaitsSince = now,
            }
        );
        entry.BySlot = null;
        Increment(_holdsOfKey, key);
        return true;
    }

    /// <summary>Holds all keys of a slot, in place of holds that this owner has forgotten or missed.</summary>
    public void HoldSlot(Slot slot, Instant now) => _wholeSlots[slot] = new Hold(slot, now);

    /// <summary>True if a round holds any key of a slot.</summary>
    public bool Has(Slot slot, ulong round) => _rounds.TryGetValue(round, out var entry) && entry.Exists(hold => hold.Slot == slot);

    /// <summary>Ends a round's holds in some slots, because its records are stored there or can never be chosen.</summary>
    public void Release(ulong round, ReadOnlySpan<Slot> slots)
    {
        _ended[_nextEnded] = round;
        _nextEnded = (_nextEnded + 1) % EndedMax;
        if (_rounds.TryGetValue(round, out var entry))
        {
            var ending = new SlotBits();
            foreach (var slot in slots)
            {
                ending.Add(slot);
            }

            entry.HasEnded = true;
            End(round, entry, ending, endedBy: null);
        }
    }

    /// <summary>
    /// Notes that a slot's leader has finished a proposal which was requested at <paramref name="askedAt"/>. The rounds that held keys
    /// before then are over, so their holds end at <paramref name="endsAt"/>.
    /// </summary>
    public void NoteRecovery(Slot slot, Instant askedAt, Instant endsAt)
    {
        VisitAll(slot, (ref hold, _) =>
        {
            if (hold.Since < askedAt)
            {
                hold.EndsAt = Instant.Min(hold.EndsAt, endsAt);
            }
        });
    }

    /// <summary>
    /// Notes that a proposal under a ballot has finished. The rounds of lower ballots are over, so their holds end at
    /// <paramref name="endsAt"/>. Returns true if all holds of the slot now have an end.
    /// </summary>
    public bool NoteFinished(Slot slot, SlotBallot ballot, Instant endsAt)
    {
        var allEnd = true;
        VisitAll(slot, (ref hold, isWhole) =>
        {
            if (!isWhole && hold.Ballot < ballot)
            {
                hold.EndsAt = Instant.Min(hold.EndsAt, endsAt);
            }

            allEnd &= hold.EndsAt != Instant.Never;
        });
        return allEnd;
    }

    /// <summary>
    /// Ends the holds whose time has come, and lists their slots in <paramref name="freed"/>. Lists the slots that need a recovery in
    /// <paramref name="stuck"/>: a held slot at once, and any hold each time that it has lasted for another <paramref name="age"/>.
    /// </summary>
    public void Advance(Instant now, TimeSpan age, List<Slot> freed, List<Slot> stuck)
    {
        var ending = new SlotBits();
        var asked = new SlotBits();
        foreach (var slot in _wholeSlots.Keys)
        {
            if (Look(ref CollectionsMarshal.GetValueRefOrNullRef(_wholeSlots, slot)))
            {
                _wholeSlots.Remove(slot);
            }
        }

        foreach (var (round, entry) in _rounds)
        {
            foreach (ref var hold in CollectionsMarshal.AsSpan(entry))
            {
                Look(ref hold);
            }

            End(round, entry, ending, endedBy: now);
        }

        // Returns true if the hold ends.
        bool Look(ref Hold hold)
        {
            if (hold.EndsAt <= now && ending.Add(hold.Slot))
            {
                freed.Add(hold.Slot);
            }
            else if (hold.EndsAt == Instant.Never && (hold.WaitsSince is not { } since || now - since >= age))
            {
                hold.WaitsSince = now;
                if (asked.Add(hold.Slot))
                {
                    stuck.Add(hold.Slot);
                }
            }

            return hold.EndsAt <= now;
        }
    }

    private static void Increment(Dictionary<KeyHash, int> counts, KeyHash key) =>
        CollectionsMarshal.GetValueRefOrAddDefault(counts, key, out _)++;

    private static void Decrement(Dictionary<KeyHash, int> counts, KeyHash key)
    {
        if (counts.Remove(key, out var count) && count > 1)
        {
            counts[key] = count - 1;
        }
    }

    private void VisitAll(Slot slot, HoldVisitor visit)
    {
        if (_wholeSlots.ContainsKey(slot))
        {
            visit(ref CollectionsMarshal.GetValueRefOrNullRef(_wholeSlots, slot), isWhole: true);
        }

        foreach (var entry in _rounds.Values)
        {
            entry.BySlot ??= Enumerable.Range(0, entry.Count).ToLookup(index => entry[index].Slot);
            foreach (var index in entry.BySlot[slot])
            {
                visit(ref CollectionsMarshal.AsSpan(entry)[index], isWhole: false);
            }
        }
    }

    // Ends the holds of a round in some slots: all of them, or only the holds that end by `endedBy`.
    private void End(ulong round, RoundEntry entry, in SlotBits slots, Instant? endedBy)
    {
        var kept = 0;
        var holds = CollectionsMarshal.AsSpan(entry);
        foreach (ref var hold in holds)
        {
            if (slots.Contains(hold.Slot) && (endedBy is not { } now || hold.EndsAt <= now))
            {
                Decrement(_holdsOfKey, hold.Key);
            }
            else
            {
                holds[kept++] = hold;
            }
        }

        CollectionsMarshal.SetCount(entry, kept);
        entry.BySlot = null;
        if (kept == 0 && _rounds.Remove(round) && _spare.Count < SpareMax && entry.Capacity <= SpareKeysMax)
        {
            _spare.Push(entry);
        }
    }

    private readonly record struct Notice(KeyHash Key, ulong Name);

    // The holds of one round in all its slots, one for each time that it has held a key.
    private sealed class RoundEntry : List<Hold>
    {
        public bool HasEnded; // true once it was released in some slot
        public ILookup<Slot, int>? BySlot; // the indexes of the holds; null until a recovery needs them
    }

    private struct Hold(Slot slot, Instant since)
    {
        public readonly Slot Slot = slot;
        public readonly Instant Since = since;
        public KeyHash Key; // unknown for a whole slot, as is the ballot
        public SlotBallot Ballot;
        public Instant? WaitsSince; // for its release or a recovery; null if a recovery is due at once
        public Instant EndsAt = Instant.Never;
    }
}

/// <summary>The states of a key at an owner. The numbers are sent between nodes.</summary>
internal enum HoldState : byte
{
    /// <summary>No round holds the key.</summary>
    Free,

    /// <summary>A round holds the key.</summary>
    Held,

    /// <summary>The owner may have forgotten or missed a hold in the key's slot. The other owners may know that the key is free.</summary>
    Unsure,
}
