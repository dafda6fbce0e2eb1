namespace Toystore.Commands;

/// <summary>The reasons for which the cluster fails a request that is valid.</summary>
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
}
