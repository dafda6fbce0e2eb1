using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The routes <c>/v1/cluster/topology</c>, and <c>/history</c> and <c>/force</c> below it: the members of the cluster, those of them that
/// decide on the topology, and earlier decisions. Every client may read. Only clients on the node's own machine may force a topology,
/// unless the options allow it to others, because clients need not authenticate.
/// </summary>
internal sealed class TopologyRoutes(IClusterTopology topology, HttpDoorOptions options)
{
    private const int BodyBytesMax = 16 * 1024;

    private static readonly Problem NoOrder = Problem.Invalid(
        "The body must be JSON like { \"epoch\": \"3f2a.7\", \"lost\": [\"n2\"] }: the topology that GET /v1/cluster/topology shows, and the members that will never come back."
    );

    /// <summary>Answers a request by its path below <c>topology</c>: empty, <c>/history</c>, or <c>/force</c>.</summary>
    public ValueTask Handle(HttpContext context, ReadOnlySpan<char> path)
    {
        var method = context.Request.Method;
        switch (path)
        {
            case "" or "/history":
                return !HttpMethods.IsGet(method) && !HttpMethods.IsHead(method)
                        ? Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"))
                    : path is "" ? Answer.Report(context, topology.TopologyAsync(context.RequestAborted), HttpJson.Default.TopologyReport)
                    : Answer.Report(context, topology.TopologyHistoryAsync(context.RequestAborted), HttpJson.Default.TopologyHistory);
            case "/force":
                return !HttpMethods.IsPost(method) ? Answer.Problem(context, Problem.MethodNotAllowed("POST"))
                    : options.ChangesFromElsewhere || FromHere.Is(context)
                        ? RequestBody.WithJsonAsync(context, BodyBytesMax, HttpJson.Default.ForceOrder, order => ForceAsync(context, order))
                    : Answer.Problem(context, Problem.ForcedFromElsewhere);
            default:
                return Answer.Problem(context, Problem.NoSuchPath);
        }
    }

    // The change goes on if its client disconnects: otherwise only half of the members might know of it.
    private ValueTask ForceAsync(HttpContext context, ForceOrder? order) =>
        order is { Epoch: not null }
            ? Answer.Report(context, topology.ForceTopologyAsync(order, CancellationToken.None), HttpJson.Default.ForceReport)
            : Answer.Problem(context, NoOrder);
}
