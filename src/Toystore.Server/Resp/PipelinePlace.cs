using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>The place of a request among those of its connection, which says whether the client has sent more behind it.</summary>
/// <remarks>
/// A refusal concerns one request, and the later ones still run. But go-redis sends a whole pipeline again if its first reply says to
/// retry, and would repeat their writes. So it gets such a refusal as <c>ERR CLUSTERDOWN ...</c> unless nothing has followed the request.
/// It does not retry that, and its <c>HasErrorPrefix</c> still finds the word. Any later byte counts, since the rest of the pipeline may
/// still be on its way.
/// </remarks>
/// <param name="Arrivals">The requests of the connection; null for a request that no client has sent.</param>
/// <param name="Number">The number of the request, from 1.</param>
internal readonly record struct PipelinePlace(Arrivals? Arrivals, long Number)
{
    private static readonly string[] RetriedWords = ["CLUSTERDOWN ", "TRYAGAIN ", "READONLY ", "LOADING "];

    /// <summary>Returns the form of a reply that does not make the client repeat other requests.</summary>
    public static Reply WithoutRetry(Reply reply, RespSession session) =>
        reply is Reply.Error error && IsRetried(error, session) ? error with { Text = $"ERR {error.Text}" } : reply;

    /// <summary>Returns the form in which the reply to this request is sent now.</summary>
    public Reply FormOf(Reply reply, RespSession session) =>
        reply is Reply.Error && Arrivals?.Begun > Number ? WithoutRetry(reply, session) : reply;

    private static bool IsRetried(Reply.Error error, RespSession session) =>
        session.Library.StartsWith("go-redis", StringComparison.Ordinal)
        && RetriedWords.Any(word => error.Text.StartsWith(word, StringComparison.Ordinal));
}

/// <summary>Counts the requests that arrive on a connection. Only its reader notes them; any thread may read <see cref="Begun"/>.</summary>
internal sealed class Arrivals
{
    private long _taken;
    private long _begun;

    /// <summary>The number of requests that were taken, plus one if bytes of another have arrived.</summary>
    public long Begun => Volatile.Read(ref _begun);

    /// <summary>Returns the place of the next request. <paramref name="hasMore"/>: true if bytes have arrived behind it.</summary>
    public PipelinePlace Take(bool hasMore)
    {
        _taken++;
        NoteMore(hasMore);
        return new PipelinePlace(this, _taken);
    }

    /// <summary>Notes whether bytes have arrived behind the last request that was taken.</summary>
    public void NoteMore(bool hasMore) => Volatile.Write(ref _begun, hasMore ? _taken + 1 : _taken);
}
