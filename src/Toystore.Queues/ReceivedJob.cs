namespace Toystore.Queues;

/// <summary>
/// A job whose lease is renewed until it is settled: completed, abandoned or dead-lettered. Those calls return false, and change nothing,
/// if the queue has taken the job back. They retry for 30 s, and then throw a <see cref="ToystoreException"/>. Do not call them
/// concurrently.
/// </summary>
public sealed class ReceivedJob<T> : IAsyncDisposable
{
    private readonly QueueReceiver _receiver;
    private readonly JobLease _lease;
    private Task<bool>? _settling;
    private SettleAction _action;

    internal ReceivedJob(QueueReceiver receiver, JobLease lease, T value)
    {
        _receiver = receiver;
        _lease = lease;
        Value = value;
        lease.Holder = new WeakReference(this);
    }

    /// <summary>The id, which is the same in every attempt.</summary>
    public string Id => Delivery.Id;

    /// <summary>The object that was enqueued.</summary>
    public T Value { get; }

    /// <summary>The number of this attempt, from 1.</summary>
    public int Attempt => Delivery.Attempt;

    /// <summary>Cancelled when the job was taken back, or after four fifths of a lease without a renewal.</summary>
    public CancellationToken LeaseLostToken => _lease.LostToken;

    private Delivery Delivery => _lease.Job;

    /// <summary>Removes the job from the queue. Cancelling ends only the wait for the result.</summary>
    public ValueTask<bool> CompleteAsync(CancellationToken cancellationToken = default) =>
        SettleAsync(SettleAction.Complete, "", cancellationToken);

    /// <summary>Fails this attempt. The job is retried after a delay, or dead-lettered if this was its last attempt.</summary>
    public ValueTask<bool> AbandonAsync(string? error = null, CancellationToken cancellationToken = default) =>
        SettleAsync(SettleAction.Abandon, error ?? "The job was abandoned.", cancellationToken);

    /// <summary>Dead-letters the job without further attempts.</summary>
    public ValueTask<bool> DeadLetterAsync(string error, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(error);
        return SettleAsync(SettleAction.DeadLetter, error, cancellationToken);
    }

    /// <summary>Abandons the job unless it has been settled.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            if (_settling is null)
            {
                await AbandonAsync("The job was disposed without being completed.");
            }
        }
        catch (Exception problem) when (problem is ToystoreException or ObjectDisposedException)
        {
            // The lease expires, which has the same effect.
        }
    }

    private ValueTask<bool> SettleAsync(SettleAction action, string error, CancellationToken cancellationToken)
    {
        if (_settling is null or { IsFaulted: true })
        {
            _action = action;
            _settling = _receiver.SettleAsync(_lease, action, error);
        }

        return action == _action
            ? new(_settling.WaitAsync(cancellationToken))
            : throw new InvalidOperationException($"Job {Id} was already settled with {_action}Async.");
    }
}
