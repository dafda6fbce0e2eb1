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
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// One quorum read under way. Asks the owners, waits, and asks more of them; <see cref="ReadQuorum"/> interprets the answers.
/// </summary>
/// <remarks>
/// Owners are positions in <see cref="Ring.Owners"/>, and stand-ins follow them. An owner <em>knows</em> the key unless it may have lost
/// writes of it, in which case it is <em>unknowing</em>, and its answer does not count towards R. To <em>hedge</em> is to ask one more
/// owner because an answer is late.
/// </remarks>
internal sealed partial class QuorumReadCall : AnswerSignal
{
    private readonly QuorumReadCallServices _services;
    private readonly ReadCallPool? _home;

    // The parameters of the read, as Begin got them.
    private ClusterSnapshot _cluster = null!;
    private Key _key;
    private Slot _slot;
    private Epoch _epoch;
    private int _self;
    private int _needed;
    private int _owners;
    private int _standIns;
    private Deadline _deadline;
    private bool _containersOnly;
    private Task<HeldContainer>? _own;
    private CancellationToken _cancellation;

    // Guards the fields below.
    private readonly Lock _lock = new();
    private ReadQuorum _fold;
    private OwnerSet _asked;
    private OwnerSet _askedContainer;
    private OwnerSet _askedTooLate;
    private OwnerSet _overloaded;
    private OwnerSet _unable; // owners that were left out, or that cannot read the key
    private int _underway;
    private bool _hedged; // the timer has fired at least once
    private bool _hedgeDue; // one more owner may be asked
    private bool _isLate; // the timer has fired at least twice
    private bool _expired;
    private bool _decided;
    private string? _detail;
    private Newer _newer;

    /// <summary>
    /// Creates an object that returns to <paramref name="home"/>, if there is one, when the read is over. Start the read with
    /// <see cref="Begin"/>.
    /// </summary>
    public QuorumReadCall(QuorumReadCallServices services, ReadCallPool? home)
    {
        _services = services;
        _home = home;
    }

    /// <summary>
    /// Starts a read by R = <paramref name="needed"/> owners. <paramref name="sloppy"/>: true to let stand-ins answer for owners that
    /// cannot be reached. <paramref name="containersOnly"/>: true to ask nobody for a digest. <paramref name="own"/>: the read of this
    /// node's own disk, if that has begun already.
    /// </summary>
    public QuorumReadCall Begin(
        ClusterSnapshot cluster,
        Key key,
        int needed,
        bool sloppy,
        Deadline deadline,
        bool containersOnly,
        Task<HeldContainer>? own,
        CancellationToken cancellation
    )
    {
        _references = 1;
        _cluster = cluster;
        _key = key;
        _slot = Slot.Of(key);
        _epoch = cluster.EpochOf(_slot);
        _self = cluster.PositionToRead(_slot);
        _needed = needed;
        _deadline = deadline;
        _containersOnly = containersOnly;
        _own = own;
        _cancellation = cancellation;
        _owners = cluster.Ring.Owners(_slot).Length;
        var removed = cluster.RemovedOf(_slot);
        _standIns = sloppy ? CountStandIns(removed) : 0;
        _fold = new ReadQuorum(_owners, needed, _standIns);
        if (removed.Count > 0)
        {
            PassOver(removed);
        }

        return this;
    }

    /// <summary>Leaves owners out of a read that has asked nobody yet.</summary>
    public QuorumReadCall Without(OwnerSet owners)
    {
        if (owners.Count > 0)
        {
            PassOver(owners);
            if (_self >= 0 && owners.Has(_self))
            {
                _self = -1;
            }
        }

        return this;
    }

    /// <summary>Reads until the owners agree, or differ and all containers are here, or too few can answer.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadState> DecideAsync()
    {
        _services.Hedges.In(_cluster).Earn();
        if (_self >= 0)
        {
            Ask(_self, container: true);
        }

        var state = Step();
        if (state is ReadState.Pending or ReadState.NeedsContainers)
        {
            AddReference();
            _services.Wheel.Schedule(this, _services.Hedges.In(_cluster).Moment(_deadline));
            while (state is ReadState.Pending or ReadState.NeedsContainers)
            {
                await WaitAsync();
                state = Step();
            }

            ReleaseTimerReference();
        }

        return state;
    }

    /// <summary>Returns the state of the answers, which no longer changes once the read is decided.</summary>
    public ReadQuorum Fold()
    {
        lock (_lock)
        {
            return _fold;
        }
    }

    /// <summary>Returns the owners that reported that they may have lost data of the key.</summary>
    public OwnerSet Unknowing() => Fold().Unknowing;

    /// <summary>Returns the merged content of all answers, and the number of answers that counted.</summary>
    public QuorumReading Reading()
    {
        lock (_lock)
        {
            return WithLocalCopyNoted(new QuorumReading(_fold.Merged, _fold.Answers, _fold.StandIns, ""));
        }
    }

    /// <summary>Records in the result of a decided read whether this node's copy was included.</summary>
    public QuorumReading WithLocalCopyNoted(QuorumReading reading)
    {
        var isLeftOut = _self < 0 && _cluster.PositionToRead(_slot) >= 0;
        return reading with { LacksOwnCopy = isLeftOut || (_self >= 0 && !_fold.HasContainerOf(_self) && !_fold.IsUnknowing(_self)) };
    }

    /// <summary>The members that were asked before the deadline.</summary>
    public OwnerSet Asked
    {
        get
        {
            lock (_lock)
            {
                return _asked - _askedTooLate;
            }
        }
    }

    /// <summary>The first problem, in words.</summary>
    public string Detail => _detail ?? "no answer came in time";

    /// <summary>Returns why the read has failed, if owners are only busy or slow; null if they are out of reach or lack the key.</summary>
    public WriteOutcome.NotDone? Transient()
    {
        lock (_lock)
        {
            var reachable = _fold.Answers + _overloaded.Count;
            var wasAnyAskedInTime = false;
            for (var owner = 0; owner < _owners; owner++)
            {
                reachable += !_expired && _fold.IsAwaited(owner) ? 1 : 0; // the read has ended before this owner could answer
                wasAnyAskedInTime |= owner != _self && _asked.Has(owner) && !_askedTooLate.Has(owner);
            }

            return _overloaded.Count > 0 && reachable >= _needed ? Refusals.OwnersOverloaded
                : _expired && _self >= 0 && _fold.IsAwaited(_self) && reachable + 1 >= _needed ? Refusals.SlowDisk
                : _askedTooLate.Count > 0 && !wasAnyAskedInTime ? Refusals.LateRequest
                : MayHaveSlowQuorum() ? Refusals.SlowOwners
                : null;
        }
    }

    // True if enough owners might have answered, given more time.
    private bool MayHaveSlowQuorum() =>
        (_services.Reach.UpAmong(_cluster, _cluster.Ring.Owners(_slot), Up.Possible) - _unable - Unknowing()).Count >= _needed;

    /// <summary>The topology under which the read has to start again; none if it need not.</summary>
    public Newer Newer
    {
        get
        {
            lock (_lock)
            {
                return _newer;
            }
        }
    }

    protected internal override void OnDue()
    {
        lock (_lock)
        {
            // One more owner is asked if the budget allows it; and in any case when a quarter of the time has gone, while there is enough
            // left for the answer.
            _expired = _deadline.HasPassed(_services.Time);
            _hedgeDue = !_isLate;
            _isLate = _hedged;
            _hedged = true;
            if (!_expired && !_decided)
            {
                _services.Wheel.Schedule(
                    this,
                    _isLate ? _deadline : Deadline.After(_deadline.Remaining(_services.Time) / 4, _services.Time)
                );
            }
        }

        SignalElsewhere();
    }

    // Returns the state of the read, and asks the owners that the read needs to move on.
    private ReadState Step()
    {
        while (true)
        {
            int owner;
            bool container;
            lock (_lock)
            {
                var state = State();
                if ((_expired || _newer.IsThere) && state is (ReadState.Pending or ReadState.NeedsContainers))
                {
                    _decided = true;
                    return ReadState.Hopeless;
                }

                owner = state switch
                {
                    ReadState.Pending when _fold.Answers >= _needed => NextExtraOwner(),
                    ReadState.Pending => NextOwner(),
                    ReadState.NeedsContainers => NextContainer(),
                    _ => -1,
                };
                if (owner < 0)
                {
                    // Stand-ins that are known to be out of reach have been counted as failed meanwhile.
                    state = State();
                    _decided = state is not (ReadState.Pending or ReadState.NeedsContainers);
                    return state;
                }

                container = _containersOnly || state == ReadState.NeedsContainers || _askedContainer.Count == 0;
            }

            Ask(owner, container);
        }
    }

    private int NextOwner()
    {
        var enough = _fold.Answers + _underway >= _needed;
        if (enough && _hedgeDue)
        {
            _hedgeDue = false;
            enough = !_isLate && !_services.Hedges.In(_cluster).TrySpend();
            if (!enough)
            {
                _services.Counters.CountHedge();
            }
        }

        // An owner that did not answer lately may not answer now either: another one, or a stand-in, is asked before the time is up.
        enough = enough && (!_hedged || _standIns == 0 || _fold.Answers + _underway - CountSuspects() >= _needed);
        return enough ? -1
            : _services.PeerChoice.Pick(_cluster.Ring.Owners(_slot), _asked) is >= 0 and var owner ? owner
            : NextStandIn();
    }

    private int CountSuspects()
    {
        var suspects = 0;
        for (var owner = 0; owner < _owners; owner++)
        {
            suspects += owner != _self && _asked.Has(owner) && _fold.IsAwaited(owner) && _services.Reach.IsSuspect(MemberAt(owner)) ? 1 : 0;
        }

        return suspects;
    }

    private int NextContainer()
    {
        for (var owner = 0; owner < _owners; owner++)
        {
            if (_fold.NeedsContainer(owner) && !_askedContainer.Has(owner))
            {
                return owner;
            }
        }

        return -1;
    }

    private void Ask(int owner, bool container)
    {
        AddReference();
        lock (_lock)
        {
            _asked.Add(owner);
            _underway++;
            if (container)
            {
                _askedContainer.Add(owner);
            }
        }

        if (owner == _self)
        {
            _ = AskSelfAsync();
        }
        else if (owner >= _owners)
        {
            _ = AskStandInAsync(owner);
        }
        else
        {
            _ = AskPeerAsync(owner, container ? new PeerRequest.ReadContainer(_key) : new PeerRequest.ReadDigest(_key));
        }
    }

    private async Unawaited AskSelfAsync()
    {
        var began = _services.Time.GetTimestamp();
        var isUnverified = _services.DiskCheck.IsUnverified;
        var held = _own is not null ? await _own : await _services.Replica.ReadAsync(_key, CancellationToken.None);
        _services.Waits?.NoteDisk(_key, began);
        lock (_lock)
        {
            _underway--;
            if (_decided)
            {
                // the read is decided, and a late answer is no part of it
            }
            else if (!_services.Cluster.IsSince(_slot, _cluster.Topology.SinceOf(_slot)))
            {
                _newer = new Newer(_cluster.Self, _services.Cluster.Now.Epoch);
            }
            else if (held.Trouble == RecordTrouble.Unreadable)
            {
                _fold.AddFailure(_self);
                _unable.Add(_self);
                _detail ??= $"{_cluster.Self}: {HeldContainer.CannotBeRead}";
            }
            else
            {
                AddContainer(_self, held.Container, held.Unknowing);
                _hasUnverified |= isUnverified && !held.Unknowing;
            }
        }

        Signal();
        LetGo();
    }

    private async Unawaited AskPeerAsync(int owner, PeerRequest request)
    {
        var sent = _services.Time.GetTimestamp();
        var node = _cluster.Ring.Owners(_slot)[owner];
        var reply = await _services.Peers.CallAsync(node, _epoch, request, _deadline, _cancellation);
        lock (_lock)
        {
            _underway--;

            // Ignore answers after the decision, or their data would be returned without being written back.
            switch (reply)
            {
                case PeerReply when _decided:
                    break;
                case PeerReply.Held held:
                    AddContainer(owner, held.Container, held.Unknowing);
                    _hasUnverified |= held is { Unknowing: false, IsUnverified: true };
                    break;
                case PeerReply.HeldDigest { Unknowing: false } digest:
                    _fold.AddDigest(owner, digest.Digest);
                    _hasUnverified |= digest.IsUnverified;
                    break;
                case PeerReply.HeldDigest:
                    _fold.AddUnknowing(owner, Container.Empty);
                    break;
                case PeerReply.StaleEpoch(var theirs) when Newer.Of(_cluster, node, theirs) is { IsThere: true } newer:
                    _newer = newer;
                    _detail ??= $"{node} is already at topology {theirs}";
                    break;
                default:
                    _fold.AddFailure(owner);
                    _detail ??= $"{node}: {Describe(reply)}";
                    if (sent >= _deadline.Timestamp)
                    {
                        _askedTooLate.Add(owner);
                    }

                    if (reply is PeerReply.Overloaded)
                    {
                        _overloaded.Add(owner);
                    }
                    else if (reply is PeerReply.Failed)
                    {
                        _unable.Add(owner);
                    }

                    break;
            }
        }

        if (reply is PeerReply.Held or PeerReply.HeldDigest)
        {
            _services.Hedges.In(_cluster).Observe(sent);
        }

        if (reply is PeerReply.Held { Unknowing: true } or PeerReply.HeldDigest { Unknowing: true } or { IsUnverified: true })
        {
            _services.PeerChoice.Laggards.SaidUnknowing(node);
        }

        Signal();
        LetGo();
    }

    private void AddContainer(int owner, Container container, bool unknowing)
    {
        if (unknowing)
        {
            _fold.AddUnknowing(owner, container);
        }
        else
        {
            _fold.AddContainer(owner, container);
        }
    }

    private static string Describe(PeerReply reply) =>
        reply switch
        {
            PeerReply.Unreachable unreachable => $"cannot be reached: {unreachable.Detail}",
            PeerReply.Lost lost => lost.Detail,
            PeerReply.Failed failed => failed.Detail,
            PeerReply.Overloaded => "is overloaded",
            PeerReply.StaleEpoch stale => $"is still at topology {stale.Mine}",
            _ => throw new InvalidOperationException($"a read is not answered by {reply.GetType().Name}"),
        };
}

/// <summary>The services that every <see cref="QuorumReadCall"/> of a node uses.</summary>
internal sealed record QuorumReadCallServices(
    CurrentCluster Cluster,
    NodeCounters Counters,
    RecentWaits? Waits,
    IPeers Peers,
    Replica Replica,
    HintStore HintStore,
    DiskCheck DiskCheck,
    Hedges Hedges,
    PeerChoice PeerChoice,
    Reach Reach,
    ExtraOwner ExtraOwner,
    TimerWheel Wheel,
    TimeProvider Time
);
