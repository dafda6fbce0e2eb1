using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The routes <c>/v1/cluster/changes</c> and <c>/v1/cluster/moves</c>: members that join and leave, and how far the data have followed.
/// Every client may read, and have a change planned. Only clients on the node's own machine may make a change, unless the options allow it
/// to others, because clients need not authenticate.
/// </summary>
internal sealed class ChangeRoutes(IClusterChanges changes, HttpDoorOptions options)
{
    private const int BodyBytesMax = 64 * 1024;

    private static readonly Problem NoOrder = Problem.Invalid(
        "The body must be JSON like { \"changes\": [ { \"what\": \"leave\", \"node\": \"n2\" } ] }. GET /v1/openapi.json lists the possible changes."
    );

    /// <summary>Answers a POST with the outcome of the changes in its body.</summary>
    public ValueTask HandleChanges(HttpContext context, Target target) =>
        !HttpMethods.IsPost(context.Request.Method) ? Answer.Problem(context, Problem.MethodNotAllowed("POST"))
        : TryReadPlan(target.Query, out var isPlan)
            ? RequestBody.WithJsonAsync(context, BodyBytesMax, HttpJson.Default.ChangeOrder, order => ChangeAsync(context, order, isPlan))
        : Answer.Problem(context, Problem.Invalid("The only query parameter is plan=true, which shows the plan and changes nothing."));

    /// <summary>Answers a GET with the slots that move.</summary>
    public ValueTask HandleMoves(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method)
            ? Answer.Report(context, changes.MovesAsync(context.RequestAborted), HttpJson.Default.MovesReport)
            : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));

    private static bool TryReadPlan(ReadOnlySpan<char> query, out bool isPlan)
    {
        isPlan = false;
        var reader = new QueryReader(query);
        while (reader.Next(out var name, out var value))
        {
            if (name is not "plan" || !bool.TryParse(value, out isPlan))
            {
                return false;
            }
        }

        return true;
    }

    private ValueTask ChangeAsync(HttpContext context, ChangeOrder? order, bool isPlan)
    {
        if (order is not { Changes.Count: > 0 } || order.Changes.Any(change => change is not { What: not null }))
        {
            return Answer.Problem(context, NoOrder);
        }

        order = order with { PlanOnly = order.PlanOnly || isPlan };

        // A change goes on if its client disconnects; the node gives up by itself if no decision can be reached.
        var cancellationToken = order.PlanOnly ? context.RequestAborted : CancellationToken.None;
        return order.PlanOnly || options.ChangesFromElsewhere || FromHere.Is(context)
            ? Answer.Report(context, changes.ChangeAsync(order, cancellationToken), HttpJson.Default.ChangeReport)
            : Answer.Problem(context, Problem.ChangedFromElsewhere);
    }
}
