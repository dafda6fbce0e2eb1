using System.Runtime.CompilerServices;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;
using Toystore.Node.Eviction;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Running;

namespace Toystore.Node;

/// <content>Commands, transactions and channels: what Redis clients do, for callers of <see cref="IToystore"/>.</content>
public sealed partial class ToystoreNode
{
    private static readonly TimeSpan BetweenChecks = TimeSpan.FromSeconds(1);

    /// <summary>The marked caches; null unless the node runs.</summary>
    internal MarkedCaches? Caches => _node?.Engine?.Caches;

    /// <inheritdoc/>
    public ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        return RunAsync(command.ToRequest(), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var parsed = ParsedRequest.Of(request);
            var reply = parsed.Transaction is { } transaction
                ? await RunTransactionAsync(
                    new Operation(transaction)
                    {
                        IsTransaction = true,
                        User = request.User,
                        Try = parsed.IsWrite ? request.Try : null,
                        Watched = request.Watched ?? [],
                    },
                    parsed.Name,
                    request.IsNoTouch
                )
                : await RunAloneAsync(parsed.Commands[0], request, cancellationToken);
            return parsed.OutcomeOf(reply, _options.ValueBytesMax);
        }
        catch (CommandException problem)
        {
            return CommandOutcomes.Of(problem.Reply);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var name = ChannelInbox.NameOf(channel);
        var copy = ChannelInbox.CopyOf(message, _options.ValueBytesMax);
        return await RequirePublisher().PublishAsync(ChannelKind.Channel, name, copy);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<ChannelEvent> ListenAsync(
        string channel,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var name = ChannelInbox.NameToSubscribe(channel);
        var listener = new InboxListener();
        RequirePublisher();
        await using var checking = _time.CreateTimer(_ => EndIfStopped(listener.Inbox), null, BetweenChecks, BetweenChecks);
        Listeners.Add(ChannelKind.Channel, name, listener);
        try
        {
            yield return new ChannelEvent.Subscribed();
            while (true)
            {
                yield return await listener.Inbox.TakeAsync(cancellationToken);
            }
        }
        finally
        {
            Listeners.Remove(ChannelKind.Channel, name, listener);
        }
    }

    private async ValueTask<string?> AskForClusterAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAny(Settled.WaitAsync(_options.Timeout, _time, cancellationToken));
        return Running?.Snapshot.ClusterId.ToString() ?? throw new ToystoreException(WhyNotRunning) { IsTransient = true };
    }

    private async ValueTask<Reply> RunAloneAsync(WordList request, CommandRequest whole, CancellationToken cancellationToken)
    {
        var command = Operation.CommandOf(request);
        using var ticket = Caches?.Begin(command, request, whole.IsNoTouch);
        await (ticket?.WaitAsync() ?? Task.CompletedTask);
        if (command.IsWrite && whole.Try is { } numbered)
        {
            if (FindCommands(writes: true, out var problem) is not { } router)
            {
                return problem!;
            }

            var operation = new Operation([request]) { Try = numbered };
            if (router.TakesNumber(operation))
            {
                return await router.RunNumberedAsync(operation);
            }

            if (numbered.IsRepeat)
            {
                return new Reply.Error($"ERR {CallTry.NotRepeatable}");
            }
        }

        var keys = new SessionKeys(new ClientState(), this, FindCommands, (int)_options.ValueBytesMax, _time);
        return await keys.DispatchAsync(request, waitAsync: waiting => WaitAsync(waiting, cancellationToken));
    }

    private async ValueTask<Reply> RunTransactionAsync(Operation operation, string name, bool isNoTouch)
    {
        using var purgeTicket = Caches?.BeginTransaction(operation.Commands);
        await (purgeTicket?.WaitAsync() ?? Task.CompletedTask);
        var tickets = new List<WriteGate.Ticket>();
        try
        {
            var commandTickets = operation
                .Commands.Select(request => Caches?.Begin(Operation.CommandOf(request), request, isNoTouch, isInTransaction: true))
                .OfType<WriteGate.Ticket>(); // lazy: each ticket is taken only after the wait for the one before
            foreach (var ticket in commandTickets)
            {
                if (ticket.MustWait)
                {
                    // The transaction must not wait for its own tickets.
                    tickets.ForEach(static earlier => earlier.Dispose());
                    tickets.Clear();
                }

                tickets.Add(ticket);
                await ticket.WaitAsync();
            }

            return FindCommands(operation.IsWrite, out var problem) is { } commands
                ? await commands.RunAsync(operation, name: name)
                : problem!;
        }
        finally
        {
            tickets.ForEach(static ticket => ticket.Dispose());
        }
    }

    private Publisher RequirePublisher() =>
        Publisher is { } publisher && !IsGone ? publisher : throw new ToystoreException(WhyNotRunning) { IsTransient = true };

    private void EndIfStopped(ChannelInbox inbox)
    {
        if (Publisher is null || IsGone)
        {
            inbox.End(new ToystoreException("The node has stopped. Subscribe at another one.") { IsTransient = true });
        }
    }

    private CommandRouter? FindCommands(bool writes, out Reply? problem)
    {
        var commands = CommandsFor(writes, out var detail);
        problem = commands is null ? Errors.Of(ErrorCause.Transient, detail) : null;
        return commands;
    }

    // Runs a blocking command, such as BLPOP. If an attempt in progress has already taken an element, it is returned in spite of a
    // cancellation, so no element is lost.
    private async ValueTask<Reply> WaitAsync(Words request, CancellationToken cancellationToken)
    {
        if (FindCommands(request.Command!.IsWrite, out var problem) is not { } commands)
        {
            return problem!;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reply = await commands.WaitAsync(request, Task.Delay(KeyCommand.WaitMax, _time, ending.Token));
        ending.Cancel();
        return reply is Reply.NullArray && cancellationToken.IsCancellationRequested
            ? throw new OperationCanceledException(cancellationToken)
            : reply;
    }

    private sealed class InboxListener : IListener
    {
        public ChannelInbox Inbox { get; } = new();

        public void Take(
            ChannelKind kind,
            ReadOnlyMemory<byte> pattern,
            ReadOnlyMemory<byte> channel,
            ReadOnlyMemory<byte> message,
            int sharers
        ) => Inbox.Add(message);

        public bool MayKnow(Key key) => false;
    }
}
