using System.Buffers;

namespace Toystore;

/// <summary>
/// The rules for requests about elements, which are the same in every store. Each problem is a sentence; null if there is none.
/// </summary>
internal static class ElementRules
{
    /// <summary>The length of names and values at which a page ends, in bytes.</summary>
    public const int PageBytes = 1 << 20;

    /// <summary>The length of the longest key of a collection, in bytes. The key is part of the key of each element.</summary>
    public const int KeyBytesMax = 3072;

    public const string NoCursor = "The position to continue after did not come from a page of this collection. Start again without it.";
    public const string TooLarge = "An element and its name together exceed the cluster's value size limit.";
    public const string StreamIsReadOnly = "Only Redis commands change a stream: use XADD, XDEL or XTRIM.";

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>Returns the problem of a key that holds a single value (null), or a collection of a type that was not meant.</summary>
    public static string WrongType(CollectionType? held) =>
        held is { } type
            ? $"The key holds a {type.Noun()}: specify that type, or replace the collection."
            : "The key holds a single value, not a collection: use it as a value, or replace it with a collection.";

    /// <summary>Returns the problem of a read.</summary>
    public static string? Check(ElementReadOptions options) =>
        options.Limit is < 1 or > ElementReadOptions.LimitMax
            ? $"A page must have 1 to {ElementReadOptions.LimitMax} elements; the request asked for {options.Limit}."
        : options is { Name: not null, After: not null } ? "Ask for one element by name or for the page after a position, not both."
        : null;

    /// <summary>Returns the problem of a write of so many elements.</summary>
    public static string? Check(int count) =>
        count switch
        {
            < 1 => $"A write must have 1 to {ElementReadOptions.LimitMax} elements; this one has none.",
            > ElementReadOptions.LimitMax => $"A write has at most {ElementReadOptions.LimitMax} elements. This one has {count}. Split it.",
            _ => null,
        };

    /// <summary>Returns the problem of adding elements.</summary>
    public static string? Check(CollectionType type, IReadOnlyList<CollectionElement> elements, ElementWriteOptions options) =>
        CheckType(type, options) ?? Check(elements.Count) ?? CheckEach(type, elements);

    /// <summary>Returns the outcome of a write of so many elements; null if it may begin.</summary>
    public static ElementWriteOutcome? RefusalOf(int count) =>
        Check(count) is { } problem ? new ElementProblem(problem, IsTooLarge: count > ElementReadOptions.LimitMax).Outcome : null;

    /// <summary>Returns the outcome of adding elements; null if the write may begin.</summary>
    public static ElementWriteOutcome? RefusalOf(
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions options
    ) => InvalidIf(CheckType(type, options)) ?? RefusalOf(elements.Count) ?? InvalidIf(CheckEach(type, elements));

    /// <summary>Returns the outcome of a write that has a problem other than its size; null if it has none.</summary>
    public static ElementWriteOutcome? InvalidIf(string? problem) => problem is null ? null : new ElementWriteOutcome.Invalid(problem);

    /// <summary>
    /// True if a name has the form of a position in a list. Such positions always have room for others before and after them.
    /// </summary>
    public static bool IsPosition(ReadOnlySpan<byte> name) =>
        name.Length is >= 14 and <= 1024
        && name.Length % 2 == 0
        && !name.ContainsAnyExcept(HexDigits)
        && !name.StartsWith("00"u8)
        && !name.StartsWith("ff"u8)
        && !name.EndsWith("00"u8);

    private static string? CheckType(CollectionType type, ElementWriteOptions options) =>
        !Enum.IsDefined(type) ? $"{type} is not a collection type."
        : type == CollectionType.Stream && !options.IsRaw ? StreamIsReadOnly
        : null;

    private static string? CheckEach(CollectionType type, IReadOnlyList<CollectionElement> elements) =>
        elements.Select(element => Check(type, element)).FirstOrDefault(static problem => problem is not null);

    private static string? Check(CollectionType type, CollectionElement element) =>
        !element.Value.IsEmpty && !type.HasValues(isRaw: true) ? $"The members of a {type.Noun()} have names, but no values."
        : element.Score != 0 && type != CollectionType.SortedSet ? $"The elements of a {type.Noun()} have no scores."
        : element.ExpiresAt is not null && type != CollectionType.Hash ? $"The elements of a {type.Noun()} have no expiry of their own."
        : double.IsNaN(element.Score) ? "A score must be a number or an infinity, not NaN."
        : element.Fields.Count > 0 || (type == CollectionType.Stream && element.Name.IsEmpty)
            ? "A stream is copied from raw pages, whose elements have names and values, but no fields."
        : type == CollectionType.List && !element.Name.IsEmpty && !IsPosition(element.Name.Span)
            ? "The name of a list item must be a position from a page. Omit it to append the item."
        : null;
}

/// <summary>The reason why a write of elements is refused. <paramref name="IsTooLarge"/>: true if smaller writes would succeed.</summary>
internal readonly record struct ElementProblem(string Detail, bool IsTooLarge)
{
    /// <summary>The outcome of the write.</summary>
    public ElementWriteOutcome Outcome =>
        IsTooLarge ? new ElementWriteOutcome.NotDone(NotDoneReason.TooLarge, Detail) : new ElementWriteOutcome.Invalid(Detail);
}
