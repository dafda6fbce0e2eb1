using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Toystore.Cli.Serve;
using Toystore.Core;

namespace Toystore.Cli;

/// <summary>The key on a command line: plain text or, with <c>--encoded</c>, percent-encoded bytes.</summary>
internal sealed class KeyArgument
{
    /// <summary>The argument with the key as typed.</summary>
    public Argument<string> Text { get; } =
        new("KEY") { Description = "1 to 4096 bytes of UTF-8. Put -- before a key that begins with a dash." };

    /// <summary>The option for keys that are not plain text.</summary>
    public Option<bool> Encoded { get; } =
        new("--encoded") { Description = "Keys are percent-encoded bytes, here and in the output: %00%FF, a%2Fb." };

    /// <summary>The option for the database of the key.</summary>
    public Option<int?> Database { get; } = RequestChoices.Database();

    /// <summary>Adds the argument and the options to a command.</summary>
    public void AddTo(Command command, bool optional = false)
    {
        Text.Arity = optional ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne;
        command.Add(Text);
        command.Add(Encoded);
        command.Add(Database);
    }

    /// <summary>Returns the key that was given; null if the argument is optional and missing.</summary>
    public Key? Find(ParseResult parsed) =>
        parsed.GetResult(Text) is { Tokens.Count: > 0 } result
            ? In(parsed.GetValue(Database) ?? 0, Read(result, parsed.GetValue(Encoded)))
            : default(Key?);

    /// <summary>Returns the key that was given.</summary>
    public Key Get(ParseResult parsed) => Find(parsed) ?? throw new UsageException("The key is missing.");

    /// <summary>
    /// Returns the name of a key as text: plain if it can be typed again, else percent-encoded. <paramref name="plain"/> is false if plain
    /// text is impossible.
    /// </summary>
    public static string Show(Key key, bool encoded, out bool plain)
    {
        var name = Databases.NameOf(key.Span);
        var text = Encoding.UTF8.GetString(name);
        plain = SafeText.InOneLine(text) == text && !text.Contains('\uFFFD', StringComparison.Ordinal); // U+FFFD stands for invalid UTF-8
        return encoded || !plain ? PercentEncoding.Encode(name) : text;
    }

    private static Key In(int database, Key name) =>
        Databases.TryCreateKey(database, name.Memory, out var key)
            ? key
            : throw new UsageException(
                $"A key outside database 0 must have 1 to {Key.BytesMax - Databases.PrefixBytes} bytes; this one has {name.Length}."
            );

    private static Key Read(ArgumentResult result, bool encoded)
    {
        var text = TextFile.Require(result.Tokens[0].Value, "KEY", "Write it percent-encoded, with --encoded: caf%E9.");
        if (encoded)
        {
            var ascii = string.Concat(
                text.EnumerateRunes().Select(static rune => rune.IsAscii ? $"{rune}" : Uri.EscapeDataString($"{rune}"))
            );
            return PercentEncoding.TryDecodeKey(ascii, out var decoded, out _)
                ? decoded
                : throw new UsageException(
                    $"'{text}' is not a percent-encoded key: each % must be followed by two hexadecimal digits, as in a%2Fb."
                );
        }

        return Key.TryCreate(Encoding.UTF8.GetBytes(text), out var key)
            ? key
            : throw new UsageException($"A key must have 1 to {Key.BytesMax} bytes; this one has {Encoding.UTF8.GetByteCount(text)}.");
    }
}
