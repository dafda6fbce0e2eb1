using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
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
/// Brings jobs to the node that <see cref="Leadership"/> chooses for their slot, in the batches that <see cref="JobQueue"/> makes of them.
/// The callers bound the number of jobs. Safe to call from any thread.
/// </summary>
/// <remarks>
/// The queue decides which jobs may go, and this class sends them. Once a route has jobs that are ready, the queue has
/// <see cref="SendAllAsync"/> take its batches. <see cref="SendAsync"/> finds the leader of each, and the queue gets the replies. A job
/// without a reply, or with a <see cref="Reply.Skipped"/>, lines up again.
/// </remarks>
internal sealed partial class JobRouter
{
    private readonly CoordinationParts _parts;
    private readonly Leader _leader;
    private readonly ILogger _log;
    private readonly JobQueue _queue;
    private readonly SynchronizationContext? _home = SynchronizationContext.Current;

    public JobRouter(CoordinationParts parts, Leader leader, ILogger log)
    {
        _parts = parts;
        _leader = leader;
        _log = log;
        var patience = 2 * parts.Limits.Timeout; // a job is a read and then a write
        _queue = new JobQueue(patience, parts.Time, BeginSending) { Waits = parts.Waits };
    }

    /// <summary>Runs a job after the earlier ones of its client's chain. Without a slot, the hub runs it.</summary>
    public ValueTask<Reply> RunAsync(Slot? slot, Job job, IFollowUp? followUp = null)
    {
        if (followUp is not null && job is { Keys.IsEmpty: true, Client: not { OrdersAllSlots: true } })
        {
            return RunKeylessAsync(slot, job, followUp);
        }

        return _queue.RunAsync(new PendingJob(job, slot, RouteOf(job, slot)) { FollowUp = followUp });
    }

    /// <summary>Runs a job that names keys as <see cref="RunAsync"/> does, and gives its reply to a list.</summary>
    public void Run(Job job, IFollowUp followUp, JobList list, int number) =>
        // Step 2 of an INCR (ARCHITECTURE.md): the job waits for its slot, and then for a batch to its leader.
        _queue.Add(
            new PendingJob(job, job.OnlySlot, RouteOf(job, job.OnlySlot))
            {
                FollowUp = followUp,
                Receiver = list,
                NumberInList = number,
            }
        );

    /// <summary>Runs the steps of a job that no single leader can run. The steps must have no <see cref="Job.Client"/>.</summary>
    /// <remarks>Unless the client has one chain for all slots, its <see cref="ConnectionRuns"/> orders a job across slots.</remarks>
    public ValueTask<Reply> RunInStepsAsync(Job job, Func<ValueTask<Reply>> steps) =>
        job is { Client.OrdersAllSlots: true } or { Client: not null, OnlySlot: not null }
            ? _queue.RunAsync(new PendingJob(job, job.OnlySlot, new Route(RouteKind.OneSlot)) { Steps = steps })
            : steps();

    /// <summary>Runs a job beside all others, because its reply may be held back.</summary>
    public ValueTask<Reply> RunBesideAsync(Slot slot, Job job) => _queue.RunAsync(new PendingJob(job, slot, new Route(RouteKind.Poll)));

    /// <summary>True if the leader of a slot is silent, and not yet known to be down.</summary>
    public bool HasSilentLeader(Slot slot)
    {
        var cluster = _parts.Cluster.Now;
        var choice = Leadership.Choose(cluster, slot, OperationKind.Atomic, node =>
            node != cluster.Self && _parts.Peers.Health(node).State == PeerState.Refusing
                ? CandidateState.Down
                : _parts.Leaders.StateOf(node)
        );
        return choice.Node is { } leader && _parts.Leaders.StateOf(leader) == CandidateState.Silent;
    }

    private Route RouteOf(Job job, Slot? slot) => Route.Of(job, slot, _parts.Cluster.Now, _parts.Leaders);

    private OperationKind KindOf(Job job) => job.MayFallBack(_parts.Cluster.Now) ? OperationKind.Merging : OperationKind.Atomic;

    // Returns the first jobs, as far as they are of one kind.
    private Job[] FirstOfOneKind(Job[] jobs) => [jobs[0], .. jobs.Skip(1).TakeWhile(job => KindOf(job) == KindOf(jobs[0]))];

    // True unless the first job that the leader has got to was refused.
    private static bool ShowSuccess(IReadOnlyList<Reply> replies)
    {
        for (var index = 0; index < replies.Count; index++)
        {
            if (replies[index] is not Reply.Skipped)
            {
                return replies[index] is not Reply.Error { Cause: not (null or ErrorCause.WrongType) };
            }
        }

        return false;
    }

    // A script that names no key has no place in the order of any slot, so the client's next ones need not wait for its follow-up.
    private async ValueTask<Reply> RunKeylessAsync(Slot? slot, Job job, IFollowUp followUp)
    {
        var reply = await RunAsync(slot, job);
        return followUp.Follows(job, reply) ? await followUp.RunAsync(job, reply) : reply;
    }

    // All callers share a route, so its loop must not run in the context of the first one, which may be blocked.
    private void BeginSending(Route route)
    {
        var caller = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(caller is null or SocketLoop ? caller : _home);
        _ = SendAllAsync(route);
        SynchronizationContext.SetSynchronizationContext(caller);
    }

    private async Unawaited SendAllAsync(Route route)
    {
        // The jobs that have arrived together with the first one join it meanwhile.
        if (SocketLoop.IsInRound)
        {
            await SocketLoop.EndOfRound;
        }
        else if (SocketLoop.IsAtWork)
        {
            await SocketLoop.Last;
        }
        else if (IsWorthGathering(route, _parts.Cluster.Now))
        {
            await Task.Yield();
        }

        // Step 2 of an INCR goes on: the jobs that are ready for this route become batches.
        do
        {
            // A turn in the window is for several places, whether one batch takes them or many.
            var turn = route.Kind == RouteKind.Poll ? default : await _parts.Window.EnterAsync(route.Lane);
            var places = _parts.Window.PlacesForTurn;
            while (places > 0 && _queue.Take(route, places, turn.Lane?.SucceededAt ?? long.MinValue) is { } batch)
            {
                places -= batch.Places;
                _ = SendBatchAsync(batch, _parts.Window.Add(turn, batch.Places));
            }

            _parts.Window.Leave(turn, hasSucceeded: false);
        } while (!_queue.TryEndSending(route));
    }

    // Outside a socket loop, waiting for more jobs costs a change of threads. An idle node sends a job for another node at once.
    private bool IsWorthGathering(Route route, ClusterSnapshot cluster) =>
        route.Kind is RouteKind.SameOwners or RouteKind.Hub && (!_parts.Window.IsIdle || route.Leader == cluster.Self);

    // Sends a batch, and tells the window and the queue how it went.
    private async Unawaited SendBatchAsync(OutgoingBatch batch, WorkWindow.Place place)
    {
        var began = _parts.Time.GetTimestamp();
        var timeout = batch.IsLarge ? LargeChange.Timeout : _parts.Limits.Timeout + _parts.Limits.TimeoutOf(8 * batch.Bytes);
        foreach (var job in batch.Jobs)
        {
            job.Times = job.Times?.AtAttempt(_parts.Time);
        }

        IReadOnlyList<Reply> replies;
        try
        {
            Activity.Current = batch.Jobs.Find(static job => job.Span is not null)?.Span;
            replies = await SendAsync(Sending.Of(batch) with { Pending = batch.Jobs }, Deadline.After(timeout, _parts.Time));
        }
        catch (Exception problem)
        {
            _parts.Window.Leave(place, hasSucceeded: false);
            _queue.Fail(batch, problem);
            return;
        }

        var shareOfTime = _parts.Time.GetElapsedTime(began) / timeout;
        var hasSucceeded = shareOfTime < 1 && ShowSuccess(replies);
        _parts.Window.Leave(place, hasSucceeded);
        _queue.Answer(batch, replies, shareOfTime, hasSucceeded);
    }

    // Asks one node after the other, until one takes the jobs. Returns the replies of the first jobs; the others have not run.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<Reply>> SendAsync(Sending sending, Deadline deadline)
    {
        // Step 2 of an INCR ends: the batch goes to Leader.RunAsync, here or through the PeerService of another node.
        var cluster = _parts.Cluster.Now;
        var jobs = sending.Jobs;
        var slot = sending.IsForHub ? default : sending.Slot;
        var search = new LeaderSearch(_parts, cluster, sending.IsForHub ? null : slot, KindOf(jobs[0]), deadline);
        while (search.Choice is { Node: { } node } choice && !(sending.Separable > 0 && (choice.IsFallback || choice.IsLastResort)))
        {
            var receipt = sending.Asked
                ?? (MayLoseOutcome(cluster, node, sending) && search.MayGiveUp ? NewReceipt(jobs, sending.Slot, choice) : null);
            var batch = BatchOf(jobs, choice, receipt, sending.IsShared);
            var attempt =
                node == cluster.Self
                    ? await RunHereAsync(cluster, slot, batch, deadline)
                    : await CallAsync(search, slot, batch, deadline, sending.IsPoll);
            if (attempt.Times is { } times && sending.Pending is { } pending)
            {
                JobTimes.Add(pending, times, _parts.Time.GetTimestamp());
            }

            if (attempt.IsTaken)
            {
                NoteLeader(sending, choice, attempt.Replies);
                var isLeaderChanging = !sending.IsShared && jobs[0].IsOrdered && attempt.Replies is [.., Reply.Skipped];
                return isLeaderChanging ? await SendRestAgainAsync(jobs, [.. attempt.Replies], Refusals.NoLeader) : attempt.Replies;
            }

            var reply = attempt.Refusal;
            _log.BatchNotTaken(node, jobs.Length, slot.Index, reply);
            if (sending is { IsForHub: true, Separable: > 0 } && reply is PeerReply.Redirected({ Role: not LeaderRole.Borrower }))
            {
                break;
            }

            if (!search.GoesOnAfter(reply))
            {
                search.SkipUnanswered(ProblemOf(node, reply));
            }
        }

        return await RepliesWithoutLeaderAsync(sending, search.Refusal);
    }

    // While the leader changes or the owners are slow, the jobs that have not run try again as long as they have time.
    private async Task<Reply[]> SendRestAgainAsync(Job[] jobs, Reply[] replies, WriteOutcome.NotDone obstacle)
    {
        await Task.Delay(BetweenQuestions, _parts.Time);
        var again = new Reply.SendAgain(obstacle.Detail);
        return
        [
            .. replies.Select(reply => reply is Reply.SendAgain { Obstacle: null } ? again : reply),
            .. Enumerable.Repeat(again, jobs.Length - replies.Length),
        ];
    }

    private async Task<Reply[]> RepliesWithoutLeaderAsync(Sending sending, WriteOutcome.NotDone refusal)
    {
        _log.FoundNoLeader(sending.Jobs.Length, sending.Slot.Index, refusal.Detail);
        if (sending.Separable > 0)
        {
            return [.. Enumerable.Repeat(Reply.SendAlone.Instance, sending.Separable)];
        }

        if (refusal == Refusals.NoLeader || refusal == Refusals.SlowOwners)
        {
            return await SendRestAgainAsync(sending.Jobs, replies: [], refusal);
        }

        // The hub may have refused for a slot that the later jobs do not use.
        var refusals = sending.IsForHub ? 1 : FirstOfOneKind(sending.Jobs).Length;
        return [.. Enumerable.Repeat(Errors.Of(refusal), refusals)];
    }

    // Remembers whether the hub leads the slots of a shared batch, since a search does that for only one of them.
    private void NoteLeader(Sending sending, LeaderChoice choice, IReadOnlyList<Reply> replies)
    {
        var hub = choice.Role == LeaderRole.Owner ? default : choice.Node!.Value;
        for (var index = 0; sending.IsShared && index < replies.Count; index++)
        {
            if (replies[index] is not Reply.Skipped)
            {
                _parts.Leaders.NoteHub(sending.Jobs[index].OnlySlot!.Value, hub);
            }
        }
    }

    private static string ProblemOf(NodeId node, PeerReply reply) =>
        $"{node} was asked to run it: {(reply as PeerReply.Lost)?.Detail ?? (reply as PeerReply.Failed)?.Detail}";

    // Other nodes are told for a whole batch whether it accepts stale answers, so one job that refuses them decides for all.
    private JobBatch BatchOf(Job[] jobs, LeaderChoice choice, Receipt? receipt, bool isShared) =>
        new(choice.IsFallback ? FirstOfOneKind(jobs) : jobs, choice.IsFallback)
        {
            IsShared = isShared,
            Role = choice.Role,
            IsInRegion = choice.IsInRegion,
            Receipt = receipt,
            IsLastResort = choice.IsLastResort,
            AcceptsStale = _parts.Limits.StaleReads && !Array.Exists(jobs, static job => job.RefusesStale),
        };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> RunHereAsync(ClusterSnapshot cluster, Slot slot, JobBatch batch, Deadline deadline)
    {
        if (_leader.RefusalOf(slot, batch) is { } refused)
        {
            return Attempt.NotRun(refused);
        }

        var attempt = Attempt.Of(await _leader.RunAsync(slot, batch, cluster.Topology.SinceOf(slot), deadline));
        return attempt.IsTaken && MayLearnMore(batch, attempt.Replies)
            ? Attempt.Answered(await RepliesOfUnknownAsync(batch, cluster.Self, [.. attempt.Replies]))
            : attempt;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> CallAsync(LeaderSearch search, Slot slot, JobBatch batch, Deadline deadline, bool isPoll)
    {
        var node = search.Choice.Node!.Value;
        Array.ForEach(batch.Jobs, static job => job.Footprint?.Clear()); // of earlier attempts
        var digests = _parts.Peers.Health(node).Version >= ScriptDigests.VersionMin ? _leader.Scripts.Choose(node, batch.Jobs) : null;

        // The receipt of a change in several write sets has no replies, and a new leader could cut that change short.
        var canBeRepeated = CanBeRepeated(batch) && !(batch.Receipt is not null && LargeChange.HasTime(deadline, _parts.Time));
        var reply = await search.CallAsync(RequestOf(slot, batch, digests), canBeRepeated, isPoll);
        if (digests is not null && reply is PeerReply.Failed(var detail) && detail == JobCodec.Unreadable.Detail)
        {
            // The leader has restarted, or evicted a script.
            reply = await search.CallAsync(RequestOf(slot, batch, digests: null), canBeRepeated, isPoll);
        }

        switch (reply)
        {
            case PeerReply.Ran(var bytes) { Times: var times }
                when Footprint.Extract(batch.Jobs, JobCodec.DecodeReplies(bytes)) is { } replies && replies.Length <= batch.Jobs.Length:
                if (batch is { IsWrite: true, Receipt: { } receipt } && replies is [var only] && receipt.IsRefusedAsTooOld(only))
                {
                    _log.ReceiptTooOld(node);
                    return await CallAsync(search, slot, batch with { Receipt = null }, deadline, isPoll);
                }

                return Attempt.Answered(MayLearnMore(batch, replies) ? await RepliesOfUnknownAsync(batch, node, replies) : replies, times);
            case var _ when LeaderSearch.IsNotTaken(reply):
                return await search.IsOvertakenAsync(reply) ? Attempt.Postponed : Attempt.NotRun(reply);
            default:
                return batch.IsWrite ? Attempt.Answered(await RepliesOfLostAsync(batch, ProblemOf(node, reply))) : Attempt.NotRun(reply);
        }
    }

    private static PeerRequest.RunJobs RequestOf(Slot slot, JobBatch batch, Dictionary<WordList, string>? digests) =>
        new(slot, JobCodec.Encode(batch, digests)) { AcceptsStale = batch.AcceptsStale };

    // The jobs of a batch, and how they are sent. Slot: that of the receipt, whose leader is asked unless the batch is for the hub.
    private readonly record struct Sending(Job[] Jobs, Slot Slot)
    {
        public bool IsForHub { get; init; }

        public bool IsShared { get; init; }

        public bool IsPoll { get; init; }

        public int Separable { get; init; } // the first jobs, which go to their own slots if no leader takes the batch

        public Receipt? Asked { get; init; } // the receipt that the only job asks for

        public List<PendingJob>? Pending { get; init; } // the same jobs in their queue

        public static Sending Of(OutgoingBatch batch)
        {
            var jobs = new Job[batch.Jobs.Count];
            for (var index = 0; index < jobs.Length; index++)
            {
                jobs[index] = batch.Jobs[index].Job;
            }

            // With the lowest slot, the receipts of random keys are few records, which stay cached.
            if (batch.IsShared)
            {
                var lowest = batch.Slots.MinBy(static slot => slot.Index);
                return new Sending(jobs, lowest)
                {
                    IsForHub = batch.IsForHub,
                    IsShared = true,
                    Separable = jobs.Length,
                };
            }

            var home = batch.Jobs[0].Home;
            return new Sending(jobs, home ?? batch.Slots[0])
            {
                IsForHub = batch.IsForHub,
                IsPoll = batch.IsPoll,
                Separable = batch.IsForHub && home is not null ? 1 : 0,
            };
        }
    }

    // The result of asking one node. Unless it has taken the batch, nothing was changed, and the search for a leader goes on.
    private readonly struct Attempt
    {
        // The jobs line up again, and are routed by the topology that this node has just learned.
        public static Attempt Postponed => Answered([]);

        [MemberNotNullWhen(false, nameof(Refusal))]
        public bool IsTaken => Refusal is null;

        public IReadOnlyList<Reply> Replies { get; private init; } // of the first jobs

        public BatchTimes? Times { get; private init; }

        public PeerReply? Refusal { get; private init; }

        public static Attempt Answered(IReadOnlyList<Reply> replies, BatchTimes? times = null) =>
            new() { Replies = replies, Times = times };

        public static Attempt NotRun(PeerReply refusal) => new() { Replies = [], Refusal = refusal };

        public static Attempt Of(JobResult result) =>
            result.Redirect is { } to ? NotRun(new PeerReply.Redirected(to)) : Answered(result.Replies, result.Times);
    }
}
