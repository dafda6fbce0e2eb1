using System.Buffers.Text;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;

namespace Toystore.Benchmarks;

/// <summary>
/// A load like that of <c>redis-benchmark -c 50</c>, which can also end each pipeline with <c>WAITAOF 1 1 0</c>. One thread serves all
/// connections. Compare its rates only with each other: its own use of the processors differs from that of <c>redis-benchmark</c>.
/// </summary>
/// <remarks>
/// All connections stay busy until the clock stops, and the pipelines that are then under way do not count. A replica of Redis reports a
/// sync when the next <c>WAITAOF</c> asks for it, or else once a second. Timing the last pipelines would add that idle time to a run.
/// </remarks>
internal static class PipelinedLoad
{
    /// <summary>The placeholder for the number of a random key. <c>redis-benchmark</c> puts twelve digits there, too.</summary>
    public const string Any = "__rand_int__";

    private const int Connections = 50;
    private const int ReplyBytesMax = 64 * 1024; // of one pipeline

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);

    /// <summary>Sends a request many times, and returns the requests per second. <c>WAITAOF</c> does not count as a request.</summary>
    /// <exception cref="InvalidOperationException">A request failed, or <c>WAITAOF</c> reported fewer than two disks.</exception>
    /// <exception cref="TimeoutException">The server has not replied for a minute.</exception>
    public static double Run(int port, int keys, string[] request, int pipeline, int requests, bool waitsForDisks)
    {
        var random = new Random();
        return Run(port, () => random.Next(keys), request, pipeline, waitsForDisks, answered => answered < requests);
    }

    /// <summary>
    /// Sends a request, with the key numbers that <paramref name="nextKey"/> returns, and returns the requests per second. After each
    /// pipeline it tells <paramref name="goesOn"/> how many requests have been answered so far, until that returns false.
    /// </summary>
    public static double Run(int port, Func<long> nextKey, string[] request, int pipeline, bool waitsForDisks, Func<long, bool> goesOn)
    {
        var text = string.Concat(Enumerable.Repeat(Encode(request), pipeline)) + (waitsForDisks ? Encode(["WAITAOF", "1", "1", "0"]) : "");
        var bytes = Encoding.ASCII.GetBytes(text);
        var places = Enumerable.Range(0, text.Length).Where(at => text.AsSpan(at).StartsWith(Any, StringComparison.Ordinal)).ToArray();
        var busy = new Dictionary<Socket, PipelineReplies>();
        try
        {
            for (var index = 0; index < Connections; index++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                busy.Add(socket, new PipelineReplies(pipeline, waitsForDisks));
                socket.Connect("127.0.0.1", port);
            }

            var clock = Stopwatch.StartNew();
            foreach (var socket in busy.Keys)
            {
                Send(socket);
            }

            var answered = 0L;
            while (busy.Count > 0)
            {
                foreach (var socket in Readable(busy.Keys).Where(each => busy[each].Receive(each)))
                {
                    if (clock.IsRunning)
                    {
                        answered += pipeline;
                    }

                    if (clock.IsRunning && goesOn(answered))
                    {
                        Send(socket);
                    }
                    else
                    {
                        clock.Stop();
                        busy.Remove(socket);
                        socket.Dispose();
                    }
                }
            }

            return answered / clock.Elapsed.TotalSeconds;
        }
        finally
        {
            foreach (var socket in busy.Keys)
            {
                socket.Dispose();
            }
        }

        void Send(Socket connection)
        {
            foreach (var place in places)
            {
                _ = Utf8Formatter.TryFormat(nextKey(), bytes.AsSpan(place), out _, new('D', 12));
            }

            connection.Send(bytes);
        }
    }

    private static string Encode(string[] words) =>
        $"*{words.Length}\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}";

    private static List<Socket> Readable(IEnumerable<Socket> sockets)
    {
        var readable = sockets.ToList();
        Socket.Select(readable, null, null, SilenceMax);
        return readable.Count > 0 ? readable : throw new TimeoutException("The server does not reply. Check that all its processes run.");
    }

    /// <summary>The replies to the pipeline that one connection has under way.</summary>
    private sealed class PipelineReplies(int requests, bool waitsForDisks)
    {
        private readonly byte[] _bytes = new byte[ReplyBytesMax];
        private int _received;
        private int _parsed;
        private int _replies;

        /// <summary>Reads what has arrived. Returns true after the last reply, and is then ready for the next pipeline.</summary>
        public bool Receive(Socket socket)
        {
            var count = socket.Receive(_bytes.AsSpan(_received));
            if (count == 0)
            {
                throw new InvalidOperationException("The server has closed a connection, or its replies are too long.");
            }

            _received += count;
            for (; _replies < requests + (waitsForDisks ? 1 : 0); _replies++)
            {
                var rest = _bytes.AsSpan(_parsed, _received - _parsed);
                if (LengthOfReply(rest) is not { } length)
                {
                    return false;
                }

                if (_replies == requests)
                {
                    RequireTwoDisks(rest[..length]);
                }

                _parsed += length;
            }

            _received = 0;
            _parsed = 0;
            _replies = 0;
            return true;
        }

        // Returns the length of the first reply, or null if it has not arrived in full.
        private static int? LengthOfReply(ReadOnlySpan<byte> bytes)
        {
            var length = bytes.IndexOf((byte)'\n') + 1;
            if (length == 0)
            {
                return null;
            }

            if (bytes[0] == '-')
            {
                throw new InvalidOperationException($"A request failed: {Encoding.ASCII.GetString(bytes[..length])}");
            }

            if (bytes[0] is (byte)'+' or (byte)':')
            {
                return length;
            }

            var size = int.Parse(bytes[1..(length - 2)], provider: null); // -1 for nil
            if (bytes[0] == '$')
            {
                length += size < 0 ? 0 : size + 2;
                return length <= bytes.Length ? length : null;
            }

            for (var element = 0; element < size; element++)
            {
                if (LengthOfReply(bytes[length..]) is not { } elementLength)
                {
                    return null;
                }

                length += elementLength;
            }

            return length;
        }

        // WAITAOF replies with two counts of synced logs: the primary's, and those of its two replicas.
        private static void RequireTwoDisks(ReadOnlySpan<byte> reply)
        {
            if (!reply.SequenceEqual("*2\r\n:1\r\n:1\r\n"u8) && !reply.SequenceEqual("*2\r\n:1\r\n:2\r\n"u8))
            {
                throw new InvalidOperationException($"WAITAOF did not report two disks: {Encoding.ASCII.GetString(reply)}");
            }
        }
    }
}
