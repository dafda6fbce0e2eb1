using MudBlazor;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>The access of one part of a queue's page to its queue: reads keep their problem, and changes show their result.</summary>
internal sealed class QueueAccess(Visitor visitor, ISnackbar snackbar, QueueAddress address)
{
    /// <summary>True if the visitor may change the queue.</summary>
    public bool MayChange => visitor.MayChange(address);

    /// <summary>The reason why the last read failed; null if it succeeded.</summary>
    public string? Problem { get; private set; }

    /// <summary>Reads from the queue.</summary>
    public async Task ReadAsync(Func<QueueCommands, Task> read)
    {
        try
        {
            await read(address.In(visitor.Store));
            Problem = null;
        }
        catch (ToystoreException problem)
        {
            Problem = problem.Message;
        }
    }

    /// <summary>Changes the queue, and shows the sentence <paramref name="done"/> or the reason why not.</summary>
    public async Task ChangeAsync(Func<QueueCommands, Task<ChangeOutcome>> change, string done)
    {
        try
        {
            var (text, severity) = await change(address.In(visitor.Store)) switch
            {
                ChangeOutcome.Done => (done, Severity.Success),
                ChangeOutcome.NotFound => ("That is no longer there.", Severity.Info),
                ChangeOutcome.InUse => ("A running host has that. Remove it there first.", Severity.Warning),
                var other => throw new InvalidOperationException($"an unknown outcome: {other}"),
            };
            snackbar.Add(text, severity);
        }
        catch (ToystoreException problem)
        {
            snackbar.Add(problem.Message, Severity.Warning);
        }
    }
}
