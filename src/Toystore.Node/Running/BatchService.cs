using System.Buffers;
using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Running;

/// <summary>
/// Takes the batches of senders: runs them if this node leads, and otherwise passes them on once. Safe to call from any thread.
/// </summary>
/// <remarks>
/// Passing on serves a sender that is no voter, and so does not know the leader, and one whose link to the leader is cut.
/// </remarks>
internal sealed class BatchService(
    ReplicatedLog log,
    LeaderRank rank,
    KeyWaiters waiters,
    CurrentCluster cluster,
    IPeers peers,
    TimerWheel wheel,
    TimeProvider time
)
{
    private const byte Direct = 0;
    private const byte PassedOn = 1;

    private static readonly TimeSpan PollMax = TimeSpan.FromSeconds(1); // the next poll finds a new leader

    private readonly ScriptDigests _scripts = new();

    /// <summary>Sends a try of a batch to a node, which may be this one. Without operations it only asks who leads.</summary>
    /// <param name="via">The leader, or a voter that reaches it.</param>
    /// <param name="named">The name of the try.</param>
    /// <param name="operations">The operations.</param>
    /// <param name="mayUseDigests">False to send all scripts with their sources.</param>
    /// <param name="deadline">The time after which no operation may begin.</param>
    /// <param name="cancellationToken">Ends the wait for another node.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<BatchAnswer> SendAsync(
        NodeId via,
        BatchTry named,
        Operation[] operations,
        bool mayUseDigests,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var now = cluster.Now;
        if (via == now.Self)
        {
            if (operations.Length == 0)
            {
                log.NoteQuestion();
            }

            // A try that is given up may go on filling its footprints.
            var own = Footprint.AreWanted(operations) ? Array.ConvertAll(operations, WithOwnFootprint) : operations;
            return await InTimeAsync(RunAsync(named, own, deadline).AsTask(), deadline);
        }

        // PeerService on the other node passes this request to AnswerAsync.
        var digests = mayUseDigests ? _scripts.Choose(new NodeId(named.Term.Nonce), operations) : null;
        var bytes = Encode(named with { SenderConfirms = log.Confirms(named.Term) }, operations, digests);
        var answer = BatchAnswer.Of(
            await peers.CallAsync(via, now.Epoch, new PeerRequest.RunBatch(bytes) { Log = rank.Log }, deadline, cancellationToken)
        );

        // A leader that has been replaced may have read its successor's records from the copies, beside older keys in its memory.
        return answer is BatchAnswer.Ran { IsConfirmed: false } && !log.Confirms(named.Term) ? BatchAnswer.Interrupted.Instance : answer;
    }

    /// <summary>Answers another node.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<PeerReply> AnswerAsync(ReadOnlyMemory<byte> message, Deadline deadline)
    {
        var from = new ByteReader(message);
        _ = from.U8(max: PassedOn);
        var named = BatchTry.Read(ref from);
        if (from.IsAtEnd)
        {
            log.NoteQuestion();
        }

        var now = cluster.Now;
        if (message.Span is [Direct, ..] && log.Leader is { Node: var leader } && leader != now.Self)
        {
            var passedOn = new PeerRequest.RunBatch((byte[])[PassedOn, .. message.Span[1..]]) { Log = rank.Log };
            var reply = await peers.CallAsync(leader, now.Epoch, passedOn, deadline, CancellationToken.None);
            if (reply is PeerReply.Unreachable or PeerReply.Lost)
            {
                log.NoteUnreached(leader);
            }

            // A leader that cannot commit speaks only for itself. This voter may be about to elect another.
            return reply is PeerReply.Unreachable || BatchAnswer.IsNoLeader(reply) ? NoLeader().ToReply()
                : reply is PeerReply.OfLog ? reply
                : BatchAnswer.Of(reply).ToReply();
        }

        var operations =
            from.HasFailed ? null
            : from.IsAtEnd ? []
            : OperationCodec.DecodeOperations(from.Rest(), _scripts);
        if (operations is null)
        {
            return BatchAnswer.NotTaken.Instance.ToReply();
        }

        // A set log can end while its node goes on, and then never answers what is left in its inbox.
        var running = RunAsync(named, operations, deadline);
        return (rank.Log.IsMain ? await running : await InTimeAsync(running.AsTask(), deadline)).ToReply();
    }

    private static ReadOnlyMemory<byte> Encode(BatchTry named, Operation[] operations, Dictionary<WordList, string>? digests)
    {
        if (operations.Length > 0)
        {
            return OperationCodec.Encode(operations, digests, WriteHeader);
        }

        var bytes = new ArrayBufferWriter<byte>();
        WriteHeader(new ByteWriter(bytes));
        return bytes.WrittenMemory;

        void WriteHeader(ByteWriter to)
        {
            to.U8(Direct);
            named.Write(to);
        }
    }

    private static Operation WithOwnFootprint(Operation operation) =>
        operation.Footprint is null ? operation : operation with { Footprint = new Footprint() };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<BatchAnswer> InTimeAsync(Task<BatchAnswer> running, Deadline deadline) =>
        running.IsCompleted || await Alarm.EndsBeforeAsync(running, deadline, wheel) ? await running : BatchAnswer.Interrupted.Instance;

    private BatchAnswer.NoLeader NoLeader() => new(rank.LacksQuorum() ? Readiness.Unable : log.Readiness);

    // A leader that cannot commit would only give its senders unknown outcomes.
    private ValueTask<BatchAnswer> RunAsync(BatchTry named, Operation[] operations, Deadline deadline) =>
        log.Tenure is not Tenure tenure || rank.LacksQuorum() ? new(NoLeader())
        : operations is [{ IsTransaction: false, Commands: [var request], Keys: [var key] }] && NodeCommands.Awaits(request)
            ? PollAsync(tenure, named, operations, key, deadline)
        : tenure.RunAsync(named, operations, deadline);

    // Holds the reply back while the key has the version that the sender knows. A poll takes nothing, so no element is popped for a client
    // that has left.
    private async ValueTask<BatchAnswer> PollAsync(Tenure tenure, BatchTry named, Operation[] operations, Key key, Deadline deadline)
    {
        var request = operations[0].Commands[0];
        var waiter = waiters.Enter(key, new PlaceInLine(Poller: NumberAt(3) ?? 0, Ticket: NumberAt(4) ?? 0));
        try
        {
            var answer = await tenure.RunAsync(named, operations, deadline);
            if (answer is not BatchAnswer.Ran { Replies: [Reply.Integer(var version)] } ran || version != NumberAt(2))
            {
                return answer;
            }

            var span = TimeSpan.FromTicks(Math.Min(PollMax.Ticks, deadline.Remaining(time).Ticks / 2));
            await Alarm.EndsBeforeAsync(waiter.Task, Deadline.After(span, time), wheel);
            await Task.Yield(); // leave the log's loop

            // Any other number says that the key has changed. Reading its version would delay the pop.
            return waiter.Task.IsCompleted ? ran with { Replies = [Reply.Of(~version)] } : ran;
        }
        finally
        {
            waiters.Leave(waiter);
        }

        long? NumberAt(int word) => request.TryInteger(word, out var number) ? number : null;
    }
}
