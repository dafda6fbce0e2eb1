using System.CommandLine;
using System.CommandLine.Parsing;

namespace Toystore.Cli;

/// <summary>
/// The check for prefixes with a star. Whoever writes <c>shop:*</c> means a pattern, as in rights and in Redis, but as a prefix it matches
/// no key, so a backup of it would be empty. Prefixes are found by the names of their options and arguments, so that no verb can forget it.
/// </summary>
internal static class PrefixPatterns
{
    /// <summary>Makes a command and all its subcommands refuse a prefix with a star, unless they are given <c>--literal</c>.</summary>
    public static void RefuseIn(Command command)
    {
        foreach (var subcommand in command.Subcommands)
        {
            RefuseIn(subcommand);
        }

        // A node of an existing cluster must still start. A removal must be able to name an old mistake, and fails for an unknown prefix.
        if (command.Name is "serve" or "remove" || !command.Children.Any(IsPrefix))
        {
            return;
        }

        var literal = new Option<bool>("--literal")
        {
            Description = "A * in the prefix is a star in the keys. Without this, it is refused.",
        };
        var remove = command.Options.OfType<Option<bool>>().FirstOrDefault(static option => option.Name == "--remove");
        command.Add(literal);
        command.Validators.Add(given =>
        {
            var isMeant = given.GetValue(literal) || (remove is not null && given.GetValue(remove));
            if (!isMeant && Find(given).FirstOrDefault() is { } pattern)
            {
                given.AddError($"{Advice(pattern)} If the keys really have a star there, add --literal.");
            }
        });
    }

    /// <summary>Returns the prefixes with a star that a command was given.</summary>
    public static IEnumerable<string> Find(CommandResult command) =>
        command.Children.SelectMany(PrefixesIn).Where(static prefix => prefix.Contains('*', StringComparison.Ordinal));

    /// <summary>Returns a sentence that says what to write instead of a prefix with a star.</summary>
    public static string Advice(string pattern) =>
        pattern.Split('*')[0] is { Length: > 0 } start
            ? $"The prefix '{pattern}' is not a pattern: write '{start}' for all keys that begin so."
            : $"The prefix '{pattern}' is not a pattern: leave it out for all keys.";

    private static bool IsPrefix(Symbol symbol) =>
        symbol is Argument { Name: "PREFIX" } or Option { Name: "--prefix" } or Option { HelpName: "PREFIX" };

    private static IEnumerable<string> PrefixesIn(SymbolResult given) =>
        given switch
        {
            ArgumentResult { Argument: var argument } when IsPrefix(argument) => given.Tokens.Select(static token => token.Value),
            OptionResult { Option: var option } when IsPrefix(option) => given.Tokens.Select(static token => token.Value),
            OptionResult { Option.HelpName: "PREFIX=POLICY" } => given.Tokens.Select(static token =>
                token.Value[..Math.Max(0, token.Value.LastIndexOf('='))]
            ),
            _ => [],
        };
}
