using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;
using Toystore.Queues;

namespace Toystore.Node.Backup;

/// <summary>Runs the atomic operations of a restore: those on work queues, and on the counters of fencing tokens.</summary>
internal static class RestoreScripts
{
    /// <summary>Runs a request. The outcome is <see cref="Restored.Kept"/> for a queue that is found, and otherwise as for a key.</summary>
    /// <exception cref="BackupException">The request is invalid.</exception>
    public static async Task<(Restored Outcome, string? Problem)> RunAsync(CommandRouter commands, QueueRequest request, bool isDryRun)
    {
        if (!request.IsValid() || (isDryRun && request.Step != QueueStep.Find))
        {
            throw new BackupException("A request for a work queue needs a valid name, database and step. A dry run can only find it.");
        }

        var reply = await RunAsync(commands, request.Queue.Database, request.ToCommand());
        return OutcomeOf(reply, request.Step == QueueStep.Find && reply is CommandOutcome.Number(1) ? Restored.Kept : Restored.Added);
    }

    /// <summary>Raises a counter above all tokens that were drawn from it. <paramref name="outcome"/> is returned if that works.</summary>
    public static async Task<(Restored Outcome, string? Problem)> RaiseAsync(
        CommandRouter commands,
        Key counter,
        long token,
        Restored outcome
    )
    {
        var command = FencingCounter.ToDraw(Key.From(Databases.NameOf(counter)), token);
        return OutcomeOf(await RunAsync(commands, Databases.Of(counter.Span), command), outcome);
    }

    private static async Task<CommandOutcome> RunAsync(CommandRouter commands, int database, ToystoreCommand command) =>
        CommandOutcomes.Of(
            await commands.RunAsync(new WordList([KeyCommand.BytesOf(command.Name), .. command.Arguments]) { Database = database })
        );

    private static (Restored, string?) OutcomeOf(CommandOutcome reply, Restored done) =>
        reply switch
        {
            CommandOutcome.Number => (done, null),
            CommandOutcome.NotDone(NotDoneReason.Unavailable or NotDoneReason.Overloaded, var detail) => (Restored.Again, detail),
            CommandOutcome.Unknown(var detail) => (Restored.Again, detail),
            CommandOutcome.NotDone(_, var detail) => (Restored.Refused, detail),
            CommandOutcome.Invalid(var problem) => (Restored.Refused, problem),
            _ => throw new InvalidOperationException($"unknown reply {reply}"),
        };
}
