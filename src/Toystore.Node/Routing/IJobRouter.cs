using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;

namespace Toystore.Node.Routing;

/// <summary>Brings jobs to their leader: the one of their slot, or that of the cluster's log. Safe to call from any thread.</summary>
internal interface IJobRouter
{
    /// <summary>Runs a job after its client's earlier ones.</summary>
    ValueTask<Reply> RunAsync(Slot? slot, Job job, IFollowUp? followUp = null);

    /// <summary>Runs a job that names keys as <see cref="RunAsync"/> does, and gives its reply to a list.</summary>
    void Run(Job job, IFollowUp followUp, JobList list, int number);

    /// <summary>Runs the steps of a job in its place. The steps must have no <see cref="Job.Client"/>.</summary>
    ValueTask<Reply> RunInStepsAsync(Job job, Func<ValueTask<Reply>> steps);

    /// <summary>Runs a job beside all others, because its reply may be held back.</summary>
    ValueTask<Reply> RunBesideAsync(Slot slot, Job job);

    /// <summary>True if the leader of a slot is silent, and not yet known to be down.</summary>
    bool HasSilentLeader(Slot slot);
}
