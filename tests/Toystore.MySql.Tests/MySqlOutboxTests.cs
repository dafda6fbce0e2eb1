using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Toystore.Tests.EntityFrameworkCore;

[Integration]
public sealed class MySqlOutboxTests(MySqlServer server) : ServerOutboxTests<Shop>(new MySqlDatabase(server)), IClassFixture<MySqlServer>
{
    [Fact]
    public Task Jobs_run_with_a_compiled_model() => RunJobWithCompiledModelAsync();
}

[Integration]
[FullCheck]
public sealed class DemandingMySqlOutboxTests(MySqlServer server)
    : ServerOutboxTests<DemandingShop>(new MySqlDatabase(server)),
        IClassFixture<MySqlServer>;

[Integration]
[FullCheck]
public sealed class OracleMySqlOutboxTests(MySqlServer server)
    : ServerOutboxTests<DemandingShop>(new OracleMySqlDatabase(server)),
        IClassFixture<MySqlServer>;

/// <summary>MySQL through Oracle's provider.</summary>
internal sealed class OracleMySqlDatabase(MySqlServer server) : MySqlDatabase(server)
{
    public override void Use(DbContextOptionsBuilder options, string name, bool retries) => options.UseMySQL(ConnectionStringOf(name));
}

/// <summary>MySQL through a fork of Pomelo's provider.</summary>
internal class MySqlDatabase(MySqlServer server) : TestDatabase
{
    public override string ReadUncommitted => "SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED";

    public override void Use(DbContextOptionsBuilder options, string name, bool retries) =>
        options.UseMySql(ConnectionStringOf(name), new MySqlServerVersion("8.4"), mysql =>
        {
            if (retries)
            {
                mysql.EnableRetryOnFailure();
            }
        });

    public override IInterceptor NewMeter(Action<long> report) => new TransactionMeter("SHOW SESSION STATUS LIKE 'Handler_read%'", report);

    protected string ConnectionStringOf(string name) =>
        $"Server=127.0.0.1;Port={server.Port};User=root;SslMode=Disabled;Database={Prefix}_{name}";
}

/// <summary>A MySQL server of conda-forge's in a folder of its own, which starts when its port is first asked for.</summary>
public sealed class MySqlServer : IDisposable
{
    private static readonly string Program = Path.Combine(Machine.Cache, "mysql", "bin", "mysqld");

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"toystore-mysql-{Guid.NewGuid():N}");
    private readonly Lazy<int> _port;
    private Process? _process;

    public MySqlServer() => _port = new(Start);

    public int Port
    {
        get
        {
            Machine.Require(File.Exists(Program), "This test needs MySQL. tests/install-tools installs it if micromamba is on the PATH.");
            return _port.Value;
        }
    }

    public void Dispose()
    {
        if (_process is not null)
        {
            _process.Kill();
            _process.WaitForExit();
            _process.Dispose();
            Directory.Delete(_folder, recursive: true);
        }
    }

    private int Start()
    {
        using var setup = Run("--initialize-insecure");
        var setupLog = setup.StandardError.ReadToEnd();
        setup.WaitForExit();
        Assert.True(setup.ExitCode == 0, setupLog);

        var port = FreePorts.Take(1)[0];
        _process = Run("--bind-address=127.0.0.1", $"--port={port}", $"--socket={Path.Combine(_folder, "socket")}", "--mysqlx=OFF");
        var log = "";
        while (!log.Contains("ready for connections", StringComparison.Ordinal))
        {
            log += _process.StandardError.ReadLine() ?? throw new InvalidOperationException($"MySQL has ended. {log}");
        }

        _ = _process.StandardError.ReadToEndAsync(); // a full pipe would block the server
        return port;
    }

    private Process Run(params string[] settings)
    {
        string[] common = ["--no-defaults", $"--user={Environment.UserName}", $"--datadir={_folder}"];
        string[] small =
        [
            "--skip-log-bin",
            "--performance-schema=OFF",
            "--innodb-flush-method=nosync",
            "--innodb-flush-log-at-trx-commit=0",
        ];
        return Process.Start(new ProcessStartInfo(Program, [.. common, .. small, .. settings]) { RedirectStandardError = true })!;
    }
}
