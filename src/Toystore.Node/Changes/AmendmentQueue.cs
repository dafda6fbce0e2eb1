using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>
/// Runs this node's amendments one at a time. An <see cref="Amendment"/> is the state machine of one proposal to change the topology, and
/// does no I/O: this class sends its messages, passes it the answers, and watches its timeouts.
/// </summary>
internal sealed class AmendmentQueue(RegisterCalls calls, TimeProvider time, ILogger logger)
{
    /// <summary>The number of amendments that may be under way or wait; more are refused.</summary>
    public const int WaitingMax = 16;

    private static readonly TimeSpan BetweenTries = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AttemptMax = TimeSpan.FromSeconds(6);

    private Task _lastInLine = Task.CompletedTask;
    private int _waiting;
    private RunningAmendment? _running;

    /// <summary>
    /// Carries out an amendment to its end; null if too many wait already. Calls <paramref name="make"/> when its turn has arrived. After a
    /// cancellation the outcome is unknown: the proposal may still be chosen.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async Task<AmendmentNext?> RunAsync(Func<Task<Amendment>> make, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _waiting) > WaitingMax)
        {
            Interlocked.Decrement(ref _waiting);
            return null;
        }

        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var before = Interlocked.Exchange(ref _lastInLine, over.Task);
        var isItsTurn = false;
        try
        {
            isItsTurn = await WaitForTurnAsync(before, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            var running = new RunningAmendment(await make(), calls, time, logger);
            Volatile.Write(ref _running, running);
            return await running.RunAsync(cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
            if (isItsTurn)
            {
                Volatile.Write(ref _running, null);
                over.SetResult();
            }
            else
            {
                _ = PassTurnOnAsync(before, over);
            }
        }
    }

    // False if the call was cancelled first.
    private static async Task<bool> WaitForTurnAsync(Task before, CancellationToken cancellationToken)
    {
        var signal = new Signal();
        using var cancelled = cancellationToken.UnsafeRegister(static signal => ((Signal)signal!).Set(), signal);
        _ = SignalAfterAsync(before, signal);
        while (!before.IsCompleted && !cancellationToken.IsCancellationRequested)
        {
            await signal.WaitAsync();
        }

        return before.IsCompleted;
    }

    private static async Task SignalAfterAsync(Task before, Signal signal)
    {
        await before;
        signal.Set();
    }

    // A call that gives up ends its turn only after its predecessor has ended, so that the calls behind it still run one at a time.
    private static async Task PassTurnOnAsync(Task before, TaskCompletionSource over)
    {
        await before;
        over.SetResult();
    }

    /// <summary>Tells the amendment under way that this node has learned a later decree.</summary>
    public void Learned(Decree decree) => Volatile.Read(ref _running)?.Learned(decree);

    /// <summary>One amendment under way. Only its loop touches the amendment; answers and decrees wait in the inbox.</summary>
    private sealed class RunningAmendment(Amendment amendment, RegisterCalls calls, TimeProvider time, ILogger logger)
    {
        private readonly ConcurrentQueue<(RegisterReply? Reply, Decree? Decree, Outgoing Answered)> _inbox = new();
        private readonly Signal _signal = new();
        private readonly HashSet<Outgoing> _unanswered = [];

        public void Learned(Decree decree)
        {
            _inbox.Enqueue((null, decree, default));
            _signal.Set();
        }

        public async Task<AmendmentNext> RunAsync(CancellationToken cancellationToken)
        {
            using var cancelled = cancellationToken.UnsafeRegister(static signal => ((Signal)signal!).Set(), _signal);
            var step = amendment.Begin();
            var isPausing = false;
            var until = Deadline.After(AttemptMax, time);
            var again = Deadline.After(BetweenTries, time);
            while (true)
            {
                foreach (var message in step.Messages)
                {
                    if (_unanswered.Add(message))
                    {
                        _ = AskAsync(message, cancellationToken);
                    }
                }

                switch (step.Next)
                {
                    case AmendmentNext.Done or AmendmentNext.Refused:
                        return step.Next;
                    case AmendmentNext.Answers:
                        isPausing = false;
                        until = Deadline.After(AttemptMax, time);
                        break;
                    case AmendmentNext.Pause(var length, var refusals):
                        isPausing = true;
                        until = Deadline.After(length, time);
                        LogRefusals(refusals);
                        break;
                }

                step = await NextAsync(isPausing, until, again);
                cancellationToken.ThrowIfCancellationRequested();
                if (again.HasPassed(time))
                {
                    again = Deadline.After(BetweenTries, time);
                }
            }
        }

        // Gives the amendment its next event, or waits for one. until: the end of the attempt or the pause. again: the next resend.
        private async ValueTask<AmendmentStep> NextAsync(bool isPausing, Deadline until, Deadline again)
        {
            if (_inbox.TryDequeue(out var arrived))
            {
                _unanswered.Remove(arrived.Answered);
                if (arrived.Decree is { } decree)
                {
                    return amendment.Stored(decree);
                }

                return arrived.Reply is { } reply ? amendment.Heard(reply) : new AmendmentStep([], null);
            }

            if (until.HasPassed(time))
            {
                if (isPausing)
                {
                    return amendment.Rested();
                }

                var stopped = amendment.TooLong();
                return stopped with { Next = stopped.Next ?? AmendmentNext.Answers.Instance };
            }

            if (!isPausing && again.HasPassed(time))
            {
                return amendment.Again();
            }

            var first = isPausing || until.Timestamp < again.Timestamp ? until : again;
            using var timer = time.CreateTimer(
                static signal => ((Signal)signal!).Set(),
                _signal,
                first.Remaining(time),
                Timeout.InfiniteTimeSpan
            );
            await _signal.WaitAsync();
            return new AmendmentStep([], null);
        }

        private async Task AskAsync(Outgoing message, CancellationToken cancellationToken)
        {
            var reply = await calls.AskAsync(message.To, message.Request, cancellationToken);
            _inbox.Enqueue((reply, null, message));
            _signal.Set();
        }

        private void LogRefusals(IEnumerable<(NodeId Node, Refusal Reason)> refusals)
        {
            foreach (var (node, reason) in refusals)
            {
                if (reason == Refusal.Conflict)
                {
                    logger.Conflicts(node);
                }
                else
                {
                    logger.Refuses(node, reason);
                }
            }
        }
    }
}
