using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Client;
using Toystore.Tests.Abstractions.Sockets;

namespace Toystore.Tests.Client;

[Integration]
public sealed class NodeSenderTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_node_is_reached_though_the_first_address_of_its_host_is_silent()
    {
        await using var node = await ScriptedNode.StartAsync(200, "here");
        IPAddress[] both = [IPAddress.Parse("127.0.0.6"), IPAddress.Loopback];
        using var silent = new SilentAddress(both[0], node.Address.Port);
        var options = new ToystoreHttpOptions
        {
            Nodes = [new UriBuilder(node.Address) { Host = "two-addresses" }.Uri],
            ConnectTimeout = WaitTimeout,
            RingInterval = null,
            Seams = new ClientSeams { LookUp = (_, _) => Task.FromResult(both) },
        };
        using var sender = new NodeSender(options, NullLogger.Instance);
        var sent = await sender.SendAsync(
            CallKind.Read,
            uri => new HttpRequestMessage(HttpMethod.Get, uri),
            WaitTimeout,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(HttpStatusCode.OK, Assert.IsType<Sent.Answered>(sent).Answer.Status);
    }

    [Fact]
    public async Task The_first_call_succeeds_though_every_lookup_takes_longer_than_its_time_limit()
    {
        await using var node = await ScriptedNode.StartAsync(200, "here");
        var time = new FakeTimeProvider();
        var isAsked = new TaskCompletionSource();
        var options = new ToystoreHttpOptions
        {
            Nodes = [new UriBuilder(node.Address) { Host = "slow" }.Uri],
            RingInterval = null,
            TimeProvider = time,
            Seams = new ClientSeams { LookUp = LookUpAsync },
        };
        using var sender = new NodeSender(options, NullLogger.Instance);
        var cancel = TestContext.Current.CancellationToken;
        var sending = sender.SendAsync(CallKind.Read, uri => new HttpRequestMessage(HttpMethod.Get, uri), options.Timeout, cancel);
        await isAsked.Task;
        time.Advance(2 * options.Timeout);
        Assert.Equal(HttpStatusCode.OK, Assert.IsType<Sent.Answered>(await sending).Answer.Status);

        async Task<IPAddress[]> LookUpAsync(string host, CancellationToken cancellationToken)
        {
            var answered = Task.Delay(2 * TimeSpan.FromSeconds(5), time, cancellationToken);
            isAsked.TrySetResult();
            await answered;
            return [IPAddress.Loopback];
        }
    }

    [Fact]
    public async Task A_node_that_accepts_no_connection_is_given_up_after_the_connect_timeout()
    {
        await using var node = await ScriptedNode.StartAsync(200);
        using var silent = new SilentAddress(IPAddress.Parse("127.0.0.6"), node.Address.Port);
        var sent = await SendAsync(new UriBuilder(node.Address) { Host = "127.0.0.6" }.Uri);
        Assert.Contains("(no connection within 0.5 s)", Assert.IsType<Sent.Nowhere>(sent).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tls_handshake_may_take_longer_than_the_connect_timeout()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var sending = SendAsync(new Uri($"https://{listener.LocalEndpoint}"));
        using var accepted = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<TimeoutException>(() =>
            sending.WaitAsync(TimeSpan.FromSeconds(1), TimeProvider.System, TestContext.Current.CancellationToken)
        );
        accepted.Close();
        Assert.IsType<Sent.Nowhere>(await sending);
    }

    private static async Task<Sent> SendAsync(Uri node)
    {
        var options = ToystoreHttpOptions.ForCommandLine([node]) with { ConnectTimeout = TimeSpan.FromSeconds(0.5) };
        using var sender = new NodeSender(options, NullLogger.Instance);
        return await sender.SendAsync(
            CallKind.Read,
            uri => new HttpRequestMessage(HttpMethod.Get, uri),
            WaitTimeout,
            TestContext.Current.CancellationToken
        );
    }
}
