using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Toystore.EntityFrameworkCore;

/// <summary>Tells the <see cref="ContextJobs"/> of a context what its own events do not: where it writes, and when it commits.</summary>
internal sealed class OutboxInterceptor : DbTransactionInterceptor, IDbCommandInterceptor
{
    /// <summary>The interceptor that <c>AddToystoreOutbox</c> adds.</summary>
    public static readonly OutboxInterceptor WithRelay = new();

    /// <summary>The interceptor that marks a context whose relay runs in another application.</summary>
    public static readonly OutboxInterceptor WithExternalRelay = new();

    /// <inheritdoc/>
    public InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result
    )
    {
        if (eventData.CommandSource == CommandSource.SaveChanges)
        {
            ContextJobs.Find(eventData.Context)?.BeforeWriting();
        }

        return result;
    }

    /// <inheritdoc/>
    public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    ) => new(ReaderExecuting(command, eventData, result));

    /// <inheritdoc/>
    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        ContextJobs.Find(eventData.Context)?.BeforeCommit();
        return result;
    }

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(TransactionCommitting(transaction, eventData, result));

    /// <inheritdoc/>
    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        ContextJobs.Find(eventData.Context)?.AfterCommit();

    /// <inheritdoc/>
    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }
}
