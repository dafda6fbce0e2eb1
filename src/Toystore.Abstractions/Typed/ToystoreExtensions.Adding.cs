using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;

namespace Toystore;

/// <content>Writes of keys that must not exist yet.</content>
public static partial class ToystoreExtensions
{
    /// <summary>
    /// Stores an object unless its key exists, atomically. Returns false if it does. The object never expires unless
    /// <paramref name="expiry"/> is given.
    /// </summary>
    /// <exception cref="ToystoreException">A majority of the voters cannot be reached, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<bool> TryAddAsync<T>(
        this IToystore store,
        Key key,
        T value,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => TryAddAsync(store, key, value, ObjectFormat.TypeOf<T>(store), expiry, cancellationToken);

    /// <inheritdoc cref="TryAddAsync{T}(IToystore, Key, T, TimeSpan?, CancellationToken)"/>
    public static ValueTask<bool> TryAddAsync<T>(
        this IToystore store,
        Key key,
        T value,
        JsonTypeInfo<T> type,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => WriteIfAbsentAsync(store, key, new ObjectFormat<T>(store, type, store.StringsAsJson).ToValue(value), expiry, cancellationToken);

    /// <summary>Stores a string unless its key exists, atomically. Returns false if the key exists.</summary>
    /// <inheritdoc cref="TryAddAsync{T}(IToystore, Key, T, TimeSpan?, CancellationToken)"/>
    public static ValueTask<bool> TryAddAsync(
        this IToystore store,
        Key key,
        string value,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => WriteIfAbsentAsync(store, key, TextFormat.ToValue(store, value), expiry, cancellationToken);

    private static async ValueTask<bool> WriteIfAbsentAsync(
        IToystore store,
        Key key,
        Value value,
        TimeSpan? expiry,
        CancellationToken cancellationToken
    )
    {
        var options = LastWrite with { Precondition = new Precondition.Absent() };
        return await store.PutAsync(key, value with { ExpiresAt = TimeToLive.EndOf(store, expiry) }, options, cancellationToken) switch
        {
            WriteOutcome.Done => true,
            WriteOutcome.PreconditionFailed or WriteOutcome.Invalid { IsCollection: true } => false,
            var outcome => throw ToystoreException.Of(key, outcome),
        };
    }
}
