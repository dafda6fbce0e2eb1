using Toystore.Node.Eviction;

namespace Toystore.Server.Resp;

/// <content>Reports requests to the marked caches, and stops reading while a write waits at a <see cref="WriteGate"/>.</content>
internal sealed partial class RespConnection
{
    private List<WriteGate.Ticket>? _cacheWrites; // of the requests that have begun since the reader last waited

    // Returns the request's ticket if it may add to a cache.
    private WriteGate.Ticket? NoteCacheUse(RespRequest request) =>
        batches?.Caches is { Now: not null } caches
        && request.Problem is null
        && commands.Find(request.Word(0)) is { Store: { } store } command
        && command.Takes(request.Count)
        && session.Caller.Allows(command, request)
            ? caches.Begin(store, request)
            : null;

    private async ValueTask BeginCacheWriteAsync(WriteGate.Ticket ticket)
    {
        if (ticket.MustWait)
        {
            await EndPlainAsync();
            await EndCacheWritesAsync();
            await ticket.WaitAsync();
        }

        (_cacheWrites ??= []).Add(ticket);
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
