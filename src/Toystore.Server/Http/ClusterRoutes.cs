using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>The routes below <c>/v1/cluster/</c>: the cluster as an operator sees it.</summary>
internal sealed class ClusterRoutes(
    IClusterView cluster,
    ClusterKeyRoutes? keys,
    TopologyRoutes? topology,
    ChangeRoutes? changes,
    InspectionRoutes? inspection,
    SecretRoute? secret
)
{
    private readonly RepairRoute _repair = new(cluster);

    public ValueTask Handle(HttpContext context, Target target, ReadOnlySpan<char> path)
    {
        if (path is "repair")
        {
            return _repair.Handle(context, target);
        }

        if (path is "keys" && keys is not null)
        {
            return keys.Handle(context);
        }

        if (path is "secret" && secret is not null)
        {
            return secret.Handle(context);
        }

        if (path.StartsWith("topology", StringComparison.Ordinal) && topology is not null)
        {
            return topology.Handle(context, path[8..]);
        }

        if (path is "changes" or "moves" && changes is not null)
        {
            return path is "changes" ? changes.HandleChanges(context, target) : changes.HandleMoves(context);
        }

        if (inspection is not null && InspectionRoutes.Has(path))
        {
            return inspection.Handle(context, target, path);
        }

        var ofKey = path.StartsWith("keys/", StringComparison.Ordinal);
        if (!ofKey && path is not ("status" or "ring" or "hints"))
        {
            return Answer.Problem(context, Problem.NoSuchPath);
        }

        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
        {
            return Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }

        if (!ofKey)
        {
            return path is "status" ? Answer.Report(context, cluster.StatusAsync(context.RequestAborted), HttpJson.Default.ClusterStatus)
                : path is "ring" ? Answer.Report(context, cluster.RingAsync(context.RequestAborted), HttpJson.Default.RingStatus)
                : Answer.Report(context, cluster.HintsAsync(context.RequestAborted), HttpJson.Default.HintsReport);
        }

        return
            RequestParameters.TryRead(context.Request.Headers, target.Query, Parameters.Key, out var parameters, out var problem)
            && parameters.TryReadKey(path[5..], out var key, out problem)
            ? Answer.Report(context, cluster.PlacementAsync(key, context.RequestAborted), HttpJson.Default.KeyPlacement)
            : Answer.Problem(context, Problem.Invalid(problem));
    }
}
