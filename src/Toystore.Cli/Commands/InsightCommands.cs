using System.CommandLine;
using System.Globalization;
using System.Text;
using Toystore.Cli.Backup;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore slow</c>, <c>hot</c> and <c>big</c>: the commands and keys that make a cluster slow or full.</summary>
internal static class InsightCommands
{
    public static Command Slow(SharedOptions shared, Terminal terminal)
    {
        var hour = TimeSpan.FromSeconds(InsightLimits.SecondsMax);
        var last = Durations.Option("--last", "The period to show, at most 1h.", hour);
        var limit = Limit();
        var command = new Command("slow", "Show the slowest commands of all nodes, and what they waited for.") { last, limit };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var period = parsed.GetValue(last)?.Time ?? hour;
            if (period < TimeSpan.FromSeconds(1) || period > hour)
            {
                throw new UsageException("--last must be from 1s to 1h.");
            }

            using var client = shared.Connect(parsed);
            var report = await client.SlowAsync((int)period.TotalSeconds, RowsOf(parsed, limit), cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                await PrintAsync(terminal, report);
            }

            await terminal.WarnAsync(report.Missing.Select(static member => member.Problem));
            return ExitCode.Done;
        });
        return command;
    }

    public static Command Hot(SharedOptions shared, Terminal terminal)
    {
        var limit = Limit();
        var command = new Command("hot", "Show the busiest keys and commands of all nodes, from samples of the last two minutes.")
        {
            limit,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.HotAsync(RowsOf(parsed, limit), cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                await PrintAsync(terminal, report);
            }

            await terminal.WarnAsync(report.Missing.Select(static member => member.Problem));
            return ExitCode.Done;
        });
        return command;
    }

    public static Command Big(SharedOptions shared, Terminal terminal)
    {
        var limit = Limit();
        var prefix = new Option<string>("--prefix")
        {
            Description = "Count only the keys with this prefix, and group them by the next part.",
        };
        var command = new Command("big", "Scan the cluster for its largest keys, and for sizes by prefix, type and database.")
        {
            prefix,
            limit,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var progress = new BackupProgress(0, 0, 0);
            var scan = client.BigAsync(
                Encoding.UTF8.GetBytes(parsed.GetValue(prefix) ?? ""),
                RowsOf(parsed, limit),
                soFar => progress = new BackupProgress(soFar.SlotsScanned + soFar.SlotsMissed, soFar.Keys, soFar.Bytes),
                cancellationToken
            );
            await BackupProgressBar.ShowAsync(terminal, "Scanning", scan, () => progress);
            var report = await scan;
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                await PrintAsync(terminal, report);
            }

            await terminal.WarnAsync(report.Missing.Select(static member => member.Problem).Concat(report.Caveats()));
            return report.SlotsMissed == 0 ? ExitCode.Done : ExitCode.Unavailable;
        });
        return command;
    }

    private static Option<int> Limit() =>
        new("--limit")
        {
            Description = $"The number of rows in each list, at most {InsightLimits.RowsMax}.",
            DefaultValueFactory = static _ => InsightLimits.Rows,
        };

    private static int RowsOf(ParseResult parsed, Option<int> limit) =>
        parsed.GetValue(limit) is >= 1 and <= InsightLimits.RowsMax
            ? parsed.GetValue(limit)
            : throw new UsageException($"--limit must be from 1 to {InsightLimits.RowsMax}.");

    private static Task PrintAsync(Terminal terminal, SlowReport report)
    {
        Print(terminal, ["took", "command", "key", "spent on", "client", "node", "at (UTC)"], report.Commands, static slow =>
            [
                Milliseconds(slow.Seconds),
                slow.Script is null ? slow.Command : $"{slow.Command} {slow.Script[..8]}",
                KeyText(slow.Database, slow.Key),
                string.Join(", ", slow.MainParts().Select(static part => $"{part.Name} {Milliseconds(part.Seconds)}")),
                slow.Client.ToString(),
                slow.Node,
                slow.At.UtcDateTime.ToString("HH:mm:ss", CultureInfo.InvariantCulture),
            ]
        );
        return report.Commands.Count == 0 ? terminal.Output.WriteLineAsync("No command took 10 ms or more.") : Task.CompletedTask;
    }

    private static Task PrintAsync(Terminal terminal, HotReport report)
    {
        Print(terminal, ["key", "per second", "requests", "commands"], report.Keys, static hot =>
            [KeyText(hot.Database, hot.Key), Rate(hot.PerSecond), Figures.Count(hot.Requests), string.Join(", ", hot.Commands)]
        );
        Print(terminal, ["command", "per second", "requests"], report.Commands, static hot =>
            [hot.Command, Rate(hot.PerSecond), Figures.Count(hot.Requests)]
        );
        return terminal.Output.WriteLineAsync(
            report.Keys.Count == 0 ? "No key stands out." : "Estimated from samples of the last one to two minutes."
        );
    }

    private static Task PrintAsync(Terminal terminal, BigReport report)
    {
        Print(terminal, ["key", "type", "size"], report.Largest, static big =>
            [KeyText(big.Database, big.Key), big.Type, Figures.Bytes(big.Bytes)]
        );
        foreach (var (title, groups) in new[] { ("prefix", report.Prefixes), ("type", report.Types), ("database", report.Databases) })
        {
            Print(terminal, [title, "keys", "size"], groups, static group =>
                [group.Name.Length == 0 ? "(none)" : group.Name, Figures.Count(group.Keys), Figures.Bytes(group.Bytes)]
            );
        }

        return terminal.Output.WriteLineAsync($"{Figures.Count(report.Keys, "key")}, {Figures.Bytes(report.Bytes)} per copy.");
    }

    private static void Print<T>(Terminal terminal, string[] columns, IReadOnlyList<T> rows, Func<T, string[]> cellsOf)
    {
        if (rows.Count > 0)
        {
            terminal.Tables.Write(TextTable.Of(columns, rows, cellsOf));
        }
    }

    private static string KeyText(int database, string? key) => database == 0 ? key ?? "" : $"{key} (db {database})";

    private static string Milliseconds(double seconds) => $"{Figures.Count(1000 * seconds)} ms";

    private static string Rate(double perSecond) => perSecond.ToString(perSecond < 10 ? "0.##" : "#,##0", CultureInfo.InvariantCulture);
}
