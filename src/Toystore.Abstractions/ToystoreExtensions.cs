using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore;

/// <summary>
/// Convenience methods for a store: objects as JSON, text, and exceptions (<see cref="ToystoreException"/>) instead of outcomes. They read
/// and write the same data as <see cref="IToystore"/> itself, so both can be mixed.
/// </summary>
public static partial class ToystoreExtensions
{
    private const string Json = "application/json";
    private const string PlainText = "text/plain; charset=utf-8";
    private const string NeedsReflection = "Objects are read and written by reflection. In a trimmed application, name their JsonTypeInfo.";

    private static readonly ReadOptions LastRead = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    /// <summary>
    /// Returns an object that was stored as JSON; <c>default</c> if the key has no value. Returns the last of several concurrent values;
    /// <see cref="UpdateAsync{T}(IToystore, Key, Func{T, T}, Func{T, T, T}, CancellationToken)"/> merges them.
    /// </summary>
    /// <exception cref="ToystoreException">The key could not be read, or its value is not such an object.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> GetAsync<T>(this IToystore store, Key key, CancellationToken cancellationToken = default) =>
        GetAsync(store, key, TypeOf<T>(), cancellationToken);

    /// <inheritdoc cref="GetAsync{T}(IToystore, Key, CancellationToken)"/>
    public static async ValueTask<T?> GetAsync<T>(
        this IToystore store,
        Key key,
        JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default
    ) => await ReadLastAsync(store, key, cancellationToken) is { } value ? Parse(key, value, type) : default;

    /// <summary>Returns a text; null if the key has no value.</summary>
    /// <exception cref="ToystoreException">The key could not be read.</exception>
    public static async ValueTask<string?> GetStringAsync(this IToystore store, Key key, CancellationToken cancellationToken = default) =>
        await ReadLastAsync(store, key, cancellationToken) is { } value ? Encoding.UTF8.GetString(value.Bytes.Span) : null;

    /// <summary>True if the key has a value, or holds a collection.</summary>
    /// <exception cref="ToystoreException">The key could not be read.</exception>
    public static async ValueTask<bool> ExistsAsync(this IToystore store, Key key, CancellationToken cancellationToken = default) =>
        await store.GetAsync(key, LastRead, cancellationToken) switch
        {
            ReadOutcome.Found or ReadOutcome.Invalid { IsCollection: true } => true,
            ReadOutcome.NotFound => false,
            var outcome => throw ToystoreException.Of(key, outcome),
        };

    /// <summary>
    /// Stores an object as JSON, in place of any present value. The object never expires unless <paramref name="expiry"/> is given.
    /// </summary>
    /// <exception cref="ToystoreException">The object was not written, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask SetAsync<T>(
        this IToystore store,
        Key key,
        T value,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => SetAsync(store, key, value, TypeOf<T>(), expiry, cancellationToken);

    /// <inheritdoc cref="SetAsync{T}(IToystore, Key, T, TimeSpan?, CancellationToken)"/>
    public static ValueTask SetAsync<T>(
        this IToystore store,
        Key key,
        T value,
        JsonTypeInfo<T> type,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => WriteLastAsync(store, key, new Value(JsonSerializer.SerializeToUtf8Bytes(value, type), Json), expiry, cancellationToken);

    /// <summary>Stores a text, in place of any present value. The text never expires unless <paramref name="expiry"/> is given.</summary>
    /// <exception cref="ToystoreException">The text was not written, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static ValueTask SetAsync(
        this IToystore store,
        Key key,
        string value,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => WriteLastAsync(store, key, new Value(Encoding.UTF8.GetBytes(value), PlainText), expiry, cancellationToken);

    /// <summary>Deletes a key with all its values. Does nothing if it has none.</summary>
    /// <exception cref="ToystoreException">The key was not deleted, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static async ValueTask RemoveAsync(this IToystore store, Key key, CancellationToken cancellationToken = default)
    {
        if (await store.DeleteAsync(key, LastWrite, cancellationToken) is var outcome and not WriteOutcome.Done)
        {
            throw ToystoreException.Of(key, outcome);
        }
    }

    /// <summary>
    /// Returns the keys that begin with a prefix, or all keys if the prefix is empty, in no useful order. Reads them page by page during
    /// the enumeration.
    /// </summary>
    /// <exception cref="ToystoreException">A page of keys could not be read.</exception>
    /// <exception cref="ArgumentException">The prefix is longer than a key can be.</exception>
    public static async IAsyncEnumerable<Key> KeysAsync(
        this IToystore store,
        string prefix = "",
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var options = new ListOptions { Prefix = prefix is "" ? default : Key.From(prefix).Memory };
        for (Key? next = null; ; )
        {
            var page = await store.ListAsync(options with { After = next }, cancellationToken) switch
            {
                ListOutcome.Page listed => listed,
                ListOutcome.Unavailable(var detail) => throw new ToystoreException(
                    $"The keys could not be listed: {detail} Try again in a moment."
                ),
                ListOutcome.Overloaded => throw new ToystoreException(
                    "The keys could not be listed: the cluster has too much to do. Try again in a moment."
                ),
                ListOutcome.Invalid(var problem) => throw new ToystoreException(problem),
                var other => throw new InvalidOperationException($"An unknown outcome: {other}."),
            };
            foreach (var key in page.Keys)
            {
                yield return key;
            }

            if ((next = page.Next) is null)
            {
                yield break;
            }
        }
    }

    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));

    private static T? Parse<T>(Key key, Value value, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(value.Bytes.Span, type);
        }
        catch (JsonException e)
        {
            throw new ToystoreException(
                $"The value of {key} is no {typeof(T).Name} in JSON ({value.ContentType ?? "without a content type"}, {value.Bytes.Length} bytes): read it with GetStringAsync, or as it is with GetAsync(key).",
                innerException: e
            );
        }
    }

    private static async ValueTask<Value?> ReadLastAsync(IToystore store, Key key, CancellationToken cancellationToken) =>
        await store.GetAsync(key, LastRead, cancellationToken) switch
        {
            ReadOutcome.Found found => found.Values[^1],
            ReadOutcome.NotFound => null,
            var outcome => throw ToystoreException.Of(key, outcome),
        };

    private static async ValueTask WriteLastAsync(
        IToystore store,
        Key key,
        Value value,
        TimeSpan? expiry,
        CancellationToken cancellationToken
    )
    {
        var now = TimeProvider.System.GetUtcNow();
        var outcome = await store.PutAsync(
            key,
            value with
            {
                ExpiresAt = expiry < DateTimeOffset.MaxValue - now ? now + expiry : null, // past the end of the calendar is never
            },
            LastWrite,
            cancellationToken
        );
        if (outcome is not WriteOutcome.Done)
        {
            throw ToystoreException.Of(key, outcome);
        }
    }
}
