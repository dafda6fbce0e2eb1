using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;

namespace Toystore;

/// <content>Watches of prefixes that are text, and of objects.</content>
public static partial class ToystoreExtensions
{
    private static readonly TimeSpan WatchPause = TimeSpan.FromSeconds(1);

    /// <summary>Watches a prefix as <see cref="IToystore.WatchAsync"/> does, but waits for a cluster that is down at the start.</summary>
    /// <exception cref="ToystoreException">The store refuses the watch, or has ended it.</exception>
    public static IAsyncEnumerable<WatchEvent> WatchAsync(
        this IToystore store,
        string prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(store);

        // The store itself refuses a prefix that is too long.
        var bytes = Encoding.UTF8.GetByteCount(prefix) > Key.BytesMax ? Encoding.UTF8.GetBytes(prefix) : BytesOfPrefix(prefix);
        return WatchWhenUpAsync(store, bytes, options, cancellationToken);
    }

    /// <summary>
    /// Watches objects that are stored as JSON: a written value is reported as <see cref="WatchEvent.Written{T}"/>. Concurrent values are
    /// merged with <paramref name="merge"/>; without it the last of them counts. A collection, or a value that is not such an object, is
    /// reported as a plain <see cref="WatchEvent.Written"/>.
    /// </summary>
    /// <exception cref="ToystoreException">The store refuses the watch, or has ended it.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    [OverloadResolutionPriority(1)] // new() for the options fits the JsonTypeInfo of the other overload too
    public static IAsyncEnumerable<WatchEvent> WatchAsync<T>(
        this IToystore store,
        string prefix,
        WatchOptions? options = null,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => WatchAsync(store, prefix, ObjectFormat.TypeOf<T>(store), options, merge, cancellationToken);

    /// <inheritdoc cref="WatchAsync{T}(IToystore, string, WatchOptions, Func{T, T, T}, CancellationToken)"/>
    public static async IAsyncEnumerable<WatchEvent> WatchAsync<T>(
        this IToystore store,
        string prefix,
        JsonTypeInfo<T> type,
        WatchOptions? options = null,
        Func<T, T, T>? merge = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var format = new ObjectFormat<T>(store, type, store.StringsAsJson);
        await foreach (var change in store.WatchAsync(prefix, (options ?? new()) with { IncludesValues = true }, cancellationToken))
        {
            yield return change is WatchEvent.Written { Values.Count: > 0 } written ? Deserialize(written, format, merge) : change;
        }
    }

    private static async IAsyncEnumerable<WatchEvent> WatchWhenUpAsync(
        IToystore store,
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        for (var isFirstTry = true; ; isFirstTry = false)
        {
            await using var events = store.WatchAsync(prefix, options, cancellationToken).GetAsyncEnumerator(cancellationToken);
            bool hasEvent;
            try
            {
                hasEvent = await events.MoveNextAsync();
            }
            catch (ToystoreException problem) when (problem.IsTransient)
            {
                if (isFirstTry)
                {
                    IHasOrigin.LoggerOf(store).WatchWaits(problem);
                }

                await Task.Delay(WatchPause, IHasClock.Of(store), cancellationToken);
                continue;
            }

            for (; hasEvent; hasEvent = await events.MoveNextAsync())
            {
                yield return events.Current;
            }

            yield break;
        }
    }

    private static WatchEvent Deserialize<T>(WatchEvent.Written written, ObjectFormat<T> format, Func<T, T, T>? merge)
    {
        List<T> objects;
        try
        {
            var values = merge is null ? written.Values.TakeLast(1) : written.Values;
            objects = [.. values.Select(value => format.FromValue(written.Key, value)!)];
        }
        catch (Exception problem) when (problem is not OutOfMemoryException) // converters and constructors may throw anything
        {
            return written;
        }

        return new WatchEvent.Written<T>(written.Key, merge is null ? objects[0] : objects.Aggregate(merge))
        {
            ExpiresAt = written.ExpiresAt,
        };
    }
}
