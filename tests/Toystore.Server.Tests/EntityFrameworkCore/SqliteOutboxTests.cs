using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Toystore.Tests.EntityFrameworkCore;

public sealed class SqliteOutboxTests() : OutboxTests<Shop>(new SqliteDatabase())
{
    [Fact]
    [Slow]
    public Task Jobs_run_with_a_compiled_model() => RunJobWithCompiledModelAsync();
}

[Slow]
public sealed class DemandingSqliteOutboxTests() : OutboxTests<DemandingShop>(new SqliteDatabase());

internal sealed class SqliteDatabase : TestDatabase
{
    public override bool HasConcurrentWriters => false;

    public override string ReadUncommitted => "PRAGMA read_uncommitted = 1";

    public override void Use(DbContextOptionsBuilder options, string name, bool retries)
    {
        var file = Path.Combine(Path.GetTempPath(), name == "missing" ? Prefix : "", $"toystore-{Prefix}-{name}.db");
        options.UseSqlite($"Data Source={file};Pooling=False", sqlite =>
        {
            if (retries)
            {
                sqlite.ExecutionStrategy(static dependencies => new Retrying(dependencies));
            }
        });
    }

    public override IInterceptor NewMeter(Action<long> report) => new Meter(report);

    // Reading a row takes at least three steps of SQLite's machine. A connection that is not pooled takes many to read the schema.
    private sealed class Meter(Action<long> report) : DbConnectionInterceptor
    {
        public override async Task ConnectionOpenedAsync(
            DbConnection connection,
            ConnectionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            await using var command = connection.CreateCommand();
            command.CommandText = "SELECT 1 FROM sqlite_schema";
            await command.ExecuteScalarAsync(cancellationToken);
            SQLitePCL.raw.sqlite3_progress_handler(((SqliteConnection)connection).Handle, 3, Count, null);
        }

        private int Count(object state)
        {
            report(1);
            return 0;
        }
    }
}
