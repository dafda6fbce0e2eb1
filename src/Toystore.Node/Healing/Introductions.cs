using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;
using Toystore.Node.Copies;

namespace Toystore.Node.Healing;

/// <summary>
/// Finds out at the start whether this node's disk was rolled back to an older copy, was replaced by an empty one, or is new because the
/// cluster is just being founded. A node cannot tell that alone, so members exchange <em>greetings</em>. These carry the sender's mark
/// (<see cref="Marks"/>) and the state of its disk (<see cref="DiskLife"/>), and the answers say what is remembered of that disk.
/// </summary>
/// <remarks>
/// <b>Founding.</b> A node takes part in founding the cluster if its disk is new, no reachable member has heard of an earlier process of
/// this node, and a majority of the members, this one among them, say that their disks are new, too, with nothing written since. This is
/// decided once all reachable members have answered. A new disk counts as emptied only if an earlier process had another one: a founder
/// that is killed before it has decided has forgotten nothing, and a cluster of two cannot do without its vote.
/// </remarks>
internal sealed class Introductions(
    Marks marks,
    KnownSlots known,
    DiskLife life,
    MetMembers met,
    SlotFloors floors,
    DotMint mint,
    ILogger logger
)
{
    private readonly Lock _lock = new(); // guards all fields below
    private readonly HashSet<NodeId> _membersWithNewDisks = [];
    private readonly HashSet<NodeId> _answered = [];
    private readonly TaskCompletionSource _greeted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isRoundOver;
    private bool _isRemembered; // a member remembers an earlier process of this node
    private bool _hadOtherDisk;
    private bool _isDecided;
    private volatile bool _isOpen;
    private volatile bool _isEmptyingUnnoted; // the disk was emptied, and storing that fact has failed
    private volatile bool _isInDoubt; // another member remembers more of this disk, and that is not noted on the disk yet

    /// <summary>Completes when the disk has been read, so that this node can greet others.</summary>
    public Task Ready => floors.Loaded;

    /// <summary>Completes when all reachable members have been greeted once, and have said what they remember of this disk.</summary>
    public Task Greeted => _greeted.Task;

    /// <summary>True once this process takes new writes, and has found out whether it founds the cluster.</summary>
    public bool IsDecided
    {
        get
        {
            lock (_lock)
            {
                return _isDecided;
            }
        }
    }

    /// <summary>True if this process founds the cluster, so its disk has lost nothing. It is set with <see cref="IsDecided"/>.</summary>
    public bool HasFounded { get; private set; }

    /// <summary>True once another member has remembered more of this disk than the disk itself, and the possible loss is noted.</summary>
    public bool HasFoundOlderDisk { get; private set; }

    /// <summary>
    /// Called, with the reason, when another member remembers more of this disk than the disk itself. Returns true if the consequences are
    /// on the disk. May be called again.
    /// </summary>
    public Func<string, ValueTask<bool>> FoundOlder { get; set; } = static _ => new ValueTask<bool>(true);

    /// <summary>Called with the clock in each greeting, which counts only if this returns true.</summary>
    public Func<NodeId, HybridTime, Task<bool>> HearClock { get; set; } = static (_, _) => Task.FromResult(true);

    /// <summary>Called when the disk turns out to be an older copy after this node has begun to serve from it.</summary>
    public Action ServedFromOlder { get; set; } = static () => { };

    /// <summary>
    /// True while this node may have forgotten a newer topology than the one it has. It serves nothing before it has read the newest one
    /// (docs/protocols/moves.md, rule 3).
    /// </summary>
    public Func<bool> MustRead { get; set; } = static () => false;

    /// <summary>True while this disk counts as an older copy of itself, and the newest topology has not been read since.</summary>
    public bool IsInDoubt => _isInDoubt || MustRead();

    /// <summary>
    /// True if this node answers others about keys: the members that are there have had a moment to say what they remember of its disk.
    /// </summary>
    public bool MayServe => _isOpen && !IsInDoubt;

    /// <summary>The greeting that this node sends.</summary>
    public RoundsRequest.Hello Hello => new(marks.IsTold, marks.Mark, mint.Reading, OwnDisk);

    /// <summary>True if any member has answered this process.</summary>
    public bool HasAnyAnswer
    {
        get
        {
            lock (_lock)
            {
                return _answered.Count > 0;
            }
        }
    }

    private DiskWord OwnDisk => new(life.Life, life.Tide, known.IsNew && !life.HasWritten);

    /// <summary>True if another member has answered this process.</summary>
    public bool HasAnswered(NodeId other)
    {
        lock (_lock)
        {
            return _answered.Contains(other);
        }
    }

    /// <summary>True if this node relies on the disk of an earlier process, and a member has yet to say what it remembers of it.</summary>
    public bool MayRevealOlderDisk(NodeId other) => !known.IsNew && !HasFoundOlderDisk && !HasAnswered(other);

    /// <summary>Ends the brief wait at the start for other members to say what they remember of this disk.</summary>
    public void Open() => _isOpen = true;

    /// <summary>Answers the greeting of another member.</summary>
    public async ValueTask<RoundsAnswer> AnswerAsync(NodeId from, RoundsRequest.Hello hello)
    {
        if (!floors.IsLoaded || !met.IsLoaded || !await HearClock(from, hello.Clock))
        {
            return RoundsAnswer.Void.Instance;
        }

        var memory = await met.MeetAsync(from, hello.Disk);
        NoteIfNewDisk(from, hello.Disk);
        await marks.HearAsync(from, hello.IsTold, hello.Mark, hello.Clock);
        await DecideAsync();
        return new RoundsAnswer.Marked(marks.IsTold, marks.Mark, mint.Reading, marks.Stamp, OwnDisk, memory);
    }

    /// <summary>Handles another member's answer to this node's greeting.</summary>
    public async ValueTask HearAsync(NodeId from, RoundsAnswer.Marked answer)
    {
        if (!await HearClock(from, answer.Clock))
        {
            return;
        }

        await met.MeetAsync(from, answer.Disk);
        NoteIfNewDisk(from, answer.Disk);
        if (answer.Memory == default || await CompareAsync(from, answer.Memory))
        {
            lock (_lock)
            {
                _answered.Add(from);
            }
        }

        await marks.HearAsync(from, answer.IsTold, answer.Mark, answer.Clock);
    }

    /// <summary>Notes that all reachable members have been greeted once.</summary>
    public ValueTask RoundIsOverAsync()
    {
        lock (_lock)
        {
            _isRoundOver = true;
        }

        _greeted.TrySetResult();
        return DecideAsync();
    }

    private void NoteIfNewDisk(NodeId from, DiskWord word)
    {
        lock (_lock)
        {
            if (word.IsNew)
            {
                _membersWithNewDisks.Add(from);
            }
        }
    }

    // Compares a member's memory of this disk with the disk itself. Returns false if that shows a loss that could not be stored; the member
    // is then greeted again.
    private async ValueTask<bool> CompareAsync(NodeId from, DiskMemory memory)
    {
        var (hadOtherDisk, remembered) = memory;
        bool isEmptied;
        lock (_lock)
        {
            isEmptied = (hadOtherDisk && known.IsNew && !_hadOtherDisk) || _isEmptyingUnnoted;
            _hadOtherDisk |= hadOtherDisk;
            _isRemembered = true;
        }

        if (!isEmptied && remembered <= life.TideAtStart)
        {
            return true;
        }

        // The loss is stored before the tide rises, so that after a crash in between the next process still detects it.
        var hasServed = MayServe && !known.IsNew && !HasFoundOlderDisk;
        _isInDoubt = true;
        if (hasServed)
        {
            ServedFromOlder();
        }

        Log.DiskIsOlder(logger, from);
        var why = isEmptied ? "its disk was emptied" : "its disk is an older copy of itself";
        if (!await FoundOlder(why) || !await known.LoseAllAsync(why) || !await life.RaiseTideAsync(remembered))
        {
            _isEmptyingUnnoted |= isEmptied;
            return false;
        }

        life.TideAtStart = Math.Max(life.TideAtStart, remembered);
        HasFoundOlderDisk = true;
        _isEmptyingUnnoted = false;
        _isInDoubt = false;
        return true;
    }

    private async ValueTask DecideAsync()
    {
        bool founds;
        lock (_lock)
        {
            if (_isDecided || !_isRoundOver || !marks.TakesNew)
            {
                return;
            }

            founds = known.IsNew && !_isRemembered && marks.AreEnoughToFound(_membersWithNewDisks);
            HasFounded |= founds;
            _isDecided = true;
        }

        var isStored = true;
        if (founds)
        {
            isStored = await known.FoundAsync();
        }
        else if (known.IsNew)
        {
            isStored = await known.KeepAsync();
        }

        if (!isStored)
        {
            lock (_lock)
            {
                _isDecided = false; // the write failed, so the next greeting decides again
            }
        }
    }
}
