using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>The way in which an attempt ends its lease.</summary>
internal readonly record struct AttemptOutcome(SettleAction Action, string Error = "");

/// <summary>Calls one handler for a job, in a scope and a span of its own, and judges what comes of it.</summary>
internal sealed class JobAttempts(JobHandler handler, IServiceProvider services, WorkerMetrics? metrics)
{
    // The time that a handler gets to stop after its timeout, so that two attempts do not overlap.
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = QueueTraces.LoggerOf(services);

    private string Queue => handler.Queue.Name;

    private TimeProvider Time => handler.Queue.Time;

    /// <summary>Makes an attempt. <paramref name="aborting"/> is cancelled when the host can wait no longer.</summary>
    public async Task<AttemptOutcome> MakeAsync(JobLease lease, CancellationToken aborting)
    {
        var job = lease.Job;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(lease.LostToken, aborting);
        if (cancellation.IsCancellationRequested)
        {
            return new(SettleAction.Release);
        }

        using var span = QueueTraces.StartProcess(Queue, job);
        var began = Time.GetTimestamp();
        try
        {
            if (handler.Options.Timeout is { } timeout)
            {
                await HandleAsync(job, timeout, cancellation);
            }
            else
            {
                await HandleAsync(job, returned: null, cancellation.Token);
            }

            metrics?.Handled(Time.GetElapsedTime(began), problem: null);
            return new(SettleAction.Complete);
        }
        catch (Exception problem)
        {
            metrics?.Handled(Time.GetElapsedTime(began), problem);
            span?.Fail(problem).AddException(problem);
            if (aborting.IsCancellationRequested && problem is not DeadLetterException)
            {
                return new(SettleAction.Release);
            }

            _logger.AttemptFailed(job.Attempt, job.Id, Queue, problem);
            return problem switch
            {
                DeadLetterException { InnerException: { } cause } => new(
                    SettleAction.DeadLetter,
                    $"{problem.Message}{Environment.NewLine}Caused by {ErrorText.Of(cause)}"
                ),
                DeadLetterException => new(SettleAction.DeadLetter, problem.Message),
                OperationCanceledException when cancellation.IsCancellationRequested => new(
                    SettleAction.Abandon,
                    "The handler was cancelled because its lease could not be renewed."
                ),
                _ => new(SettleAction.Abandon, ErrorText.Of(problem)),
            };
        }
    }

    // An attempt that has timed out fails even if its handler then returns, since that may have left its work half done.
    private async Task HandleAsync(Delivery job, TimeSpan timeout, CancellationTokenSource cancellation)
    {
        var token = cancellation.Token;
        var returned = new TaskCompletionSource();
        var handling = IQueueSeams.RunAsync(Time, () => HandleAsync(job, returned, token)); // a handler may block its thread
        await handling.WaitAsync(timeout, Time, CancellationToken.None).EndedAsync();
        if (handling.IsCompleted)
        {
            await handling;
            return;
        }

        if (returned.Task.IsCompleted)
        {
            return; // only the disposal of its scope is slow
        }

        cancellation.CancelSafely();
        await handling.WaitAsync(StopTime, Time, CancellationToken.None).EndedAsync();
        if (!handling.IsCompleted)
        {
            _logger.IgnoresTimeout(job.Id, Queue);
        }

        throw new TimeoutException($"The handler did not finish within its Timeout of {timeout}.");
    }

    private async Task HandleAsync(Delivery job, TaskCompletionSource? returned, CancellationToken cancellationToken)
    {
        var hasReturned = false;
        try
        {
            await using var scope = services.CreateAsyncScope();
            await handler.RunAsync(job, scope.ServiceProvider, cancellationToken);
            hasReturned = true;
            returned?.SetResult();
        }
        catch (Exception problem) when (hasReturned)
        {
            _logger.FailedAfterHandler(job.Id, Queue, problem);
        }
    }
}
