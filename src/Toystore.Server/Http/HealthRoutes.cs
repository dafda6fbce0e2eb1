using System.Text;
using Microsoft.AspNetCore.Http;
using Toystore.Node;

namespace Toystore.Server.Http;

/// <summary>
/// The routes for health checks. <c>/health/live</c>: the process answers. <c>/health/startup</c>: the node has started, or what it waits
/// for. <c>/health/ready</c>: the node can serve requests, or why it cannot. <c>/health/writable</c>: it is ready, and also reaches enough
/// members to write. None of them waits for a disk or another node.
/// </summary>
/// <remarks>
/// Only <c>/health/ready?settled=true</c> asks the members, until the node has settled after its start.
/// </remarks>
internal sealed class HealthRoutes(INodeHealth? health)
{
    private static readonly byte[] Live = "live\n"u8.ToArray();
    private static readonly byte[] Started = "started\n"u8.ToArray();
    private static readonly byte[] Ready = "ready\n"u8.ToArray();
    private static readonly byte[] Writable = "writable\n"u8.ToArray();

    public ValueTask Handle(HttpContext context, ReadOnlySpan<char> path)
    {
        if (path is not ("live" or "startup" or "ready" or "writable"))
        {
            return Answer.Problem(context, Problem.NoSuchPath);
        }

        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
        {
            return Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }

        context.Response.Headers.CacheControl = "no-store";
        if (path is "live")
        {
            return Answer.Text(context, StatusCodes.Status200OK, Live);
        }

        // A node that has left its cluster, or is being drained before it stops, has nothing to wait for.
        if (path is "startup" && health is null or { IsGone: true } or { IsDraining: true })
        {
            return Answer.Text(context, StatusCodes.Status200OK, Started);
        }

        var problem = health?.Problem ?? (path is "writable" ? health?.WriteProblem : null);
        if (problem is null && path is "ready" && health is ToystoreNode node && AsksIfSettled(context.Request))
        {
            return AnswerSettledAsync(context, node);
        }

        return problem is not null
            ? Answer.Text(
                context,
                health!.IsGone ? StatusCodes.Status410Gone : StatusCodes.Status503ServiceUnavailable,
                Encoding.UTF8.GetBytes(problem + "\n")
            )
            : Answer.Text(
                context,
                StatusCodes.Status200OK,
                path switch
                {
                    "startup" => Started,
                    "writable" => Writable,
                    _ => Ready,
                }
            );
    }

    private static bool AsksIfSettled(HttpRequest request) => bool.TryParse(request.Query["settled"], out var asks) && asks;

    private static async ValueTask AnswerSettledAsync(HttpContext context, ToystoreNode node) =>
        await (
            await node.SettlingProblemAsync(context.RequestAborted) is { } problem
                ? Answer.Text(context, StatusCodes.Status503ServiceUnavailable, Encoding.UTF8.GetBytes(problem + "\n"))
                : Answer.Text(context, StatusCodes.Status200OK, Ready)
        );
}
