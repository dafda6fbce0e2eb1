using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Toystore.Commands;
using Toystore.Node.Runtime;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>A connection to the Redis endpoint in memory. Disposing of it is like closing a socket: a running write goes on.</summary>
internal sealed class LocalConnection : DefaultConnectionContext, IConnectionLifetimeNotificationFeature
{
    private static readonly PipeOptions OnThreadPool = new(useSynchronizationContext: false);

    private readonly Pipe _requests = new(OnThreadPool);
    private readonly Pipe _replies = new(OnThreadPool);
    private readonly CancellationTokenSource _closing = new();

    /// <summary>Connects a caller to an endpoint.</summary>
    public LocalConnection(ConnectionHandler endpoint, Caller caller)
    {
        Caller = caller;
        Replies = _replies.Reader.AsStream();
        Transport = new ServerSide(_requests.Reader, _replies.Writer);
        RemoteEndPoint = caller.Origin.Host is { } host ? new IPEndPoint(host, caller.Origin.Port) : null;
        ConnectionClosedRequested = _closing.Token;
        Features.Set<IConnectionLifetimeNotificationFeature>(this);
        _ = Detached.Start(() => ServeAsync(endpoint), home: null);
    }

    /// <summary>The caller whose rights apply.</summary>
    public Caller Caller { get; }

    /// <summary>The replies, in RESP2. The stream ends, or a read is cancelled, if the endpoint closes the connection.</summary>
    public Stream Replies { get; }

    /// <inheritdoc/>
    public CancellationToken ConnectionClosedRequested { get; set; }

    /// <summary>Sends a request.</summary>
    public async Task SendAsync(Words request, CancellationToken cancellationToken)
    {
        ReplyWriter.Write(_requests.Writer, Reply.Of(request.Kept().All.Select(static word => new Reply.Bulk(word))), version: 2);
        await _requests.Writer.FlushAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public void RequestClose() => _closing.Cancel();

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason) => _replies.Reader.CancelPendingRead();

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        RequestClose();
        await _requests.Writer.CompleteAsync();
        await Replies.DisposeAsync();
        _closing.Dispose();
        await base.DisposeAsync();
    }

    private async Task ServeAsync(ConnectionHandler endpoint)
    {
        try
        {
            await endpoint.OnConnectedAsync(this);
        }
        finally
        {
            await _replies.Writer.CompleteAsync();
            await _requests.Reader.CompleteAsync();
        }
    }

    private sealed record ServerSide(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
