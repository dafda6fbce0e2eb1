using System.Diagnostics.CodeAnalysis;
using Toystore.Core;

namespace Toystore.Collections;

/// <summary>
/// A hash: values by the names of their fields. Fields written on both sides of a partition are merged; the last write wins.
/// </summary>
[SuppressMessage("Naming", "CA1711", Justification = "It is a dictionary, but its members are asynchronous.")]
public sealed class ToystoreDictionary<T> : TypedCollection<T>
{
    internal ToystoreDictionary(IToystore store, Key key, ObjectFormat<T> format)
        : base(store, key, format, CollectionType.Hash) { }

    /// <summary>Returns the value of a field; <c>default</c> if there is none.</summary>
    public async ValueTask<T?> GetAsync(string field, CancellationToken cancellationToken = default) =>
        ObjectOf(await RunAsync("HGET", [field], cancellationToken));

    /// <summary>Writes a field. Returns true if it is new.</summary>
    public async ValueTask<bool> SetAsync(string field, T value, CancellationToken cancellationToken = default) =>
        await NumberAsync("HSET", [field, BytesOf(value)], cancellationToken) == 1;

    /// <summary>Writes a field unless it exists, atomically. Returns false if it does.</summary>
    public async ValueTask<bool> TryAddAsync(string field, T value, CancellationToken cancellationToken = default) =>
        await NumberAsync("HSETNX", [field, BytesOf(value)], cancellationToken) == 1;

    /// <summary>Adds to the integer in a field, atomically, and returns the sum. A missing field counts as 0.</summary>
    public ValueTask<long> IncrementAsync(string field, long by = 1, CancellationToken cancellationToken = default) =>
        NumberAsync("HINCRBY", [field, by], cancellationToken);

    /// <summary>Removes a field. Returns false if there was none.</summary>
    public async ValueTask<bool> RemoveAsync(string field, CancellationToken cancellationToken = default) =>
        await NumberAsync("HDEL", [field], cancellationToken) == 1;

    /// <summary>Returns the values of those fields that exist, with one command.</summary>
    public async ValueTask<IReadOnlyDictionary<string, T>> GetManyAsync(
        IEnumerable<string> fields,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(fields);
        var names = fields.Distinct().ToList();
        var replies = names.Count == 0 ? [] : ((CommandOutcome.Many)await RunAsync("HMGET", [.. names], cancellationToken)).Items;
        return names
            .Zip(replies)
            .Where(static each => each.Second is CommandOutcome.Text)
            .ToDictionary(static each => each.First, each => ObjectOf(each.Second)!);
    }

    /// <summary>Writes fields with one command. Returns the number of new fields.</summary>
    public async ValueTask<long> SetManyAsync(IEnumerable<KeyValuePair<string, T>> values, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(values);
        object[] arguments = [.. values.SelectMany(each => new[] { each.Key, BytesOf(each.Value) })];
        return arguments.Length == 0 ? 0 : await NumberAsync("HSET", arguments, cancellationToken);
    }

    /// <summary>Removes fields with one command. Returns the number of those that existed.</summary>
    public async ValueTask<long> RemoveManyAsync(IEnumerable<string> fields, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fields);
        object[] arguments = [.. fields];
        return arguments.Length == 0 ? 0 : await NumberAsync("HDEL", arguments, cancellationToken);
    }

    /// <summary>True if a field exists.</summary>
    public async ValueTask<bool> ContainsKeyAsync(string field, CancellationToken cancellationToken = default) =>
        await NumberAsync("HEXISTS", [field], cancellationToken) == 1;

    /// <summary>Returns all fields in the order of their names. They are read page by page.</summary>
    public IAsyncEnumerable<KeyValuePair<string, T>> AllAsync(CancellationToken cancellationToken = default) =>
        ElementsAsync(cancellationToken)
            .Select(element => KeyValuePair.Create(TextFormat.Decode(Key, element.Name), ObjectOf(element.Value)));
}
