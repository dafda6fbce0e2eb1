namespace Toystore.Simulation.Workloads;

/// <summary>What operators do to a cluster while it runs.</summary>
internal enum ReshapeKind
{
    /// <summary>A node starts that joins by itself.</summary>
    Join,

    /// <summary>A member leaves.</summary>
    Leave,

    /// <summary>A member that leaves stays after all.</summary>
    Stay,

    /// <summary>A new node takes over from a member that runs.</summary>
    Replace,

    /// <summary>A member dies for good, and a new node takes over from it.</summary>
    ReplaceDead,

    /// <summary>A member dies for good, and is removed.</summary>
    RemoveDead,

    /// <summary>A member that runs is removed.</summary>
    Remove,

    /// <summary>A member gets another weight.</summary>
    Weight,

    /// <summary>A member leaves and a node joins, as one change.</summary>
    Swap,

    /// <summary>A member is in another zone now.</summary>
    Zone,

    /// <summary>
    /// So many acceptors die for good that nothing can be changed any more, until the topology is forced; then they are removed.
    /// </summary>
    LoseAcceptors,

    /// <summary>Two members leave, as one change: slots lose two owners in one move.</summary>
    LeaveTwo,

    /// <summary>Two new nodes take over from two members, as one change.</summary>
    ReplaceTwo,

    /// <summary>The region of the joiners is added, and they join. A cluster without regions names its first one before.</summary>
    AddRegion,

    /// <summary>A region's members leave.</summary>
    RemoveRegion,

    /// <summary>A region dies for good, and is removed.</summary>
    LoseRegion,

    /// <summary>A region dies for good while voters change, a member joins or leaves, or the region itself leaves.</summary>
    LoseRegionAmidMoves,

    /// <summary>Other regions vote.</summary>
    Voters,

    /// <summary>A prefix becomes local, or global again.</summary>
    Prefix,
}
