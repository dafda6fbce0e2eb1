using Microsoft.AspNetCore.Http;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>The route <c>/v1/cluster/secret</c>, where a joining node gets the cluster keys. A POST, so that nobody caches it.</summary>
internal sealed class SecretRoute(GuardedCluster cluster)
{
    public ValueTask Handle(HttpContext context) =>
        HttpMethods.IsPost(context.Request.Method)
            ? Answer.Report(context, cluster.ExportKeysAsync(), HttpJson.Default.StringArray)
            : Answer.Problem(context, Problem.MethodNotAllowed("POST"));
}
