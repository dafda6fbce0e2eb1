using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Toystore.Simulation.Linearizability;

/// <summary>A connection to a real server. Its methods block, and throw an <see cref="IOException"/> if it has broken.</summary>
internal sealed class RedisWire : IDisposable
{
    private readonly StreamReader _reader;

    private RedisWire(Socket socket) => _reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));

    /// <summary>Returns a connection; null if the server takes none.</summary>
    public static RedisWire? TryConnect(EndPoint server)
    {
        var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(server);
            return new RedisWire(socket);
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    /// <summary>Sends a pipeline with one write.</summary>
    public void Send(IEnumerable<Call> pipeline)
    {
        var commands = pipeline.SelectMany(static call => call.Request.ToSend());
        var parts = commands.SelectMany(static words =>
            words.Select(static word => $"${word.Length}\r\n{word}\r\n").Prepend($"*{words.Length}\r\n")
        );
        _reader.BaseStream.Write(Encoding.ASCII.GetBytes(string.Concat(parts)));
    }

    /// <summary>Returns the answer to the next call of the pipeline.</summary>
    public Answer Receive(Call call) => call.Request.ToSend().Select(_ => Read()).ToList()[^1];

    public void Dispose() => _reader.Dispose();

    private Answer Read() =>
        ReadLine() switch
        {
            "$-1" or "*-1" => Answer.Nil,
            ['$', ..] => Answer.Bulk(ReadLine()),
            ['-', .. var message] => Answer.Error(message),
            ['*', .. var count] => Answer.Array(Enumerable.Range(0, int.Parse(count, CultureInfo.InvariantCulture)).Select(_ => Read())),
            var line => new Answer(line[1..]),
        };

    // StreamReader.ReadLine would return the part of a line that a killed server has sent.
    private string ReadLine()
    {
        var line = new StringBuilder();
        for (var next = _reader.Read(); next != '\n'; next = _reader.Read())
        {
            line.Append(next < 0 ? throw new EndOfStreamException() : (char)next);
        }

        return line.ToString(0, line.Length - 1);
    }
}
