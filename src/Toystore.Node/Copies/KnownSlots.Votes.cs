using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;

namespace Toystore.Node.Copies;

/// <content>
/// The slots whose votes this node has yet to copy (docs/protocols/atomic.md, rule 10). Reads may use such a slot earlier, once it has been
/// checked for open votes. But the slot is not marked as known on the disk until the votes are copied, so after a restart its refill begins
/// again.
/// </content>
internal sealed partial class KnownSlots
{
    private static readonly TimeSpan StoringMax = TimeSpan.FromMinutes(1); // a leader stops waiting for stores after half its timeout

    private readonly Dictionary<Slot, int> _restartOf = []; // under the lock: the number of each slot's last restart
    private readonly Dictionary<Slot, long> _storedUnvotedAt = []; // under the lock: when a proposal was last stored without a vote
    private volatile int _restarts; // raised under the lock
    private volatile MissingVotes _missing; // replaced under the lock

    /// <summary>Raised when this node may have to copy votes.</summary>
    public event Action? LacksVotes;

    /// <summary>The slots whose votes are missing.</summary>
    public MissingVotes Missing => _missing;

    /// <summary>
    /// The number of times that refills were restarted. An anti-entropy run does not count for a slot whose refill restarted during the
    /// run.
    /// </summary>
    public int Restarts => _restarts;

    /// <summary>Returns this node's latest vote in a slot.</summary>
    public Func<Slot, SlotVote> VoteOf { get; set; } = static _ => default;

    /// <summary>Notes that this node is about to store the records of a chosen proposal, which it may not have voted for.</summary>
    public void NoteStoring(Slot slot, SlotVote chosen)
    {
        if (IsLater(chosen, VoteOf(slot)))
        {
            lock (_lock)
            {
                _storedUnvotedAt[slot] = _time.GetTimestamp();
            }
        }
    }

    /// <summary>
    /// Notes that the votes of some slots are on the disk, unless more was lost since <paramref name="missed"/>, or the slots have changed
    /// after the topology <paramref name="document"/>. <paramref name="refillAgain"/>: the slots whose data count only if they are copied
    /// from now on.
    /// </summary>
    public ValueTask<bool> KnowVotesAsync(SlotSet slots, MissingVotes missed, ulong document, SlotSet refillAgain) =>
        TryAdvance(slots, missed, document, refillAgain, static (missing, done) => missing.Without(done)) ? KeepAsync() : new(false);

    /// <summary>Returns the slots that are refilled, but answer no reads because they are <see cref="MissingVotes.Unchecked"/>.</summary>
    public SlotSet AwaitingCheck()
    {
        lock (_lock)
        {
            return Missing.Unchecked.Except(_unknown);
        }
    }

    /// <summary>Notes that some slots had no open vote. The arguments are those of <see cref="KnowVotesAsync"/>.</summary>
    public void NoteChecked(SlotSet slots, MissingVotes missed, ulong document, SlotSet refillAgain) =>
        _ = TryAdvance(slots, missed, document, refillAgain, static (missing, done) => missing.WithChecked(done));

    private static bool IsLater(SlotVote one, SlotVote other) => (one.Ballot, one.Number).CompareTo((other.Ballot, other.Number)) > 0;

    // True if a leader may have counted this node's copy of the key, and may still be waiting for the other owners to store theirs.
    private bool MayBeStoring(Key key)
    {
        var slot = Slot.Of(key);
        var vote = VoteOf(slot);
        if (vote.Records.Any(record => record.Key == key))
        {
            return true;
        }

        lock (_lock)
        {
            return _storedUnvotedAt.TryGetValue(slot, out var at) && _time.GetElapsedTime(at) < StoringMax;
        }
    }

    private bool TryAdvance(
        SlotSet slots,
        MissingVotes missed,
        ulong document,
        SlotSet refillAgain,
        Func<MissingVotes, SlotSet, MissingVotes> advance
    )
    {
        lock (_lock)
        {
            if (_missing.Losses != missed.Losses)
            {
                return false;
            }

            slots.ExceptWith(SlotSet.ChangedAfter(_ring.Topology, document));
            refillAgain.IntersectWith(slots);
            _restarts++;
            foreach (var slot in refillAgain.Slots())
            {
                _restartOf[slot] = _restarts;
                _refilling.Lose(slot);
            }

            _unknown.UnionWith(refillAgain);
            _missing = advance(_missing, slots);
            var hadUnreadable = _unreadable is not null;
            Publish();
            if (hadUnreadable && _unreadable is null)
            {
                Log.AllKnown(_logger);
            }

            return true;
        }
    }
}

/// <summary>The slots whose votes an owner lacks. The sets are never modified.</summary>
/// <param name="All">The slots in which the owner's promises do not count: those that it has gained, or has lost something of.</param>
/// <param name="Lost">The subset in which the owner may have forgotten a promise, and so does not vote either.</param>
/// <param name="Unchecked">The lost slots in which a leader may still be storing records that the lost disk has confirmed. A refill can
/// miss those records, so the owner answers no reads there.</param>
/// <param name="Losses">The number of losses so far.</param>
internal sealed record MissingVotes(SlotSet All, SlotSet Lost, SlotSet Unchecked, int Losses)
{
    /// <summary>No slots.</summary>
    public static readonly MissingVotes None = new(new SlotSet(), new SlotSet(), new SlotSet(), 0);

    /// <summary>Returns a copy without the given slots.</summary>
    public MissingVotes Without(SlotSet slots) => new(All.Except(slots), Lost.Except(slots), Unchecked.Except(slots), Losses);

    /// <summary>Returns a copy with the given slots removed from <see cref="Unchecked"/>.</summary>
    public MissingVotes WithChecked(SlotSet slots) => this with { Unchecked = Unchecked.Except(slots) };

    /// <summary>Returns a copy limited to the given slots.</summary>
    public MissingVotes Within(SlotSet slots) => Without(All.Except(slots));

    /// <summary>Returns a copy that includes newly gained slots.</summary>
    public MissingVotes Gaining(SlotSet slots) => Without(slots) with { All = All.Union(slots) };

    /// <summary>Returns a copy that includes more slots. Those that are lost stay lost.</summary>
    public MissingVotes Including(SlotSet slots) => this with { All = All.Union(slots) };

    /// <summary>Returns a copy that includes slots with lost data.</summary>
    public MissingVotes Losing(SlotSet slots) => new(All.Union(slots), Lost.Union(slots), Unchecked.Union(slots), Losses + 1);
}
