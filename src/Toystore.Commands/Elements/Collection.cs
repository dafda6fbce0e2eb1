using Toystore.Commands.Streams;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>
/// A hash, a set, a sorted set, a list or a stream in memory: elements by name, and in the orders that commands have asked for. Not
/// thread-safe: the commands of a slot run one after the other.
/// </summary>
internal sealed partial class Collection(KeyType type)
{
    /// <summary>
    /// The bytes that limits count for an element beside its content. It takes less than half of that at rest. The remainder is for
    /// commands and loads that handle all elements at once.
    /// </summary>
    public const int BytesOfElement = 138;

    // Lists and streams always need the order of their names, so they do without a table.
    private readonly IElementIndex _elements = type is KeyType.List or KeyType.Stream
        ? new ElementOrder(Element.ByName, [])
        : new ElementTable();
    private ElementOrder[] _orders = [];
    private long _storedMemory;

    /// <summary>The type, which says what the names and values of the elements mean.</summary>
    public KeyType Type => type;

    /// <summary>The number of elements.</summary>
    public int Count => _elements.Count;

    /// <summary>The length of all elements together, in bytes.</summary>
    public long Length { get; private set; }

    /// <summary>An estimate of the memory that the collection takes, in bytes.</summary>
    public long Memory =>
        _storedMemory + _elements.Memory + (_orders is [var order, ..] ? _orders.Length * order.Memory : 0) + MemoryOfExpiries;

    /// <summary>The size that counts towards <see cref="CollectionLimit"/>, in bytes.</summary>
    public long Size { get; private set; }

    /// <summary>The part of <see cref="Size"/> that a stream's groups, consumers and pending entries take.</summary>
    public long SizeOfGroups { get; private set; }

    /// <summary>The elements in no particular order. The collection must not change while they are enumerated.</summary>
    public IReadOnlyCollection<Element> All => _elements;

    /// <summary>The elements in the order of their names.</summary>
    public ElementOrder ByName => OrderOf(Element.ByName);

    /// <summary>The members of a sorted set in their order.</summary>
    public ElementOrder ByScore => OrderOf(Element.ByScore);

    /// <summary>The elements in the order of a scan, which has nothing to do with their content.</summary>
    public ElementOrder ByCursor => OrderOf(Element.ByCursor);

    /// <summary>
    /// The key under which commands use the collection; null if none do. Its keyspace is told of changes, and may refuse them.
    /// </summary>
    public OpenKey? OpenAs { get; set; }

    /// <summary>Returns the element with a name; null if there is none.</summary>
    public Element? Find(ReadOnlySpan<byte> name) => _elements.Find(name);

    /// <summary>
    /// Writes an element, from copies of the bytes. Returns true if its name is new. An element that is there with the same value is
    /// written all the same: it then outlasts a removal on the other side of a partition.
    /// </summary>
    public bool Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value = default, UnixTime? expiresAt = null)
    {
        var shown = Find(name);
        var after = Element.Of(name, value, expiresAt);
        Change(shown ?? FindExpired(name), after);
        return shown is null;
    }

    /// <summary>Removes an element. Returns false if there is none.</summary>
    public bool Remove(ReadOnlySpan<byte> name)
    {
        if (Find(name) is not { } before)
        {
            return false;
        }

        Change(before, null);
        return true;
    }

    /// <summary>Removes and returns up to so many elements from one end of a list or a sorted set. A list's left end is low.</summary>
    public List<Element> Pop(bool isLow, long count)
    {
        var taken = new List<Element>();
        while (taken.Count < count && Count > 0)
        {
            var order = type == KeyType.List ? ByName : ByScore;
            taken.Add(order[isLow ? 0 : Count - 1]);
            Remove(taken[^1].Name.Span);
        }

        return taken;
    }

    /// <summary>
    /// Exchanges an element for another of the same name, without telling anybody: to load it, or to undo a change.
    /// <paramref name="before"/> must be the result of <see cref="FindStored"/> for that name.
    /// </summary>
    public void Replace(Element? before, Element? after)
    {
        _storedMemory += (after?.HeapBytes ?? 0) - (before?.HeapBytes ?? 0);
        Size += SizeOf(after) - SizeOf(before);
        if (before?.ExpiresAt is not null || after?.ExpiresAt is not null)
        {
            (before, after) = ReplaceExpiring(before, after);
        }

        _elements.Replace(before, after);
        Length += (after?.Length ?? 0) - (before?.Length ?? 0);
        SizeOfGroups += GroupSizeOf(after) - GroupSizeOf(before);
        foreach (var order in _orders)
        {
            order.Replace(before, after);
        }
    }

    /// <summary>
    /// Returns the elements in an order, which is made when it is first asked for, and kept. The comparer must be a constant, and must
    /// tell any two names apart.
    /// </summary>
    public ElementOrder OrderOf(IComparer<Element> comparer)
    {
        if (_elements is ElementOrder byName && comparer == byName.Comparer)
        {
            return byName;
        }

        foreach (var order in _orders)
        {
            if (order.Comparer == comparer)
            {
                return order;
            }
        }

        OpenAs?.Keyspace.BeforeSorting(OpenAs, this, comparer);
        _orders = [.. _orders, new ElementOrder(comparer, [.. _elements])];
        return _orders[^1];
    }

    /// <summary>Returns the role of an element in this collection.</summary>
    public ElementRole RoleOf(Element element) =>
        type != KeyType.Stream
            ? ElementRole.Content
            : element.NameSpan switch
            {
                [StoredBytes.Figures] => ElementRole.Figures,
                [StoredBytes.Pending, ..] => ElementRole.Pending,
                [StoredBytes.Group or StoredBytes.Consumer, ..] => ElementRole.Reader,
                _ => ElementRole.Content,
            };

    private static long SizeOf(Element? element) => element is null ? 0 : BytesOfElement + element.Length;

    private long GroupSizeOf(Element? element) =>
        element is not null && RoleOf(element) is ElementRole.Pending or ElementRole.Reader ? SizeOf(element) : 0;

    private void Change(Element? before, Element? after)
    {
        OpenAs?.Keyspace.BeforeChange(OpenAs, this, before, after);
        Replace(before, after);
    }

    /// <summary>Compares elements by their names, with a hash that no client can predict.</summary>
    internal sealed class NameComparer : IEqualityComparer<Element>
    {
        public static readonly NameComparer Instance = new();

        public bool Equals(Element? x, Element? y) => x!.NameSpan.SequenceEqual(y!.NameSpan);

        public int GetHashCode(Element obj) => NameHash.Of(obj.NameSpan);
    }
}

/// <summary>The things that an element can stand for.</summary>
internal enum ElementRole
{
    /// <summary>A field, a member, an item, or an entry of a stream.</summary>
    Content,

    /// <summary>The figures of a stream, which removals write.</summary>
    Figures,

    /// <summary>A group or a consumer of a stream.</summary>
    Reader,

    /// <summary>A pending entry of a group.</summary>
    Pending,
}
