using System.CommandLine;
using System.Globalization;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore events</c>: prints the recent events of all nodes, by time.</summary>
internal static class EventsCommand
{
    private static readonly string[] Levels = ["information", "warning", "error"];

    private static readonly string[] Areas =
    [
        "node",
        "identity",
        "membership",
        "hints",
        "healing",
        "topology",
        "moves",
        "network",
        "storage",
    ];

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var last = Durations.Option("--last", "How far to look back: an hour at most.", TimeSpan.FromHours(1));
        var area = new Option<string?>("--area") { Description = "Show only events of this area.", HelpName = "AREA" };
        area.AcceptOnlyFromAmong(Areas);
        var level = new Option<string>("--level")
        {
            Description = "Show only events of at least this severity.",
            HelpName = "LEVEL",
            DefaultValueFactory = _ => Levels[0],
        };
        level.AcceptOnlyFromAmong(Levels);
        var command = new Command("events", "Show the nodes' recent events in order of time.") { last, area, level };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.HistoryAsync(parsed.GetValue(last)!.Value, cancellationToken);
            var wanted = parsed.GetValue(area);
            var least = Array.IndexOf(Levels, parsed.GetValue(level));
            var events = report
                .Members.SelectMany(member => member.Events.Select(said => (Node: member.Id, Said: said)))
                .Where(each => (wanted is null || each.Said.Area == wanted) && Array.IndexOf(Levels, each.Said.Level) >= least)
                .OrderBy(each => each.Said.At)
                .ToList();
            if (report.Unknown.Count > 0)
            {
                terminal.Error.WriteLine($"{string.Join(", ", report.Unknown)} did not answer.");
            }

            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(
                    terminal,
                    events.ConvertAll(each => new
                    {
                        each.Node,
                        each.Said.At,
                        each.Said.Level,
                        each.Said.Area,
                        each.Said.Number,
                        each.Said.Text,
                    })
                );
                return ExitCode.Done;
            }

            foreach (var (node, said) in events)
            {
                terminal.Output.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{said.At.UtcDateTime:yyyy-MM-dd HH:mm:ss.fff} {node, -4} {said.Level, -11} {said.Area, -10} {said.Number, 4} {SafeText.InOneLine(said.Text)}"
                    )
                );
            }

            return ExitCode.Done;
        });
        return command;
    }
}
