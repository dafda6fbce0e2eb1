using System.Globalization;
using System.Text;
using System.Text.Json;
using Toystore.Commands.Streams;
using Toystore.Core;
using static Toystore.ElementJson;

namespace Toystore.Cli.Moving.Lines;

/// <summary>
/// The form of a key's line (docs/redis/moving.md). Bytes and elements look as they do over HTTP. Readers throw what
/// <see cref="JsonElement"/> throws, or <see cref="FormatException"/>.
/// </summary>
internal static class KeyLine
{
    /// <summary>The type of a key that holds values.</summary>
    public const string StringType = "string";

    /// <summary>Writes a part. The first one begins the object of its key, and the last one ends it.</summary>
    public static void Write(Utf8JsonWriter json, KeyPart part)
    {
        if (part.IsFirst)
        {
            json.WriteStartObject();
            if (part.Database != 0)
            {
                json.WriteNumber("db", part.Database);
            }

            Write(json, "key", part.Name);
            json.WriteString("type", (part as KeyPart.Page)?.Type.JsonName() ?? StringType);
        }

        switch (part)
        {
            case KeyPart.Values values:
                WriteAll(json, "values", values.All, Write);
                if (values.AreHidden)
                {
                    json.WriteBoolean("hidden", true);
                }

                json.WriteEndObject();
                break;
            case KeyPart.Page page:
                Write(json, page);
                break;
            case KeyPart.Broken:
                json.WriteEndArray();
                json.WriteBoolean("incomplete", true);
                json.WriteEndObject();
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(part));
        }
    }

    /// <summary>Reads one of <c>values</c>.</summary>
    public static Value ReadValue(JsonElement value)
    {
        Allow(value.EnumerateObject().Select(static member => member.Name), "value", "contentType", "contentEncoding", "expiresAt");
        var expiresAt = Given(value, "expiresAt") is { } moment ? ReadMoment(moment) : default(DateTimeOffset?);
        return new Value(ReadBytes(Needed(value, "value")), Given(value, "contentType")?.GetString(), expiresAt)
        {
            ContentEncoding = Given(value, "contentEncoding")?.GetString(),
        };
    }

    /// <summary>Reads one of <c>elements</c>.</summary>
    public static CollectionElement ReadElement(JsonElement json, CollectionType type)
    {
        var element = ElementJson.ReadElement(json, type, isRaw: false);
        if (type == CollectionType.List)
        {
            element = element with { Name = default };
        }

        var problem =
            type != CollectionType.Stream ? ElementRules.Check(type, [element], new ElementWriteOptions())
            : !StreamId.TryParse(element.Name.Span, out var id) || id == StreamId.Min || element.Fields.Count == 0
                ? "An entry needs an ID above 0-0 as its 'name', and at least one item in 'fields'."
            : null;
        return problem is null ? element : throw new FormatException(problem);
    }

    /// <summary>Reads <c>stream</c>.</summary>
    public static StreamState ReadStream(JsonElement stream) =>
        new(
            ReadId(stream, "lastId"),
            ReadId(stream, "maxDeletedId"),
            Needed(stream, "entriesAdded").GetInt64(),
            ReadAll(stream, "groups", static group => new StreamGroup(
                ReadBytes(Needed(group, "name")),
                ReadId(group, "lastDeliveredId"),
                Given(group, "entriesRead")?.GetInt64() ?? ConsumerGroup.Unknown,
                ReadAll(group, "consumers", static each => new GroupConsumer(ReadBytes(Needed(each, "name")), ReadTime(each, "seenAt"))),
                ReadAll(group, "pending", ReadPending)
            ))
        );

    /// <summary>Refuses members that mean nothing, since a mistyped one would be left out in silence.</summary>
    public static void Allow(IEnumerable<string> members, params string[] known)
    {
        if (members.Except(known).FirstOrDefault() is { } unknown)
        {
            throw new FormatException(
                $"'{unknown[..Math.Min(unknown.Length, 64)]}' is not a known property; the known ones are {string.Join(", ", known)}."
            );
        }
    }

    private static void Write(Utf8JsonWriter json, Value value)
    {
        Write(json, "value", value.Bytes);
        Write(json, "contentType", value.ContentType);
        Write(json, "contentEncoding", value.ContentEncoding);
        Write(json, "expiresAt", value.ExpiresAt);
    }

    private static void Write(Utf8JsonWriter json, KeyPart.Page page)
    {
        if (page.IsFirst)
        {
            Write(json, "expiresAt", page.ExpiresAt);
            json.WriteStartArray("elements");
        }

        foreach (var element in page.Elements)
        {
            json.WriteStartObject();
            if (page.Type == CollectionType.List)
            {
                Write(json, "value", element.Value);
            }
            else
            {
                WriteParts(json, element, page.Type, isRaw: false);
            }

            json.WriteEndObject();
        }

        if (!page.IsLast)
        {
            return;
        }

        json.WriteEndArray();
        if (page.Stream is { } stream)
        {
            json.WriteStartObject("stream");
            json.WriteString("lastId", stream.LastId.ToString());
            json.WriteString("maxDeletedId", stream.MaxDeletedId.ToString());
            json.WriteNumber("entriesAdded", stream.EntriesAdded);
            WriteAll(json, "groups", stream.Groups, Write);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, StreamGroup group)
    {
        Write(json, "name", group.Name);
        json.WriteString("lastDeliveredId", group.LastDeliveredId.ToString());
        if (group.EntriesRead != ConsumerGroup.Unknown)
        {
            json.WriteNumber("entriesRead", group.EntriesRead);
        }

        WriteAll(json, "consumers", group.Consumers, static (json, consumer) =>
        {
            Write(json, "name", consumer.Name);
            Write(json, "seenAt", new UnixTime(consumer.SeenAtMs).ToDateTimeOffset());
        });
        WriteAll(json, "pending", group.Pending, static (json, pending) =>
        {
            json.WriteString("id", pending.Id.ToString());
            Write(json, "consumer", pending.Consumer);
            Write(json, "deliveredAt", new UnixTime(pending.DeliveredAtMs).ToDateTimeOffset());
            json.WriteNumber("deliveries", pending.Deliveries);
        });
    }

    private static void WriteAll<T>(Utf8JsonWriter json, string name, IEnumerable<T> all, Action<Utf8JsonWriter, T> write)
    {
        json.WriteStartArray(name);
        foreach (var each in all)
        {
            json.WriteStartObject();
            write(json, each);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, string name, ReadOnlyMemory<byte> bytes)
    {
        json.WritePropertyName(name);
        WriteBytes(json, bytes.Span);
    }

    private static void Write(Utf8JsonWriter json, string name, DateTimeOffset? moment) =>
        Write(json, name, moment?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));

    private static void Write(Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }

    private static PendingEntry ReadPending(JsonElement pending) =>
        new(
            ReadId(pending, "id"),
            ReadBytes(Needed(pending, "consumer")),
            ReadTime(pending, "deliveredAt"),
            Needed(pending, "deliveries").GetInt64()
        );

    private static List<T> ReadAll<T>(JsonElement parent, string name, Func<JsonElement, T> read) =>
        [.. Needed(parent, name).EnumerateArray().Select(read)];

    private static long ReadTime(JsonElement parent, string name) => ReadMoment(Needed(parent, name)).ToUnixTimeMilliseconds();

    private static StreamId ReadId(JsonElement parent, string name) =>
        StreamId.TryParse(Encoding.UTF8.GetBytes(Needed(parent, name).GetString()!), out var id)
            ? id
            : throw new FormatException($"'{name}' must be an ID, such as 1798250400000-0.");
}
