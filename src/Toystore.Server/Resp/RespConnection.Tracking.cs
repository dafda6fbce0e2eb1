using Toystore.Commands;
using Toystore.Node.Jobs;

namespace Toystore.Server.Resp;

/// <content>Runs the requests that matter to client-side caches (<see cref="Tracker"/>).</content>
internal sealed partial class RespConnection
{
    private bool HasNoLoop => session.Tracking is { Options.HasNoLoop: true };

    // True if a request must not share a round with the client's other requests for its keys. A read would be invalidated by the write
    // before it, and NOLOOP could not tell the client's own writes from those of others.
    private bool NeedsOwnRound(Command command) => session.Tracking is not null && (HasNoLoop || !command.Writes);

    private ValueTask TrackAsync(Command? command, RespRequest request, bool isPostponed)
    {
        request.Tracked = command is null ? null : TrackedRequest.Of(connections.Tracker, session, commands, command, request);
        session.Tracking?.NoteTaken(command, request);
        request.Tracked?.AwaitsPreparation = isPostponed;
        return request.Tracked is { AwaitsPreparation: false } tracked ? connections.Tracker.PrepareAsync(tracked) : default;
    }

    private async ValueTask<Reply> PrepareAndRunLateAsync(Command command, RespRequest request, TrackedRequest tracked)
    {
        tracked.AwaitsPreparation = false;
        await connections.Tracker.PrepareAsync(tracked);
        return await RunLate(command, request);
    }

    private async ValueTask<Reply> RunTrackedAsync(Command command, RespRequest request, TrackedRequest tracked)
    {
        connections.Tracker.NoteBegun(tracked);
        try
        {
            return await (
                NeedsTransaction(command, request) ? RunAsTransactionAsync(command, request) : command.RunAsync(session, request)
            );
        }
        finally
        {
            if (tracked.Writes)
            {
                await connections.Tracker.AfterWriteAsync(tracked);
            }
        }
    }

    // NOLOOP needs the footprint of a job, and only a transaction makes one job of an MSET or a DEL of several keys.
    private bool NeedsTransaction(Command command, RespRequest request) =>
        request.Tracked is { ToldBefore: not null }
        && command is { IsQueued: false, Store: { } store }
        && store.IsPlain(request)
        && ValueRoom.IsSmall(request.Length)
        && session is { R: null, W: null };

    private async ValueTask<Reply> RunAsTransactionAsync(Command command, RespRequest request)
    {
        var reply = await session.Keys.RunAsync(new Job([request.Kept()]) { IsTransaction = true, Footprint = request.Tracked!.Footprint });

        // A transaction has limits that the command does not have. A refused one has changed nothing.
        if (reply is Reply.Error && !Errors.IsUnknown(reply))
        {
            request.Tracked.Footprint!.Clear();
            return await command.RunAsync(session, request);
        }

        return reply is Reply.Array([var only]) ? only : reply;
    }

    // Completes when plain requests may be answered. `ofBatches`: see PlainRequests.EndAsync.
    private Task EndAsync(PlainRequests plain, Task ofBatches)
    {
        var ending = plain.EndAsync(ofBatches, session);
        return connections.Tracker.Count == 0 ? ending : InvalidateAsync(plain, ending);
    }

    private async Task InvalidateAsync(PlainRequests plain, Task ending)
    {
        await ending;
        if (plain.KeysWritten() is { Count: > 0 } keys)
        {
            await connections.Tracker.AfterWriteAsync(keys);
        }
    }
}
