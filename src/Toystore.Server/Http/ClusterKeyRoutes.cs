using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The route <c>/v1/cluster/keys</c>, which lists and changes the keys that encrypt gossip. Only clients on the node's own machine may use
/// it (<see cref="FromHere"/>), unless the options allow it to others, because clients need not authenticate.
/// </summary>
internal sealed class ClusterKeyRoutes(IClusterKeys keys, HttpDoorOptions options)
{
    private const int BodyBytesMax = 16 * 1024;

    public ValueTask Handle(HttpContext context)
    {
        if (!options.KeysFromElsewhere && !FromHere.Is(context))
        {
            return Answer.Problem(context, Problem.KeysFromElsewhere);
        }

        var method = context.Request.Method;
        return HttpMethods.IsGet(method) || HttpMethods.IsHead(method)
                ? Answer.Report(context, keys.KeysAsync(context.RequestAborted), HttpJson.Default.KeysReport)
            : HttpMethods.IsPost(method) ? ChangeAsync(context)
            : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD, POST"));
    }

    private async ValueTask ChangeAsync(HttpContext context)
    {
        if (await RequestBody.ReadAsync(context, BodyBytesMax) is not { } body)
        {
            await Answer.Problem(context, Problem.TooLarge(BodyBytesMax));
            return;
        }

        var change = RequestBody.Parse(body, HttpJson.Default.KeyChange);
        if (change is not { Step: not null, Key: not null })
        {
            await Answer.Problem(
                context,
                Problem.Invalid(
                    "The body must be JSON like { \"step\": \"use\", \"key\": \"5f0c0b1e\" }: step is add, use or remove, and without may list members to leave out."
                )
            );
            return;
        }

        // The step goes on if its client disconnects: one that reached only half of the members would have to be repeated.
        await Answer.Json(context, await keys.ChangeKeysAsync(change, CancellationToken.None), HttpJson.Default.KeysReport);
    }
}
