namespace Toystore.Core.Placement;

/// <summary>
/// A change of the topology that an operator, or a node, asks for. A change that the topology has already does nothing, so every change can
/// be retried (<see cref="Topology.Change"/>).
/// </summary>
internal abstract record TopologyChange
{
    private TopologyChange() { }

    /// <summary>
    /// A node becomes a member and gets its share. Does nothing if a member has the node's id and peer address already, whatever else has
    /// changed of it since.
    /// </summary>
    public sealed record Join(Member Member) : TopologyChange;

    /// <summary>A member leaves in peace: the others take over its slots, and it drops out once it has nothing that others need.</summary>
    public sealed record Leave(NodeId Node) : TopologyChange;

    /// <summary>A leaving member stays after all, and keeps what it has not given away.</summary>
    public sealed record Stay(NodeId Node) : TopologyChange;

    /// <summary>A member is given up: its copies count as lost, and the others restore them.</summary>
    public sealed record Remove(NodeId Node) : TopologyChange;

    /// <summary>
    /// A node joins and takes over everything that another member has. <paramref name="IsLost"/>: true to remove that member, false to let
    /// it leave.
    /// </summary>
    public sealed record Replace(NodeId Old, Member New, bool IsLost) : TopologyChange;

    /// <summary>A member gets another weight, 1 to <see cref="Member.WeightMax"/>.</summary>
    public sealed record Reweigh(NodeId Node, int Weight) : TopologyChange;

    /// <summary>A member gets another zone.</summary>
    public sealed record Rezone(NodeId Node, string Zone) : TopologyChange;

    /// <summary>A member gets other addresses, all of them as given.</summary>
    public sealed record Readdress(NodeId Node, Endpoint Peer, Endpoint? Http, Endpoint? Redis) : TopologyChange;

    /// <summary>The slots move to few owner sets. Does nothing unless that makes the sets fewer.</summary>
    internal sealed record Relayout : TopologyChange;

    /// <summary>Replaces all conflict policies by these. (The lists are compared rule by rule.)</summary>
    public sealed record SetPolicies(IReadOnlyList<PolicyRule> Rules) : TopologyChange;

    /// <summary>Adds a region, or cancels its removal. The first region consists of the present members, and votes.</summary>
    public sealed record AddRegion(string Name, bool IsWitness = false) : TopologyChange;

    /// <summary>
    /// Removes a region, which stops voting. <paramref name="IsLost"/>: true to remove its members, false to let them leave.
    /// </summary>
    public sealed record RemoveRegion(string Name, bool IsLost) : TopologyChange;

    /// <summary>Chooses the regions that vote, the home first.</summary>
    public sealed record SetVoters(IReadOnlyList<string> Regions) : TopologyChange;

    /// <summary>Makes the keys with a prefix local, or global again.</summary>
    public sealed record SetLocal(string Prefix, bool IsLocal) : TopologyChange;
}
