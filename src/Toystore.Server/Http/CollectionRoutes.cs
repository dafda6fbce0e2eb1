using System.Diagnostics.CodeAnalysis;
using System.Text;
using Microsoft.AspNetCore.Http;
using Toystore.Core;

namespace Toystore.Server.Http;

/// <summary>The route <c>/v1/collections/{key}</c>, which reads, adds and removes the elements of a collection.</summary>
internal sealed class CollectionRoutes(IToystore store, HttpDoorOptions options, ValueMemoryPools rooms, TimeProvider time)
{
    private const string Allow = "GET, HEAD, POST, PUT, DELETE";

    private static readonly UnsupportedParameters NotForReads = new(
        UnsupportedParameters.OfReads,
        isWrite: false,
        "Leave it out: collections use the cluster's quorums."
    );

    private static readonly UnsupportedParameters NotForWrites = new(
        UnsupportedParameters.OfWrites,
        isWrite: true,
        "Leave it out: collections use the cluster's quorums and durability. For a condition, or to make a retry safe, use \"expect\" in POST /v1/transactions."
    );

    private readonly int _bodyBytesMax = BodyBytesMax(options);

    /// <summary>
    /// Returns the length of the largest body. Any page can be written back: it has one element of the largest size, or many small ones,
    /// and JSON takes up to 6 bytes for one.
    /// </summary>
    public static int BodyBytesMax(HttpDoorOptions options) =>
        (int)Math.Min(640 << 20, (6L * Math.Max(options.ValueBytesMax, ElementRules.PageBytes)) + (1 << 20));

    public ValueTask Handle(HttpContext context, Target target, ReadOnlySpan<char> keyText)
    {
        var method = context.Request.Method;
        var reads = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        string[]? allowed =
            reads ? ["key", "name", "after", "limit", "raw"]
            : HttpMethods.IsDelete(method) ? ["key", "name"]
            : HttpMethods.IsPost(method) || HttpMethods.IsPut(method) ? ["key", "ttl", "expires-at"]
            : null;
        if (allowed is null)
        {
            return Answer.Problem(context, Problem.MethodNotAllowed(Allow));
        }

        if ((reads ? NotForReads : NotForWrites).Check(context.Request, target) is { } refusal)
        {
            return Answer.Problem(context, refusal);
        }

        if (!TryReadQuery(target.Query, allowed, out var query, out var problem) || !TryReadKey(keyText, query, out var key, out problem))
        {
            return Answer.Problem(context, Problem.Invalid(problem));
        }

        if (reads)
        {
            return
                TryReadOptions(query, out var read, out problem)
                && ParameterText.TryBoolean("Toystore-Touch", context.Request.Headers["Toystore-Touch"], out var touches, out problem)
                ? ReadAsync(context, key, read with { IsNoTouch = touches == false })
                : Answer.Problem(context, Problem.Invalid(problem));
        }

        DateTimeOffset? expiry = null;
        if (!HttpMethods.IsDelete(method) && !TryReadExpiry(context.Request, target, out expiry, out problem))
        {
            return Answer.Problem(context, Problem.Invalid(problem));
        }

        return RequestBody.IsTooLarge(context.Request, _bodyBytesMax)
            ? Answer.Problem(context, Problem.TooLarge(options.ValueBytesMax))
            : WriteAsync(context, key, query.GetValueOrDefault("name"), expiry);
    }

    private bool TryReadExpiry(HttpRequest request, Target target, out DateTimeOffset? expiry, [NotNullWhen(false)] out string? problem)
    {
        expiry = null;
        return RequestParameters.TryRead(request.Headers, target.Query, Parameters.Key | Parameters.Expiry, out var given, out problem)
            && ParameterText.TryExpiry(given[Parameters.ExpiresAt], given[Parameters.Ttl], time, out expiry, out problem);
    }

    private static bool TryReadQuery(
        ReadOnlySpan<char> text,
        string[] allowed,
        out Dictionary<string, byte[]> query,
        [NotNullWhen(false)] out string? problem
    )
    {
        query = [];
        problem = null;
        var reader = new QueryReader(text);
        while (problem is null && reader.Next(out var name, out var value))
        {
            problem =
                !allowed.Contains(name.ToString())
                    ? $"The query parameter '{name}' is unknown; this request takes {string.Join(", ", allowed)}."
                : !PercentEncoding.TryDecode(value, int.MaxValue, out var bytes)
                    ? $"The query parameter '{name}' cannot be read: write each byte that is not a letter or digit as % and two hexadecimal digits."
                : !query.TryAdd(name.ToString(), bytes) ? $"The query parameter '{name}' is given twice."
                : null;
        }

        return problem is null;
    }

    private static bool TryReadKey(
        ReadOnlySpan<char> path,
        Dictionary<string, byte[]> query,
        out Key key,
        [NotNullWhen(false)] out string? problem
    )
    {
        if (!query.TryGetValue("key", out var bytes))
        {
            return PercentEncoding.TryDecodeKey(path, out key, out problem);
        }

        problem =
            Key.TryCreate(bytes, out key) && path.IsEmpty
                ? null
                : "A key has 1 to 4096 bytes, and goes in the path or in the query, but not in both.";
        return problem is null;
    }

    private static bool TryReadOptions(
        Dictionary<string, byte[]> query,
        out ElementReadOptions read,
        [NotNullWhen(false)] out string? problem
    )
    {
        read = new ElementReadOptions { After = Text("after") is { Length: > 0 } after ? after : null };
        if (query.TryGetValue("name", out var name))
        {
            read = read with { Name = name };
        }

        if (
            ParameterText.TryCount("limit", Text("limit"), ElementReadOptions.LimitMax, out var limit, out problem)
            && ParameterText.TryBoolean("raw", Text("raw"), out var isRaw, out problem)
        )
        {
            read = read with { Limit = limit ?? read.Limit, IsRaw = isRaw == true };
        }

        return problem is null;

        string? Text(string parameter) => query.TryGetValue(parameter, out var bytes) ? Encoding.UTF8.GetString(bytes) : null;
    }

    /// <summary>Answers with JSON that has elements.</summary>
    public static ValueTask Json(HttpContext context, ReadOnlyMemory<byte> body)
    {
        context.Response.ContentType = "application/json";
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff"; // elements may look like a page
        return Answer.Bytes(context, body);
    }

    // A page is in memory twice while it is sent: as elements, and as JSON.
    private static long MemoryOf(ElementReadOutcome outcome) => outcome is ElementReadOutcome.Page page ? page.Elements.Sum(MemoryOf) : 0;

    private static long MemoryOf(CollectionElement element) =>
        MemoryOf(element.Name.Span) + MemoryOf(element.Value.Span) + element.Fields.Sum(MemoryOf);

    private static long MemoryOf(ReadOnlySpan<byte> bytes) => bytes.Length + ElementJson.LengthBound(bytes);

    // A page that has to wait for room is released and read again, so that waiting requests hold no memory.
    private async ValueTask ReadAsync(HttpContext context, Key key, ElementReadOptions read)
    {
        ElementReadOutcome? outcome = await store.GetElementsAsync(key, read, context.RequestAborted);
        var taking = rooms.Reads.TakeAsync(MemoryOf(outcome), cancellationToken: context.RequestAborted);
        if (!taking.IsCompleted)
        {
            outcome = null;
        }

        using var place = await taking;
        outcome = place.IsThere
            ? outcome ?? await store.GetElementsAsync(key, read, context.RequestAborted)
            : new ElementReadOutcome.Overloaded(TimeSpan.FromSeconds(1));
        if (outcome.MayBeStale)
        {
            context.Response.Headers[HeaderName.Stale] = "true";
        }

        if (outcome is not ElementReadOutcome.Page page)
        {
            await Answer.Problem(context, Problem.Of(outcome));
            return;
        }

        if (page.Next is { } next)
        {
            context.Response.Headers[HeaderName.Next] = next;
        }

        await Json(context, ElementJson.Of(page));
    }

    private async ValueTask WriteAsync(HttpContext context, Key key, byte[]? name, DateTimeOffset? expiry)
    {
        using var place = await rooms.Writes.TakeAsync(
            await RequestBody.BytesAsync(context, _bodyBytesMax),
            cancellationToken: context.RequestAborted
        );
        if (!place.IsThere || await RequestBody.ReadAsync(context, _bodyBytesMax) is not { } body)
        {
            await Answer.Problem(context, place.IsThere ? Problem.TooLarge(options.ValueBytesMax) : Problem.NoRoomForBody);
            return;
        }

        using var turn = await rooms.Operations.TakeAsync(body.Length);
        if (!turn.IsThere)
        {
            await Answer.Problem(context, Problem.NoRoomForBody);
            return;
        }

        try
        {
            var method = context.Request.Method;
            var outcome = await (
                HttpMethods.IsDelete(method) ? RemoveAsync(key, name, body) : AddAsync(key, body, HttpMethods.IsPut(method), expiry)
            );
            if (outcome is ElementWriteOutcome.Done(var changed))
            {
                await Json(context, ElementJson.Object(json => json.WriteNumber("changed", changed)));
            }
            else
            {
                await Answer.Problem(context, Problem.Of(outcome));
            }
        }
        catch (OperationCanceledException)
        {
            await Answer.Problem(context, WriteAnswer.GivenUp);
        }
    }

    // The calls to the store are never cancelled: a client that has disconnected may still want its write.
    private async ValueTask<ElementWriteOutcome> AddAsync(Key key, byte[] body, bool replaces, DateTimeOffset? expiry)
    {
        if (ElementJson.ReadWrite(body, out var problem) is not { } page)
        {
            const string Example = """{"type":"hash","elements":[{"name":"a","value":"b"}]}""";
            return (problem with { Detail = $"{problem.Detail} Send, for example, {Example}." }).Outcome;
        }

        if (expiry is not null && page.ExpiresAt is not null)
        {
            return new ElementWriteOutcome.Invalid("The expiry is given twice. Send it once, as a parameter or as expiresAt in the body.");
        }

        var write = new ElementWriteOptions
        {
            Replaces = replaces,
            ExpiresAt = expiry ?? page.ExpiresAt,
            IsRaw = page.IsRaw,
        };
        return await store.AddElementsAsync(key, page.Type, page.Elements, write, CancellationToken.None);
    }

    private async ValueTask<ElementWriteOutcome> RemoveAsync(Key key, byte[]? name, byte[] body) =>
        name is null == (body.Length == 0)
            ? new ElementWriteOutcome.Invalid(
                """Name the elements either with ?name= or in a body, as {"names":["a","b"]}. DELETE /v1/keys/{key} deletes a whole collection."""
            )
        : name is not null ? await store.RemoveElementsAsync(key, [name], CancellationToken.None)
        : ElementJson.ReadNames(body, out var problem) is { } names ? await store.RemoveElementsAsync(key, names, CancellationToken.None)
        : problem.Outcome;
}
