using System.CommandLine;
using System.Globalization;
using Toystore.Cli.Backup;
using Toystore.Client;
using Toystore.Core.Access;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore audit</c>: shows the newest lines of all members' audit logs.</summary>
internal static class AuditCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var user = new Option<string?>("--user")
        {
            Description = "Show only this user's entries; `token` shows who still uses a token.",
            HelpName = "NAME",
        };
        var last = Durations.Option("--last", "How far to look back, like 1h or 7d.");
        var limit = new Option<int>("--limit")
        {
            Description = FormattableString.Invariant($"Show only this many of the newest entries, at most {AuditQuery.LimitMax}."),
            HelpName = "N",
            DefaultValueFactory = static _ => 100,
        };
        var command = new Command(
            "audit",
            "Show who was refused, who changed users and the cluster, and who used audited keys. Exit code 1 if a member's log is missing."
        )
        {
            user,
            last,
            limit,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var query = new AuditQuery
            {
                User = parsed.GetValue(user),
                Last = parsed.GetValue(last) is { } span ? span : default(TimeSpan?),
                Limit = parsed.GetValue(limit) is > 0 and <= AuditQuery.LimitMax and var most
                    ? most
                    : throw new UsageException($"--limit must be 1 to {AuditQuery.LimitMax}."),
            };
            using var client = shared.Connect(parsed);
            var report = await client.AuditAsync(query, cancellationToken);

            // A misspelt name must not look like a user who has done nothing. A removed user may still have entries.
            if (
                report is { Entries: [], Incomplete: [] }
                && query.User is { } name
                && await IsUnknownAsync(client, name, cancellationToken)
            )
            {
                throw new NotFoundException($"There is no user {name}, and no entry has that name. `toystore user list` shows the users.");
            }

            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                Print(report, terminal);
            }

            return report.Incomplete.Count == 0 ? ExitCode.Done : ExitCode.Failed;
        });
        return command;
    }

    private static async Task<bool> IsUnknownAsync(ToystoreHttpClient client, string name, CancellationToken cancellationToken)
    {
        // Clients that are no users are logged under these names.
        if (name is User.Token or User.Default or User.Certificate or "application" or "?")
        {
            return false;
        }

        try
        {
            return (await client.UsersAsync(cancellationToken)).Users.All(user => user.Name != name);
        }
        catch (ClusterUnreachableException problem) when (problem.IsRejection)
        {
            return false; // the caller may read the log, but not the users
        }
    }

    private static void Print(AuditReport report, Terminal terminal)
    {
        foreach (var entry in report.Entries)
        {
            var line = string.Create(
                CultureInfo.InvariantCulture,
                $"{entry.Time:yyyy-MM-dd HH:mm:ss} {entry.Node} {entry.User} {entry.Address} {entry.Door} {entry.Outcome} {string.Join(' ', new[] { entry.Command, entry.Key, entry.Detail }.OfType<string>())}"
            );
            terminal.Output.WriteLine(SafeText.InOneLine(line));
        }

        if (report.Incomplete.Count > 0)
        {
            terminal.Error.WriteLine(
                $"Entries from {string.Join(", ", report.Incomplete)} may be missing: the node does not answer, keeps no audit files, or could not search them in time."
            );
        }
        else if (report.Entries.Count == 0)
        {
            terminal.Error.WriteLine("No entry in the audit logs matches.");
        }
    }
}
