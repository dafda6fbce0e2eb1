using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Toystore.Collections;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// Typed views of the collections that Redis clients see. A view holds no data and costs no request; its collection exists while it has
/// elements. Strings and bytes are stored as they are, and other objects as JSON.
/// </summary>
public static class ToystoreCollections
{
    /// <summary>Returns a view of a set.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static ToystoreSet<T> GetSet<T>(this IToystore store, Key key) => GetSet(store, key, ObjectFormat.TypeOf<T>(store));

    /// <inheritdoc cref="GetSet{T}(IToystore, Key)"/>
    public static ToystoreSet<T> GetSet<T>(this IToystore store, Key key, JsonTypeInfo<T> type) => new(store, key, new(store, type));

    /// <summary>Returns a view of a hash.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static ToystoreDictionary<T> GetDictionary<T>(this IToystore store, Key key) =>
        GetDictionary(store, key, ObjectFormat.TypeOf<T>(store));

    /// <inheritdoc cref="GetDictionary{T}(IToystore, Key)"/>
    public static ToystoreDictionary<T> GetDictionary<T>(this IToystore store, Key key, JsonTypeInfo<T> type) =>
        new(store, key, new(store, type));

    /// <summary>Returns a view of a sorted set.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static ToystoreSortedSet<T> GetSortedSet<T>(this IToystore store, Key key) =>
        GetSortedSet(store, key, ObjectFormat.TypeOf<T>(store));

    /// <inheritdoc cref="GetSortedSet{T}(IToystore, Key)"/>
    public static ToystoreSortedSet<T> GetSortedSet<T>(this IToystore store, Key key, JsonTypeInfo<T> type) =>
        new(store, key, new(store, type));

    /// <summary>Returns a view of a list that is used as a queue.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static ToystoreQueue<T> GetQueue<T>(this IToystore store, Key key) => GetQueue(store, key, ObjectFormat.TypeOf<T>(store));

    /// <inheritdoc cref="GetQueue{T}(IToystore, Key)"/>
    public static ToystoreQueue<T> GetQueue<T>(this IToystore store, Key key, JsonTypeInfo<T> type) => new(store, key, new(store, type));
}
