using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Blocking;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// This node as the leader of slots, or as their fallback. Everything that depends on what it reads runs here, in rounds
/// (<see cref="Round"/>): Redis jobs, conditional writes and updates. Safe to call from any thread.
/// </summary>
internal sealed partial class Leader(
    CurrentCluster current,
    LeaderFitness fitness,
    Reach reach,
    Handover handover,
    WriteCoordinator writeCoordinator,
    Leads leads,
    KeyWaiters waiters,
    SlotSnapshots snapshots,
    RecordWorkServices recordWorkServices,
    TimerWheel wheel,
    TimeProvider time,
    WorkQueues queues,
    OpenShares shares
) : ILeader
{
    private static readonly TimeSpan UntilReadable = TimeSpan.FromMilliseconds(1);

    /// <summary>The scripts that this node has sent to leaders, and has been sent as one.</summary>
    public ScriptDigests Scripts { get; } = new();

    /// <summary>The job that gives borrowed slots back, and drops unused snapshots.</summary>
    public LeaderUpkeep Upkeep { get; } = new(queues, leads, snapshots, time);

    /// <summary>The number of slots that this node leads as the hub.</summary>
    public int Borrowed => queues.Borrowed;

    /// <inheritdoc cref="WorkQueues.Jobs"/>
    public (long All, long AtHub) Jobs => queues.Jobs;

    /// <summary>Returns the length of the leader's queues.</summary>
    public IEnumerable<QueueReading> Queues() => [new("work of the leader", queues.Count, null)];

    /// <summary>
    /// Runs jobs that this node does not refuse, unless their deadline passes before. Those without a reply are to be sent again.
    /// <paramref name="since"/>: see <see cref="JobRequest.Since"/>.
    /// </summary>
    public ValueTask<JobResult> RunAsync(Slot slot, JobBatch batch, ulong since, Deadline deadline) =>
        batch.Jobs is [{ IsTransaction: false, Commands: [var request] }] && NodeCommands.Awaits(request) && request.TryKey(1, out var key)
            ? AwaitAsync(slot, key, request, new Request(batch, since, deadline))
            : EnqueueAsync(slot, new Request(batch, since, deadline));

    /// <summary>Answers a node that has sent jobs.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.RunJobs request, LeaderRole role, ulong since, Deadline deadline)
    {
        if (JobCodec.DecodeJobs(request.Jobs, Scripts) is not { } batch)
        {
            return JobCodec.Unreadable;
        }

        if (batch.Receipt?.IsTooOld(time.GetUtcNow()) == true)
        {
            return new PeerReply.Ran(JobCodec.Encode(Footprint.Append(batch.Jobs, [batch.Receipt.TooOld])));
        }

        if (request.AcceptsStale || role != LeaderRole.Owner)
        {
            batch = batch with { AcceptsStale = request.AcceptsStale, Role = role };
        }

        if (batch.IsWrite && !handover.TryEnter())
        {
            await handover.Over;
            return new PeerReply.Refused(StoreWrite.Overloaded, Handover.Stopping.Detail) { Code = RefusalCode.Stopping };
        }

        try
        {
            if (RefusalOf(request.Slot, batch) is { } refused)
            {
                return refused;
            }

            var (replies, redirect, times) = await RunAsync(request.Slot, batch, since, deadline);
            return redirect is null
                ? new PeerReply.Ran(JobCodec.Encode(Footprint.Append(batch.Jobs, replies))) { Times = times }
                : new PeerReply.Redirected(redirect);
        }
        finally
        {
            if (batch.IsWrite)
            {
                handover.Leave();
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask<(WriteAttempt Attempt, Redirect? Redirect)> WriteAsync(
        ClusterSnapshot cluster,
        LeaderRole role,
        Key key,
        Value? value,
        WriteOptions options,
        Deadline deadline
    )
    {
        var slot = Slot.Of(key);
        if (writeCoordinator.Check(cluster, slot, options, out var seen, out var since) is { } refused)
        {
            return (refused, null);
        }

        while (true)
        {
            if (role != LeaderRole.Borrower && !queues.IsBorrowed(slot) && (role == LeaderRole.Hub || !cluster.Owns(slot)))
            {
                return (WriteAttempt.StartAgain, Redirect.ToOwners);
            }

            var work = new ConditionalWork(recordWorkServices, cluster, key, value, options, deadline)
            {
                Seen = seen,
                Since = since,
                Role = role,
            };
            var attempt = await work.RunInAsync(queues, toHub: role == LeaderRole.Borrower);
            var latest = current.Now;
            if (!attempt.StartsAgain || work.Redirect is not null || latest.Topology.SinceOf(slot) != cluster.Topology.SinceOf(slot))
            {
                return (attempt, work.Redirect);
            }

            if (deadline.HasPassed(time))
            {
                return (Refusals.ChangedMeanwhile, null);
            }

            cluster = latest;
            await Task.Delay(UntilReadable, time); // a plain write came between, and shows once it is on the disk
        }
    }

    /// <inheritdoc/>
    public ValueTask<WriteAttempt> AddToShareAsync(ClusterSnapshot cluster, Key key, WriteOptions options, Deadline deadline) =>
        reach.TooFew(cluster, Slot.Of(key), OwnersNeeded.Of(cluster, Slot.Of(key), options.W), sloppy: true) is { } refused
            ? new(refused)
            : new ShareWork(recordWorkServices, shares, cluster, key, options, deadline).RunInAsync(queues, toHub: false);

    private ValueTask<JobResult> EnqueueAsync(Slot slot, Request request)
    {
        if (request.Batch is { Role: LeaderRole.Hub, IsShared: false } && !queues.IsBorrowed(slot))
        {
            return new(new JobResult([], Redirect.ToOwners));
        }

        // Step 3a of an INCR (ARCHITECTURE.md): the jobs wait for the next round that their slot is in. Next: WorkQueues.BeginAsync calls
        // Round.Run, through the delegate that the engine has given it.
        var waiting = new JobRequest(slot, request.Batch, request.Since, request.Deadline);
        queues.Add(waiting);
        return waiting.Result;
    }

    private readonly record struct Request(JobBatch Batch, ulong Since, Deadline Deadline);
}
