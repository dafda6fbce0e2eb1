using System.Net;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;

namespace Toystore.Client;

/// <summary>
/// A watch or a subscription over HTTP. When its node fails or falls silent, it goes on at another one, and keeps trying for as long as
/// none answers. Only a refusal ends it, or a cluster that cannot be reached at the start.
/// </summary>
/// <param name="sender">The way to the nodes.</param>
/// <param name="request">Creates the request for a node, given the last cursor if there is one.</param>
/// <param name="read">Reads the data of an event; null for one to pass over.</param>
internal sealed class StreamCall<T>(
    NodeSender sender,
    Func<Uri, WatchCursor?, HttpRequestMessage> request,
    Func<ReadOnlySpan<byte>, T?> read
)
    where T : class
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(12); // a node sends a ping every 5 s
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>False to give up when no node answers, even after the stream has begun.</summary>
    public bool WaitsForCluster { get; init; } = true;

    /// <summary>Returns the events.</summary>
    /// <exception cref="ToystoreException">The request was refused, or no node could be reached at the start.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed of.</exception>
    public async IAsyncEnumerable<T> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        WatchCursor? cursor = null;
        var hasBegun = false;
        while (true)
        {
            var sent = await sender.SendAsync(CallKind.Read, node => request(node, cursor), SilenceMax, cancellationToken);
            if (sent is Sent.Streaming(var response) { Link: { } link })
            {
                hasBegun = true;
                await foreach (var change in ReadAsync(response, link, cancellationToken))
                {
                    cursor = (change is WatchEvent watched ? WatchJson.CursorOf(watched) : null) ?? cursor;
                    yield return change;
                }

                link.Monitor.Doubt();
            }
            else if (!sender.Context.IsDisposed && ProblemOf(sent, hasBegun && WaitsForCluster) is { } problem)
            {
                throw problem;
            }

            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, sender.Context.Disposed);
            await Task.WhenAny(Task.Delay(RetryPause, sender.Context.Time, ending.Token));
        }
    }

    // Returns null if another attempt may succeed.
    private ToystoreException? ProblemOf(Sent sent, bool hasBegun) =>
        sent switch
        {
            Sent.Answered({ Status: HttpStatusCode.NotFound } answer) when !hasBegun => new(answer.Detail),
            Sent.Answered(
                {
                    Status: < HttpStatusCode.InternalServerError
                        and not (HttpStatusCode.NotFound or HttpStatusCode.TooManyRequests or HttpStatusCode.Gone)
                } answer
            ) => new(answer.Detail) { Reason = answer.IsDenied ? ToystoreError.AccessDenied : ToystoreError.Invalid },
            Sent.Nowhere(var detail) when !hasBegun => new(detail) { IsTransient = true },
            Sent.Answered(var answer) when !WaitsForCluster => new(answer.Detail) { IsTransient = true },
            Sent.Lost(var detail) when !WaitsForCluster => new(detail) { IsTransient = true },
            _ => null,
        };

    // Ends when the connection does, or its node is silent.
    private async IAsyncEnumerable<T> ReadAsync(
        HttpResponseMessage response,
        NodeLink link,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var owned = response;
        using var whenDisposed = sender.Context.Disposed.Register(response.Dispose); // also while the watcher takes its time
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.NextSilence, sender.Context.Disposed);
        await using var timer = sender.Context.CreateTimer(silence.Cancel);
        var parser = SseParser.Create(await response.Content.ReadAsStreamAsync(cancellationToken), (_, bytes) => read(bytes));
        await using var items = parser.EnumerateAsync(silence.Token).GetAsyncEnumerator(silence.Token);
        while (await MovesAsync())
        {
            sender.NoteUse();
            if (items.Current.Data is { } change)
            {
                yield return change;
            }
        }

        async ValueTask<bool> MovesAsync()
        {
            try
            {
                timer.Change(SilenceMax, Timeout.InfiniteTimeSpan);
                return await items.MoveNextAsync();
            }
            catch (Exception end) when (end is IOException or HttpRequestException or OperationCanceledException or ObjectDisposedException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                return false;
            }
            finally
            {
                timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan); // the watcher may take its time
            }
        }
    }
}
