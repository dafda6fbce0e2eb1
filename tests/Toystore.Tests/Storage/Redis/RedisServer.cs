using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using StackExchange.Redis;
using Toystore.Storage.Redis;

namespace Toystore.Tests.Storage.Redis;

/// <summary>
/// A real redis-server behind a socket in a directory of its own, which keeps all that it acknowledges unless it is told otherwise. It goes
/// with the test.
/// </summary>
public sealed class RedisServer : IAsyncLifetime
{
    private const string Program = "redis-server";
    private const int SigStop = 19;
    private const int SigCont = 18;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    private readonly TemporaryDirectory _temporary = new();
    private Process? _process;
    private ConnectionMultiplexer? _connection;
    private int _prefixes;

    private string Address => "!" + _temporary["redis.sock"];

    // A fixture cannot skip its tests: without the program, NewStore does.
    public async ValueTask InitializeAsync()
    {
        if (Machine.Find(Program) is not null)
        {
            await StartAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _temporary.Dispose();
    }

    /// <summary>Starts it on what it had before. Settings as in redis.conf.</summary>
    public async Task StartAsync(params string[] settings)
    {
        string[] all =
        [
            "--port",
            "0",
            "--unixsocket",
            _temporary["redis.sock"],
            "--dir",
            _temporary.Root,
            "--save",
            "",
            "--appendonly",
            "yes",
            "--appendfsync",
            "always",
            .. settings,
        ];
        _process = Process.Start(new ProcessStartInfo(Machine.RequireProgram(Program), all) { RedirectStandardOutput = true })!;
        _ = _process.StandardOutput.ReadToEndAsync();
        await UntilAsync("redis-server answers", AnswersAsync);
        _connection = await ConnectionMultiplexer.ConnectAsync($"{Address},allowAdmin=true,asyncTimeout=60000,connectTimeout=60000");
    }

    /// <summary>Ends it at once.</summary>
    public async Task KillAsync()
    {
        if (_connection is not null)
        {
            await _connection.DisposeAsync();
        }

        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
            _process.Dispose();
        }

        _connection = null;
        _process = null;
    }

    /// <summary>It stands still, and what is sent to it waits.</summary>
    public void Pause() => Assert.Equal(0, SendSignal(_process!.Id, SigStop));

    /// <summary>It goes on after a pause.</summary>
    public void Continue() => Assert.Equal(0, SendSignal(_process!.Id, SigCont));

    /// <summary>Has it do something.</summary>
    public Task<RedisResult> AskAsync(string command, params object[] words) => _connection!.GetDatabase().ExecuteAsync(command, words);

    /// <summary>Options of a store that nobody has used yet.</summary>
    public RedisStoreOptions NewStore()
    {
        Machine.RequireProgram(Program);
        return new()
        {
            Server = Address,
            Prefix = $"store{Interlocked.Increment(ref _prefixes)}:",
            Timeout = TimeSpan.FromMinutes(1),
        };
    }

    /// <summary>Looks until it holds; gives up some day.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (!await holds())
        {
            Assert.True(TimeProvider.System.GetElapsedTime(began) < WaitTimeout, $"Gave up waiting until {what}.");
            await Task.Delay(TimeSpan.FromMilliseconds(10), TestContext.Current.CancellationToken);
        }
    }

    // The client library takes its whole time for connecting if nobody listens yet.
    private async Task<bool> AnswersAsync()
    {
        Assert.False(_process!.HasExited, "redis-server has ended by itself");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(_temporary["redis.sock"]));
            await socket.SendAsync("PING\r\n"u8.ToArray());
            var answer = new byte[1];
            return await socket.ReceiveAsync(answer) == 1 && answer[0] == '+';
        }
        catch (SocketException)
        {
            return false;
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SendSignal(int processId, int signal);
}
