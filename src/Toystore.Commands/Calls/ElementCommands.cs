using System.Text;
using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// The commands behind the calls of <see cref="IToystore"/> for elements. They work on any type, so that a caller need not know it first,
/// and they name the items of a list, so that a write of them can be repeated. Their words are checked by <see cref="ElementRules"/>
/// before.
/// </summary>
internal static class ElementCommands
{
    private const int FirstAdded = 5;
    private const string AddExpiring = "toy.addex"; // as toy.add, with the expiry of each field after its value, or 0

    private enum Adding
    {
        Overwrites,
        Replaces,
        Fills,
        Continues,
    }

    public static IEnumerable<StoreCommand> All =>
        (
            (StoreCommand[])
                [
                    Reads("toy.elements", 6, Read),
                    Reads("toy.whole", 6, Read) with
                    {
                        IsAtomic = static _ => true,
                    },
                    Merges("toy.add", -7, Add).Announces(EventRule.AddsElements),
                    Merges(AddExpiring, -8, Add).Announces(EventRule.AddsElements),
                    Merges("toy.remove", -3, Remove).Announces(EventRule.RemovesElements),
                ]
        ).Select(command => command with { Users = CommandUsers.Nodes });

    /// <summary>
    /// Returns the request <c>toy.elements key limit raw by-name name-or-cursor</c>, whose reply <see cref="PageOf"/> reads. A strict one
    /// fails unless a strict quorum of owners says that the collection is whole.
    /// </summary>
    public static Words ToRead(Key key, ElementReadOptions options, bool isStrict = false) =>
        Words.Of(
            isStrict ? "toy.whole" : "toy.elements",
            key,
            options.Limit,
            options.IsRaw ? 1 : 0,
            options.Name is null ? 0 : 1,
            (object?)options.Name ?? options.After ?? ""
        );

    /// <summary>True for a request of <see cref="ToRead"/>.</summary>
    public static bool IsRead(Words request) => request.Is(0, "toy.elements"u8) || request.Is(0, "toy.whole"u8);

    /// <summary>
    /// Returns the request <c>toy.add key type way expiry (name value)...</c>, whose reply is the number of new elements.
    /// </summary>
    public static Words ToAdd(Key key, CollectionType type, IReadOnlyList<CollectionElement> elements, ElementWriteOptions options) =>
        ToAdd(key, type, elements, options, options.Replaces ? Adding.Replaces : Adding.Overwrites);

    /// <summary>
    /// Returns a request like <see cref="ToAdd(Key, CollectionType, IReadOnlyList{CollectionElement}, ElementWriteOptions)"/> that leaves
    /// the elements and the expiry that are there. Unless it <paramref name="creates"/> the collection, the reply is -1 if there is none.
    /// </summary>
    public static Words ToRestore(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions options,
        bool creates
    ) => ToAdd(key, type, elements, options, creates ? Adding.Fills : Adding.Continues);

    private static Words ToAdd(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions options,
        Adding way
    )
    {
        var hasExpiries = elements.Any(static element => element.ExpiresAt is not null);
        return Words.Of([
            hasExpiries ? AddExpiring : "toy.add",
            key,
            (int)type,
            (int)way,
            options.ExpiresAt is { } at ? Math.Max(0, at.ToUnixTimeMilliseconds()) : -1,
            .. elements.SelectMany(element =>
                (object[])
                    [
                        element.Name,
                        StoredValue(element, type),
                        .. hasExpiries
                            ? (object[])[element.ExpiresAt is { } moment ? Math.Max(1, moment.ToUnixTimeMilliseconds()) : 0]
                            : [],
                    ]
            ),
        ]);
    }

    /// <summary>Returns the request <c>toy.remove key name...</c>, whose reply is the number of removed elements.</summary>
    public static Words ToRemove(Key key, IReadOnlyList<ReadOnlyMemory<byte>> names) =>
        Words.Of(["toy.remove", key, .. names.Cast<object>()]);

    /// <summary>Returns the reply to <see cref="ToRead"/> that has a page.</summary>
    public static Reply ReplyOf(KeyType type, DateTimeOffset? expiry, ElementPage page) =>
        Reply.Of([
            Reply.Of((long)TypeOf(type)),
            Reply.Of(page.Count),
            Reply.Of(expiry?.ToUnixTimeMilliseconds() ?? -1),
            page.Next is { } next ? Reply.Of(next) : Reply.Null.Instance,
            new Reply.Array(page.Items),
            .. page.Expiries,
        ]);

    /// <summary>Reads the reply to <see cref="ToRead"/>; null if it is no page.</summary>
    public static ElementReadOutcome.Page? PageOf(Reply reply, bool isRaw)
    {
        if (
            reply
            is not Reply.Array
            ([Reply.Integer(var number), Reply.Integer(var count), Reply.Integer(var expiry), var next, Reply.Array(var all), ..] items)
        )
        {
            return null;
        }

        var type = (CollectionType)number;
        var elements = type == CollectionType.Stream && !isRaw ? [.. all.Select(EntryOf)] : ElementsOf(all, type);
        if (items is [_, _, _, _, _, var expiries])
        {
            elements =
            [
                .. elements.Select((field, index) => field with { ExpiresAt = HashCommands.ExpiryIn(expiries, index)?.ToDateTimeOffset() }),
            ];
        }

        return new(type, count, elements, next is Reply.Bulk(var cursor) ? Encoding.ASCII.GetString(cursor.Span) : null)
        {
            ExpiresAt = expiry < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(expiry),
            IsRaw = isRaw && type == CollectionType.Stream,
        };
    }

    /// <summary>Returns the public name of a collection's type.</summary>
    public static CollectionType TypeOf(KeyType type) => (CollectionType)(type - KeyType.Hash);

    /// <summary>Returns the public form of a stored element.</summary>
    public static CollectionElement ElementOf(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> value, CollectionType type) =>
        type switch
        {
            CollectionType.SortedSet => new CollectionElement(name) { Score = Element.Of([], value.Span).Score },
            CollectionType.List => new CollectionElement(Encoding.ASCII.GetBytes(Convert.ToHexStringLower(name.Span)), value),
            _ => new CollectionElement(name, value),
        };

    /// <summary>Returns the value that is stored for an element.</summary>
    public static ReadOnlyMemory<byte> StoredValue(CollectionElement element, CollectionType type) =>
        type == CollectionType.SortedSet ? Element.ValueOf(element.Score == 0 ? 0 : element.Score) : element.Value;

    private static Reply Read(Keyspace keys, Words request)
    {
        var key = request.Key(1);
        var limit = (int)request.Integer(2);
        var isOne = request.Integer(4) == 1;
        if (Find(keys, key) is not { } collection)
        {
            return Reply.Null.Instance;
        }

        var page =
            collection.Type == KeyType.Stream && request.Integer(3) == 0 ? ElementPage.OfEntries(keys, key, request[5], limit, isOne)
            : isOne ? ElementPage.Of(collection, collection.Find(StoredName(collection, request.Word(5))))
            : ElementPage.After(collection.OrderOf(ElementPage.ComparerOf(collection.Type)), request.Word(5), limit);
        return ReplyOf(collection.Type, keys[key].Content.ExpiresAt, page);
    }

    private static Reply Add(Keyspace keys, Words request)
    {
        var key = request.Key(1);
        var type = KeyType.Hash + (byte)request.Integer(2);
        var way = (Adding)request.Integer(3);
        var found = way == Adding.Replaces ? null : Find(keys, key);
        if (found is not null && found.Type != type)
        {
            throw WrongType(TypeOf(found.Type));
        }

        if (found is null && way == Adding.Continues)
        {
            return Reply.Of(-1);
        }

        var keeps = found is not null && way >= Adding.Fills;
        var collection = way == Adding.Replaces ? keys.Create(key, type) : keys.FindOrCreate(key, type);
        var added = 0;
        var step = request.Command!.Name == AddExpiring ? 3 : 2;
        for (var index = FirstAdded; index + step <= request.Count; index += step)
        {
            var expiresAt = step == 3 && request.Integer(index + 2) is > 0 and var moment ? new UnixTime(moment) : default(UnixTime?);
            var name =
                type == KeyType.List && request[index].IsEmpty
                    ? ListPosition.AtEnd(keys, collection, isLeft: false)
                    : StoredName(collection, request.Word(index));
            if (keeps && collection.Find(name) is not null)
            {
                continue;
            }

            if (expiresAt <= UnixTime.From(keys.Now))
            {
                collection.Remove(name);
            }
            else if (collection.Put(name, request.Word(index + 1), expiresAt))
            {
                added++;
            }
        }

        return
            !keeps
            && request.Integer(4) is >= 0 and var expiry
            && keys.Run(NodeCommands.ToExpire(key, new Update.Expire(DateTimeOffset.FromUnixTimeMilliseconds(expiry))))
                is Reply.Error problem
            ? throw new CommandException(problem)
            : Reply.Of(added);
    }

    private static Reply Remove(Keyspace keys, Words request) =>
        Find(keys, request.Key(1)) switch
        {
            null => Reply.Zero,
            { Type: KeyType.Stream } => new Reply.Error($"ERR {ElementRules.StreamIsReadOnly}"),
            var found => Reply.Of(
                Enumerable.Range(2, request.Count - 2).Count(index => found.Remove(StoredName(found, request.Word(index))))
            ),
        };

    private static Collection? Find(Keyspace keys, Key key)
    {
        var type = keys.TypeOf(key);
        return type == KeyType.String ? throw WrongType(null)
            : type == KeyType.None ? null
            : keys.Find(key, type);
    }

    private static CommandException WrongType(CollectionType? held) => new(Errors.Of(ErrorCause.WrongType, ElementRules.WrongType(held)));

    // No item has the empty name.
    private static ReadOnlySpan<byte> StoredName(Collection collection, ReadOnlySpan<byte> name) =>
        collection.Type != KeyType.List ? name
        : ElementRules.IsPosition(name) ? Convert.FromHexString(Encoding.ASCII.GetString(name))
        : [];

    private static List<CollectionElement> ElementsOf(IReadOnlyList<Reply> namesAndValues, CollectionType type) =>
        [.. namesAndValues.Select(static part => ((Reply.Bulk)part).Bytes).Chunk(2).Select(pair => ElementOf(pair[0], pair[1], type))];

    private static CollectionElement EntryOf(Reply entry) =>
        entry is Reply.Array([Reply.Bulk(var id), Reply.Array(var fields)])
            ? new CollectionElement(id) { Fields = ElementsOf(fields, CollectionType.Hash) }
            : throw new InvariantException("an entry is an ID and its fields");
}
