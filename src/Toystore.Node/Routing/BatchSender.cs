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
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>Brings a batch of jobs to the node that <see cref="Leadership"/> chooses for it. Safe to call from any thread.</summary>
internal sealed partial class BatchSender(
    CurrentCluster current,
    NodeRandom random,
    IPeers peers,
    LeaderCalls leaders,
    Reach reach,
    LeaderSearchServices leaderSearchServices,
    NodeLimits limits,
    TimeProvider time,
    Leader ownLeader,
    ILogger log
)
{
    /// <summary>Has a leader run a batch. Returns the replies of the first jobs; the others have not run.</summary>
    public ValueTask<IReadOnlyList<Reply>> SendAsync(OutgoingBatch batch, Deadline deadline) =>
        SendAsync(Sending.Of(batch) with { Pending = batch.Jobs }, deadline);

    // Asks one node after the other, until one takes the jobs.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<Reply>> SendAsync(Sending sending, Deadline deadline)
    {
        // Step 2c of an INCR: the batch goes to its leader. Next: Leader.RunAsync, on this node or through the PeerService of another.
        var cluster = current.Now;
        var jobs = sending.Jobs;
        var slot = sending.IsForHub ? default : sending.Slot;
        var search = new LeaderSearch(leaderSearchServices, cluster, sending.IsForHub ? null : slot, KindOf(jobs[0]), deadline);
        while (search.Choice is { Node: { } node } choice)
        {
            if (sending.SeparableJobs > 0 && (choice.IsFallback || choice.IsLastResort))
            {
                break; // these jobs try the leaders of their own slots first
            }

            var receipt = sending.ReceiptToCheck
                ?? (MayLoseOutcome(cluster, node, sending) && search.MayGiveUp ? NewReceipt(jobs, sending.Slot, choice) : null);
            var batch = BatchOf(jobs, choice, receipt, sending.IsShared);
            var attempt =
                node == cluster.Self
                    ? await RunHereAsync(cluster, slot, batch, deadline)
                    : await CallAsync(search, slot, batch, deadline, sending.IsPoll);
            if (attempt.Times is { } times && sending.Pending is { } pending)
            {
                JobTimes.Add(pending, times, time.GetTimestamp());
            }

            if (attempt.IsTaken)
            {
                NoteLeader(sending, choice, attempt.Replies);
                var isLeaderChanging = !sending.IsShared && jobs[0].IsOrdered && attempt.Replies is [.., Reply.Skipped];
                return isLeaderChanging ? await MarkRestForResendAsync(jobs, [.. attempt.Replies], Refusals.NoLeader) : attempt.Replies;
            }

            var reply = attempt.Refusal;
            log.BatchNotTaken(node, jobs.Length, slot.Index, reply);
            if (sending is { IsForHub: true, SeparableJobs: > 0 } && reply is PeerReply.Redirected({ Role: not LeaderRole.Borrower }))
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

    private OperationKind KindOf(Job job) => job.MayFallBack(current.Now) ? OperationKind.Merging : OperationKind.Atomic;

    // Returns the first jobs, as far as they are of one kind.
    private Job[] FirstOfOneKind(Job[] jobs) => [jobs[0], .. jobs.Skip(1).TakeWhile(job => KindOf(job) == KindOf(jobs[0]))];

    // Pauses, and then gives the jobs that have not run the reply SendAgain, on which their queue resends them as long as they have time.
    // Used while the leader changes or the owners are slow.
    private async Task<Reply[]> MarkRestForResendAsync(Job[] jobs, Reply[] replies, WriteOutcome.NotDone obstacle)
    {
        await Task.Delay(BetweenQuestions, time);
        var again = new Reply.SendAgain(obstacle.Detail);
        return
        [
            .. replies.Select(reply => reply is Reply.SendAgain { Obstacle: null } ? again : reply),
            .. Enumerable.Repeat(again, jobs.Length - replies.Length),
        ];
    }

    private async Task<Reply[]> RepliesWithoutLeaderAsync(Sending sending, WriteOutcome.NotDone refusal)
    {
        log.FoundNoLeader(sending.Jobs.Length, sending.Slot.Index, refusal.Detail);
        if (sending.SeparableJobs > 0)
        {
            return [.. Enumerable.Repeat(Reply.SendAlone.Instance, sending.SeparableJobs)];
        }

        if (refusal.Is(RefusalCode.NoLeader) || refusal.Is(RefusalCode.SlowOwners))
        {
            return await MarkRestForResendAsync(sending.Jobs, replies: [], refusal);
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
                leaders.NoteHub(sending.Jobs[index].OnlySlot!.Value, hub);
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
            AcceptsStale = limits.StaleReads && !Array.Exists(jobs, static job => job.RefusesStale),
        };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> RunHereAsync(ClusterSnapshot cluster, Slot slot, JobBatch batch, Deadline deadline)
    {
        if (ownLeader.RefusalOf(slot, batch) is { } refused)
        {
            return Attempt.NotRun(refused);
        }

        var attempt = Attempt.Of(await ownLeader.RunAsync(slot, batch, cluster.Topology.SinceOf(slot), deadline));
        return attempt.IsTaken && MayResolveUnknown(batch, attempt.Replies)
            ? Attempt.Answered(await RepliesOfUnknownAsync(batch, cluster.Self, [.. attempt.Replies]))
            : attempt;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> CallAsync(LeaderSearch search, Slot slot, JobBatch batch, Deadline deadline, bool isPoll)
    {
        var node = search.Choice.Node!.Value;
        Array.ForEach(batch.Jobs, static job => job.Footprint?.Clear()); // of earlier attempts
        var digests = peers.Health(node).IsConnected ? ownLeader.Scripts.Choose(node, batch.Jobs) : null;

        // A large change is not repeatable: its receipt has no replies, and a new leader could cut it short between its write sets.
        var canBeRepeated = CanBeRepeated(batch) && !(batch.Receipt is not null && LargeChange.HasTime(deadline, time));
        var reply = await search.CallAsync(RequestOf(slot, batch, digests), canBeRepeated, isPoll);
        if (digests is not null && reply is PeerReply.Failed { Code: RefusalCode.UnreadableJobs })
        {
            // The leader does not know a script by its digest, since it has restarted or evicted it. Send the full text.
            reply = await search.CallAsync(RequestOf(slot, batch, digests: null), canBeRepeated, isPoll);
        }

        switch (reply)
        {
            // The leader has run the batch. Extract moves the jobs' footprints out of the replies. Replies that cannot be decoded, or are
            // too many, count as lost, and go to the default case.
            case PeerReply.Ran(var bytes) { Times: var times }
                when Footprint.Extract(batch.Jobs, JobCodec.DecodeReplies(bytes)) is { } replies && replies.Length <= batch.Jobs.Length:
                if (batch is { IsWrite: true, Receipt: { } receipt } && replies is [var only] && receipt.IsRefusedAsTooOld(only))
                {
                    log.ReceiptTooOld(node);
                    return await CallAsync(search, slot, batch with { Receipt = null }, deadline, isPoll);
                }

                return Attempt.Answered(
                    MayResolveUnknown(batch, replies) ? await RepliesOfUnknownAsync(batch, node, replies) : replies,
                    times
                );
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

        public int SeparableJobs { get; init; } // how many of the first jobs are resent alone if no leader takes the batch

        public Receipt? ReceiptToCheck { get; init; } // set if the only job asks whether an earlier batch has run

        public List<PendingJob>? Pending { get; init; } // the same jobs in their queue

        public static Sending Of(OutgoingBatch batch)
        {
            var jobs = new Job[batch.Jobs.Count];
            for (var index = 0; index < jobs.Length; index++)
            {
                jobs[index] = batch.Jobs[index].Job;
            }

            // A shared batch keeps its receipt in its lowest slot. Batches of random keys then use only a few receipt records, which stay
            // cached.
            if (batch.IsShared)
            {
                var lowest = batch.Slots.MinBy(static slot => slot.Index);
                return new Sending(jobs, lowest)
                {
                    IsForHub = batch.IsForHub,
                    IsShared = true,
                    SeparableJobs = jobs.Length,
                };
            }

            var home = batch.Jobs[0].Home;
            return new Sending(jobs, home ?? batch.Slots[0])
            {
                IsForHub = batch.IsForHub,
                IsPoll = batch.IsPoll,
                SeparableJobs = batch.IsForHub && home is not null ? 1 : 0,
            };
        }
    }

    // The result of asking one node. Unless it has taken the batch, nothing was changed, and the search for a leader goes on.
    private readonly struct Attempt
    {
        // Counts as taken, with no replies, which ends the search. The jobs line up again, and are routed by the topology that this node
        // has just learned.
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
