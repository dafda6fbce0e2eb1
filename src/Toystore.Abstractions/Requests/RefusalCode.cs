namespace Toystore;

/// <summary>
/// The refusals that a node acts on. Their numbers are part of the peer protocol (docs/protocols/wire.md), and their texts are only for
/// people. A refusal that needs no handling of its own has <see cref="None"/>.
/// </summary>
internal enum RefusalCode : byte
{
    /// <summary>Any other refusal, also one with a number that this release does not know.</summary>
    None = 0,

    /// <summary>No node could win a ballot in time, although enough owners are up.</summary>
    NoLeader = 1,

    /// <summary>Too few owners answer for an atomic operation.</summary>
    TooFewVoters = 2,

    /// <summary>The slot has a vote that cannot be recovered yet.</summary>
    Interrupted = 3,

    /// <summary>Too many owners are being refilled, and may not vote.</summary>
    Refilling = 4,

    /// <summary>The quorum was missed only because owners are overloaded.</summary>
    OwnersOverloaded = 7,

    /// <summary>The quorum was missed, although the owners are not known to be out of reach.</summary>
    SlowOwners = 8,

    /// <summary>The node is stopping and has finished its atomic operations, so the sender may try the next owner.</summary>
    Stopping = 9,

    /// <summary>The node has given up leading, and leads only as a last resort.</summary>
    Resigned = 10,

    /// <summary>A batch of jobs cannot be decoded, perhaps for lack of a script. Nothing has run.</summary>
    UnreadableJobs = 11,

    /// <summary>A job changes too much for its timeout, and has to be sent again with a longer one.</summary>
    NeedsTime = 12,

    /// <summary>A job uses too many keys, or its reply does not fit into a frame.</summary>
    JobTooLarge = 13,

    /// <summary>A hello has the receiver's own id.</summary>
    SameId = 14,

    /// <summary>A key has a local prefix that the sender has yet to hear of. Nothing has run.</summary>
    JustLocal = 15,
}
