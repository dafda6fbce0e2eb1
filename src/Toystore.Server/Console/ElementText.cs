using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Toystore.Commands;

namespace Toystore.Server.Console;

/// <summary>Elements as text that people read and type. Their bytes are written as those of keys are (<see cref="KeyName"/>).</summary>
internal static class ElementText
{
    private const int BytesShown = 300;
    private const int FieldsShown = 20;

    /// <summary>The options of a read that needs only the type, the size and the expiry. Looking up a name sorts nothing.</summary>
    public static ElementReadOptions Glance { get; } = new() { Name = ReadOnlyMemory<byte>.Empty };

    /// <summary>Returns a name or a value; of a long one its beginning and its length.</summary>
    public static string Of(ReadOnlyMemory<byte> bytes) =>
        bytes.Length > BytesShown ? $"{Beginning(bytes, BytesShown)} ({Figures.Bytes(bytes.Length)})" : Beginning(bytes, BytesShown);

    /// <summary>Returns at most so many bytes, and an ellipsis if there are more.</summary>
    public static string Beginning(ReadOnlyMemory<byte> bytes, int most)
    {
        var end = EndOf(bytes.Span, most);
        return KeyName.OfBytes(bytes.Span[..end]) + (end < bytes.Length ? "…" : "");
    }

    /// <summary>Returns the length of the longest beginning of at most so many bytes that cuts no character in two.</summary>
    public static int EndOf(ReadOnlySpan<byte> bytes, int most)
    {
        var end = Math.Min(bytes.Length, most);
        while (end < bytes.Length && end > most - 4 && (bytes[end] & 0xc0) == 0x80)
        {
            end--;
        }

        return end;
    }

    /// <summary>True if <see cref="Of"/> returns only the beginning.</summary>
    public static bool IsCut(ReadOnlyMemory<byte> bytes) => bytes.Length > BytesShown;

    /// <summary>True if <see cref="ContentOf"/> leaves something out.</summary>
    public static bool IsContentCut(CollectionElement element) =>
        IsCut(element.Value)
        || element.Fields.Count > FieldsShown
        || element.Fields.Any(static field => IsCut(field.Name) || IsCut(field.Value));

    /// <summary>Returns the value of an element, or all fields of an entry as text.</summary>
    public static ReadOnlyMemory<byte> WholeContentOf(CollectionElement element) =>
        element.Fields.Count == 0
            ? element.Value
            : Encoding.UTF8.GetBytes(
                string.Join(
                    '\n',
                    element.Fields.Select(static field => $"{KeyName.OfBytes(field.Name.Span)}: {KeyName.OfBytes(field.Value.Span)}")
                )
            );

    /// <summary>Returns the heading for the names of a type's elements.</summary>
    public static string NameLabel(CollectionType type) =>
        type switch
        {
            CollectionType.Hash => "Field",
            CollectionType.Stream => "ID",
            _ => "Member",
        };

    /// <summary>Returns the heading for the contents of a type's elements.</summary>
    public static string ContentLabel(CollectionType type) =>
        type switch
        {
            CollectionType.Hash => "Value",
            CollectionType.SortedSet => "Score",
            CollectionType.List => "Item",
            _ => "Fields",
        };

    /// <summary>Returns what an element has beside its name: its value, its score or its fields.</summary>
    public static string ContentOf(CollectionElement element, CollectionType type) =>
        type switch
        {
            CollectionType.SortedSet => double.IsFinite(element.Score)
                ? element.Score.ToString(CultureInfo.InvariantCulture)
                : Doubles.Shortest(element.Score),
            CollectionType.Stream => string.Join(
                '\n',
                element.Fields.Take(FieldsShown).Select(static field => $"{Of(field.Name)}: {Of(field.Value)}")
            ) + (element.Fields.Count > FieldsShown ? $"\n… ({Figures.Count(element.Fields.Count, "field")})" : ""),
            _ => Of(element.Value),
        };

    /// <summary>True if two elements have the same value and score.</summary>
    public static bool HaveSameContent(CollectionElement one, CollectionElement other) =>
        one.Score == other.Score && one.Value.Span.SequenceEqual(other.Value.Span);

    /// <summary>
    /// Parses a name and a value or score, as far as the type has them. If that fails, returns false, and <paramref name="problem"/> says
    /// in a sentence what is wrong.
    /// </summary>
    public static bool TryRead(
        CollectionType type,
        string name,
        string content,
        out CollectionElement element,
        [NotNullWhen(false)] out string? problem
    )
    {
        var score = 0.0;
        var isSpelt =
            KeyName.TryReadBytes(type == CollectionType.List ? "" : name, out var named)
            & KeyName.TryReadBytes(type.HasValues() ? content : "", out var value);
        problem =
            !isSpelt ? KeyName.BadEscape
            : type == CollectionType.SortedSet && !Doubles.TryParse(Encoding.UTF8.GetBytes(content.Trim()), out score)
                ? "A score is a number such as 2.5, or inf, or -inf."
            : null;
        element = new CollectionElement(named, value) { Score = score };
        return problem is null;
    }
}
