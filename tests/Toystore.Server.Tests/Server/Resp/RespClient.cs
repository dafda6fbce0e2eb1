using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Toystore.Tests.Server.Resp;

/// <summary>
/// A connection of a Redis client, without a network. The server works on the thread that sends: once <see cref="SendAsync"/> has returned,
/// all that could begin of what was sent has begun.
/// </summary>
internal sealed class RespClient : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2); // longer than any timeout of the door

    private readonly Pipe _requests;
    private readonly Pipe _replies;
    private readonly Stream _reader;
    private readonly Task _served;
    private readonly ConnectionContext _connection;

    /// <summary>
    /// A client whose network takes <paramref name="unreadBytesMax"/> bytes that it has not read, and <paramref name="unsentBytesMax"/>
    /// that the server has not; 0 for any number.
    /// </summary>
    public RespClient(Func<ConnectionContext, Task> serve, IPAddress from, int unreadBytesMax = 0, int unsentBytesMax = 0)
    {
        _requests = new Pipe(
            new PipeOptions(
                null,
                PipeScheduler.Inline,
                PipeScheduler.Inline,
                unsentBytesMax,
                unsentBytesMax / 2,
                useSynchronizationContext: false
            )
        );
        _replies = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: unreadBytesMax,
                resumeWriterThreshold: unreadBytesMax / 2,
                useSynchronizationContext: false
            )
        );
        _reader = new BufferedStream(_replies.Reader.AsStream());
        var connection = new DefaultConnectionContext(
            "0",
            new DuplexPipe(_requests.Reader, _replies.Writer),
            new DuplexPipe(_replies.Reader, _requests.Writer)
        )
        {
            RemoteEndPoint = new IPEndPoint(from, 5),
        };
        connection.ConnectionClosed.Register(() => _replies.Reader.Complete());
        _connection = connection;
        _served = serve(connection);
    }

    /// <summary>Sends a request in words that a space parts, and returns the reply.</summary>
    public async Task<string> AskAsync(string words)
    {
        await SendAsync(words + "\r\n");
        return await ReplyAsync();
    }

    /// <summary>Sends bytes: a character for each.</summary>
    public async Task SendAsync(string bytes) =>
        await _requests.Writer.WriteAsync(Encoding.Latin1.GetBytes(bytes), TestContext.Current.CancellationToken);

    /// <summary>Ends when the server has let go of the connection.</summary>
    public Task Served => _served;

    /// <summary>Ends when there is something to read, and reads nothing.</summary>
    public Task ArrivalAsync() => BoundedAsync(PeekAsync(), "sent nothing");

    /// <summary>
    /// The next reply, a character for each byte: a line as it is, a string alone, an array in brackets; empty if the server has closed the
    /// connection.
    /// </summary>
    public async Task<string> ReplyAsync()
    {
        var reply = ReadAsync();
        await BoundedAsync(reply, "sent no whole reply");
        return await reply;
    }

    /// <summary>Closes the connection as a socket does, which the server notices without reading.</summary>
    public void Leave() => _connection.Abort();

    /// <summary>Closes the connection, and returns when the server has let go of it.</summary>
    public async ValueTask DisposeAsync()
    {
        await _requests.Writer.CompleteAsync();
        await BoundedAsync(_served, "kept a closed connection");
    }

    private static async Task BoundedAsync(Task task, string failure)
    {
        try
        {
            await task.WaitAsync(WaitTimeout, TimeProvider.System, TestContext.Current.CancellationToken);
        }
        catch (TimeoutException) when (!task.IsCompleted)
        {
            Assert.Fail($"The door has {failure} for {WaitTimeout.TotalSeconds} s: look for what the last request of this test waits for.");
        }
    }

    private async Task PeekAsync() =>
        _replies.Reader.AdvanceTo((await _replies.Reader.ReadAsync(TestContext.Current.CancellationToken)).Buffer.Start);

    private async Task<string> ReadAsync()
    {
        var line = await LineAsync();
        if (line.Length == 0 || line[0] is '+' or '-' or ':' or '_')
        {
            return line;
        }

        var number = int.Parse(line.AsSpan(1), CultureInfo.InvariantCulture);
        if (line[0] is '$' or '=')
        {
            var bytes = new byte[number + 2];
            await _reader.ReadExactlyAsync(number < 0 ? Memory<byte>.Empty : bytes, TestContext.Current.CancellationToken);
            return number < 0 ? line : Encoding.Latin1.GetString(bytes, 0, number);
        }

        var items = new List<string>();
        for (var left = line[0] == '%' ? 2 * number : number; left > 0; left--)
        {
            items.Add(await ReadAsync());
        }

        return $"[{string.Join(' ', items)}]";
    }

    private async Task<string> LineAsync()
    {
        var line = new StringBuilder();
        var next = new byte[1];
        while (await _reader.ReadAsync(next, TestContext.Current.CancellationToken) > 0 && next[0] != '\n')
        {
            line.Append((char)next[0]);
        }

        return line.ToString().TrimEnd('\r');
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
