using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Toystore.Node.Sockets;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Node.Sockets;

[Integration]
public sealed class SocketLoopTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly Socket _client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private SocketLoops _loops = null!;
    private IConnectionListener _listener = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _loops = new SocketLoops(2, _time);
        _listener = await _loops.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _listener.DisposeAsync();
        _loops.Dispose();
    }

    [Fact]
    public async Task More_bytes_than_any_buffer_holds_come_back_in_order()
    {
        await _loops.ConnectAsync(_client, _listener.EndPoint, Cancel);
        var near = _loops.Serve(_client);
        var far = (await _listener.AcceptAsync(Cancel))!;
        var echoing = far.Transport.Input.CopyToAsync(far.Transport.Output, Cancel);
        var sent = new byte[24 << 20];
        var received = new byte[24 << 20];
        new Random(1).NextBytes(sent);
        var sending = near.Output.WriteAsync(sent, Cancel);
        await near.Input.AsStream().ReadExactlyAsync(received, Cancel);
        await sending;
        Assert.True(sent.AsSpan().SequenceEqual(received));

        await near.DisposeAsync();
        await echoing;
        await far.DisposeAsync();
    }

    // Nobody reads at first, so some pieces go straight to the socket, some in part, and some wait behind these.
    [Fact]
    public async Task Pieces_arrive_in_order_whether_the_socket_takes_them_at_once_or_not()
    {
        await _client.ConnectAsync(_listener.EndPoint, Cancel);
        await using var served = (await _listener.AcceptAsync(Cancel))!;
        var random = new Random(1);
        var output = served.Transport.Output;
        var sent = new byte[48 << 20];
        var received = new byte[48 << 20];
        using var stream = new NetworkStream(_client);
        random.NextBytes(sent);
        var read = 0;
        var waits = 0;
        for (var at = 0; at < sent.Length; )
        {
            var piece = sent.AsMemory(at, Math.Min(sent.Length - at, random.Next(1 << random.Next(17))));
            at += piece.Length;
            if (random.Next(2) == 0 && at < sent.Length)
            {
                var before = output.UnflushedBytes;
                output.Write(piece.Span);
                Assert.Equal(before + piece.Length, output.UnflushedBytes);
                continue;
            }

            var flushing = output.WriteAsync(piece, Cancel).AsTask();
            waits += flushing.IsCompleted ? 0 : 1;
            while (!flushing.IsCompleted && read < at)
            {
                read += await stream.ReadAsync(received.AsMemory(read, Math.Min(at - read, 100_000)), Cancel);
            }

            await flushing;
        }

        await stream.ReadExactlyAsync(received.AsMemory(read), Cancel);
        Assert.True(sent.AsSpan().SequenceEqual(received));
        Assert.NotEqual(0, waits);
    }

    [Fact]
    public async Task Bytes_that_were_not_flushed_are_sent_before_the_end_and_those_of_a_cancelled_write_are_not()
    {
        await _client.ConnectAsync(_listener.EndPoint, Cancel);
        using var answer = new StreamReader(new NetworkStream(_client));
        await using (var served = (await _listener.AcceptAsync(Cancel))!)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                served.Transport.Output.WriteAsync("never"u8.ToArray(), new CancellationToken(canceled: true)).AsTask()
            );
            served.Transport.Output.Write("bye"u8);
        }

        Assert.Equal("bye", await answer.ReadToEndAsync(Cancel));
    }

    [Fact]
    public async Task A_flush_says_that_it_was_cancelled_before_or_that_the_connection_is_over()
    {
        await _client.ConnectAsync(_listener.EndPoint, Cancel);
        await using var served = (await _listener.AcceptAsync(Cancel))!;
        var output = served.Transport.Output;
        var one = new byte[1];
        output.CancelPendingFlush();
        Assert.True((await output.WriteAsync(one, Cancel)).IsCanceled);
        Assert.False((await output.WriteAsync(one, Cancel)).IsCanceled);

        served.Abort();
        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Timeout.Infinite, served.ConnectionClosed));

        // The side that receives tells of the end, and the side that sends may end a moment later.
        await RedisServer.UntilAsync("a flush says so", async () => (await output.WriteAsync(one, Cancel)).IsCompleted);
    }

    // One event tells of the bytes and of their end.
    [Fact]
    public async Task A_half_closed_client_is_still_answered()
    {
        await _client.ConnectAsync(_listener.EndPoint, Cancel);
        using var answer = new StreamReader(new NetworkStream(_client));
        _client.Send("hello"u8);
        _client.Shutdown(SocketShutdown.Send);
        await using (var served = (await _listener.AcceptAsync(Cancel))!)
        {
            await served.Transport.Input.CopyToAsync(served.Transport.Output, Cancel);
            await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Timeout.Infinite, served.ConnectionClosed));
        }

        Assert.Equal("hello", await answer.ReadToEndAsync(Cancel));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_that_either_side_breaks_ends_its_reader_and_its_writer(bool isClient)
    {
        await _client.ConnectAsync(_listener.EndPoint, Cancel);
        await using var served = (await _listener.AcceptAsync(Cancel))!;
        var reading = served.Transport.Input.CopyToAsync(Stream.Null, Cancel);
        var writing = served.Transport.Output.WriteAsync(new byte[64 << 20], Cancel);
        Assert.False(writing.IsCompleted);
        if (isClient)
        {
            _client.Close(timeout: 0);
        }
        else
        {
            served.Abort();
        }

        Assert.True((await writing).IsCompleted);
        Assert.Equal(!isClient, await Record.ExceptionAsync(() => reading) is ConnectionAbortedException);
    }

    [Fact]
    public async Task An_address_where_nobody_listens_refuses()
    {
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var refused = await Assert.ThrowsAsync<SocketException>(() => _loops.ConnectAsync(_client, taken.LocalEndPoint!, Cancel).AsTask());
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 4)]
    public async Task Connections_of_the_gathering_port_share_half_of_the_loops(bool gathers, int used)
    {
        using var listener = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        using var loops = new SocketLoops(4, _time) { GatheringPort = gathers ? ((IPEndPoint)listener.LocalEndPoint!).Port : 1 };
        var found = new HashSet<SocketLoop?>();
        for (var count = 0; count < 8; count++)
        {
            using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await client.ConnectAsync(listener.LocalEndPoint!, Cancel);
            await using var connection = loops.Serve(await listener.AcceptAsync(Cancel));
            found.Add(connection.Features.Get<SocketLoop>());
        }

        Assert.Equal(used, found.Count);
    }

    [Fact]
    public async Task An_address_that_is_taken_says_so() =>
        await Assert.ThrowsAsync<AddressInUseException>(() => _loops.BindAsync(_listener.EndPoint, Cancel).AsTask());

    [Fact]
    public async Task A_thread_that_hangs_is_replaced()
    {
        using var loop = new SocketLoop(_time);
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var goesOn = new TaskCompletionSource();
        loop.Run(() =>
        {
            hangs.SetResult();
            goesOn.Task.Wait();
        });
        await hangs.Task;
        loop.Run(goesOn.SetResult);
        Assert.False(goesOn.Task.IsCompleted);
        _time.Advance(2 * SocketLoop.WaitTimeout);
        await goesOn.Task.WaitAsync(Cancel);
    }
}
