using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Toystore.Calls;
using Toystore.Node;

namespace Toystore.Server.Http;

/// <summary>
/// Tracing spans for requests about keys and for shared calls, below the span that the client names in <c>traceparent</c>. If the
/// application makes spans of its own for its requests, none are added.
/// </summary>
/// <remarks>
/// ASP.NET's own spans would contain the path, and so the key, which may be a secret. Each request would also cost more as soon as such
/// spans are enabled.
/// </remarks>
internal static class HttpSpans
{
    private static readonly ActivitySource Source = new(ToystoreNode.ActivitySourceName);

    /// <summary>True if spans have a listener, and the request has no span yet.</summary>
    public static bool AreWanted => Source.HasListeners() && Activity.Current is null;

    /// <summary>Starts the span of a request; null if the request is not about keys.</summary>
    public static Activity? Begin(HttpContext context)
    {
        var request = context.Request;
        if (RouteOf(Target.Of(context).Path) is not { } route || !IsKnown(request.Method) || SharedCalls.IsAskedFor(context))
        {
            return null;
        }

        _ = ActivityContext.TryParse(request.Headers.TraceParent, request.Headers.TraceState, isRemote: true, out var client);
        var span = Start($"{request.Method} {route}", client);
        return span is { IsAllDataRequested: true }
            ? span.SetTag("http.request.method", request.Method).SetTag("http.route", route).SetTag("url.scheme", request.Scheme)
            : span; // it only tells the spans below that the request is not sampled
    }

    /// <summary>Notes the status of the response in a request's span.</summary>
    public static void End(Activity? span, HttpContext context)
    {
        if (span is not { IsAllDataRequested: true })
        {
            return;
        }

        var status = context.Response.StatusCode;
        span.SetTag("http.response.status_code", status);
        if (status >= StatusCodes.Status500InternalServerError)
        {
            span.SetStatus(ActivityStatusCode.Error);
        }
    }

    /// <summary>Starts the span of a call on a shared connection; null if nobody listens, or the call has no trace context.</summary>
    public static Activity? Begin(SharedCall call, ActivityContext? client) =>
        client is { } parent && Source.HasListeners() ? Start(NameOf(call), parent) : null;

    /// <summary>Notes the reply in the span of a call on a shared connection.</summary>
    public static void End(Activity? span, SharedReply reply)
    {
        if (reply is SharedReply.Failed { Status: >= StatusCodes.Status500InternalServerError })
        {
            span?.SetStatus(ActivityStatusCode.Error);
        }
    }

    // Without a current span, the node would take the client's request for the root of a new trace.
    private static Activity? Start(string name, ActivityContext client)
    {
        var span = Untraced.Includes(client) ? null : Source.StartActivity(name, ActivityKind.Server, client);
        if (span is null && client != default)
        {
            Untraced.Begin();
        }

        return span;
    }

    private static string NameOf(SharedCall call) =>
        call switch
        {
            SharedCall.Read => "shared read",
            SharedCall.Write => "shared write",
            _ => "shared command",
        };

    // Other methods are refused. They can be any text, and there must be few names of spans.
    private static bool IsKnown(string method) =>
        HttpMethods.IsGet(method)
        || HttpMethods.IsHead(method)
        || HttpMethods.IsPut(method)
        || HttpMethods.IsPost(method)
        || HttpMethods.IsDelete(method);

    private static string? RouteOf(ReadOnlySpan<char> path) =>
        path is "/v1/keys" ? "/v1/keys"
        : path is "/v1/commands" ? "/v1/commands"
        : path is "/v1/transactions" ? "/v1/transactions"
        : path.StartsWith("/v1/keys/", StringComparison.Ordinal) ? "/v1/keys/{key}"
        : path.StartsWith("/v1/collections/", StringComparison.Ordinal) ? "/v1/collections/{key}"
        : null;
}
