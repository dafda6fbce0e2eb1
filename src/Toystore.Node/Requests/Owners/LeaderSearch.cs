using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Finds the node that runs a Redis job or a conditional write. The caller asks the node of <see cref="Choice"/>: itself, or another one
/// with <see cref="CallAsync"/>. Unless the request <see cref="IsOvertakenAsync"/>, it passes the reply to <see cref="GoesOnAfter"/>, until
/// a node has taken the request or none is left.
/// </summary>
/// <remarks>The search ends at a fallback only if <see cref="Reach"/> finds no majority (docs/protocols/fallback.md).</remarks>
internal struct LeaderSearch
{
    private const int RedirectsMax = 4;

    private static readonly WriteOutcome.NotDone NoOwner = new(
        NotDoneReason.Unavailable,
        "No owner of the key can be reached; nothing was done."
    );

    private static readonly WriteOutcome.NotDone NoMajority = new(
        NotDoneReason.Unavailable,
        "A majority of the key's owners cannot be reached; nothing was done. Try again when more nodes are up."
    );

    private readonly LeaderSearchServices _services;
    private readonly ClusterSnapshot _cluster;
    private readonly Slot? _slot;
    private readonly OperationKind _kind;
    private readonly Deadline _deadline;
    private Func<NodeId, CandidateState> _stateOf;
    private NodeId _relay; // the node that can reach the chosen one, if this node turns out not to
    private NodeId _unreachedLastResort;
    private int _redirects;
    private WriteOutcome.NotDone _refusal = NoOwner;
    private NodeId[] _withoutMajority = []; // the owners that found no majority to vote on the request
    private NodeId[] _unable = []; // the owners that have evidence of a lost majority, have a bad disk, or are stopping

    /// <summary>Begins a search. <paramref name="slot"/>: null for jobs that use several slots.</summary>
    public LeaderSearch(LeaderSearchServices services, ClusterSnapshot cluster, Slot? slot, OperationKind kind, Deadline deadline)
    {
        _services = services;
        _cluster = cluster;
        _slot = slot;
        _kind = kind;
        _deadline = deadline;
        _stateOf = services.Leaders.States;
        var hub = slot is { } only ? services.Leaders.HubOf(only) : default;
        Choice =
            hub != default && services.Leaders.CanReach(hub)
                ? new LeaderChoice { Node = hub, Role = LeaderRole.Hub }
                : Choose(toHub: slot is null);
    }

    /// <summary>The node to ask next. It names none if all have refused, or if the time is up.</summary>
    public LeaderChoice Choice { get; private set; }

    /// <summary>The outcome of the request if no node takes it.</summary>
    public readonly WriteOutcome.NotDone Refusal =>
        _refusal is { Reason: NotDoneReason.Unavailable, IsTransient: false } && _slot is { } slot && MayHaveMajority(slot)
            ? Refusals.SlowOwners
            : _refusal;

    /// <summary>True if another node could take over from the chosen one, so that it is not waited for once it is silent.</summary>
    public readonly bool MayGiveUp => Choice.Role != LeaderRole.Owner || _cluster.Ring.Owners(_slot!.Value).Length > 2;

    /// <summary>Returns a node's refusal to lead as the outcome of a write.</summary>
    public static WriteOutcome.NotDone OutcomeOf(PeerReply.Refused refused) =>
        refused switch
        {
            (StoreWrite.Full, var detail) => new(NotDoneReason.DiskFull, detail),
            (StoreWrite.Overloaded, var detail) => new(NotDoneReason.Overloaded, detail) { Code = refused.Code },
            (_, var detail) => new(NotDoneReason.ReadOnly, detail),
        };

    /// <summary>True if a reply proves that the chosen node has not begun the request, so that another one may run it.</summary>
    public static bool IsNotTaken(PeerReply reply) =>
        reply is PeerReply.Redirected or PeerReply.Refused or PeerReply.StaleEpoch or PeerReply.Overloaded or PeerReply.Unreachable;

    /// <summary>
    /// Sends a request to the chosen node. <paramref name="canBeRepeated"/>: false if giving that node up would leave the outcome of a
    /// write unknown. <paramref name="isPoll"/>: true if the node may hold its reply back, and so is never given up.
    /// </summary>
    public readonly ValueTask<PeerReply> CallAsync(PeerRequest request, bool canBeRepeated, bool isPoll = false) =>
        _services.Leaders.CallAsync(Choice, _cluster.EpochOf(_slot ?? default), request, _deadline, MayGiveUp && !isPoll, canBeRepeated);

    /// <summary>True if the chosen node has shown a newer topology, which this node now follows. The request has to start again.</summary>
    public readonly async ValueTask<bool> IsOvertakenAsync(PeerReply reply) =>
        await _services.Learner.LearnFromAsync(_cluster, Choice.Node!.Value, reply, _deadline) is not null;

    /// <summary>Takes the reply of the chosen node. Returns true, and chooses again, if that node has certainly done nothing.</summary>
    public bool GoesOnAfter(PeerReply reply)
    {
        var node = Choice.Node!.Value;
        switch (reply)
        {
            case PeerReply.Redirected(var to) when ShowsNoMajority(to):
                SkipWithoutMajority(hasEvidence: to == Redirect.ToFallback || _unable.Contains(to.Leader));
                return true;
            case PeerReply.Redirected(var to):
                Follow(to);
                return true;
            case PeerReply.Refused refused:
                return TrySkip(OutcomeOf(refused));
            case PeerReply.Written(WriteOutcome.NotDone refusal):
                return TrySkip(refusal);
            case PeerReply.StaleEpoch(var theirs):
                Skip(CandidateState.Declining, Refusals.Transient($"{node} is at topology {theirs}; nothing was done."));
                return true;
            case PeerReply.Overloaded:
                Skip(CandidateState.Declining, new(NotDoneReason.Overloaded, $"{node} is overloaded; nothing was done."));
                return true;
            case PeerReply.Unreachable(var detail):
                var state = _services.Reach.IsRefusing(node) ? CandidateState.Down : CandidateState.Declining;
                Skip(state, new(NotDoneReason.Unavailable, $"{node}: {detail}"), wasReached: false);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Chooses again after the chosen node has not answered. Only for a request that changes nothing.</summary>
    public void SkipUnanswered(string problem) => Skip(CandidateState.Declining, new(NotDoneReason.Unavailable, problem));

    private static bool IsUnfit(CandidateState state) =>
        state is CandidateState.Resigned or CandidateState.Full or CandidateState.Unwritable;

    // Returns false if the refusal is about the request, so that every node would give it.
    private bool TrySkip(WriteOutcome.NotDone refusal)
    {
        if (refusal.Reason is not (NotDoneReason.DiskFull or NotDoneReason.ReadOnly or NotDoneReason.Overloaded))
        {
            return false;
        }

        if (refusal.Is(RefusalCode.Resigned))
        {
            Skip(CandidateState.Resigned, NoOwner);
            return true;
        }

        var state =
            refusal.Is(RefusalCode.Stopping) ? CandidateState.Down
            : refusal.Reason == NotDoneReason.DiskFull ? CandidateState.Full
            : CandidateState.Unwritable;
        if (state == CandidateState.Down || refusal.Reason != NotDoneReason.Overloaded)
        {
            _unable = [.. _unable, Choice.Node!.Value];
        }

        Skip(state, refusal);
        return true;
    }

    // An owner that leaves the slot to a leader without a majority cannot help either.
    private readonly bool ShowsNoMajority(Redirect to) =>
        to.Role == LeaderRole.Fallback || (to.Role == LeaderRole.Owner && _withoutMajority.Contains(to.Leader));

    // Skips a node that found no majority. If that node is the hub, all owners are skipped, since only the hub can recover a transaction
    // across slots. The same goes for this node: the owners that it could not reach would not answer a job either, and the outcome of the
    // job would then be unknown.
    private void SkipWithoutMajority(bool hasEvidence)
    {
        var asked = Choice;
        _refusal = _kind == OperationKind.Merging || _cluster.RefusesWithoutMajority ? NoMajority : Refusals.TooFewVoters;
        _relay = default;
        if (_slot is not { } slot || asked.IsFallback || _deadline.HasPassed(_services.Time))
        {
            Choice = default;
            return;
        }

        // If this node reaches all voters, only the hub is cut off, and it is about to give up its role.
        if (asked.Role != LeaderRole.Owner && _services.Reach.ReachesAllVoters())
        {
            _refusal = Refusals.NoLeader;
            Choice = default;
            return;
        }

        var speaksForAll = asked.Role != LeaderRole.Owner || asked.Node == _cluster.Self;
        NodeId[] owners = speaksForAll ? [.. _cluster.Ring.Owners(slot)] : [asked.Node!.Value];
        _withoutMajority = [.. _withoutMajority, .. owners];
        if (hasEvidence)
        {
            _unable = [.. _unable, .. owners];
        }

        Choice = Choose(toHub: false);
    }

    private void Skip(CandidateState state, WriteOutcome.NotDone refusal, bool wasReached = true)
    {
        var asked = Choice;
        var node = Choice.Node!.Value;
        var view = asked.IsInRegion ? _cluster.Fallback : _cluster;
        var isStandIn = asked.Role == LeaderRole.Owner && !view.Ring.Owners(_slot!.Value).Contains(node);
        if (!isStandIn && (wasReached || _withoutMajority.Length == 0))
        {
            _refusal = refusal;
        }

        if (asked.Role == LeaderRole.Hub && IsUnfit(state))
        {
            _services.Leaders.NoteHub(_slot!.Value, default);
        }

        _stateOf = _stateOf.With(node, state);
        if (asked.IsLastResort && !wasReached)
        {
            _unreachedLastResort = node;
        }

        Choice = _deadline.HasPassed(_services.Time) ? default : ChooseAfter(asked, wasReached);
        _relay = default;
    }

    // A last resort that refuses ends the search. One that cannot be reached is replaced, but only by another last resort.
    private readonly LeaderChoice ChooseAfter(LeaderChoice asked, bool wasReached)
    {
        if (asked.IsLastResort && wasReached)
        {
            return default;
        }

        if (!wasReached && asked.Via == default && _relay != default)
        {
            return asked with { Via = _relay };
        }

        var next = Choose(toHub: asked.Role == LeaderRole.Borrower);
        return asked.IsLastResort && !next.IsLastResort ? default : next;
    }

    private void Follow(Redirect to)
    {
        if (_slot is { } slot)
        {
            _services.Leaders.NoteHub(slot, to.Role == LeaderRole.Hub ? to.Leader : default);
        }

        _refusal = Refusals.NoLeader;
        _relay = RelayOf(to);
        _redirects++;
        Choice = _deadline.HasPassed(_services.Time) ? default : ChoiceOf(to);
    }

    // Returns the relay through which to reach the leader of a redirect. The relay that the redirect names may be the leader itself, or be
    // behind a cut link too. The sender of the redirect is then the relay, since it has just heard from the named one.
    private readonly NodeId RelayOf(Redirect to)
    {
        var asked = Choice.Via == default ? Choice.Node!.Value : Choice.Via;
        return MayRelay(to.Via, to) ? to.Via
            : to.Via != default && MayRelay(asked, to) ? asked
            : default;
    }

    private readonly bool MayRelay(NodeId node, Redirect to) =>
        node != _cluster.Self && node != to.Leader && _services.Leaders.CanReach(node);

    private readonly LeaderChoice ChoiceOf(Redirect to)
    {
        if (_redirects > RedirectsMax)
        {
            return default;
        }

        if (_cluster.Ring.Member(to.Leader) is null)
        {
            return Choose(toHub: to.Role == LeaderRole.Borrower || _slot is null);
        }

        return new LeaderChoice
        {
            Node = to.Leader,
            Role = _slot is null ? LeaderRole.Borrower : to.Role,
            Via = _services.Leaders.CanReach(to.Leader) ? default : _services.Leaders.RelayTo(to.Leader) ?? _relay,
            IsLastResort = IsUnfit(_stateOf(to.Leader)) || to.Leader == _unreachedLastResort, // it has refused, but has kept the slot
        };
    }

    private readonly LeaderChoice Choose(bool toHub)
    {
        var choice = toHub ? Leadership.ChooseHub(_cluster, _stateOf) : ChooseInSlot(_slot!.Value);
        return choice.Node is { } node && _services.Leaders.RelayTo(node) is { } relay ? choice with { Via = relay } : choice;
    }

    // Every owner that might find a majority for the request is asked before any fallback.
    private readonly LeaderChoice ChooseInSlot(Slot slot)
    {
        // With a log, only an operation that its sender has decided to merge comes here.
        if (_cluster.HasLog)
        {
            return ChooseFallback(slot);
        }

        var stateOf = _stateOf;
        foreach (var owner in _withoutMajority)
        {
            stateOf = stateOf.With(owner, CandidateState.Declining);
        }

        var choice = Leadership.Choose(_cluster, slot, _kind, stateOf);
        if (_withoutMajority.Length > 0 && choice.Node is { } next && stateOf(next) == CandidateState.Silent)
        {
            return default; // a refusal is better than an unknown outcome
        }

        if (!choice.IsFallback)
        {
            return choice;
        }

        return MayHaveMajority(slot) ? default : ChooseFallback(slot);
    }

    private readonly bool MayHaveMajority(Slot slot) => _services.Reach.MayHaveMajority(_cluster, slot, _unable);

    private readonly LeaderChoice ChooseFallback(Slot slot)
    {
        var isInRegion = _services.Reach.GivesUpVoters(_cluster, slot);
        var choice = Leadership.Choose(isInRegion ? _cluster.Fallback : _cluster, slot, _kind, _stateOf);
        return choice with { IsFallback = true, IsInRegion = isInRegion };
    }
}

/// <summary>The services that every <see cref="LeaderSearch"/> of a node uses.</summary>
internal sealed record LeaderSearchServices(LeaderCalls Leaders, Reach Reach, TopologyLearner Learner, TimeProvider Time);
