using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The route <c>/v1/node/drain</c>, which asks the clients of this node to use other nodes (POST), takes that back (DELETE), or reports the
/// progress (GET).
/// </summary>
internal sealed class NodeRoutes(INodeDrain? drain)
{
    public ValueTask Handle(HttpContext context, ReadOnlySpan<char> path)
    {
        if (path is not "drain" || drain is null)
        {
            return Answer.Problem(context, Problem.NoSuchPath);
        }

        var method = context.Request.Method;
        var cancellationToken = context.RequestAborted;
        var type = HttpJson.Default.DrainReport;
        return HttpMethods.IsGet(method) || HttpMethods.IsHead(method)
                ? Answer.Report(context, drain.DrainReportAsync(cancellationToken), type)
            : HttpMethods.IsPost(method) ? Answer.Report(context, drain.DrainAsync(cancellationToken), type)
            : HttpMethods.IsDelete(method) ? Answer.Report(context, drain.ResumeAsync(cancellationToken), type)
            : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD, POST, DELETE"));
    }
}
