using MudBlazor;

namespace Toystore.Server.Console;

/// <summary>Outcomes of requests as sentences for people.</summary>
internal static class Outcomes
{
    /// <summary>Returns the outcome of a write or a delete as a sentence, with its severity.</summary>
    public static (Severity Severity, string Text) Say(WriteOutcome outcome, bool isDelete) =>
        outcome switch
        {
            WriteOutcome.Done done => (
                Severity.Success,
                $"{(isDelete ? "Deleted" : "Written")}: {done.Copies} {(done.Copies == 1 ? "copy" : "copies")}{(done.StandIns > 0 ? $", {done.StandIns} of them on stand-ins" : "")}."
            ),
            WriteOutcome.PreconditionFailed => (Severity.Warning, "Somebody else has changed the key. Read it again."),
            WriteOutcome.NotDone(_, var detail) => (Severity.Error, $"Not done. {detail}"),
            WriteOutcome.Unknown(var needed, var got, var detail) when got < needed => (
                Severity.Warning,
                $"The outcome is unknown: {got} of {needed} copies were confirmed. {detail} Read the key again."
            ),
            WriteOutcome.Unknown unknown => (Severity.Warning, $"The outcome is unknown. {unknown.Detail} Read the key again."),
            WriteOutcome.Invalid(var problem) => (Severity.Error, problem),
            _ => throw new InvalidOperationException($"an unknown outcome: {outcome}"),
        };

    /// <summary>Returns the reason why a command failed, in a sentence; null if it has a reply.</summary>
    public static string? Say(CommandOutcome outcome) =>
        outcome switch
        {
            CommandOutcome.NotDone(_, var detail) => $"Not done. {detail}",
            CommandOutcome.Unknown(var detail) => $"The outcome is unknown. {detail} Read the key again.",
            CommandOutcome.Invalid(var problem) => problem,
            _ => null,
        };

    /// <summary>Returns a sentence that says who runs the commands on a key.</summary>
    public static string SayLeader(KeyPlacement placement) =>
        placement.Leader is null
            ? "No leader can be reached for its atomic operations."
            : $"The log's leader, {placement.Leader}, runs its atomic operations.";

    /// <summary>Returns the reason why a read failed, in a sentence; null if it did not fail.</summary>
    public static string? Say(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Unavailable unavailable => unavailable.Explanation,
            ReadOutcome.Overloaded => "The node is overloaded. Try again in a moment.",
            ReadOutcome.Invalid(var problem) => problem,
            _ => null,
        };
}
