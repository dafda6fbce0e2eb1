using System.Globalization;

namespace Toystore.Simulation.Linearizability;

/// <summary>A reply in RESP2, as text that can be compared and printed: <c>[OK, 1, 'value', nil, -WRONGTYPE]</c>.</summary>
internal sealed class Answer(string text, IReadOnlyList<Answer>? items = null)
{
    public static Answer Ok { get; } = new("OK");

    public static Answer Nil { get; } = new("nil");

    /// <summary>The answer to record when a connection breaks, or the client stops waiting.</summary>
    public static Answer Unknown { get; } = Error("UNKNOWN");

    /// <summary>The placeholder for the ID of a stream entry, which depends on the server's clock.</summary>
    public static Answer EntryId { get; } = new("id");

    public string Text => text;

    /// <summary>The items of an array; null for any other reply.</summary>
    public IReadOnlyList<Answer>? Items => items;

    public static Answer Integer(long number) => new(number.ToString(CultureInfo.InvariantCulture));

    public static Answer Flag(bool isTrue) => Integer(isTrue ? 1 : 0);

    public static Answer Bulk(string? value) => value is null ? Nil : new($"'{value}'");

    /// <summary>Returns an error. Only its first word is compared.</summary>
    public static Answer Error(string message) => new($"-{message.Split(' ')[0]}");

    public static Answer Array(IEnumerable<Answer> items)
    {
        var all = items.ToList();
        return new Answer($"[{string.Join(", ", all)}]", all);
    }

    public override string ToString() => text;
}
