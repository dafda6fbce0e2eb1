using Toystore.Core;

namespace Toystore.Commands;

/// <content>The keyspace as the commands for strings and keys use it. Every call has ended when it returns.</content>
internal sealed partial class Keyspace : IKeys
{
    private const int PackedElementsMax = 128;
    private const int PackedBytesMax = 64;
    private const int PackedListBytesMax = 8192;
    private const int PackedIntegersMax = 512;

    /// <summary>
    /// True if a command has turned out to need an atomic operation (<see cref="StoreCommand.IsAtomic"/>). Changing a string's expiry does,
    /// because it rewrites the value, which would undo writes on the other side of a partition. So does adding to a stream with consumer
    /// groups.
    /// </summary>
    public bool HasTurnedAtomic { get; set; }

    /// <summary>Says what a key holds.</summary>
    public KeyLook Look(Key key) =>
        this[key].Content is { Collection: { Count: > 0 } collection } content
            ? new KeyLook(collection.Type, content.ExpiresAt, EncodingOf(collection), collection.Length)
            : KeyLook.Of(this[key].Content.String);

    /// <summary>Replaces whatever a key holds by a copy of some content.</summary>
    public void Restore(Key key, KeyContent content)
    {
        if (content.Collection is not { } source)
        {
            Set(key, content);
            return;
        }

        var copy = Create(key, source.Type);
        foreach (var element in source.All)
        {
            copy.Put(element.Name.Span, element.Value.Span, element.ExpiresAt);
        }

        Set(key, new KeyContent(copy, content.ExpiresAt));
    }

    ValueTask<(Value? Value, Reply? Problem)> IKeys.GetAsync(Key key, bool hasRoom) =>
        new(TypeOf(key) > KeyType.String ? (null, Errors.WrongType) : (String(key), null));

    ValueTask<Reply?> IKeys.SetAsync(Key key, Value? value)
    {
        if (value is { } given)
        {
            SetString(key, given);
        }
        else
        {
            Delete(key);
        }

        return default;
    }

    ValueTask<(UpdateResult? Result, Reply? Problem)> IKeys.UpdateAsync(Key key, Update update, Precondition? condition) =>
        new(Apply(key, update, condition));

    ValueTask<(KeyLook Look, Reply? Problem)> IKeys.LookAsync(Key key) => new((Look(key), null));

    ValueTask<Reply> IKeys.DeleteAsync(Key key) => new(Reply.Of(Delete(key)));

    ValueTask<Reply> IKeys.ExpireAsync(Key key, Update.Expire expire)
    {
        var content = this[key].Content;
        var (after, result, _) = expire.ApplyTo(
            content.Type > KeyType.String ? new Value(default, null, content.ExpiresAt) : content.String,
            Now
        );
        HasTurnedAtomic |= (content.Type == KeyType.String || this[key].IsUnread) && this[key].Changes == 0;
        if (result!.IsChanged && !(SkipsSmallRefresh && IsSmallRefresh(content.ExpiresAt, after?.ExpiresAt)))
        {
            Set(
                key,
                after is null || content.Type == KeyType.String
                    ? new KeyContent(after)
                    : new KeyContent(content.Collection, after.Value.ExpiresAt)
            );
        }

        return new(Reply.Of(result.IsChanged));
    }

    ValueTask<Reply> IKeys.CopyAsync(Key from, Key to, bool replaces, bool moves)
    {
        if (TypeOf(from) == KeyType.None || (!replaces && TypeOf(to) != KeyType.None))
        {
            return new(TypeOf(from) == KeyType.None ? Errors.NoSuchKey : Reply.Zero);
        }

        Restore(to, this[from].Content);
        return new(Reply.Of(!moves || Delete(from)));
    }

    async ValueTask<Reply[]> IKeys.EachAsync(int count, Func<int, ValueTask<Reply>> run)
    {
        var replies = new Reply[count];
        for (var index = 0; index < count; index++)
        {
            replies[index] = await run(index);
        }

        return replies;
    }

    // Redis keeps small collections in other forms, by these default limits.
    private static string EncodingOf(Collection collection) =>
        collection.Type switch
        {
            KeyType.Set
                when collection.Count <= PackedIntegersMax
                    && collection.All.All(static member => Arguments.TryInteger(member.Name.Span, out _)) => "intset",
            KeyType.Set or KeyType.Hash => !IsPacked(collection) ? "hashtable"
            : collection.HasExpiring ? "listpackex"
            : "listpack",
            KeyType.SortedSet => IsPacked(collection) ? "listpack" : "skiplist",
            KeyType.List => collection.Count <= PackedListBytesMax
            && collection.All.Sum(static item => item.Value.Length + 2L) <= PackedListBytesMax
                ? "listpack"
                : "quicklist",
            _ => "stream",
        };

    private static bool IsPacked(Collection collection) =>
        collection.Count <= (collection.Type == KeyType.Hash ? PackedIntegersMax : PackedElementsMax)
        && collection.All.All(static element => element.Name.Length <= PackedBytesMax && element.Value.Length <= PackedBytesMax);

    private (UpdateResult? Result, Reply? Problem) Apply(Key key, Update update, Precondition? condition)
    {
        var type = TypeOf(key);
        if (type == KeyType.None ? condition is Precondition.Present : condition is Precondition.Absent)
        {
            return default;
        }

        if (type > KeyType.String)
        {
            return (null, Errors.WrongType);
        }

        var (value, result, problem) = update.ApplyTo(String(key), Now);
        if (result is null)
        {
            return (null, Errors.Of(new WriteOutcome.NotDone(problem, ""), update));
        }

        if (result.IsChanged && value is { } changed)
        {
            SetString(key, changed);
        }
        else if (result.IsChanged)
        {
            Delete(key);
        }

        return (result, null);
    }

    private bool IsSmallRefresh(DateTimeOffset? before, DateTimeOffset? after) =>
        before is { } old && after is { } wanted && wanted >= old && wanted - old < (wanted - Now) / 100;
}
