using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Toystore.Server.Resp;

namespace Toystore.Server.Http;

/// <summary>Answers requests with server-sent events, until their clients leave or the server stops.</summary>
/// <param name="backlogs">The clients' share of memory.</param>
/// <param name="largeValues">The limit for the large values that watchers are sent at a time.</param>
/// <param name="time">The clock for pings.</param>
internal sealed class EventStreams(Backlogs backlogs, ValueMemory largeValues, TimeProvider time)
{
    private const string MediaType = "text/event-stream";
    private const int FlushBytes = 16 << 10;

    private static readonly TimeSpan BetweenPings = TimeSpan.FromSeconds(5);

    /// <summary>
    /// True if a request for a stream accepts nothing else, as that of a browser's <c>EventSource</c>. It closes for good at any status
    /// but 200, so a temporary problem has to be answered with <see cref="AskToRetry"/>.
    /// </summary>
    public static bool IsFromEventSource(HttpContext context)
    {
        if (!HttpMethods.IsGet(context.Request.Method) || context.Request.Headers.Accept != MediaType)
        {
            return false;
        }

        var path = Target.Of(context).Path;
        return path is "/v1/watch" || path.StartsWith("/v1/channels/", StringComparison.Ordinal);
    }

    /// <summary>Answers with a stream that has the reason as a comment, asks its client to reconnect in a second, and ends.</summary>
    public static ValueTask AskToRetry(HttpContext context, string reason)
    {
        SetHeaders(context.Response);
        return Answer.Bytes(context, Encoding.UTF8.GetBytes($": {reason.ReplaceLineEndings(" ")}\nretry: 1000\n\n"));
    }

    /// <summary>Sends the events that <paramref name="open"/> returns. <paramref name="write"/> leaves out the last line's end.</summary>
    public async ValueTask AnswerAsync<T>(
        HttpContext context,
        Func<IWatcherMemory, CancellationToken, IAsyncEnumerable<T>> open,
        Action<IBufferWriter<byte>, T> write
    )
    {
        var stopping = context.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        var evicted = new CancellationTokenSource(); // not disposed, since an eviction may be under way when the request ends
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping, evicted.Token);
        using var backlog = backlogs.Open($"{context.Connection.RemoteIpAddress}:{context.Connection.RemotePort}", evicted.Cancel, "HTTP");
        try
        {
            var events = open(new StreamMemory(backlog, largeValues, time), ending.Token);
            await SendAsync(new Output(context.Response, backlog, ending.Token), events, write, ending);
        }
        catch (ToystoreException failure) when (!context.Response.HasStarted)
        {
            await Answer.Problem(context, Problem.Of(failure));
        }
        catch (OperationCanceledException) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            var state = evicted.IsCancellationRequested ? "short of memory" : "stopping";
            await Answer.Problem(context, Problem.Later($"The node is {state}. Ask another one."));
        }
        catch (Exception end)
            when (end is OperationCanceledException
                || (end is ToystoreException or Access.NotAllowedException && context.Response.HasStarted)
            )
        {
            // The stream ends. A client that connects again is told why.
        }
    }

    private static void SetHeaders(HttpResponse response)
    {
        response.ContentType = MediaType;
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no"; // or nginx holds the events back
    }

    // The response begins with the first event or ping, so that a wrong cursor or a missing right gets its status.
    private async Task SendAsync<T>(
        Output output,
        IAsyncEnumerable<T> source,
        Action<IBufferWriter<byte>, T> write,
        CancellationTokenSource ending
    )
    {
        await using var events = source.GetAsyncEnumerator(ending.Token);
        var next = events.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                var hasEvent = next.IsCompletedSuccessfully && await next;
                if (!hasEvent)
                {
                    await output.FlushAsync();
                }

                if (!await ArrivesAsync(next))
                {
                    output.Buffer.Write("event: ping\ndata: {}\n\n"u8);
                    continue;
                }

                if (!await next)
                {
                    return;
                }

                write(output.Buffer, events.Current);
                output.Buffer.Write("\n\n"u8);

                // A large value keeps its turn until the next event is asked for, so it is sent first.
                if (output.Buffer.WrittenCount >= FlushBytes)
                {
                    await output.FlushAsync();
                }

                next = events.MoveNextAsync().AsTask();
            }
        }
        finally
        {
            ending.Cancel();
            await EndOfAsync(next); // an enumerator cannot be disposed of while it moves
        }
    }

    private async ValueTask<bool> ArrivesAsync(Task next)
    {
        await EndOfAsync(next.WaitAsync(BetweenPings, time));
        return next.IsCompleted;
    }

    // Observes the exception of the task, since an application that hosts the node may log unobserved ones.
    private static async ValueTask EndOfAsync(Task task) => _ = (task.IsCompleted ? task : await Task.WhenAny(task)).Exception;

    // Events are not written straight to the response: once its client has left, that hands out empty buffers, at which a writer throws.
    private sealed class Output(HttpResponse response, Backlogs.Backlog backlog, CancellationToken cancellationToken)
    {
        private const int PieceBytes = 64 << 10;

        public ArrayBufferWriter<byte> Buffer { get; private set; } = new();

        public async ValueTask FlushAsync()
        {
            if (Buffer.WrittenCount == 0)
            {
                return;
            }

            if (!response.HasStarted)
            {
                SetHeaders(response);
            }

            var counted = Math.Min(Buffer.Capacity, backlog.OneMax);
            backlog.Add(counted);
            for (var sent = 0; sent < Buffer.WrittenCount; sent += PieceBytes)
            {
                var piece = Buffer.WrittenMemory.Slice(sent, Math.Min(PieceBytes, Buffer.WrittenCount - sent));
                await response.BodyWriter.WriteAsync(piece, cancellationToken);
            }

            backlog.Add(-counted);
            Buffer = new(); // so that an idle stream holds nothing
        }
    }
}
