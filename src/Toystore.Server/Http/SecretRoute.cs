using Microsoft.AspNetCore.Http;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>The route <c>/v1/cluster/secret</c>, from which a joining node gets the cluster keys. It is a POST, which nobody caches.</summary>
internal sealed class SecretRoute(GuardedCluster cluster)
{
    public ValueTask Handle(HttpContext context) =>
        HttpMethods.IsPost(context.Request.Method)
            ? Answer.Report(context, cluster.ExportKeysAsync(), HttpJson.Default.StringArray)
            : Answer.Problem(context, Problem.MethodNotAllowed("POST"));
}
