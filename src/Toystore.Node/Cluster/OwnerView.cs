namespace Toystore.Node.Cluster;

/// <summary>The owners that a <see cref="ClusterSnapshot"/> shows, and their purpose.</summary>
internal enum OwnerView : byte
{
    /// <summary>The voters, for global keys. Without regions, all owners vote, and this is the only view.</summary>
    Voters,

    /// <summary>The owners in this node's region, for local keys. They do not go through the log.</summary>
    Local,

    /// <summary>The owners in this node's region, for global keys without a quorum of voters. Their quorum is never strict.</summary>
    Fallback,

    /// <summary>The owners in all regions, which form no quorum.</summary>
    Whole,
}
