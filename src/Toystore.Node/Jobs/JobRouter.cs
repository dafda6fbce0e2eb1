using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Sockets;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// Brings jobs to the node that <see cref="Leadership"/> chooses for their slot. A client's jobs for one slot keep their order, since only
/// one batch of the slot is under way at a time. The callers bound the number of jobs. Safe to call from any thread.
/// </summary>
internal sealed class JobRouter(CoordinationParts parts, Leader leader)
{
    private const int SparesMax = 1024;

    private static readonly Reply NoOwner = Errors.Of(ErrorCause.Unavailable, "No owner of the key can be reached; nothing was done.");

    private readonly Lock _lock = new(); // guards both fields below, and the jobs that have arrived in each queue
    private readonly Dictionary<Slot, SlotQueue> _busy = [];
    private readonly Stack<SlotQueue> _spares = [];

    // A node that refuses connections is asked all the same: it may be back, and otherwise its refusal comes at once, and says why.
    private readonly Func<NodeId, Standing> _standingOf = node =>
        node != parts.Cluster.Now.Self && parts.Peers.Health(node).State == PeerState.Suspect ? Standing.Silent : Standing.Up;

    /// <summary>Runs a job after those that its client has given before for its slot.</summary>
    public ValueTask<Reply> RunAsync(Slot slot, Job job)
    {
        // Step 2 of an INCR (ARCHITECTURE.md): the job joins the queue of its slot.
        var pending = Pending(job);
        SlotQueue queue;
        bool isBusy;
        lock (_lock)
        {
            ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_busy, slot, out isBusy);
            queue = entry ??= _spares.TryPop(out var spare) ? spare : new SlotQueue();
            queue.Arrived.Add(pending);
        }

        if (!isBusy)
        {
            _ = SendAllAsync(slot, queue);
        }

        return pending.Result;
    }

    /// <summary>Runs a job beside all others, because its reply may be held back.</summary>
    public ValueTask<Reply> RunBesideAsync(Slot slot, Job job)
    {
        var pending = Pending(job);
        _ = SendAllAsync(slot, new SlotQueue { Arrived = { pending } });
        return pending.Result;
    }

    /// <summary>True if the leader of a slot is silent, and not yet known to be down.</summary>
    public bool HasSilentLeader(Slot slot)
    {
        var cluster = parts.Cluster.Now;
        var choice = Leadership.Choose(cluster, slot, OperationKind.Atomic, node =>
            node != cluster.Self && parts.Peers.Health(node).State == PeerState.Refusing ? Standing.Down : _standingOf(node)
        );
        return choice.Node is { } leader && _standingOf(leader) == Standing.Silent;
    }

    private static OperationKind KindOf(Job job) => job.IsAtomic ? OperationKind.Atomic : OperationKind.Merging;

    // Returns the first jobs, as far as they are of one kind.
    private static Job[] FirstOfOneKind(Job[] jobs) => [.. jobs.TakeWhile(job => KindOf(job) == KindOf(jobs[0]))];

    private static Attempt Lost(JobBatch batch, string detail) =>
        batch.IsWrite
            ? new Attempt([.. batch.Jobs.Select(job => job.IsWrite ? Errors.MaybeDone(detail) : Errors.Of(ErrorCause.Busy, detail))])
            : new Attempt(Standing.Declining, ErrorCause.Unavailable, detail);

    // A node whose store takes no writes decides nothing, so the next owner may.
    private static Attempt Unwritable(StoreWrite reason, string? detail) =>
        reason switch
        {
            StoreWrite.Full => new Attempt(Standing.Full, ErrorCause.DiskFull, detail),
            StoreWrite.Overloaded => new Attempt(Standing.Unwritable, ErrorCause.Busy, detail),
            _ => new Attempt(Standing.Unwritable, ErrorCause.ReadOnly, detail),
        };

    // A job is a read and then a write.
    private SlotQueue.PendingJob Pending(Job job) => new(job, Deadline.After(2 * parts.Limits.Timeout, parts.Time));

    private async Unawaited SendAllAsync(Slot slot, SlotQueue queue)
    {
        await SocketLoop.EndOfRound; // the slot's other jobs that have arrived with this one join meanwhile
        while (TakeArrived(slot, queue))
        {
            if (queue.NextBatch(parts.Time) is not { Length: > 0 } jobs)
            {
                await (queue.Waiting.Count > 0 ? Task.Delay(SlotQueue.Pause, parts.Time) : Task.CompletedTask);
                continue;
            }

            try
            {
                Activity.Current = queue.Span;
                var deadline = Deadline.After(parts.Limits.Timeout + parts.Limits.TimeoutOf(8 * queue.Bytes), parts.Time);
                queue.Answer(await SendAsync(slot, jobs, deadline), parts.Time);
            }
            catch (Exception problem)
            {
                queue.Fail(problem); // it costs this batch, and not the slot
            }
        }
    }

    // Returns false if no job is left: the slot is idle then.
    private bool TakeArrived(Slot slot, SlotQueue queue)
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

    // Returns the replies of the first jobs. The others have not run.
    private ValueTask<IReadOnlyList<Reply>> SendAsync(Slot slot, Job[] jobs, Deadline deadline)
    {
        var cluster = parts.Cluster.Now;
        var choice = Leadership.Choose(cluster, slot, KindOf(jobs[0]), _standingOf);
        return choice.Node == cluster.Self && BatchOf(jobs, choice) is var batch && leader.Takes(slot, batch)
            ? leader.RunAsync(slot, batch, cluster.Topology.SinceOf(slot), deadline)
            : AskInTurnAsync(cluster, slot, jobs, choice, deadline);
    }

    // Asks one node after the other, until one takes the jobs.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<Reply>> AskInTurnAsync(
        ClusterSnapshot cluster,
        Slot slot,
        Job[] jobs,
        LeaderChoice choice,
        Deadline deadline
    )
    {
        var (standingOf, refusal) = (_standingOf, NoOwner);
        while (choice.Node is { } node)
        {
            var batch = BatchOf(jobs, choice);
            var attempt =
                node != cluster.Self ? await CallAsync(cluster, slot, node, batch, deadline)
                : leader.Takes(slot, batch) ? new Attempt(await leader.RunAsync(slot, batch, cluster.Topology.SinceOf(slot), deadline))
                : Unwritable(parts.Store.Writable, parts.Store.State.Problem);
            if (attempt.Replies is { } replies)
            {
                return replies;
            }

            refusal = cluster.Ring.Owners(slot).Contains(node) ? attempt.Refusal! : refusal;
            standingOf = standingOf.With(node, attempt.Standing);
            choice =
                choice.IsLastResort || deadline.HasPassed(parts.Time)
                    ? default
                    : Leadership.Choose(cluster, slot, KindOf(jobs[0]), standingOf);
        }

        return Array.ConvertAll(FirstOfOneKind(jobs), _ => refusal);
    }

    // Other nodes are told for a whole batch whether it accepts stale answers, so one job that refuses them decides for all.
    private JobBatch BatchOf(Job[] jobs, LeaderChoice choice) =>
        new(choice.IsFallback ? FirstOfOneKind(jobs) : jobs, choice.IsFallback)
        {
            IsLastResort = choice.IsLastResort,
            AcceptsStale = parts.Limits.StaleReads && !Array.Exists(jobs, static job => job.RefusesStale),
        };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> CallAsync(ClusterSnapshot cluster, Slot slot, NodeId node, JobBatch batch, Deadline deadline)
    {
        var request = new PeerRequest.RunJobs(slot, JobCodec.Encode(batch)) { AcceptsStale = batch.AcceptsStale };
        var epoch = cluster.EpochOf(slot, ClusterLevel.OfCollections);
        var reply = await parts.Peers.CallAsync(node, epoch, request, deadline, CancellationToken.None);
        switch (reply)
        {
            case PeerReply.Ran(var bytes) when JobCodec.DecodeReplies(bytes) is { } replies && replies.Length <= batch.Jobs.Length:
                return new Attempt(replies);
            case PeerReply.StaleEpoch(var theirs):
                return Newer.Of(cluster, node, theirs) is { IsThere: true } newer && await parts.LearnAsync(newer, deadline) is not null
                    ? new Attempt([])
                    : new Attempt(Standing.Declining, ErrorCause.Transient, $"{node} is at topology {theirs}; nothing was done.");
            case PeerReply.Refused(var reason, var detail):
                return Unwritable(reason, detail);
            case PeerReply.Overloaded:
                return new Attempt(Standing.Declining, ErrorCause.Busy, $"{node} is overloaded; nothing was done.");
            case PeerReply.Unreachable(var detail):
                var standing = parts.Peers.Health(node).State == PeerState.Refusing ? Standing.Down : Standing.Declining;
                return new Attempt(standing, ErrorCause.Unavailable, $"{node}: {detail}");
            default:
                return Lost(
                    batch,
                    $"{node} was asked to run it: {(reply as PeerReply.Lost)?.Detail ?? (reply as PeerReply.Failed)?.Detail}"
                );
        }
    }

    // The answer of one node. Without replies nothing was done, and the next node may be asked.
    private readonly record struct Attempt(IReadOnlyList<Reply>? Replies)
    {
        public Attempt(Standing standing, ErrorCause cause, string? detail)
            : this(Replies: null) => (Standing, Refusal) = (standing, Errors.Of(cause, detail ?? ""));

        public Standing Standing { get; }

        public Reply? Refusal { get; }
    }
}
