using System.Text;

namespace Toystore.Queues;

/// <summary>Everything that a receiver asks of its queue in one round trip (<see cref="QueueScripts.Sync"/>).</summary>
/// <param name="Receiver">The random id of the receiver.</param>
/// <param name="Sequence">The number of this request, from 1.</param>
/// <param name="Answered">The number of the last request whose reply arrived.</param>
/// <param name="Consumers">The receiver's consumers, as <see cref="Consumer.ToJson">JSON</see>.</param>
/// <param name="Wanted">For each consumer, the number of jobs to lease at most.</param>
/// <param name="Settlements">The leases to end.</param>
/// <param name="Renewals">The leases to extend.</param>
internal sealed record SyncRequest(
    string Receiver,
    long Sequence,
    long Answered,
    ReadOnlyMemory<byte> Consumers,
    IReadOnlyList<int> Wanted,
    IReadOnlyList<Settlement> Settlements,
    IReadOnlyList<Delivery> Renewals
)
{
    /// <summary>True if the jobs run beside others, and the receiver runs a suspect alone (<see cref="JobGate"/>).</summary>
    public bool Isolates { get; init; }

    /// <summary>The token of the leases that this request takes.</summary>
    public string Token => FormattableString.Invariant($"{Receiver}:{Sequence}");
}

/// <summary>The reply to a <see cref="SyncRequest"/>.</summary>
/// <param name="Settled">For each settlement, true if the receiver still held the job.</param>
/// <param name="Renewed">For each renewal, true if the receiver still holds the job.</param>
/// <param name="Received">The jobs that were leased.</param>
/// <param name="DeadLettered">The jobs that this request dead-lettered, whoever held them.</param>
/// <param name="Wait">The time until the queue should be checked again; zero if more jobs are due.</param>
/// <param name="Counts">The size of the queue afterwards.</param>
/// <param name="Parkings">The number of parkings in <see cref="QueueKeys.Control"/>.</param>
internal sealed record SyncReply(
    IReadOnlyList<bool> Settled,
    IReadOnlyList<bool> Renewed,
    IReadOnlyList<Delivery> Received,
    IReadOnlyList<(string Id, string Error)> DeadLettered,
    TimeSpan Wait,
    WorkQueueCounts Counts,
    long Parkings
);

/// <summary>A leased job, before it is deserialized. <c>Waited</c> is the time for which it had been due.</summary>
internal sealed record Delivery(
    string Id,
    string Token,
    ReadOnlyMemory<byte> Payload,
    int Attempt,
    TimeSpan Waited,
    string TraceParent,
    string TraceState
)
{
    /// <summary>The names of the type that was enqueued; empty if the producer has recorded none.</summary>
    public JobTypeName Type { get; init; } = new("");

    /// <summary>True if a worker has died while running this job, and another such death would dead-letter it.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>The position of the job's consumer in the request, from 0.</summary>
    public int Consumer { get; init; }
}

/// <summary>The end of a lease.</summary>
internal sealed record Settlement(Delivery Job, SettleAction Action, string Error = "")
{
    /// <summary>True to store a long error in detail too. The store may refuse that, as when its disks are full.</summary>
    public bool KeepsDetail { get; init; } = Encoding.UTF8.GetByteCount(Error) > ErrorText.BriefBytesMax;
}

/// <summary>The ways to end or change a lease. The script uses the same names.</summary>
internal enum SettleAction
{
    /// <summary>Removes the job, and remembers its id.</summary>
    Complete,

    /// <summary>Retries the job after a delay, or dead-letters it after its last attempt.</summary>
    Abandon,

    /// <summary>Dead-letters the job.</summary>
    DeadLetter,

    /// <summary>Puts the job back in its place, without counting the attempt.</summary>
    Release,

    /// <summary>Keeps the lease, and records that the job now runs alone, so that it is to blame if its worker dies.</summary>
    Isolate,

    /// <summary>Keeps the lease, and records that other jobs run beside this one again.</summary>
    Share,
}
