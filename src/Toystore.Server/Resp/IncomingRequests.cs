using System.IO.Pipelines;

namespace Toystore.Server.Resp;

/// <summary>
/// The requests that a client has sent and that have not begun, with their memory. Only the connection's reader uses this.
/// </summary>
internal sealed class IncomingRequests(
    PipeReader source,
    int bulkBytesMax,
    RespSession session,
    ReplyOutput output,
    ConnectionClosing closing,
    TimeProvider time
) : IDisposable
{
    private static readonly TimeSpan ReadAheadAfter = TimeSpan.FromMilliseconds(200);

    private readonly Arrivals _arrivals = new();
    private long _unfinishedBytes; // as last counted

    public RequestInput Input { get; } = new(source);

    public RespReader Parser { get; } = new(bulkBytesMax);

    private bool HasMore => Parser.HasMore || !Input.Unparsed.IsEmpty || Input.KeptBytes > 0;

    private bool MayReadAhead =>
        session is { IsAdmitted: true, HasLeft: false } && Input.CanReadAhead && Input.KeptBytes < session.Backlog.OneMax;

    /// <summary>Notes that bytes may have arrived behind the last request (<see cref="PipelinePlace"/>).</summary>
    public void NoteArrival() => _arrivals.NoteMore(HasMore);

    /// <summary>Returns the next request; null if the parser needs more bytes, or memory.</summary>
    public RespRequest? Next()
    {
        var request = Parser.Read(ref Input.Unparsed, isStranger: !session.IsAdmitted);
        request?.Place = _arrivals.Take(HasMore);
        return request;
    }

    /// <summary>
    /// Waits for earlier requests. If these wait for the client to read, it may have more to send first; and if they wait for elements,
    /// only the end of its bytes shows that it has left. So its bytes are read ahead: after a while in the first case, at once in the
    /// second.
    /// </summary>
    public async Task ReadAheadUntilAsync(Task requests)
    {
        var earlier = FollowAsync(requests);
        var hasWaited = false;
        while (!earlier.IsCompleted)
        {
            while (!earlier.IsCompleted && ((hasWaited && output.IsSending) || session.Blocked is not null) && MayReadAhead)
            {
                await Task.WhenAny(earlier, Input.ReadAhead());
                NoteArrival();
                CountUnfinished();
            }

            if (session.Blocked is not null && !Input.CanReadAhead)
            {
                closing.GiveUp(isGone: false); // TLS can end while its socket stays open
            }

            await earlier
                .WaitAsync(ReadAheadAfter, time)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            hasWaited = true;
        }

        await earlier;

        // Given the caller's own task, WhenAny and WaitAsync would continue on the thread pool, outside the connection's context.
        static async Task FollowAsync(Task task) => await task;
    }

    /// <summary>
    /// Counts the requests that were read ahead, the one that is being read, and the open transaction. Each counts until it begins.
    /// </summary>
    public void CountUnfinished()
    {
        var bytes = Input.KeptBytes + Parser.BytesWithoutRoom + (session.Transaction?.Memory ?? 0);
        if (ValueMemory.IsSmall(bytes))
        {
            bytes = 0;
        }

        session.Backlog.Add(bytes - _unfinishedBytes);
        _unfinishedBytes = bytes;
    }

    /// <inheritdoc/>
    public void Dispose() => Parser.Dispose();
}
