using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.Queues;

namespace Toystore.EntityFrameworkCore;

/// <summary>The parts of an application that the relays of all its databases use: its queues, its log and its meter.</summary>
internal sealed class RelayServices(IServiceProvider services)
{
    private readonly List<QueueCommands> _registered = [.. services.GetServices<RegisteredQueue>().Select(static each => each.Commands)];
    private readonly Gauge<double>? _age = services
        .GetService<IMeterFactory>()
        ?.Create(QueueTraces.Name)
        .CreateGauge<double>("toystore.outbox.age", "s", "The age of the oldest job that is committed, but not enqueued.");

    /// <summary>The application's store; null if it only has queues in other stores.</summary>
    public IToystore? Store { get; } = services.GetService<IToystore>();

    /// <summary>The application's store and those of its queues.</summary>
    public IEnumerable<IToystore> Stores => _registered.Select(static queue => queue.Store).Prepend(Store).OfType<IToystore>();

    /// <summary>The logger of work queues.</summary>
    public ILogger Logger { get; } = QueueTraces.LoggerOf(services);

    /// <summary>The clock of polls and pauses. It is not the store's, which an application's test may have stopped.</summary>
    public TimeProvider Pace { get; init; } = TimeProvider.System;

    /// <summary>Returns the queue that rows name. One of the application's store that is not registered has the default options.</summary>
    /// <exception cref="InvalidOperationException">The queue is in a store that the application has not registered for it.</exception>
    public QueueCommands Find(OutboxQueue queue)
    {
        var named = _registered.FindAll(each => each.Name == queue.Name && each.Identity.Database == queue.Database);
        if ((named.Find(each => each.IsIn(Store) != queue.IsInOtherStore) ?? named.FirstOrDefault()) is { } registered)
        {
            return registered;
        }

        return queue.IsInOtherStore || Store is null
            ? throw new InvalidOperationException($"The queue {queue.Name} is in another store. Register it, with WorkerOptions.Store.")
            : new QueueCommands(Store.InDatabase(queue.Database), new QueueKeys(queue.Name), new WorkQueueOptions());
    }

    /// <summary>Records the age of a database's oldest row; <see cref="long.MaxValue"/> stands for none.</summary>
    public void RecordAge(OutboxDatabase database, long oldestTicks)
    {
        var ticks = Math.Max(0, IHasClock.Of(Stores.First()).GetUtcNow().UtcTicks - oldestTicks);
        _age?.Record(TimeSpan.FromTicks(ticks).TotalSeconds, new KeyValuePair<string, object?>("context", database.Title));
    }
}
