namespace Toystore.Queues;

/// <summary>The scripts with which restores and imports change a queue.</summary>
internal static class RestoreSteps
{
    /// <summary>Returns the command, which is to run in the queue's database.</summary>
    public static ToystoreCommand ToCommand(this QueueRequest request) =>
        ToystoreTransactions.EvalOf(
            request.Step switch
            {
                QueueStep.Find => QueueScripts.Find,
                QueueStep.Delete => QueueScripts.DeleteQueue,
                QueueStep.Merge => QueueScripts.Merge,
                _ => throw new InvalidOperationException($"unknown step {request.Step}"),
            },
            [.. Enum.GetValues<QueuePart>().Select(request.Queue.KeyOf), new QueueKeys(request.Queue.Name).Signal],
            request.Arguments
        );
}
