using Microsoft.AspNetCore.Http;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Server.Http;

/// <summary>
/// The two routes of the first Toystore: <c>GET /{key}</c> returns the last write, and a form sent to <c>/</c> is a write that wins over
/// all earlier ones. Only the correct status codes are new.
/// </summary>
internal sealed class OriginalRoutes(IToystore store, HttpDoorOptions options, ValueMemoryPools rooms)
{
    private const string Advice = "Use /v1/keys/{key}, which can.";

    private static readonly UnsupportedParameters NotForReads = new(UnsupportedParameters.OfReads, isWrite: false, Advice);
    private static readonly UnsupportedParameters NotForWrites = new(
        UnsupportedParameters.OfWrites | Parameters.Expiry,
        isWrite: true,
        Advice
    );
    private static readonly Problem NoDatabase = Problem.Invalid($"This request cannot take a database other than 0. {Advice}");
    private static readonly ReadOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly WriteOptions AsLastWrite = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly byte[] Success = "Success"u8.ToArray();

    public ValueTask Handle(HttpContext context, Target target)
    {
        var path = target.Path;
        var method = context.Request.Method;
        if (path.Length <= 1)
        {
            return HttpMethods.IsPost(method) ? Post(context, target)
                : HttpMethods.IsGet(method) || HttpMethods.IsHead(method) ? Page.Welcome.Handle(context)
                : Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD, POST"));
        }

        if (!HttpMethods.IsGet(method) && !HttpMethods.IsHead(method))
        {
            return Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }

        if (RefusalOf(context.Request, target, NotForReads) is { } refusal)
        {
            return Answer.Problem(context, refusal);
        }

        return PercentEncoding.TryDecodeKey(path[1..], out var key, out var problem)
            ? GetAsync(context, key)
            : Answer.Problem(context, Problem.Invalid(problem));
    }

    private static Problem? RefusalOf(HttpRequest request, Target target, UnsupportedParameters unsupported) =>
        DatabaseParameter.TryTake(request, ref target, out var database) && database == 0 ? unsupported.Check(request, target) : NoDatabase;

    private async ValueTask GetAsync(HttpContext context, Key key)
    {
        var (outcome, place) = await rooms.Reads.ReadAsync(store, key, LastWrite, context.RequestAborted);
        using var _ = place;
        if (outcome is ReadOutcome.Found found)
        {
            await ReadAnswer.One(context, found.Values[^1]);
        }
        else
        {
            await Answer.Problem(context, Problem.Of(outcome));
        }
    }

    private ValueTask Post(HttpContext context, Target target)
    {
        if (RefusalOf(context.Request, target, NotForWrites) is { } refusal)
        {
            return Answer.Problem(context, refusal);
        }

        if (!Form.Understands(context.Request.ContentType))
        {
            return Answer.Problem(context, Problem.UnsupportedForm(context.Request.ContentType));
        }

        return RequestBody.IsTooLarge(context.Request, Form.BodyBytesMax(options.ValueBytesMax))
            ? Answer.Problem(context, Problem.TooLarge(options.ValueBytesMax))
            : PostAsync(context);
    }

    private async ValueTask PostAsync(HttpContext context)
    {
        using var place = await rooms.Writes.TakeAsync(
            await RequestBody.BytesAsync(context, Form.BodyBytesMax(options.ValueBytesMax)),
            cancellationToken: context.RequestAborted
        );
        if (!place.IsThere || await RequestBody.ReadAsync(context, Form.BodyBytesMax(options.ValueBytesMax)) is not { } body)
        {
            await Answer.Problem(context, place.IsThere ? Problem.TooLarge(options.ValueBytesMax) : Problem.NoRoomForBody);
            return;
        }

        var form = await Form.ReadAsync(context.Request.ContentType, body);
        if (form.Problem is not null)
        {
            await Answer.Problem(context, Problem.Invalid(form.Problem));
        }
        else if (form.Value.Bytes.Length > options.ValueBytesMax)
        {
            await Answer.Problem(context, Problem.TooLarge(options.ValueBytesMax));
        }
        else
        {
            await PutAsync(context, form.Key, form.Value);
        }
    }

    private async ValueTask PutAsync(HttpContext context, Key key, Value value)
    {
        try
        {
            var outcome = await store.PutAsync(key, value, AsLastWrite, CancellationToken.None);
            if (outcome is WriteOutcome.Done)
            {
                await Answer.Text(context, StatusCodes.Status200OK, Success);
            }
            else
            {
                await WriteAnswer.WriteAsync(context, outcome);
            }
        }
        catch (OperationCanceledException)
        {
            await Answer.Problem(context, WriteAnswer.GivenUp);
        }
    }
}
