using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Toystore.Server.Http;

/// <summary>
/// Functions that read the body of a request into an array of its own. The array is never pooled: after W owners have answered, the node
/// may still be sending it to the others.
/// </summary>
internal static class RequestBody
{
    private const int FirstBufferBytes = 16 * 1024;

    /// <summary>True if the client announces a body that is longer than allowed, so that none of it needs to be read.</summary>
    public static bool IsTooLarge(HttpRequest request, long bytesMax) => request.ContentLength > bytesMax;

    /// <summary>
    /// Returns the number of bytes to reserve memory for: the length that the client announces; without one, the length of the body if it
    /// is small, and otherwise <paramref name="bytesMax"/>. Consumes nothing of the body.
    /// </summary>
    public static ValueTask<long> BytesAsync(HttpContext context, int bytesMax)
    {
        if (context.Request.ContentLength is { } length)
        {
            return new ValueTask<long>(length);
        }

        LiftLimit(context, long.MaxValue);
        return ArrivedAsync(context.Request.BodyReader, bytesMax);
    }

    /// <summary>Reads the body; null if it is announced as, or turns out, longer than allowed.</summary>
    /// <exception cref="BadHttpRequestException">The body ends early, or is not chunked correctly.</exception>
    public static ValueTask<byte[]?> ReadAsync(HttpContext context, int bytesMax)
    {
        switch (context.Request.ContentLength)
        {
            case { } announced when announced > bytesMax:
                return ValueTask.FromResult<byte[]?>(null);
            case 0:
                return new ValueTask<byte[]?>([]);
            case { } length:
                LiftLimit(context, length);
                return ReadExactlyAsync(context.Request.BodyReader, (int)length);
            case null:
                LiftLimit(context, long.MaxValue);
                return ReadToEndAsync(context.Request.BodyReader, bytesMax);
        }
    }

    /// <summary>Reads a JSON body and passes it to a handler, as null if it is invalid. Refuses a body that is too large.</summary>
    public static async ValueTask WithJsonAsync<T>(HttpContext context, int bytesMax, JsonTypeInfo<T> type, Func<T?, ValueTask> handle)
        where T : class =>
        await (
            await ReadAsync(context, bytesMax) is { } body ? handle(Parse(body, type)) : Answer.Problem(context, Problem.TooLarge(bytesMax))
        );

    /// <summary>Parses a body as JSON; null if it is invalid. The parser's message is dropped, since it could quote a secret.</summary>
    public static T? Parse<T>(byte[] body, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(body, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static async ValueTask<long> ArrivedAsync(PipeReader reader, int bytesMax)
    {
        while (true)
        {
            var read = await reader.ReadAsync();
            var bytes = read.Buffer.Length;
            var isWhole = read.IsCompleted;
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (isWhole || !ValueMemory.IsSmall(bytes))
            {
                return isWhole ? bytes : bytesMax;
            }
        }
    }

    // The server's own limit applies unless UseToystoreLimits removed it. It is not needed here: the length was checked before, or is
    // counted while the body is read.
    private static void LiftLimit(HttpContext context, long length)
    {
        var limit = context.Features.Get<IHttpMaxRequestBodySizeFeature>();
        if (limit is { IsReadOnly: false, MaxRequestBodySize: { } bytes } && length > bytes)
        {
            limit.MaxRequestBodySize = null;
        }
    }

    private static async ValueTask<byte[]?> ReadExactlyAsync(PipeReader reader, int length)
    {
        byte[]? body = null;
        var filled = 0;
        while (true)
        {
            var read = await reader.ReadAsync();
            var buffer = read.Buffer;
            body ??= GC.AllocateUninitializedArray<byte>(length); // only after data came: announcing a length costs a client nothing
            buffer.CopyTo(body.AsSpan(filled));
            filled += (int)buffer.Length;
            reader.AdvanceTo(buffer.End);
            if (filled == length)
            {
                return body;
            }

            if (read.IsCompleted)
            {
                throw new BadHttpRequestException("The body ended before its Content-Length.");
            }
        }
    }

    private static async ValueTask<byte[]?> ReadToEndAsync(PipeReader reader, int bytesMax)
    {
        var gathered = ArrayPool<byte>.Shared.Rent(FirstBufferBytes);
        try
        {
            var filled = 0;
            while (true)
            {
                var read = await reader.ReadAsync();
                var buffer = read.Buffer;
                if (filled + buffer.Length > bytesMax)
                {
                    reader.AdvanceTo(buffer.Start, buffer.End);
                    return null;
                }

                var length = filled + (int)buffer.Length;
                if (length > gathered.Length)
                {
                    gathered = Grown(gathered, filled, length);
                }

                buffer.CopyTo(gathered.AsSpan(filled));
                filled = length;
                reader.AdvanceTo(buffer.End);
                if (read.IsCompleted)
                {
                    return gathered.AsSpan(0, filled).ToArray();
                }
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(gathered);
        }
    }

    private static byte[] Grown(byte[] small, int filled, int length)
    {
        var large = ArrayPool<byte>.Shared.Rent((int)Math.Min(Array.MaxLength, Math.Max(length, 2L * small.Length)));
        small.AsSpan(0, filled).CopyTo(large);
        ArrayPool<byte>.Shared.Return(small);
        return large;
    }
}
