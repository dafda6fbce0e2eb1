using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// Converts between objects and stored bytes. Strings and bytes are stored raw, so that other clients read them, unless the application has
/// a converter for them. Everything else is JSON. Both forms are read, since releases differ in which one they write.
/// </summary>
/// <param name="store">The store that holds the objects.</param>
/// <param name="given">The contract for JSON.</param>
/// <param name="isJsonOnly">True to write and read nothing but JSON: see <see cref="IToystore.StringsAsJson"/>.</param>
internal sealed class ObjectFormat<T>(IToystore store, JsonTypeInfo<T> given, bool isJsonOnly = false)
{
    private const string Json = ObjectFormat.Json;
    private const string Binary = "application/octet-stream";

    /// <summary>The store that holds the objects.</summary>
    public IToystore Store => store;

    /// <summary>The rule by which a renamed member is recognized.</summary>
    public NeededMembers Needed { get; init; }

    private JsonContracts? Contracts => field ??= JsonContracts.For(given);

    private JsonTypeInfo<T> Contract => field ??= Contracts?.Of<T>() ?? given;

    // The content type of the raw form; null if there is none.
    private string? RawType =>
        isJsonOnly ? null
        : typeof(T) == typeof(string) ? ObjectFormat.PlainText
        : typeof(T) == typeof(byte[]) || typeof(T) == typeof(ReadOnlyMemory<byte>) ? Binary
        : null;

    private bool HasCustomConverter => ObjectFormat.HasCustomConverter(given);

    private bool WritesRaw => RawType is not null && !HasCustomConverter;

    /// <summary>Returns the value that holds an object.</summary>
    /// <exception cref="ArgumentException">The object would not come back whole, or it is a task.</exception>
    public Value ToValue(T value) => WritesRaw && value is not null ? new(ToBytes(value), RawType) : new(ToJson(value), Json);

    /// <summary>Returns the bytes of an object, for an element or a message, which have no content type.</summary>
    /// <exception cref="ArgumentNullException">The object is a string or an array, and null.</exception>
    public ReadOnlyMemory<byte> ToBytes(T value) =>
        !WritesRaw
            ? Serialize(value)
            : value switch
            {
                string text => Encoding.UTF8.GetBytes(text),
                byte[] bytes => bytes.ToArray(), // the store keeps what it is given, and the caller may reuse its array
                ReadOnlyMemory<byte> bytes => bytes.ToArray(),
                _ => throw new ArgumentNullException(nameof(value)),
            };

    /// <summary>Returns an object's bytes, with the members that its type lacks from the bytes that it was read from.</summary>
    /// <exception cref="ToystoreException">Such a member cannot be kept.</exception>
    public ReadOnlyMemory<byte> WithNewerMembers(Key key, ReadOnlyMemory<byte> bytes, IEnumerable<ReadOnlyMemory<byte>> read)
    {
        try
        {
            var whole = NewerMembers.Keep(read, bytes, Contract);
            return !whole.Equals(bytes) && MemberMismatch.Find(whole.Span, Contract, Needed) is { } mismatch
                ? throw new JsonException(mismatch.Message)
                : whole;
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException) // a name may be invalid Unicode
        {
            throw new ToystoreException($"{key} was not changed. {problem.Message}", innerException: problem)
            {
                Reason = ToystoreError.WrongType,
                Key = key,
            };
        }
    }

    /// <summary>
    /// Returns the object of a key's concurrent values: all of them merged, or the last one if there is no <paramref name="merge"/>;
    /// <c>default</c> if there are no values.
    /// </summary>
    /// <exception cref="ToystoreException">A value is not such an object.</exception>
    public T? FromValues(Key key, IReadOnlyList<Value> values, Func<T, T, T>? merge) =>
        values.Count == 0 ? default
        : merge is null ? FromValue(key, values[^1])
        : values.Select(value => FromValue(key, value)!).Aggregate(merge);

    /// <summary>Returns the object of one value.</summary>
    /// <exception cref="ToystoreException">The value is not such an object.</exception>
    public T? FromValue(Key key, Value value)
    {
        // HTTP reports a missing content type as binary, so the two have to mean the same.
        var contentType = value.ContentType ?? Binary;
        try
        {
            return contentType == RawType ? Raw(key, value.Bytes) : FromJson(key, value.Bytes);
        }
        catch (JsonException) when (WritesRaw || (contentType != Json && MayBeRaw(value.Bytes)))
        {
            return Raw(key, value.Bytes);
        }
        catch (JsonException) when (!isJsonOnly && RawType is null && TryFromQuoted(value.Bytes.Span, contentType, out var found))
        {
            return found;
        }
        catch (JsonException problem)
        {
            throw new ToystoreException(
                $"The value of {key} is not a {typeof(T).Name} in JSON ({contentType}, {value.Bytes.Length} {(value.Bytes.Length == 1 ? "byte" : "bytes")}). Read it with GetStringAsync, or as bytes with GetAsync(key).",
                innerException: problem
            )
            {
                Reason = ToystoreError.WrongType,
                Key = key,
                UnreadableBytes = value.Bytes,
            };
        }
    }

    /// <summary>Returns the object of an element or a message. <paramref name="name"/>: the key or the channel, for errors.</summary>
    /// <exception cref="ToystoreException">The bytes are not such an object.</exception>
    public T FromBytes(object name, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return WritesRaw ? Raw(name, bytes) : FromJson(name, bytes)!;
        }
        catch (JsonException) when (MayBeRaw(bytes))
        {
            return Raw(name, bytes);
        }
        catch (JsonException problem)
        {
            throw new ToystoreException(
                $"{name} has something that is not a {typeof(T).Name} in JSON. Read it as a string.",
                innerException: problem
            )
            {
                Reason = ToystoreError.WrongType,
                Key = name as Key?,
                UnreadableBytes = bytes,
            };
        }
    }

    // A string that the converter leaves as it is stays raw. Earlier releases store it so, and members of sets are compared by their bytes.
    private byte[] Serialize(T value)
    {
        var json = ToJson(value);
        if (RawType is null || value is not string text || text.Trim() is "null" or ['"', ..])
        {
            return json;
        }

        return TextFormat.IsUnchanged(text, json) ? Encoding.UTF8.GetBytes(text) : json;
    }

    private T? FromJson(object name, ReadOnlyMemory<byte> json)
    {
        var value = JsonSerializer.Deserialize(json.Span, Contract);
        if (MemberMismatch.Find(json.Span, Contract, Needed) is { } mismatch)
        {
            throw new ToystoreException(
                $"{name} cannot be read whole. {mismatch.Message}",
                innerException: new JsonException(mismatch.Message)
            )
            {
                Reason = ToystoreError.WrongType,
                Key = name as Key?,
                UnreadableBytes = json,
            };
        }

        return value;
    }

    private byte[] ToJson(T value)
    {
        if (ObjectFormat.IsTask(typeof(T).IsValueType ? typeof(T) : value?.GetType()))
        {
            throw new ArgumentException(ObjectFormat.ForgottenAwait, nameof(value));
        }

        var json = Contracts?.Serialize(value) ?? JsonSerializer.SerializeToUtf8Bytes(value, given);

        // This also covers the contracts that take no callback: those made by hand, and generated ones that can only write.
        if (
            json is [(byte)'{', (byte)'}']
            && value is not null
            && ContractFor(value.GetType()) is { Kind: JsonTypeInfoKind.Object, Properties.Count: 0, PolymorphismOptions: null } empty
        )
        {
            MemberLoss.Of(empty, value.GetType())?.RequireNone(value);
        }

        return json;
    }

    private JsonTypeInfo ContractFor(Type actual) =>
        typeof(T) == typeof(object) || Nullable.GetUnderlyingType(typeof(T)) is not null ? Contract.Options.GetTypeInfo(actual) : Contract;

    private static T Raw(object name, ReadOnlyMemory<byte> bytes) =>
        (T)(
            typeof(T) == typeof(string) ? TextFormat.Decode(name, bytes)
            : typeof(T) == typeof(byte[]) ? bytes.ToArray()
            : (object)bytes
        );

    // A JSON string that the converter rejects is an error: returning it raw would pass off ciphertext as the value.
    private bool MayBeRaw(ReadOnlyMemory<byte> bytes) => RawType is not null && !TextFormat.IsQuoted(bytes.Span);

    // A program may store a string or bytes, and read them as a type that JSON writes as a string, such as Guid or Memory<byte>.
    private bool TryFromQuoted(ReadOnlySpan<byte> bytes, string contentType, out T? found)
    {
        found = default;
        var text = contentType switch
        {
            ObjectFormat.PlainText when Utf8.IsValid(bytes) => Encoding.UTF8.GetString(bytes),
            Binary when typeof(T) == typeof(Memory<byte>) || HasCustomConverter => Convert.ToBase64String(bytes),
            _ => null,
        };
        if (text is null)
        {
            return false;
        }

        try
        {
            found = JsonSerializer.Deserialize($"\"{JsonEncodedText.Encode(text)}\"", Contract);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}

/// <summary>The parts of <see cref="ObjectFormat{T}"/> that do not depend on the type.</summary>
internal static class ObjectFormat
{
    /// <summary>The content type of strings.</summary>
    public const string PlainText = "text/plain; charset=utf-8";

    /// <summary>The content type of objects.</summary>
    public const string Json = "application/json";

    /// <summary>The error for a task among the values.</summary>
    public const string ForgottenAwait = "A task would be stored instead of its result. Await it first.";

    /// <summary>The warning for trimmed applications.</summary>
    public const string NeedsReflection = "Objects are serialized by reflection. In a trimmed application, pass their JsonTypeInfo.";

    /// <summary>True if the application has its own converter for the type of a contract.</summary>
    public static bool HasCustomConverter(JsonTypeInfo contract) =>
        contract.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly;

    /// <summary>True for the types that a forgotten <c>await</c> leaves.</summary>
    public static bool IsTask(Type? type) =>
        type is not null
        && (
            type.IsAssignableTo(typeof(Task))
            || type == typeof(ValueTask)
            || (type.IsValueType && type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ValueTask<>))
        );

    /// <summary>Returns the contract of a type under the options of a store.</summary>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static JsonTypeInfo<T> TypeOf<T>(IToystore store)
    {
        var options = store.JsonOptions ?? JsonSerializerOptions.Web;
        options.MakeReadOnly(populateMissingResolver: true);
        return options.GetTypeInfo<T>();
    }
}
