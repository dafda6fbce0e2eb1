using System.Buffers.Text;
using System.ComponentModel;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Toystore.Core;

/// <summary>
/// Converts a <see cref="Key"/> to and from a JSON string, also as the key of a dictionary. A key that is not UTF-8, or that starts with
/// <c>base64:</c>, is written as that prefix and its bytes in Base64. <c>default</c> is written as null.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeyJsonConverter : JsonConverter<Key>
{
    private const string BinaryPrefix = "base64:";

    /// <inheritdoc/>
    public override Key Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is { } text ? Parse(text) : default;

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, Key value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.Length == 0 ? null : Format(value));

    /// <inheritdoc/>
    public override Key ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Parse(reader.GetString()!);

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, Key value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value.Length > 0 ? Format(value) : throw new JsonException("default(Key) cannot be a dictionary key."));

    private static string Format(Key key)
    {
        var text = key.ToString();
        var isPlain = Utf8.IsValid(key.Span) && !text.StartsWith(BinaryPrefix, StringComparison.Ordinal);
        return isPlain ? text : BinaryPrefix + Convert.ToBase64String(key.Span);
    }

    private static Key Parse(string text)
    {
        var isBinary = text.StartsWith(BinaryPrefix, StringComparison.Ordinal);
        if (isBinary && !Base64.IsValid(text.AsSpan(BinaryPrefix.Length)))
        {
            throw new JsonException($"A key that starts with \"{BinaryPrefix}\" must continue with its bytes in Base64.");
        }

        var bytes = isBinary ? Convert.FromBase64String(text[BinaryPrefix.Length..]) : Encoding.UTF8.GetBytes(text);
        return Key.TryCreate(bytes, out var key)
            ? key
            : throw new JsonException($"A key has 1 to {Key.BytesMax} bytes; this one has {bytes.Length}.");
    }
}
