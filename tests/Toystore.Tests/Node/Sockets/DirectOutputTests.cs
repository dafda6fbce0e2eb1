using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Toystore.Node.Sockets;

namespace Toystore.Tests.Node.Sockets;

/// <summary>Nobody sends what is in the pipe here, so each test sees which way the bytes take.</summary>
public sealed class DirectOutputTests : IDisposable
{
    private readonly Socket _near = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _far;
    private readonly Pipe _pipe = new();
    private readonly DirectOutput _output;

    public DirectOutputTests()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _near.Connect(listener.LocalEndPoint!);
        _far = listener.Accept();
        _output = new DirectOutput(_near, _pipe.Writer);
        _near.Blocking = false;
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
    }

    [Fact]
    public async Task Bytes_that_the_socket_takes_do_not_pass_the_pipe()
    {
        _output.Write("flushed "u8);
        await _output.FlushAsync(Cancel);
        await _output.WriteAsync("written"u8.ToArray(), Cancel);
        Assert.Equal(("", "flushed written"), (TakeQueued(), await ReceiveAllAsync()));
    }

    [Fact]
    public async Task Bytes_stay_behind_those_in_the_pipe_until_these_are_sent()
    {
        "long "u8.CopyTo(_output.GetSpan(1 << 20)); // more than its own buffer has
        _output.Advance(5);
        await _output.FlushAsync(Cancel);
        await _output.WriteAsync("behind"u8.ToArray(), Cancel);
        Assert.Equal("long behind", TakeQueued());

        _output.NoteSent("long behind".Length);
        await _output.WriteAsync("direct"u8.ToArray(), Cancel);
        Assert.Equal(("", "direct"), (TakeQueued(), await ReceiveAllAsync()));
    }

    private string TakeQueued()
    {
        if (!_pipe.Reader.TryRead(out var read))
        {
            return "";
        }

        var text = Encoding.ASCII.GetString(read.Buffer);
        _pipe.Reader.AdvanceTo(read.Buffer.End);
        return text;
    }

    private async Task<string> ReceiveAllAsync()
    {
        _near.Shutdown(SocketShutdown.Send);
        using var received = new StreamReader(new NetworkStream(_far));
        return await received.ReadToEndAsync(Cancel);
    }
}
