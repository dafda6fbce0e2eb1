namespace Toystore.Node.Cluster;

/// <summary>The states of a member, as far as they decide who leads.</summary>
internal enum CandidateState : byte
{
    /// <summary>Nothing is known against it.</summary>
    Up,

    /// <summary>The member has not answered lately.</summary>
    Silent,

    /// <summary>The member has not taken the operation, but may take those of other nodes.</summary>
    Declining,

    /// <summary>The member refuses connections, was declared dead, or has stopped running operations.</summary>
    Down,

    /// <summary>Its disk takes no writes.</summary>
    Unwritable,

    /// <summary>Its disk takes only removals.</summary>
    Full,

    /// <summary>The member leaves the operation to others, but will try it if none of them can.</summary>
    Resigned,
}
