using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>The calls in which Dynamo meets the log (<see cref="RecordCommands"/>). Safe to call from any thread.</summary>
internal sealed class LogCalls(
    Pipeline pipeline,
    LogClients logs,
    Positions positions,
    CurrentCluster cluster,
    TimerWheel wheel,
    TimeProvider time
)
{
    private static readonly TimeSpan BarrierWait = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Returns the last known <see cref="Stamp"/> of a slot's log. Ask before reading the containers that go to the log with it.
    /// </summary>
    public long StampOf(Slot slot) => logs.For(slot).Stamp;

    /// <summary>Runs one of the operations. If the reply is an integer, the stamp was outdated, and the caller has to read again.</summary>
    public async ValueTask<Reply> RunAsync(Operation operation) => NoteStamp(operation, await pipeline.RunAsync(operation));

    /// <summary>
    /// Does the same until a deadline. The operation is withdrawn if it has not been sent by then. Otherwise nobody knows what becomes of
    /// it.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> RunAsync(Operation operation, Deadline deadline)
    {
        var timed = new TimedReply();
        wheel.Schedule(timed, deadline);
        operation.Deadline = deadline;
        pipeline.Run(operation, timed, 0);
        var reply = await timed.Result;
        wheel.Cancel(timed);
        return reply is not null ? NoteStamp(operation, reply)
            : operation.IsWrite ? Errors.MaybeDone("The leader has not answered in time.")
            : Errors.Of(Refusals.NoLeader);
    }

    /// <summary>Waits until this node's copies have all that the log has now. Returns the slots in which they do not get there.</summary>
    public async Task<SlotSet> PassBarrierAsync(CancellationToken cancellationToken)
    {
        if (NumbersIn(await RunAsync(RecordCommands.Barrier())) is not { } needed)
        {
            return SlotSet.All();
        }

        var until = Deadline.After(BarrierWait, time);
        while (true)
        {
            var now = cluster.Now.Whole;
            var behind = SlotNumbers.Of(slot => positions[slot]).Below(needed);
            if (until.HasPassed(time) || cancellationToken.IsCancellationRequested || !behind.Slots().Any(now.Owns))
            {
                return behind;
            }

            await Task.Delay(BetweenLooks, time, CancellationToken.None);
        }
    }

    private static SlotNumbers? NumbersIn(Reply reply)
    {
        var from = new ByteReader((reply as Reply.Bulk)?.Bytes ?? default);
        var numbers = SlotNumbers.Read(ref from);
        return from.IsWhole ? numbers : null;
    }

    private Reply NoteStamp(Operation operation, Reply reply)
    {
        if (reply is Reply.Integer(var stamp))
        {
            logs.For(operation).Stamp = stamp;
        }

        return reply;
    }

    // The receiver of one operation, whose result is null if the deadline comes first.
    private sealed class TimedReply : WheelEntry, IReplyReceiver
    {
        private readonly Completion<Reply?> _reply = new();
        private bool _isOver;

        public ValueTask<Reply?> Result => _reply.Result;

        public void End(int number, Reply? reply, Exception? problem)
        {
            if (Interlocked.Exchange(ref _isOver, true))
            {
                return;
            }

            if (problem is null)
            {
                _reply.Complete(reply);
            }
            else
            {
                _reply.Fail(problem);
            }
        }

        public void Wake() { }

        protected internal override void OnDue() => End(0, reply: null, problem: null);
    }
}
