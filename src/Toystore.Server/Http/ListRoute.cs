using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Toystore.Core;

namespace Toystore.Server.Http;

/// <summary>The route <c>GET /v1/keys</c>, which lists the keys, a page at a time.</summary>
internal sealed class ListRoute(IToystore store)
{
    private static readonly JsonEncodedText Keys = JsonEncodedText.Encode("keys");
    private static readonly JsonEncodedText Prefixes = JsonEncodedText.Encode("prefixes");
    private static readonly JsonEncodedText Next = JsonEncodedText.Encode("next");

    public ValueTask Handle(HttpContext context, Target target)
    {
        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
        {
            return Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }

        string? quorum = context.Request.Headers["Toystore-R"];
        if (!Target.TryTake(ref target, "r", ref quorum))
        {
            return Answer.Problem(context, Problem.Invalid("The parameter R is given twice. Send it once, as a header or in the query."));
        }

        return
            ParameterText.TryCount("r", quorum, int.MaxValue, out var r, out var problem)
            && TryReadOptions(target.Query, out var list, out var asText, out problem)
            ? ListAsync(context, list with { R = r }, asText)
            : Answer.Problem(context, Problem.Invalid(problem));
    }

    private static bool TryReadOptions(
        ReadOnlySpan<char> query,
        [NotNullWhen(true)] out ListOptions? list,
        out bool asText,
        [NotNullWhen(false)] out string? problem
    )
    {
        list = new ListOptions();
        var isOrdered = false;
        asText = false;
        problem = null;
        var reader = new QueryReader(query);
        while (problem is null && reader.Next(out var name, out var value))
        {
            if (!(name is "after" ? TryReadAfter(value, out var bytes) : PercentEncoding.TryDecode(value, Key.BytesMax, out bytes)))
            {
                problem =
                    $"The query parameter '{name}' cannot be read. It can have at most {Key.BytesMax} bytes. Write each byte that is not a letter or digit as % and two hexadecimal digits.";
                break;
            }

            switch (name)
            {
                case "prefix":
                    list = list with { Prefix = bytes };
                    break;
                case "after":
                    // An empty text is the start, so that a loop can begin with it.
                    list = list with { After = Key.TryCreate(bytes, out var after) ? (Key?)after : null };
                    break;
                case "order":
                    isOrdered = true;
                    list = list with { Order = value is "name" ? ListOrder.Name : ListOrder.Store };
                    problem = value is "name" or "store" ? null : $"order is '{value}'; it must be 'name' or 'store'.";
                    break;
                case "delimiter":
                    list = list with { Delimiter = bytes };
                    break;
                case "limit":
                    if (ParameterText.TryCount("limit", value.ToString(), ListOptions.LimitMax, out var limit, out problem))
                    {
                        list = list with { Limit = limit ?? list.Limit };
                    }

                    break;
                case "timeout":
                    if (ParameterText.TryTimeout(value.ToString(), out var timeout, out problem))
                    {
                        list = list with { Timeout = timeout };
                    }

                    break;
                case "format":
                    asText = value is "text";
                    problem = value is "text" or "json" ? null : $"format is '{value}'; it must be 'json' or 'text'.";
                    break;
                default:
                    problem =
                        $"The query parameter '{name}' is unknown; this request takes prefix, after, order, delimiter, limit, r, timeout and format.";
                    break;
            }
        }

        // A delimiter makes sense in no other order.
        if (!isOrdered && !list.Delimiter.IsEmpty)
        {
            list = list with { Order = ListOrder.Name };
        }

        return problem is null;
    }

    // The text is a cursor, a cursor that a library has encoded, or a key that a library has encoded.
    private static bool TryReadAfter(ReadOnlySpan<char> text, [NotNullWhen(true)] out byte[]? key)
    {
        if (TryReadCursor(text, out key))
        {
            return true;
        }

        return (
                PercentEncoding.TryDecode(text, 3 * Key.BytesMax, out var cursor)
                && TryReadCursor(Encoding.Latin1.GetString(cursor), out key)
            ) || PercentEncoding.TryDecode(text, Key.BytesMax, out key);
    }

    private static bool TryReadCursor(ReadOnlySpan<char> text, [NotNullWhen(true)] out byte[]? key) =>
        PercentEncoding.TryDecode(text, Key.BytesMax, out key) && text.SequenceEqual(ListCursor.Of(key));

    private async ValueTask ListAsync(HttpContext context, ListOptions list, bool asText)
    {
        var outcome = await store.ListAsync(list, context.RequestAborted);
        if (outcome is not ListOutcome.Page page)
        {
            await Answer.Problem(context, Problem.Of(outcome));
            return;
        }

        var next = page.Next is { } last ? ListCursor.Of(last.Span) : null;
        context.Response.ContentType = asText ? ContentTypes.Text : "application/json";
        context.Response.Headers.CacheControl = "no-store";
        if (next is not null)
        {
            context.Response.Headers[HeaderName.Next] = next;
        }

        await Answer.Bytes(context, asText ? Text(page) : Json(page, next, hasPrefixes: !list.Delimiter.IsEmpty));
    }

    private static byte[] Text(ListOutcome.Page page)
    {
        var text = new StringBuilder();
        foreach (var key in page.Entries)
        {
            text.Append(PercentEncoding.Encode(key.Span)).Append('\n');
        }

        return Encoding.ASCII.GetBytes(text.ToString());
    }

    private static ReadOnlyMemory<byte> Json(ListOutcome.Page page, string? next, bool hasPrefixes)
    {
        var buffer = new ArrayBufferWriter<byte>(256 + (32 * (page.Keys.Count + page.Prefixes.Count)));
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            Write(json, Keys, page.Keys);
            if (hasPrefixes)
            {
                Write(json, Prefixes, page.Prefixes);
            }

            json.WriteString(Next, next);
            json.WriteEndObject();
        }

        return buffer.WrittenMemory;
    }

    private static void Write(Utf8JsonWriter json, JsonEncodedText name, IReadOnlyList<Key> keys)
    {
        json.WriteStartArray(name);
        foreach (var key in keys)
        {
            ElementJson.WriteBytes(json, key.Span);
        }

        json.WriteEndArray();
    }
}
