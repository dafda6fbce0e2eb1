using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for hashes. A field is the name of an element, and its value that of the element.</summary>
internal static class HashCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Merges("hset", -4, static (keys, request) => Reply.Of(Set(keys, request))).Grows(),
            Merges("hmset", -4, SetMany).Announces("hset").Grows(),
            Merges("hdel", -3, static (keys, request) => SetCommands.Remove(Find(keys, request), request)),
            Atomic("hsetnx", 4, SetIfAbsent).Announces("hset").Grows(),
            Atomic("hincrby", 4, Add).Grows(),
            Atomic("hincrbyfloat", 4, AddFraction).Grows(),
            Reads("hget", 3, static (keys, request) => Reply.OrNull(Field(keys, request)?.Value)),
            Reads("hmget", -3, GetMany),
            Reads("hexists", 3, static (keys, request) => Reply.Of(Field(keys, request) is not null)),
            Reads("hstrlen", 3, static (keys, request) => Reply.Of(Field(keys, request)?.Value.Length ?? 0)),
            Reads("hlen", 2, static (keys, request) => Reply.Of(Find(keys, request)?.Count ?? 0)),
            Reads("hgetall", 2, static (keys, request) => new Reply.Map(NamesAndValues(Find(keys, request)?.All))),
            Reads("hkeys", 2, static (keys, request) => Reply.Of(SetCommands.Names(Find(keys, request)?.All))),
            Reads("hvals", 2, static (keys, request) => ListCommands.Values(Find(keys, request)?.All ?? [])),
            Reads("hrandfield", -2, static (keys, request) => ElementChoice.Pick(keys, request, KeyType.Hash, NamesAndValues)),
            Reads("hscan", -3, static (keys, request) => ElementChoice.Scan(keys, request, KeyType.Hash, NamesAndValues))
                .Costs(CommandCosts.OnePage),
        ];

    /// <summary>Returns the names and the values of elements, in turn.</summary>
    public static List<Reply> NamesAndValues(IEnumerable<Element>? elements)
    {
        var replies = new List<Reply>(elements is IReadOnlyCollection<Element> counted ? 2 * counted.Count : 0);
        foreach (var element in elements ?? [])
        {
            replies.Add(new Reply.Bulk(element.Name));
            replies.Add(new Reply.Bulk(element.Value));
        }

        return replies;
    }

    /// <summary>
    /// Returns the last item of a reply between nodes: the expiries of some fields, 0 for never. None if no field has one.
    /// </summary>
    public static Reply[] ExpiriesOf(IReadOnlyCollection<Element> fields) =>
        fields.Any(static field => field.ExpiresAt is not null)
            ? [Reply.Of(fields.Select(static field => Reply.Of(field.ExpiresAt?.Milliseconds ?? 0)))]
            : [];

    /// <summary>Reads one expiry from the item of <see cref="ExpiriesOf"/>.</summary>
    public static UnixTime? ExpiryIn(Reply? expiries, int index) =>
        expiries is Reply.Array(var all) && all[index] is Reply.Integer(> 0 and var moment) ? new UnixTime(moment) : null;

    private static Collection? Find(Keyspace keys, Words request) => keys.Find(request.Key(1), KeyType.Hash);

    private static Element? Field(Keyspace keys, Words request) => Find(keys, request)?.Find(request.Word(2));

    private static int Set(Keyspace keys, Words request)
    {
        if (request.Count % 2 == 1)
        {
            throw new CommandException(Errors.Arity(request.Text(0)));
        }

        var hash = keys.FindOrCreate(request.Key(1), KeyType.Hash);
        var added = 0;
        for (var index = 2; index < request.Count; index += 2)
        {
            added += hash.Put(request.Word(index), request.Word(index + 1)) ? 1 : 0;
        }

        return added;
    }

    private static Reply SetMany(Keyspace keys, Words request)
    {
        Set(keys, request);
        return Reply.Ok;
    }

    private static Reply SetIfAbsent(Keyspace keys, Words request) => Reply.Of(Field(keys, request) is null && Set(keys, request) == 1);

    private static Reply GetMany(Keyspace keys, Words request)
    {
        var hash = Find(keys, request);
        var values = new Reply[request.Count - 2];
        for (var index = 0; index < values.Length; index++)
        {
            values[index] = Reply.OrNull(hash?.Find(request.Word(2 + index))?.Value);
        }

        return new Reply.Array(values);
    }

    private static Reply Add(Keyspace keys, Words request) =>
        Reply.Of(long.Parse(Apply(keys, request, new Update.Add(request.Integer(3)), "an integer").Span, provider: null));

    private static Reply AddFraction(Keyspace keys, Words request) =>
        request.TryFraction(3, out var amount) ? new Reply.Bulk(Apply(keys, request, new Update.AddFraction(amount), "a float"))
        : double.IsInfinity(request.Double(3)) ? new Reply.Error("ERR value is NaN or Infinity")
        : Errors.NotAFloat;

    // Changes a field as an update changes a string, and returns its new value.
    private static ReadOnlyMemory<byte> Apply(Keyspace keys, Words request, Update update, string kind)
    {
        var field = Field(keys, request);
        var made = update.ApplyTo(field is null ? null : new Value(field.Value), keys.Now);
        if (made.Value is not { Bytes: var bytes })
        {
            throw made.Problem == NotDoneReason.NotANumber
                ? new CommandException($"ERR hash value is not {kind}")
                : new CommandException(Errors.Of(new WriteOutcome.NotDone(made.Problem, ""), update));
        }

        keys.FindOrCreate(request.Key(1), KeyType.Hash).Put(request.Word(2), bytes.Span, field?.ExpiresAt);
        return bytes;
    }
}
