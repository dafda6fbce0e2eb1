namespace Toystore;

/// <summary>The reason for a <see cref="ToystoreException"/>. Later releases may add reasons.</summary>
public enum ToystoreError
{
    /// <summary>The request is invalid, or the store does not support it. Retrying does not help.</summary>
    Invalid,

    /// <summary>Too few nodes can be reached. The call can be retried.</summary>
    Unavailable,

    /// <summary>The cluster is overloaded, or a subscriber is too slow. The call can be retried after a pause.</summary>
    Overloaded,

    /// <summary>A write was not confirmed. It may have been applied, or may still be.</summary>
    OutcomeUnknown,

    /// <summary>Other clients kept changing the key during an update. The call can be retried.</summary>
    Conflict,

    /// <summary>The stored data has another type than the call needs, or cannot be deserialized.</summary>
    WrongType,

    /// <summary>The credentials are missing or wrong, or the user lacks the right.</summary>
    AccessDenied,

    /// <summary>A value, a collection, a transaction or a reply exceeds a limit, which the message names.</summary>
    TooLarge,

    /// <summary>The key has too many concurrent values.</summary>
    TooManySiblings,

    /// <summary>The owners' disks are full.</summary>
    DiskFull,

    /// <summary>The owners' disks are read-only.</summary>
    ReadOnly,

    /// <summary>A work queue has as many jobs or bytes as it may. The call can be retried when workers have caught up.</summary>
    QueueFull,
}
