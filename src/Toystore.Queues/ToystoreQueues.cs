using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Toystore.Queues;

#pragma warning disable IDE0130 // beside the other extension methods of IToystore
namespace Toystore;

#pragma warning restore IDE0130

/// <summary>Extension methods for work queues.</summary>
public static class ToystoreQueues
{
    /// <summary>The name of the activity source and the meter of work queues.</summary>
    public const string TelemetryName = QueueTraces.Name;

    /// <summary>Returns a work queue. This sends no request, and a queue does not have to be created.</summary>
    /// <exception cref="ArgumentException">The name is empty, too long or has braces, or an option is out of range.</exception>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static WorkQueue<T> GetWorkQueue<T>(this IToystore store, string name, WorkQueueOptions? options = null) =>
        GetWorkQueue(store, name, ObjectFormat.TypeOf<T>(store), options);

    /// <inheritdoc cref="GetWorkQueue{T}(IToystore, string, WorkQueueOptions?)"/>
    public static WorkQueue<T> GetWorkQueue<T>(this IToystore store, string name, JsonTypeInfo<T> type, WorkQueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(type);
        return new(new QueueCommands(store, new QueueKeys(name), (options ?? new()).ValidatedCopy()), new JobFormat<T>(store, type));
    }

    /// <summary>Adds a job to a work queue if the transaction commits. The reply is 1, or 0 if the queue already knows the id.</summary>
    /// <exception cref="ArgumentException">The job is null, an option is out of range, or the queue is in another database.</exception>
    public static ToystoreTransaction Enqueue<T>(
        this ToystoreTransaction transaction,
        WorkQueue<T> queue,
        T job,
        EnqueueOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(queue);
        return queue.EnqueueIn(transaction, job, options);
    }
}
