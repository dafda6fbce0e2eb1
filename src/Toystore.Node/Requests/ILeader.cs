using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>
/// The operations of this node as a leader that <see cref="Router"/> needs. The implementation is in a higher layer, because its rounds use
/// this one.
/// </summary>
internal interface ILeader
{
    /// <summary>Runs a conditional write or an update, or names the node that has to.</summary>
    ValueTask<(WriteAttempt Attempt, Redirect? Redirect)> WriteAsync(
        ClusterSnapshot cluster,
        LeaderRole role,
        Key key,
        Value? value,
        WriteOptions options,
        Deadline deadline
    );

    /// <summary>Adds to this node's share of a counter (<see cref="ConflictPolicy.Counters"/>), without a strict quorum.</summary>
    ValueTask<WriteAttempt> AddToShareAsync(ClusterSnapshot cluster, Key key, WriteOptions options, Deadline deadline);
}
