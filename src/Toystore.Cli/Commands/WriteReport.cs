namespace Toystore.Cli.Commands;

/// <summary>Prints the outcome of <c>put</c> and <c>delete</c>.</summary>
internal static class WriteReport
{
    /// <summary>Prints one line or JSON document for a success, or a sentence to the error output. Returns the exit code.</summary>
    public static async Task<int> PrintAsync(Terminal terminal, WriteOutcome outcome, bool json)
    {
        var (sentence, exitCode) = OutcomeSentences.Of(outcome);
        if (outcome is WriteOutcome.Done done)
        {
            var durability = RequestChoices.Show(done.Durability);
            var document = new
            {
                Outcome = "done",
                done.Copies,
                done.StandIns,
                Durability = durability,
                Context = done.Context.Text,
            };
            var standIns = done.StandIns > 0 ? $" stand-ins={done.StandIns}" : "";
            var text = $"done: copies={done.Copies}{standIns} durability={durability} context={done.Context}";
            await terminal.PrintAsync(json, document, text);
            return exitCode;
        }

        if (json)
        {
            await Json.PrintAsync(
                terminal,
                new
                {
                    Outcome = NameOf(outcome),
                    Detail = sentence,
                    Context = (outcome as WriteOutcome.PreconditionFailed)?.Context?.Text,
                }
            );
        }

        terminal.Error.WriteLine(sentence);
        return exitCode;
    }

    private static string NameOf(WriteOutcome outcome) =>
        outcome switch
        {
            WriteOutcome.Unknown => "unknown",
            WriteOutcome.PreconditionFailed => "preconditionFailed",
            WriteOutcome.Invalid => "invalid",
            _ => "notDone",
        };
}
