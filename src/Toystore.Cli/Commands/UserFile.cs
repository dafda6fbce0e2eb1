using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Toystore.Core.Access;

namespace Toystore.Cli.Commands;

/// <summary>
/// Files of users: a line <c>user NAME RULE ...</c> or <c>role NAME RULE ...</c> for each, as Redis keeps them in its <c>aclfile</c>. The
/// lines may be in quotes, as redis-cli prints <c>ACL LIST</c> on a terminal, or with <c>--csv</c> or <c>--json</c>.
/// </summary>
internal static partial class UserFile
{
    // Checking rules takes time, so there is a limit before that. A file may be somewhat longer than what is stored of it.
    private const int AllCharsMax = 4 * AccessSection.BytesMax;

    /// <summary>Returns the changes that replace the roles and users in a text, roles first.</summary>
    /// <exception cref="UsageException">A line is invalid, and the message names it; or there is no user.</exception>
    public static List<UserChange> Read(string text, string path)
    {
        var changes = new List<UserChange>();
        var allChars = 0;
        using var lines = new StringReader(text);
        for (var number = 1; lines.ReadLine()?.Trim(' ', '\t') is { } line; number++)
        {
            if (line is "" or ['#', ..])
            {
                continue;
            }

            try
            {
                allChars += line.Length;
                if (line.Length > AccessSection.BytesMax || allChars > AllCharsMax)
                {
                    throw new RuleException(
                        $"Users and roles are limited to {AccessSection.BytesMax >> 10} KiB in total: remove some, or move shared rules into a role"
                    );
                }

                changes.AddRange(Unquoted(line).Select(ChangeOf));
            }
            catch (RuleException problem)
            {
                throw new UsageException($"{path}, line {number}: {problem.Message.TrimEnd('.')}. Nothing was imported.");
            }
        }

        return changes.Count > 0 ? [.. changes.OrderBy(static change => !change.Role)] : throw new UsageException($"{path} has no user.");
    }

    /// <summary>Returns what an operator should know of these users, in sentences.</summary>
    public static IEnumerable<string> Warnings(IReadOnlyList<UserChange> changes, bool hasGeneratedSecrets)
    {
        if (!hasGeneratedSecrets && NamesOf(changes, static rules => rules.Any(static rule => rule is ['#', ..])) is { Length: > 0 } hashed)
        {
            yield return $"{hashed}: a password that a person chose can be cracked from its Redis hash in minutes, and every member stores that hash. Replace it: `toystore user secret NAME --replace`.";
        }

        if (OpenUsers(changes) is { Length: > 0 } open)
        {
            yield return $"{open}: anyone who can reach a node can log in under this name without a secret. To stop that, run `toystore user set NAME off`.";
        }
    }

    /// <summary>Returns the names of the users that are on and need no secret, with commas between; empty if there are none.</summary>
    public static string OpenUsers(IReadOnlyList<UserChange> changes) => NamesOf(changes, static rules =>
        {
            var lower = rules.Select(static rule => rule.ToLowerInvariant()).ToList();
            return lower.FindLast(static rule => rule is "on" or "off" or "reset") is "on"
                && lower.FindLast(static rule => rule is "nopass" or "resetpass" or "reset" or ['#' or '$' or '>', ..]) is "nopass";
        });

    private static IEnumerable<string> Unquoted(string line) =>
        QuotedLines().Match(line) is { Success: true } quoted
            ? quoted.Groups[1].Captures.Select(static each => Unescaped(each.Value))
            : [line];

    // redis-cli escapes single bytes, so the text is unescaped with a character for each byte.
    private static string Unescaped(string text)
    {
        var bytes = Encoding.Latin1.GetBytes(Regex.Unescape(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text))));
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw new RuleException("A rule has bytes that are not UTF-8");
    }

    // The cluster checks the change again, but does not know its line. Passwords and the existence of roles are left to the cluster.
    private static UserChange ChangeOf(string line)
    {
        if (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is not [var kind and ("user" or "role"), var name, .. var rules])
        {
            throw new RuleException(
                "A line must look like `user shop on #HASH ~shop:* +@read`. "
                    + "`redis-cli ACL LIST > FILE` writes such a file, and `grep '^user '` extracts the lines from a redis.conf"
            );
        }

        var change = new UserChange(name, ["reset", .. rules]) { Role = kind == "role" };
        try
        {
            AccessSection.Empty.Set(name, change.Role, [], birth: 0);
            new User(name, 0) { IsRole = change.Role }.With(User.Joined(rules).Where(static rule => rule is not ['>' or '<', ..]));
            return change;
        }
        catch (RuleException problem)
        {
            throw new RuleException($"{kind} {name[..Math.Min(name.Length, User.NameCharsMax)]}: {problem.Message}");
        }
    }

    [GeneratedRegex("""^(?:[0-9]+\) +|\[)?(?:"((?:[^"\\]|\\["\\abfnrt]|\\(?:x|u00)[0-9a-fA-F]{2})*)",?)+\]?$""")]
    private static partial Regex QuotedLines();

    private static string NamesOf(IReadOnlyList<UserChange> changes, Func<IReadOnlyList<string>, bool> has) =>
        string.Join(", ", changes.Where(change => has(change.Rules!)).Select(static change => change.Name));
}
