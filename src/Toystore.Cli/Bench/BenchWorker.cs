using System.Net.Sockets;
using System.Text;

namespace Toystore.Cli.Bench;

/// <summary>One connection's share of the load, made on a thread of its own.</summary>
internal sealed class BenchWorker(BenchOptions options, int number, Zipf? zipf, byte[] value, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromMilliseconds(10);

    private readonly Random _random = new(unchecked((options.Seed * 1_000_003) + number));
    private readonly BenchConnection _connection = new(
        options.Redis ? new RedisReplyReader() : new ResponseReader(),
        options.Timeout,
        options is { Redis: true, Token: { } token } ? Login(options.User ?? "default", token) : []
    );
    private readonly RequestBytes[] _gets = [.. options.Nodes.Select(node => RequestBytes.Get(options, node))];
    private readonly RequestBytes[] _puts = [.. options.Nodes.Select(node => RequestBytes.Put(options, node, value))];
    private int _node = number % options.Nodes.Count;
    private volatile bool _stopped;

    /// <summary>The measurements of the present phase.</summary>
    public Measures Measures { get; } = new();

    /// <summary>
    /// Writes every key that belongs to this connection, with up to five tries each. Returns the first error that remained, or null.
    /// </summary>
    public string? Preload()
    {
        for (var key = number; key < options.Keys && !_stopped; key += options.Connections)
        {
            string? error = "nothing was tried";
            for (var tries = 0; tries < 5 && error is not null && !_stopped; tries++)
            {
                PreciseSleep.For(TimeSpan.FromMilliseconds(tries * 50));
                error = Try(read: false, key);
            }

            if (error is not null && !_stopped)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>Sends each request as soon as the last one is answered, until the time is up.</summary>
    public void RunClosed(TimeSpan length)
    {
        var begun = time.GetTimestamp();
        for (var now = TimeSpan.Zero; now < length && !_stopped; )
        {
            var (read, error) = One();
            var ended = time.GetElapsedTime(begun);
            Record(read, error, ended - now);
            now = ended;
        }
    }

    /// <summary>
    /// Sends requests as they fall due by the schedule that all connections share; <paramref name="start"/> is the timestamp of its time 0.
    /// </summary>
    public void RunOpen(OpenLoop schedule, TimeSpan length, long start)
    {
        PreciseSleep.Prepare();
        while (!_stopped && schedule.TryTake(out var due))
        {
            var now = time.GetElapsedTime(start);
            if (now >= length)
            {
                Measures.NotBegun(_random.Next(100) < options.ReadPercent, OpenLoop.Latency(due, now));
                continue;
            }

            if (now < due)
            {
                PreciseSleep.For(due - now);
                Measures.Lateness.RecordValue(Measures.Nanoseconds(OpenLoop.Latency(due, time.GetElapsedTime(start))));
            }

            var (read, error) = One();
            Record(read, error, OpenLoop.Latency(due, time.GetElapsedTime(start)));
        }
    }

    /// <summary>Stops the load and breaks off a request under way. Called from another thread.</summary>
    public void Stop()
    {
        _stopped = true;
        _connection.Close();
    }

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    private static byte[] Login(string user, string token) =>
        Encoding.UTF8.GetBytes(
            FormattableString.Invariant(
                $"*3\r\n$4\r\nAUTH\r\n${user.Length}\r\n{user}\r\n${Encoding.UTF8.GetByteCount(token)}\r\n{token}\r\n"
            )
        );

    private void Record(bool read, string? error, TimeSpan latency)
    {
        if (error is null)
        {
            Measures.Done(read, latency);
        }
        else if (!_stopped)
        {
            Measures.Fail(error);
        }
    }

    private (bool Read, string? Error) One()
    {
        var read = _random.Next(100) < options.ReadPercent;
        var key = zipf is null ? _random.Next(options.Keys) : zipf.Next(_random) - 1;
        return (read, Try(read, key));
    }

    /// <summary>
    /// Sends one request and its retries, always with the same bytes: the request id marks them as the same write. Returns null if it
    /// succeeded, else the kind of error.
    /// </summary>
    private string? Try(bool read, int key)
    {
        var request = (read ? _gets : _puts)[_node].For(key, _random);
        for (var tries = 0; ; tries++)
        {
            var error = Once(read, request);
            if (error is null || tries >= options.Retries || _stopped || ((error.StartsWith('4') && error != "429") || error == "ERR"))
            {
                return error;
            }

            Measures.Retries++;
            PreciseSleep.For(TimeSpan.FromMilliseconds(Math.Min(100, 1 << Math.Min(tries, 7))));
        }
    }

    private string? Once(bool read, ReadOnlyMemory<byte> request)
    {
        try
        {
            if (!_connection.IsOpen)
            {
                _connection.Open(options.Nodes[_node]);
            }

            _connection.Ask(request);
            if (!_connection.IsOpen)
            {
                _node = (_node + 1) % options.Nodes.Count; // the node closed the connection: it is about to stop
            }

            Measures.Misses += _connection.Reader.IsMiss ? 1 : 0;
            return _connection.Reader.Problem;
        }
        catch (SocketException e)
        {
            var opened =
                e.SocketErrorCode
                is not (
                    SocketError.ConnectionRefused
                    or SocketError.HostUnreachable
                    or SocketError.NetworkUnreachable
                    or SocketError.HostNotFound
                );
            _node = (_node + 1) % options.Nodes.Count;
            if (!opened)
            {
                PreciseSleep.For(PauseAfterRefusal);
            }

            return !opened ? "refused"
                : e.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock or SocketError.TryAgain ? "timeout"
                : "broken";
        }
        catch (InvalidOperationException) // also the ObjectDisposedException of a closed socket
        {
            return "stopped";
        }
        catch (InvalidDataException)
        {
            return "garbled";
        }
    }
}
