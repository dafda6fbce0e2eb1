using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>Runs commands and transactions for this node's clients, wherever their keys are.</summary>
/// <remarks>
/// This class admits and measures each job, and <see cref="Pipeline"/> brings it to the leader. <see cref="Router"/> routes no job: it
/// counts the requests under way, and serves local keys.
/// </remarks>
internal sealed partial class CommandRouter(
    CurrentCluster current,
    NodeCounters counters,
    NodeRandom random,
    RequestObserver observer,
    ServingState serving,
    NodeLimits limits,
    TimeProvider time,
    Router router,
    Pipeline jobs
) : ICommandRunner
{
    /// <summary>The gate that a leaving node closes to jobs that write.</summary>
    public LeaveGate Leaving { get; } = new(() => current.Now);

    /// <summary>The observer of this node's requests.</summary>
    public RequestObserver Observer => observer;

    /// <inheritdoc/>
    /// <remarks>This is for the node's own work, which is no client's request, and whose reads are never stale.</remarks>
    public ValueTask<Reply> RunAsync(Words request)
    {
        var command = Job.CommandOf(request);
        return command.Takes(request.Count)
            ? RunAsync(new Job([request.Kept()]) { RefusesStale = true }, isRequest: false)
            : new(Errors.Arity(command.Name));
    }

    /// <summary>Runs a job. The jobs of one client run in the order of these calls.</summary>
    /// <param name="job">The job.</param>
    /// <param name="marksStale">True to get an answer without a quorum wrapped in <see cref="Reply.Stale"/>.</param>
    /// <param name="name">The name of the request in metrics and spans; null for that of the job's command.</param>
    /// <param name="isRequest">False for a job that does not count as a client's request, such as one that is run again.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> RunAsync(Job job, bool marksStale = false, string? name = null, bool isRequest = true)
    {
        if (Admit(job, isRequest ? Begin(job, name) : default, out var admitted) is { } refusal)
        {
            return refusal;
        }

        Reply reply;
        try
        {
            reply = await RouteAsync(job);
        }
        catch (CommandException wrong)
        {
            reply = wrong.Reply;
        }
        catch (Exception mistake)
        {
            admitted.End(reply: null, mistake);
            throw;
        }

        var unmarked = admitted.End(reply, problem: null)!; // without the Reply.Stale wrapper
        return marksStale ? reply : unmarked;
    }

    /// <summary>Runs a job as <see cref="RunAsync(Job, bool, string?, bool)"/> does, and gives its reply to a list.</summary>
    public void Run(Job job, JobList list, int number)
    {
        if (Spans.AreWanted || LocalPrefixOf(job) is not null)
        {
            _ = list.FollowAsync(number, RunAsync(job));
        }
        else if (Admit(job, Begin(job, name: null), out var admitted) is { } refusal)
        {
            _ = list.FollowAsync(number, new(refusal));
        }
        else
        {
            list.Begin(number, admitted);
            jobs.Run(job, list, number);
        }
    }

    /// <summary>Ends a job that was admitted, and returns its reply without the marker of a stale one.</summary>
    public Reply? End(in AdmittedJob job, Reply? reply, Exception? problem)
    {
        if (reply is null)
        {
            job.Request.End(problem!);
        }
        else
        {
            reply = job.Request.End(Unmarked(reply));
        }

        if (job.Writes)
        {
            Leaving.EndJob();
        }

        router.Leave(job.IsLocal);
        return reply;
    }

    /// <summary>Reads one key for a backup or a metric. It does not count as a client's request.</summary>
    public ValueTask<Reply> ReadUncountedAsync(Words request)
    {
        var job = new Job([request.Kept()]) { RefusesStale = true };
        return Problem() is { } problem ? new(problem) : jobs.RunAsync(job);
    }

    /// <summary>
    /// True if a write of this key has the same effect as a job and as a request through any owner. That is false for merging counters:
    /// only a request through any owner can add to one on the minority side of a partition.
    /// </summary>
    public bool WritesAlike(Key key) => current.Now.Topology.Policies.For(key) != ConflictPolicy.Counters;

    // Counts a job as under way, or returns the error that refuses it.
    private Reply? Admit(Job job, RequestObserver.Request request, out AdmittedJob admitted)
    {
        admitted = new AdmittedJob(this, request, AreAllLocal(job.Keys), job.IsWrite);
        if (Problem() is { } problem)
        {
            return request.End(problem);
        }

        if (!router.TryEnter(admitted.IsLocal))
        {
            return request.End(Errors.Overloaded);
        }

        if (admitted.Writes && Leaving.BeginJob() is { } refusal)
        {
            router.Leave(admitted.IsLocal);
            return request.End(refusal);
        }

        return null;
    }

    private string? LocalPrefixOf(Job job) => current.Now.Topology.Regions.LocalPrefixAmong(job.Keys);

    /// <summary>Gives a job that was admitted to the leader, or runs it here if it has local keys.</summary>
    public ValueTask<Reply> RouteAsync(Job job) =>
        LocalPrefixOf(job) is { } prefix ? RouteWithLocalKeysAsync(job, prefix) : jobs.RunAsync(job);

    // Returns an error while this node doubts that it may serve, and so refuses all jobs; null otherwise.
    private Reply.Error? Problem() => serving.Doubt is { } doubt ? Errors.Of(ErrorCause.Transient, doubt) : null;

    private RequestObserver.Request Begin(Job job, string? name)
    {
        if (!Observer.HasListeners)
        {
            return Observer.Begin(new Operation(Name: null, job.IsWrite));
        }

        name ??= job.IsTransaction ? "exec" : Job.CommandOf(job.Commands[0]).Name;
        return Observer.Begin(new Operation(name, job.IsWrite), job.Keys.IsEmpty ? default(Key?) : job.Keys[0]);
    }

    // Counts a stale reply, and returns it without its marker.
    private Reply Unmarked(Reply reply)
    {
        if (reply is not Reply.Stale(var answer))
        {
            return reply;
        }

        counters.CountStaleRead();
        return answer;
    }
}

/// <summary>A job that a <see cref="CommandRouter"/> counts as under way, until it has ended.</summary>
internal readonly record struct AdmittedJob(CommandRouter Router, RequestObserver.Request Request, bool IsLocal, bool Writes)
{
    /// <inheritdoc cref="CommandRouter.End"/>
    public Reply? End(Reply? reply, Exception? problem) => Router.End(this, reply, problem);
}
