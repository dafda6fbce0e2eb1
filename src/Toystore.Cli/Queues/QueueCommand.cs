using System.CommandLine;
using Toystore.Queues;
using Toystore.Server;

namespace Toystore.Cli.Queues;

/// <summary><c>toystore queue</c>, and its commands that show queues with their hosts and schedules.</summary>
internal static class QueueCommand
{
    private const int QueuesMax = 10_000;
    private const int SchedulesMax = 10_000;

    public static Command Create(SharedOptions shared, Terminal terminal) =>
        new("queue", "Show and control work queues, their jobs and their schedules.")
        {
            List(shared, terminal),
            Show(shared, terminal),
            JobCommands.List(shared, terminal),
            JobCommands.Find(shared, terminal),
            JobCommands.Run(shared, terminal),
            JobCommands.Cancel(shared, terminal),
            DeadLetterCommands.Dead(shared, terminal),
            DeadLetterCommands.Retry(shared, terminal),
            DeadLetterCommands.Delete(shared, terminal),
            ControlCommands.Pause(shared, terminal),
            ControlCommands.Resume(shared, terminal),
            ControlCommands.Trigger(shared, terminal),
            ControlCommands.Forget(shared, terminal),
        };

    private static Command List(SharedOptions shared, Terminal terminal)
    {
        var database = RequestChoices.Database();
        var command = new Command("list", "Show all queues, with their numbers of jobs and hosts.") { database };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var number = parsed.GetValue(database) ?? 0;
            var queues = new List<Summary>();
            foreach (var keys in await QueueKeys.FindAsync(options => client.ListAsync(options, cancellationToken), number, QueuesMax))
            {
                queues.Add(await SummarizeAsync(new QueueCommands(client.InDatabase(number), keys, new()), cancellationToken));
            }

            if (parsed.GetValue(shared.Json) || queues.Count == 0)
            {
                await terminal.PrintAsync(parsed.GetValue(shared.Json), queues, "There is no work queue.");
                return ExitCode.Done;
            }

            WriteCounts(terminal, queues);
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Show(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("show", "Show a queue with its hosts, their types, and its schedules.");
        var choice = new QueueChoice(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var summary = await SummarizeAsync(queue, cancellationToken);
            var schedules = await queue
                .SchedulesAsync(cancellationToken)
                .Take(SchedulesMax)
                .OrderBy(static schedule => schedule.Name, StringComparer.Ordinal)
                .ToListAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, new { Queue = summary, Schedules = schedules });
                return ExitCode.Done;
            }

            WriteCounts(terminal, [summary]);
            WriteHosts(terminal, summary);
            WriteSchedules(terminal, schedules);
            return ExitCode.Done;
        });
        return command;
    }

    private static async Task<Summary> SummarizeAsync(QueueCommands queue, CancellationToken cancellationToken) =>
        new(queue.Name, await queue.FinishSearchAsync(await queue.DescribeAsync(cancellationToken), cancellationToken));

    private static void WriteCounts(Terminal terminal, List<Summary> queues) =>
        terminal.Tables.Write(
            TextTable.Of(["queue", "ready", "delayed", "leased", "dead", "hosts", "note"], queues, static queue =>
                [
                    SafeText.InOneLine(queue.Name),
                    Figures.Count(queue.Ready),
                    Figures.Count(queue.Delayed),
                    Figures.Count(queue.Leased),
                    Figures.Count(queue.Dead),
                    Figures.Count(queue.Hosts.Count),
                    NoteOn(queue),
                ]
            )
        );

    private static string NoteOn(Summary queue) =>
        queue switch
        {
            { IsPaused: true } => "paused",
            { Stranded: [_, ..] stranded } => $"no host can run {Figures.Count(stranded.Sum(static jobs => jobs.Count), "job")}",
            { IsUnattended: true } => "nobody takes its jobs",
            _ => "",
        };

    private static void WriteHosts(Terminal terminal, Summary queue)
    {
        if (queue.Hosts.Count > 0)
        {
            terminal.Tables.Write(
                TextTable.Of(["host", "types"], queue.Hosts, static host =>
                    [SafeText.InOneLine(host.Name), SafeText.InOneLine(string.Join(", ", host.Types))]
                )
            );
        }

        foreach (var type in queue.Types.Except(queue.Hosts.SelectMany(static host => host.Types)))
        {
            terminal.Output.WriteLine($"The type {SafeText.InOneLine(type)} is registered, but no running host has it.");
        }

        foreach (var (type, count) in queue.Stranded)
        {
            terminal.Output.WriteLine($"No running host can run {Figures.Count(count, "job")} of {SafeText.InOneLine(type)}.");
        }
    }

    private static void WriteSchedules(Terminal terminal, List<ScheduleReport> schedules)
    {
        if (schedules.Count > 0)
        {
            terminal.Tables.Write(
                TextTable.Of(["schedule", "expression", "last", "next", "note"], schedules, static schedule =>
                    [
                        SafeText.InOneLine(schedule.Name),
                        SafeText.InOneLine(string.Join(", ", schedule.Versions)),
                        FormattableString.Invariant($"{schedule.Last:u}"),
                        FormattableString.Invariant($"{schedule.NextIn(TimeZones.Find):u}"),
                        schedule.Note,
                    ]
                )
            );
        }
    }

    // A queue as --json prints it.
    private sealed class Summary(string name, QueueReport report)
    {
        public string Name => name;

        public long Ready => report.Counts.Ready;

        public long Delayed => report.Counts.Delayed;

        public long Leased => report.Counts.Leased;

        public long Dead => report.Counts.Dead;

        public bool IsPaused => report.IsPaused;

        public bool IsUnattended => report.IsUnattended;

        public IReadOnlyList<HostReport> Hosts => report.Hosts;

        public IReadOnlyList<string> Types => report.Types;

        public IReadOnlyList<StrandedJobs> Stranded => report.Stranded;
    }
}
