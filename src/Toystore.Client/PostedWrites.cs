using System.Net;

namespace Toystore.Client;

/// <summary>
/// Sends the writes for one node as POST. When an answer is lost, proxies such as nginx repeat a PUT or a DELETE at another node, which
/// makes a conditional write run twice. If a proxy refuses the POST, the usual method is sent for a while.
/// </summary>
internal sealed class PostedWrites(ClientContext context)
{
    private static readonly TimeSpan RefusedFor = TimeSpan.FromSeconds(30); // the proxy may be reconfigured meanwhile

    private long _refusedUntil; // in ticks

    /// <summary>Makes a POST of a request that writes a key or a collection. Returns false if it stays as it is.</summary>
    public bool TryConvert(HttpRequestMessage request)
    {
        if (
            (request.Method != HttpMethod.Put && request.Method != HttpMethod.Delete)
            || context.Now.Ticks < Volatile.Read(ref _refusedUntil)
        )
        {
            return false;
        }

        var target = request.RequestUri!.PathAndQuery;
        var isKey = target.StartsWith(Requests.KeyRoot, StringComparison.Ordinal);
        if (!isKey && !target.StartsWith(ElementCalls.Root, StringComparison.Ordinal))
        {
            return false;
        }

        if (!isKey || request.Method == HttpMethod.Delete)
        {
            Requests.AddParameter(request, "method", request.Method == HttpMethod.Put ? "put" : "delete");
        }

        request.Method = HttpMethod.Post;
        return true;
    }

    /// <summary>Returns true, and remembers it, if a proxy before the node has refused such a POST without doing anything.</summary>
    public bool NoteIfRefused(Sent result)
    {
        var isRefused = result is Sent.Answered(var answer) && RefusesPost(answer);
        if (isRefused)
        {
            Volatile.Write(ref _refusedUntil, (context.Now + RefusedFor).Ticks);
        }

        return isRefused;
    }

    private static bool RefusesPost(Answer answer) =>
        answer.Status switch
        {
            HttpStatusCode.MethodNotAllowed => true,
            HttpStatusCode.Forbidden => !answer.IsOurs,
            _ => false,
        };
}
