using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Running;

/// <summary>Brings the committed records to one owner, in order, with one message under way at a time.</summary>
/// <remarks>
/// The stream is only a place in the <see cref="Backlog"/>. If the owner is away for so long that the log is cut, it goes on from what is
/// left, and anti-entropy brings the rest.
/// </remarks>
internal sealed class RecordStream(
    NodeId owner,
    ReplicatedLog log,
    Backlog backlog,
    SlotNumbers delivered,
    OwnerCalls calls,
    NodeLimits limits,
    TimeProvider time
)
{
    private const int MessageWeightMax = 1 << 20;

    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WhileFull = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WhileIdle = TimeSpan.FromSeconds(2); // to notice that the owner has restarted, or that its disk is full

    private long _sentUpTo = backlog.End; // the records before it have been sent by this leader or an earlier one
    private ulong? _life;
    private Deadline _askAt;
    private Deadline _sentAt;
    private StreamState _state;
    private bool _needsCuts = true;
    private bool _hasSaidFull;
    private bool _hasGaps;

    private enum StreamState
    {
        Idle,
        Sending,
        Failed,
        Retrying,
    }

    /// <summary>The owner.</summary>
    public NodeId Owner => owner;

    /// <summary>The records that the owner lacks.</summary>
    public OwnerDebt Debt { get; } = new(owner, backlog, time);

    /// <summary>The place in the backlog before which the owner has stored all its records that the log still has.</summary>
    public long Passed { get; private set; }

    /// <summary>True if the owner's disk has only its reserve left.</summary>
    public bool IsFull => _hasSaidFull || log.Disks.StateOf(owner) == StoreWrite.Full;

    /// <summary>True if the owner stores what it is sent.</summary>
    public bool IsWorking =>
        _state == StreamState.Idle || (_state == StreamState.Sending && time.GetElapsedTime(_sentAt.Timestamp) < limits.Timeout / 2);

    /// <summary>Begins again with the oldest records, since the owner may have other slots now.</summary>
    public void Restart()
    {
        _life = null;
        _askAt = default;
    }

    /// <summary>Notes that the log has dropped the records before a place.</summary>
    public void NoteCut(long place) => _needsCuts |= Passed < place;

    /// <summary>Sends the next records, up to the place before which all are committed.</summary>
    public void Work(ClusterSnapshot now, long committed)
    {
        var knowsCuts = _state == StreamState.Idle && _life is not null && !_needsCuts;
        Debt.Follow(now, committed, complete: knowsCuts ? Passed : null, _hasGaps);
        var isDue = _askAt.HasPassed(time) && !(knowsCuts && log.IsQuiet);
        if (_state is StreamState.Sending or StreamState.Retrying || !(isDue || (_state == StreamState.Idle && Passed < committed)))
        {
            return;
        }

        var (parts, end) = Next(now, committed);
        if (parts.Count == 0 && !isDue)
        {
            Passed = end;
            return;
        }

        var request = new OwnerRequest.Store(parts, IsRepeated: end <= _sentUpTo) { Cuts = _needsCuts ? backlog.Cuts() : null };
        _needsCuts = false;
        _state = _state == StreamState.Idle ? StreamState.Sending : StreamState.Retrying;
        _sentAt = Deadline.After(TimeSpan.Zero, time);
        _ = SendAsync(request, end);
    }

    // An owner that has failed is first sent nothing, so that a dead one costs no encoding.
    private (List<RecordPart> Parts, long End) Next(ClusterSnapshot now, long committed)
    {
        var parts = new List<RecordPart>();
        if (_life is null)
        {
            return (parts, Passed);
        }

        var limit = Passed < _sentUpTo ? Math.Min(committed, _sentUpTo) : committed;
        var weight = 0L;
        foreach (var (part, _, start) in CollectionsMarshal.AsSpan(backlog.Sealed)[backlog.PlaceOf(Passed)..])
        {
            if (start >= limit || weight >= MessageWeightMax)
            {
                return (parts, Math.Min(start, limit));
            }

            if (now.Whole.Ring.IsOwner(part.Slot, owner))
            {
                parts.Add(part);
                weight += part.Weight;
            }
        }

        return (parts, limit);
    }

    private async Unawaited SendAsync(OwnerRequest.Store request, long end)
    {
        var stored = await AskAsync(request);
        await log.Turn;
        _hasSaidFull = stored?.IsFull ?? _hasSaidFull;
        if (stored is not { IsDone: true })
        {
            _state = StreamState.Failed;
            _askAt = Deadline.After(AfterFailure, time);
            _needsCuts |= request.Cuts is not null;
            if (stored?.Life != _life)
            {
                _life = null;
            }

            return;
        }

        _state = StreamState.Idle;
        _hasGaps = stored.HasGaps;
        _askAt = Deadline.After(_hasSaidFull ? WhileFull : WhileIdle, time);
        _sentUpTo = Math.Max(_sentUpTo, end);
        foreach (var part in request.Parts.Where(static part => part.IsLast))
        {
            delivered[part.Slot] = Math.Max(delivered[part.Slot], part.Number);
        }

        if (stored.Life == _life)
        {
            Passed = end;
            return;
        }

        _life = stored.Life;
        _needsCuts = request.Cuts is null;
        if (_needsCuts)
        {
            _askAt = default;
        }

        Passed = 0;
    }

    // Returns null if the owner has not answered, or this node lacks the memory. The stream tries again in both cases.
    private async Task<OwnerAnswer.Stored?> AskAsync(OwnerRequest.Store request)
    {
        var timeout = request.Parts.Count == 0 ? limits.Timeout : 5 * limits.TimeoutOf(request.Parts.Sum(static part => part.Weight));
        try
        {
            return await calls.AskAsync(owner, request, Deadline.After(timeout, time)) as OwnerAnswer.Stored;
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
    }
}
