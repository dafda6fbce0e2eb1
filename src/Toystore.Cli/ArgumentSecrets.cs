using System.CommandLine;
using System.Text.RegularExpressions;

namespace Toystore.Cli;

/// <summary>
/// Keeps the passwords on a command line out of its error messages, which end up in logs. Verbs and the parser quote the arguments that
/// they refuse, and people put secrets where other programs take them: <c>--node ada:SECRET@host:8101</c>, <c>--token SECRET</c>.
/// </summary>
internal static partial class ArgumentSecrets
{
    /// <summary>
    /// Returns a message with <c>***</c> in the place of every secret in the command line, or in a variable or setting that it quotes.
    /// </summary>
    public static string Hide(string message, ParseResult parsed) =>
        SecretsIn([
                .. parsed.Tokens.Select(static token => token.Value),
                .. QuotedPattern().Matches(message).Select(static match => match.Value),
            ])
            .Where(static secret => secret.Length > 0)
            .Aggregate(message, static (text, secret) => Regex.Replace(text, $@"(?<!\w){Regex.Escape(secret)}(?!\w)", "***"));

    private static IEnumerable<string> SecretsIn(string[] words) =>
        words.SelectMany(
            (word, index) =>
                index > 0 && words[index - 1] is "-a" or "--pass" or "--password" or "--secret" or "--token" && !word.StartsWith('-')
                    ? [word]
                    : SecretPattern().Matches(word).Select(static match => match.Value)
        );

    [GeneratedRegex(@"(?<=\s').*?(?='(?!\w))")]
    private static partial Regex QuotedPattern();

    // The login of a URL, the password before a host and port, or the value of an option in a connection string.
    [GeneratedRegex(
        @"(?<=://).+(?=@)|(?<=:)(?!//).+(?=@[^@]+:\d)|(?<=(?:password|secret|token)=).+",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline
    )]
    private static partial Regex SecretPattern();
}
