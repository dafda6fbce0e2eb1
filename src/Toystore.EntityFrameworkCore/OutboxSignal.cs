using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Toystore.EntityFrameworkCore;

/// <summary>
/// Wakes a relay when a context has committed jobs. Inside a transaction, <c>SaveChanges</c> is too early: the relay would find nothing.
/// Safe to use from any thread.
/// </summary>
internal sealed class OutboxSignal : DbTransactionInterceptor, ISaveChangesInterceptor
{
    private readonly ConditionalWeakTable<DbContext, object> _withJobs = [];
    private readonly Channel<bool> _commits = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );

    /// <summary>Notes that a context has a job, if this process has a relay for it.</summary>
    public static void NoteJobIn(DbContext context)
    {
        var interceptors = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [];
        interceptors.OfType<OutboxSignal>().FirstOrDefault()?._withJobs.TryAdd(context, typeof(OutboxRow));
    }

    /// <summary>Waits until jobs have been committed since the last wait, or a time has passed.</summary>
    public async Task WaitAsync(TimeSpan limit, TimeProvider time, CancellationToken cancellationToken)
    {
        await using var timer = time.CreateTimer(_ => _commits.Writer.TryWrite(true), null, limit, Timeout.InfiniteTimeSpan);
        await _commits.Reader.ReadAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        NoteCommit(eventData.Context);

    /// <inheritdoc/>
    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        NoteCommit(eventData.Context);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context is { Database.CurrentTransaction: null } context)
        {
            NoteCommit(context);
        }

        return result;
    }

    /// <inheritdoc/>
    public ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(SavedChanges(eventData, result));

    private void NoteCommit(DbContext? context)
    {
        if (context is not null && _withJobs.Remove(context))
        {
            _commits.Writer.TryWrite(true);
        }
    }
}
