using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>A write of one key that this node coordinates.</summary>
internal readonly record struct CoordinatedWrite(
    ClusterSnapshot Cluster,
    Key Key,
    Slot Slot,
    Value? Value,
    WriteOptions Options,
    OwnersNeeded Needed,
    Quorums Quorums,
    bool Sloppy,
    Deadline Deadline
)
{
    /// <summary>
    /// True for a last-write-wins write if too few owners could be asked beforehand. One of them may then hold a higher dot of an
    /// acknowledged write, and has to say so when it stores this one.
    /// </summary>
    public bool OwnerMayHaveHigherDot { get; init; }

    /// <summary>True if the write first reads the versions that it replaces (<see cref="ConflictPolicy.Replace"/>).</summary>
    public bool Replaces { get; init; }
}
