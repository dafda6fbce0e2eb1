using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Toystore.Server.Access;
using Toystore.Tasks;

namespace Toystore.Server.Http;

/// <summary>
/// The HTTP endpoint: Toystore's API over HTTP, as middleware. Dispatches on the target as it was sent, because a key is bytes: the decoded
/// path no longer shows which slashes were escaped and which dots were meant. Endpoint routing is not used for the same reason, and because
/// every request passes this dispatch, which is a few comparisons.
/// </summary>
internal sealed class HttpDoor(
    IToystore store,
    ClusterServices cluster,
    INodeHealth? health,
    EndpointAccess access,
    HttpDoorOptions options,
    ValueMemoryPools rooms,
    TimeProvider time,
    ILogger logger
)
{
    private const string Exporter = "toystore-export"; // the User-Agent of `toystore export`

    private static readonly Problem RewrittenPath = Problem.Invalid(
        "The path has %252F, which a proxy may have made of a slash. Put the key into the query, as in /v1/keys/?key=a%2Fb, or the channel as name=. In .NET, upgrade the client."
    );

    private readonly AccessPassage _passage = new(access, "http");
    private readonly EventStreams _streams = new(rooms.BacklogsWith(logger), rooms.Watched, time);
    private readonly SharedCalls _shared = new(health, time);
    private readonly HealthRoutes _health = new(health);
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

        if (!IsOwn(context, path))
        {
            return next(context);
        }

        if (ForeignPage.Sent(context.Request))
        {
            handling = Answer.Problem(context, Problem.CrossSite);
        }
        else if (path.StartsWith("/health/", StringComparison.Ordinal) && context.Request.Path.StartsWithSegments("/health"))
        {
            // The programs that watch a node have no secret. A target like /health/../v1/keys is not theirs.
            handling = _health.Handle(context, path[8..]);
        }
        else
        {
            handling = AdmitAsync(context, target);
        }

        return handling.IsCompletedSuccessfully ? Completed(handling) : Guard(context, handling);
    }

    private bool IsOwn(HttpContext context, ReadOnlySpan<char> path) =>
        path.StartsWith("/v1/", StringComparison.Ordinal)
        || path.StartsWith("/health/", StringComparison.Ordinal)
        || (options.Metrics is not null && path is "/metrics")
        || (options.OriginalRoutes && context.GetEndpoint() is null);

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask AdmitAsync(HttpContext context, Target target)
    {
        var (caller, problem) = await _passage.IdentifyAsync(context);
        if (caller is null)
        {
            await AccessPassage.RefuseAsync(context, problem!);
        }
        else
        {
            await Route(context, target, caller);
        }
    }

    // Routes get the store and the cluster only through their caller, so none can forget to ask for a right.
    private ValueTask Route(HttpContext context, Target target, Caller caller)
    {
        // YARP adds this header, and forwards both %2F and %252F as %252F, so the name that was meant is lost.
        var path = target.Path;
        if (path.Contains("%252F", StringComparison.OrdinalIgnoreCase) && context.Request.Headers.ContainsKey("X-Forwarded-Host"))
        {
            return Answer.Problem(context, RewrittenPath);
        }

        if (path.StartsWith("/v1/", StringComparison.Ordinal))
        {
            return Versioned(context, target, path[4..], caller);
        }

        if (options.Metrics is { } metrics && path is "/metrics")
        {
            caller.Require(GuardedCluster.Info);
            return HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method)
                ? new ValueTask(metrics(context))
                : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }

        return path.StartsWith("/health/", StringComparison.Ordinal)
            ? Answer.Problem(context, Problem.NoSuchPath)
            : new OriginalRoutes(StoreOf(caller, context), options, rooms).Handle(context, target);
    }

    private ValueTask Versioned(HttpContext context, Target target, ReadOnlySpan<char> path, Caller caller)
    {
        var database = 0;
        if (IsAboutKeys(path) && !DatabaseParameter.TryTake(context.Request, ref target, out database))
        {
            return Answer.Problem(context, DatabaseParameter.Invalid);
        }

        if (!MethodParameter.TryApply(context.Request, ref target, path))
        {
            return Answer.Problem(context, MethodParameter.Invalid);
        }

        var isNode = cluster.Node is not null;
        if (!NumberedRequests.TryTake(context, ref target, isNode))
        {
            return Answer.Problem(context, NumberedRequests.NotRepeatable);
        }

        if (path.StartsWith("keys/", StringComparison.Ordinal))
        {
            var its = StoreOf(caller, context).InDatabase(database);
            return new KeyRoutes(its, options, rooms, time).Handle(context, target, path[5..]);
        }

        if (path is "keys")
        {
            NoteExport(context, caller);
            return new ListRoute(StoreOf(caller, context).InDatabase(database)).Handle(context, target);
        }

        if (path is "watch")
        {
            return new WatchRoute(new GuardedStore(store, caller, throws: true).InDatabase(database), _streams).HandleAsync(
                context,
                target
            );
        }

        if (path is "commands" or "transactions" || path.StartsWith("channels/", StringComparison.Ordinal))
        {
            var checking = new GuardedStore(Observed(caller), caller, throws: true).InDatabase(database);
            var routes = new CommandRoutes(checking, options, rooms, _streams);
            if (path is "commands" && SharedCalls.IsAskedFor(context))
            {
                return _shared.ServeAsync(context, caller, new SharedCallRoutes(checking, routes, options, rooms, health, isNode, logger));
            }

            return path is "commands" or "transactions"
                ? routes.HandleCommand(context, target, isTransaction: path is "transactions")
                : routes.HandleChannel(context, target, path[9..]);
        }

        if (path.StartsWith("collections/", StringComparison.Ordinal))
        {
            return new CollectionRoutes(StoreOf(caller, context).InDatabase(database), options, rooms, time).Handle(
                context,
                target,
                path[12..]
            );
        }

        if (path.StartsWith("backup", StringComparison.Ordinal) && cluster.Node is { } node)
        {
            return new BackupRoutes(new GuardedBackup(node.Backup, caller), rooms).HandleAsync(context, path[6..].ToString());
        }

        if (path is "cluster/slow" or "cluster/hot" or "cluster/big" && cluster.Node is not null)
        {
            return new InsightRoutes(new GuardedInsight(cluster.Node, caller), _streams).HandleAsync(context, target, path[8..].ToString());
        }

        var guarded = new GuardedCluster(cluster, caller);
        return path.StartsWith("cluster/", StringComparison.Ordinal)
                ? ClusterRoutesOf(guarded, caller, context).Handle(context, target, path[8..])
            : path.StartsWith("node/", StringComparison.Ordinal)
                ? new NodeRoutes(cluster.Drain is null ? null : guarded).Handle(context, path[5..])
            : path.StartsWith("access/", StringComparison.Ordinal) && cluster.Node is not null
                ? new AccessRoutes(guarded, caller).Handle(context, path[7..])
            : path is "openapi.json" ? Page.OpenApi.Handle(context)
            : Answer.Problem(context, Problem.NoSuchPath);
    }

    private static bool IsAboutKeys(ReadOnlySpan<char> path) =>
        path.StartsWith("keys/", StringComparison.Ordinal)
        || path.StartsWith("collections/", StringComparison.Ordinal)
        || path is "keys" or "watch" or "commands" or "transactions";

    // Users may change while a request waits for its body, or for the node's first topology.
    private IToystore StoreOf(Caller caller, HttpContext context)
    {
        _copies?.Set(context.Response);
        var isFinal = access.Node is null || caller.Identity.IsLasting || (access.Now.IsKnown && HttpMethods.IsGet(context.Request.Method));
        return caller.IsUnchecked && isFinal ? Observed(caller) : new GuardedStore(Observed(caller), caller, throws: true);
    }

    private IToystore Observed(Caller caller) => cluster.Node is { } node ? new CallerStore(store, node, caller) : store;

    // A client that has proved who it is may change the cluster from another machine, and over TLS also its keys.
    private ClusterRoutes ClusterRoutesOf(GuardedCluster guarded, Caller caller, HttpContext context)
    {
        var its = options with
        {
            ChangesFromElsewhere = options.ChangesFromElsewhere || caller.Identity.IsProved,
            KeysFromElsewhere = options.KeysFromElsewhere || (caller.Identity.IsProved && context.Request.IsHttps),
        };
        return new ClusterRoutes(
            guarded,
            cluster.Keys is null ? null : new ClusterKeyRoutes(guarded, its),
            cluster.Topology is null ? null : new TopologyRoutes(guarded, its),
            cluster.Changes is null ? null : new ChangeRoutes(guarded, its),
            cluster.Inspection is null ? null : new InspectionRoutes(guarded),
            cluster.Node is null ? null : new SecretRoute(guarded)
        );
    }

    private static void NoteExport(HttpContext context, Caller caller)
    {
        var request = context.Request;
        if (request.Headers.UserAgent == Exporter && string.IsNullOrEmpty(request.Query["after"]))
        {
            caller.Require(GuardedStore.Scan);
            var prefix = Encoding.UTF8.GetBytes(request.Query["prefix"].ToString());
            if (!caller.Log(caller.Entry(GuardedStore.Scan, "allowed", prefix) with { Detail = "export" }))
            {
                throw NotAllowedException.Unlogged();
            }
        }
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
        catch (NotAllowedException refusal) when (!context.Response.HasStarted)
        {
            await Answer.Problem(context, Problem.Of(refusal));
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
            await Answer.Problem(context, Problem.Stopping);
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
