using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Membership;
using Toystore.Core.Placement;

namespace Toystore.Node.Cluster;

/// <summary>The setup of a node: its options, parsed and checked.</summary>
internal sealed record NodeSetup(NodeId Self, Topology Topology)
{
    /// <summary>The owners of each slot under the topology.</summary>
    public Ring Ring { get; init; } = new(Topology);

    /// <summary>The encoded topology, created on first use.</summary>
    public Lazy<byte[]> Document { get; } = new(() => TopologyCodec.Encode(Topology));

    /// <summary>
    /// True if the cluster exists already and this node asks its members to let it in. The topology then only tells where to find them.
    /// </summary>
    public bool Joins { get; init; }

    /// <summary>The region that this node asks to join; null for a founder, and if it names none.</summary>
    public string? RegionToJoin { get; init; }

    /// <summary>The member entry of this node, as its options describe it.</summary>
    public Member Member => Topology.Member(Self)! with { Region = Topology.RegionOf(Self) ?? RegionToJoin };

    /// <summary>
    /// The members in the options, which found the cluster. All of them must have the same options for everything that is in the topology.
    /// Null for a node that joins a cluster.
    /// </summary>
    public SeedList? Seeds =>
        Joins ? null : new(Array.ConvertAll(Topology.Members.ToArray(), member => member.Id), BitConverter.GetBytes(Topology.Fingerprint));

    /// <summary>The reason why options that fit an existing cluster found no new one, and what to do; null if they may found one.</summary>
    public string? WhyNotToFound { get; init; }

    /// <summary>The level at which a cluster is founded. Only tests lower it, to get a cluster that has to be raised.</summary>
    public int LevelToFound { get; init; } = ClusterLevel.Newest;

    /// <summary>True to found a cluster with the mixed owners of its options, as earlier releases do. Only tests set it.</summary>
    public bool FoundsMixed { get; init; }

    /// <summary>The settings with which a cluster is founded.</summary>
    public ClusterSettings SettingsToFound { get; init; }

    /// <summary>The settings of a new cluster whose options name none.</summary>
    public ClusterSettings DefaultSettings { get; init; }

    /// <summary>
    /// The policy of the empty prefix in a new cluster whose options name none. It is not in <see cref="Topology"/>, since an existing
    /// cluster would take another fingerprint for changed options.
    /// </summary>
    public ConflictPolicy PolicyToFound { get; init; } = ConflictPolicy.Siblings;

    /// <summary>The timing options of membership (SWIM).</summary>
    public SwimOptions Swim { get; init; } = SwimOptions.Lan;

    /// <summary>The keys of the cluster, the current one first; empty if its gossip is not encrypted.</summary>
    public KeyRing Keys { get; init; } = KeyRing.Empty;

    /// <summary>The address at which the node listens for other members; null for the one in its member entry.</summary>
    public Endpoint? ListenPeer { get; init; }

    /// <summary>True if a cluster has this node at its own address, and has or had every member that the options list.</summary>
    public bool Describes(Topology cluster) =>
        cluster.Member(Self)?.PeerEndpoint == Member.PeerEndpoint
        && Topology.Members.ToArray().All(listed => cluster.Member(listed.Id) is not null || cluster.FormerMember(listed.Id) is not null);
}
