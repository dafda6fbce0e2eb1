using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>Runs the jobs that are sent to this node, those of one slot in rounds (<see cref="Round"/>), one round at a time.</summary>
internal sealed partial class JobRunner
{
    private static readonly JobBatch NoJobs = new([], IsToDeputy: false);

    private readonly CoordinationParts _coordination;
    private readonly Coordinator _coordinator;
    private readonly RoundParts _parts;
    private readonly Action<Key> _unsettled;
    private readonly Action<Change.Message> _publish;
    private readonly KeyWaiters _waiters = new();
    private readonly SlotQueues<Request, IReadOnlyList<Reply>> _queues;

    /// <param name="coordination">The parts that reach the owners.</param>
    /// <param name="coordinator">The coordinator of this node.</param>
    /// <param name="parts">The parts of rounds.</param>
    /// <param name="unsettled">Told of a collection that keeps its head although it is empty.</param>
    /// <param name="publish">Publishes a message of a script.</param>
    public JobRunner(
        CoordinationParts coordination,
        Coordinator coordinator,
        RoundParts parts,
        Action<Key> unsettled,
        Action<Change.Message> publish
    )
    {
        (_coordination, _coordinator, _queues) = (coordination, coordinator, new(RunRoundAsync));
        (_unsettled, _publish) = (unsettled, publish);
        _parts = parts with { Committed = Committed };
    }

    /// <summary>True unless the jobs write, this node's store takes no writes, and another owner's may.</summary>
    public bool Takes(Slot slot, JobBatch batch) =>
        !batch.IsWrite
        || _coordinator.CanStore(batch.IsLastResort ? default(Value?) : new Value(default))
        || _coordination.Cluster.Now.Ring.AllOwners(slot).Length <= 1;

    /// <summary>
    /// Runs jobs that this node <see cref="Takes"/>, unless their deadline passes before. Returns the replies of the first ones; those
    /// after them have not run, and are to be sent again.
    /// </summary>
    public ValueTask<IReadOnlyList<Reply>> RunAsync(Slot slot, JobBatch batch, ulong since, Deadline deadline) =>
        batch.Jobs is [{ IsTransaction: false, Commands: [var request] }] && NodeCommands.Awaits(request) && request.TryKey(1, out var key)
            ? AwaitAsync(slot, key, request, new Request(batch, since, deadline))
            : _queues.RunAsync(slot, new Request(batch, since, deadline));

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

    // A round has the time of its most urgent request. One that is nearly out of time would fail the others, and is sent again.
    private ValueTask<IReadOnlyList<Reply>[]> RunRoundAsync(Slot slot, Request[] requests)
    {
        var (cluster, least) = (_coordination.Cluster.Now, _coordination.Limits.Timeout / 4);
        var (batches, deadline) = (new JobBatch[requests.Length], default(Deadline?));
        for (var index = 0; index < requests.Length; index++)
        {
            var (batch, since, its) = requests[index];
            var isTaken = its.Remaining(_parts.Time) >= least && since == cluster.Topology.SinceOf(slot);
            batches[index] = isTaken ? batch : NoJobs;
            deadline = isTaken && !(deadline?.Timestamp <= its.Timestamp) ? its : deadline;
        }

        var noRoom = _coordination.Store.Writable == StoreWrite.Full ? Errors.Of(_coordinator.Unwritable()) : null;
        return new Round(_parts, cluster, slot, deadline ?? default)
        {
            NoRoom = noRoom,
            SeparatesRemovals = _coordinator.HasMetFullDisks,
        }.RunAsync(batches);
    }

    private void Committed(CommitPlan plan)
    {
        foreach (var (key, cached) in plan.Changed)
        {
            if (cached is null)
            {
                _parts.Cache.Remove(key);
            }
            else
            {
                _parts.Cache.NoteUse(cached);
            }

            _waiters.Wake(key);
            if (cached is { Collection.Count: 0 })
            {
                _unsettled(key);
            }
        }

        plan.Messages?.ForEach(_publish);
    }

    // Since: the number of the topology in which the slot last changed, by which the sender has chosen this node.
    private readonly record struct Request(JobBatch Batch, ulong Since, Deadline Deadline);
}
