using System.Buffers.Text;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Toystore.Cli.Bench;

namespace Toystore.Benchmarks;

/// <summary>
/// A load of GETs and SETs in equal parts over 50 connections, each with one request at a time, that measures latencies. One thread serves
/// all connections: fifty threads would wait for the processors that they share with the servers, and measure that. Linux only.
/// </summary>
internal sealed class TimedLoad : IDisposable
{
    private const int Connections = 50;
    private const string KeyName = "key:000000000000";
    private const short Readable = 1; // POLLIN

    private readonly Connection[] _connections;
    private readonly byte[] _get = Request("GET", KeyName);
    private readonly byte[] _set;
    private readonly byte[] _received = new byte[1024];
    private readonly Random _random = new(1);
    private readonly int _keys;
    private readonly int _linesOfSet;

    /// <param name="port">The server's port on this machine.</param>
    /// <param name="keys">The number of keys, all of which <see cref="RedisLoads"/> has written.</param>
    /// <param name="waitsForReplica">True to send <c>WAIT 1 0</c> with each SET.</param>
    public TimedLoad(int port, int keys, bool waitsForReplica)
    {
        _set = [.. Request("SET", KeyName, new string('x', 100)), .. waitsForReplica ? Request("WAIT", "1", "0") : []];
        _keys = keys;
        _linesOfSet = waitsForReplica ? 2 : 1;
        _connections = [.. Enumerable.Range(0, Connections).Select(_ => new Connection(port))];
    }

    /// <summary>
    /// Sends so many requests a second, and counts each latency from the moment at which its request was due. Without a rate, each
    /// connection sends its next request at once.
    /// </summary>
    /// <exception cref="InvalidOperationException">A request failed.</exception>
    public Result Run(double? rate, TimeSpan length)
    {
        PreciseSleep.Prepare();
        var idle = new Stack<Connection>(_connections);
        var busy = new List<Connection>(Connections);
        var reads = new List<double>(1 << 18);
        var writes = new List<double>(1 << 18);
        var clock = Stopwatch.StartNew();
        var sent = 0;
        while (Due() < length || busy.Count > 0)
        {
            while (idle.Count > 0 && Due() < length && Due() <= clock.Elapsed)
            {
                busy.Add(Send(idle.Pop(), Due()));
                sent++;
            }

            var wait = idle.Count > 0 && Due() < length ? Due() - clock.Elapsed : TimeSpan.FromSeconds(1);
            for (var ready = Poll(busy, wait); ready != 0; ready &= ~(1UL << (int)ulong.Log2(ready)))
            {
                var connection = busy[(int)ulong.Log2(ready)];
                if (Receive(connection))
                {
                    (connection.IsRead ? reads : writes).Add((clock.Elapsed - connection.Due).TotalMilliseconds);
                    busy.RemoveAt((int)ulong.Log2(ready));
                    idle.Push(connection);
                }
            }
        }

        return new Result(sent / clock.Elapsed.TotalSeconds, [.. reads.Order()], [.. writes.Order()]);

        TimeSpan Due() => rate is { } perSecond ? TimeSpan.FromSeconds(sent / perSecond) : clock.Elapsed;
    }

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_connections, static connection => connection.Socket.Dispose());

    private static byte[] Request(params string[] words) =>
        Encoding.ASCII.GetBytes($"*{words.Length}\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}");

    // Returns a bit for each connection that has something to read. .NET's own Socket.Select waits for whole milliseconds.
    private static ulong Poll(List<Connection> connections, TimeSpan wait)
    {
        Span<Polled> polled = stackalloc Polled[connections.Count];
        for (var index = 0; index < polled.Length; index++)
        {
            polled[index] = new Polled((int)connections[index].Socket.Handle, Readable, 0);
        }

        var (seconds, ticks) = Math.DivRem(Math.Max(0, wait.Ticks), TimeSpan.TicksPerSecond);
        var timeout = new TimeSpec(seconds, ticks * TimeSpan.NanosecondsPerTick);
        _ = PollPrecisely(ref MemoryMarshal.GetReference(polled), (nuint)polled.Length, ref timeout, 0);
        var ready = 0UL;
        for (var index = 0; index < polled.Length; index++)
        {
            ready |= polled[index].Happened == 0 ? 0 : 1UL << index;
        }

        return ready;
    }

    private Connection Send(Connection connection, TimeSpan due)
    {
        connection.IsRead = _random.Next(2) == 0;
        connection.Due = due;
        (var request, connection.LinesLeft) = connection.IsRead ? (_get, 2) : (_set, _linesOfSet);
        var digits = request.AsSpan(request.AsSpan().IndexOf((byte)':') + 1);
        Utf8Formatter.TryFormat(_random.Next(_keys), digits, out _, new('D', 12));
        connection.Socket.Send(request);
        return connection;
    }

    // Returns true if the reply is complete. Only an error or a missing key has a minus sign.
    private bool Receive(Connection connection)
    {
        var bytes = _received.AsSpan(0, connection.Socket.Receive(_received));
        return bytes.IsEmpty || bytes.Contains((byte)'-')
            ? throw new InvalidOperationException($"A request failed, or its connection ended: {Encoding.ASCII.GetString(bytes)}")
            : (connection.LinesLeft -= bytes.Count((byte)'\n')) == 0;
    }

    [DllImport("libc", EntryPoint = "ppoll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int PollPrecisely(ref Polled first, nuint count, ref TimeSpec timeout, nint signals);

    /// <summary>The figures of a run.</summary>
    /// <param name="Rate">The number of requests a second.</param>
    /// <param name="Reads">The latencies of the GETs in milliseconds, ascending.</param>
    /// <param name="Writes">The latencies of the SETs in milliseconds, ascending.</param>
    internal sealed record Result(double Rate, double[] Reads, double[] Writes);

    private readonly record struct Polled(int Socket, short Wanted, short Happened);

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);

    private sealed class Connection
    {
        public Connection(int port) => Socket.Connect("127.0.0.1", port);

        public Socket Socket { get; } = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

        public bool IsRead { get; set; }

        public TimeSpan Due { get; set; }

        public int LinesLeft { get; set; }
    }
}
