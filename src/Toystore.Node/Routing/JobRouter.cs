using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Rounds;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>
/// Brings jobs to the node that <see cref="Leadership"/> chooses for their slot. A client's jobs for one slot keep their order, since only
/// one batch of the slot is under way at a time. The callers bound the number of jobs. Safe to call from any thread.
/// </summary>
internal sealed partial class JobRouter(CoordinationParts parts, Leader leader)
{
    private const int SparesMax = 1024;
    private const int OfHub = -1;

    private readonly Lock _lock = new(); // guards both fields below, and the jobs that have arrived in each queue
    private readonly Dictionary<int, SlotQueue> _busy = []; // by the index of the slot
    private readonly Stack<SlotQueue> _spares = [];

    /// <summary>Runs a job after those that its client has given before for its slot. Without a slot, the hub runs it.</summary>
    public ValueTask<Reply> RunAsync(Slot? slot, Job job)
    {
        // Step 2 of an INCR (ARCHITECTURE.md): the job joins the queue of its slot.
        var pending = Pending(job);
        SlotQueue queue;
        bool isBusy;
        lock (_lock)
        {
            ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_busy, slot?.Index ?? OfHub, out isBusy);
            queue = entry ??= _spares.TryPop(out var spare) ? spare : new SlotQueue();
            queue.Arrived.Add(pending);
        }

        if (!isBusy)
        {
            _ = SendAllAsync(slot, queue);
        }

        return pending.Result;
    }

    /// <summary>Runs a job, and then its follow-up if the reply calls for that.</summary>
    public async ValueTask<Reply> RunAsync(Slot? slot, Job job, IFollowUp followUp)
    {
        var reply = await RunAsync(slot, job);
        return followUp.Follows(job, reply) ? await followUp.RunAsync(job, reply) : reply;
    }

    /// <summary>Runs the steps of a job that no single leader can run. The steps must have no <see cref="Job.Client"/>.</summary>
    public ValueTask<Reply> RunInStepsAsync(Job job, Func<ValueTask<Reply>> steps) => steps();

    /// <summary>Runs a job beside all others, because its reply may be held back.</summary>
    public ValueTask<Reply> RunBesideAsync(Slot slot, Job job)
    {
        var pending = Pending(job);
        _ = SendAllAsync(slot, new SlotQueue { Arrived = { pending } }, isPoll: true);
        return pending.Result;
    }

    /// <summary>True if the leader of a slot is silent, and not yet known to be down.</summary>
    public bool HasSilentLeader(Slot slot)
    {
        var cluster = parts.Cluster.Now;
        var choice = Leadership.Choose(cluster, slot, OperationKind.Atomic, node =>
            node != cluster.Self && parts.Peers.Health(node).State == PeerState.Refusing ? CandidateState.Down : parts.Leaders.StateOf(node)
        );
        return choice.Node is { } leader && parts.Leaders.StateOf(leader) == CandidateState.Silent;
    }

    private static OperationKind KindOf(Job job) => job.IsAtomic ? OperationKind.Atomic : OperationKind.Merging;

    // Returns the first jobs, as far as they are of one kind.
    private static Job[] FirstOfOneKind(Job[] jobs) => [.. jobs.TakeWhile(job => KindOf(job) == KindOf(jobs[0]))];

    // A job is a read and then a write.
    private SlotQueue.PendingJob Pending(Job job) =>
        new(job, 2 * parts.Limits.Timeout, Deadline.After(2 * parts.Limits.Timeout, parts.Time));

    private async Unawaited SendAllAsync(Slot? slot, SlotQueue queue, bool isPoll = false)
    {
        await SocketLoop.EndOfRound; // the slot's other jobs that have arrived with this one join meanwhile
        queue.Begin(isOfHub: slot is null);
        while (TakeArrived(slot?.Index ?? OfHub, queue))
        {
            // If no place is granted, the wait is not excused, and the jobs that have waited are late.
            var place = isPoll ? default : await parts.Window.EnterAsync(WorkWindow.LaneOf(parts.Cluster.Now, slot));
            if (place.GrantedAt > place.AskedAt)
            {
                TakeArrived(slot?.Index ?? OfHub, queue);
                queue.Excuse(place.GrantedAt - place.AskedAt);
            }

            if (queue.NextBatch(parts.Time) is not { Length: > 0 } jobs)
            {
                parts.Window.Leave(place, hasSucceeded: false);
                await queue.PauseAsync(parts.Time);
                continue;
            }

            try
            {
                Activity.Current = queue.Span;
                var sending = SendBatchAsync(slot, queue, jobs, place, isPoll);
                if (slot is null)
                {
                    await queue.AnswerUnlessSlowAsync(sending.AsTask(), parts.Time, parts.Wheel);
                }
                else
                {
                    queue.Answer(await sending, parts.Time);
                }
            }
            catch (Exception problem)
            {
                queue.Fail(problem); // it costs this batch, and not the slot
            }
        }
    }

    // Sends the queue's last batch, and tells the queue and the window how it went.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<Reply>> SendBatchAsync(
        Slot? slot,
        SlotQueue queue,
        Job[] jobs,
        WorkWindow.Place place,
        bool isPoll
    )
    {
        var began = parts.Time.GetTimestamp();
        var timeout = queue.IsLarge ? LargeChange.Timeout : parts.Limits.Timeout + parts.Limits.TimeoutOf(8 * queue.Bytes);
        var deadline = Deadline.After(timeout, parts.Time);
        var hasSucceeded = false;
        try
        {
            var replies = await SendAsync(slot, jobs, deadline, isPoll);
            var now = parts.Time.GetTimestamp();
            var hasFailed = replies is [] or [Reply.Error { Cause: not (null or ErrorCause.WrongType) }, ..];
            hasSucceeded = !hasFailed && now < deadline.Timestamp;
            if (hasSucceeded)
            {
                queue.Excuse(now - began);
                queue.Resize(jobs.Length, parts.Time.GetElapsedTime(began, now) / timeout);
            }

            return replies;
        }
        finally
        {
            parts.Window.Leave(place, hasSucceeded);
        }
    }

    // Returns false if no job is left: the slot is idle then.
    private bool TakeArrived(int slot, SlotQueue queue)
    {
        lock (_lock)
        {
            queue.Waiting.AddRange(queue.Arrived);
            queue.Arrived.Clear();
            if (queue.Waiting.Count > 0)
            {
                return true;
            }

            if (_busy.GetValueOrDefault(slot) == queue && _busy.Remove(slot) && _spares.Count < SparesMax)
            {
                _spares.Push(queue);
            }

            return false;
        }
    }

    // Asks one node after the other, until one takes the jobs. Returns the replies of the first jobs; the others have not run. `asked`: the
    // receipt that the job asks for.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<Reply>> SendAsync(Slot? only, Job[] jobs, Deadline deadline, bool isPoll, Receipt? asked = null)
    {
        var (cluster, slot) = (parts.Cluster.Now, only ?? default);
        var search = new LeaderSearch(parts, cluster, only, KindOf(jobs[0]), deadline);
        while (search.Choice is { Node: { } node } choice)
        {
            var batch = BatchOf(jobs, choice, asked ?? (node != cluster.Self && search.MayGiveUp ? NewReceipt(only, jobs, choice) : null));
            var attempt =
                node != cluster.Self ? await CallAsync(cluster, slot, choice, batch, deadline, search.MayGiveUp && !isPoll)
                : leader.RefusalOf(slot, batch) is { } refused ? Attempt.NotRun(refused)
                : Attempt.Of(await leader.RunAsync(slot, batch, cluster.Topology.SinceOf(slot), deadline));
            if (attempt.Instead is not { } reply)
            {
                return attempt.Replies;
            }

            if (!search.GoesOnAfter(reply))
            {
                search.SkipUnanswered(ProblemOf(node, reply));
            }
        }

        return [.. Enumerable.Repeat(Errors.Of(search.Refusal), FirstOfOneKind(jobs).Length)];
    }

    private static string ProblemOf(NodeId node, PeerReply reply) =>
        $"{node} was asked to run it: {(reply as PeerReply.Lost)?.Detail ?? (reply as PeerReply.Failed)?.Detail}";

    // Other nodes are told for a whole batch whether it accepts stale answers, so one job that refuses them decides for all.
    private JobBatch BatchOf(Job[] jobs, LeaderChoice choice, Receipt? receipt) =>
        new(choice.IsFallback ? FirstOfOneKind(jobs) : jobs, choice.IsFallback)
        {
            Role = choice.Role,
            Receipt = receipt,
            IsLastResort = choice.IsLastResort,
            AcceptsStale = parts.Limits.StaleReads && !Array.Exists(jobs, static job => job.RefusesStale),
        };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> CallAsync(
        ClusterSnapshot cluster,
        Slot slot,
        LeaderChoice choice,
        JobBatch batch,
        Deadline deadline,
        bool givesUp
    )
    {
        var node = choice.Node!.Value;
        batch = PrepareFootprints(batch, node);
        var request = new PeerRequest.RunJobs(slot, JobCodec.Encode(batch)) { AcceptsStale = batch.AcceptsStale };
        var epoch = cluster.EpochOf(slot, ClusterLevel.OfCollections);

        // The receipt of a change in several write sets has no replies, and a new leader could cut that change short.
        var canBeRepeated = CanBeRepeated(batch) && !(batch.Receipt is not null && LargeChange.HasTime(deadline, parts.Time));
        var reply = await parts.Leaders.CallAsync(choice, epoch, request, deadline, givesUp, canBeRepeated);
        switch (reply)
        {
            case PeerReply.Ran(var bytes)
                when Footprint.Extract(batch.Jobs, JobCodec.DecodeReplies(bytes)) is { } replies && replies.Length <= batch.Jobs.Length:
                return batch is { IsWrite: true, Receipt: { } receipt } && replies is [Reply.Needs([var key])] && key == receipt.Key
                    ? await CallAsync(cluster, slot, choice, batch with { Receipt = null }, deadline, givesUp) // this clock is far behind
                    : Attempt.Answered(replies);
            case PeerReply.StaleEpoch(var theirs) when Newer.Of(cluster, node, theirs) is { IsThere: true } newer:
                return await parts.LearnAsync(newer, deadline) is null ? Attempt.NotRun(reply) : Attempt.Answered([]);
            case PeerReply.Redirected or PeerReply.StaleEpoch or PeerReply.Refused or PeerReply.Overloaded or PeerReply.Unreachable:
                return Attempt.NotRun(reply);
            default:
                return batch.IsWrite ? Attempt.Answered(await RepliesOfLostAsync(batch, ProblemOf(node, reply))) : Attempt.NotRun(reply);
        }
    }

    // Clears the footprints of earlier attempts. A node of an earlier release is asked for none, so they stay unknown.
    private JobBatch PrepareFootprints(JobBatch batch, NodeId node)
    {
        Array.ForEach(batch.Jobs, static job => job.Footprint?.Clear());
        return Footprint.AreWanted(batch.Jobs) && parts.Peers.Health(node).Version < FrameFormat.VersionOfFootprints
            ? batch with
            {
                Jobs = Array.ConvertAll(batch.Jobs, static job => job with { Footprint = null }),
            }
            : batch;
    }

    // The answer of one node: the replies of the first jobs, or the reply that came instead, in which case nothing was changed.
    private readonly record struct Attempt(IReadOnlyList<Reply> Replies, PeerReply? Instead)
    {
        public static Attempt Answered(IReadOnlyList<Reply> replies) => new(replies, null);

        public static Attempt NotRun(PeerReply reply) => new([], reply);

        public static Attempt Of(JobResult result) =>
            result.Redirect is { } to ? NotRun(new PeerReply.Redirected(to)) : Answered(result.Replies);
    }
}
