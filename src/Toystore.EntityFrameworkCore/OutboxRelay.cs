using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;

namespace Toystore.EntityFrameworkCore;

/// <summary>
/// Moves the rows of an outbox into their queues. Relays need no lock: the script that enqueues a row stores a receipt for it, which lasts
/// 30 days. A relay then deletes the row, and shortens the receipt to ten minutes. That outlasts every batch that may still have the row,
/// because a batch is refused a minute after the time that its relay noted before it read the rows.
/// </summary>
/// <remarks>All rows are read each time, since ids and times commit out of order.</remarks>
internal sealed class OutboxRelay<TContext> : QueueService
    where TContext : DbContext
{
    private const int BatchRows = 100;
    private const int BatchBytes = 1 << 20;
    private const int BatchesPerScan = 100; // finding the queues that have rows reads the whole table

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BatchLasts = TimeSpan.FromMinutes(1);

    private readonly IServiceProvider _services;
    private readonly OutboxSignal _signal;
    private readonly List<QueueCommands> _registered;
    private readonly IToystore? _store;
    private readonly TimeProvider _time;
    private readonly Gauge<double>? _age;
    private readonly HashSet<string> _failing = []; // the queues whose problem has been logged, and "" for the table

    /// <summary>Creates the relay.</summary>
    /// <exception cref="InvalidOperationException">The application has no store.</exception>
    public OutboxRelay(IServiceProvider services)
        : base(services)
    {
        _services = services;
        _signal = services.GetRequiredKeyedService<OutboxSignal>(typeof(TContext));
        _registered = [.. services.GetServices<RegisteredQueue>().Select(static queue => queue.Commands)];
        _store = services.GetService<IToystore>();
        _time = IHasClock.Of(_store ?? _registered.FirstOrDefault()?.Store ?? throw NoStore());
        _age = services
            .GetService<IMeterFactory>()
            ?.Create(QueueTraces.Name)
            .CreateGauge<double>("toystore.outbox.age", "s", "The age of the oldest job that is committed, but not enqueued.");
    }

    /// <inheritdoc/>
    protected override void Inspect()
    {
        using var scope = _services.CreateScope();
        ToystoreOutbox.RequireOutbox(scope.ServiceProvider.GetRequiredService<TContext>());
    }

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stopping)
    {
        await Start.WaitAsync(static logger => logger.RelayWaitsForStart(typeof(TContext).Name), _time, stopping);
        Untraced.Begin();
        while (true)
        {
            if (!await TryAsync("", () => RelayAsync(stopping), stopping))
            {
                await _signal.WaitAsync(PollInterval, _time, stopping);
            }
        }
    }

    private static InvalidOperationException NoStore() =>
        new($"The outbox of {typeof(TContext).Name} has no store. Call AddToystoreClient or AddToystore.");

    // Large rows go one by one, so that one which is too large fails alone.
    private static IEnumerable<List<OutboxRow>> BatchesOf(List<OutboxRow> rows) =>
        rows.Sum(static row => (long)row.Payload.Length) <= BatchBytes ? [rows] : rows.Select(static row => (List<OutboxRow>)[row]);

    private static OutboxJob JobOf(OutboxRow row) =>
        new(
            row.Id,
            row.JobId,
            row.Payload,
            new(row.JobType, row.JobTypeName ?? ""),
            row.DueMilliseconds,
            row.TraceParent ?? "",
            row.TraceState ?? ""
        );

    // Returns true if the queue may have more rows.
    private static async Task<bool> RelayQueueAsync(IQueryable<OutboxRow> rows, QueueCommands queue, CancellationToken stopping)
    {
        var deadline = await queue.ReadTimeAsync(stopping) + BatchLasts;
        var found = await rows.OrderBy(static row => row.AddedTicks).Take(BatchRows).ToListAsync(stopping);
        List<Exception> refusals = [];
        foreach (var batch in found.Count == 0 ? [] : BatchesOf(found))
        {
            try
            {
                await MoveAsync(rows, queue, batch, deadline, stopping);
            }
            catch (ToystoreException refusal) when (refusal.Reason == ToystoreError.TooLarge)
            {
                refusals.Add(refusal); // it must not hold up the rows behind it
            }
        }

        return refusals is [var first, ..] ? throw first : found.Count == BatchRows;
    }

    private static async Task MoveAsync(
        IQueryable<OutboxRow> rows,
        QueueCommands queue,
        List<OutboxRow> batch,
        DateTimeOffset deadline,
        CancellationToken stopping
    )
    {
        if (await queue.EnqueueFromOutboxAsync(batch.ConvertAll(JobOf), deadline, stopping) is not { } enqueued)
        {
            return; // this relay has been paused, and reads the rows again
        }

        var ids = batch[..enqueued].ConvertAll(static row => row.Id);
        if (ids.Count > 0)
        {
            await rows.Where(row => ids.Contains(row.Id)).ExecuteDeleteAsync(stopping);
            await queue.ShortenOutboxReceiptsAsync(ids, stopping);
        }

        if (enqueued < batch.Count)
        {
            throw QueueCommands.Full();
        }
    }

    // Relays batches of each queue in turn. Returns true if one of them may have more rows.
    private async Task<bool> RelayAsync(CancellationToken stopping)
    {
        await using var scope = _services.CreateAsyncScope();
        var rows = scope.ServiceProvider.GetRequiredService<TContext>().Set<OutboxRow>().AsNoTracking().IgnoreQueryFilters();
        var backlogs = await rows.GroupBy(static row => new
            {
                row.Queue,
                row.QueueDatabase,
                row.IsInOtherStore,
            })
            .Select(static group => new Backlog(
                group.Key.Queue,
                group.Key.QueueDatabase,
                group.Key.IsInOtherStore,
                group.Min(row => row.AddedTicks)
            ))
            .ToListAsync(stopping);
        var now = _time.GetUtcNow().UtcTicks;
        var age = TimeSpan.FromTicks(backlogs.Select(backlog => now - backlog.Oldest).Append(0).Max());
        _age?.Record(age.TotalSeconds, new KeyValuePair<string, object?>("context", typeof(TContext).Name));
        _failing.RemoveWhere(queue => queue.Length > 0 && !backlogs.Exists(backlog => backlog.Queue == queue));
        for (var round = 0; round < BatchesPerScan && backlogs.Count > 0; round++)
        {
            foreach (var backlog in backlogs.ToList())
            {
                if (!await TryAsync(backlog.Queue, () => RelayQueueAsync(backlog.RowsIn(rows), QueueOf(backlog), stopping), stopping))
                {
                    backlogs.Remove(backlog);
                }
            }
        }

        return backlogs.Count > 0;
    }

    // A queue of the application's store that this version does not register has the default options.
    private QueueCommands QueueOf(Backlog backlog)
    {
        var named = _registered.FindAll(queue => queue.Name == backlog.Queue && queue.Identity.Database == backlog.Database);
        if ((named.Find(queue => queue.IsIn(_store) != backlog.IsInOtherStore) ?? named.FirstOrDefault()) is { } registered)
        {
            return registered;
        }

        return backlog.IsInOtherStore || _store is null
            ? throw new InvalidOperationException($"The queue {backlog.Queue} is in another store. Register it, with WorkerOptions.Store.")
            : new QueueCommands(_store.InDatabase(backlog.Database), new QueueKeys(backlog.Queue), new WorkQueueOptions());
    }

    // Returns false after a problem, which is logged once until the work has succeeded again.
    private async Task<bool> TryAsync(string queue, Func<Task<bool>> work, CancellationToken stopping)
    {
        try
        {
            var result = await work();
            _failing.Remove(queue);
            return result;
        }
        catch (Exception problem) when (!stopping.IsCancellationRequested)
        {
            if (_failing.Add(queue))
            {
                Logger.CannotRelay(typeof(TContext).Name, queue.Length == 0 ? "their queues" : $"the queue {queue}", problem);
            }

            return false;
        }
    }

    private sealed record Backlog(string Queue, int Database, bool IsInOtherStore, long Oldest)
    {
        public IQueryable<OutboxRow> RowsIn(IQueryable<OutboxRow> rows) =>
            rows.Where(row => row.Queue == Queue && row.QueueDatabase == Database && row.IsInOtherStore == IsInOtherStore);
    }
}
