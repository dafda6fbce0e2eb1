using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>
/// The requests for global keys in a cluster that has a log, as <see cref="Router"/> needs them. The implementation is in a higher layer,
/// because the log uses this one.
/// </summary>
internal interface IWays
{
    /// <summary>Reads a key.</summary>
    ValueTask<ReadOutcome> ReadAsync(
        ClusterSnapshot cluster,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    );

    /// <summary>Returns the leader's reply to <see cref="GatheredGets"/>; empty if there is none in time.</summary>
    ValueTask<ReadOnlyMemory<byte>> GetAsync(ReadOnlyMemory<byte> keys, Deadline deadline);

    /// <summary>Returns this node's copy of a key; null if it has another digest, or the disk is slow.</summary>
    ValueTask<Container?> TryReadCopyAsync(Key key, ulong digest, Deadline deadline);

    /// <summary>Returns the log's container of a key; null if there is no answer in time.</summary>
    ValueTask<Container?> ReadLoggedAsync(Key key, Deadline deadline);

    /// <summary>
    /// Returns false if a copy has a version that the log may lack, and the log is in reach: whoever is shown that copy could then read an
    /// older one. Without the log, this node's later operations wait for the version instead.
    /// </summary>
    bool TryShowUnlogged(Key key, Container copy);

    /// <summary>Gives the log what a strict write quorum of a key has. Returns false if there is no answer in time.</summary>
    ValueTask<bool> TrySyncAsync(ClusterSnapshot cluster, Key key, Deadline deadline);

    /// <summary>Waits until the owners have the log's writes. Returns false if that takes too long, or some are out of reach.</summary>
    ValueTask<bool> TryFlushAsync(FlushScope scope, Deadline deadline);

    /// <summary>Writes, deletes or updates a key.</summary>
    ValueTask<WriteAttempt> WriteAsync(RoutedWrite write);

    /// <summary>
    /// Waits until the owners have all that the log has. Returns the outcome of the listing if that fails; otherwise null.
    /// </summary>
    ValueTask<ListOutcome?> BeforeListingAsync(ListOptions options, Deadline deadline);
}

/// <summary>The writes that a flush brings to the owners.</summary>
internal enum FlushScope
{
    /// <summary>All writes.</summary>
    All,

    /// <summary>The writes of marked caches. The items of a job queue beside them can still come and go in memory.</summary>
    Caches,
}
