using Toystore.Cli;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Moving;

/// <summary>Imports of the directories in which Redis keeps its data, and of the files in them.</summary>
public sealed class RedisDirectoryTests : IDisposable
{
    private const string Base = "appendonlydir/appendonly.aof.2.base.rdb";
    private const string Increment = "appendonlydir/appendonly.aof.2.incr.aof";
    private const string Manifest = "appendonlydir/appendonly.aof.manifest";
    private const string Commands = "*2\r\n$3\r\ndel\r\n$1\r\nk\r\n";
    private const string Snapshot = "REDIS0004\0\u0001k\u0001v\u00ff";

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;
    private readonly TestTerminal _terminal = new();
    private readonly List<string> _keys = [];

    public void Dispose()
    {
        _terminal.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("")]
    [InlineData("appendonlydir")]
    [InlineData("appendonlydir/")]
    [InlineData(Base)]
    [InlineData(Increment)]
    [InlineData(Manifest)]
    public async Task Append_only_files_with_later_writes_are_refused_with_the_command_that_replays_them(string path)
    {
        WriteLog(Commands);
        Assert.Equal(ExitCode.Usage, await ImportAsync(path));
        var directory = OperatingSystem.IsWindows() ? $"'{_directory}'" : _directory; // its backslashes need quotes
        Assert.Contains(
            $"redis-server --dir {directory} --appendonly yes --appenddirname appendonlydir --appendfilename appendonly.aof ",
            _terminal.Error,
            StringComparison.Ordinal
        );
        Assert.Empty(_keys);
    }

    [Theory]
    [InlineData("appendonlydir")]
    [InlineData(Base)]
    public async Task A_base_file_without_later_writes_is_imported(string path)
    {
        WriteLog("");
        Assert.Equal(ExitCode.Done, await ImportAsync(path));
        Assert.Equal(["k"], _keys);
    }

    [Theory]
    [InlineData(Increment, ExitCode.Usage)]
    [InlineData(Manifest, ExitCode.Failed)]
    public async Task A_base_file_is_refused_if_another_file_is_missing(string missing, int exitCode)
    {
        WriteLog("");
        File.Delete(Path.Combine(_directory, missing));
        Assert.Equal(exitCode, await ImportAsync(Base));
        Assert.Contains("append-only", _terminal.Error, StringComparison.Ordinal);
        Assert.Empty(_keys);
    }

    [Fact]
    public async Task A_data_directory_is_refused_with_the_file_to_import_unless_its_files_are_wanted()
    {
        Write("dump.rdb", Snapshot);
        Write("nodes-6379.conf", "vars currentEpoch 0");
        Assert.Equal(ExitCode.Usage, await ImportAsync(""));
        Assert.Contains($"toystore import {Path.Join(_directory, "dump.rdb")}", _terminal.Error, StringComparison.Ordinal);
        Assert.Empty(_keys);

        Assert.Equal(ExitCode.Done, await ImportAsync("", "--files"));
        Assert.Equal(["dump.rdb", "nodes-6379.conf"], _keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task An_RDB_file_among_other_files_is_refused()
    {
        Write("dump.rdb", Snapshot);
        Write("index.html", "<p>");
        Assert.Equal(ExitCode.Usage, await ImportAsync(""));
        Assert.Contains("has the data of a Redis server", _terminal.Error, StringComparison.Ordinal);
        Assert.Empty(_keys);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, false)]
    public async Task An_RDB_file_is_refused_if_the_append_only_files_are_newer(int hours, bool isRefused)
    {
        WriteLog(Commands);
        File.SetLastWriteTimeUtc(
            Write("dump.rdb", Snapshot),
            File.GetLastWriteTimeUtc(Path.Combine(_directory, Increment)).AddHours(hours)
        );
        Assert.Equal(isRefused ? ExitCode.Usage : ExitCode.Done, await ImportAsync("dump.rdb"));
        Assert.Equal(isRefused, _terminal.Error.Contains("may have later writes", StringComparison.Ordinal));
    }

    private void WriteLog(string commands)
    {
        Write(Base, Snapshot.Insert("REDIS0004".Length, "\u00fa\baof-base\u00c0\u0001"));
        Write(Increment, commands);
        Write(Manifest, "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i startoffset 0\n");
    }

    private string Write(string name, string bytes)
    {
        var path = Path.Combine(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, MovedKeys.Bytes(bytes));
        return path;
    }

    private async Task<int> ImportAsync(string path, params string[] options)
    {
        await using var node = await ScriptedNode.StartAsync(context =>
        {
            if (context.Request.Method == "GET")
            {
                return context.Request.Path == "/v1/keys"
                    ? ScriptedNode.WriteAsync(context, 200, """{"keys":[],"next":null}""")
                    : ScriptedNode.WriteAsync(context, 403, ""); // the status
            }

            lock (_keys)
            {
                _keys.Add(Path.GetFileName((string?)context.Request.Query["key"] ?? context.Request.Path.Value!));
            }

            return ScriptedNode.WriteAsync(context, 204, "", ("Toystore-Context", "c"));
        });
        return await _terminal.RunAsync(["import", Path.Combine(_directory, path), "--node", node.HostAndPort, .. options]);
    }
}
