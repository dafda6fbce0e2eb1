using Toystore.Commands;
using Toystore.Node.Cluster;

namespace Toystore.Node.Clients;

/// <summary>
/// Keeps a leaving node in its cluster until its clients' jobs that write have ended (docs/protocols/moves.md, rule 26). Members cut off a
/// node that has left, which would lose the items that its jobs have popped. Safe to use from any thread.
/// </summary>
/// <param name="cluster">Returns the topology that this node uses.</param>
internal sealed class LeaveGate(Func<ClusterSnapshot> cluster)
{
    private int _jobs;
    private bool _refusesJobs;

    /// <summary>True if jobs that write are refused. A leave that is cancelled opens the gate at once.</summary>
    public bool IsClosed => Volatile.Read(ref _refusesJobs) && !cluster().StandsIn;

    /// <summary>Counts a job until <see cref="EndJob"/>, or returns the error that refuses it.</summary>
    public Reply.Error? BeginJob()
    {
        Interlocked.Increment(ref _jobs); // before the check, so that either the job sees the gate closed, or CloseIf sees the job
        if (!IsClosed)
        {
            return null;
        }

        EndJob();
        return Errors.Of(ErrorCause.Transient, $"{cluster().Self} is leaving the cluster; nothing was done. Ask another node.");
    }

    /// <summary>Ends a job that <see cref="BeginJob"/> has counted.</summary>
    public void EndJob() => Interlocked.Decrement(ref _jobs);

    /// <summary>
    /// Closes the gate if this node is leaving and has handed everything over, and opens it otherwise. Returns true if it is closed and
    /// nothing is under way.
    /// </summary>
    public bool CloseIf(bool isEmptied)
    {
        Interlocked.Exchange(ref _refusesJobs, isEmptied);
        return isEmptied && Volatile.Read(ref _jobs) == 0;
    }
}
