using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>
/// A client's blocking command, which is run again and again until it has a reply. The queues of all its keys may ask for runs, from any
/// thread; only one run is in progress at a time, so that the command never pops twice.
/// </summary>
/// <param name="ticket">See <see cref="PlaceInLine.Ticket"/>.</param>
/// <param name="run">Runs the command once, with its place if it has waited. A null reply means that it has found nothing.</param>
/// <param name="abandoned">Completes if the client has left, or has to be answered now.</param>
/// <param name="time">The node's clock.</param>
internal sealed class BlockedCommand(long ticket, Func<PlaceInLine?, ValueTask<Reply>> run, Task abandoned, TimeProvider time)
{
    private static readonly TimeSpan DelayMax = TimeSpan.FromDays(1); // a client may wait for longer than any timer does

    private readonly TaskCompletionSource<Reply> _reply = new();
    private readonly Lock _lock = new(); // guards _nextRun, _poller, _isRunning and _mustRun
    private TaskCompletionSource<RunResult>? _nextRun;
    private long? _poller;
    private bool _isRunning;
    private bool _mustRun;
    private volatile bool _isWaiting;
    private volatile bool _isEnding;
    private long _foundNothingAt = long.MinValue;

    /// <inheritdoc cref="PlaceInLine.Ticket"/>
    public long Ticket => ticket;

    /// <summary>A task that completes when the command has a reply.</summary>
    public Task Answered => _reply.Task;

    /// <summary>True once the command has found nothing, and has begun to wait.</summary>
    public bool IsWaiting => _isWaiting;

    /// <summary>True if the command has a reply, its time is up, or its client has left.</summary>
    public bool IsOver => _isEnding || Answered.IsCompleted || abandoned.IsCompleted;

    /// <summary>The timestamp of the last run that found nothing.</summary>
    public long FoundNothingAt => Volatile.Read(ref _foundNothingAt);

    /// <summary>
    /// Runs the command unless it <see cref="IsOver"/>. The run begins after this call, and callers that come during a run share the next.
    /// </summary>
    /// <param name="poller">The poll in whose line a waiting pop runs; null if it need not wait for its turn.</param>
    /// <param name="evenIfAbandoned">True for the run on arrival: a client may send a command and close its sending side at once.</param>
    public Task<RunResult> RunAsync(long? poller = null, bool evenIfAbandoned = false)
    {
        Task<RunResult> result;
        bool wasRunning;
        lock (_lock)
        {
            result = (_nextRun ??= new TaskCompletionSource<RunResult>()).Task;
            _poller = poller;
            _mustRun |= evenIfAbandoned;
            wasRunning = _isRunning;
            _isRunning = true;
        }

        if (!wasRunning)
        {
            _ = RunWhileAskedAsync();
        }

        return result;
    }

    /// <summary>Waits until the command has a reply, its client has left, or the deadline has passed.</summary>
    public async Task WaitAsync(Deadline? deadline)
    {
        _isWaiting = true;
        var over = Task.WhenAny(Answered, abandoned);
        if (deadline is not { } until)
        {
            await over;
            return;
        }

        // The timer wheel would look at each long timeout again every two seconds.
        using var timer = new CancellationTokenSource();
        while (!over.IsCompleted && !until.HasPassed(time))
        {
            var milliseconds = Math.Clamp(Math.Ceiling(until.Remaining(time).TotalMilliseconds), 1, DelayMax.TotalMilliseconds);
            await Task.WhenAny(over, Task.Delay(TimeSpan.FromMilliseconds(milliseconds), time, timer.Token));
        }

        timer.Cancel();
    }

    /// <summary>Stops further runs, and returns the reply, or a null. A run in progress ends first, since it may have popped.</summary>
    public async Task<Reply> EndAsync()
    {
        _isEnding = true;
        if (!Answered.IsCompleted)
        {
            await RunAsync();
            _reply.TrySetResult(Reply.NullArray.Instance);
        }

        return await _reply.Task;
    }

    private async Unawaited RunWhileAskedAsync()
    {
        while (TakeNextRun() is ({ } asked, var poller, var mustRun))
        {
            var skips = mustRun ? Answered.IsCompleted : IsOver;
            var place = IsWaiting && poller is { } id ? new PlaceInLine(id, ticket) : null;
            asked.SetResult(skips ? RunResult.Over : await RunOnceAsync(place));
        }
    }

    private (TaskCompletionSource<RunResult>? Asked, long? Poller, bool MustRun) TakeNextRun()
    {
        lock (_lock)
        {
            var next = (_nextRun, _poller, _mustRun);
            _isRunning = _nextRun is not null;
            _nextRun = null;
            _mustRun = false;
            return next;
        }
    }

    private async ValueTask<RunResult> RunOnceAsync(PlaceInLine? place)
    {
        try
        {
            var reply = await run(place);
            if (reply == KeyWaiters.NotItsTurn)
            {
                return RunResult.NotItsTurn;
            }

            if (reply is Reply.Null or Reply.NullArray)
            {
                Volatile.Write(ref _foundNothingAt, time.GetTimestamp());
                return abandoned.IsCompleted ? RunResult.Over : RunResult.FoundNothing; // a dropped run says nothing about the key
            }

            _reply.TrySetResult(reply);
        }
        catch (Exception problem)
        {
            _reply.TrySetException(problem); // it costs this client, and not the queue
        }

        return RunResult.Over;
    }
}

/// <summary>The results of a run of a <see cref="BlockedCommand"/>.</summary>
internal enum RunResult
{
    /// <summary>The command has a reply, or waits no more.</summary>
    Over,

    /// <summary>Its keys have nothing for it.</summary>
    FoundNothing,

    /// <summary>A key has elements, but an earlier pop waits for it.</summary>
    NotItsTurn,
}
