using System.Globalization;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Network;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// The previous release never meets a format that it cannot read, on the wire or on a disk that it opens. Once an operator is told that a
/// rollback is possible, the level does not rise without a new order. The oracle inspects raw bytes. It exempts decrees in messages and
/// votes on disks, which that release passes on unread.
/// </summary>
internal sealed class Levels(IClusterUnderTest cluster) : IOracle
{
    private Epoch _raised;

    /// <summary>The last message that told an operator that a rollback is possible; null once a raise is ordered.</summary>
    public string? Promise
    {
        get;
        set
        {
            field = value;
            Check();
        }
    }

    /// <summary>True if a disk holds a topology that raises the cluster's level.</summary>
    public bool IsRaised => _raised != default;

    /// <summary>A frame was sent to a process whose program knows fewer levels.</summary>
    public void Sent(NodeId from, NodeId to, ReadOnlySpan<byte> frame)
    {
        var type = (FrameType)frame[4];
        var objection = ReleaseBefore.ObjectionTo(frame);
        if (
            objection is null
            && !type.IsOfConnection()
            && cluster.AgreementOf((int)from.Value - 1)?.Edition?.Topology.Level.Number >= ClusterLevel.OfContentEncodings
        )
        {
            objection = "which it should have been told to upgrade instead";
        }

        if (objection is not null)
        {
            Report($"{from} sent {type} to {to}, which runs the release before: {objection}.");
        }
    }

    /// <summary>Something was written to a node's disk.</summary>
    public void Written(int node, StoreBatch batch)
    {
        if (cluster.LevelOfDisk(node) >= ClusterLevel.OfContentEncodings)
        {
            return;
        }

        foreach (var change in batch.Changes)
        {
            if (!change.Delete && change.Key.Area is StoreArea.Data or StoreArea.Hints && !ReleaseBefore.Understands(change.Bytes.Span))
            {
                Report(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"A record of {change.Key.Key} in a later form is on the disk of n{node + 1:x}, which the release before would open."
                    )
                );
            }
        }
    }

    /// <summary>A node's disk holds this as the newest decree.</summary>
    public void Kept(int node, Decree decree)
    {
        if (ReleaseBefore.Understands(decree))
        {
            return;
        }

        _raised = _raised == default ? decree.Epoch : _raised;
        if (cluster.LevelOfDisk(node) < ClusterLevel.OfContentEncodings)
        {
            Report(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Topology {decree.Epoch} of a later level is on the disk of n{node + 1:x}, which the release before would open."
                )
            );
        }

        Check();
    }

    private void Check()
    {
        if (IsRaised && Promise is { } promise)
        {
            Report($"An operator was told: \"{promise}\" But topology {_raised} raises the cluster's level.");
        }
    }

    private void Report(string text) => cluster.Violations.Add(FailureKind.Level, nameof(Levels), text);
}
