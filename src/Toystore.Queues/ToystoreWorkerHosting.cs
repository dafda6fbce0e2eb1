using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Queues;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Registers work queues, their workers and their recurring jobs.</summary>
public static class ToystoreWorkerHosting
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>
    /// Registers <typeparamref name="THandler"/> for one type of job in a queue. The host has one worker for each queue, which runs each
    /// job in its own scope. The options apply to this type. They start as the <see cref="WorkerOptions"/> named after the queue, and are
    /// validated when the host starts. Also registers the
    /// queue, as <see cref="AddToystoreQueue{T}(IServiceCollection, string, Action{WorkQueueOptions}?)"/> does.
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

    /// <summary>
    /// Registers a <see cref="WorkQueue{T}"/>, both without a key and with its name as the key. Its options start as the
    /// <see cref="WorkerOptions"/> named after the queue.
    /// </summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static IServiceCollection AddToystoreQueue<T>(
        this IServiceCollection services,
        string queue,
        Action<WorkQueueOptions>? configure = null
    ) => Register(services, new Registration<T>(queue, ObjectFormat.TypeOf<T>, configure));

    /// <inheritdoc cref="AddToystoreQueue{T}(IServiceCollection, string, Action{WorkQueueOptions}?)"/>
    public static IServiceCollection AddToystoreQueue<T>(
        this IServiceCollection services,
        string queue,
        JsonTypeInfo<T> type,
        Action<WorkQueueOptions>? configure = null
    ) => Register(services, new Registration<T>(queue, _ => type, configure));

    /// <summary>
    /// Enqueues a job at each occurrence of a cron expression: once, however many instances of the application run. If occurrences were
    /// missed, only the latest is made up for. A new or changed schedule begins with its next occurrence.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="queue">The name of a queue that <c>AddToystoreWorker</c> or <c>AddToystoreQueue</c> registers for this type.</param>
    /// <param name="name">The name of the schedule in its queue, 1 to 200 characters. The ids of its jobs begin with it.</param>
    /// <param name="cron">Minute, hour, day, month and weekday, as in <c>30 2 * * *</c>. A sixth field in front is the second.</param>
    /// <param name="job">Creates the job for an occurrence. Several instances may call it for the same one.</param>
    /// <param name="timeZone">The time zone of the expression; null for UTC.</param>
    /// <exception cref="ArgumentException">
    /// The name or the expression is invalid, the expression is one of AWS or Quartz that would mean something else here, or the queue
    /// already has a schedule of this name.
    /// </exception>
    public static IServiceCollection AddToystoreRecurringJob<T>(
        this IServiceCollection services,
        string queue,
        string name,
        string cron,
        Func<DateTimeOffset, T> job,
        TimeZoneInfo? timeZone = null
    )
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(cron);
        ArgumentNullException.ThrowIfNull(job);
        WorkQueueOptions.RequireRange(name.Length, 1, 200);
        CronSchedule.RefuseOtherDialects(cron);
        var schedule = CronSchedule.Parse(cron, timeZone ?? TimeZoneInfo.Utc);
        var key = (queue, name);
        if (services.Any(service => service.ServiceType == typeof(CronSchedule) && key.Equals(service.ServiceKey)))
        {
            throw new ArgumentException($"The queue {queue} already has a recurring job named {name}. Use another name.", nameof(name));
        }

        return services
            .AddHostedService<Scheduler>()
            .AddKeyedSingleton(key, schedule)
            .AddSingleton(provider =>
            {
                var target = provider.GetKeyedService<WorkQueue<T>>(queue)
                    ?? throw new InvalidOperationException(
                        $"The recurring job {name} has no queue. Call AddToystoreWorker or AddToystoreQueue for {queue} and {typeof(T).Name}."
                    );
                return new Schedule(target.Commands, name, schedule, (due, id) => target.Prepare(job(due), new() { Id = id }));
            });
    }

    private static IServiceCollection Add<T, [DynamicallyAccessedMembers(Constructors)] THandler>(
        IServiceCollection services,
        string queue,
        Func<IToystore, JsonTypeInfo<T>> typeOf,
        Action<WorkerOptions>? configure
    )
        where THandler : class, IJobHandler<T>
    {
        var registration = new Registration<T>(queue, typeOf, configure);
        Register(services, registration).TryAddScoped<THandler>();
        return services
            .AddHostedService<WorkerChecks>()
            .AddHostedService<QueueWorkers>()
            .AddSingleton<JobHandler>(provider =>
            {
                var options = registration.OptionsIn(provider);
                return new JobHandler<T, THandler>(registration.QueueIn(provider, options));
            });
    }

    // A queue may be registered twice, as by a producer and by a worker. Both configure it, and the last one says how it is serialized.
    private static IServiceCollection Register<T>(IServiceCollection services, Registration<T> registration)
    {
        services.AddOptions().AddSingleton(registration);
        services.AddSingleton(provider => new RegisteredQueue(provider.GetRequiredKeyedService<WorkQueue<T>>(registration.Queue).Commands));
        services.TryAddKeyedSingleton(registration.Queue, (provider, _) =>
        {
            var all = provider.GetServices<Registration<T>>().Where(each => each.Queue == registration.Queue).ToList();
            var options = all[0].OptionsIn(provider);
            all[1..].ForEach(each => each.Configure?.Invoke(options));
            return all[^1].QueueIn(provider, options);
        });
        services.TryAddSingleton(static provider =>
        {
            var names = provider.GetServices<Registration<T>>().Select(static each => each.Queue).Distinct().ToList();
            return names is [var only]
                ? provider.GetRequiredKeyedService<WorkQueue<T>>(only)
                : throw new InvalidOperationException(
                    $"Several queues have jobs of {typeof(T).Name}: {string.Join(", ", names)}. Choose one with [FromKeyedServices(name)]."
                );
        });
        return services;
    }

    private sealed record Registration<T>(string Queue, Func<IToystore, JsonTypeInfo<T>> TypeOf, Action<WorkerOptions>? Configure)
    {
        public WorkerOptions OptionsIn(IServiceProvider provider)
        {
            var options = provider.GetRequiredService<IOptionsFactory<WorkerOptions>>().Create(Queue);
            Configure?.Invoke(options);
            return options;
        }

        public WorkQueue<T> QueueIn(IServiceProvider provider, WorkerOptions options)
        {
            var store = options.Store?.Invoke(provider)
                ?? provider.GetService<IToystore>()
                ?? throw new InvalidOperationException($"The queue {Queue} has no store. Call AddToystoreClient or AddToystore.");
            return store.GetWorkQueue(Queue, TypeOf(store), options);
        }
    }
}
