using System.IO.Pipelines;
using System.Net.Sockets;

namespace Toystore.Server.Resp;

/// <summary>The closing of a connection, after which it takes no more requests. Safe to use from any thread.</summary>
internal sealed class ConnectionClosing(PipeReader input, RespSession session, TimeProvider time)
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _endedAt; // when the client was found to send nothing more; 0 before

    /// <inheritdoc cref="RespSession.Ended"/>
    public Task Ended => _ended.Task;

    /// <summary>True if an exception only says that the connection has ended.</summary>
    public static bool IsEnd(Exception problem) =>
        problem is OperationCanceledException or IOException or SocketException or ObjectDisposedException;

    /// <summary>
    /// Ends the connection, because the node stops or the client is to be disconnected. Requests in progress are answered, and no more are
    /// read.
    /// </summary>
    public void End()
    {
        GiveUp(isGone: true);
        input.CancelPendingRead();
    }

    /// <summary>
    /// Notes that the client sends nothing more, so that its requests that a pause holds back never begin. If the client
    /// <paramref name="isGone"/>, it reads nothing more either, and a long listing ends.
    /// </summary>
    public void GiveUp(bool isGone)
    {
        if (isGone)
        {
            session.HasLeft = true;
        }

        Interlocked.CompareExchange(ref _endedAt, time.GetTimestamp(), 0);
        _ended.TrySetResult();
    }

    /// <summary>Returns the time since the client has stopped sending; null while it may send more.</summary>
    public TimeSpan? ClosedFor(Socket? socket)
    {
        var byKernel = TcpState.ClosedFor(socket);
        if (byKernel is null && !_ended.Task.IsCompleted)
        {
            return null;
        }

        GiveUp(isGone: false);
        return byKernel ?? time.GetElapsedTime(Volatile.Read(ref _endedAt));
    }
}
