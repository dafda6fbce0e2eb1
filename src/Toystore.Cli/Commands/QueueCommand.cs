using System.CommandLine;
using System.Text;
using System.Text.Unicode;
using Toystore.Queues;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore queue</c>: shows work queues and their dead letters, and retries or deletes those.</summary>
internal static class QueueCommand
{
    private const int QueuesMax = 10_000;
    private const int LettersShown = 100;

    public static Command Create(SharedOptions shared, Terminal terminal) =>
        new("queue", "Show work queues, and retry or delete their dead letters.")
        {
            List(shared, terminal),
            Dead(shared, terminal),
            Take(
                new("retry", "Enqueue dead letters again, starting at attempt 1."),
                QueueScripts.RetryDeadLetter,
                "Retried",
                shared,
                terminal
            ),
            Take(new("delete", "Delete dead letters, with their payloads."), QueueScripts.DeleteDeadLetter, "Deleted", shared, terminal),
        };

    private static Command List(SharedOptions shared, Terminal terminal)
    {
        var database = RequestChoices.Database();
        var command = new Command("list", "Show the queues that have jobs.") { database };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var number = parsed.GetValue(database) ?? 0;
            var rows = new List<Row>();
            foreach (var keys in await QueueKeys.FindAsync(options => client.ListAsync(options, cancellationToken), number, QueuesMax))
            {
                var counts = await new QueueCommands(client.InDatabase(number), keys, new()).CountAsync(cancellationToken);
                rows.Add(new Row(keys.Name, counts.Ready, counts.Delayed, counts.Leased, counts.Dead));
            }

            rows.RemoveAll(static row => row.Ready + row.Delayed + row.Leased + row.Dead == 0);
            if (parsed.GetValue(shared.Json) || rows.Count == 0)
            {
                await terminal.PrintAsync(parsed.GetValue(shared.Json), rows, "No work queue has jobs.");
                return ExitCode.Done;
            }

            terminal.Tables.Write(
                TextTable.Of(["queue", "ready", "delayed", "leased", "dead"], rows, static row =>
                    [row.Name, Sizes.Count(row.Ready), Sizes.Count(row.Delayed), Sizes.Count(row.Leased), Sizes.Count(row.Dead)]
                )
            );
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Dead(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("dead", "Show the dead letters of a queue, oldest first, with their errors and payloads.");
        var choice = new QueueChoice(command);
        var limit = RequestChoices.Positive("--limit", $"Stop after this many dead letters. [default: {LettersShown}]");
        command.Add(limit);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var queue = choice.QueueOf(parsed, client);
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
                await terminal.Output.WriteLineAsync(TextOf(letter));
            }

            var count = (await queue.CountAsync(cancellationToken)).Dead;
            var more = count > letters.Count ? " --limit shows more of them." : "";
            await terminal.Output.WriteLineAsync($"The queue {queue.Name} has {DeadLetters(count)}.{more}");
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Take(Command command, string script, string verb, SharedOptions shared, Terminal terminal)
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
            var queue = choice.QueueOf(parsed, client);
            if (one is not null && !await queue.TakeAsync(script, one, cancellationToken))
            {
                await terminal.Error.WriteLineAsync($"The queue {queue.Name} has no dead letter {one}.");
                return ExitCode.NotFound;
            }

            var count = one is null ? await queue.TakeDeadLettersAsync(script, cancellationToken) : 1;
            await terminal.PrintAsync(parsed.GetValue(shared.Json), new { Count = count }, $"{verb} {DeadLetters(count)}.");
            return ExitCode.Done;
        });
        return command;
    }

    private static string DeadLetters(long count) => $"{Sizes.Count(count)} {Sizes.Plural(count, "dead letter")}";

    private static string TextOf(DeadLetter<object> letter) =>
        FormattableString.Invariant(
            $"""
            {SafeText.InOneLine(letter.Id)}
              failed   {letter.FailedAt:u}, after {letter.Attempts} {Sizes.Plural(letter.Attempts, "attempt")}
              type     {(letter.Type.Length > 0 ? SafeText.InOneLine(letter.Type) : "not recorded")}
              error    {letter.Error.ReplaceLineEndings("\n           ")}
              payload  {Printable.Of(letter.Payload.Span)}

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

    private sealed record Row(string Name, long Ready, long Delayed, long Leased, long Dead);

    // The argument and the option that name a queue.
    private sealed class QueueChoice
    {
        private readonly Argument<string> _name = new("QUEUE") { Description = "The name of the queue." };
        private readonly Option<int?> _database = RequestChoices.Database();

        public QueueChoice(Command command)
        {
            command.Add(_name);
            command.Add(_database);
        }

        public QueueCommands QueueOf(ParseResult parsed, IToystore store) =>
            parsed.GetValue(_name) is { } name && QueueKeys.IsValid(name)
                ? new QueueCommands(store.InDatabase(parsed.GetValue(_database) ?? 0), new QueueKeys(name), new())
                : throw new UsageException("Give the name of a queue without braces, as `toystore queue list` shows it.");
    }
}
