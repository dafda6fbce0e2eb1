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
    private const ulong AllKeys = 0; // in place of a round's name: the hold of a whole slot
    private const int EndedMax = 128;
    private const int SpareMax = 256;
    private const int SpareKeysMax = 16;

    private readonly Dictionary<HoldId, Hold> _holds = [];
    private readonly Dictionary<KeyHash, int> _holdsOfKey = [];
    private readonly Dictionary<Notice, Instant> _notices = [];
    private readonly Dictionary<KeyHash, int> _noticesOfKey = [];
    private readonly ulong[] _ended = new ulong[EndedMax]; // a ring, so that a request which was overtaken by its release holds nothing
    private readonly Stack<Hold> _spare = [];
    private int _nextEnded;

    /// <summary>The number of holds: one for each round and slot.</summary>
    public int Count => _holds.Count;

    /// <summary>The number of slots that are held whole.</summary>
    public int WholeSlots => _holds.Keys.Count(static id => id.Round == AllKeys);

    /// <summary>The number of notices.</summary>
    public int Notices => _notices.Count;

    /// <summary>Returns the state of a key.</summary>
    public HoldState StateOf(Slot slot, KeyHash key) =>
        _holds.Count == 0 ? HoldState.Free
        : _holdsOfKey.ContainsKey(key) ? HoldState.Held
        : _holds.ContainsKey(new HoldId(slot, AllKeys)) ? HoldState.Unsure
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

    /// <summary>Holds a key for a round. Returns false if the round has ended in that slot.</summary>
    public bool TryHold(Slot slot, KeyHash key, in HoldName name, Instant now)
    {
        if (!_holds.TryGetValue(new HoldId(slot, name.Round), out var hold))
        {
            if (_ended.AsSpan().Contains(new HoldId(slot, name.Round).Fingerprint))
            {
                return false;
            }

            hold = Begin(slot, name.Round, now);
            hold.Ballot = name.Ballot;
        }

        hold.Keys.Add(key);
        Increment(_holdsOfKey, key);
        return true;
    }

    /// <summary>Holds all keys of a slot, in place of holds that this owner has forgotten or missed.</summary>
    public void HoldSlot(Slot slot, Instant now) => Begin(slot, AllKeys, now);

    /// <summary>True if a round holds any key of a slot.</summary>
    public bool Has(Slot slot, ulong round) => _holds.ContainsKey(new HoldId(slot, round));

    /// <summary>Ends a round's hold in a slot, because its records are stored here or can never be chosen.</summary>
    public void Release(Slot slot, ulong round)
    {
        _ended[_nextEnded] = new HoldId(slot, round).Fingerprint;
        _nextEnded = (_nextEnded + 1) % EndedMax;
        End(slot, round);
    }

    /// <summary>
    /// Notes that a slot's leader has finished a proposal which was requested at <paramref name="askedAt"/>. The rounds that held keys
    /// before then are over, so their holds end at <paramref name="endsAt"/>.
    /// </summary>
    public void NoteRecovery(Slot slot, Instant askedAt, Instant endsAt)
    {
        foreach (var (id, hold) in _holds)
        {
            if (id.Slot == slot && hold.Since < askedAt)
            {
                hold.EndsAt = Instant.Min(hold.EndsAt, endsAt);
            }
        }
    }

    /// <summary>
    /// Notes that a proposal under a ballot has finished. The rounds of lower ballots are over, so their holds end at
    /// <paramref name="endsAt"/>. Returns true if all holds of the slot now have an end.
    /// </summary>
    public bool NoteFinished(Slot slot, SlotBallot ballot, Instant endsAt)
    {
        var allEnd = true;
        foreach (var (id, hold) in _holds)
        {
            if (id.Slot == slot && id.Round != AllKeys && hold.Ballot < ballot)
            {
                hold.EndsAt = Instant.Min(hold.EndsAt, endsAt);
            }

            allEnd &= id.Slot != slot || hold.EndsAt != Instant.Never;
        }

        return allEnd;
    }

    /// <summary>
    /// Ends the holds whose time has come, and lists their slots in <paramref name="freed"/>. Lists the slots that need a recovery in
    /// <paramref name="stuck"/>: a held slot at once, and any hold each time that it has lasted for another <paramref name="age"/>.
    /// </summary>
    public void Advance(Instant now, TimeSpan age, List<Slot> freed, List<Slot> stuck)
    {
        foreach (var ((slot, round), hold) in _holds)
        {
            if (hold.EndsAt <= now)
            {
                End(slot, round);
                freed.Add(slot);
            }
            else if (hold.EndsAt == Instant.Never && (hold.WaitsSince is not { } since || now - since >= age))
            {
                hold.WaitsSince = now;
                stuck.Add(slot);
            }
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

    private Hold Begin(Slot slot, ulong round, Instant now)
    {
        var hold = _spare.TryPop(out var spare) ? spare : new Hold();
        hold.Since = now;
        hold.WaitsSince = round == AllKeys ? null : now;
        hold.EndsAt = Instant.Never;
        _holds[new HoldId(slot, round)] = hold;
        return hold;
    }

    private void End(Slot slot, ulong round)
    {
        if (!_holds.Remove(new HoldId(slot, round), out var hold))
        {
            return;
        }

        foreach (var key in hold.Keys)
        {
            Decrement(_holdsOfKey, key);
        }

        if (_spare.Count < SpareMax && hold.Keys.Count <= SpareKeysMax)
        {
            hold.Keys.Clear();
            _spare.Push(hold);
        }
    }

    private readonly record struct HoldId(Slot Slot, ulong Round)
    {
        // The names of rounds are random, so this is as good as unique.
        public ulong Fingerprint => Round ^ ((ulong)Slot.Index << 32);

        public override int GetHashCode() => Fingerprint.GetHashCode();
    }

    private readonly record struct Notice(KeyHash Key, ulong Name);

    private sealed class Hold
    {
        public readonly List<KeyHash> Keys = []; // with repeats
        public SlotBallot Ballot; // unknown for a whole slot
        public Instant Since;
        public Instant? WaitsSince; // for its release or a recovery; null if a recovery is due at once
        public Instant EndsAt;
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
