using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Requests;

/// <summary>
/// One request's search for the node that runs it. The caller asks the node of <see cref="Choice"/>, and reports a refusal or a redirect,
/// until a node has run the request or none is left. The search goes by <see cref="Leadership"/>, and by what nodes say of who leads.
/// </summary>
internal struct LeaderSearch
{
    private const int RedirectsMax = 4;

    private readonly LeaderCalls _calls;
    private readonly ClusterSnapshot _cluster;
    private readonly Slot? _slot;
    private readonly OperationKind _kind;
    private Func<NodeId, CandidateState> _stateOf;
    private NodeId _relay; // the node that can reach the chosen one, if this node turns out not to
    private int _redirects;

    /// <summary>Begins a search. <paramref name="slot"/>: null for jobs that use several slots.</summary>
    public LeaderSearch(LeaderCalls calls, Func<NodeId, CandidateState> stateOf, ClusterSnapshot cluster, Slot? slot, OperationKind kind)
    {
        (_calls, _stateOf, _cluster, _slot, _kind) = (calls, stateOf, cluster, slot, kind);
        Choice =
            slot is { } only && calls.HubOf(only) is var hub && hub != default && calls.CanReach(hub)
                ? new LeaderChoice { Node = hub, Role = LeaderRole.Hub }
                : Choose(toHub: slot is null);
    }

    /// <summary>The node to ask next, if any is left.</summary>
    public LeaderChoice Choice { get; private set; }

    /// <summary>True if another node could take over from the chosen one, so that it is not waited for once it is silent.</summary>
    public readonly bool MayGiveUp =>
        _cluster.HasBallots && (Choice.Role != LeaderRole.Owner || _cluster.Ring.Owners(_slot!.Value).Length > 2);

    /// <summary>Goes on after the chosen node has refused the request. <paramref name="wasReached"/>: false if it never got it.</summary>
    public void Refused(CandidateState state, bool wasReached)
    {
        var asked = Choice;
        _stateOf = _stateOf.With(asked.Node!.Value, state);
        Choice =
            asked.IsLastResort ? default
            : !wasReached && asked.Via == default && _relay != default ? asked with { Via = _relay }
            : Choose(toHub: asked.Role == LeaderRole.Borrower && (_slot is null || _kind != OperationKind.Merging));
        _relay = default;
    }

    /// <summary>Goes on after the chosen node has named another.</summary>
    public void Redirected(Redirect to)
    {
        if (_slot is { } slot)
        {
            _calls.NoteHub(slot, to.Role == LeaderRole.Hub ? to.Leader : default);
        }

        _relay = to.Via == _cluster.Self || _cluster.Ring.Member(to.Via) is null ? default : to.Via;
        if (++_redirects > RedirectsMax)
        {
            Choice = _kind == OperationKind.Merging && _slot is not null && _redirects == RedirectsMax + 1 ? Choose(toHub: false) : default;
        }
        else if (_cluster.Ring.Member(to.Leader) is null)
        {
            Choice = Choose(toHub: to.Role == LeaderRole.Borrower || _slot is null);
        }
        else
        {
            var (role, via) = (_slot is null ? LeaderRole.Borrower : to.Role, _calls.CanReach(to.Leader) ? default : _relay);
            Choice = new LeaderChoice
            {
                Node = to.Leader,
                Role = role,
                Via = via,
            };
        }
    }

    // Operations that merge end at a fallback if the nodes keep naming each other.
    private readonly LeaderChoice Choose(bool toHub) =>
        toHub ? new LeaderChoice { Node = Leadership.HubOf(_cluster, _stateOf), Role = LeaderRole.Borrower }
        : Leadership.Choose(_cluster, _slot!.Value, _kind, _stateOf) is var choice && _redirects > RedirectsMax
            ? choice with
            {
                IsFallback = true,
            }
        : choice;
}
