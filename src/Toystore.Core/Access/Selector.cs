using System.Collections.Immutable;

namespace Toystore.Core.Access;

/// <summary>
/// Rules that count together: some commands, on some databases, keys and channels. A user has one selector, and another for each pair of
/// parentheses in its rules; a request is allowed if one of them allows all of it. Immutable.
/// </summary>
internal sealed record Selector
{
    private const string Everything = "*";

    /// <summary>The selector that allows nothing.</summary>
    public static readonly Selector None = new();

    /// <summary>The patterns of keys, each with the uses that it allows.</summary>
    public ImmutableList<(string Pattern, KeyUse Use)> Keys { get; private init; } = [];

    /// <summary>The patterns of channels.</summary>
    public ImmutableList<string> Channels { get; private init; } = [];

    /// <summary>The databases whose keys may be used.</summary>
    public DatabaseSet Databases { get; private init; } = DatabaseSet.All;

    /// <summary>The rules about commands, categories and roles, in the order in which they count. The first is about all.</summary>
    public ImmutableList<string> Commands { get; private init; } = ["-@all"];

    /// <summary>The names of the roles that the selector takes over.</summary>
    public IEnumerable<string> Roles => Commands.Where(static rule => rule[1] == '%').Select(static rule => rule[2..]);

    /// <summary>The rules about keys.</summary>
    public IEnumerable<string> KeyRules =>
        Keys.Select(static key =>
            key.Use switch
            {
                KeyUse.Read => $"%R~{key.Pattern}",
                KeyUse.Write => $"%W~{key.Pattern}",
                _ => $"~{key.Pattern}",
            }
        );

    /// <summary>The rules about channels.</summary>
    public IEnumerable<string> ChannelRules => Channels.Select(static pattern => $"&{pattern}");

    /// <summary>The rule about databases; none if all are allowed, so that earlier releases read the other rules as they are.</summary>
    public IEnumerable<string> DatabaseRules => Databases.IsAll ? [] : [Databases.Rule];

    /// <summary>The rules that make this selector of <see cref="None"/>.</summary>
    public IEnumerable<string> Rules =>
        [.. KeyRules, .. Channels is [Everything] ? [] : (string[])["resetchannels"], .. ChannelRules, .. DatabaseRules, .. Commands];

    /// <summary>Returns the selector after one more rule.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="isStored">True for a rule that was accepted before, perhaps by a later release that has more rights.</param>
    /// <exception cref="RuleException">The rule is invalid.</exception>
    public Selector With(string rule, bool isStored) =>
        rule.ToLowerInvariant() switch
        {
            _ when rule.Any(static c => c is ' ' or '\0' or (>= '\t' and <= '\r')) => throw RuleException.Syntax(),
            "allkeys" or "~*" => this with { Keys = [(Everything, KeyUse.Both)] },
            "resetkeys" => this with { Keys = [] },
            "allchannels" or "&*" => this with { Channels = [Everything] },
            "resetchannels" => this with { Channels = [] },
            "allcommands" or "+@all" => this with { Commands = ["+@all", .. Roles.Select(static role => $"+%{role}")] },
            "nocommands" or "-@all" => this with { Commands = ["-@all"] },
            "alldbs" => this with { Databases = DatabaseSet.All },
            "resetdbs" => this with { Databases = DatabaseSet.None },
            ['d', 'b', '=', .. var numbers] => this with { Databases = DatabaseSet.Parse(numbers) },
            ['~', ..] => WithKeys(rule[1..], KeyUse.Both),
            ['%', 'r', '~', ..] => WithKeys(rule[3..], KeyUse.Read),
            ['%', 'w', '~', ..] => WithKeys(rule[3..], KeyUse.Write),
            ['%', 'r', 'w', '~', ..] or ['%', 'w', 'r', '~', ..] => WithKeys(rule[4..], KeyUse.Both),
            ['%', ..] when Keys is [(Everything, KeyUse.Both)] => WithKeys(rule, KeyUse.Both), // Redis names this mistake first
            ['&', ..] => WithChannels(rule[1..]),
            ['+', '%', _, ..] => WithCommands(rule),
            ['-', '%', _, ..] => this with { Commands = Commands.Remove($"+{rule[1..]}") },
            ['+' or '-', ..] lower => isStored ? WithCommands(lower) : WithoutSubcommandsOf(lower[1..]).WithCommands(Checked(lower)),
            _ => throw RuleException.Syntax(),
        };

    private static string Checked(string rule) =>
        rule[1..].Split('|') switch
        {
            [['@', .. var category]] when Rights.Categories.Contains(category) => rule,
            _ when Rights.Find(rule[1..]) is not null || ForeignRights.Has(rule[1..]) => rule,
            [var command, ""] when rule[0] == '+' && Rights.Find(command) is not null => throw RuleException.Syntax(),
            [var command, _] when rule[0] == '+' && Rights.Find(command) is { Subcommands: [] } => rule, // only with this first argument
            _ => throw new RuleException("Unknown command or category name in ACL"),
        };

    private Selector WithKeys(string pattern, KeyUse use)
    {
        if (Keys is [(Everything, KeyUse.Both)])
        {
            throw new RuleException(
                "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns"
            );
        }

        var index = Keys.FindIndex(key => key.Pattern == pattern);
        use |= index < 0 ? KeyUse.Look : Keys[index].Use;
        return this with
        {
            Keys =
                (pattern, use) is (Everything, KeyUse.Both) ? [(pattern, use)]
                : index < 0 ? Keys.Add((pattern, use))
                : Keys.SetItem(index, (pattern, use)),
        };
    }

    private Selector WithChannels(string pattern) =>
        Channels is [Everything]
            ? throw new RuleException(
                "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels"
            )
            : this with
            {
                Channels = Channels.Contains(pattern) ? Channels : Channels.Add(pattern),
            };

    // Stored rules keep their overridden subcommands: every release has to encode a topology to the bytes that it was decoded from.
    private Selector WithoutSubcommandsOf(string command) =>
        Rights.Find(command) is null
            ? this
            : this with
            {
                Commands = Commands.RemoveAll(earlier => earlier[1..].StartsWith($"{command}|", StringComparison.Ordinal)),
            };

    // A rule overrides all that an earlier one about the same name did.
    private Selector WithCommands(string rule) =>
        this with
        {
            Commands = Commands.RemoveAll(earlier => earlier.AsSpan(1).SequenceEqual(rule.AsSpan(1))).Add(rule),
        };
}

/// <summary>A rule or a change of users is invalid. The message says why.</summary>
internal sealed class RuleException(string message) : Exception(message)
{
    /// <summary>Returns the exception for a word that is no rule.</summary>
    public static RuleException Syntax() => new("Syntax error");
}
