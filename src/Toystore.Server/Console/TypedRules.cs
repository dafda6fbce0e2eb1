using System.Text.RegularExpressions;

namespace Toystore.Server.Console;

/// <summary>Reads the key patterns and rules that people type on the page of users, where a comma separates as a space does.</summary>
internal static partial class TypedRules
{
    /// <summary>
    /// Returns the rules that give a new user the typed key patterns. Without any, the user gets all keys and channels, unless its role
    /// names some itself. <c>[,]</c> matches a comma.
    /// </summary>
    public static IEnumerable<string> OfKeys(string text, UserStatus role)
    {
        if (Pattern().Matches(text) is { Count: > 0 } patterns)
        {
            return patterns.Select(static pattern => $"~{pattern.Value}");
        }

        return NamesKeys(role) ? [] : ["~*", .. NamesAny(role, '&') ? (string[])[] : ["&*"]];
    }

    /// <summary>True if a role has key patterns of its own.</summary>
    public static bool NamesKeys(UserStatus role) => NamesAny(role, '~');

    /// <summary>Returns the rules in an edited text. A rule that was in the text <paramref name="before"/> keeps its commas.</summary>
    public static IEnumerable<string> OfEdit(string text, string before) =>
        text.Split(' ')
            .SelectMany(word => before.Split(' ').Contains(word) ? [word] : BetweenRules().Split(word))
            .Where(static word => word.Length > 0);

    private static bool NamesAny(UserStatus role, char sign) => role.Rules.Any(rule => rule.Contains(sign, StringComparison.Ordinal));

    [GeneratedRegex(@"(?:\[[^\]\s]*\]|\\\S|[^\s,])+")]
    private static partial Regex Pattern();

    [GeneratedRegex(@",(?=[~&%+-]|$)")]
    private static partial Regex BetweenRules();
}
