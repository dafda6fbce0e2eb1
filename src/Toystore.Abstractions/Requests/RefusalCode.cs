namespace Toystore;

/// <summary>
/// The refusals that a node acts on. Their numbers are part of the peer protocol (docs/protocols/wire.md), and their texts are only for
/// people. A refusal that needs no handling of its own has <see cref="None"/>.
/// </summary>
internal enum RefusalCode : byte
{
    /// <summary>Any other refusal, also one with a number that this release does not know.</summary>
    None = 0,

    /// <summary>A job uses too many keys, or its reply does not fit into a frame.</summary>
    OperationTooLarge = 13,

    /// <summary>A hello has the receiver's own id.</summary>
    SameId = 14,

    /// <summary>A key has a local prefix that the sender has yet to hear of. Nothing has run.</summary>
    JustLocal = 15,

    /// <summary>The only owner of a key does not know its record, which may be damaged. Nothing has run.</summary>
    NoCopy = 16,
}
