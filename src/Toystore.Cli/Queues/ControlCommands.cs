using System.CommandLine;
using Toystore.Queues;

namespace Toystore.Cli.Queues;

/// <summary>The commands that pause queues and schedules, trigger schedules, and forget what no host has any more.</summary>
internal static class ControlCommands
{
    /// <summary>Creates <c>pause</c>.</summary>
    public static Command Pause(SharedOptions shared, Terminal terminal) =>
        SetPause(new("pause", "Stop handing out a queue's jobs, or skip a schedule's occurrences."), isPaused: true, shared, terminal);

    /// <summary>Creates <c>resume</c>.</summary>
    public static Command Resume(SharedOptions shared, Terminal terminal) =>
        SetPause(new("resume", "End the pause of a queue or a schedule."), isPaused: false, shared, terminal);

    /// <summary>Creates <c>trigger</c>.</summary>
    public static Command Trigger(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("trigger", "Have a host enqueue the job of a schedule now.");
        var choice = new QueueChoice(command);
        var schedule = new Argument<string>("SCHEDULE") { Description = "The name of the schedule." };
        command.Add(schedule);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var name = parsed.GetRequiredValue(schedule);
            var outcome = await queue.ChangeScheduleAsync(name, ScheduleAction.Trigger, cancellationToken);
            var change = new Change(queue.Name, $"schedule {name}", "is triggered. The next host that has it enqueues its job");
            return await ReportAsync(outcome, change, parsed.GetValue(shared.Json), terminal);
        });
        return command;
    }

    /// <summary>Creates <c>forget</c>.</summary>
    public static Command Forget(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("forget", "Forget a type or a schedule that no running host has.");
        var choice = new QueueChoice(command);
        var type = new Option<string?>("--type") { Description = "A type of job. Its jobs stay in the queue.", HelpName = "NAME" };
        var schedule = new Option<string?>("--schedule") { Description = "A schedule.", HelpName = "NAME" };
        command.Add(type);
        command.Add(schedule);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var (subject, outcome) = (parsed.GetValue(type), parsed.GetValue(schedule)) switch
            {
                ({ } name, null) => ($"type {name}", await queue.ForgetTypeAsync(name, cancellationToken)),
                (null, { } name) => ($"schedule {name}", await queue.ChangeScheduleAsync(name, ScheduleAction.Remove, cancellationToken)),
                _ => throw new UsageException("Give either --type or --schedule. `toystore queue show QUEUE` shows their names."),
            };
            return await ReportAsync(outcome, new Change(queue.Name, subject, "is forgotten"), parsed.GetValue(shared.Json), terminal);
        });
        return command;
    }

    private static Command SetPause(Command command, bool isPaused, SharedOptions shared, Terminal terminal)
    {
        var choice = new QueueChoice(command);
        var schedule = new Option<string?>("--schedule") { Description = "Only this schedule of the queue.", HelpName = "NAME" };
        command.Add(schedule);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var result = isPaused ? "is paused" : "is resumed";
            if (parsed.GetValue(schedule) is { } name)
            {
                var outcome = await queue.ChangeScheduleAsync(
                    name,
                    isPaused ? ScheduleAction.Pause : ScheduleAction.Resume,
                    cancellationToken
                );
                return await ReportAsync(
                    outcome,
                    new Change(queue.Name, $"schedule {name}", result),
                    parsed.GetValue(shared.Json),
                    terminal
                );
            }

            await queue.SetPausedAsync(isPaused, cancellationToken);
            var change = new Change(queue.Name, $"queue {queue.Name}", result);
            return await ReportAsync(ChangeOutcome.Done, change, parsed.GetValue(shared.Json), terminal);
        });
        return command;
    }

    private static async Task<int> ReportAsync(ChangeOutcome outcome, Change change, bool asJson, Terminal terminal)
    {
        switch (outcome)
        {
            case ChangeOutcome.Done:
                await terminal.PrintAsync(asJson, new { change.Queue }, $"The {change.Subject} {change.Result}.");
                return ExitCode.Done;
            case ChangeOutcome.NotFound:
                terminal.Error.WriteLine($"The queue {change.Queue} has no {change.Subject}. `toystore queue show` lists them.");
                return ExitCode.NotFound;
            case ChangeOutcome.InUse:
                terminal.Error.WriteLine($"A host has had the {change.Subject} within two minutes. Remove it there first.");
                return ExitCode.Conflict;
            default:
                throw new InvalidOperationException($"an unknown outcome: {outcome}");
        }
    }

    // The words for a change, as in "The schedule nightly is paused."
    private sealed record Change(string Queue, string Subject, string Result);
}
