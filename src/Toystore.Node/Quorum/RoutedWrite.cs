using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>A write on its way to a coordinator, with the view of the cluster in which it is routed.</summary>
internal readonly record struct RoutedWrite(
    ClusterSnapshot Snapshot,
    Slot Slot,
    Key Key,
    Value? Value,
    WriteOptions Options,
    Deadline Deadline
);
