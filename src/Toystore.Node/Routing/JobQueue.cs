using System.Diagnostics;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>The jobs that a node has to send, and the order in which they may go. Safe to call from any thread.</summary>
/// <remarks>
/// <para>
/// The jobs of a client that must keep their order form a <em>chain</em>: all of them under <c>order all</c>, and otherwise those of one
/// slot, or those for the hub. Only the first job of a chain waits for its slots (<see cref="SlotLines"/>). It then waits for a batch of
/// its <see cref="Route"/>, and takes as much of its chain along as fits. So a chain and a slot are each in one batch at a time, and a job
/// that is sent again is still ahead of its client's later ones.
/// </para>
/// <para>A job is looked at only when the job or the slot that it waits for is done. No batch goes through all waiting jobs.</para>
/// </remarks>
/// <param name="timeout">How long a job may wait while nothing ahead of it succeeds.</param>
/// <param name="time">The node's clock.</param>
/// <param name="beginSending">Called when a route gets jobs, to <see cref="Take"/> them until <see cref="TryEndSending"/>.</param>
internal sealed partial class JobQueue(TimeSpan timeout, TimeProvider time, Action<Route> beginSending)
{
    private readonly Lock _lock = new(); // guards the fields of all parts, and the jobs
    private readonly SlotLines _lines = new();
    private readonly Dictionary<(ClientState Client, int Chain), PendingJob> _lastOfChain = [];
    private readonly Dictionary<Route, ReadyJobs> _ready = []; // a few for each set of owners that the cluster has had
    private readonly Dictionary<Key, Pause> _pausedKeys = [];
    private Effects _effects;
    private long _arrived;

    /// <summary>The number of times that a job was considered for a batch.</summary>
    public long Visits { get; private set; }

    /// <summary>The place to note the times of slow jobs; null for none.</summary>
    public RecentWaits? Waits { get; init; }

    /// <summary>Adds a job behind the others of its chain, and returns its reply.</summary>
    public ValueTask<Reply> RunAsync(PendingJob job)
    {
        var single = new SingleJob();
        job.Receiver = single;
        Add(job);
        return single.Result;
    }

    /// <summary>Adds a job that has a receiver behind the others of its chain.</summary>
    public void Add(PendingJob job)
    {
        job.WaitsSince = time.GetTimestamp();
        job.ArrivedAt = job.WaitsSince;
        using var change = BeginChange();
        job.Number = _arrived++;
        PendingJob? earlier = null;
        if (job.Job.Client is { } client)
        {
            ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_lastOfChain, (client, job.Chain), out _);
            earlier = last;
            last = job;
            client.Jobs++;
        }

        if (earlier is null)
        {
            Resume(job);
        }
        else
        {
            earlier.Next = job;
        }
    }

    /// <summary>Returns true if a route has no job that is ready. Its next one then begins the sending anew.</summary>
    public bool TryEndSending(Route route)
    {
        lock (_lock)
        {
            var ready = _ready[route];
            ready.IsSending = ready.Count > 0;
            return !ready.IsSending;
        }
    }

    // Goes on with a chain, from its first job that has no reply.
    private void Resume(PendingJob job)
    {
        while (job is { Stage: JobStage.Ended, Next: { } next })
        {
            next.ExcuseUntil(job.WaitsSince);
            job.Next = null;
            job = next;
        }

        if (job.Stage == JobStage.Ended)
        {
            if (job.Job.Client is { } client)
            {
                _lastOfChain.Remove((client, job.Chain));
            }
        }
        else if (job.Steps is not null)
        {
            (_effects.InSteps ??= []).Add(job);
        }
        else
        {
            _lines.Enter(job);
            WakeIfFirst(job);
            WatchIfWide(job);
        }
    }

    private void WakeIfFirst(PendingJob? job)
    {
        if (job is { Stage: JobStage.InLine } && _lines.IsFirst(job, batch: null))
        {
            job.Stage = JobStage.Ready;
            AddReady(RouteOfChain(job), job, time.GetTimestamp());
        }
    }

    private void AddReady(Route route, PendingJob job, long since)
    {
        var ready = CollectionsMarshal.GetValueRefOrAddDefault(_ready, route, out _) ??= new ReadyJobs();
        ready.Enqueue((job, since));
        if (!ready.IsSending)
        {
            ready.IsSending = true;
            (_effects.Routes ??= new(1)).Add(route);
        }
    }

    private void End(PendingJob job, Reply? reply, Exception? problem = null)
    {
        Invariant.Require(job.Stage == JobStage.Outside, "a job ends once, and after it has left its lines");
        if (Waits is not null)
        {
            JobTimes.Note(job, Waits);
        }

        job.Stage = JobStage.Ended;
        job.Job.Client?.Jobs -= 1;
        (_effects.Ended ??= new(1)).Add((job, reply, problem));
    }

    private async Unawaited RunStepsAsync(PendingJob job)
    {
        Reply? reply = null;
        Exception? problem = null;
        try
        {
            await Task.Yield(); // a long chain of steps that end at once must not overflow the stack
            Activity.Current = job.Span;
            reply = await job.Steps!();
        }
        catch (Exception thrown)
        {
            problem = thrown;
        }

        using var change = BeginChange();
        job.ExcuseUntil(time.GetTimestamp());
        End(job, reply, problem);
        Resume(job);
    }

    private Change BeginChange()
    {
        _lock.Enter();
        return new Change(this);
    }

    private void EndChange()
    {
        var effects = _effects;
        _effects = default;
        _lock.Exit();
        foreach (var (job, reply, problem) in CollectionsMarshal.AsSpan(effects.Ended))
        {
            job.Receiver.End(job.NumberInList, reply, problem);
        }

        IJobReceiver? woken = null;
        foreach (var (job, _, _) in CollectionsMarshal.AsSpan(effects.Ended))
        {
            if (job.Receiver != woken)
            {
                woken = job.Receiver;
                woken.Wake();
            }
        }

        foreach (var job in CollectionsMarshal.AsSpan(effects.InSteps))
        {
            _ = RunStepsAsync(job);
        }

        if (effects.Pause is { } pause)
        {
            _ = ResumeAfterAsync(pause);
        }

        if (effects.BeginsWatch)
        {
            _ = WatchAsync();
        }

        effects.Routes?.ForEach(beginSending);
    }

    // Holds the lock, and carries out the effects once it is released: they run the code of callers.
    private readonly struct Change(JobQueue queue) : IDisposable
    {
        public void Dispose() => queue.EndChange();
    }

    private struct Effects
    {
        public List<(PendingJob Job, Reply? Reply, Exception? Problem)>? Ended;
        public List<PendingJob>? InSteps;
        public List<Route>? Routes;
        public Pause? Pause;
        public bool BeginsWatch;
    }

    // The jobs that have become ready for one route, each with the timestamp of that. Some may have joined another batch since.
    private sealed class ReadyJobs : Queue<(PendingJob Job, long Since)>
    {
        public bool IsSending { get; set; }
    }
}
