using System.Security.Cryptography;

namespace Toystore.Benchmarks.Soak;

/// <summary>A load with about 850 live keys, in which the names of keys, channels, scripts and clients keep changing.</summary>
internal sealed class MixedLoad : IDisposable
{
    private const int LiveStrings = 480;
    private const int LiveHashes = 250;
    private const int LiveSets = 110;
    private const int StepsOfStream = 500;
    private const string Unlock = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
    private static readonly string Message = new('v', 200);

    private readonly int[] _ports;
    private readonly InlineConnection[] _connections;
    private readonly int _hashLifeMilliseconds;
    private long _step;

    /// <summary>Connects to each port. The caller runs <paramref name="rate"/> steps a second.</summary>
    public MixedLoad(int[] ports, int rate)
    {
        _ports = ports;
        _connections = [.. ports.Select(port => new InlineConnection(port, Counts))];
        _hashLifeMilliseconds = LiveHashes * 1000 / rate;
    }

    /// <summary>The requests and errors so far.</summary>
    public RequestCounts Counts { get; } = new();

    private InlineConnection Client => _connections[_step % _ports.Length];

    /// <summary>Sends about 35 requests of all kinds. The nodes take turns from step to step.</summary>
    public void Step()
    {
        UseCaches();
        UseQueueAndLock();
        UseTransaction();
        UseStream();
        ComeAndGo();
        _step++;
    }

    /// <summary>Returns the number of live keys.</summary>
    public long CountKeys()
    {
        Client.Send("DBSIZE");
        return long.TryParse(Client.Receive(), provider: null, out var count) ? count : 0;
    }

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_connections, static connection => connection.Dispose());

    private void UseCaches()
    {
        var commands = new List<string>();
        for (var key = 4 * _step; key < 4 * (_step + 1); key++)
        {
            commands.AddRange($"SET s:{key} {RandomNumberGenerator.GetHexString(500)}", $"GET s:{key - 50}", $"DEL s:{key - LiveStrings}");
        }

        Client.Run([.. commands, $"GET none:{_step}"]);
        Client.Run(
            $"HSET h:{_step} a 1 b 2 data {RandomNumberGenerator.GetHexString(1000)}",
            $"PEXPIRE h:{_step} {_hashLifeMilliseconds}",
            $"HMGET h:{_step - 9} a data"
        );
    }

    private void UseQueueAndLock()
    {
        var worker = _connections[(_step + 1) % _ports.Length];
        var queue = _step % 2 == 0 ? "q" : $"q:{_step}";
        worker.Send($"BLPOP {queue} 5");
        Client.Run($"SET l:{_step} t NX PX 30000", $"EVAL \"{Unlock}\" 1 l:{_step} t");
        Client.Run($"RPUSH {queue} {Message}");
        worker.Receive();
    }

    private void UseTransaction() =>
        Client.Run(
            $"WATCH t:{_step}",
            "MULTI",
            $"SADD t:{_step} a b",
            $"DEL t:{_step - LiveSets}",
            $"ZADD z {_step} m{_step}",
            $"ZREMRANGEBYSCORE z 0 {_step - 100}",
            "INCR count",
            "EXEC"
        );

    private void UseStream()
    {
        var number = _step / StepsOfStream;
        if (_step % StepsOfStream == 0)
        {
            Client.Run($"XGROUP CREATE x:{number} g 0 MKSTREAM", $"DEL x:{number - 2}");
        }

        Client.Run(
            $"XADD x:{number} MAXLEN 100 {_step}-1 f {Message}",
            $"XREADGROUP GROUP g c STREAMS x:{number} >",
            $"XACK x:{number} g {_step}-1"
        );
    }

    // The visitor disconnects while it is blocked or subscribed, so the node has to clean up after it.
    private void ComeAndGo()
    {
        using var visitor = new InlineConnection(_ports[(_step + 2) % _ports.Length], Counts);
        visitor.Run($"CLIENT SETNAME c{_step}", $"EVAL return({_step}) 0");
        if (_step % 5 == 0)
        {
            visitor.Run($"WATCH w:{_step}");
            visitor.Send($"BLPOP never:{_step} 0");
        }
        else
        {
            visitor.Run($"SUBSCRIBE ch:{_step}");
        }

        Client.Run($"PUBLISH ch:{_step} {Message}");
    }
}
