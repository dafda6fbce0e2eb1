namespace Toystore.Queues;

/// <summary>Handles the jobs of a hosted worker. A job may run more than once, so its effects must be safe to repeat.</summary>
public interface IJobHandler<T>
{
    /// <summary>Handles a job. Returning completes it. An exception fails the attempt, and the job is retried or dead-lettered.</summary>
    /// <param name="job">The job.</param>
    /// <param name="cancellationToken">
    /// Cancelled before the lease can end, after <see cref="WorkerOptions.Timeout"/> or <see cref="WorkerOptions.ShutdownTimeout"/>, and
    /// when an operator has cancelled the job.
    /// </param>
    Task HandleAsync(Job<T> job, CancellationToken cancellationToken);
}

/// <summary>A job, as its handler gets it.</summary>
/// <param name="Id">The id, which is the same in every attempt.</param>
/// <param name="Value">The object that was enqueued.</param>
/// <param name="Attempt">The number of this attempt, from 1.</param>
public sealed record Job<T>(string Id, T Value, int Attempt = 1);

/// <summary>Thrown by a handler to dead-letter its job without further attempts. Its error is the message, and then the cause.</summary>
public sealed class DeadLetterException(string message, Exception? innerException = null) : Exception(message, innerException);
