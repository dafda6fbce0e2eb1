using System.Buffers;
using System.Text.Json;
using Toystore.Core;

namespace Toystore;

/// <summary>The events of a watch as HTTP and the CLI show them: a name, and an object of JSON (docs/watch.md).</summary>
internal static class WatchJson
{
    /// <summary>Returns the name of an event.</summary>
    public static string NameOf(WatchEvent change) =>
        change switch
        {
            WatchEvent.Written => "written",
            WatchEvent.Deleted => "deleted",
            WatchEvent.Expired => "expired",
            WatchEvent.Progress => "progress",
            WatchEvent.Reset => "reset",
            _ => throw new InvalidOperationException($"an unknown event: {change}"),
        };

    /// <summary>Returns the cursor that an event carries; null for the event of a key.</summary>
    public static WatchCursor? CursorOf(WatchEvent change) =>
        (change as WatchEvent.Progress)?.Cursor ?? (change as WatchEvent.Reset)?.Cursor;

    /// <summary>Writes an event as one line, without its end.</summary>
    public static void Write(IBufferWriter<byte> to, WatchEvent change)
    {
        using var json = new Utf8JsonWriter(to);
        json.WriteStartObject();
        json.WriteString("event", NameOf(change));
        if (change is WatchEvent.OfKey { Key: var key })
        {
            json.WritePropertyName("key");
            ElementJson.WriteBytes(json, key.Span);
        }
        else
        {
            json.WriteString("cursor", CursorOf(change)!.Value.Text);
        }

        if (change is WatchEvent.Written written)
        {
            Write(json, written);
        }

        json.WriteEndObject();
    }

    /// <summary>Reads an event; null for one that this release does not know.</summary>
    public static WatchEvent? Read(ReadOnlySpan<byte> bytes)
    {
        var root = JsonElement.Parse(bytes);
        return ElementJson.Given(root, "event")?.GetString() switch
        {
            "written" => new WatchEvent.Written(KeyOf(root))
            {
                IsCollection = ElementJson.Given(root, "collection")?.GetBoolean() == true,
                ExpiresAt = ExpiryOf(root),
                Values = ElementJson.Given(root, "values") is { } values ? [.. values.EnumerateArray().Select(ValueOf)] : [],
            },
            "deleted" => new WatchEvent.Deleted(KeyOf(root)),
            "expired" => new WatchEvent.Expired(KeyOf(root)),
            "progress" => new WatchEvent.Progress(new WatchCursor(ElementJson.Needed(root, "cursor").GetString()!)),
            "reset" => new WatchEvent.Reset(new WatchCursor(ElementJson.Needed(root, "cursor").GetString()!)),
            _ => null,
        };
    }

    private static void Write(Utf8JsonWriter json, WatchEvent.Written written)
    {
        if (written.IsCollection)
        {
            json.WriteBoolean("collection", true);
        }

        Write(json, written.ExpiresAt);
        if (written.Values.Count == 0)
        {
            return;
        }

        json.WriteStartArray("values");
        foreach (var value in written.Values)
        {
            json.WriteStartObject();
            json.WritePropertyName("value");
            ElementJson.WriteBytes(json, value.Bytes.Span);
            Write(json, "contentType", value.ContentType);
            Write(json, "contentEncoding", value.ContentEncoding);
            Write(json, value.ExpiresAt);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, DateTimeOffset? expiry)
    {
        if (expiry is not null)
        {
            ElementJson.WriteExpiry(json, expiry);
        }
    }

    private static void Write(Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }

    private static Key KeyOf(JsonElement root) => Key.From(ElementJson.ReadBytes(ElementJson.Needed(root, "key")));

    private static DateTimeOffset? ExpiryOf(JsonElement parent) => ElementJson.Given(parent, "expiresAt")?.GetDateTimeOffset();

    private static Value ValueOf(JsonElement value) =>
        new(
            ElementJson.ReadBytes(ElementJson.Needed(value, "value")),
            ElementJson.Given(value, "contentType")?.GetString(),
            ExpiryOf(value)
        )
        {
            ContentEncoding = ElementJson.Given(value, "contentEncoding")?.GetString(),
        };
}
