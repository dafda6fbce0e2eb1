using System.Diagnostics.CodeAnalysis;

namespace Toystore.Queues;

/// <summary>
/// A queue that keeps each job until it is completed, and leases it to one worker at a time. Delivery is at least once. Calls need a
/// majority of the queue's owners, and throw a <see cref="ToystoreException"/> if they fail. Safe to call from any thread; receivers that
/// share an instance share their requests.
/// </summary>
[SuppressMessage("Naming", "CA1711", Justification = "It is a queue, but its members are asynchronous.")]
public sealed class WorkQueue<T>
{
    private readonly QueueCommands _commands;
    private readonly ObjectFormat<T> _format;

    internal WorkQueue(QueueCommands commands, ObjectFormat<T> format)
    {
        _commands = commands;
        _format = format;
        Receiver = new QueueReceiver(commands);
    }

    /// <summary>The name of the queue.</summary>
    public string Name => _commands.Name;

    internal QueueReceiver Receiver { get; }

    internal TimeProvider Time => _commands.Time;

    /// <summary>Adds a job, and returns its id. If the reply is lost, the call is repeated with the same id for up to 30 s.</summary>
    /// <exception cref="ArgumentException">The job is null, or an option is out of range.</exception>
    public async ValueTask<string> EnqueueAsync(T job, EnqueueOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (id, payload, delay) = Prepare(job, options);
        using var span = QueueTraces.StartSend(Name, id);
        try
        {
            var isNew = await _commands.EnqueueAsync(id, payload, delay, cancellationToken);
            span?.SetTag("toystore.queue.deduplicated", !isNew);
            return id;
        }
        catch (ToystoreException failure)
        {
            span?.Fail(failure);
            throw;
        }
    }

    /// <summary>Waits for the next job, and leases it. Jobs that cannot be deserialized are dead-lettered and skipped.</summary>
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
        while (await Receiver.ReceiveAsync(limit - Time.GetElapsedTime(began), cancellationToken) is { } lease)
        {
            if (TryRead(lease.Job.Payload, out var value, out var error))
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
            .Select(letter => TryRead(letter.Payload, out var value, out _) ? letter with { IsReadable = true, Value = value } : letter);

    /// <summary>Enqueues a dead letter again, starting at attempt 1. Returns false if there is none with this id.</summary>
    public ValueTask<bool> RetryDeadLetterAsync(string id, CancellationToken cancellationToken = default) =>
        _commands.TakeDeadLetterAsync(QueueScripts.RetryDeadLetter, id, cancellationToken);

    /// <summary>Deletes a dead letter, and frees its id. Returns false if there is none with this id.</summary>
    public ValueTask<bool> DeleteDeadLetterAsync(string id, CancellationToken cancellationToken = default) =>
        _commands.TakeDeadLetterAsync(QueueScripts.DeleteDeadLetter, id, cancellationToken);

    internal ToystoreTransaction EnqueueIn(ToystoreTransaction transaction, T job, EnqueueOptions? options)
    {
        var (id, payload, delay) = Prepare(job, options);
        return _commands.EnqueueIn(transaction, id, payload, delay);
    }

    private (string Id, ReadOnlyMemory<byte> Payload, TimeSpan Delay) Prepare(T job, EnqueueOptions? options)
    {
        ArgumentNullException.ThrowIfNull(job);
        options?.Validate();
        return (options?.Id ?? QueueCommands.NewId(), _format.ToBytes(job), options?.Delay ?? TimeSpan.Zero);
    }

    private bool TryRead(ReadOnlyMemory<byte> payload, [NotNullWhen(true)] out T? value, out string error)
    {
        try
        {
            value = _format.FromBytes(Name, payload);
            error = value is null ? "The payload is null." : "";
            return value is not null;
        }
        catch (Exception problem) // converters and constructors may throw anything
        {
            value = default;
            error = $"The payload cannot be read as {typeof(T).Name}: {(problem.InnerException ?? problem).Message}";
            return false;
        }
    }
}
