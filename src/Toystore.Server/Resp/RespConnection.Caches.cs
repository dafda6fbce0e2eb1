using Toystore.Node.Eviction;

namespace Toystore.Server.Resp;

/// <content>Reports requests to the marked caches, and stops reading while a write waits at a <see cref="WriteGate"/>.</content>
internal sealed partial class RespConnection
{
    private List<WriteGate.Ticket>? _cacheWrites; // of the requests that have begun since the reader last waited

    // Returns false if the client has left while its write waited. It may have sent something newer through another connection.
    private async ValueTask<bool> PassCachesAsync(MarkedCaches caches, RespRequest request)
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
            await EndPlainAsync();
            await EndCacheWritesAsync();
        }

        if (ticket is null)
        {
            return true;
        }

        (_cacheWrites ??= []).Add(ticket);
        if (!waits)
        {
            return true;
        }

        if (_hasAnswered)
        {
            await SendAsync();
        }

        await ReadAheadUntilAsync(ticket.WaitAsync());
        return !session.HasLeft;
    }

    // Has the tickets returned once all requests so far have ended.
    private ValueTask EndCacheWritesAsync()
    {
        if (_cacheWrites is not { } tickets)
        {
            return default;
        }

        _cacheWrites = null;
        if (Volatile.Read(ref _queued) == 0)
        {
            _ = ReturnAsync(tickets, Task.CompletedTask);
            return default;
        }

        var reached = new TaskCompletionSource<bool>();
        _ = ReturnAsync(tickets, reached.Task);
        return QueueAsync(new PendingReply(default) { Reached = reached });
    }

    private static async Task ReturnAsync(List<WriteGate.Ticket> tickets, Task ended)
    {
        await ended;
        tickets.ForEach(static ticket => ticket.Dispose());
    }
}
