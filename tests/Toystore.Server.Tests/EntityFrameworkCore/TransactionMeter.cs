using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>Reports by how much each transaction raises the sum of a server's counters, which a query returns in its last column.</summary>
internal sealed class TransactionMeter(string query, Action<long> report) : DbTransactionInterceptor
{
    private readonly ConcurrentDictionary<DbTransaction, long> _before = [];

    public override async ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection,
        TransactionEndEventData eventData,
        DbTransaction result,
        CancellationToken cancellationToken = default
    )
    {
        _before[result] = await ReadAsync(result, cancellationToken);
        return result;
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        report(await ReadAsync(transaction, cancellationToken) - _before[transaction]);
        return result;
    }

    private async Task<long> ReadAsync(DbTransaction transaction, CancellationToken cancellationToken)
    {
        await using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = query;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var sum = 0L;
        while (await reader.ReadAsync(cancellationToken))
        {
            sum += Convert.ToInt64(reader[reader.FieldCount - 1], CultureInfo.InvariantCulture);
        }

        return sum;
    }
}
