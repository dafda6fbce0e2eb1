using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>The handler that an application has registered for one type of job in a queue.</summary>
/// <param name="queue">The queue, with the options of the registration.</param>
/// <param name="type">The type of job.</param>
/// <param name="name">The name of the handler's class.</param>
internal abstract class JobHandler(QueueCommands queue, JobTypeName type, string name)
{
    /// <summary>The queue.</summary>
    public QueueCommands Queue => queue;

    /// <summary>The type of job.</summary>
    public JobTypeName Type => type;

    /// <summary>The name of the handler's class.</summary>
    public string Name => name;

    /// <summary>The options of the registration.</summary>
    public WorkerOptions Options => (WorkerOptions)queue.Options;

    /// <inheritdoc cref="PayloadFit.ShapeOf"/>
    public abstract string Shape { get; }

    /// <summary>Returns the handler as a consumer. It takes jobs of other types if it has the only type of its worker.</summary>
    public abstract Consumer ToConsumer(bool hasOnlyType);

    /// <summary>Returns false for a job of another type that is not meant for this handler.</summary>
    public abstract bool Fits(Delivery job);

    /// <summary>Deserializes a job and handles it, with the services of the job's scope.</summary>
    /// <exception cref="DeadLetterException">The job cannot be deserialized.</exception>
    public abstract Task RunAsync(Delivery job, IServiceProvider scope, CancellationToken cancellationToken);
}

/// <inheritdoc/>
internal sealed class JobHandler<T, THandler>(WorkQueue<T> queue, JsonTypeInfo<T> contract, ILogger logger)
    : JobHandler(queue.Commands, WorkQueue<T>.Type, typeof(THandler).Name)
    where THandler : class, IJobHandler<T>
{
    /// <inheritdoc/>
    public override string Shape => field ??= PayloadFit.ShapeOf(Contract);

    // With the items of tuples.
    private JsonTypeInfo<T> Contract => JsonContracts.For(contract)?.Of<T>() ?? contract;

    /// <inheritdoc/>
    public override Consumer ToConsumer(bool hasOnlyType)
    {
        var takes = WorkQueue<T>.ReadsAnyType ? OtherTypes.All : OtherTypes.Unregistered;
        return new Consumer(Type, Options, hasOnlyType ? takes : OtherTypes.None, Shape);
    }

    /// <inheritdoc/>
    public override bool Fits(Delivery job)
    {
        if (!job.IsOfOtherType || WorkQueue<T>.ReadsAnyType)
        {
            return true;
        }

        try
        {
            // An object with the right members and a bad value is meant for this handler, and becomes a dead letter.
            return PayloadFit.HasMembers(Contract) ? PayloadFit.Fits(job.Payload, Contract) : queue.TryRead(job.Payload, out _, out _);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            return false; // the payload is no JSON object
        }
    }

    /// <inheritdoc/>
    public override Task RunAsync(Delivery job, IServiceProvider scope, CancellationToken cancellationToken)
    {
        queue.WarnOfOtherType(job, logger);
        return queue.TryRead(job.Payload, out var value, out var error)
            ? scope.GetRequiredService<THandler>().HandleAsync(new Job<T>(job.Id, value, job.Attempt), cancellationToken)
            : throw new DeadLetterException(error);
    }
}
