using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Membership;

/// <summary>
/// Wraps the links to the other nodes, and adds membership's verdicts (suspect, dead, left) to what the links know. The newer evidence
/// wins: a verdict of membership holds until the link has had an answer after it, except for a node that has left, since that node still
/// answers earlier requests. A suspect is asked last; if its link is silent too, it is not counted on. A node that is declared dead, or has
/// left, counts as one that refuses connections. Requests to it fail at once, so they cost nobody a timeout; only questions for its status
/// are still sent. Membership itself goes on probing the node, and brings it back once it takes requests.
/// </summary>
/// <param name="links">The links to the other nodes.</param>
/// <param name="verdicts">Returns the verdict of membership on a node; null if it knows nothing of the node.</param>
internal sealed class SteeredPeers(IPeers links, Func<NodeId, MemberVerdict?> verdicts) : IPeers
{
    private readonly ConcurrentDictionary<NodeId, long> _withheld = new();

    /// <inheritdoc/>
    public ValueTask<PeerReply> CallAsync(
        NodeId to,
        Epoch epoch,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (
            request is not PeerRequest.HowAreYou
            && VerdictAgainst(to) is { State: MemberState.Dead or MemberState.Left, Problem: { } problem }
        )
        {
            _withheld.AddOrUpdate(to, 1, static (_, before) => before + 1);
            return new(new PeerReply.Unreachable(problem));
        }

        return links.CallAsync(to, epoch, request, deadline, cancellationToken);
    }

    /// <inheritdoc/>
    public PeerEvidence Evidence(NodeId node) => links.Evidence(node) with { Withheld = _withheld.GetValueOrDefault(node) };

    /// <inheritdoc/>
    public PeerHealth Health(NodeId node)
    {
        var health = links.Health(node);
        if (VerdictAgainst(node, health) is not { } verdict)
        {
            return health;
        }

        // If both the link and membership find a node silent, a write that needs it is refused before anything is stored. Otherwise it
        // would time out, and its outcome would be unknown.
        var state = verdict.State == MemberState.Suspect ? PeerState.Suspect : PeerState.Refusing;
        return health with
        {
            State = health.State > state ? health.State : state,
            Problem = health.Problem ?? verdict.Problem,
            IsSilent = health.State == PeerState.Suspect,
            IsBack = health.State == PeerState.Up && health.LastHeard > verdict.Since,
        };
    }

    /// <inheritdoc/>
    public void HeardFrom(NodeId node) => links.HeardFrom(node);

    // Returns null if the node is alive or unknown to membership, or if an answer has overruled the verdict.
    private MemberVerdict? VerdictAgainst(NodeId node) =>
        verdicts(node) is { State: not MemberState.Alive } ? VerdictAgainst(node, links.Health(node)) : null;

    private MemberVerdict? VerdictAgainst(NodeId node, in PeerHealth health) =>
        verdicts(node) is { State: not MemberState.Alive } verdict
        && (verdict.State == MemberState.Left || health.LastAnswer <= verdict.Since)
            ? verdict
            : null;
}
