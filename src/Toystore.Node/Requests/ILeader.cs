using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Requests;

/// <summary>This node as a leader, as far as <see cref="Router"/> needs it. Its rounds use this layer, so it is in a later one.</summary>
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
