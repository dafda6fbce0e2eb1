using System.Diagnostics.CodeAnalysis;

namespace Toystore.Queues;

/// <summary>
/// A queue that keeps each job until it is completed, and leases it to one worker at a time. Delivery is at least once. Calls need a
/// majority of the voters, and throw a <see cref="ToystoreException"/> if they fail. Safe to call from any thread; receivers that
/// share an instance share their requests.
/// </summary>
[SuppressMessage("Naming", "CA1711", Justification = "It is a queue, but its members are asynchronous.")]
public sealed class WorkQueue<T>
{
    private readonly QueueCommands _commands;
    private readonly Lazy<QueueReceiver> _receiver; // a producer need not look for subtypes

    internal WorkQueue(QueueCommands commands, JobFormat<T> format)
    {
        _commands = commands;
        Format = format;
        _receiver = new(() => new QueueReceiver(commands, [format.ToConsumer(commands.Options, takesAll: format.ReadsAnyType)]));
    }

    /// <summary>The name of the queue.</summary>
    public string Name => _commands.Name;

    internal JobFormat<T> Format { get; }

    internal QueueReceiver Receiver => _receiver.Value;

    internal QueueCommands Commands => _commands;

    private TimeProvider Time => _commands.Time;

    /// <summary>Adds a job, and returns its id. If the reply is lost, the call is repeated with the same id for up to 30 s.</summary>
    /// <exception cref="ArgumentException">The job is null, or an option is out of range.</exception>
    public async ValueTask<string> EnqueueAsync(T job, EnqueueOptions? options = null, CancellationToken cancellationToken = default)
    {
        var prepared = Prepare(job, options);
        await SendAsync(prepared, keepsReceipt: false, cancellationToken);
        return prepared.Id;
    }

    /// <summary>Adds a job like <see cref="EnqueueAsync"/>. Returns false, and adds nothing, if the queue already knows its id.</summary>
    /// <exception cref="ArgumentException">The job is null, or an option is out of range.</exception>
    public async ValueTask<bool> TryEnqueueAsync(T job, EnqueueOptions options, CancellationToken cancellationToken = default) =>
        await SendAsync(Prepare(job, options), keepsReceipt: true, cancellationToken);

    /// <summary>
    /// Deletes a job that is ready or delayed, and frees its id. Returns false if there is none with this id, or a worker has it.
    /// </summary>
    public ValueTask<bool> CancelAsync(string id, CancellationToken cancellationToken = default) =>
        _commands.TakeAsync(QueueScripts.Cancel, id, cancellationToken);

    /// <summary>
    /// Looks a job up by its id, whatever its type. Returns null if there is none: it was never enqueued, was cancelled or deleted, or was
    /// completed before the <see cref="WorkQueueOptions.DeduplicationWindow"/>.
    /// </summary>
    public ValueTask<JobStatus?> FindAsync(string id, CancellationToken cancellationToken = default) =>
        _commands.FindAsync(id, cancellationToken);

    /// <summary>
    /// Waits for the next job of this type, or of one that derives from it, and leases it. Jobs of other types wait, unless this one is
    /// <c>object</c>, bytes or JSON. Jobs that cannot be deserialized are dead-lettered and skipped.
    /// </summary>
    /// <exception cref="ToystoreException">The queue has been unavailable for 30 s, or the user lacks a right.</exception>
    public async ValueTask<ReceivedJob<T>> ReceiveAsync(CancellationToken cancellationToken = default) =>
        (await TryReceiveAsync(Timeout.InfiniteTimeSpan, cancellationToken))!;

    /// <summary>Leases the next job like <see cref="ReceiveAsync"/>. Returns null if none is due within <paramref name="wait"/>.</summary>
    /// <exception cref="ToystoreException">As for <see cref="ReceiveAsync"/>, or the queue is unavailable when the wait ends.</exception>
    public async ValueTask<ReceivedJob<T>?> TryReceiveAsync(TimeSpan wait = default, CancellationToken cancellationToken = default)
    {
        var limit = wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, nameof(wait));
        var began = Time.GetTimestamp();
        while (await Receiver.ReceiveAsync(consumer: 0, limit - Time.GetElapsedTime(began), cancellationToken) is { } lease)
        {
            if (Format.TryRead(lease.Job.Type, lease.Job.Payload, out var value, out var error))
            {
                return new ReceivedJob<T>(Receiver, lease, value);
            }

            await Receiver.SettleAsync(lease, SettleAction.DeadLetter, error).WaitAsync(cancellationToken);
        }

        return null;
    }

    /// <summary>Returns the number of jobs in each state.</summary>
    public ValueTask<WorkQueueCounts> GetCountsAsync(CancellationToken cancellationToken = default) =>
        _commands.CountAsync(cancellationToken);

    /// <summary>Returns the dead letters, oldest first, page by page. They can be retried or deleted during the enumeration.</summary>
    public IAsyncEnumerable<DeadLetter<T>> DeadLettersAsync(CancellationToken cancellationToken = default) =>
        _commands
            .DeadLettersAsync<T>(cancellationToken)
            .Select(letter =>
                Format.TryRead(new(letter.Type, letter.StableType), letter.Payload, out var value, out _)
                    ? letter with
                    {
                        IsReadable = true,
                        Value = value,
                    }
                    : letter
            );

    /// <summary>Enqueues a dead letter again, starting at attempt 1. Returns false if there is none with this id.</summary>
    public ValueTask<bool> RetryDeadLetterAsync(string id, CancellationToken cancellationToken = default) =>
        _commands.TakeAsync(QueueScripts.RetryDeadLetter, id, cancellationToken);

    /// <summary>Deletes a dead letter, and frees its id. Returns false if there is none with this id.</summary>
    public ValueTask<bool> DeleteDeadLetterAsync(string id, CancellationToken cancellationToken = default) =>
        _commands.TakeAsync(QueueScripts.DeleteDeadLetter, id, cancellationToken);

    internal ToystoreTransaction EnqueueIn(ToystoreTransaction transaction, T job, EnqueueOptions? options) =>
        _commands.EnqueueIn(transaction, Prepare(job, options));

    /// <summary>Serializes a job.</summary>
    internal NewJob Prepare(T job, EnqueueOptions? options)
    {
        ArgumentNullException.ThrowIfNull(job);
        var now = Time.GetUtcNow();
        options?.Validate(now);
        var (payload, type) = Format.Write(job);
        var delay = options?.DueAt is { } due && due > now ? due - now : options?.Delay ?? TimeSpan.Zero;
        return new NewJob(options?.Id ?? QueueCommands.NewId(), payload, type, delay) { DueAt = options?.DueAt };
    }

    private async Task<bool> SendAsync(NewJob job, bool keepsReceipt, CancellationToken cancellationToken)
    {
        using var span = QueueTraces.StartSend(Name, job.Id);
        try
        {
            var isNew = await _commands.EnqueueAsync(job, keepsReceipt, cancellationToken);
            span?.SetTag("toystore.queue.deduplicated", !isNew);
            return isNew;
        }
        catch (ToystoreException failure)
        {
            span?.Fail(failure);
            throw;
        }
    }
}
