using Toystore.Commands;
using Toystore.Node.Cluster;

namespace Toystore.Node.Clients;

/// <summary>
/// Keeps a leaving node in its cluster until its clients' operations that write have ended (docs/protocols/moves.md, rule 26). Members cut
/// off a node that has left, which would lose the items that its operations have popped. Safe to use from any thread.
/// </summary>
/// <param name="cluster">Returns the topology that this node uses.</param>
internal sealed class LeaveGate(Func<ClusterSnapshot> cluster)
{
    private int _operations;
    private bool _refusesOperations;

    /// <summary>True if operations that write are refused. A leave that is cancelled opens the gate at once.</summary>
    public bool IsClosed => Volatile.Read(ref _refusesOperations) && !cluster().StandsIn;

    /// <summary>Counts an operation until <see cref="EndOperation"/>, or returns the error that refuses it.</summary>
    public Reply.Error? BeginOperation()
    {
        Interlocked.Increment(ref _operations); // before the check, so that either the operation sees the gate closed, or CloseIf sees the operation
        if (!IsClosed)
        {
            return null;
        }

        EndOperation();
        return Errors.Of(ErrorCause.Transient, $"{cluster().Self} is leaving the cluster; nothing was done. Ask another node.");
    }

    /// <summary>Ends an operation that <see cref="BeginOperation"/> has counted.</summary>
    public void EndOperation() => Interlocked.Decrement(ref _operations);

    /// <summary>
    /// Closes the gate if this node is leaving and has handed everything over, and opens it otherwise. Returns true if it is closed and
    /// nothing is under way.
    /// </summary>
    public bool CloseIf(bool isEmptied)
    {
        Interlocked.Exchange(ref _refusesOperations, isEmptied);
        return isEmptied && Volatile.Read(ref _operations) == 0;
    }
}
