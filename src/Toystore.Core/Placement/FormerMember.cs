namespace Toystore.Core.Placement;

/// <summary>
/// A node that is no longer a member. Its id is never used again. Slots that have not yet moved away from a removed member still have it
/// among their owners, because their quorums are counted with it.
/// </summary>
/// <param name="Id">The id of the node.</param>
/// <param name="Gone">The number of the topology with which the node went.</param>
/// <param name="Exit">The way in which the node went.</param>
internal readonly record struct FormerMember(NodeId Id, ulong Gone, MemberExit Exit)
{
    /// <summary>The name of the region that the node was in; null in a cluster without regions.</summary>
    public string? Region { get; init; }
}

/// <summary>The way in which a member went.</summary>
internal enum MemberExit : byte
{
    /// <summary>Left in peace: the member owned nothing, and had nothing that others need.</summary>
    Left = 0,

    /// <summary>
    /// Given up: the member's data counts as lost. It may still run, and answer nodes that have not heard of its removal.
    /// </summary>
    Removed = 1,

    /// <summary>
    /// Given up, and an operator has vouched that the member does not run any more. It counts as one that has heard of every later
    /// topology.
    /// </summary>
    Stopped = 2,
}
