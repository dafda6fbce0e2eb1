using Microsoft.Extensions.DependencyInjection;

namespace Toystore.Queues;

/// <summary>The handler that an application has registered for one type of job in a queue.</summary>
/// <param name="queue">The queue, with the options of the registration.</param>
/// <param name="type">The type of job.</param>
/// <param name="handlerClass">The handler's class.</param>
internal abstract class JobHandler(QueueCommands queue, JobTypeName type, Type handlerClass)
{
    /// <summary>The queue.</summary>
    public QueueCommands Queue => queue;

    /// <summary>The type of job.</summary>
    public JobTypeName Type => type;

    /// <summary>The handler's class.</summary>
    public Type Class => handlerClass;

    /// <summary>The options of the registration.</summary>
    public WorkerOptions Options => (WorkerOptions)queue.Options;

    /// <summary>
    /// Returns the handler as a consumer. One of bytes or JSON takes every job only if it has the only type of its worker, since it
    /// otherwise stands for one kind of job among several.
    /// </summary>
    public abstract Consumer ToConsumer(bool hasOnlyType);

    /// <summary>Deserializes a job and handles it, with the services of the job's scope.</summary>
    /// <exception cref="DeadLetterException">The job cannot be deserialized.</exception>
    public abstract Task RunAsync(Delivery job, IServiceProvider scope, CancellationToken cancellationToken);
}

/// <inheritdoc/>
internal sealed class JobHandler<T, THandler>(WorkQueue<T> queue) : JobHandler(queue.Commands, queue.Format.Name, typeof(THandler))
    where THandler : class, IJobHandler<T>
{
    /// <inheritdoc/>
    public override Consumer ToConsumer(bool hasOnlyType) =>
        queue.Format.ToConsumer(Options, takesAll: typeof(T) == typeof(object) || (hasOnlyType && queue.Format.ReadsAnyType));

    /// <inheritdoc/>
    public override Task RunAsync(Delivery job, IServiceProvider scope, CancellationToken cancellationToken) =>
        queue.Format.TryRead(job.Type, job.Payload, out var value, out var error)
            ? scope.GetRequiredService<THandler>().HandleAsync(new Job<T>(job.Id, value, job.Attempt), cancellationToken)
            : throw new DeadLetterException(error);
}
