using Toystore.Commands.Streams;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>
/// A hash, a set, a sorted set, a list or a stream in memory: elements by name, and in the orders that commands have asked for. Not
/// thread-safe: the commands of a slot run one after the other.
/// </summary>
internal sealed partial class Collection(KeyType type)
{
    /// <summary>The memory of an element beside its content, in bytes: two objects, and an entry of the table.</summary>
    public const int BytesOfElement = 138;

    private const int BytesOfRank = 48;

    private readonly HashSet<Element> _elements = new(NameComparer.Instance);
    private ElementOrder[] _orders = [];

    /// <summary>The type, which says what the names and values of the elements mean.</summary>
    public KeyType Type => type;

    /// <summary>The number of elements.</summary>
    public int Count => _elements.Count;

    /// <summary>The length of all elements together, in bytes.</summary>
    public long Length { get; private set; }

    /// <summary>An estimate of the memory that the collection takes, in bytes.</summary>
    public long Memory => Length + ((long)Count * (BytesOfElement + (_orders.Length * BytesOfRank))) + MemoryOfExpiries;

    /// <summary>The part of <see cref="Memory"/> that a stream's groups, consumers and pending entries take, without orders.</summary>
    public long MemoryOfGroups { get; private set; }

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
    public Element? Find(ReadOnlySpan<byte> name) =>
        _elements.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var element) ? element : null;

    /// <summary>
    /// Writes an element, from copies of the bytes. Returns true if its name is new. An element that is there with the same value is
    /// written all the same: it then outlasts a removal on the other side of a partition.
    /// </summary>
    public bool Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value = default, UnixTime? expiresAt = null)
    {
        var (shown, after) = (Find(name), new Element(name, value) { ExpiresAt = expiresAt });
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

    /// <summary>Exchanges an element for another of the same name, without telling anybody: to load it, or to undo a change.</summary>
    public void Replace(Element? before, Element? after)
    {
        if (before?.ExpiresAt is not null || after?.ExpiresAt is not null)
        {
            (before, after) = ReplaceExpiring(before, after);
        }

        if (before is not null)
        {
            _elements.Remove(before);
        }

        if (after is not null)
        {
            _elements.Add(after);
        }

        Length += (after?.Length ?? 0) - (before?.Length ?? 0);
        MemoryOfGroups += GroupMemoryOf(after) - GroupMemoryOf(before);
        foreach (var order in _orders)
        {
            order.Replace(before, after);
        }
    }

    /// <summary>
    /// Returns the elements in an order, which is made when it is first asked for, and kept. The comparer must be a constant.
    /// </summary>
    public ElementOrder OrderOf(IComparer<Element> comparer)
    {
        foreach (var order in _orders)
        {
            if (order.Comparer == comparer)
            {
                return order;
            }
        }

        OpenAs?.Keyspace.BeforeSorting(OpenAs, this, comparer);
        _orders = [.. _orders, new ElementOrder(comparer, _elements)];
        return _orders[^1];
    }

    /// <summary>Returns the role of an element in this collection.</summary>
    public ElementRole RoleOf(Element element) =>
        type != KeyType.Stream
            ? ElementRole.Content
            : element.Name.Span switch
            {
                [StoredBytes.Figures] => ElementRole.Figures,
                [StoredBytes.Pending, ..] => ElementRole.Pending,
                [StoredBytes.Group or StoredBytes.Consumer, ..] => ElementRole.Reader,
                _ => ElementRole.Content,
            };

    private long GroupMemoryOf(Element? element) =>
        element is not null && RoleOf(element) is ElementRole.Pending or ElementRole.Reader ? BytesOfElement + element.Length : 0;

    private void Change(Element? before, Element? after)
    {
        OpenAs?.Keyspace.BeforeChange(OpenAs, this, before, after);
        Replace(before, after);
    }

    /// <summary>Compares elements by their names, with a hash that no client can predict.</summary>
    internal sealed class NameComparer : IEqualityComparer<Element>, IAlternateEqualityComparer<ReadOnlySpan<byte>, Element>
    {
        public static readonly NameComparer Instance = new();

        public bool Equals(Element? x, Element? y) => Equals(x!.Name.Span, y!);

        public bool Equals(ReadOnlySpan<byte> alternate, Element other) => alternate.SequenceEqual(other.Name.Span);

        public int GetHashCode(Element obj) => GetHashCode(obj.Name.Span);

        public int GetHashCode(ReadOnlySpan<byte> alternate) => NameHash.Of(alternate);

        public Element Create(ReadOnlySpan<byte> alternate) => new(alternate, default);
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
