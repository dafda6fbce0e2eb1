namespace Toystore.Core.Placement;

/// <summary>The phase of a member's life in the cluster.</summary>
internal enum MemberPhase : byte
{
    /// <summary>The member owns its share of the slots.</summary>
    Present = 0,

    /// <summary>
    /// The member is to own nothing any more: its slots move to the others. Once it has nothing that others need, it drops out of the
    /// topology.
    /// </summary>
    Leaving = 1,
}
