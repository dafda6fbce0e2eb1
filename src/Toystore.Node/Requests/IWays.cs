using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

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

    /// <summary>Writes, deletes or updates a key.</summary>
    ValueTask<WriteAttempt> WriteAsync(RoutedWrite write);

    /// <summary>
    /// Waits until the owners have all that the log has. Returns the outcome of the listing if that fails; otherwise null.
    /// </summary>
    ValueTask<ListOutcome?> BeforeListingAsync(ListOptions options, Deadline deadline);
}
