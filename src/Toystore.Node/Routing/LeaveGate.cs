using Toystore.Commands;
using Toystore.Node.Cluster;

namespace Toystore.Node.Routing;

/// <summary>
/// Keeps a leaving node in its cluster until its clients' jobs that write have ended (docs/protocols/moves.md, rule 26). Members cut off a
/// node that has left, which would lose the items that its jobs have popped. A <em>series</em> is a command of several jobs: no job is
/// refused while one is under way. Safe to use from any thread.
/// </summary>
/// <param name="cluster">Returns the topology that this node uses.</param>
internal sealed class LeaveGate(Func<ClusterSnapshot> cluster)
{
    private readonly Lock _lock = new(); // guards _series, _refusesSeries, and changes of _refusesJobs
    private int _series;
    private bool _refusesSeries;
    private int _jobs;
    private bool _refusesJobs;

    /// <summary>True if jobs that write are refused.</summary>
    public bool IsClosed => RefusalIf(Volatile.Read(ref _refusesJobs)) is not null;

    /// <summary>Counts a job until <see cref="EndJob"/>, or returns the error that refuses it.</summary>
    public Reply.Error? BeginJob()
    {
        Interlocked.Increment(ref _jobs); // before the check, so that either the job sees the gate closed, or CloseIf sees the job
        if (RefusalIf(Volatile.Read(ref _refusesJobs)) is not { } refusal)
        {
            return null;
        }

        EndJob();
        return refusal;
    }

    /// <summary>Ends a job that <see cref="BeginJob"/> has counted.</summary>
    public void EndJob() => Interlocked.Decrement(ref _jobs);

    /// <summary>Runs a series, or returns the error that refuses it.</summary>
    public async ValueTask<Reply> RunSeriesAsync(Func<ValueTask<Reply>> series)
    {
        lock (_lock)
        {
            if (RefusalIf(_refusesSeries) is { } refusal)
            {
                return refusal;
            }

            _series++;
        }

        try
        {
            return await series();
        }
        finally
        {
            lock (_lock)
            {
                _series--;
            }
        }
    }

    /// <summary>
    /// Closes the gate if this node is leaving and has handed everything over, and opens it otherwise. Returns true if it is closed and
    /// nothing is under way.
    /// </summary>
    public bool CloseIf(bool isEmptied)
    {
        lock (_lock)
        {
            _refusesSeries = isEmptied;
            Interlocked.Exchange(ref _refusesJobs, isEmptied && _series == 0);
            return _refusesJobs && Volatile.Read(ref _jobs) == 0;
        }
    }

    // A leave that is cancelled opens the gate at once.
    private Reply.Error? RefusalIf(bool isClosed) =>
        isClosed && cluster() is { StandsIn: false } now
            ? Errors.Of(ErrorCause.Transient, $"{now.Self} is leaving the cluster; nothing was done. Ask another node.")
            : null;
}
