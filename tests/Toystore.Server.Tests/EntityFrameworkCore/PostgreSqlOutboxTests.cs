using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Toystore.Tests.EntityFrameworkCore;

[Integration]
public sealed class PostgreSqlOutboxTests(PostgreSqlServer server)
    : ServerOutboxTests<Shop>(new PostgreSqlDatabase(server)),
        IClassFixture<PostgreSqlServer>
{
    [Fact]
    public Task Jobs_run_with_a_compiled_model() => RunJobWithCompiledModelAsync();
}

[Integration]
[FullCheck]
public sealed class DemandingPostgreSqlOutboxTests(PostgreSqlServer server)
    : ServerOutboxTests<DemandingShop>(new PostgreSqlDatabase(server)),
        IClassFixture<PostgreSqlServer>;

internal sealed class PostgreSqlDatabase(PostgreSqlServer server) : TestDatabase
{
    public override string ReadUncommitted => "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ UNCOMMITTED";

    public override void Use(DbContextOptionsBuilder options, string name, bool retries) =>
        options.UseNpgsql($"Host=127.0.0.1;Port={server.Port};Username=postgres;Password=unused;Database={Prefix}_{name}", npgsql =>
        {
            if (retries)
            {
                npgsql.EnableRetryOnFailure();
            }
        });

    public override IInterceptor NewMeter(Action<long> report) =>
        new TransactionMeter("SELECT pg_stat_get_xact_tuples_returned(oid) FROM pg_class WHERE relname LIKE '%Outbox%'", report);
}

/// <summary>A PostgreSQL server of Debian's in a folder of its own, which starts when its port is first asked for.</summary>
public sealed class PostgreSqlServer : IDisposable
{
    private const string Installed = "/usr/lib/postgresql";

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"toystore-postgres-{Guid.NewGuid():N}");
    private readonly Lazy<int> _port;

    public PostgreSqlServer() => _port = new(Start);

    public int Port
    {
        get
        {
            Machine.Require(Directory.Exists(Installed), "This test needs Debian's package postgresql.");
            return _port.Value;
        }
    }

    public void Dispose()
    {
        if (_port.IsValueCreated)
        {
            Run("pg_ctl", "stop", "--silent", "--mode=immediate", "--pgdata", _folder);
            Directory.Delete(_folder, recursive: true);
        }
    }

    // PostgreSQL refuses to run as root.
    private static void Run(string program, params string[] arguments)
    {
        var path = Path.Combine(Directory.GetDirectories(Installed).Order(StringComparer.Ordinal).Last(), "bin", program);
        string[] words = Environment.IsPrivilegedProcess ? ["runuser", "-u", "postgres", "--", path, .. arguments] : [path, .. arguments];
        using var process = Process.Start(new ProcessStartInfo(words[0], words[1..]) { WorkingDirectory = Path.GetTempPath() })!;
        process.WaitForExit();
        Assert.Equal((program, 0), (program, process.ExitCode));
    }

    private int Start()
    {
        var port = FreePorts.Take(1)[0];
        Run("pg_ctl", "init", "--silent", "--pgdata", _folder, "-o", "--auth=trust --username=postgres --no-sync");
        var settings = $"-p {port} -h 127.0.0.1 -k {_folder} -F";
        Run("pg_ctl", "start", "--silent", "--pgdata", _folder, "--log", Path.Combine(_folder, "log"), "-o", settings);
        return port;
    }
}
