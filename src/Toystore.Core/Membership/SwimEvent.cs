using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// An event that people, metrics and the rest of the node want to know of. Rare. For the present members, read
/// <see cref="MembershipSnapshot"/>: adding up events gives wrong numbers.
/// </summary>
internal abstract record SwimEvent
{
    private SwimEvent() { }

    /// <summary>A member is there: a new one, or one that was considered dead or had left.</summary>
    public sealed record Joined(NodeId Node, Incarnation Incarnation) : SwimEvent;

    /// <summary>A member does not answer, as another one (or this node) reports. This node has just begun to suspect it.</summary>
    public sealed record Suspected(NodeId Node, Incarnation Incarnation, NodeId By) : SwimEvent;

    /// <summary>A suspect has refuted: it is alive.</summary>
    public sealed record Refuted(NodeId Node, Incarnation Incarnation) : SwimEvent;

    /// <summary>A member is considered dead, by the verdict of the member <c>By</c>.</summary>
    public sealed record Died(NodeId Node, Incarnation Incarnation, NodeId By) : SwimEvent;

    /// <summary>A member announced that it leaves.</summary>
    public sealed record Left(NodeId Node, Incarnation Incarnation) : SwimEvent;

    /// <summary>A known member published other facts, such as another address, name or version.</summary>
    public sealed record FactsChanged(NodeId Node, Incarnation Incarnation) : SwimEvent;

    /// <summary>
    /// Another member considered this node suspect, dead or gone; this node has refuted. If this happens often, the node is overloaded, or
    /// packets to it get lost.
    /// </summary>
    /// <param name="State">The state that was claimed.</param>
    /// <param name="By">The accuser; none if this node was said to have left.</param>
    /// <param name="Incarnation">The incarnation of the refutation. If it is above those reserved on the disk, the disk was restored from a
    /// backup: reserve more.</param>
    public sealed record Accused(MemberState State, NodeId By, Incarnation Incarnation) : SwimEvent;

    /// <summary>A member answers over TCP but not over UDP: a firewall, or a wrong address. At most once a minute.</summary>
    public sealed record PacketsLost(NodeId Node) : SwimEvent;

    /// <summary>Packets of another cluster arrive and are refused: an address list is wrong somewhere. At most once in 10 s.</summary>
    public sealed record ForeignCluster(ClusterId Ours, ClusterId Theirs, Endpoint From) : SwimEvent;

    /// <summary>
    /// Packets arrive that cannot be read, for a reason other than <see cref="ForeignCluster"/>: another key, another release, noise. At
    /// most once in 10 s.
    /// </summary>
    public sealed record Unreadable(SealVerdict Verdict, Endpoint From) : SwimEvent;

    /// <summary>Packets from a node that may not be a member (<see cref="Swim.Admit"/>) are refused. At most once in 10 s.</summary>
    public sealed record Stranger(NodeId Node, Endpoint From) : SwimEvent;

    /// <summary>A member sent news of a node that may not be a member. The news is ignored. At most once in 10 s.</summary>
    public sealed record Ghost(NodeId Node) : SwimEvent;

    /// <summary>Two processes claim to be the same node: a copied disk. At most once in 10 s. If the node is this one, stop it.</summary>
    public sealed record IdentityClash(NodeId Node, ulong Generation, ulong OtherGeneration) : SwimEvent;

    /// <summary>An incarnation was refused because it leaps too far: it is forged, or a disk is damaged. At most once in 10 s.</summary>
    public sealed record Implausible(NodeId Node, Incarnation Known, Incarnation Said) : SwimEvent;

    /// <summary>A member has a newer epoch of the topology than this node, or one of another lineage.</summary>
    public sealed record TopologyAhead(NodeId Node, Epoch Epoch) : SwimEvent;
}
