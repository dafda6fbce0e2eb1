using System.CommandLine;
using System.Text;
using System.Text.Unicode;
using Toystore.Queues;

namespace Toystore.Cli.Queues;

/// <summary>The commands that show, retry and delete dead letters.</summary>
internal static class DeadLetterCommands
{
    private const int LettersShown = 100;

    /// <summary>Creates <c>dead</c>.</summary>
    public static Command Dead(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("dead", "Show the dead letters of a queue, oldest first, with their errors and payloads.");
        var choice = new QueueChoice(command);
        var limit = RequestChoices.Positive("--limit", $"Stop after this many dead letters. [default: {LettersShown}]");
        command.Add(limit);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            var letters = await queue
                .DeadLettersAsync<object>(cancellationToken)
                .Take(parsed.GetValue(limit) ?? LettersShown)
                .ToListAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, letters.ConvertAll(DocumentOf));
                return ExitCode.Done;
            }

            foreach (var letter in letters)
            {
                terminal.Output.WriteLine(TextOf(letter));
            }

            var count = (await queue.CountAsync(cancellationToken)).Dead;
            var more = count > letters.Count ? " --limit shows more of them." : "";
            terminal.Output.WriteLine($"The queue {queue.Name} has {DeadLetters(count)}.{more}");
            return ExitCode.Done;
        });
        return command;
    }

    /// <summary>Creates <c>retry</c>.</summary>
    public static Command Retry(SharedOptions shared, Terminal terminal) =>
        Take(new("retry", "Enqueue dead letters again, starting at attempt 1."), QueueScripts.RetryDeadLetter, "Retried", shared, terminal);

    /// <summary>Creates <c>delete</c>.</summary>
    public static Command Delete(SharedOptions shared, Terminal terminal) =>
        Take(new("delete", "Delete dead letters, with their payloads."), QueueScripts.DeleteDeadLetter, "Deleted", shared, terminal);

    private static Command Take(Command command, QueueScript script, string verb, SharedOptions shared, Terminal terminal)
    {
        var choice = new QueueChoice(command);
        var id = new Argument<string?>("ID") { Description = "The id of one dead letter.", Arity = ArgumentArity.ZeroOrOne };
        var all = new Option<bool>("--all") { Description = "All dead letters of the queue." };
        command.Add(id);
        command.Add(all);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var one = parsed.GetValue(id);
            if (parsed.GetValue(all) ? one is not null : string.IsNullOrEmpty(one))
            {
                throw new UsageException("Give either the ID of a dead letter or --all. `toystore queue dead QUEUE` shows the ids.");
            }

            using var client = shared.Connect(parsed);
            var queue = await choice.FindAsync(parsed, client, cancellationToken);
            if (one is not null && !await queue.TakeAsync(script, one, cancellationToken))
            {
                terminal.Error.WriteLine($"The queue {queue.Name} has no dead letter {one}.");
                return ExitCode.NotFound;
            }

            var count = one is null ? await queue.TakeDeadLettersAsync(script, cancellationToken) : 1;
            await terminal.PrintAsync(parsed.GetValue(shared.Json), new { Count = count }, $"{verb} {DeadLetters(count)}.");
            return ExitCode.Done;
        });
        return command;
    }

    private static string DeadLetters(long count) => $"{Figures.Count(count)} {Figures.Plural(count, "dead letter")}";

    private static string TextOf(DeadLetter<object> letter) =>
        FormattableString.Invariant(
            $"""
            {SafeText.InOneLine(letter.Id)}
              failed   {letter.FailedAt:u}, after {letter.Attempts} {Figures.Plural(letter.Attempts, "attempt")}
              type     {(letter.Type.Length > 0 ? SafeText.InOneLine(letter.Type) : "not recorded")}
              error    {letter.Error.ReplaceLineEndings("\n           ")}
              payload  {Printable.Of(letter.Payload.Span).ReplaceLineEndings("\n           ")}

            """
        );

    private static object DocumentOf(DeadLetter<object> letter)
    {
        var isText = Utf8.IsValid(letter.Payload.Span);
        return new
        {
            letter.Id,
            letter.Type,
            letter.Attempts,
            letter.FailedAt,
            letter.Error,
            Payload = isText ? Encoding.UTF8.GetString(letter.Payload.Span) : null,
            PayloadBase64 = isText ? null : Convert.ToBase64String(letter.Payload.Span),
        };
    }
}
