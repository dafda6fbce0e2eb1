using System.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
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
    /// <summary>Adds the outbox's table to a model. The application's own migrations create it.</summary>
    /// <param name="model">The model of a context.</param>
    /// <param name="table">The name of the table.</param>
    public static ModelBuilder AddToystoreOutbox(this ModelBuilder model, string table = "ToystoreOutbox")
    {
        ArgumentNullException.ThrowIfNull(model);
        return model.Entity<OutboxRow>(row =>
        {
            row.ToTable(table);
            row.HasKey(static each => each.Id);
            row.HasIndex(static each => new
            {
                each.Queue,
                each.QueueDatabase,
                each.AddedTicks,
            });
            row.Property(static each => each.Id).HasMaxLength(32);
            row.Property(static each => each.Queue).HasMaxLength(200);
            row.Property(static each => each.JobId).HasMaxLength(256);
        });
    }

    /// <summary>
    /// Adds a job to a context, and returns its id. It is stored by the next <c>SaveChanges</c>, and enqueued once that is committed. This
    /// call does not need the cluster.
    /// </summary>
    /// <exception cref="ArgumentException">The job is null, or an option is out of range.</exception>
    /// <exception cref="InvalidOperationException">The model of the context has no outbox.</exception>
    public static string Enqueue<T>(this DbContext context, WorkQueue<T> queue, T job, EnqueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(queue);
        RequireOutbox(context);
        var prepared = queue.Prepare(job, options);
        var now = queue.Commands.Time.GetUtcNow();
        context.Add(
            new OutboxRow
            {
                Id = QueueCommands.NewId(),
                Queue = queue.Name,
                QueueDatabase = queue.Commands.Identity.Database,
                IsInOtherStore = ServicesOf(context)?.GetService<IToystore>() is { } store && !queue.Commands.IsIn(store),
                JobId = prepared.Id,
                JobType = prepared.Type.Class,
                JobTypeName = prepared.Type.Stable.Length > 0 ? prepared.Type.Stable : null,
                Payload = prepared.Payload.ToArray(),
                AddedTicks = now.UtcTicks,
                DueMilliseconds = prepared.Delay > TimeSpan.Zero ? (now + prepared.Delay).ToUnixTimeMilliseconds() : 0,
                TraceParent = Activity.Current?.Id,
                TraceState = Activity.Current?.TraceStateString,
            }
        );
        OutboxSignal.NoteJobIn(context);
        return prepared.Id;
    }

    /// <summary>Throws unless the model of a context has the outbox.</summary>
    internal static void RequireOutbox(DbContext context)
    {
        if (context.Model.FindEntityType(typeof(OutboxRow)) is null)
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has no outbox. Call modelBuilder.AddToystoreOutbox() in OnModelCreating, and add a migration."
            );
        }
    }

    // A context that was created by hand has no services of the application.
    private static IServiceProvider? ServicesOf(DbContext context) =>
        context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider;
}
