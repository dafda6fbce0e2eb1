using System.Net;
using System.Net.Sockets;
using Toystore.Sockets;

namespace Toystore.Tests.Abstractions.Sockets;

[Integration]
public sealed class HappyEyeballsTests
{
    private static readonly IPAddress First = IPAddress.Parse("127.0.0.2");
    private static readonly IPAddress Second = IPAddress.Parse("127.0.0.3");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_silent_address_does_not_keep_the_next_one_waiting()
    {
        using var answers = Listen(Second, 0);
        var port = ((IPEndPoint)answers.LocalEndPoint!).Port;
        using var silent = new SilentAddress(First, port);
        using var connected = await HappyEyeballs.ConnectAsync([First, Second], port, TimeProvider.System, Cancel);
        Assert.Equal(Second, ((IPEndPoint)connected.RemoteEndPoint!).Address);
    }

    [Fact]
    public async Task An_address_that_refuses_gives_way_at_once()
    {
        using var answers = Listen(Second, 0);
        using var connected = await HappyEyeballs.ConnectAsync(
            [First, Second],
            ((IPEndPoint)answers.LocalEndPoint!).Port,
            new FakeTimeProvider(),
            Cancel
        );
        Assert.Equal(Second, ((IPEndPoint)connected.RemoteEndPoint!).Address);
    }

    [Fact]
    public async Task The_connection_is_refused_if_all_addresses_refuse()
    {
        int port;
        using (var closed = Listen(First, 0))
        {
            port = ((IPEndPoint)closed.LocalEndPoint!).Port;
        }

        var problem = await Assert.ThrowsAsync<SocketException>(() =>
            HappyEyeballs.ConnectAsync([First, Second], port, TimeProvider.System, Cancel)
        );
        Assert.Equal(SocketError.ConnectionRefused, problem.SocketErrorCode);
    }

    [Fact]
    public async Task Cancelling_throws_with_the_token_of_the_caller()
    {
        using var silent = new SilentAddress(First);
        using var stopping = new CancellationTokenSource();
        var connecting = HappyEyeballs.ConnectAsync([First], silent.Port, TimeProvider.System, stopping.Token);
        stopping.Cancel();
        Assert.Equal(stopping.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting)).CancellationToken);
    }

    private static Socket Listen(IPAddress address, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen(0);
        return socket;
    }
}
