using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// Runs the requests of a connection whose time has come, and reports them to client-side caches (<see cref="Tracker"/>) and to the
/// statistics. It has no state, and serves both the reader and the <see cref="ReplyLoop"/>.
/// </summary>
internal sealed class RequestRunner(
    RespSession session,
    CommandTable commands,
    Connections connections,
    RequestRecorder recorder,
    ILogger logger
)
{
    private static readonly Reply Closed = new Reply.Error("TRYAGAIN The connection was closed before this request began.");

    /// <summary>Notes whether a request matters to client-side caches, and prepares it unless it is postponed.</summary>
    public ValueTask TrackAsync(Command? command, RespRequest request, bool isPostponed)
    {
        request.Tracked = command is null ? null : TrackedRequest.Of(connections.Tracker, session, commands, command, request);
        session.Tracking?.NoteTaken(command, request);
        request.Tracked?.AwaitsPreparation = isPostponed;
        return request.Tracked is { AwaitsPreparation: false } tracked ? connections.Tracker.PrepareAsync(tracked) : default;
    }

    public ValueTask<Reply> Run(Command command, RespRequest request)
    {
        try
        {
            return request.Tracked is { } tracked ? RunTrackedAsync(command, request, tracked) : command.RunAsync(session, request);
        }
        catch (Exception problem)
        {
            return ValueTask.FromException<Reply>(problem);
        }
    }

    /// <summary>Runs a request that has waited for its client to read, or for room. Its user may have lost the right meanwhile.</summary>
    public ValueTask<Reply> RunLate(Command command, RespRequest request) =>
        request.Tracked is { AwaitsPreparation: true } tracked ? PrepareAndRunLateAsync(command, request, tracked)
        : session.Caller.Refusal(command, request) is { } refusal ? new ValueTask<Reply>(refusal)
        : session.IsClosed ? new ValueTask<Reply>(Closed)
        : Run(command, request);

    /// <summary>Awaits a reply. A command may end with its error as an exception. A bug costs one request, and is logged.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> ReplyOfAsync(ValueTask<Reply> pending)
    {
        try
        {
            return await pending;
        }
        catch (CommandException refused)
        {
            return refused.Reply;
        }
        catch (Exception problem)
        {
            Log.Failed(logger, problem);
            return new Reply.Error("ERR The server failed unexpectedly; its log has the cause. The request may or may not have been done.");
        }
    }

    /// <summary>Records a request that has ended in the statistics.</summary>
    public void Observe(Command? command, RespRequest request, long began, Reply reply, long? nextSince = null)
    {
        var took = recorder.Record(command, request, began, nextSince ?? began);
        command?.Calls.Add(took, reply is Reply.Error);
        connections.Stats.Observe(reply);
    }

    /// <summary>Notes that the reply to a tracked request has been written.</summary>
    public void NoteAnswered(TrackedRequest tracked, Reply reply) => connections.Tracker.NoteAnswered(tracked, reply);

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
            return await command.RunAsync(session, request);
        }
        finally
        {
            if (tracked.Writes)
            {
                await connections.Tracker.AfterWriteAsync(tracked);
            }
        }
    }
}
