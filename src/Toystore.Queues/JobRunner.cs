using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>A job's result on its way to the queue.</summary>
internal readonly record struct Settling(Task Completion)
{
    /// <summary>A result that has arrived.</summary>
    public static Settling None => new(Task.CompletedTask);
}

/// <summary>Takes the leased jobs of one handler through the host's gate and an attempt, to their settlements.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Jobs may outlast their host, and the token source has no timer.")]
[SuppressMessage("Design", "CA1068", Justification = "The token is the worker's, and cancels no construction.")]
internal sealed class JobRunner(
    JobHandler handler,
    JobAttempts attempts,
    QueueReceiver receiver,
    JobGate gate,
    ILogger logger,
    CancellationToken stopping
)
{
    private const int IsolationDoublingsMax = 16;

    private readonly CancellationTokenSource _aborting = new(); // cancels handlers

    private TimeProvider Time => handler.Queue.Time;

    /// <summary>Returns when the job has run, or will not.</summary>
    public async Task<Settling> RunAsync(JobLease lease)
    {
        try
        {
            return await RunInGateAsync(lease);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return Settle(lease, SettleAction.Release);
        }
    }

    /// <summary>Cancels the running jobs, which are then put back.</summary>
    public void Abort() => _aborting.CancelSafely();

    // A suspect holds up the host only for so long. That time doubles with each further attempt, so a job that crashes late is found too.
    private async Task<Settling> RunInGateAsync(JobLease lease)
    {
        var doublings = Math.Clamp(lease.Job.Attempt - Math.Max(2, handler.Options.MaxAttempts), 0, IsolationDoublingsMax);
        var isolation = TimeSpan.FromTicks(Math.Min(handler.Options.Lease.Ticks << doublings, TimeSpan.TicksPerDay));
        var isAlone = lease.Job.IsSuspect && await gate.TryEnterAloneAsync(isolation, Time, stopping);
        if (!lease.Job.IsSuspect)
        {
            await gate.EnterAsync(stopping);
        }

        try
        {
            return isAlone ? await RunAloneAsync(lease, isolation) : await AttemptAsync(lease);
        }
        finally
        {
            gate.Leave();
        }
    }

    private async Task<Settling> RunAloneAsync(JobLease lease, TimeSpan isolation)
    {
        Task running;
        try
        {
            running = RunAndSettleAsync();
            await running.WaitAsync(isolation, Time).EndedAsync();

            // The gate stays closed until the queue knows, or this job would get the blame for the next one's crash.
            if (!running.IsCompleted && !await TryChangeAsync(lease, SettleAction.Share))
            {
                await running;
            }
        }
        finally
        {
            gate.Open();
        }

        await running;
        return Settling.None;

        async Task RunAndSettleAsync()
        {
            var settling = await TryChangeAsync(lease, SettleAction.Isolate)
                ? await AttemptAsync(lease)
                : Settle(lease, SettleAction.Release);
            await settling.Completion;
        }
    }

    private async Task<Settling> AttemptAsync(JobLease lease)
    {
        if (stopping.IsCancellationRequested)
        {
            return Settle(lease, SettleAction.Release);
        }

        var (action, error) = await attempts.MakeAsync(lease, _aborting.Token);
        return Settle(lease, action, error);
    }

    private async Task<bool> TryChangeAsync(JobLease lease, SettleAction action)
    {
        try
        {
            return await receiver.SettleAsync(lease, action);
        }
        catch (Exception) // the job's settlement reports the problem
        {
            return false;
        }
    }

    private Settling Settle(JobLease lease, SettleAction action, string error = "") => new(SettleAsync(lease, action, error));

    private async Task SettleAsync(JobLease lease, SettleAction action, string error)
    {
        try
        {
            if (!await receiver.SettleAsync(lease, action, error))
            {
                logger.LeaseLost(lease.Job.Id, handler.Queue.Name);
            }
        }
        catch (Exception problem)
        {
            logger.CannotSettle(lease.Job.Id, handler.Queue.Name, problem);
        }
    }
}
