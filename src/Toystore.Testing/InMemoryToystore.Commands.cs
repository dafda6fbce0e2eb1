using System.Runtime.CompilerServices;

namespace Toystore;

/// <summary>The result of running a request once.</summary>
/// <param name="Outcome">The outcome.</param>
/// <param name="Again">For a blocking command that found nothing, the request to run after the next write; null otherwise.</param>
/// <param name="Wait">The timeout of that command.</param>
/// <param name="ReadyIn">The time after which that command has a reply without any write; null for never.</param>
internal sealed record InMemoryAttempt(
    CommandOutcome Outcome,
    CommandRequest? Again = null,
    TimeSpan Wait = default,
    TimeSpan? ReadyIn = null
);

/// <content>Commands and channels.</content>
public sealed partial class InMemoryToystore
{
    private readonly List<(string Channel, ChannelInbox Inbox)> _listeners = []; // guarded by the lock
    private TaskCompletionSource? _written; // guarded by the lock; for commands that block

    private InMemoryCommands Commands => field ??= new(this);

    /// <inheritdoc/>
    public ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        return RunAsync(command.ToRequest(), cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>In scripts, <c>TIME</c> reads this store's clock.</remarks>
    public async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        for (var began = _time.GetTimestamp(); ; )
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (outcome, again, wait, readyIn) = RunOnce(request, out var written);
            var left = (wait > KeyCommand.WaitMax ? KeyCommand.WaitMax : wait) - _time.GetElapsedTime(began);
            if (again is null || left <= TimeSpan.Zero)
            {
                return outcome;
            }

            request = again;
            await Task.WhenAny(written.WaitAsync(readyIn < left ? readyIn.Value : left, _time, cancellationToken));
        }
    }

    /// <inheritdoc/>
    public ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _ = ChannelInbox.NameOf(channel);
        var copy = ChannelInbox.CopyOf(message, ValueBytesMax);
        RequireAvailable();
        return new(Deliver(channel, copy));
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<ChannelEvent> ListenAsync(
        string channel,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        _ = ChannelInbox.NameToSubscribe(channel);
        RequireAvailable();
        var inbox = new ChannelInbox();
        lock (_lock)
        {
            _listeners.Add((channel, inbox));
        }

        try
        {
            yield return new ChannelEvent.Subscribed();
            while (true)
            {
                yield return await inbox.TakeAsync(cancellationToken);
            }
        }
        finally
        {
            lock (_lock)
            {
                _listeners.Remove((channel, inbox));
            }
        }
    }

    /// <summary>Gives a message to the subscribers of a channel, and returns their number.</summary>
    internal int Deliver(string channel, ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            var listeners = _listeners.FindAll(each => each.Channel == channel);
            listeners.ForEach(each => each.Inbox.Add(message));
            return listeners.Count;
        }
    }

    /// <summary>Returns the number of listeners to a channel. Requires the lock.</summary>
    internal int ListenersOf(string channel) => _listeners.Count(each => each.Channel == channel);

    private InMemoryAttempt RunOnce(CommandRequest request, out Task written)
    {
        lock (_lock)
        {
            written = NextWrite();
            if (_faults.IsUnavailable)
            {
                return new(new CommandOutcome.NotDone(NotDoneReason.Unavailable, MadeUnavailable) { IsUnreachable = new(true) });
            }

            // The engine uses the calls of this store, which must not fail for it.
            var faults = _faults;
            _faults = default;
            try
            {
                var attempt = Commands.Run(request);
                var hasWritten = written.IsCompleted;
                written = NextWrite();

                // A queue waits with BLMOVE. The fault is kept for the pop that follows.
                var isUnknown = hasWritten && request is not { IsOnOneKey: true, Commands: [{ Name: "BLMOVE" }] } && faults.TakeUnknown();
                return isUnknown ? new(new CommandOutcome.Unknown(MadeUnknown)) : attempt;
            }
            finally
            {
                _faults = faults;
            }
        }
    }

    private Task NextWrite() => (_written ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
}
