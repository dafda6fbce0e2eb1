using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// This node as the leader of slots, or as their fallback. Everything that depends on what it reads runs here, in rounds
/// (<see cref="Round"/>): Redis jobs, conditional writes and updates. Safe to call from any thread.
/// </summary>
internal sealed partial class Leader : ILeader
{
    private static readonly TimeSpan UntilReadable = TimeSpan.FromMilliseconds(1);

    private readonly CoordinationParts _coordination;
    private readonly Coordinator _coordinator;
    private readonly LeaderParts _parts;
    private readonly KeyWaiters _waiters = new();
    private readonly OpenShares _shares;
    private readonly WorkQueues _queues;

    public Leader(LeaderParts parts)
    {
        (_coordination, _coordinator, _parts) = (parts.Coordination, parts.Coordinator, parts);
        _shares = new OpenShares(_coordination.Random, _coordination.ShareTime);
        _queues = new WorkQueues(work => Round.Run(_coordination, _coordinator, work), () => new CommandWork(parts));
    }

    /// <summary>Returns the length of the leader's queues.</summary>
    public IEnumerable<QueueReading> Queues() => [new("work of the leader", _queues.Count, null)];

    /// <summary>True unless the jobs write, this node's store takes no writes, and another owner's may.</summary>
    public bool Takes(Slot slot, JobBatch batch) =>
        !batch.IsWrite
        || _coordinator.CanStore(batch.IsLastResort ? default(Value?) : new Value(default))
        || _coordination.Cluster.Now.Ring.AllOwners(slot).Length <= 1;

    /// <summary>
    /// Runs jobs that this node <see cref="Takes"/>, unless their deadline passes before. Returns the replies of the first ones; those
    /// after them have not run, and are to be sent again. <paramref name="since"/>: see <see cref="JobRequest.Since"/>.
    /// </summary>
    public ValueTask<IReadOnlyList<Reply>> RunAsync(Slot slot, JobBatch batch, ulong since, Deadline deadline) =>
        batch.Jobs is [{ IsTransaction: false, Commands: [var request] }] && NodeCommands.Awaits(request) && request.TryKey(1, out var key)
            ? AwaitAsync(slot, key, request, new Request(batch, since, deadline))
            : EnqueueAsync(slot, new Request(batch, since, deadline));

    /// <summary>Answers a node that has sent jobs.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.RunJobs request, ulong since, Deadline deadline)
    {
        if (JobCodec.DecodeJobs(request.Jobs) is not { } batch)
        {
            return new PeerReply.Failed("the jobs cannot be read by this release");
        }

        batch = request.AcceptsStale ? batch with { AcceptsStale = true } : batch;
        var handover = batch.IsWrite ? _coordination.Handover : null;
        if (handover?.TryEnter() == false)
        {
            await handover.Over;
            return new PeerReply.Refused(StoreWrite.Overloaded, Handover.Stopping.Detail);
        }

        try
        {
            return Takes(request.Slot, batch)
                ? new PeerReply.Ran(JobCodec.Encode(await RunAsync(request.Slot, batch, since, deadline)))
                : new PeerReply.Refused(_coordination.Store.Writable, _coordinator.Unwritable().Detail);
        }
        finally
        {
            handover?.Leave();
        }
    }

    /// <inheritdoc/>
    public async ValueTask<WriteOutcome?> WriteAsync(
        ClusterSnapshot cluster,
        Key key,
        Value? value,
        WriteOptions options,
        Deadline deadline
    )
    {
        var slot = Slot.Of(key);
        if (_coordinator.Check(cluster, slot, options, out var seen, out var since) is { } refused)
        {
            return refused;
        }

        while (true)
        {
            var work = new ConditionalWork(_parts, cluster, key, value, options, deadline) { Seen = seen, Since = since };
            var outcome = await work.RunInAsync(_queues);
            var now = _coordination.Cluster.Now;
            if (outcome is not null || now.Topology.SinceOf(slot) != cluster.Topology.SinceOf(slot))
            {
                return outcome;
            }

            if (deadline.HasPassed(_coordination.Time))
            {
                return Coordinator.ChangedMeanwhile;
            }

            cluster = now;
            await Task.Delay(UntilReadable, _coordination.Time); // a plain write came between, and shows once it is on the disk
        }
    }

    /// <inheritdoc/>
    public ValueTask<WriteOutcome?> AddToShareAsync(ClusterSnapshot cluster, Key key, WriteOptions options, Deadline deadline) =>
        _coordinator.TooFew(cluster, Slot.Of(key), OwnersNeeded.Of(cluster, Slot.Of(key), options.W), sloppy: true) is { } refused
            ? new(refused)
            : new ShareWork(_parts, _shares, cluster, key, options, deadline).RunInAsync(_queues);

    private ValueTask<IReadOnlyList<Reply>> EnqueueAsync(Slot slot, Request request)
    {
        // Step 3 of an INCR (ARCHITECTURE.md): the jobs wait for the next round that their slot is in.
        var waiting = new JobRequest(request.Batch, request.Since, request.Deadline);
        _queues.Add(slot, waiting);
        return waiting.Result;
    }

    private readonly record struct Request(JobBatch Batch, ulong Since, Deadline Deadline);
}
