using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// Converts between text and stored bytes, for the calls that take no contract. Text passes through the application's converter for
/// strings, and is stored raw if there is none or it changes nothing. This needs no reflection.
/// </summary>
internal static partial class TextFormat
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonTypeInfo<string>> ByOptions = [];

    /// <summary>Returns the value that holds a text.</summary>
    public static Value ToValue(IToystore store, string value)
    {
        var raw = new Value(Encoding.UTF8.GetBytes(value), ObjectFormat.PlainText);
        if (ConvertingContractOf(store) is not { } contract)
        {
            return raw;
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(value, contract);
        return IsUnchanged(value, json) ? raw : new Value(json, ObjectFormat.Json);
    }

    /// <summary>Returns the text of a value. What the converter has not written, such as an object, is returned raw.</summary>
    /// <exception cref="ToystoreException">The value is not UTF-8, or is a JSON string that the converter rejects.</exception>
    public static string FromValue(IToystore store, Key key, Value value)
    {
        if (ConvertingContractOf(store) is not { } contract)
        {
            return Decode(key, value.Bytes);
        }

        try
        {
            return new ObjectFormat<string>(store, contract).FromValue(key, value) ?? Decode(key, value.Bytes);
        }
        catch (ToystoreException) when (!IsQuoted(value.Bytes.Span))
        {
            return Decode(key, value.Bytes);
        }
    }

    /// <summary>Returns bytes as text. <paramref name="name"/>: the key or the channel, for errors.</summary>
    /// <exception cref="ToystoreException">The bytes are not UTF-8.</exception>
    public static string Decode(object name, ReadOnlyMemory<byte> bytes) =>
        Utf8.IsValid(bytes.Span)
            ? Encoding.UTF8.GetString(bytes.Span)
            : throw new ToystoreException($"{name} has bytes that are not text in UTF-8. Read them as bytes.")
            {
                Reason = ToystoreError.WrongType,
                Key = name as Key?,
                UnreadableBytes = bytes,
            };

    /// <summary>True if a converter has written a text as the JSON string that it is.</summary>
    public static bool IsUnchanged(string text, ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        return reader.TokenType == JsonTokenType.String && reader.ValueTextEquals(text);
    }

    /// <summary>True if bytes look like a JSON string.</summary>
    public static bool IsQuoted(ReadOnlySpan<byte> bytes) => bytes is [(byte)'"', .., (byte)'"'];

    // Returns null if the application has no converter for strings.
    private static JsonTypeInfo<string>? ConvertingContractOf(IToystore store)
    {
        var contract = store.JsonOptions is { } options ? ByOptions.GetValue(options, ContractOf) : null;
        return contract is not null && ObjectFormat.HasCustomConverter(contract) ? contract : null;
    }

    // The application's generated context may lack strings.
    private static JsonTypeInfo<string> ContractOf(JsonSerializerOptions given)
    {
        var options = new JsonSerializerOptions(given)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine(given.TypeInfoResolver, TextJson.Default),
        };
        options.MakeReadOnly();
        return options.GetTypeInfo<string>();
    }

    [JsonSerializable(typeof(string))]
    private sealed partial class TextJson : JsonSerializerContext;
}
