using MudBlazor;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>The changes that a visitor makes to one queue. Each shows its result.</summary>
internal sealed class QueueAccess(Visitor visitor, ISnackbar snackbar, QueueAddress address)
{
    /// <summary>The queue.</summary>
    public QueueAddress Address => address;

    /// <summary>True if the visitor may change the queue.</summary>
    public bool MayChange => visitor.MayChange(address);

    /// <summary>Changes the queue, and shows the sentence <paramref name="done"/> or the reason why not.</summary>
    public Task ChangeAsync(Func<QueueCommands, Task<ChangeOutcome>> change, string done) =>
        ShowAsync(async queue =>
            await change(queue) switch
            {
                ChangeOutcome.Done => (done, Severity.Success),
                ChangeOutcome.NotFound => ("That is no longer there.", Severity.Info),
                ChangeOutcome.InUse => ("A running host has that. Remove it there first.", Severity.Warning),
                var other => throw new InvalidOperationException($"an unknown outcome: {other}"),
            }
        );

    /// <summary>Runs a script on one job, and shows the sentence <paramref name="done"/> or the reason why not.</summary>
    public Task TakeAsync(QueueScript script, string id, string done) =>
        ShowAsync(async queue =>
            await queue.TakeAsync(script, id, CancellationToken.None)
                ? (done, Severity.Success)
                : ("Nothing was changed: that job is no longer in this state.", Severity.Info)
        );

    /// <summary>Runs a script on all dead letters, and shows their number after <paramref name="verb"/>.</summary>
    public Task TakeDeadLettersAsync(QueueScript script, string verb) =>
        ShowAsync(async queue =>
        {
            var count = await queue.TakeDeadLettersAsync(script, CancellationToken.None);
            return ($"{verb} {Figures.Count(count, "dead letter")}.", count > 0 ? Severity.Success : Severity.Info);
        });

    private async Task ShowAsync(Func<QueueCommands, Task<(string Text, Severity Severity)>> change)
    {
        try
        {
            var (text, severity) = await change(address.In(visitor.Store));
            snackbar.Add(text, severity);
        }
        catch (ToystoreException problem)
        {
            snackbar.Add(problem.Message, Severity.Warning);
        }
    }
}
