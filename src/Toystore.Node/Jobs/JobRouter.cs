using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// Brings jobs to the node that runs them: the first owner of their slot that does not refuse connections, as for steps on strings. The
/// jobs of a slot keep their order, since only one batch of them is under way at a time. Jobs that are no steps pass over an owner that is
/// merely silent, and go to a stand-in if no owner can be reached.
/// </summary>
internal sealed class JobRouter
{
    private const int BatchBytesMax = 4 << 20;
    private static readonly long RepliesBytesMax = MemoryShares.OfProcess.Jobs;
    private static readonly TimeSpan LoadingMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(2);

    private static readonly Reply Late = new Reply.Error("TRYAGAIN Other commands of the slot were before this one, and its time was up.");
    private static readonly Reply Busy = new Reply.Error("TRYAGAIN The key is still being read from the disk, or its owners are changing.");
    private static readonly Reply TooLarge = new Reply.Error(
        $"ERR A command or a transaction has at most {JobCodec.BytesMax >> 20} MiB, with the keys of other slots that it reads."
    );

    private readonly CoordinationParts _parts;
    private readonly JobRunner _runner;
    private readonly SlotQueues<(Job Job, Deadline Deadline), Reply> _queues;

    public JobRouter(CoordinationParts parts, JobRunner runner) => (_parts, _runner, _queues) = (parts, runner, new(SendAsync));

    // A job is a read and then a write.
    private TimeSpan Timeout => 2 * _parts.Limits.Timeout;

    /// <summary>Runs a job after those that were given before for its slot.</summary>
    public ValueTask<Reply> RunAsync(Slot slot, Job job) => _queues.RunAsync(slot, (job, Deadline.After(Timeout, _parts.Time)));

    /// <summary>Runs a job beside all others, because its reply may be held back.</summary>
    public async ValueTask<Reply> RunBesideAsync(Slot slot, Job job) =>
        (await SendAsync(slot, [(job, Deadline.After(Timeout, _parts.Time))]))[0];

    /// <summary>True if the node that would run a step of a slot is silent, and not yet known to be down.</summary>
    public bool HasSilentRunner(Slot slot)
    {
        var cluster = _parts.Cluster.Now;
        return Candidates(cluster, slot)
                .Select(candidate => candidate.Node == cluster.Self ? PeerState.Up : _parts.Peers.Health(candidate.Node).State)
                .FirstOrDefault(static state => state != PeerState.Refusing) == PeerState.Suspect;
    }

    private static long BytesOf(Job job) =>
        job.Bytes + (job.Foreign.Count == 0 ? 0 : job.Foreign.Sum(static foreign => JobCodec.SizeBound(foreign.Dump)));

    // Returns as many of the first jobs as one batch has room for, at least one, and their length in bytes.
    private static (Job[] Jobs, long Bytes) FirstOf(ReadOnlySpan<(Job Job, Deadline Deadline)> waiting)
    {
        var (count, bytes) = (1, BytesOf(waiting[0].Job));
        while (count < waiting.Length && bytes + BytesOf(waiting[count].Job) is var more and < BatchBytesMax)
        {
            (count, bytes) = (count + 1, more);
        }

        var jobs = new Job[count];
        for (var index = 0; index < count; index++)
        {
            jobs[index] = waiting[index].Job;
        }

        return (jobs, bytes);
    }

    private static Reply[] Each(Job[] jobs, Reply reply) => [.. Enumerable.Repeat(reply, jobs.Length)];

    // Returns the replies of all jobs, or of the first ones if they are large: the door limits the memory of those that it has got.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply[]> SendAsync(Slot slot, (Job Job, Deadline Deadline)[] waiting)
    {
        var replies = new Reply[waiting.Length];
        var (done, patience) = (0, Deadline.After(LoadingMax, _parts.Time));
        for (; done < replies.Length && waiting[done].Deadline.HasPassed(_parts.Time); done++)
        {
            replies[done] = Late;
        }

        for (var gathered = 0L; done < replies.Length; )
        {
            var (jobs, bytes) = FirstOf(waiting.AsSpan(done));
            var some =
                bytes > JobCodec.BytesMax ? [TooLarge]
                : patience.HasPassed(_parts.Time) ? Each(jobs, Busy)
                : await SendAsync(slot, jobs, Deadline.After(_parts.Limits.Timeout + _parts.Limits.TimeoutOf(8 * bytes), _parts.Time));
            for (var index = 0; index < some.Count; index++)
            {
                replies[done++] = some[index];
            }

            if (done < replies.Length && (gathered += some.Sum(static reply => JobCodec.SizeBound(reply))) > RepliesBytesMax)
            {
                return replies[..done];
            }

            if (some.Count == 0)
            {
                await Task.Delay(BetweenTries, _parts.Time);
            }
        }

        return replies;
    }

    // Returns the replies of the first jobs. The others have not run.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<IReadOnlyList<Reply>> SendAsync(Slot slot, Job[] jobs, Deadline deadline)
    {
        var cluster = _parts.Cluster.Now;
        var (isToDeputy, problem) = (false, "CLUSTERDOWN No owner of the key can be reached; nothing was done.");
        var (firstFull, full) = (default(NodeId), 0);
        foreach (var (node, isOwner) in Candidates(cluster, slot))
        {
            if (!isOwner && AreMost(full))
            {
                break;
            }

            var state = node == cluster.Self ? PeerState.Up : _parts.Peers.Health(node).State;
            if (state == PeerState.Suspect && !jobs[0].IsStep)
            {
                (isToDeputy, jobs) = (true, [.. jobs.TakeWhile(static job => !job.IsStep)]);
                continue;
            }

            var batch = new JobBatch(jobs, isToDeputy || !isOwner) { AcceptsStale = AcceptsStale(jobs) };
            var (replies, refusal, mayBeAlive, isFull) = await AskAsync(cluster, slot, node, batch, deadline);
            if (replies is not null)
            {
                return replies;
            }

            (isToDeputy, problem) = (isToDeputy || mayBeAlive, isOwner ? refusal : problem);
            if (isOwner && isFull && full++ == 0)
            {
                firstFull = node;
            }

            if (deadline.HasPassed(_parts.Time) || (isToDeputy && Array.TrueForAll(jobs, static job => job.IsStep)))
            {
                break;
            }
        }

        // Without this, a cluster whose disks are full could not be emptied.
        var lastResort =
            AreMost(full) && !deadline.HasPassed(_parts.Time)
                ? await AskAsync(cluster, slot, firstFull, new JobBatch(jobs, isToDeputy) { IsLastResort = true }, deadline)
                : new Attempt(null, problem);
        return lastResort.Replies ?? Each(jobs, new Reply.Error(lastResort.Refusal));

        bool AreMost(int owners) => owners > cluster.Ring.Owners(slot).Length / 2;
    }

    // Other nodes are told this for a whole batch, so one job that refuses a stale answer decides for all.
    private bool AcceptsStale(Job[] jobs) => _parts.Limits.StaleReads && !Array.Exists(jobs, static job => job.RefusesStale);

    private ValueTask<Attempt> AskAsync(ClusterSnapshot cluster, Slot slot, NodeId node, JobBatch batch, Deadline deadline) =>
        node == cluster.Self ? RunHereAsync(cluster, slot, batch, deadline) : CallAsync(cluster, slot, node, batch, deadline);

    private static IEnumerable<(NodeId Node, bool IsOwner)> Candidates(ClusterSnapshot cluster, Slot slot)
    {
        for (var position = 0; position < cluster.Ring.AllOwners(slot).Length; position++)
        {
            if (cluster.Ring.AllOwners(slot)[position] is var owner && cluster.IsMember(owner))
            {
                yield return (owner, position < cluster.Ring.Owners(slot).Length);
            }
        }

        foreach (var standIn in (NodeId[])[.. cluster.Ring.PreferenceList(slot).StandIns])
        {
            yield return (standIn, false);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> RunHereAsync(ClusterSnapshot cluster, Slot slot, JobBatch batch, Deadline deadline) =>
        _runner.Takes(slot, batch)
            ? new Attempt(await _runner.RunAsync(slot, batch, cluster.Topology.SinceOf(slot), deadline))
            : Unwritable(_parts.Store.Writable, _parts.Store.State.Problem);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Attempt> CallAsync(ClusterSnapshot cluster, Slot slot, NodeId node, JobBatch batch, Deadline deadline)
    {
        var request = new PeerRequest.RunJobs(slot, JobCodec.Encode(batch)) { AcceptsStale = batch.AcceptsStale };
        var reply = await _parts.Peers.CallAsync(
            node,
            cluster.EpochOf(slot, ClusterLevel.OfCollections),
            request,
            deadline,
            CancellationToken.None
        );
        switch (reply)
        {
            case PeerReply.Ran(var bytes) when JobCodec.DecodeReplies(bytes) is { } replies && replies.Length <= batch.Jobs.Length:
                return new Attempt(replies);
            case PeerReply.StaleEpoch(var theirs):
                return Newer.Of(cluster, node, theirs) is { IsThere: true } newer && await _parts.LearnAsync(newer, deadline) is not null
                    ? new Attempt([])
                    : new Attempt(null, $"CLUSTERDOWN {node} is at topology {theirs}; nothing was done.", MayBeAlive: true);
            case PeerReply.Refused(var reason, var detail):
                return Unwritable(reason, detail);
            case PeerReply.Overloaded:
                return new Attempt(null, $"TRYAGAIN {node} is overloaded; nothing was done.", MayBeAlive: true);
            case PeerReply.Unreachable(var detail):
                return new Attempt(null, $"CLUSTERDOWN {node}: {detail}", _parts.Peers.Health(node).State != PeerState.Refusing);
            default:
                return Lost(
                    batch,
                    $"{node} was asked to run it: {(reply as PeerReply.Lost)?.Detail ?? (reply as PeerReply.Failed)?.Detail}"
                );
        }
    }

    private static Attempt Lost(JobBatch batch, string detail) =>
        batch.IsWrite
            ? new Attempt([.. batch.Jobs.Select(job => job.IsWrite ? Errors.MaybeDone(detail) : new Reply.Error($"TRYAGAIN {detail}"))])
            : new Attempt(null, $"CLUSTERDOWN {detail}", MayBeAlive: true);

    // A node whose store takes no writes decides nothing, so the next owner may.
    private static Attempt Unwritable(Storage.StoreWrite reason, string? detail) =>
        new(
            null,
            $"{(reason == Storage.StoreWrite.Full ? "OOM" : reason == Storage.StoreWrite.Overloaded ? "TRYAGAIN" : "READONLY")} {detail}",
            IsFull: reason == Storage.StoreWrite.Full
        );

    // Without replies nothing was done, and the next node is asked. MayBeAlive: this one may be running steps for others.
    private readonly record struct Attempt(
        IReadOnlyList<Reply>? Replies,
        string Refusal = "",
        bool MayBeAlive = false,
        bool IsFull = false
    );
}
