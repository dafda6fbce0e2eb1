using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Microsoft.AspNetCore.Http;
using Toystore.Core;

namespace Toystore.Server.Http;

/// <summary>
/// The route <c>GET /v1/watch</c>: the events of a watch as server-sent events, whose ids are the cursors (docs/watch.md).
/// </summary>
internal sealed class WatchRoute(IToystore store, EventStreams streams)
{
    /// <summary>Answers a request, until its client leaves or the server stops.</summary>
    public async ValueTask HandleAsync(HttpContext context, Target target)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
        {
            await Answer.Problem(context, Problem.MethodNotAllowed("GET"));
            return;
        }

        if (
            !TryReadOptions(
                target.Query,
                context.Request.Headers["Last-Event-ID"],
                out var prefix,
                out var options,
                out var limit,
                out var problem
            )
        )
        {
            await Answer.Problem(context, Problem.Invalid(problem));
            return;
        }

        await streams.AnswerAsync(context, Open, Write);

        IAsyncEnumerable<WatchEvent> Open(IWatcherMemory memory, CancellationToken token)
        {
            var watch = store.WatchAsync(prefix, options with { Memory = memory }, token);
            return limit is { } most ? watch.Take(most) : watch;
        }
    }

    private static bool TryReadOptions(
        ReadOnlySpan<char> query,
        string? lastId,
        out ReadOnlyMemory<byte> prefix,
        out WatchOptions options,
        out int? limit,
        [NotNullWhen(false)] out string? problem
    )
    {
        prefix = default;
        options = new WatchOptions();
        limit = null;
        problem = null;
        var reader = new QueryReader(query);
        while (problem is null && reader.Next(out var name, out var value))
        {
            switch (name)
            {
                case "prefix":
                    problem = PercentEncoding.TryDecode(value, Key.BytesMax, out var bytes)
                        ? null
                        : $"The prefix cannot be read. It can have at most {Key.BytesMax} bytes. Write each byte that is not a letter or digit as % and two hexadecimal digits.";
                    prefix = bytes;
                    break;
                case "cursor":
                    options = options with { Cursor = value.IsEmpty ? null : new WatchCursor(value.ToString()) };
                    break;
                case "limit":
                    ParameterText.TryCount("limit", value.ToString(), int.MaxValue, out limit, out problem);
                    break;
                case "present":
                    ParameterText.TryBoolean("present", value.ToString(), out var present, out problem);
                    options = options with { IncludesPresentKeys = present == true };
                    break;
                case "values":
                    ParameterText.TryBoolean("values", value.ToString(), out var values, out problem);
                    options = options with { IncludesValues = values == true };
                    break;
                default:
                    problem = $"The query parameter '{name}' is unknown; this request takes prefix, cursor, present, values and limit.";
                    break;
            }
        }

        // A browser that reconnects sends the same address, and its latest id beside it.
        if (!string.IsNullOrEmpty(lastId))
        {
            options = options with { Cursor = new WatchCursor(lastId) };
        }

        return problem is null;
    }

    private static void Write(IBufferWriter<byte> to, WatchEvent change)
    {
        to.Write(Encoding.ASCII.GetBytes(WatchJson.CursorOf(change) is { } cursor ? $"id: {cursor}\ndata: " : "data: "));
        WatchJson.Write(to, change);
    }
}
