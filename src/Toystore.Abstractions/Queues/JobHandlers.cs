namespace Toystore.Queues;

/// <summary>The handlers of all workers of a host. Workers add theirs when they are created, before any of them starts.</summary>
internal sealed class JobHandlers
{
    private readonly List<JobHandler> _all = [];

    /// <summary>The gate that all jobs of the host pass.</summary>
    public JobGate Gate { get; } = new();

    /// <summary>All handlers.</summary>
    public IReadOnlyList<JobHandler> All => _all;

    /// <summary>Adds the handler of a worker.</summary>
    public void Add(JobHandler handler) => _all.Add(handler);

    /// <summary>
    /// Returns the handler for a job that the worker of <paramref name="own"/> has received. Returns null if the queue has handlers for
    /// several types, but none for this one.
    /// </summary>
    public JobHandler? Find(JobHandler own, Delivery job)
    {
        if (job.Type.Length == 0 || job.Type == own.Type)
        {
            return own;
        }

        // Two clients may be of one cluster, so a handler for the right type is taken whatever its client.
        var others = _all.FindAll(handler => handler.Type != own.Type && HaveSameName(handler.Queue, own.Queue));
        return others.Find(handler => handler.Type == job.Type)
            ?? (others.Exists(handler => handler.Queue.Identity == own.Queue.Identity) ? null : own);
    }

    private static bool HaveSameName(QueueCommands one, QueueCommands other) =>
        one.Name == other.Name && IHasDatabase.Of(one.Store) == IHasDatabase.Of(other.Store);
}

/// <summary>The handler that one worker has for one type of jobs.</summary>
/// <param name="Queue">The worker's queue.</param>
/// <param name="Type">The name of the type.</param>
/// <param name="Name">The name of the handler's class.</param>
/// <param name="Options">The options of its registration.</param>
/// <param name="Places">The limit of the jobs that it handles at once, whichever workers have received them.</param>
/// <param name="RunAsync">Deserializes a job and handles it, with the services of the job's scope.</param>
internal sealed record JobHandler(
    QueueCommands Queue,
    string Type,
    string Name,
    WorkerOptions Options,
    SemaphoreSlim Places,
    Func<Delivery, IServiceProvider, CancellationToken, Task> RunAsync
);
