using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;

namespace Toystore;

/// <content>Updates of JSON objects: read, change and write.</content>
public static partial class ToystoreExtensions
{
    /// <summary>
    /// Changes an object that is stored as JSON, and returns the new object. Reads the object, merges concurrent values with
    /// <paramref name="merge"/>, applies <paramref name="change"/> (to <c>default</c> if there is none yet), and writes the result on
    /// condition that nobody else has written meanwhile. Otherwise it starts again, so <paramref name="change"/> may be called several
    /// times, and no update is lost. Stored members that the type lacks are kept.
    /// </summary>
    /// <remarks>
    /// With <paramref name="merge"/> the update works wherever a plain write does, as on either side of a network partition. It then builds
    /// on the copies that can be reached, or on <c>default</c> if there are none, and is stored as a sibling of the values that it has not
    /// seen. The next read or update merges them. A shopping cart merges by taking the items of both, once each, since two values may
    /// descend from the same one. Without <paramref name="merge"/> the last of several values counts, and an update needs a majority of
    /// the voters.
    /// </remarks>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    [OverloadResolutionPriority(1)]
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, T> change,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(store, key, change, ObjectFormat.TypeOf<T>(store), merge, null, null, cancellationToken);

    /// <inheritdoc cref="UpdateAsync{T}(IToystore, Key, Func{T, T}, Func{T, T, T}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public static ValueTask<T> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, T> change,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(store, key, change, type, merge, null, null, cancellationToken);

    /// <summary>
    /// Changes an object as <see cref="UpdateAsync{T}(IToystore, Key, Func{T, T}, Func{T, T, T}, CancellationToken)"/> does, with
    /// quorums, timeouts and a durability of its own. A timeout applies to each read or write.
    /// </summary>
    /// <remarks>With <see cref="ReadOptions.Sloppy"/> set to false the update needs a majority, and R owners for its read.</remarks>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    /// <exception cref="ArgumentException">The options have a policy, a context, a precondition or a request id.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, T> change,
        Func<T, T, T>? merge = null,
        ReadOptions? readOptions = null,
        WriteOptions? writeOptions = null,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(store, key, change, ObjectFormat.TypeOf<T>(store), merge, readOptions, writeOptions, cancellationToken);

    /// <inheritdoc cref="UpdateAsync{T}(IToystore, Key, Func{T, T}, Func{T, T, T}, ReadOptions, WriteOptions, CancellationToken)"/>
    public static ValueTask<T> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, T> change,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        ReadOptions? readOptions = null,
        WriteOptions? writeOptions = null,
        CancellationToken cancellationToken = default
    ) => new ObjectUpdate<T>(store, key, type, merge, readOptions, writeOptions, TimeProvider.System).RunAsync(change, cancellationToken);

    /// <summary>
    /// Changes an object as <see cref="UpdateAsync{T}(IToystore, Key, Func{T, T}, Func{T, T, T}, CancellationToken)"/> does, with a
    /// function that may also set its expiry or delete it (<see cref="ObjectChange"/>). Returns <c>default</c> after a delete.
    /// </summary>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    [OverloadResolutionPriority(-1)]
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, ObjectChange<T>> change,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(store, key, change, ObjectFormat.TypeOf<T>(store), merge, cancellationToken);

    /// <inheritdoc cref="UpdateAsync{T}(IToystore, Key, Func{T, ObjectChange{T}}, Func{T, T, T}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<T?> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, ObjectChange<T>> change,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => new ObjectUpdate<T>(store, key, type, merge, null, null, TimeProvider.System).ApplyAsync(change, cancellationToken);

    /// <summary>
    /// Changes an object as <see cref="UpdateAsync{T}(IToystore, Key, Func{T, T}, Func{T, T, T}, CancellationToken)"/> does, with an
    /// asynchronous function. The key is not locked while the function runs, so it is called again after a conflict.
    /// </summary>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    [OverloadResolutionPriority(-2)]
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, Task<T>> change,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(store, key, change, ObjectFormat.TypeOf<T>(store), merge, cancellationToken);

    /// <inheritdoc cref="UpdateAsync{T}(IToystore, Key, Func{T, Task{T}}, Func{T, T, T}, CancellationToken)"/>
    [OverloadResolutionPriority(-2)]
    public static async ValueTask<T> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, Task<T>> change,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => (await UpdateAsync(store, key, async present => ObjectChange.Set(await change(present)), type, merge, cancellationToken))!;

    /// <summary>
    /// Changes an object with an asynchronous function that may also set its expiry or delete it (<see cref="ObjectChange"/>). The
    /// function is called again after a conflict. Returns <c>default</c> after a delete.
    /// </summary>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    [OverloadResolutionPriority(-3)]
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ValueTask<T?> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, Task<ObjectChange<T>>> change,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(store, key, change, ObjectFormat.TypeOf<T>(store), merge, cancellationToken);

    /// <inheritdoc cref="UpdateAsync{T}(IToystore, Key, Func{T, Task{ObjectChange{T}}}, Func{T, T, T}, CancellationToken)"/>
    [OverloadResolutionPriority(-3)]
    public static ValueTask<T?> UpdateAsync<T>(
        this IToystore store,
        Key key,
        Func<T?, Task<ObjectChange<T>>> change,
        JsonTypeInfo<T> type,
        Func<T, T, T>? merge = null,
        CancellationToken cancellationToken = default
    ) =>
        new ObjectUpdate<T>(store, key, type, merge, null, null, TimeProvider.System).ApplyAsync(
            async present => await change(present),
            cancellationToken
        );
}
