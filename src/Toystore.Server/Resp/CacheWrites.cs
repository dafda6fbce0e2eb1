using Toystore.Node.Eviction;

namespace Toystore.Server.Resp;

/// <summary>Reports requests to the marked caches, and stops the reader while a write waits at a <see cref="WriteGate"/>.</summary>
internal sealed class CacheWrites(RespSession session, CommandTable commands, GetGatherer gets, IncomingRequests incoming, ReplyQueue queue)
{
    private List<WriteGate.Ticket>? _tickets; // of the requests that have begun since the reader last waited

    /// <summary>
    /// Returns false if the client has left while its write waited. It may have sent something newer through another connection.
    /// </summary>
    public async ValueTask<bool> PassAsync(MarkedCaches caches, RespRequest request)
    {
        if (
            request.Problem is not null
            || commands.Find(request.Word(0)) is not { } command
            || (command.Store is null && command.Name != "exec")
            || !command.Takes(request.Count)
            || !session.Caller.Allows(command, request)
        )
        {
            return true;
        }

        var ticket = command.Store is { } store
            ? caches.Begin(store, request, session.IsNoTouch, isInTransaction: session.Transaction is not null)
            : caches.BeginTransaction(
                session.Transaction?.Requests.Where(static each => each.Command.Store is not null).Select(static each => each.Request) ?? []
            );
        var waits = ticket is { MustWait: true };
        if (waits || command.Store?.WaitsFor is not null) // earlier writes must not keep their tickets through a wait
        {
            await gets.EndAsync();
            await EndAsync();
        }

        if (ticket is null)
        {
            return true;
        }

        (_tickets ??= []).Add(ticket);
        if (!waits)
        {
            return true;
        }

        await queue.SendWrittenAsync();
        await incoming.ReadAheadUntilAsync(ticket.WaitAsync());
        return !session.HasLeft;
    }

    /// <summary>Has the tickets returned once all requests so far have ended.</summary>
    public ValueTask EndAsync()
    {
        if (_tickets is not { } tickets)
        {
            return default;
        }

        _tickets = null;
        if (queue.IsEmpty)
        {
            _ = ReturnAsync(tickets, Task.CompletedTask);
            return default;
        }

        var reached = new TaskCompletionSource<bool>();
        _ = ReturnAsync(tickets, reached.Task);
        return queue.AddMarkerAsync(reached);
    }

    private static async Task ReturnAsync(List<WriteGate.Ticket> tickets, Task ended)
    {
        await ended;
        tickets.ForEach(static ticket => ticket.Dispose());
    }
}
