using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// A disk that an old release would open holds nothing that it could misread: a node marks its disk with the newest level before it keeps
/// the topology of that level, stores a key or a hint, or answers a client. And the level does not rise while a member has never
/// run, unless an order has left that member out and has not been cancelled since.
/// </summary>
internal sealed class Levels(IClusterUnderTest cluster) : IOracle
{
    private bool _isRaised;
    private string _reason = "nobody has left it out.";

    /// <summary>A member that has never run, and so cannot have answered; null for none.</summary>
    public NodeId? Awaited { get; set; }

    /// <summary>True while an order or an option allows the raise without the awaited member.</summary>
    public bool MayBeLeftOut { get; set; }

    /// <summary>An operator was told that the cluster stays at its level.</summary>
    public void Cancelled(string said)
    {
        MayBeLeftOut = false;
        _reason = $"an operator was told: \"{said}\"";
        CheckRaise();
    }

    public void Ended(Operation operation)
    {
        // The disk of a node that is down may have been wiped since it answered.
        if (operation is WriteOp { Told: Told.Done } or ReadOp { IsAnswered: true } && cluster.IsUp(operation.Node))
        {
            RequireMark(operation.Node, "has served a client");
        }
    }

    /// <summary>Something was written to a node's disk.</summary>
    public void Written(int node, StoreBatch batch)
    {
        foreach (var change in batch.Changes)
        {
            if (!change.Delete && change.Key.Area != StoreArea.System && !IsMarked(node))
            {
                RequireMark(node, $"stores {change.Key.Key} in the area {change.Key.Area}");
            }
        }
    }

    /// <summary>A node's disk holds this as the newest decree.</summary>
    public void Kept(int node, Decree decree)
    {
        if ((_isRaised && IsMarked(node)) || cluster.LevelOf(decree) < ClusterLevel.Newest)
        {
            return;
        }

        _isRaised = true;
        RequireMark(node, $"keeps topology {decree.Epoch}, which has the newest level");
        CheckRaise();
    }

    private bool IsMarked(int node) => cluster.LevelOfDisk(node) == ClusterLevel.Newest;

    private void RequireMark(int node, string what)
    {
        if (!IsMarked(node))
        {
            Report($"{DotLedger.IdOf(node)} {what}, but its disk is marked with level {cluster.LevelOfDisk(node)}.");
        }
    }

    private void CheckRaise()
    {
        if (_isRaised && Awaited is { } member && !MayBeLeftOut)
        {
            Report($"The level was raised, although {member} has never run, and {_reason}");
        }
    }

    private void Report(string text) => cluster.Violations.Add(FailureKind.Level, nameof(Levels), text);
}
