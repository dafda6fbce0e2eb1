using System.Text;

namespace Toystore.Server.Console;

/// <summary>
/// The white space between the tokens of a JSON document. Laying a document out changes nothing else, whereas a serializer would also
/// respell its strings.
/// </summary>
/// <param name="Gap">The text after a colon, and after a comma that ends no line.</param>
/// <param name="Indents">True to give each member and item a line of its own.</param>
internal sealed record KeyJsonLayout(string Gap, bool Indents)
{
    private static readonly KeyJsonLayout[] OneLine = [new("", Indents: false), new(" ", Indents: false)];

    /// <summary>The layout for reading, with two spaces for each level.</summary>
    public static KeyJsonLayout Indented { get; } = new(" ", Indents: true);

    /// <summary>Returns the one-line layout that reproduces a valid document exactly; null if there is none.</summary>
    public static KeyJsonLayout? Of(string document) => Array.Find(OneLine, layout => layout.Apply(document) == document);

    /// <summary>Returns a valid document in this layout.</summary>
    public string Apply(string document)
    {
        var text = new StringBuilder(document.Length);
        var depth = 0;
        for (var at = 0; at < document.Length; at++)
        {
            var letter = document[at];
            if (letter is ' ' or '\t' or '\r' or '\n')
            {
                continue;
            }

            var previous = text.Length == 0 ? '\0' : text[^1];
            var hasOpened = previous is '{' or '[';
            var closes = letter is '}' or ']';
            depth += (hasOpened ? 1 : 0) - (closes ? 1 : 0);
            if (Indents && (previous == ',' || hasOpened != closes))
            {
                text.Append('\n').Append(' ', 2 * depth);
            }
            else if (previous is ',' or ':')
            {
                text.Append(Gap);
            }

            var end = letter == '"' ? EndOfString(document, at) : at;
            text.Append(document, at, end + 1 - at);
            at = end;
        }

        return text.ToString();
    }

    private static int EndOfString(string document, int start)
    {
        var at = start + 1;
        while (document[at] != '"')
        {
            at += document[at] == '\\' ? 2 : 1;
        }

        return at;
    }
}
