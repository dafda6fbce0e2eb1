using System.Text;

namespace Toystore;

/// <summary>The type of a collection. These are the types of Redis, and Redis clients see the same collections.</summary>
public enum CollectionType
{
    /// <summary>Fields: each has a name and a value.</summary>
    Hash,

    /// <summary>Members: each is a name.</summary>
    Set,

    /// <summary>Members in the order of their scores: each has a name and a score.</summary>
    SortedSet,

    /// <summary>Items in order: each has a value, and a name that the store has given it.</summary>
    List,

    /// <summary>Entries in the order of their IDs: each has its ID as its name, and fields. Only Redis commands change a stream.</summary>
    Stream,
}

/// <summary>One element of a collection. <see cref="CollectionType"/> says which of its parts are used.</summary>
/// <param name="Name">The name, which is unique within the collection. The name of a list's item is its position, as hexadecimal
/// digits: it stays the same while other items come and go. An item without a name is added at the end.</param>
/// <param name="Value">The value of a field or an item. The bytes are not copied: never change them.</param>
public sealed record CollectionElement(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value = default)
{
    /// <summary>The score of a sorted set's member: any number, or an infinity.</summary>
    public double Score { get; init; }

    /// <summary>The expiry of a hash's field, to the millisecond; null for never. Writing a field that has expired removes it.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The fields of a stream's entry, in their order.</summary>
    public IReadOnlyList<CollectionElement> Fields { get; init; } = [];

    /// <summary>Returns a field for a hash, from strings encoded as UTF-8.</summary>
    public static CollectionElement Field(string name, string value) => new(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value));

    /// <summary>Returns a member for a set, or with a score for a sorted set, from a string encoded as UTF-8.</summary>
    public static CollectionElement Member(string name, double score = 0) => new(Encoding.UTF8.GetBytes(name)) { Score = score };

    /// <summary>Returns an item for the end of a list, from a string encoded as UTF-8.</summary>
    public static CollectionElement Item(string value) => new(default, Encoding.UTF8.GetBytes(value));

    /// <summary>Returns the name, and the value, the score or the fields if there are any.</summary>
    public override string ToString() =>
        Printable.Of(Name.Span)
        + (Value.IsEmpty ? "" : $" = {Printable.Of(Value.Span)}")
        + (Score == 0 ? "" : FormattableString.Invariant($" ({Score})"))
        + (Fields.Count == 0 ? "" : $" [{string.Join(", ", Fields)}]");
}

/// <summary>The names of the types of collections, and the parts that their elements have.</summary>
internal static class CollectionTypes
{
    /// <summary>Returns the name of a type in JSON, which is that of Redis.</summary>
    public static string JsonName(this CollectionType type) =>
        type == CollectionType.SortedSet ? "zset" : type.ToString().ToLowerInvariant();

    /// <summary>Returns the name of a type in a sentence.</summary>
    public static string Noun(this CollectionType type) => type == CollectionType.SortedSet ? "sorted set" : type.JsonName();

    /// <summary>Returns the word for one element of a type.</summary>
    public static string ElementNoun(this CollectionType type) =>
        type switch
        {
            CollectionType.Hash => "field",
            CollectionType.List => "item",
            CollectionType.Stream => "entry",
            _ => "member",
        };

    /// <summary>Returns a type and a number of elements in words: <c>hash of 3 fields</c>.</summary>
    public static string Describe(this CollectionType type, long count) =>
        FormattableString.Invariant(
            $"{type.Noun()} of {count:N0} {(count == 1 ? type.ElementNoun() : type == CollectionType.Stream ? "entries" : type.ElementNoun() + "s")}"
        );

    /// <summary>True if the elements of a type have values. Those of a stream have them in their raw form only.</summary>
    public static bool HasValues(this CollectionType type, bool isRaw = false) =>
        type is CollectionType.Hash or CollectionType.List || (type == CollectionType.Stream && isRaw);
}
