using System.Net.Sockets;
using System.Text;

namespace Toystore.Benchmarks.Soak;

/// <summary>
/// One Redis connection for inline commands, whose values have no line breaks. Unlike StackExchange.Redis, it can block, and it sends
/// nothing of its own.
/// </summary>
internal sealed class InlineConnection : IDisposable
{
    private readonly TcpClient _client;
    private readonly StreamReader _replies;
    private readonly RequestCounts _counts;

    /// <summary>Connects to a port of this machine.</summary>
    public InlineConnection(int port, RequestCounts counts)
    {
        _client = new TcpClient("127.0.0.1", port) { NoDelay = true, ReceiveTimeout = 60_000 };
        _replies = new StreamReader(_client.GetStream());
        _counts = counts;
    }

    /// <summary>Sends commands as one pipeline, and waits for their replies.</summary>
    public void Run(params string[] commands)
    {
        Send(commands);
        foreach (var _ in commands)
        {
            Receive();
        }
    }

    /// <summary>Sends commands without waiting.</summary>
    public void Send(params string[] commands)
    {
        _counts.Requests += commands.Length;
        _client.GetStream().Write(Encoding.ASCII.GetBytes(string.Join("\r\n", commands) + "\r\n"));
    }

    /// <summary>Reads one reply, and returns its first line without the type. Counts and prints errors.</summary>
    public string Receive()
    {
        var line = _replies.ReadLine() ?? throw new IOException("A node has closed the connection.");
        switch (line[0])
        {
            case '-':
                _counts.Errors++;
                Console.Error.WriteLine(line);
                break;
            case '$' when line != "$-1":
                _replies.ReadLine();
                break;
            case '*':
                for (var left = int.Parse(line.AsSpan(1), provider: null); left > 0; left--)
                {
                    Receive();
                }

                break;
        }

        return line[1..];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _replies.Dispose();
        _client.Dispose();
    }
}

/// <summary>The totals of several connections that one thread uses at a time.</summary>
internal sealed class RequestCounts
{
    /// <summary>The number of commands sent.</summary>
    public long Requests { get; set; }

    /// <summary>The number of error replies.</summary>
    public long Errors { get; set; }
}
