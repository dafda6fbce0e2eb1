using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Queues;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers workers for work queues.</summary>
public static class ToystoreWorkerHosting
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>
    /// Registers a hosted worker that passes the jobs of a queue to <typeparamref name="THandler"/>, each in its own scope. The options
    /// start as the <see cref="WorkerOptions"/> named after the queue, and are validated when the host starts.
    /// </summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static IServiceCollection AddToystoreWorker<T, [DynamicallyAccessedMembers(Constructors)] THandler>(
        this IServiceCollection services,
        string queue,
        Action<WorkerOptions>? configure = null
    )
        where THandler : class, IJobHandler<T> => Add<T, THandler>(services, queue, ObjectFormat.TypeOf<T>, configure);

    /// <inheritdoc cref="AddToystoreWorker{T, THandler}(IServiceCollection, string, Action{WorkerOptions}?)"/>
    public static IServiceCollection AddToystoreWorker<T, [DynamicallyAccessedMembers(Constructors)] THandler>(
        this IServiceCollection services,
        string queue,
        JsonTypeInfo<T> type,
        Action<WorkerOptions>? configure = null
    )
        where THandler : class, IJobHandler<T> => Add<T, THandler>(services, queue, _ => type, configure);

    private static IServiceCollection Add<T, [DynamicallyAccessedMembers(Constructors)] THandler>(
        IServiceCollection services,
        string queue,
        Func<IToystore, JsonTypeInfo<T>> typeOf,
        Action<WorkerOptions>? configure
    )
        where THandler : class, IJobHandler<T>
    {
        services.AddOptions().TryAddScoped<THandler>();
        return services.AddSingleton<IHostedService>(provider =>
        {
            var options = provider.GetRequiredService<IOptionsFactory<WorkerOptions>>().Create(queue);
            configure?.Invoke(options);
            var store = options.Store?.Invoke(provider)
                ?? provider.GetService<IToystore>()
                ?? throw new InvalidOperationException($"The worker for {queue} has no store. Call AddToystoreClient or AddToystore.");
            return new QueueWorker<T, THandler>(store.GetWorkQueue(queue, typeOf(store), options), options, provider);
        });
    }
}
