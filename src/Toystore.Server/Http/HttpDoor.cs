using System.Globalization;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>
/// The HTTP door: Toystore's API over HTTP, as middleware. Dispatches on the target as it was sent, because a key is bytes: the decoded
/// path no longer shows which slashes were escaped and which dots were meant. Endpoint routing is not used for the same reason, and because
/// every request passes this dispatch, which is a few comparisons.
/// </summary>
internal sealed class HttpDoor(
    IToystore store,
    IClusterView cluster,
    IClusterKeys? keys,
    IClusterTopology? topology,
    IClusterChanges? changes,
    IClusterInspection? inspection,
    INodeHealth? health,
    INodeDrain? drain,
    HttpDoorOptions options,
    ValueRooms rooms,
    TimeProvider time,
    ILogger logger
)
{
    private readonly KeyRoutes _keys = new(store, options, rooms, time);
    private readonly CollectionRoutes _collections = new(store, options, rooms);
    private readonly ListRoute _list = new(store);
    private readonly ClusterRoutes _cluster = new(
        cluster,
        keys is null ? null : new ClusterKeyRoutes(keys, options),
        topology is null ? null : new TopologyRoutes(topology, options),
        changes is null ? null : new ChangeRoutes(changes, options),
        inspection is null ? null : new InspectionRoutes(inspection)
    );
    private readonly NodeRoutes _node = new(drain);
    private readonly HealthRoutes _health = new(health);
    private readonly OriginalRoutes _original = new(store, options, rooms);
    private readonly CopiesHeader? _copies = health is null ? null : new CopiesHeader(health);

    /// <summary>Answers a request, or hands it to <paramref name="next"/> if its path does not belong to this API.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        HttpSpans.AreWanted ? TraceAsync(context, next) : PassAsync(context, next);

    private async Task TraceAsync(HttpContext context, RequestDelegate next)
    {
        using var span = HttpSpans.Begin(context);
        await PassAsync(context, next);
        HttpSpans.End(span, context);
    }

    private Task PassAsync(HttpContext context, RequestDelegate next)
    {
        var target = Target.Of(context);
        var path = target.Path;
        ValueTask handling;
        if (health is { IsDraining: true } && HttpProtocol.IsHttp11(context.Request.Protocol))
        {
            context.Response.Headers.Connection = "close";
        }

        if (ForeignPage.Sent(context.Request))
        {
            handling = Answer.Problem(context, Problem.CrossSite);
        }
        else if (path.StartsWith("/v1/", StringComparison.Ordinal))
        {
            handling = Versioned(context, target, path[4..]);
        }
        else if (path.StartsWith("/health/", StringComparison.Ordinal))
        {
            handling = _health.Handle(context, path[8..]);
        }
        else if (options.Metrics is { } metrics && path is "/metrics")
        {
            handling =
                HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method)
                    ? new ValueTask(metrics(context))
                    : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }
        else if (options.OriginalRoutes && context.GetEndpoint() is null)
        {
            _copies?.Set(context.Response);
            handling = _original.Handle(context, path);
        }
        else
        {
            return next(context);
        }

        return handling.IsCompletedSuccessfully ? Completed(handling) : Guard(context, handling);
    }

    private ValueTask Versioned(HttpContext context, Target target, ReadOnlySpan<char> path)
    {
        if (path.StartsWith("keys", StringComparison.Ordinal))
        {
            if (path.Length == 4)
            {
                _copies?.Set(context.Response);
                return _list.Handle(context, target);
            }

            if (path[4] == '/')
            {
                _copies?.Set(context.Response);
                return _keys.Handle(context, target, path[5..]);
            }
        }

        if (path.StartsWith("collections/", StringComparison.Ordinal))
        {
            _copies?.Set(context.Response);
            return _collections.Handle(context, target, path[12..]);
        }

        if (path.StartsWith("cluster/", StringComparison.Ordinal))
        {
            return _cluster.Handle(context, target, path[8..]);
        }

        if (path.StartsWith("node/", StringComparison.Ordinal))
        {
            return _node.Handle(context, path[5..]);
        }

        return path.SequenceEqual("openapi.json") ? Page.OpenApi.Handle(context) : Answer.Problem(context, Problem.NoSuchPath);
    }

    private static Task Completed(ValueTask handling)
    {
        handling.GetAwaiter().GetResult();
        return Task.CompletedTask;
    }

    private async Task Guard(HttpContext context, ValueTask handling)
    {
        try
        {
            await handling;
        }
        catch (BadHttpRequestException exception) when (!context.Response.HasStarted)
        {
            context.Response.Headers.Connection = "close";
            await Answer.Problem(context, Problem.BadRequest(exception.StatusCode, exception.Message));
        }
        catch (Exception exception)
            when (exception is ConnectionResetException or ConnectionAbortedException || HasLeft(context, exception))
        {
            Log.ClientLeft(logger, exception.Message);
        }
        catch (OperationCanceledException) when (!context.Response.HasStarted)
        {
            await Answer.Problem(context, Problem.Unavailable("The node is stopping. Ask another one.", null, null));
        }
        catch (Exception exception) when (!context.Response.HasStarted)
        {
            Log.RequestFailed(logger, exception, context.Request.Method);
            await Answer.Problem(context, Problem.Internal);
        }
    }

    private static bool HasLeft(HttpContext context, Exception exception) =>
        exception is OperationCanceledException or IOException && context.RequestAborted.IsCancellationRequested;

    /// <summary>
    /// The response header that says that the cluster keeps fewer copies than it should. Its text is made once per change.
    /// </summary>
    private sealed class CopiesHeader(INodeHealth health)
    {
        private volatile Told _told = new(default, string.Empty);

        public void Set(HttpResponse response)
        {
            var copies = health.Copies;
            if (copies.Kept < copies.Wanted)
            {
                var told = _told;
                if (told.Copies != copies)
                {
                    _told = told = new Told(copies, string.Create(CultureInfo.InvariantCulture, $"{copies.Kept}/{copies.Wanted}"));
                }

                response.Headers[HeaderName.CopiesKept] = told.Text;
            }
        }

        private sealed record Told(CopyCount Copies, string Text);
    }
}
