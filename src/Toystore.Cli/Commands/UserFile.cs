namespace Toystore.Cli.Commands;

/// <summary>
/// Files of users: a line <c>user NAME RULE ...</c> or <c>role NAME RULE ...</c> for each, as Redis keeps them in its <c>aclfile</c>.
/// </summary>
internal static class UserFile
{
    /// <summary>Returns the changes that replace the roles and users in a text, roles first.</summary>
    /// <exception cref="UsageException">A line is none of these, or there is none.</exception>
    public static List<UserChange> Read(string text, string path)
    {
        var changes = new List<UserChange>();
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n').Index())
        {
            switch (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            {
                case [] or [['#', ..], ..]:
                    break;
                case [var kind and ("user" or "role"), var name, .. var rules]:
                    changes.Add(new UserChange(name, ["reset", .. rules]) { Role = kind == "role" });
                    break;
                default:
                    throw new UsageException(
                        $"{path}, line {index + 1}: a line is like `user shop on #HASH ~shop:* +@read`. `redis-cli ACL LIST > FILE` writes such a file."
                    );
            }
        }

        return changes.Count > 0 ? [.. changes.OrderBy(static change => !change.Role)] : throw new UsageException($"{path} has no user.");
    }

    /// <summary>Returns what an operator should know of these users, in sentences.</summary>
    public static IEnumerable<string> Warnings(IReadOnlyList<UserChange> changes)
    {
        if (NamesOf(changes, static rules => rules.Any(static rule => rule is ['#', ..])) is { Length: > 0 } hashed)
        {
            yield return $"{hashed}: a password that a person chose is guessed from a hash of Redis in minutes, and every member keeps that hash. Replace it: `toystore user secret NAME --replace`.";
        }

        if (OpenUsers(changes) is { Length: > 0 } open)
        {
            yield return $"{open}: anybody who reaches a node can log in under this name, without a secret. `toystore user set NAME off` ends that.";
        }
    }

    /// <summary>Returns the names of the users that are on and need no secret, with commas between; empty if there are none.</summary>
    public static string OpenUsers(IReadOnlyList<UserChange> changes) => NamesOf(changes, static rules =>
        {
            var lower = rules.Select(static rule => rule.ToLowerInvariant()).ToList();
            return lower.FindLast(static rule => rule is "on" or "off" or "reset") is "on"
                && lower.FindLast(static rule => rule is "nopass" or "resetpass" or "reset" or ['#' or '$' or '>', ..]) is "nopass";
        });

    private static string NamesOf(IReadOnlyList<UserChange> changes, Func<IReadOnlyList<string>, bool> has) =>
        string.Join(", ", changes.Where(change => has(change.Rules!)).Select(static change => change.Name));
}
