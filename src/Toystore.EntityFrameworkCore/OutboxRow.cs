namespace Toystore.EntityFrameworkCore;

/// <summary>A job that is committed in the application's database, and that a relay has yet to enqueue.</summary>
/// <remarks>Times are numbers, since some providers cannot sort a <see cref="DateTimeOffset"/>.</remarks>
internal sealed class OutboxRow
{
    /// <summary>The random id of the row, which names its receipt in the cluster.</summary>
    public required string Id { get; init; }

    /// <summary>The name of the queue.</summary>
    public required string Queue { get; init; }

    /// <summary>The cluster's database that has the queue.</summary>
    public required int QueueDatabase { get; init; }

    /// <summary>True if the queue is not in the application's store, so that only a relay which has it registered can find it.</summary>
    public required bool IsInOtherStore { get; init; }

    /// <summary>The id of the job.</summary>
    public required string JobId { get; init; }

    /// <summary>The full name of the job's class.</summary>
    public required string JobType { get; init; }

    /// <summary>The stable name of the job's type; null if it has none.</summary>
    public string? JobTypeName { get; init; }

    /// <summary>The serialized job.</summary>
    public required byte[] Payload { get; init; }

    /// <summary>The time at which the job was added, in ticks of UTC.</summary>
    public required long AddedTicks { get; init; }

    /// <summary>The time at which the job is due, in Unix milliseconds; 0 if it has no delay.</summary>
    public required long DueMilliseconds { get; init; }

    /// <summary>The W3C id of the span that added the job; null outside a trace.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The state of that trace; null if it has none.</summary>
    public string? TraceState { get; init; }
}
