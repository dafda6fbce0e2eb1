using System.Diagnostics;
using Toystore;
using Toystore.EntityFrameworkCore;
using Toystore.Queues;

#pragma warning disable IDE0130 // applications find these methods without another using directive
namespace Microsoft.EntityFrameworkCore;

#pragma warning restore IDE0130

/// <summary>
/// Commits jobs together with an application's rows. A relay then enqueues them: see <c>AddToystoreOutbox</c> for services.
/// </summary>
public static class ToystoreOutbox
{
    private const int TraceHeaderLengthMax = 512;

    /// <summary>Adds the outbox's table to a model. The application's own migrations create it.</summary>
    /// <param name="model">The model of a context.</param>
    /// <param name="table">The name of the table.</param>
    public static ModelBuilder AddToystoreOutbox(this ModelBuilder model, string table = "ToystoreOutbox")
    {
        ArgumentNullException.ThrowIfNull(model);
        return model.Entity<OutboxRow>(row => OutboxTable.Map(row, table));
    }

    /// <summary>Says that another application runs the relay of this context's database, so that it may commit jobs without one.</summary>
    public static TBuilder UseExternalToystoreRelay<TBuilder>(this TBuilder options)
        where TBuilder : DbContextOptionsBuilder
    {
        ArgumentNullException.ThrowIfNull(options);
        options.AddInterceptors(OutboxInterceptor.WithExternalRelay);
        return options;
    }

    /// <summary>
    /// Adds a job to a context, and returns its id. It is stored by the next <c>SaveChanges</c>, and enqueued once that is committed. This
    /// call does not need the cluster. If an execution strategy repeats it, the job replaces that of the failed attempt.
    /// </summary>
    /// <exception cref="ArgumentException">The job is null, or an option is out of range.</exception>
    /// <exception cref="InvalidOperationException">The model of the context has no outbox, or no relay would enqueue the job.</exception>
    public static string Enqueue<T>(this DbContext context, WorkQueue<T> queue, T job, EnqueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(queue);
        var jobs = ContextJobs.Of(context);
        var prepared = queue.Prepare(job, options);
        var target = jobs.Relay.NameOf(queue.Commands);
        jobs.Relay.Require(queue.Commands);
        var now = queue.Commands.Time.GetUtcNow();
        var due = prepared.Delay > TimeSpan.Zero ? prepared.DueAt ?? now + prepared.Delay : prepared.DueAt;
        var row = new OutboxRow
        {
            Id = QueueCommands.NewId(),
            Lane = target.Lane,
            Queue = target.Name,
            QueueDatabase = target.Database,
            IsInOtherStore = target.IsInOtherStore,
            JobId = prepared.Id,
            JobType = prepared.Type.Class,
            JobTypeName = prepared.Type.Stable,
            Payload = prepared.Payload.ToArray(),
            AddedTicks = StoreOutboxes.Of(queue.Commands.Store).NextTicks(now),
            DueMilliseconds = due is { } time ? Math.Max(0, QueueCommands.Milliseconds(time - DateTimeOffset.UnixEpoch)) : 0,
            TraceParent = Storable(Activity.Current?.Id),
            TraceState = Storable(Activity.Current?.TraceStateString),
        };
        jobs.Add(row, hasRandomId: options?.Id is null);
        return row.JobId;
    }

    /// <summary>
    /// Withdraws a job, so that it never runs. Returns false if there is none with this id, or a worker has it. Before the job's commit,
    /// this call does not need the cluster. Afterwards it does, and a rollback does not undo it.
    /// </summary>
    /// <param name="context">The context that has added the job or, after its commit, any context of that database.</param>
    /// <param name="queue">The queue of the job.</param>
    /// <param name="id">The id that <see cref="Enqueue"/> has returned.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ToystoreException">The job is committed, and the cluster is unavailable.</exception>
    public static async Task<bool> WithdrawAsync<T>(
        this DbContext context,
        WorkQueue<T> queue,
        string id,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(queue);
        ArgumentException.ThrowIfNullOrEmpty(id);
        var jobs = ContextJobs.Of(context);
        var target = jobs.Relay.NameOf(queue.Commands);
        if (await jobs.WithdrawUncommittedAsync(target.Lane, id, cancellationToken))
        {
            return true;
        }

        // A relay may have read the rows, so only their receipts can stop it. The job is in the queue by then, or will never be.
        var table = new OutboxTable(context);
        var rows = await table.FindForApplicationAsync(target, id, cancellationToken);
        var isWithdrawn = rows.Count > 0 && await queue.Commands.WithdrawOutboxRowsAsync(rows, cancellationToken);
        if (isWithdrawn && !jobs.IsInTransaction)
        {
            // A transaction leaves this to a relay, which would otherwise wait for its locks, or deadlock with it.
            await table.DeleteAsync(rows, cancellationToken);
        }

        return await queue.CancelAsync(id, cancellationToken) || isWithdrawn;
    }

    // Callers supply the headers of a trace, which must not make the database or the cluster refuse a job.
    private static string Storable(string? header) =>
        header is { Length: <= TraceHeaderLengthMax } && !header.AsSpan().ContainsAnyExceptInRange(' ', '~') ? header : "";
}
