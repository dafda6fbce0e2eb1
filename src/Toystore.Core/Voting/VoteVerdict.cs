namespace Toystore.Core.Voting;

/// <summary>
/// An owner's answer to a question about a slot. With any but the first and the last, no vote was cast. The numbers are sent between nodes,
/// and of two refusals the lower one explains a failure better.
/// </summary>
internal enum VoteVerdict : byte
{
    /// <summary>Done as asked.</summary>
    Yes,

    /// <summary>A higher ballot was promised.</summary>
    Outvoted,

    /// <summary>The owner has not copied the slot's votes yet, so it does not count.</summary>
    Refilling,

    /// <summary>Another node leads the slot, and was heard lately.</summary>
    Led,

    /// <summary>The hub leads the slot.</summary>
    Borrowed,

    /// <summary>The owner's records differ from those that the leader has read.</summary>
    Differs,

    /// <summary>A dot of the proposal is not above the owner's mark.</summary>
    TooLow,

    /// <summary>The slot has other owners than the sender thinks.</summary>
    Overtaken,

    /// <summary>The disk is full.</summary>
    Full,

    /// <summary>The disk takes no writes.</summary>
    ReadOnly,

    /// <summary>The node is overloaded, starting or stopping.</summary>
    Busy,

    /// <summary>The node cannot be reached; from a lender, too few owners can.</summary>
    Unreachable,

    /// <summary>The question has failed, and may have had its effect.</summary>
    Unsure,
}
