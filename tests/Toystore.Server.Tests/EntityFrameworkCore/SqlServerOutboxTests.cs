using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Data.SqlClient;
using Microsoft.EntityFrameworkCore;
using Toystore.EntityFrameworkCore;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>The statements that SQL Server's provider makes for the outbox. No server runs them.</summary>
public sealed class SqlServerOutboxTests : IDisposable
{
    private readonly RecordingConnection _connection = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private DbContextOptionsBuilder Options =>
        new DbContextOptionsBuilder().UseSqlServer(_connection, static server => server.EnableRetryOnFailure());

    public void Dispose() => _connection.Dispose();

    [Fact]
    public async Task The_statements_of_a_relay_seek_an_index_in_a_transaction_that_reads_committed_rows()
    {
        await using var shop = new Shop(Options.Options);
        var table = new OutboxTable(shop);

        await table.FindLanesAsync(0, Cancel);
        await table.ReadAddressesAsync(1, 1, Cancel);
        await table.ReadRowsAsync(1, 0, 100, Cancel);
        await table.SetLanesAsync(((string[])["a"]).ToLookup(static _ => 1L), Cancel);
        await table.DeleteAsync(["a", "b"], Cancel);

        Assert.All(_connection.Statements, static statement => Assert.Equal(IsolationLevel.ReadCommitted, statement.Level));
        const string Index = @"\[t\]\.\[Lane\], \[t\]\.\[AddedTicks\]";
        const string From = @"FROM \[ToystoreOutbox\] AS \[t\] WHERE \[t\]\.";
        const string InLane =
            $@"^SELECT TOP\(@\w+\) .* {From}\[Lane\] = @\w+ AND \[t\]\.\[AddedTicks\] > @\w+ ORDER BY \[t\]\.\[AddedTicks\]$";
        string[] patterns =
        [
            $@"^SELECT TOP\(@\w+\) {Index} {From}\[Lane\] > @\w+ ORDER BY {Index}$",
            InLane,
            InLane,
            $@"^SET NOCOUNT OFF; UPDATE \[t\] SET \[t\]\.\[Lane\] = @\w+ {From}\[Id\] = @\w+$",
            $@"^SET NOCOUNT OFF; DELETE FROM \[t\] {From}\[Id\] = @\w+$",
            $@"^SET NOCOUNT OFF; DELETE FROM \[t\] {From}\[Id\] = @\w+$",
        ];
        Assert.Equal(patterns.Length, _connection.Statements.Count);
        Assert.All(patterns.Zip(_connection.Statements), static pair => Assert.Matches(pair.First, pair.Second.Text));
    }

    [Fact]
    public void Conventions_do_not_narrow_the_columns_and_the_keys_fit_an_index()
    {
        using var shop = new DemandingShop(Options.Options);
        var script = shop.Database.GenerateCreateScript();
        string[] columns =
        [
            "[c_Id] varchar(32) NOT NULL",
            "[c_Lane] bigint NOT NULL DEFAULT CAST(0 AS bigint)",
            "[c_Queue] nvarchar(200)",
            "[c_JobId] nvarchar(256)",
            "[c_JobType] nvarchar(max)",
            "[c_JobTypeName] nvarchar(max)",
            "[c_Payload] varbinary(max)",
            "[c_TraceParent] varchar(max)",
            "[c_TraceState] varchar(max)",
            "([c_Lane], [c_AddedTicks])",
        ];
        Assert.All(columns, column => Assert.Contains(column, script, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_migration_from_0_9_0_adds_a_column_and_leaves_the_key_and_the_rows_alone(bool isDemanding)
    {
        using var released = isDemanding ? new ReleasedShop.Demanding(Options.Options) : new ReleasedShop(Options.Options);
        using var shop = isDemanding ? new DemandingShop(Options.Options) : new Shop(Options.Options);
        var script = string.Concat(ReleasedShop.MigrationOf(released, shop).Select(static statement => statement.CommandText));
        Assert.Matches(@"ADD \[(c_)?Lane\] bigint NOT NULL DEFAULT", script);
        Assert.DoesNotMatch(@"DROP (TABLE|COLUMN)|ALTER COLUMN \[(c_)?Id\]|PK_", script);
    }

    private sealed class RecordingConnection : DbConnection
    {
        private ConnectionState _state;

        public List<(string Text, IsolationLevel? Level)> Statements { get; } = [];

        [AllowNull]
        public override string ConnectionString { get; set; } = "";

        public override string Database => "shop";

        public override string DataSource => "";

        public override string ServerVersion => "16";

        public override ConnectionState State => _state;

        public override void ChangeDatabase(string databaseName) => throw new NotSupportedException();

        public override void Close() => _state = ConnectionState.Closed;

        public override void Open() => _state = ConnectionState.Open;

        protected override DbTransaction BeginDbTransaction(IsolationLevel isolationLevel) => new Transaction(this, isolationLevel);

        protected override DbCommand CreateDbCommand() => new Command(this);

        private sealed class Transaction(DbConnection connection, IsolationLevel level) : DbTransaction
        {
            public override IsolationLevel IsolationLevel => level;

            protected override DbConnection DbConnection => connection;

            public override void Commit() { }

            public override void Rollback() { }
        }

        private sealed class Command(RecordingConnection connection) : DbCommand
        {
            [AllowNull]
            public override string CommandText { get; set; } = "";

            public override int CommandTimeout { get; set; }

            public override CommandType CommandType { get; set; }

            public override bool DesignTimeVisible { get; set; }

            public override UpdateRowSource UpdatedRowSource { get; set; }

            protected override DbConnection? DbConnection { get; set; } = connection;

            protected override DbParameterCollection DbParameterCollection { get; } = new SqlCommand().Parameters;

            protected override DbTransaction? DbTransaction { get; set; }

            public override void Cancel() { }

            public override int ExecuteNonQuery()
            {
                connection.Statements.Add((CommandText.ReplaceLineEndings(" "), DbTransaction?.IsolationLevel));
                return 0;
            }

            public override object ExecuteScalar() => ExecuteNonQuery();

            public override void Prepare() { }

            protected override DbParameter CreateDbParameter() => new SqlParameter();

            protected override DbDataReader ExecuteDbDataReader(CommandBehavior behavior)
            {
                ExecuteNonQuery();
                using var table = new DataTable();
                table.Columns.AddRange([.. CommandText.Split(',').Select(static _ => new DataColumn())]);
                return table.CreateDataReader();
            }
        }
    }
}
