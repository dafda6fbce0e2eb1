using Toystore.Commands;
using Toystore.Node.Jobs;

namespace Toystore.Node.Routing;

/// <summary>
/// Finishes a job that its leader has not run, for example as a fallback. The job keeps its place among those of its client meanwhile.
/// </summary>
internal interface IFollowUp
{
    /// <summary>True if a reply does not end its job. It is called under a lock, so it must only look at its arguments.</summary>
    bool Follows(Job job, Reply reply);

    /// <summary>Finishes the job. Jobs that this starts must have no <see cref="Job.Client"/>, or they would wait for it.</summary>
    ValueTask<Reply> RunAsync(Job job, Reply reply);
}
