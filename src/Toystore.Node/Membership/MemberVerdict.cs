using Toystore.Core;
using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

/// <summary>The verdict of membership on a node.</summary>
/// <param name="State">The state of the node.</param>
/// <param name="Incarnation">The incarnation of the node to which the state belongs.</param>
/// <param name="By">The member that reported the state; none for a node that is alive or has left.</param>
/// <param name="Since">The time when this node learned of the state (<see cref="TimeProvider.GetTimestamp"/>).</param>
/// <param name="Problem">The state in a sentence; null for a node that is alive.</param>
internal sealed record MemberVerdict(MemberState State, Incarnation Incarnation, NodeId By, long Since, string? Problem)
{
    /// <summary>Returns a sentence about a member that is not alive; null for one that is.</summary>
    public static string? ProblemOf(NodeId node, MemberState state, NodeId by) =>
        state switch
        {
            MemberState.Alive => null,
            MemberState.Suspect => $"{by} could not reach {node} and suspects that it is down.",
            MemberState.Dead => $"{node} was declared dead by {by}.",
            MemberState.Left => $"{node} has shut down.",
            _ => throw new InvariantException($"no such state: {state}"),
        };
}
