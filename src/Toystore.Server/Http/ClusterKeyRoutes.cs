using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The route <c>/v1/cluster/keys</c>, which lists and changes the keys that encrypt gossip. Only clients on the node's own machine may use
/// it (<see cref="FromHere"/>), unless the options allow it to others, because clients need not authenticate.
/// </summary>
internal sealed class ClusterKeyRoutes(IClusterKeys keys, HttpDoorOptions options)
{
    private const int BodyBytesMax = 16 * 1024;

    private static readonly Problem NoChange = Problem.Invalid(
        "The body must be JSON like { \"step\": \"use\", \"key\": \"5f0c0b1e\" }: step is add, use or remove, and without may list members to leave out."
    );

    public ValueTask Handle(HttpContext context)
    {
        if (!options.KeysFromElsewhere && !FromHere.Is(context))
        {
            return Answer.Problem(context, Problem.KeysFromElsewhere);
        }

        var method = context.Request.Method;
        return HttpMethods.IsGet(method) || HttpMethods.IsHead(method)
                ? Answer.Report(context, keys.KeysAsync(context.RequestAborted), HttpJson.Default.KeysReport)
            : HttpMethods.IsPost(method)
                ? RequestBody.WithJsonAsync(context, BodyBytesMax, HttpJson.Default.KeyChange, change => ChangeAsync(context, change))
            : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD, POST"));
    }

    // The step goes on if its client disconnects: one that reached only half of the members would have to be repeated.
    private ValueTask ChangeAsync(HttpContext context, KeyChange? change) =>
        change is { Step: not null, Key: not null }
            ? Answer.Report(context, keys.ChangeKeysAsync(change, CancellationToken.None), HttpJson.Default.KeysReport)
            : Answer.Problem(context, NoChange);
}
