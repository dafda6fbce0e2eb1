using System.CommandLine;
using System.Text.Json;
using Toystore.Queues;

namespace Toystore.Cli.Queues;

/// <summary>The commands that look a job up, and that list, run and cancel the jobs that are waiting or running.</summary>
internal static class JobCommands
{
    private const int JobsShown = 100;

    /// <summary>Creates <c>jobs</c>.</summary>
    public static Command List(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("jobs", "Show the jobs of a queue that are ready, delayed, running or retrying.");
        var choice = new QueueChoice(command);
        var state = new Option<string>("--state") { Description = "The jobs to show.", DefaultValueFactory = static _ => "ready" };
        var limit = RequestChoices.Positive("--limit", $"Stop after this many jobs. [default: {JobsShown}]");
        command.Add(state.AcceptOnlyFromAmong("ready", "delayed", "running", "retrying"));
        command.Add(limit);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var wanted = Enum.Parse<JobState>(parsed.GetRequiredValue(state), ignoreCase: true);
            var (jobs, _, _, hasMore) = await queue.ListJobsAsync(wanted, null, parsed.GetValue(limit) ?? JobsShown, cancellationToken);
            if (parsed.GetValue(shared.Json) || jobs.Count == 0)
            {
                var none = $"The queue {queue.Name} has no {parsed.GetValue(state)} jobs.";
                await terminal.PrintAsync(parsed.GetValue(shared.Json), jobs.Select(ListedDocumentOf), none);
                return ExitCode.Done;
            }

            terminal.Tables.Write(TextTable.Of(["job", "type", "due", "attempts", "last error"], jobs, RowOf));
            if (hasMore)
            {
                terminal.Output.WriteLine("There are more. --limit shows them.");
            }

            return ExitCode.Done;
        });
        return command;
    }

    /// <summary>Creates <c>job</c>.</summary>
    public static Command Find(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("job", "Show the state and the last error of one job, or that it was completed.");
        var choice = new QueueChoice(command);
        var id = new Argument<string>("ID") { Description = "The id of the job." };
        command.Add(id);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var wanted = parsed.GetRequiredValue(id);
            if (wanted.Length == 0 || await queue.FindAsync(wanted, payloadBytesMax: 0, cancellationToken) is not { } job)
            {
                terminal.Error.WriteLine(
                    $"The queue {queue.Name} has no job {wanted}. It remembers a completed job only for its DeduplicationWindow."
                );
                return ExitCode.NotFound;
            }

            await terminal.PrintAsync(parsed.GetValue(shared.Json), DocumentOf(job), string.Join('\n', LinesOf(job)));
            return ExitCode.Done;
        });
        return command;
    }

    /// <summary>Creates <c>run</c>.</summary>
    public static Command Run(SharedOptions shared, Terminal terminal) =>
        Change(new("run", "Make a delayed or retrying job due now."), QueueScripts.RunNow, "waiting", "is due now", shared, terminal);

    /// <summary>Creates <c>cancel</c>.</summary>
    public static Command Cancel(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("cancel", "Delete a job. If it is running, its handler's token is cancelled at the next renewal.");
        return Change(command, QueueScripts.CancelEvenIfRunning, "waiting or running", "is cancelled", shared, terminal);
    }

    private static Command Change(
        Command command,
        QueueScript script,
        string states,
        string result,
        SharedOptions shared,
        Terminal terminal
    )
    {
        var choice = new QueueChoice(command);
        var id = new Argument<string>("ID") { Description = "The id of the job, as `toystore queue jobs` shows it." };
        command.Add(id);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var job = parsed.GetRequiredValue(id);
            if (job.Length == 0 || !await queue.TakeAsync(script, job, cancellationToken))
            {
                terminal.Error.WriteLine($"The queue {queue.Name} has no {states} job {job}.");
                return ExitCode.NotFound;
            }

            await terminal.PrintAsync(parsed.GetValue(shared.Json), new { Id = job }, $"Job {job} {result}.");
            return ExitCode.Done;
        });
        return command;
    }

    private static string NameOf(JobState state) => JsonNamingPolicy.CamelCase.ConvertName(state.ToString());

    private static IEnumerable<string> LinesOf(JobReport job)
    {
        yield return SafeText.InOneLine(job.Id);
        yield return $"  state     {NameOf(job.State)}";
        if (job.State == JobState.Completed)
        {
            yield break;
        }

        yield return $"  type      {(job.Type.Length > 0 ? SafeText.InOneLine(job.Type) : "not recorded")}";
        yield return $"  attempts  {Figures.Count(job.Attempts)}";
        if (job.Due is { } due)
        {
            yield return FormattableString.Invariant($"  due       {due:u}");
        }

        if (job.Host is { } host)
        {
            yield return FormattableString.Invariant($"  started   {job.StartedAt:u} on {SafeText.InOneLine(host)}");
        }

        if (job.Error.Length > 0)
        {
            yield return $"  error     {job.Error.ReplaceLineEndings("\n            ")}";
        }
    }

    private static object DocumentOf(JobReport job) =>
        new
        {
            job.Id,
            State = NameOf(job.State),
            job.Type,
            job.Due,
            job.Attempts,
            Error = job.Error.Length > 0 ? job.Error : null,
            job.Host,
            job.StartedAt,
        };

    private static string[] RowOf(JobReport job) =>
        [
            SafeText.InOneLine(job.Id),
            SafeText.InOneLine(job.Type),
            FormattableString.Invariant($"{job.Due:u}"),
            Figures.Count(job.Attempts),
            SafeText.InOneLine(job.Error.Split('\r', '\n')[0]),
        ];

    private static object ListedDocumentOf(JobReport job) =>
        new
        {
            job.Id,
            job.Type,
            job.Due,
            job.Attempts,
            job.Error,
            job.PayloadBytes,
            job.Host,
            job.StartedAt,
        };
}
