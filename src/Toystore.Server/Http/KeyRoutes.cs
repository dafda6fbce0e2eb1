using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Toystore.Calls;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tasks;

namespace Toystore.Server.Http;

/// <summary>The route <c>/v1/keys/{key}</c>, which reads, writes and deletes one key.</summary>
internal sealed class KeyRoutes(IToystore store, HttpDoorOptions options, ValueMemoryPools rooms, TimeProvider time)
{
    private const string Allow = "GET, HEAD, PUT, POST, DELETE";

    private static readonly Problem MalformedUpdate = Problem.Invalid(
        "The parameter 'update' is for the .NET client. If it is part of the key, write the question mark before it as %3F."
    );

    private readonly TaggedWrites _tagged = new(store, time, options.Timeout);

    public ValueTask Handle(HttpContext context, Target target, ReadOnlySpan<char> keyText)
    {
        var method = context.Request.Method;
        var reads = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        var deletes = !reads && HttpMethods.IsDelete(method);
        if (!reads && !deletes && !HttpMethods.IsPut(method))
        {
            return Answer.Problem(context, Problem.MethodNotAllowed(Allow));
        }

        string? update = null;
        var updates = !reads && !deletes && Target.TryTake(ref target, UpdateCodec.Parameter, ref update) && update is not null;
        var allowed =
            reads ? Parameters.Read
            : deletes || updates ? Parameters.Delete
            : Parameters.Put;
        if (
            !RequestParameters.TryRead(context.Request.Headers, target.Query, allowed, out var parameters, out var problem)
            || !parameters.TryReadKey(keyText, out var key, out problem)
        )
        {
            return Answer.Problem(context, Problem.Invalid(problem));
        }

        if (reads)
        {
            return parameters.TryReadOptions(out var read, out problem)
                ? ReadAsync(context, key, read)
                : Answer.Problem(context, Problem.Invalid(problem));
        }

        if (!parameters.TryWriteOptions(context.Request.Headers, out var write, out var condition, out problem))
        {
            return Answer.Problem(context, Problem.Invalid(problem));
        }

        if (condition is null && NumberedRequests.Of(context) is { } numbered)
        {
            write = (write ?? new()) with { Try = numbered };
        }

        if (updates)
        {
            return condition is null ? UpdateAsync(context, key, write ?? new()) : Answer.Problem(context, MalformedUpdate);
        }

        if (deletes)
        {
            return DeleteAsync(context, key, write, condition);
        }

        // A client that resumes an interrupted upload sends only the rest, which would replace the whole value (RFC 9110 §14.5).
        if (context.Request.Headers.ContentRange.Count > 0)
        {
            return Answer.Problem(
                context,
                Problem.Invalid("Partial writes are not supported: send the whole value, without Content-Range (curl: without -C).")
            );
        }

        if (RequestBody.IsTooLarge(context.Request, options.ValueBytesMax))
        {
            return Answer.Problem(context, Problem.TooLarge(options.ValueBytesMax));
        }

        return
            ContentTypes.TryTake(context.Request.ContentType, out var contentType, out problem)
            && ContentTypes.TryTakeEncoding(context.Request.Headers.ContentEncoding, out var contentEncoding, out problem)
            && ParameterText.TryExpiry(parameters[Parameters.ExpiresAt], parameters[Parameters.Ttl], time, out var expiry, out problem)
            ? PutAsync(context, key, new Value(default, contentType, expiry) { ContentEncoding = contentEncoding }, write, condition)
            : Answer.Problem(context, Problem.Invalid(problem));
    }

    // A read is cancelled when its client disconnects, because nobody needs the answer.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask ReadAsync(HttpContext context, Key key, ReadOptions? read)
    {
        var (outcome, place) = await rooms.Reads.ReadAsync(store, key, read, context.RequestAborted);
        using (place)
        {
            await ReadAnswer.WriteAsync(context, outcome, read?.Policy == ConflictPolicy.LastWriteWins);
        }
    }

    // The call to the store is never cancelled: a client that has disconnected may still want its write.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask PutAsync(HttpContext context, Key key, Value described, WriteOptions? write, WriteCondition? condition)
    {
        // Step 1 of a PUT (quorum-requests.md): bytes become a call.
        var bytes = await RequestBody.BytesAsync(context, options.ValueBytesMax);
        var began = time.GetTimestamp();
        var taking = rooms.Writes.For(options.IsLocal(key)).TakeAsync(bytes, write?.Timeout / 2, context.RequestAborted);
        var isWaiting = !taking.IsCompleted;
        using var place = await taking;
        if (!place.IsThere)
        {
            await Answer.Problem(context, Problem.NoRoomForBody);
            return;
        }

        if (isWaiting && write?.Timeout is { } whole)
        {
            write = write with { Timeout = time.Left(whole, began) };
        }

        try
        {
            var body = await RequestBody.ReadAsync(context, options.ValueBytesMax);
            if (body is null)
            {
                await Answer.Problem(context, Problem.TooLarge(options.ValueBytesMax));
                return;
            }

            var value = described with { Bytes = body };
            var outcome = await (
                condition is null
                    ? store.PutAsync(key, value, write, CancellationToken.None)
                    : _tagged.WriteAsync(key, value, write!, condition)
            );
            await WriteAnswer.WriteAsync(context, outcome, value, write?.Policy == ConflictPolicy.LastWriteWins);
        }
        catch (OperationCanceledException)
        {
            await Answer.Problem(context, WriteAnswer.GivenUp);
        }
    }

    private async ValueTask UpdateAsync(HttpContext context, Key key, WriteOptions write)
    {
        var bytesMax = UpdateCodec.SizeBound(options.ValueBytesMax);
        if (RequestBody.IsTooLarge(context.Request, bytesMax))
        {
            await Answer.Problem(context, Problem.TooLarge(options.ValueBytesMax));
            return;
        }

        var bytes = await RequestBody.BytesAsync(context, bytesMax);
        using var place = await rooms.Writes.For(options.IsLocal(key)).TakeAsync(bytes, write.Timeout / 2, context.RequestAborted);
        if (!place.IsThere || UpdateCodec.UpdateIn(await RequestBody.ReadAsync(context, bytesMax)) is not { } update)
        {
            await Answer.Problem(context, place.IsThere ? MalformedUpdate : Problem.NoRoomForBody);
            return;
        }

        try
        {
            // The context of If-Match is in the precondition too, and an update replaces whatever it finds.
            var outcome = await store.UpdateAsync(key, update, write with { Context = null }, CancellationToken.None);
            await WriteAnswer.WriteAsync(context, outcome);
        }
        catch (OperationCanceledException)
        {
            await Answer.Problem(context, WriteAnswer.GivenUp);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask DeleteAsync(HttpContext context, Key key, WriteOptions? write, WriteCondition? condition)
    {
        try
        {
            var outcome = await (
                condition is null ? store.DeleteAsync(key, write, CancellationToken.None) : _tagged.WriteAsync(key, null, write!, condition)
            );
            await WriteAnswer.WriteAsync(context, outcome);
        }
        catch (OperationCanceledException)
        {
            await Answer.Problem(context, WriteAnswer.GivenUp);
        }
    }
}
