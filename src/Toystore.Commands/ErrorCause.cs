namespace Toystore.Commands;

/// <summary>
/// The causes of errors that the node itself acts on, counts, or reports in another protocol. Their order is part of the peer protocol.
/// </summary>
internal enum ErrorCause : byte
{
    /// <summary>Too few replicas can be reached. Nothing was done.</summary>
    Unavailable,

    /// <summary>The request met too much other work, or a change in the cluster. Nothing was done, and a retry may succeed.</summary>
    Busy,

    /// <summary>A disk is full. Nothing was done.</summary>
    DiskFull,

    /// <summary>A disk takes no writes. Nothing was done.</summary>
    ReadOnly,

    /// <summary>A write may or may not have been done.</summary>
    Unknown,

    /// <summary>
    /// The replicas can be reached, but a node is starting or leaving, the owners have changed, or the request came too late. Nothing was
    /// done, and a retry may succeed. Redis clients see it as <see cref="Busy"/>, and all others as <see cref="Unavailable"/>.
    /// </summary>
    Transient,

    /// <summary>A collection or a transaction does not fit into the memory that it may use. Nothing was done.</summary>
    TooLarge,

    /// <summary>The key has too many concurrent values. Nothing was done.</summary>
    TooManySiblings,

    /// <summary>The key holds another type than the command needs. Nothing was done.</summary>
    WrongType,
}
