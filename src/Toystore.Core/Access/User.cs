using System.Collections.Immutable;

namespace Toystore.Core.Access;

/// <summary>A user or a role, as the rules of Redis' <c>ACL SETUSER</c> have made it (docs/operations/security.md). Immutable.</summary>
/// <param name="Name">The name, which no other user or role has.</param>
/// <param name="Birth">A random number that sessions carry. It is drawn anew whenever all sessions of this name end.</param>
internal sealed record User(string Name, ulong Birth)
{
    /// <summary>The name of the user for clients that name none.</summary>
    public const string Default = "default";

    /// <summary>The name of the user for certificates whose name is no user's.</summary>
    public const string Certificate = "certificate";

    /// <summary>The name that stands for whoever has a node's token. No user has it.</summary>
    public const string Token = "token";

    /// <summary>The length of the longest name.</summary>
    public const int NameCharsMax = 64;

    private const int SecretsMax = 8;

    /// <summary>True for a role, which cannot log in.</summary>
    public bool IsRole { get; init; }

    /// <summary>True if the user may log in.</summary>
    public bool IsOn { get; private init; }

    /// <summary>True if any password lets the user in.</summary>
    public bool NeedsNoSecret { get; private init; }

    /// <summary>True if a node lets the user in even when it has not heard from most members for long.</summary>
    public bool WorksOffline { get; private init; }

    /// <summary>The hashes of the user's secrets (see <see cref="SecretHashes"/>).</summary>
    public ImmutableList<string> Secrets { get; private init; } = [];

    /// <summary>The selectors. The first one has the rules outside parentheses.</summary>
    public ImmutableList<Selector> Selectors { get; private init; } = [Selector.None];

    /// <summary>The rules that are neither about secrets nor about rights.</summary>
    public IEnumerable<string> Flags =>
        ((string[])[IsOn ? "on" : "off", NeedsNoSecret ? "nopass" : "", WorksOffline ? "offline" : ""]).Where(flag =>
            flag.Length > 0 && !IsRole
        );

    /// <summary>The rules about rights.</summary>
    public IEnumerable<string> RightRules => [.. Selectors[0].Rules, .. Selectors.Skip(1).Select(RuleOf)];

    /// <summary>The rules that make this user of a new one.</summary>
    public IEnumerable<string> Rules => [.. Flags, .. Secrets, .. RightRules];

    /// <summary>True for 1 to 64 letters, digits, <c>.</c>, <c>_</c>, <c>-</c> and <c>@</c> of ASCII.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameCharsMax && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || "._-@".Contains(letter));

    /// <summary>Returns rules in which the words of each pair of parentheses are one rule.</summary>
    /// <exception cref="RuleException">A parenthesis is not closed.</exception>
    public static List<string> Joined(IEnumerable<string> words)
    {
        var rules = new List<string>();
        var open = new List<string>();
        foreach (var word in words)
        {
            if (open.Count == 0 && (!word.StartsWith('(') || word.EndsWith(')')))
            {
                rules.Add(word);
                continue;
            }

            open.Add(word);
            if (word.EndsWith(')'))
            {
                rules.Add(string.Join(' ', open));
                open.Clear();
            }
        }

        return open is [var first, ..] ? throw new RuleException($"Unmatched parenthesis in acl selector starting at '{first}'.") : rules;
    }

    /// <summary>Returns the user after more rules. These name secrets by their hashes only.</summary>
    /// <param name="words">The rules.</param>
    /// <param name="isStored">True for rules that were accepted before, perhaps by a later release that has more rights.</param>
    /// <exception cref="RuleException">A rule is invalid; the message names it.</exception>
    public User With(IEnumerable<string> words, bool isStored = false)
    {
        var user = this;
        foreach (var rule in Joined(words))
        {
            try
            {
                user = user.With(rule, isStored);
            }
            catch (RuleException problem)
            {
                // The hash of a password lets others guess at what was typed.
                var shown = rule switch
                {
                    ['$', ..] => ">...",
                    ['!', '$', ..] => "<...",
                    _ => rule,
                };
                throw new RuleException($"Error in ACL SETUSER modifier '{shown}': {problem.Message}");
            }
        }

        return user is { IsRole: true } and ({ IsOn: true } or { NeedsNoSecret: true } or { WorksOffline: true } or { Secrets.Count: > 0 })
            ? throw new RuleException($"{Name} is a role, and cannot log in: give it rules about commands, keys and channels only.")
            : user;
    }

    /// <summary>True if some client could come in as this user. <paramref name="hasAuthority"/>: true if certificates count.</summary>
    public bool CanLogIn(bool hasAuthority) => IsOn && (NeedsNoSecret || Secrets.Count > 0 || hasAuthority);

    /// <summary>True if some client that has logged in as the user was before a change may go on.</summary>
    public bool KeepsLogInsOf(User before) => IsOn && (NeedsNoSecret || Secrets.Exists(before.Secrets.Contains));

    /// <summary>Returns the user as a line of an ACL file.</summary>
    public string ToLine() => $"{(IsRole ? "role" : "user")} {Name} {string.Join(' ', Rules)}";

    private static string RuleOf(Selector selector) => $"({string.Join(' ', selector.Rules)})";

    private User With(string rule, bool isStored) =>
        rule.ToLowerInvariant() switch
        {
            "" or "sanitize-payload" or "skip-sanitize-payload" => this, // RESTORE checks every payload
            "on" => this with { IsOn = true },
            "off" => this with { IsOn = false },
            "offline" => this with { WorksOffline = true },
            "online" => this with { WorksOffline = false },
            "nopass" => this with { NeedsNoSecret = true, Secrets = [] },
            "resetpass" => this with { NeedsNoSecret = false, Secrets = [] },
            "clearselectors" => this with { Selectors = [Selectors[0]] },
            "reset" => new User(Name, Birth) { IsRole = IsRole },
            ['#' or '$', ..] => WithSecret(SecretHashes.Checked(rule)),
            ['!', '$', ..] => WithoutSecret(SecretHashes.Checked(rule[1..])),
            ['!', ..] => WithoutSecret(SecretHashes.Checked($"#{rule[1..]}")),
            ['(', .., ')'] => WithSelector(
                rule[1..^1]
                    .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Aggregate(Selector.None, (selector, inner) => selector.With(inner, isStored))
            ),
            _ => this with { Selectors = Selectors.SetItem(0, Selectors[0].With(rule, isStored)) },
        };

    private User WithSecret(string hash) =>
        Secrets.Contains(hash) ? this
        : Secrets.Count < SecretsMax ? this with { NeedsNoSecret = false, Secrets = Secrets.Add(hash) }
        : throw new RuleException($"A user has at most {SecretsMax} secrets: remove one first");

    private User WithoutSecret(string hash) =>
        Secrets.Contains(hash)
            ? this with
            {
                Secrets = Secrets.Remove(hash),
            }
            : throw new RuleException("The password you are trying to remove from the user does not exist");

    // A selector that is there already is not added again, so that a change can be repeated.
    private User WithSelector(Selector added) =>
        Selectors.Skip(1).Any(selector => RuleOf(selector) == RuleOf(added)) ? this : this with { Selectors = Selectors.Add(added) };
}
