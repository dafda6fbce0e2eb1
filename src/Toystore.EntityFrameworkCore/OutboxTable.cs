using System.Data;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Toystore.EntityFrameworkCore;

/// <summary>The outbox's table, and all statements on it. Each seeks an index, so its cost does not depend on the number of rows.</summary>
/// <remarks>
/// A relay's statements set their isolation level. A pooled connection of SQL Server keeps the level of its last user, which may read
/// uncommitted rows. With MySQL's default a delete locks the gaps between rows, and deadlocks with the application's inserts.
/// </remarks>
internal sealed class OutboxTable(DbContext context)
{
    /// <summary>The most rows that a statement reads or changes.</summary>
    public const int RowsMax = 100;

    private const int Unlimited = int.MaxValue; // Oracle's provider for MySQL makes invalid SQL of -1

    /// <summary>True if the database is SQLite.</summary>
    public bool IsSqlite => context.Database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";

    private IQueryable<OutboxRow> Rows => context.Set<OutboxRow>().AsNoTracking().IgnoreQueryFilters();

    // Other databases may scan a small table for a list of ids, and then wait for the rows of the application's open transactions.
    private bool TakesListsOfIds => IsSqlite || context.Database.ProviderName == "Npgsql.EntityFrameworkCore.PostgreSQL";

    /// <summary>Maps the table. The columns state their own sizes, so that an application's conventions cannot narrow them.</summary>
    public static void Map(EntityTypeBuilder<OutboxRow> row, string table)
    {
        row.ToTable(table);
        row.HasKey(static each => each.Id);
        row.HasIndex(static each => new { each.Lane, each.AddedTicks });
        row.HasIndex(static each => each.JobId);
        row.Property(static each => each.Id).HasMaxLength(32);
        row.Property(static each => each.Lane).HasDefaultValue(OutboxQueue.Unsorted).ValueGeneratedNever();
        Size(row.Property(static each => each.Queue), 200).IsUnicode();
        Size(row.Property(static each => each.JobId), 256).IsUnicode();
        Size(row.Property(static each => each.JobType), Unlimited).IsUnicode();
        Size(row.Property(static each => each.JobTypeName), Unlimited).IsUnicode();
        Size(row.Property(static each => each.Payload), Unlimited);
        Size(row.Property(static each => each.TraceParent), Unlimited);
        Size(row.Property(static each => each.TraceState), Unlimited);
    }

    /// <summary>Throws unless the model of a context has the table.</summary>
    public static void RequireIn(DbContext context)
    {
        if (context.Model.FindEntityType(typeof(OutboxRow)) is null)
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has no outbox. Call modelBuilder.AddToystoreOutbox() in OnModelCreating, and add a migration."
            );
        }
    }

    /// <summary>Returns the next lanes that have rows, in order, each with the time of its oldest row.</summary>
    /// <remarks>This is the poll. It runs its commands itself, since Entity Framework would log each.</remarks>
    public Task<List<(long Lane, long OldestTicks)>> FindLanesAsync(long after, CancellationToken cancellationToken) =>
        ReadAsync(
            async () =>
            {
                List<(long, long)> lanes = [];
                var last = after;
                while (lanes.Count < RowsMax)
                {
                    await using var command = Rows.Where(row => row.Lane > last)
                        .OrderBy(static row => row.Lane)
                        .ThenBy(static row => row.AddedTicks)
                        .Select(static row => new { row.Lane, row.AddedTicks })
                        .Take(1)
                        .CreateDbCommand();
                    await using var reader = await command.ExecuteReaderAsync(cancellationToken);
                    if (!await reader.ReadAsync(cancellationToken))
                    {
                        break;
                    }

                    last = Convert.ToInt64(reader[0], CultureInfo.InvariantCulture);
                    lanes.Add((last, Convert.ToInt64(reader[1], CultureInfo.InvariantCulture)));
                }

                return lanes;
            },
            cancellationToken
        );

    /// <summary>Returns the ids and queues of the oldest rows of a lane.</summary>
    public Task<List<RowAddress>> ReadAddressesAsync(long lane, int count, CancellationToken cancellationToken) =>
        ReadAsync(() => AddressesOf(InOrder(lane, long.MinValue).Take(count)).ToListAsync(cancellationToken), cancellationToken);

    /// <summary>Returns the oldest rows of a lane that were added after a time.</summary>
    public Task<List<OutboxRow>> ReadRowsAsync(long lane, long afterTicks, int count, CancellationToken cancellationToken) =>
        ReadAsync(() => InOrder(lane, afterTicks).Take(count).ToListAsync(cancellationToken), cancellationToken);

    /// <summary>Moves rows to other lanes.</summary>
    public Task SetLanesAsync(ILookup<long, string> idsByLane, CancellationToken cancellationToken) =>
        InTransactionAsync(
            async () =>
            {
                foreach (var ids in idsByLane)
                {
                    var lane = ids.Key;
                    foreach (var rows in WithIds(ids))
                    {
                        await rows.ExecuteUpdateAsync(set => set.SetProperty(static row => row.Lane, lane), cancellationToken);
                    }
                }

                return true;
            },
            cancellationToken
        );

    /// <summary>Deletes rows that have receipts, in a transaction of its own.</summary>
    public Task DeleteAsync(List<string> ids, CancellationToken cancellationToken) =>
        InTransactionAsync(() => DeleteForApplicationAsync(ids, cancellationToken), cancellationToken);

    /// <summary>Returns the rows of a job, as the application's transaction sees them.</summary>
    public async Task<List<string>> FindForApplicationAsync(OutboxQueue queue, string jobId, CancellationToken cancellationToken)
    {
        var rows = await AddressesOf(Rows.Where(row => row.JobId == jobId)).ToListAsync(cancellationToken);
        return [.. rows.Where(row => row.JobId == jobId && row.Queue == queue).Select(static row => row.Id)];
    }

    /// <summary>Deletes rows in the context's transaction, if it has one. Returns their number.</summary>
    public async Task<int> DeleteForApplicationAsync(List<string> ids, CancellationToken cancellationToken)
    {
        var deleted = 0;
        foreach (var rows in WithIds(ids))
        {
            deleted += await rows.ExecuteDeleteAsync(cancellationToken);
        }

        return deleted;
    }

    private static PropertyBuilder<T> Size<T>(PropertyBuilder<T> column, int length) =>
        column.HasMaxLength(length).IsFixedLength(false).HasColumnType(null);

    private static IQueryable<RowAddress> AddressesOf(IQueryable<OutboxRow> rows) =>
        rows.Select(static row => new RowAddress(row.Id, row.JobId, new OutboxQueue(row.Queue, row.QueueDatabase, row.IsInOtherStore)));

    private IQueryable<OutboxRow> InOrder(long lane, long afterTicks) =>
        Rows.Where(row => row.Lane == lane && row.AddedTicks > afterTicks).OrderBy(static row => row.AddedTicks);

    private IEnumerable<IQueryable<OutboxRow>> WithIds(IEnumerable<string> ids)
    {
        var sorted = ids.Order(StringComparer.Ordinal).ToList(); // relays lock rows in one order
        return TakesListsOfIds ? [Rows.Where(row => sorted.Contains(row.Id))] : sorted.Select(id => Rows.Where(row => row.Id == id));
    }

    // A transaction of SQLite takes the database's only write lock, so reads there set their isolation without one.
    private async Task<T> ReadAsync<T>(Func<Task<T>> read, CancellationToken cancellationToken)
    {
        if (!IsSqlite)
        {
            return await InTransactionAsync(read, cancellationToken);
        }

        await using var command = context.Database.GetDbConnection().CreateCommand();
        command.CommandText = "PRAGMA read_uncommitted = 0";
        await command.ExecuteNonQueryAsync(cancellationToken);
        return await read();
    }

    private Task<T> InTransactionAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken) =>
        context
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(
                async token =>
                {
                    await using var transaction = await context.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted, token);
                    var result = await work();
                    await transaction.CommitAsync(token);
                    return result;
                },
                cancellationToken
            );
}

/// <summary>A row without its job.</summary>
internal sealed record RowAddress(string Id, string JobId, OutboxQueue Queue);
