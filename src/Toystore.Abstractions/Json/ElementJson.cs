using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Toystore;

/// <summary>
/// Elements as JSON (docs/http.md). One form serves for a page, for the body of a write, and for a line of an exported file, so a page can
/// be written back as it is. Bytes are a string if they are text, and otherwise an object with <c>base64</c>.
/// </summary>
internal static class ElementJson
{
    /// <summary>The number of JSON tokens that the body of a write may have.</summary>
    public const int WriteTokensMax = 64 * ElementReadOptions.LimitMax; // an element has up to 14

    private static readonly string TooManyTokens =
        $"A write must have 1 to {ElementReadOptions.LimitMax} elements; this JSON has far more tokens than those need.";

    private const int MemberNameBytesMax = 256;

    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly string[] PageMembers = ["type", "elements", "expiresAt", "raw", "count", "next"];

    /// <summary>Returns a page as one line. The body of a write has no count and no next page.</summary>
    public static ReadOnlyMemory<byte> Of(ElementReadOutcome.Page page, bool isWrite = false) =>
        Object(json =>
        {
            json.WriteString("type", page.Type.JsonName());
            if (page.IsRaw)
            {
                json.WriteBoolean("raw", true);
            }

            WriteExpiry(json, page.ExpiresAt);
            if (!isWrite)
            {
                json.WriteNumber("count", page.Count);
                json.WriteString("next", page.Next);
            }

            WriteAll(json, "elements", page.Elements, page.Type, page.IsRaw);
        });

    /// <summary>Returns one element as one line.</summary>
    public static ReadOnlyMemory<byte> Of(CollectionElement element, CollectionType type) =>
        Object(json => WriteParts(json, element, type, isRaw: false));

    /// <summary>Returns the body of a removal.</summary>
    public static ReadOnlyMemory<byte> OfNames(IReadOnlyList<ReadOnlyMemory<byte>> names) =>
        Object(json =>
        {
            json.WriteStartArray("names");
            foreach (var name in names)
            {
                WriteBytes(json, name.Span);
            }

            json.WriteEndArray();
        });

    /// <summary>Returns an object with the members that <paramref name="write"/> writes.</summary>
    public static ReadOnlyMemory<byte> Object(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Readable))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return buffer.WrittenMemory;
    }

    /// <summary>Returns the most that <see cref="WriteBytes"/> makes of these bytes. An escaped character may take six.</summary>
    public static long LengthBound(ReadOnlySpan<byte> bytes) =>
        16 + (bytes.Length * (bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~') && IsText(bytes) ? 6L : 2L));

    /// <summary>Writes bytes, as a string if they are text.</summary>
    public static void WriteBytes(Utf8JsonWriter json, ReadOnlySpan<byte> bytes)
    {
        if (IsText(bytes))
        {
            json.WriteStringValue(bytes);
        }
        else
        {
            json.WriteStartObject();
            json.WriteBase64String("base64", bytes);
            json.WriteEndObject();
        }
    }

    /// <summary>Reads a page; null, with the problem, if it is none. A later release may have given it more members.</summary>
    public static ElementReadOutcome.Page? ReadPage(ReadOnlyMemory<byte> bytes, out string problem) => Read(bytes, out problem, PageOf);

    /// <summary>Reads the body of a write, which is a page without unknown members; null, with the problem, if it is none.</summary>
    public static ElementReadOutcome.Page? ReadWrite(ReadOnlyMemory<byte> bytes, out ElementProblem problem) =>
        Parse(bytes, out problem, isWrite: true, read: static root =>
            root.EnumerateObject().Select(static member => member.Name).Except(PageMembers).FirstOrDefault() is { } unknown
                ? throw new FormatException($"Unknown property '{unknown}'. A write has type, elements, expiresAt and raw.")
                : PageOf(root)
        );

    /// <summary>Reads the body of a removal; null, with the problem, if it is none.</summary>
    public static List<ReadOnlyMemory<byte>>? ReadNames(ReadOnlyMemory<byte> bytes, out ElementProblem problem) =>
        Parse(bytes, out problem, isWrite: true, read: static root => Bounded(Needed(root, "names")).Select(ReadBytes).ToList());

    /// <summary>Reads a document with <paramref name="read"/>; null, with the problem, if it has another form.</summary>
    /// <remarks><paramref name="isWrite"/>: true to refuse, before it is parsed, a document that has more parts than any write.</remarks>
    public static T? Read<T>(ReadOnlyMemory<byte> bytes, out string problem, Func<JsonElement, T> read, bool isWrite = false)
        where T : class
    {
        var result = Parse(bytes, out var found, read, isWrite);
        problem = found.Detail;
        return result;
    }

    /// <summary>Reads what <see cref="WriteBytes"/> has written, within <see cref="Read"/>.</summary>
    public static ReadOnlyMemory<byte> ReadBytes(JsonElement bytes) =>
        bytes.ValueKind switch
        {
            JsonValueKind.String => Unescaped(JsonMarshal.GetRawUtf8Value(bytes)),
            JsonValueKind.Object => Needed(bytes, "base64").GetBytesFromBase64(),
            _ => throw new FormatException("A name or a value must be a string, or an object with 'base64'."),
        };

    /// <summary>Returns a member of an object; null if it is missing, or null.</summary>
    public static JsonElement? Given(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var member) && member.ValueKind != JsonValueKind.Null ? member : null;

    /// <summary>Returns a member that an object must have, within <see cref="Read"/>.</summary>
    public static JsonElement Needed(JsonElement parent, string name) =>
        Given(parent, name) ?? throw new FormatException($"'{name}' is missing.");

    /// <summary>Like <see cref="Read"/>, and tells whether the problem is the size.</summary>
    public static T? Parse<T>(ReadOnlyMemory<byte> bytes, out ElementProblem problem, Func<JsonElement, T> read, bool isWrite)
        where T : class
    {
        try
        {
            if (isWrite)
            {
                CheckTokens(bytes.Span);
            }

            using var document = JsonDocument.Parse(bytes);
            problem = new ElementProblem("", IsTooLarge: false);
            return read(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            problem = new ElementProblem($"The JSON cannot be read. {e.Message}", IsTooLarge: e is TooManyElementsException);
            return null;
        }
    }

    // A parsed document takes 12 bytes for each token, which may be one byte long.
    private static void CheckTokens(ReadOnlySpan<byte> bytes)
    {
        var reader = new Utf8JsonReader(bytes);
        for (var tokens = 0; reader.Read(); tokens++)
        {
            if (tokens == WriteTokensMax)
            {
                throw new TooManyElementsException(TooManyTokens);
            }

            if (reader.TokenType == JsonTokenType.PropertyName && reader.ValueSpan.Length > MemberNameBytesMax)
            {
                throw new FormatException($"A write has no property with a name of {reader.ValueSpan.Length} bytes.");
            }
        }
    }

    // Does without a string, which would take twice the memory of the bytes.
    private static ReadOnlyMemory<byte> Unescaped(ReadOnlySpan<byte> quoted)
    {
        var reader = new Utf8JsonReader(quoted);
        var bytes = new byte[quoted.Length - 2];
        reader.Read();
        return bytes.AsMemory(0, reader.CopyString(bytes));
    }

    private static ElementReadOutcome.Page PageOf(JsonElement root)
    {
        var name = Needed(root, "type").GetString();
        var type = Enum.GetValues<CollectionType>().Where(each => each.JsonName() == name).Cast<CollectionType?>().FirstOrDefault()
            ?? throw new FormatException("The type must be hash, set, zset, list or stream.");
        var isRaw = Given(root, "raw")?.GetBoolean() ?? false;
        var elements = ReadAll(Needed(root, "elements"), type, isRaw);
        return new ElementReadOutcome.Page(type, Given(root, "count")?.GetInt64() ?? 0, elements, Given(root, "next")?.GetString())
        {
            ExpiresAt = Given(root, "expiresAt") is { } moment ? ReadMoment(moment) : null,
            IsRaw = isRaw,
        };
    }

    // U+0000 is legal in JSON, but many parsers end a text there.
    private static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.Contains((byte)0);

    private static void WriteAll(Utf8JsonWriter json, string name, IReadOnlyList<CollectionElement> all, CollectionType type, bool isRaw)
    {
        json.WriteStartArray(name);
        foreach (var element in all)
        {
            json.WriteStartObject();
            WriteParts(json, element, type, isRaw);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>Writes the members of an element's object.</summary>
    public static void WriteParts(Utf8JsonWriter json, CollectionElement element, CollectionType type, bool isRaw)
    {
        json.WritePropertyName("name");
        WriteBytes(json, element.Name.Span);
        if (type.HasValues(isRaw))
        {
            json.WritePropertyName("value");
            WriteBytes(json, element.Value.Span);
        }
        else if (type == CollectionType.Stream)
        {
            WriteAll(json, "fields", element.Fields, CollectionType.Hash, isRaw: false);
        }
        else if (type == CollectionType.SortedSet && double.IsFinite(element.Score))
        {
            json.WriteNumber("score", element.Score);
        }
        else if (type == CollectionType.SortedSet)
        {
            json.WriteString("score", element.Score > 0 ? "inf" : "-inf");
        }

        if (element.ExpiresAt is not null)
        {
            WriteExpiry(json, element.ExpiresAt);
        }
    }

    /// <summary>Writes the member <c>expiresAt</c>.</summary>
    public static void WriteExpiry(Utf8JsonWriter json, DateTimeOffset? moment) =>
        json.WriteString("expiresAt", moment?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));

    // Twice the limit, since entries of a stream that share an ID stay on one page. Whoever writes the elements checks the limit itself.
    private static JsonElement.ArrayEnumerator Bounded(JsonElement array)
    {
        var count = array.GetArrayLength();
        return count > 2 * ElementReadOptions.LimitMax
            ? throw new TooManyElementsException(ElementRules.Check(count))
            : array.EnumerateArray();
    }

    private static List<CollectionElement> ReadAll(JsonElement array, CollectionType type, bool isRaw) =>
        [.. Bounded(array).Select(element => ReadElement(element, type, isRaw))];

    /// <summary>Reads an element, within <see cref="Read"/>.</summary>
    public static CollectionElement ReadElement(JsonElement element, CollectionType type, bool isRaw)
    {
        var name = type == CollectionType.List ? Given(element, "name") : Needed(element, "name");
        var value = type.HasValues(isRaw) ? Needed(element, "value") : Given(element, "value");
        var score = type == CollectionType.SortedSet ? Needed(element, "score") : Given(element, "score");
        return new CollectionElement(name is { } named ? ReadBytes(named) : default, value is { } valued ? ReadBytes(valued) : default)
        {
            Score = score is { } scored ? ReadScore(scored) : 0,
            ExpiresAt = Given(element, "expiresAt") is { } moment ? ReadMoment(moment) : null,
            Fields = Given(element, "fields") is { } fields
                ? [.. fields.EnumerateArray().Select(static field => ReadElement(field, CollectionType.Hash, isRaw: false))]
                : [],
        };
    }

    private static double ReadScore(JsonElement score) =>
        score.ValueKind == JsonValueKind.Number ? score.GetDouble()
        : score.ValueKind == JsonValueKind.String && score.GetString() is ("inf" or "-inf") and var text
            ? (text == "inf" ? double.PositiveInfinity : double.NegativeInfinity)
        : throw new FormatException("A score must be a number, \"inf\" or \"-inf\".");

    /// <summary>Reads a time with its zone, within <see cref="Read"/>. Without one it would mean another moment on each machine.</summary>
    public static DateTimeOffset ReadMoment(JsonElement moment) =>
        moment.TryGetDateTime(out var plain) && plain.Kind != DateTimeKind.Unspecified
            ? moment.GetDateTimeOffset()
            : throw new FormatException("'expiresAt' must be a time with a time zone, such as 2030-01-31T12:00:00Z.");

    private sealed class TooManyElementsException(string? message) : FormatException(message);
}
