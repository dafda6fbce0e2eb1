using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;

namespace Toystore;

/// <content>Reads and writes of many keys.</content>
public static partial class ToystoreExtensions
{
    private const int KeysAtOnce = 32;

    /// <summary>
    /// Returns the objects of those keys that have a value. The keys are read concurrently, each for itself: the result is no snapshot.
    /// </summary>
    /// <exception cref="ToystoreException">A key could not be read, or its value is not such an object.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<IReadOnlyDictionary<string, T>> GetManyAsync<T>(
        this IToystore store,
        IEnumerable<string> keys,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => GetManyAsync(store, keys, ObjectFormat.TypeOf<T>(store), merge, cancellationToken);

    /// <inheritdoc cref="GetManyAsync{T}(IToystore, IEnumerable{string}, Func{T, T, T}, CancellationToken)"/>
    public static async ValueTask<IReadOnlyDictionary<string, T>> GetManyAsync<T>(
        this IToystore store,
        IEnumerable<string> keys,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    )
    {
        var found = new Dictionary<string, T>(StringComparer.Ordinal);
        var format = new ObjectFormat<T>(store, type, store.StringsAsJson);
        foreach (var some in keys.Distinct().Chunk(KeysAtOnce))
        {
            var reads = some.Select(key => ReadObjectsAsync(store, key, merges: merge is not null, null, cancellationToken).AsTask());
            foreach (var (key, values) in some.Zip(await Task.WhenAll(reads)).Where(static read => read.Second.Count > 0))
            {
                found[key] = format.FromValues(key, values, merge)!;
            }
        }

        return found;
    }

    /// <summary>Stores objects under their keys. The keys are written concurrently, each for itself: this is no transaction.</summary>
    /// <exception cref="ToystoreException">A key was not written. Others may have been, and the call can be repeated.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask SetManyAsync<T>(
        this IToystore store,
        IEnumerable<KeyValuePair<string, T>> values,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    ) => SetManyAsync(store, values, ObjectFormat.TypeOf<T>(store), expiry, cancellationToken);

    /// <inheritdoc cref="SetManyAsync{T}(IToystore, IEnumerable{KeyValuePair{string, T}}, TimeSpan?, CancellationToken)"/>
    public static async ValueTask SetManyAsync<T>(
        this IToystore store,
        IEnumerable<KeyValuePair<string, T>> values,
        JsonTypeInfo<T> type,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default
    )
    {
        // Bad input fails before anything is written. Of two objects for one key the later one counts.
        var all = new Dictionary<Key, Value>();
        var format = new ObjectFormat<T>(store, type, store.StringsAsJson);
        foreach (var (key, value) in values)
        {
            all[key] = format.ToValue(value);
        }

        try
        {
            foreach (var some in all.Chunk(KeysAtOnce))
            {
                await Task.WhenAll(some.Select(each => WriteLastAsync(store, each.Key, each.Value, expiry, cancellationToken).AsTask()));
            }
        }
        catch (ToystoreException problem) when (all.Count > 1)
        {
            throw new ToystoreException($"{problem.Message} Other keys may have been written.", mayBeDone: true, problem)
            {
                Reason = problem.Reason,
                Key = problem.Key,
            };
        }
    }
}
