using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// One container on its way to the owners of a key, and to their stand-ins. Sends the container and waits; <see cref="WriteQuorum"/>
/// interprets the answers. Owners are positions in <see cref="Ring.AllOwners"/>: while the slot moves, its current and its future owners.
/// </summary>
internal sealed partial class QuorumWriteCall : AnswerSignal
{
    private readonly QuorumWriteCallServices _services;
    private readonly ClusterSnapshot _cluster;
    private readonly Slot _slot;
    private readonly Epoch _epoch;
    private readonly PeerRequest.Store _request;
    private readonly Deadline _deadline;
    private readonly MissedCopy _missedCopy;
    private Task? _ownWrite;
    private bool _endsEarly;

    // Guards the fields below.
    private readonly Lock _lock = new();
    private WriteQuorum _fold;
    private HybridTime _higherTime;
    private HybridTime _highestMark;
    private StoreWrite _refusal;
    private string? _detail;
    private bool _expired;
    private int _standInsTried;
    private int _ownStandIn = -1; // the owner that this node stands in for
    private OwnerSet _missed;
    private Dictionary<int, ulong>? _stamps; // of owners that refused a container that was to complete their record
    private bool _isDecided;
    private bool _keepsMissedCopies;
    private Newer _newer;

    public QuorumWriteCall(
        QuorumWriteCallServices services,
        ClusterSnapshot cluster,
        PeerRequest.Store request,
        OwnersNeeded needed,
        Deadline deadline,
        MissedCopy missedCopy
    )
    {
        _services = services;
        _cluster = cluster;
        _slot = Slot.Of(request.Key);
        _epoch = cluster.EpochOf(_slot);
        _request = request;
        _deadline = deadline;
        _missedCopy = missedCopy;
        _fold = needed.Begin();
    }

    /// <summary>Counts an owner that holds the container already.</summary>
    public void Holds(int owner)
    {
        lock (_lock)
        {
            _fold.AddStored(owner);
        }
    }

    /// <summary>Counts an owner that will not be asked.</summary>
    public void Skip(int owner)
    {
        lock (_lock)
        {
            _fold.AddRefused(owner);
        }
    }

    /// <summary>Tracks the write to this node's own copy.</summary>
    public void Follow(int owner, ValueTask<StoreWrite> storing)
    {
        if (!storing.IsCompletedSuccessfully)
        {
            _ownWrite = FollowAsync(owner, storing);
            return;
        }

        lock (_lock)
        {
            AddOwn(owner, storing.Result);
        }
    }

    /// <summary>Merges the container into this node's own copy. For the parameters see <see cref="Send"/>.</summary>
    public void MergeHere(int owner, bool completes = false, ulong stamp = 0) =>
        _ownWrite = MergeHereAsync(owner, completes, new Arrival(IsForeign: false, default, stamp));

    /// <summary>Merges a new write that was made outside this node's copy, which checks it as any other owner does.</summary>
    public void StoreHere(int owner) => _ownWrite = MergeHereAsync(owner, false, new Arrival(IsForeign: true, _request.Newest, 0));

    /// <summary>Tracks the write to the hint that this node, which does not own the key, keeps in the place of an owner.</summary>
    public void FollowInPlaceOf(int owner, ValueTask<StoreWrite> storing)
    {
        lock (_lock)
        {
            _ownStandIn = owner;
            _fold.AddStandInAsked(owner);
        }

        _ownWrite = FollowInPlaceAsync(owner, storing);
    }

    /// <summary>
    /// Sends the container to an owner or, if that is known to be out of reach, to a stand-in. <paramref name="completes"/>: true if an
    /// owner that did not know the key knows it again with this container. <paramref name="stamp"/>: the owner's stamp, if it was known
    /// before the container was read; 0 if not.
    /// </summary>
    public void Send(int owner, bool completes = false, ulong stamp = 0) =>
        _ = SendAsync(owner, completes ? _request with { Completes = true, Stamp = stamp } : _request);

    /// <summary>
    /// Resends the container to an owner, unless its earlier answer says that it is stored. The answer is null if there was none.
    /// </summary>
    public void SendAgain(int owner, PeerReply? answer)
    {
        if (answer is PeerReply.Stored)
        {
            Holds(owner);
            return;
        }

        var mayHold = answer is null or PeerReply.Lost or PeerReply.Failed or PeerReply.Refused { Reason: StoreWrite.Failed };
        _ = SendAsync(owner, _request, mayHold, answer is PeerReply.StaleEpoch or PeerReply.TooLow ? answer : null);
    }

    /// <summary>
    /// Copies the stamps of the owners that refused to complete their record, because the container may have been read before their loss.
    /// Returns false if there are none.
    /// </summary>
    public bool CopyStamps(Dictionary<int, ulong> into)
    {
        lock (_lock)
        {
            foreach (var (owner, stamp) in _stamps ?? [])
            {
                into[owner] = stamp;
            }

            return _stamps is not null;
        }
    }

    /// <summary>
    /// Waits until the outcome is decided, or until the deadline. Requests that are still under way go on. <paramref name="waitMax"/>: the
    /// time after which the caller would rather ask other owners; null if there are none.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteResult> DecideAsync(TimeSpan? waitMax = null)
    {
        if (State() == WriteState.Pending)
        {
            var half = _deadline.Remaining(_services.Time) / 2;
            _endsEarly = waitMax < half;
            _services.Wheel.Schedule(this, Deadline.After(_endsEarly ? waitMax!.Value : half, _services.Time));
            while (State() == WriteState.Pending)
            {
                await WaitAsync();
            }

            _services.Wheel.Cancel(this);
        }

        WriteResult writing;
        OwnerSet missed;
        lock (_lock)
        {
            var state = _fold.State;
            writing = new WriteResult(
                state == WriteState.Pending ? WriteState.Unknown : state,
                _fold.Stored,
                _fold.StandIns,
                _higherTime,
                _refusal,
                _detail ?? "no answer came in time"
            )
            {
                TooLow = _highestMark,
                Newer = _newer,
            };
            _isDecided = true;

            // A write that is retried under a newer topology deals with missed owners in that retry.
            _keepsMissedCopies = writing.State != WriteState.NotDone && (state == WriteState.Done || !_newer.IsThere);
            missed = _missed;
        }

        if (missed.Count > 0 && _keepsMissedCopies)
        {
            KeepFor(missed);
        }

        return writing;
    }

    protected internal override void OnDue()
    {
        lock (_lock)
        {
            _expired = _endsEarly || _deadline.HasPassed(_services.Time);
            if (!_expired && !_isDecided)
            {
                _fold.GiveUpWaiting();
                _services.Wheel.Schedule(this, _deadline);
            }
        }

        SignalElsewhere();
    }

    private WriteState State()
    {
        lock (_lock)
        {
            var state = _fold.State;
            return (_expired || _newer.IsThere) && state == WriteState.Pending ? WriteState.Unknown : state;
        }
    }

    private static string OwnProblem(StoreWrite written) =>
        written == StoreWrite.Full
            ? "this node's disk is full: free some space, and writes resume automatically"
            : "this node's store failed to write";

    private async Task FollowAsync(int owner, ValueTask<StoreWrite> storing)
    {
        var written = await storing;
        lock (_lock)
        {
            AddOwn(owner, written);
        }

        Signal();
    }

    private async Task MergeHereAsync(int owner, bool completes, Arrival arrival)
    {
        var local = await _services.Replica.MergeAsync(
            _request.Key,
            _request.Container,
            _request.Durability,
            completes,
            arrival with
            {
                Since = _cluster.Topology.SinceOf(_slot),
            }
        );
        var written = await local.Stored;
        lock (_lock)
        {
            if (local.Refusal == CopyRefusal.Overtaken)
            {
                _fold.AddRefused(owner);
                _newer = new Newer(_cluster.Self, _services.Cluster.Now.Epoch);
            }
            else if (local.Refusal == CopyRefusal.Stale)
            {
                AddStale(owner, _services.Replica.StampOf(_slot));
            }
            else
            {
                AddOwn(owner, written);
            }
        }

        Signal();
    }

    private async Task FollowInPlaceAsync(int owner, ValueTask<StoreWrite> storing)
    {
        var written = await storing;
        lock (_lock)
        {
            AddStandIn(owner, written, OwnProblem(written));
        }

        Signal();
    }

    // `mayHold`: an earlier try may have reached the owner. `refusal`: the answer to an earlier try, which another would get too.
    private async Unawaited SendAsync(int owner, PeerRequest.Store request, bool mayHold = false, PeerReply? refusal = null)
    {
        var node = _cluster.Ring.AllOwners(_slot)[owner];
        if (!_cluster.IsMember(node))
        {
            PassOver(owner, mayHold);
            Signal();
            return;
        }

        var reply = refusal ?? await _services.Peers.CallAsync(node, _epoch, request, _deadline, CancellationToken.None);
        if (reply is PeerReply.Lost && !_deadline.HasPassed(_services.Time))
        {
            mayHold = true;

            // The connection broke. The next attempt to connect will show whether the owner is gone. Sending the container twice does no
            // harm.
            reply = await _services.Peers.CallAsync(node, _epoch, request, _deadline, CancellationToken.None);
        }

        if (reply is PeerReply.Stale stale && !request.Completes)
        {
            reply = await SendAgainAsync(node, request, stale.Stamp);
        }

        if (reply is PeerReply.StaleEpoch(var shown) && !_services.Cluster.Now.HasReached(shown))
        {
            // Note the newer topology even if the other owners make a quorum this time.
            _services.Cluster.HeardOf(node, shown);
        }

        var isAway = false;
        var isMissed = false;
        lock (_lock)
        {
            switch (reply)
            {
                case PeerReply.Stored stored:
                    _fold.AddStored(owner);
                    if (stored.Higher > _higherTime)
                    {
                        _higherTime = stored.Higher;
                    }
                    break;
                case PeerReply.Refused refused:
                    AddWritten(owner, refused.Reason, $"{node}: {refused.Detail}");
                    isMissed = true;
                    break;
                case PeerReply.Overloaded:
                    AddWritten(owner, StoreWrite.Overloaded, $"{node} is overloaded");
                    isMissed = true;
                    break;
                case PeerReply.StaleEpoch(var theirs):
                    _fold.AddRefused(owner);
                    if (Newer.Of(_cluster, node, theirs) is { IsThere: true } newer)
                    {
                        _newer = newer;
                    }

                    _detail ??= $"{node} is at topology {theirs}, this node was at {_cluster.Epoch}";
                    isMissed = true;
                    break;
                case PeerReply.TooLow tooLow:
                    _fold.AddRefused(owner);
                    if (tooLow.Mark > _highestMark)
                    {
                        _highestMark = tooLow.Mark;
                    }

                    _detail ??= $"{node} refuses writes from before {tooLow.Mark.Physical}";
                    isMissed = true;
                    break;
                case PeerReply.Stale(var stamp) when request.Completes:
                    AddStale(owner, stamp);
                    _detail ??= $"{node} may have lost its record since this was read";
                    break;
                case PeerReply.Stale:
                    _fold.AddRefused(owner);
                    _detail ??= $"{node} refuses a write that is based on such an old cached value";
                    isMissed = true;
                    break;
                case PeerReply.Unreachable unreachable:
                    _detail ??= $"{node} cannot be reached: {unreachable.Detail}";
                    isAway = true;
                    break;
                case PeerReply.Lost or PeerReply.Failed:
                    _fold.AddLost(owner);
                    _detail ??= $"{node}: {(reply as PeerReply.Lost)?.Detail ?? ((PeerReply.Failed)reply).Detail}";
                    isMissed = true;
                    break;
                default:
                    throw new InvalidOperationException($"a store is not answered by {reply.GetType().Name}");
            }

            if (mayHold && !isAway)
            {
                _fold.AddLost(owner);
            }
        }

        if (isAway)
        {
            PassOver(owner, mayHold);
        }
        else if (isMissed)
        {
            Miss(owner);
        }

        Signal();
    }

    // Sends what this node holds now, instead of an older copy from memory, if it covers all that was to be sent.
    private async ValueTask<PeerReply> SendAgainAsync(NodeId node, PeerRequest.Store request, ulong stamp)
    {
        if (_ownWrite is { } following)
        {
            await following;
        }

        var held =
            _cluster.PositionOfSelf(_slot) >= 0
                ? await _services.Replica.ReadRecordAsync(request.Key, CancellationToken.None)
                : new HeldContainer(await _services.HintStore.ReadAsync(request.Key, CancellationToken.None), Unknowing: false);
        return held.Unknowing || !held.Container.Context.Covers(request.Container.Context)
            ? new PeerReply.Stale(stamp)
            : await _services.Peers.CallAsync(
                node,
                _epoch,
                request with
                {
                    Container = held.Container,
                    Stamp = stamp,
                },
                _deadline,
                CancellationToken.None
            );
    }

    private void AddOwn(int owner, StoreWrite written) => AddWritten(owner, written, OwnProblem(written));

    private void AddStale(int owner, ulong stamp)
    {
        _fold.AddRefused(owner);
        (_stamps ??= [])[owner] = stamp;
    }

    private void AddWritten(int owner, StoreWrite written, string detail)
    {
        switch (written)
        {
            case StoreWrite.Done:
                _fold.AddStored(owner);
                break;
            case StoreWrite.Failed:
                _fold.AddLost(owner);
                _detail ??= detail;
                break;
            default:
                _fold.AddRefused(owner);
                if (_refusal == StoreWrite.Done)
                {
                    _refusal = written;
                }

                _detail ??= detail;
                break;
        }
    }
}

/// <summary>The result of sending a container to its owners.</summary>
/// <param name="State">The outcome: done, not done or unknown.</param>
/// <param name="Stored">The number of members known to hold the container.</param>
/// <param name="StandIns">The number of stand-ins among them.</param>
/// <param name="Higher">The highest live reading that a member holds and the container does not cover.</param>
/// <param name="Refusal">The reason of the first refusal by an owner's store; Done if there was none.</param>
/// <param name="Detail">The first problem, in words.</param>
internal readonly record struct WriteResult(
    WriteState State,
    int Stored,
    int StandIns,
    HybridTime Higher,
    StoreWrite Refusal,
    string Detail
)
{
    /// <summary>The highest mark of the members that refused the container because of their mark; 0 if there are none.</summary>
    public HybridTime TooLow { get; init; }

    /// <summary>A newer topology than the one that the container was sent under, if a member has shown one.</summary>
    public Newer Newer { get; init; }
}

/// <summary>The ways to handle the copy that an owner has missed.</summary>
internal enum MissedCopy : byte
{
    /// <summary>Nothing is kept for the owner.</summary>
    Leave,

    /// <summary>The copy is kept for the owner, and does not count towards W.</summary>
    Keep,

    /// <summary>
    /// Another member stands in for an owner that cannot be reached, and counts in its place. For an owner that is merely slow the copy is
    /// kept, and does not count.
    /// </summary>
    StandIn,
}

/// <summary>The services that every <see cref="QuorumWriteCall"/> of a node uses.</summary>
internal sealed record QuorumWriteCallServices(
    CurrentCluster Cluster,
    NodeCounters Counters,
    IPeers Peers,
    Replica Replica,
    HintStore HintStore,
    MissedCopies Hints,
    Reach Reach,
    TimerWheel Wheel,
    TimeProvider Time
);
