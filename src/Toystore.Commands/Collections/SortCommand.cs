using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// <c>SORT</c> and <c>SORT_RO</c> of a list, a set or a sorted set. The patterns of <c>BY</c> and <c>GET</c> may name keys of any slot,
/// which Redis Cluster refuses. <c>ALPHA</c> compares bytes, as Redis does in the C locale.
/// </summary>
internal static class SortCommand
{
    private const int BytesOfKey = 400; // of memory, for a key that a pattern names, while it is fetched and open

    public static IEnumerable<StoreCommand> All =>
        [
            Reads("sort_ro", -2, static (keys, request) => Run(keys, request, Read(request, mayStore: false))) with
            {
                Cost = CommandCosts.WholeKeys,
                ReadsAnyKey = true,
            },
            Merges("sort", -2, static (keys, request) => Run(keys, request, Read(request, mayStore: true))) with
            {
                Cost = CommandCosts.WholeKeys,
                Events = EventRule.Named("sortstore"),
                MayGrow = true,
                ReadsAnyKey = true,
                OnlyReads = static request => TargetOf(request) is null,
                FindKeys = static request => TargetOf(request) is { } target ? [1, target] : [1],
                FindTarget = static request => TargetOf(request) ?? 1,
            },
        ];

    private static int? TargetOf(Words request)
    {
        int? target = null;
        for (var index = 2; index + 1 < request.Count; index++)
        {
            if (request.Is(index, "STORE"u8))
            {
                target = ++index;
            }
            else if (request.Is(index, "BY"u8) || request.Is(index, "GET"u8))
            {
                index++;
            }
        }

        return target;
    }

    private static Query Read(Words request, bool mayStore)
    {
        var query = new Query();
        for (var index = 2; index < request.Count; index++)
        {
            var word = request.Text(index).ToUpperInvariant();
            var following = request.Count - index - 1;
            switch (word)
            {
                case "ASC" or "DESC":
                    query.IsDescending = word == "DESC";
                    break;
                case "ALPHA":
                    query.IsAlphabetic = true;
                    break;
                case "LIMIT" when following >= 2:
                    query.Offset = (int)Math.Clamp(request.Integer(++index), 0, int.MaxValue);
                    query.Count = request.Integer(++index) is >= 0 and < int.MaxValue and var count ? (int)count : int.MaxValue;
                    break;
                case "STORE" when following >= 1 && mayStore:
                    query.Target = request.Key(++index);
                    break;
                case "BY" when following >= 1:
                    query.By = new Pattern(request[++index], request.Database);
                    query.KeepsOrder |= !request.Word(index).Contains((byte)'*');
                    break;
                case "GET" when following >= 1:
                    query.Gets.Add(new Pattern(request[++index], request.Database));
                    break;
                default:
                    throw new CommandException(Errors.Syntax);
            }
        }

        return query;
    }

    private static Reply Run(Keyspace keys, Words request, Query query)
    {
        var items = ItemsOf(keys, request.Key(1));
        var ordered =
            !query.KeepsOrder ? Sorted(keys, items, query)
            : query.IsDescending ? Enumerable.Reverse(items)
            : items;
        var page = PageOf(ordered, query);

        // The keys of GET are asked for after LIMIT, so that a page of a long list does not open a key for each of its items.
        var gets = query.Gets.Count > 0 ? query.Gets : [Pattern.Item];
        keys.ReplyLimit.Reserve((long)page.Count * query.Gets.Count);
        Open(keys, page, gets);
        var values = page.SelectMany(item => gets.Select(pattern => pattern.ValueOf(keys, item))).ToList();
        return query.Target is { } target ? Store(keys, target, values) : Reply.Of(values.Select(Reply.OrNull));
    }

    private static List<ReadOnlyMemory<byte>> PageOf(IEnumerable<ReadOnlyMemory<byte>> ordered, Query query)
    {
        try
        {
            return [.. ordered.Skip(query.Offset).Take(query.Count)];
        }
        catch (InvalidOperationException wrapped) when (wrapped.InnerException is CommandException or LongOperationException)
        {
            throw wrapped.InnerException; // .NET's sort wraps what a comparison throws
        }
    }

    // A set has no order of its own. That of its names makes the result the same at every node.
    private static List<ReadOnlyMemory<byte>> ItemsOf(Keyspace keys, Key key) =>
        keys[key].Content switch
        {
            { Type: KeyType.None } => [],
            { Type: KeyType.List, Collection: { } list } => list.ByName.Range(0, list.Count).ConvertAll(static item => item.Value),
            { Type: KeyType.SortedSet, Collection: { } set } => set.ByScore.Range(0, set.Count).ConvertAll(static member => member.Name),
            { Type: KeyType.Set, Collection: { } set } => [.. set.All.Order(Element.ByName).Select(static member => member.Name)],
            _ => throw new CommandException(Errors.WrongType),
        };

    private static IEnumerable<ReadOnlyMemory<byte>> Sorted(Keyspace keys, List<ReadOnlyMemory<byte>> items, Query query)
    {
        Open(keys, items, [query.By]);
        var weighed = items.ConvertAll(item =>
        {
            var weight = query.By.ValueOf(keys, item);
            keys.Spend(weight.GetValueOrDefault().Length);
            return query.IsAlphabetic
                ? new Weighed(item, 0, weight)
                : new Weighed(item, weight is { } text ? NumberOf(text.Span) : 0, item);
        });
        var order = Comparer<Weighed>.Create(
            (x, y) =>
            {
                keys.Spend(x.Text.GetValueOrDefault().Length);
                return x.CompareTo(y);
            }
        );
        return (query.IsDescending ? weighed.OrderDescending(order) : weighed.Order(order)).Select(static each => each.Item);
    }

    // Asks for all keys that patterns name at once.
    private static void Open(Keyspace keys, List<ReadOnlyMemory<byte>> items, List<Pattern> patterns)
    {
        var seen = new HashSet<Key>();
        var named = new List<Key>();
        foreach (var item in items)
        {
            foreach (var pattern in patterns)
            {
                keys.Spend(pattern.Length);
                if (pattern.KeyOf(item) is { } key && seen.Add(key))
                {
                    keys.ReplyLimit.Reserve(items: 0, BytesOfKey + key.Length);
                    named.Add(key);
                }
            }
        }

        keys.Need([.. named]);
    }

    private static double NumberOf(ReadOnlySpan<byte> weight) =>
        Doubles.TryParse(weight.TrimStart(" \t\n\v\f\r"u8), out var number)
            ? number
            : throw new CommandException("ERR One or more scores can't be converted into double");

    private static Reply Store(Keyspace keys, Key target, List<ReadOnlyMemory<byte>?> values)
    {
        if (values.Count == 0)
        {
            keys.Delete(target);
            return Reply.Zero;
        }

        var list = keys.Create(target, KeyType.List);
        values.ForEach(value => ListCommands.Push(keys, list, value.GetValueOrDefault().Span, isLeft: false));
        return Reply.Of(values.Count);
    }

    /// <summary>The options of a request.</summary>
    private sealed class Query
    {
        public bool IsDescending { get; set; }

        public bool IsAlphabetic { get; set; }

        public bool KeepsOrder { get; set; }

        public int Offset { get; set; }

        public int Count { get; set; } = int.MaxValue;

        public Key? Target { get; set; }

        public Pattern By { get; set; } = Pattern.Item;

        public List<Pattern> Gets { get; } = [];
    }

    /// <summary>An item with what it is sorted by: first a number, then a text, of which a missing one comes before all others.</summary>
    private sealed record Weighed(ReadOnlyMemory<byte> Item, double Number, ReadOnlyMemory<byte>? Text) : IComparable<Weighed>
    {
        public int CompareTo(Weighed? other) =>
            Number != other!.Number ? Number.CompareTo(other.Number)
            : Text is { } own && other.Text is { } others ? own.Span.SequenceCompareTo(others.Span)
            : Text.HasValue.CompareTo(other.Text.HasValue);
    }

    /// <summary>
    /// The way from an item to a value. With the item in place of the first star, <c>weight_*</c> names a string and <c>user_*->age</c>
    /// the field of a hash. <c>#</c> is the item itself.
    /// </summary>
    private sealed class Pattern
    {
        private readonly ReadOnlyMemory<byte> _key;
        private readonly ReadOnlyMemory<byte> _field;
        private readonly int _star;
        private readonly int _database;

        public Pattern(ReadOnlyMemory<byte> text, int database)
        {
            _database = database;
            _star = text.Span.IndexOf((byte)'*');
            var arrow = _star < 0 ? -1 : text.Span[_star..].IndexOf("->"u8);
            var hasField = arrow >= 0 && _star + arrow + 2 < text.Length;
            (_key, _field) = hasField ? (text[..(_star + arrow)], text[(_star + arrow + 2)..]) : (text, default);
        }

        public static Pattern Item { get; } = new("#"u8.ToArray(), database: 0);

        public int Length => _key.Length + _field.Length;

        public Key? KeyOf(ReadOnlyMemory<byte> item) =>
            _star >= 0
            && _key.Length - 1 + item.Length <= Key.BytesMax
            && Databases.TryCreateKey(_database, (byte[])[.. _key.Span[.._star], .. item.Span, .. _key.Span[(_star + 1)..]], out var key)
            && Databases.Of(key.Span) == _database // a reserved prefix must not lead to another database
                ? key
                : default(Key?);

        // A key of another type counts as missing.
        public ReadOnlyMemory<byte>? ValueOf(Keyspace keys, ReadOnlyMemory<byte> item)
        {
            if (_key.Span is [(byte)'#'])
            {
                return item;
            }

            keys.Spend(Length);
            var content = KeyOf(item) is { } key ? keys[key].Content : default;
            return _field.IsEmpty
                ? content.String?.Bytes
                : (content.Type == KeyType.Hash ? content.Collection : null)?.Find(_field.Span)?.Value;
        }
    }
}
