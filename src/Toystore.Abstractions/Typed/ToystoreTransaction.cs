using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Toystore.Collections;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// Conditions and writes on keys of any slots, which are applied together or not at all. All conditions are checked before the first
/// write, whatever the order of the calls. Nothing is locked or written before <see cref="CommitAsync"/>. Only <c>GetAsync</c> may be
/// called concurrently.
/// </summary>
public sealed class ToystoreTransaction
{
    private readonly IToystore _store;
    private readonly List<ToystoreCommand> _reads = []; // locked while a read is added
    private readonly Dictionary<ReadObject, ReadOnlyMemory<byte>> _objectsRead = []; // under the lock of _reads
    private readonly List<ToystoreCommand> _conditions = [];
    private readonly List<(int Condition, Key Key, string Text)> _convertedTexts = [];
    private readonly List<ToystoreCommand> _commands = [];
    private ImmutableHashSet<StoreOrigin> _otherOrigins = []; // of the collections and queues that another client has created
    private Task<TransactionResult>? _commit; // the last one
    private int _committedSteps;

    internal ToystoreTransaction(IToystore store) => _store = store;

    private int Steps => _conditions.Count + _commands.Count;

    /// <summary>
    /// Reads an object now, and requires that it is unchanged at the commit. Returns <c>default</c> if the key has no value. The read does
    /// not see this transaction's own writes. If the transaction then sets the key, it keeps the stored members that the type lacks.
    /// </summary>
    /// <exception cref="ToystoreException">The key could not be read, or its value is not such an object.</exception>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public ValueTask<T?> GetAsync<T>(Key key, CancellationToken cancellationToken = default) =>
        GetAsync(key, ObjectFormat.TypeOf<T>(_store), cancellationToken);

    /// <inheritdoc cref="GetAsync{T}(Key, CancellationToken)"/>
    public async ValueTask<T?> GetAsync<T>(Key key, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        var values = await ToystoreExtensions.ReadValuesAsync(_store, key, ToystoreExtensions.LastRead, cancellationToken);
        CommandOutcome seen = values is [.., var last] ? new CommandOutcome.Text(last.Bytes) : new CommandOutcome.Nothing();
        AddRead(ToystoreCommand.Of("GET", key), seen);
        var value = FormatOf(type).FromValues(key, values, merge: null);
        NoteObject(ReadObject.Of<T>(key, field: null), seen);
        return value;
    }

    /// <summary>Reads a field now, and requires that it is unchanged at the commit. Returns <c>default</c> if there is none.</summary>
    /// <exception cref="ToystoreException">The field could not be read, or its value is not such an object.</exception>
    public async ValueTask<T?> GetAsync<T>(ToystoreDictionary<T> dictionary, string field, CancellationToken cancellationToken = default)
    {
        var key = KeyOf(dictionary);
        await RequireOneClusterAsync(cancellationToken);
        var seen = await _store.ReplyAsync(KeyCommand.Of("HGET", key, field), cancellationToken);
        AddRead(ToystoreCommand.Of("HGET", key, field), seen);
        var value = dictionary.ObjectOf(seen);
        NoteObject(ReadObject.Of<T>(key, field), seen);
        return value;
    }

    /// <summary>Requires that a key does not exist.</summary>
    public ToystoreTransaction IfAbsent(Key key) => If(ToystoreCommand.Of("EXISTS", key), new CommandOutcome.Number(0));

    /// <summary>Requires that a field does not exist.</summary>
    public ToystoreTransaction IfAbsent<T>(ToystoreDictionary<T> dictionary, string field) =>
        If(ToystoreCommand.Of("HEXISTS", KeyOf(dictionary), field), new CommandOutcome.Number(0));

    /// <summary>Requires that a key exists, with any type.</summary>
    public ToystoreTransaction IfExists(Key key) => If(ToystoreCommand.Of("EXISTS", key), new CommandOutcome.Number(1));

    /// <summary>Requires that a field exists.</summary>
    public ToystoreTransaction IfExists<T>(ToystoreDictionary<T> dictionary, string field) =>
        If(ToystoreCommand.Of("HEXISTS", KeyOf(dictionary), field), new CommandOutcome.Number(1));

    /// <summary>Requires that a key holds this string.</summary>
    public ToystoreTransaction IfEquals(Key key, string value)
    {
        var stored = TextFormat.ToValue(_store, value);
        if (stored.ContentType != ObjectFormat.PlainText)
        {
            _convertedTexts.Add((_conditions.Count, key, value));
        }

        return IfHolds(key, stored.Bytes);
    }

    /// <summary>Requires that a key holds this object. The serialized bytes are compared.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public ToystoreTransaction IfEquals<T>(Key key, T value) => IfEquals(key, value, ObjectFormat.TypeOf<T>(_store));

    /// <inheritdoc cref="IfEquals{T}(Key, T)"/>
    public ToystoreTransaction IfEquals<T>(Key key, T value, JsonTypeInfo<T> type) => IfHolds(key, FormatOf(type).ToValue(value).Bytes);

    /// <summary>Requires that a field holds this value. The serialized bytes are compared.</summary>
    public ToystoreTransaction IfEquals<T>(ToystoreDictionary<T> dictionary, string field, T value) =>
        If(ToystoreCommand.Of("HGET", KeyOf(dictionary), field), new CommandOutcome.Text(KeyCommand.BytesOf(dictionary.BytesOf(value))));

    /// <summary>Requires that a command returns this reply (see <see cref="ToystoreCommand.Expected"/>).</summary>
    public ToystoreTransaction If(ToystoreCommand command, CommandOutcome reply)
    {
        ArgumentNullException.ThrowIfNull(command);
        ArgumentNullException.ThrowIfNull(reply);
        _conditions.Add(command with { Expected = reply });
        return this;
    }

    /// <summary>Stores a string in place of any present value. It never expires unless <paramref name="expiry"/> is given.</summary>
    public ToystoreTransaction Set(Key key, string value, TimeSpan? expiry = null) => Put(key, TextFormat.ToValue(_store, value), expiry);

    /// <summary>Stores an object in place of any present value. It never expires unless <paramref name="expiry"/> is given.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public ToystoreTransaction Set<T>(Key key, T value, TimeSpan? expiry = null) => Set(key, value, ObjectFormat.TypeOf<T>(_store), expiry);

    /// <inheritdoc cref="Set{T}(Key, T, TimeSpan?)"/>
    public ToystoreTransaction Set<T>(Key key, T value, JsonTypeInfo<T> type, TimeSpan? expiry = null)
    {
        var format = FormatOf(type);
        var stored = format.ToValue(value);
        return Put(key, stored with { Bytes = WithNewerMembers(format, key, field: null, stored.Bytes) }, expiry);
    }

    /// <summary>Writes a field.</summary>
    public ToystoreTransaction Set<T>(ToystoreDictionary<T> dictionary, string field, T value)
    {
        var key = KeyOf(dictionary);
        return Call("HSET", key, field, WithNewerMembers(dictionary.Format, key, field, dictionary.Format.ToBytes(value)));
    }

    /// <summary>Adds to a counter. The reply is the sum.</summary>
    public ToystoreTransaction Increment(Key key, long by = 1) => Call("INCRBY", key, by);

    /// <summary>Adds to the integer in a field. The reply is the sum.</summary>
    public ToystoreTransaction Increment<T>(ToystoreDictionary<T> dictionary, string field, long by = 1) =>
        Call("HINCRBY", KeyOf(dictionary), field, by);

    /// <summary>Adds a member to a set.</summary>
    public ToystoreTransaction Add<T>(ToystoreSet<T> set, T member) => Call("SADD", KeyOf(set), set.BytesOf(member));

    /// <summary>Adds a member to a sorted set, or changes its score.</summary>
    public ToystoreTransaction Add<T>(ToystoreSortedSet<T> set, T member, double score) =>
        Call("ZADD", KeyOf(set), score, set.BytesOf(member));

    /// <summary>Adds an item to the end of a queue.</summary>
    public ToystoreTransaction Enqueue<T>(ToystoreQueue<T> queue, T item) => Call("RPUSH", KeyOf(queue), queue.BytesOf(item));

    /// <summary>Deletes a key of any type.</summary>
    public ToystoreTransaction Remove(Key key) => Call("DEL", key);

    /// <summary>Removes a field.</summary>
    public ToystoreTransaction Remove<T>(ToystoreDictionary<T> dictionary, string field) => Call("HDEL", KeyOf(dictionary), field);

    /// <summary>Removes a member from a set.</summary>
    public ToystoreTransaction Remove<T>(ToystoreSet<T> set, T member) => Call("SREM", KeyOf(set), set.BytesOf(member));

    /// <summary>Removes a member from a sorted set.</summary>
    public ToystoreTransaction Remove<T>(ToystoreSortedSet<T> set, T member) => Call("ZREM", KeyOf(set), set.BytesOf(member));

    /// <summary>Sets the time to live of a key of any type.</summary>
    /// <remarks><see cref="Timeout.InfiniteTimeSpan"/> removes the expiry. Zero or another negative time deletes the key.</remarks>
    public ToystoreTransaction Expire(Key key, TimeSpan expiry) =>
        TimeToLive.MillisecondsOf(_store, expiry) is { } milliseconds ? Call("PEXPIRE", key, milliseconds) : Call("PERSIST", key);

    /// <summary>Runs a Lua script, as <see cref="ToystoreTransactions.EvaluateAsync"/> does. An error fails the transaction.</summary>
    public ToystoreTransaction Evaluate(string script, IReadOnlyList<Key> keys, IReadOnlyList<object>? arguments = null) =>
        Append(ToystoreTransactions.EvalOf(script, keys, arguments));

    /// <summary>Runs any Redis command about keys. The arguments are keys, strings, numbers or bytes.</summary>
    public ToystoreTransaction Call(string command, params IEnumerable<object> arguments) => Append(ToystoreCommand.Of(command, arguments));

    /// <summary>
    /// Checks the conditions and applies the commands, atomically. Needs a majority of the voters. Calling it again sends the same
    /// transaction again. It may change up to 5,000 keys and elements, with 32 MiB in all.
    /// </summary>
    /// <exception cref="ToystoreException">Nothing was written because a command failed or the cluster is unavailable, or the outcome is
    /// unknown (<see cref="ToystoreException.MayBeDone"/>): then either everything is written or nothing.</exception>
    /// <exception cref="ArgumentException">A collection or a queue belongs to another cluster. Nothing was written.</exception>
    public ValueTask<TransactionResult> CommitAsync(CancellationToken cancellationToken = default)
    {
        _committedSteps = Steps;
        _commit = SendAsync(cancellationToken);
        return new(_commit);
    }

    /// <summary>Commits the transaction, or returns the result of the commit that the application has made itself.</summary>
    /// <exception cref="InvalidOperationException">The application has added to the transaction after its commit.</exception>
    internal async ValueTask<TransactionResult> CommitOnceAsync(CancellationToken cancellationToken)
    {
        if (_commit is null)
        {
            return await CommitAsync(cancellationToken);
        }

        var result = await _commit;
        return _committedSteps == Steps || result.IsConflict
            ? result
            : throw new InvalidOperationException(
                "The function of TransactAsync has called CommitAsync, and then added to the transaction. What it added was not done. Remove that call: TransactAsync commits."
            );
    }

    /// <summary>Throws unless a collection's store uses the same database as this transaction. Its cluster is checked later.</summary>
    internal void RequireStoreOf(IToystore store)
    {
        var own = IHasDatabase.Of(_store);
        var other = IHasDatabase.Of(store);
        if (own != other)
        {
            throw new ArgumentException(
                $"The transaction is in database {own}, but the collection is in database {other}. Create both from the same store."
            );
        }

        if (IHasOrigin.Of(store) is { } origin && origin != IHasOrigin.Of(_store))
        {
            ImmutableInterlocked.Update(ref _otherOrigins, origins => origins.Add(origin));
        }
    }

    private async Task<TransactionResult> SendAsync(CancellationToken cancellationToken)
    {
        await RequireOneClusterAsync(cancellationToken);
        await MatchTextsAsync(cancellationToken);
        var reads = _reads.Count;
        var checks = reads + _conditions.Count;
        var request = new CommandRequest([.. _reads, .. _conditions, .. _commands]) { IsTransaction = true };
        return await _store.RequireReplyAsync("The transaction", request, cancellationToken) switch
        {
            CommandOutcome.Many(var replies) => new TransactionResult { Replies = [.. replies.Skip(checks)] },
            CommandOutcome.ConditionFailed(var index) when index < reads => new TransactionResult { IsConflict = true },
            CommandOutcome.ConditionFailed(var index) => new TransactionResult { FailedCondition = index - reads },
            var other => throw new ToystoreException($"The store answered a transaction with {other}.", mayBeDone: true),
        };
    }

    // A converter may write one text in several ways, and the key may hold it raw. So a condition expects the form that is there now.
    private async ValueTask MatchTextsAsync(CancellationToken cancellationToken)
    {
        foreach (var (condition, key, text) in _convertedTexts)
        {
            var values = await ToystoreExtensions.ReadValuesAsync(_store, key, ToystoreExtensions.LastRead, cancellationToken);
            if (values is [.., var last] && TextFormat.FromValue(_store, key, last) == text)
            {
                _conditions[condition] = _conditions[condition] with { Expected = new CommandOutcome.Text(last.Bytes) };
            }
        }
    }

    private async ValueTask RequireOneClusterAsync(CancellationToken cancellationToken)
    {
        foreach (var other in _otherOrigins)
        {
            if (IHasOrigin.Of(_store) is { } own && await own.DiffersFromAsync(other, cancellationToken))
            {
                throw new ArgumentException(
                    "A collection or a queue of the transaction belongs to another cluster. Create both from the same store."
                );
            }
        }
    }

    private Key KeyOf<T>(TypedCollection<T> collection)
    {
        ArgumentNullException.ThrowIfNull(collection);
        RequireStoreOf(collection.Store);
        return collection.Key;
    }

    private ObjectFormat<T> FormatOf<T>(JsonTypeInfo<T> type) => new(_store, type, _store.StringsAsJson);

    private ToystoreTransaction IfHolds(Key key, ReadOnlyMemory<byte> bytes) =>
        If(ToystoreCommand.Of("GET", key), new CommandOutcome.Text(bytes));

    private ToystoreTransaction Put(Key key, Value value, TimeSpan? expiry)
    {
        object[] options = TimeToLive.MillisecondsOf(_store, expiry) switch
        {
            null => [],
            0 => ["PXAT", 1], // SET refuses PX 0
            { } milliseconds => ["PX", milliseconds],
        };
        return Append(ToystoreCommand.Of("SET", [key, value.Bytes, .. options]) with { ContentType = value.ContentType });
    }

    /// <summary>Adds a command.</summary>
    internal ToystoreTransaction Append(ToystoreCommand command)
    {
        _commands.Add(command);
        return this;
    }

    private void AddRead(ToystoreCommand read, CommandOutcome seen)
    {
        lock (_reads)
        {
            _reads.Add(read with { Expected = seen });
        }
    }

    private void NoteObject(ReadObject read, CommandOutcome seen)
    {
        if (seen is CommandOutcome.Text(var bytes))
        {
            lock (_reads)
            {
                _objectsRead[read] = bytes;
            }
        }
    }

    private ReadOnlyMemory<byte> WithNewerMembers<T>(ObjectFormat<T> format, Key key, string? field, ReadOnlyMemory<byte> bytes) =>
        _objectsRead.TryGetValue(ReadObject.Of<T>(key, field), out var read) ? format.WithNewerMembers(key, bytes, [read]) : bytes;

    private readonly record struct ReadObject(Key Key, string? Field, Type Type)
    {
        public static ReadObject Of<T>(Key key, string? field) => new(key, field, Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T));
    }
}
