using System.Diagnostics;
using Npgsql;

namespace Toystore.Benchmarks.TwoDisks;

/// <summary>PostgreSQL with a synchronous standby, as processes of this machine. Dispose it: it stops what it started.</summary>
/// <param name="programs">The folder of <c>pg_ctl</c>.</param>
/// <param name="port">The port of the primary; the standby has the next one.</param>
internal sealed class PostgreSqlPair(string programs, int port) : IAsyncDisposable
{
    private const string Debian = "/usr/lib/postgresql";

    private readonly List<(string Folder, Process Process, NpgsqlDataSource Source)> _servers = [];

    /// <summary>The folder of the newest programs that Debian has installed, or an empty string.</summary>
    public static string Installed =>
        Directory.Exists(Debian) ? Path.Combine(Directory.GetDirectories(Debian).Max(StringComparer.Ordinal)!, "bin") : "";

    /// <summary>Starts both servers, and creates the rows of so many keys.</summary>
    public async Task<DurableStore> StartAsync(int keys)
    {
        var primary = await StartAsync(port, "initdb", "--auth=trust", "--username=postgres", "--no-sync");
        await StartAsync(
            port + 1,
            "pg_basebackup",
            "-h",
            "127.0.0.1",
            "-p",
            $"{port}",
            "-U",
            "postgres",
            "--write-recovery-conf",
            "--checkpoint=fast"
        );

        // This commit waits for the standby. The free space in each page lets an update leave the index alone.
        await using var creation = primary.CreateCommand(
            $"""
            CREATE TABLE counters (key int PRIMARY KEY, value bigint NOT NULL) WITH (fillfactor = 70);
            CREATE TABLE texts (key int PRIMARY KEY, value text NOT NULL) WITH (fillfactor = 70);
            INSERT INTO counters SELECT generate_series(0, {keys - 1}), 0;
            INSERT INTO texts SELECT generate_series(0, {keys - 1}), '';
            ANALYZE
            """
        );
        await creation.ExecuteNonQueryAsync();
        await using var state = primary.CreateCommand(
            "SELECT current_setting('server_version_num')::int / 10000 FROM pg_stat_replication WHERE sync_state = 'sync'"
        );
        var version = await state.ExecuteScalarAsync() ?? throw new InvalidOperationException("PostgreSQL has no synchronous standby.");
        return new DurableStore(
            $"PostgreSQL {version}",
            Processor,
            (_, key) => QueryAsync("UPDATE counters SET value = value + 1 WHERE key = $1 RETURNING value", key),
            (_, key) => QueryAsync("UPDATE texts SET value = $2 WHERE key = $1 RETURNING 1", key, DurableStore.Value),
            (_, key) => QueryAsync("SELECT value FROM texts WHERE key = $1", key)
        );

        async Task QueryAsync(string sql, int key, string? value = null)
        {
            await using var command = primary.CreateCommand(sql);
            command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = key });
            if (value is not null)
            {
                command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = value });
            }

            DurableStore.RequireFound(await command.ExecuteScalarAsync() is not null, key);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var (folder, process, source) in _servers)
        {
            await source.DisposeAsync();
            if (!process.HasExited)
            {
                await RunAsync("pg_ctl", "stop", "--mode=immediate", "--pgdata", folder);
            }

            await process.WaitForExitAsync();
            process.Dispose();
            Directory.Delete(folder, recursive: true);
        }
    }

    // `program` creates the server's folder, which must belong to the user that runs it.
    private async Task<NpgsqlDataSource> StartAsync(int at, string program, params string[] words)
    {
        var folder = Path.Combine(Path.GetTempPath(), $"toystore-bench-postgres-{Guid.NewGuid():N}");
        await RunAsync(program, [.. words, "--pgdata", folder]);
        string[] settings = ["--synchronous_standby_names=*", "--shared_buffers=512MB", "--max_wal_size=4GB", "--log_min_messages=panic"];
        var process = Begin("postgres", ["-D", folder, "-h", "127.0.0.1", "-p", $"{at}", "-k", "", .. settings]);

        // Statements are prepared once for each connection of the pool, and the connections stay open.
        var source = NpgsqlDataSource.Create(
            $"Host=127.0.0.1;Port={at};Username=postgres;SSL Mode=Disable;GSS Encryption Mode=Disable;Max Auto Prepare=8;No Reset On Close=true;Minimum Pool Size=90;Maximum Pool Size=90"
        );
        _servers.Add((folder, process, source));
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                await using var connection = await source.OpenConnectionAsync();
                return source;
            }
            catch (NpgsqlException) when (attempt < 300 && !process.HasExited)
            {
                await Task.Delay(100);
            }
        }
    }

    // Each connection and each background task is a process. One that has ended is no longer counted, so the brief workers of autovacuum
    // are left out.
    private TimeSpan Processor()
    {
        var sum = TimeSpan.Zero;
        foreach (var (_, _, source) in _servers)
        {
            using var command = source.CreateCommand("SELECT pid FROM pg_stat_activity WHERE backend_type <> 'autovacuum worker'");
            using var rows = command.ExecuteReader();
            while (rows.Read())
            {
                using var process = Process.GetProcessById(rows.GetInt32(0));
                sum += process.TotalProcessorTime;
            }
        }

        return sum;
    }

    private async Task RunAsync(string program, params string[] words)
    {
        using var process = Begin(program, words);
        await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program} failed. Its error is above.");
        }
    }

    // PostgreSQL refuses to run as root.
    private Process Begin(string program, string[] words) =>
        Process.Start(
            new ProcessStartInfo(Path.Combine(programs, program), words)
            {
                UserName = Environment.IsPrivilegedProcess ? "postgres" : null,
                WorkingDirectory = Path.GetTempPath(),
                RedirectStandardOutput = true,
            }
        )!;
}
