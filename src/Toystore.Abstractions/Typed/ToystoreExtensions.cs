using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore;

/// <summary>
/// Convenience methods for a store: objects as JSON, strings and bytes as they are, and exceptions (<see cref="ToystoreException"/>)
/// instead of outcomes. They read and write the same data as <see cref="IToystore"/> itself, so both can be mixed.
/// </summary>
public static partial class ToystoreExtensions
{
    private const string NeedsReflection = ObjectFormat.NeedsReflection;

    internal static readonly ReadOptions LastRead = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly ReadOptions AllValues = new() { Policy = ConflictPolicy.Siblings };
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    /// <summary>
    /// Returns an object that was stored as JSON; <c>default</c> if the key has no value. Returns the last of several concurrent values;
    /// <see cref="GetAsync{T}(IToystore, Key, Func{T, T, T}, ReadOptions, CancellationToken)"/> merges them.
    /// </summary>
    /// <exception cref="ToystoreException">The key could not be read, or its value is not such an object.</exception>
    [OverloadResolutionPriority(1)]
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> GetAsync<T>(this IToystore store, Key key, CancellationToken cancellationToken = default) =>
        GetAsync(store, key, ObjectFormat.TypeOf<T>(store), null, null, cancellationToken);

    /// <inheritdoc cref="GetAsync{T}(IToystore, Key, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public static ValueTask<T?> GetAsync<T>(
        this IToystore store,
        Key key,
        JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default
    ) => GetAsync(store, key, type, null, null, cancellationToken);

    /// <summary>
    /// Returns an object that was stored as JSON; <c>default</c> if the key has no value. Merges concurrent values with
    /// <paramref name="merge"/>, or returns the last of them if there is none. Writes nothing.
    /// </summary>
    /// <remarks>
    /// With <paramref name="merge"/>, the read works on either side of a partition. It returns what that side has, which may be stale or
    /// nothing, unless <paramref name="readOptions"/> name an R or a strict quorum.
    /// </remarks>
    /// <exception cref="ToystoreException">The key could not be read, or a value is not such an object.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> GetAsync<T>(
        this IToystore store,
        Key key,
        Func<T, T, T>? merge = null,
        ReadOptions? readOptions = null,
        CancellationToken cancellationToken = default
    ) => GetAsync(store, key, ObjectFormat.TypeOf<T>(store), merge, readOptions, cancellationToken);

    /// <inheritdoc cref="GetAsync{T}(IToystore, Key, Func{T, T, T}, ReadOptions, CancellationToken)"/>
    public static async ValueTask<T?> GetAsync<T>(
        this IToystore store,
        Key key,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        ReadOptions? readOptions = null,
        CancellationToken cancellationToken = default
    )
    {
        var values = await ReadObjectsAsync(store, key, merges: merge is not null, readOptions, cancellationToken);
        return new ObjectFormat<T>(store, type, store.StringsAsJson).FromValues(key, values, merge);
    }

    /// <summary>Returns a string; null if the key has no value. The application's converter for strings reads what it wrote.</summary>
    /// <exception cref="ToystoreException">The key could not be read, or its value is not text.</exception>
    public static async ValueTask<string?> GetStringAsync(this IToystore store, Key key, CancellationToken cancellationToken = default) =>
        ValuesOf(key, await store.GetAsync(key, LastRead, cancellationToken)) is [.., var value]
            ? TextFormat.FromValue(store, key, value)
            : null;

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
    ) => SetAsync(store, key, value, ObjectFormat.TypeOf<T>(store), expiry, cancellationToken);

    /// <inheritdoc cref="SetAsync{T}(IToystore, Key, T, TimeSpan?, CancellationToken)"/>
    public static ValueTask SetAsync<T>(
        this IToystore store,
        Key key,
        T value,
        JsonTypeInfo<T> type,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => WriteLastAsync(store, key, new ObjectFormat<T>(store, type, store.StringsAsJson).ToValue(value), expiry, cancellationToken);

    /// <summary>
    /// Stores a string, in place of any present value. The string never expires unless <paramref name="expiry"/> is given.
    /// </summary>
    /// <remarks>The text is stored raw, unless the application's converter for strings changes it.</remarks>
    /// <exception cref="ToystoreException">The string was not written, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static ValueTask SetAsync(
        this IToystore store,
        Key key,
        string value,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => WriteLastAsync(store, key, TextFormat.ToValue(store, value), expiry, cancellationToken);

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
        var options = new ListOptions { Prefix = BytesOfPrefix(prefix) };
        for (Key? next = null; ; )
        {
            var page = await store.ListAsync(options with { After = next }, cancellationToken) switch
            {
                ListOutcome.Page listed => listed,
                var failure => throw ToystoreException.Of(failure),
            };
            foreach (var key in page.Keys)
            {
                yield return key;
            }

            next = page.Next;
            if (next is null)
            {
                yield break;
            }
        }
    }

    /// <summary>Returns a store whose typed calls serialize objects with these options.</summary>
    public static IToystore WithJsonOptions(this IToystore store, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(options);
        return new WithJson(store, options);
    }

    /// <summary>Returns a store with <see cref="IToystore.StringsAsJson"/> turned on.</summary>
    public static IToystore WithStringsAsJson(this IToystore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        return new WithJsonStrings(store);
    }

    /// <summary>Returns the values of a key, and throws if it cannot be read.</summary>
    internal static async ValueTask<IReadOnlyList<Value>> ReadValuesAsync(
        IToystore store,
        Key key,
        ReadOptions options,
        CancellationToken cancellationToken
    ) => ValuesOf(key, await store.GetAsync(key, options, cancellationToken));

    // A caller that merges has asked for whatever its side of a partition has, so it settles for one copy.
    private static async ValueTask<IReadOnlyList<Value>> ReadObjectsAsync(
        IToystore store,
        Key key,
        bool merges,
        ReadOptions? given,
        CancellationToken cancellationToken
    )
    {
        var usual = merges ? AllValues : LastRead;
        var options = given is null ? usual : given with { Policy = given.Policy ?? usual.Policy };
        var outcome = await store.GetAsync(key, options, cancellationToken);
        if (merges && outcome is ReadOutcome.Unavailable && options is { R: null, Sloppy: not false })
        {
            outcome = await store.GetAsync(key, options with { R = 1 }, cancellationToken);
        }

        return ValuesOf(key, outcome);
    }

    private static IReadOnlyList<Value> ValuesOf(Key key, ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found => found.Values,
            ReadOutcome.NotFound => [],
            _ => throw ToystoreException.Of(key, outcome),
        };

    private static ReadOnlyMemory<byte> BytesOfPrefix(string prefix) => prefix is "" ? default : Key.From(prefix).Memory;

    private static async ValueTask WriteLastAsync(
        IToystore store,
        Key key,
        Value value,
        TimeSpan? expiry,
        CancellationToken cancellationToken
    )
    {
        var outcome = await store.PutAsync(key, value with { ExpiresAt = TimeToLive.EndOf(store, expiry) }, LastWrite, cancellationToken);
        if (outcome is not WriteOutcome.Done)
        {
            throw ToystoreException.Of(key, outcome);
        }
    }

    private sealed class WithJson(IToystore store, JsonSerializerOptions options) : DelegatingToystore(store)
    {
        public override JsonSerializerOptions JsonOptions => options;
    }

    private sealed class WithJsonStrings(IToystore store) : DelegatingToystore(store)
    {
        public override bool StringsAsJson => true;
    }
}
