namespace Toystore.Queues;

/// <summary>The number of jobs in each state, at one moment.</summary>
/// <param name="Ready">Jobs that are due, and wait for a worker.</param>
/// <param name="Delayed">Jobs that are not due yet, including retries.</param>
/// <param name="Leased">Jobs that workers hold. An expired lease counts until a receiver takes it back.</param>
/// <param name="Dead">Dead letters.</param>
public sealed record WorkQueueCounts(long Ready, long Delayed, long Leased, long Dead);
