using System.Runtime.CompilerServices;

namespace Toystore;

/// <summary>Runs commands on an <see cref="InMemoryToystore"/> with the functions that a node uses.</summary>
internal interface IInMemoryCommands
{
    /// <summary>
    /// Runs a command. If it finds nothing and may block, also returns for how long; <see cref="TimeSpan.Zero"/> otherwise.
    /// </summary>
    (CommandOutcome Outcome, TimeSpan Wait) Run(InMemoryToystore store, KeyCommand command, DateTimeOffset now);
}

/// <content>Commands and channels.</content>
public sealed partial class InMemoryToystore
{
    private readonly List<(string Channel, ChannelInbox Inbox)> _listeners = []; // guarded by the lock
    private TaskCompletionSource? _written; // guarded by the lock; for commands that block

    // The commands build on this assembly, so they are found by name (docs/decisions/0005-abstractions-package.md).
    private IInMemoryCommands? Commands =>
        field ??= Type.GetType("Toystore.Commands.InMemoryCommands, Toystore.Commands") is { } type
            ? (IInMemoryCommands?)Activator.CreateInstance(type)
            : null;

    /// <inheritdoc/>
    /// <remarks>
    /// Needs the package <c>Toystore.Commands</c>, which comes with a node and with the client. Does not support streams.
    /// </remarks>
    public async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        for (var began = _time.GetTimestamp(); ; )
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (outcome, wait, written) = Execute(command);
            var left = (wait > KeyCommand.WaitMax ? KeyCommand.WaitMax : wait) - _time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return outcome;
            }

            await Task.WhenAny(written.WaitAsync(left, _time, cancellationToken));
        }
    }

    /// <inheritdoc/>
    public ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _ = ChannelInbox.NameOf(channel);
        var copy = ChannelInbox.CopyOf(message, ValueBytesMax);
        RequireAvailable();
        lock (_lock)
        {
            var listeners = _listeners.FindAll(each => each.Channel == channel);
            listeners.ForEach(each => each.Inbox.Add(copy));
            return new(listeners.Count);
        }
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

    private (CommandOutcome Outcome, TimeSpan Wait, Task Written) Execute(KeyCommand command)
    {
        lock (_lock)
        {
            // The engine uses the calls of this store, which must not fail for it.
            var (faults, held) = (_faults, Held(command.Key));
            _faults = default;
            try
            {
                var (outcome, wait) = faults.IsUnavailable
                    ? (new CommandOutcome.NotDone(NotDoneReason.Unavailable, MadeUnavailable) { IsUnreachable = new(true) }, TimeSpan.Zero)
                    : Commands?.Run(this, command, _time.GetUtcNow())
                        ?? (
                            new CommandOutcome.Invalid(
                                "InMemoryToystore needs the package Toystore.Commands for this: add it to the project."
                            )
                            {
                                IsNotOffered = true,
                            },
                            TimeSpan.Zero
                        );
                _written ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

                // A queue waits with BLMOVE. The fault is kept for the pop that follows.
                var isUnknown = command.Name != "BLMOVE" && !ReferenceEquals(held, Held(command.Key)) && faults.TakeUnknown();
                return (isUnknown ? new CommandOutcome.Unknown(MadeUnknown) : outcome, wait, _written.Task);
            }
            finally
            {
                _faults = faults;
            }
        }
    }
}
