using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>A connection that sends requests and takes replies as bytes, and understands no more of them than where they end.</summary>
internal sealed class RawRedis : IDisposable
{
    private readonly TcpClient _client;
    private readonly BufferedStream _stream;

    private RawRedis(TcpClient client)
    {
        _client = client;
        _stream = new BufferedStream(client.GetStream());
    }

    /// <summary>The address of this client, as a node names it.</summary>
    public string Address => $"127.0.0.1:{((IPEndPoint)_client.Client.LocalEndPoint!).Port}";

    public static Task<RawRedis> ConnectAsync(int port, CancellationToken cancellationToken) =>
        ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), cancellationToken);

    public static async Task<RawRedis> ConnectAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(address, cancellationToken);
        return new RawRedis(client);
    }

    /// <summary>Sends a request, and returns the whole reply: a character for each byte.</summary>
    public string Ask(params IReadOnlyList<string> words)
    {
        Send(Request(words));
        return Reply();
    }

    /// <summary>Sends a request until its reply is no error. It must be safe to repeat.</summary>
    public async Task<string> AskUntilAnsweredAsync(IReadOnlyList<string> words, CancellationToken cancellationToken)
    {
        var reply = "";
        try
        {
            await Polling.UntilAsync(
                $"{string.Join(' ', words)} is answered",
                () => (reply = Ask(words)) is not ['-', ..],
                cancellationToken
            );
        }
        catch (Xunit.Sdk.TrueException)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"The last reply: {reply}");
            throw;
        }

        Assert.NotEmpty(reply);
        return reply;
    }

    /// <summary>Returns the strings and numbers of a reply, with spaces between them.</summary>
    public static string Words(string reply) =>
        string.Join(' ', reply.Split("\r\n")[..^1].Where(line => line[0] is not ('*' or '$')).Select(line => line.TrimStart(':', '+')));

    /// <summary>A request as bytes: a character for each.</summary>
    public static string Request(IReadOnlyList<string> words) =>
        $"*{words.Count}\r\n" + string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"));

    /// <summary>Sends bytes: a character for each.</summary>
    public void Send(string bytes) => _client.GetStream().Write(Encoding.Latin1.GetBytes(bytes)); // not buffered: messages may wait to be read

    /// <summary>The next reply; what has come of it if the other side closes the connection.</summary>
    public string Reply()
    {
        var line = Line();
        if (line.Length == 0 || line[0] is '+' or '-' or ':' or '_' or ',' or '#' or '(')
        {
            return line;
        }

        var number = int.Parse(line.AsSpan(1), CultureInfo.InvariantCulture);
        return line[0] is '$' or '='
            ? number < 0
                ? line
                : line + Bytes(number + 2)
            : line + string.Concat(Enumerable.Range(0, Math.Max(0, line[0] == '%' ? 2 * number : number)).Select(_ => Reply()));
    }

    /// <summary>Says that nothing more will come, and still listens.</summary>
    public void EndSending() => _client.Client.Shutdown(SocketShutdown.Send);

    public void Dispose() => _client.Dispose();

    private string Line()
    {
        var line = new StringBuilder();
        while (_stream.ReadByte() is >= 0 and var value)
        {
            line.Append((char)value);
            if (value == '\n')
            {
                break;
            }
        }

        return line.ToString();
    }

    private string Bytes(int count)
    {
        var bytes = new byte[count];
        _stream.ReadExactly(bytes);
        return Encoding.Latin1.GetString(bytes);
    }
}
