using System.Diagnostics.CodeAnalysis;
using System.Globalization;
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
        var end = Math.Min(bytes.Length, most);
        while (end < bytes.Length && end > most - 4 && (bytes.Span[end] & 0xc0) == 0x80)
        {
            end--; // no character is cut in two
        }

        return KeyName.OfBytes(bytes.Span[..end]) + (end < bytes.Length ? "…" : "");
    }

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
            ) + (element.Fields.Count > FieldsShown ? "\n…" : ""),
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
            : type == CollectionType.SortedSet && !Doubles.TryParse(System.Text.Encoding.UTF8.GetBytes(content.Trim()), out score)
                ? "A score is a number such as 2.5, or inf, or -inf."
            : null;
        element = new CollectionElement(named, value) { Score = score };
        return problem is null;
    }
}
