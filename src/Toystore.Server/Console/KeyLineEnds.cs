using System.Text;
using System.Text.RegularExpressions;

namespace Toystore.Server.Console;

/// <summary>The line ends and the byte order mark of a text, which a browser's text box loses.</summary>
internal static partial class KeyLineEnds
{
    private const string ByteOrderMark = "\ufeff";

    [GeneratedRegex("\r\n|\r|\n")]
    private static partial Regex LineEnd { get; }

    /// <summary>Returns a text as a text box holds it.</summary>
    public static string Normalize(string text) => LineEnd.Replace(HasMark(text) ? text[1..] : text, "\n");

    /// <summary>Returns an edited text with the line ends of its original. A new line ends like the first line that was changed.</summary>
    public static string Restore(string original, string edited)
    {
        var ends = LineEnd.Matches(original).Select(static end => end.Value).DefaultIfEmpty("\n").ToArray();
        var before = Normalize(original).Split('\n');
        var after = edited.Split('\n');
        var head = before.Zip(after).TakeWhile(static pair => pair.First == pair.Second).Count();
        var tail = before.Skip(head).Reverse().Zip(after.Skip(head).Reverse()).TakeWhile(static pair => pair.First == pair.Second).Count();
        var moved = Enumerable
            .Range(head, before.Length - head - tail)
            .GroupBy(line => before[line])
            .ToDictionary(static same => same.Key, static same => new Queue<int>(same));

        var text = new StringBuilder(HasMark(original) ? ByteOrderMark : "");
        for (var line = 0; line < after.Length - 1; line++)
        {
            text.Append(after[line]).Append(ends[Math.Min(OriginOf(line), ends.Length - 1)]);
        }

        return text.Append(after[^1]).ToString();

        int OriginOf(int line) =>
            line < head || before.Length == after.Length ? line
            : line >= after.Length - tail ? line + before.Length - after.Length
            : moved.TryGetValue(after[line], out var origins) && origins.TryDequeue(out var origin) ? origin
            : head;
    }

    private static bool HasMark(string text) => text.StartsWith(ByteOrderMark, StringComparison.Ordinal);
}
