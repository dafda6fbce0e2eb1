using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Node.Peers;
using Toystore.Tests.Abstractions.Sockets;

namespace Toystore.Tests.Node.Peers;

[Integration]
public sealed class TcpTransportTests
{
    [Fact]
    public async Task A_member_is_reached_though_the_first_address_of_its_host_is_silent()
    {
        IPAddress[] both = [IPAddress.Parse("127.0.0.4"), IPAddress.Parse("127.0.0.5")];
        using var member = new TcpListener(both[1], 0);
        member.Start();
        using var silent = new SilentAddress(both[0], ((IPEndPoint)member.LocalEndpoint).Port);
        var transport = new TcpTransport(NullLoggerFactory.Instance, (_, _) => Task.FromResult(both));
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(30));
        using var wire = await transport.ConnectAsync(new DnsEndPoint("two-addresses", silent.Port), timeout.Token);
        using var accepted = await member.AcceptSocketAsync(timeout.Token);
        Assert.Equal(both[1], ((IPEndPoint)accepted.LocalEndPoint!).Address);
    }

    [Fact]
    public async Task A_member_is_reached_though_each_lookup_takes_longer_than_a_connection_may()
    {
        using var member = new TcpListener(IPAddress.Loopback, 0);
        member.Start();
        var name = new DnsEndPoint("slow", ((IPEndPoint)member.LocalEndpoint).Port);
        var firstLookup = new TaskCompletionSource<IPAddress[]>();
        var lookups = new Queue<Task<IPAddress[]>>([firstLookup.Task, new TaskCompletionSource<IPAddress[]>().Task]);
        var transport = new TcpTransport(NullLoggerFactory.Instance, (_, _) => lookups.Dequeue());

        var problem = await Assert.ThrowsAsync<IOException>(async () => await transport.ConnectAsync(name, new(canceled: true)));
        Assert.Contains("DNS", problem.Message, StringComparison.Ordinal);

        firstLookup.SetResult([IPAddress.Loopback]);
        using var wire = await transport.ConnectAsync(name, TestContext.Current.CancellationToken);
        using var accepted = await member.AcceptSocketAsync(TestContext.Current.CancellationToken);
        Assert.True(accepted.Connected);
    }
}
