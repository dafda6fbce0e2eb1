using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Node.Peers;

/// <summary>A node asks who has its id at an address, over real sockets on loopback.</summary>
public sealed class IdHolderTests
{
    private readonly FakeLogger _log = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_recognizes_itself_under_a_host_name_and_logs_no_warning()
    {
        var address = Neighbours.FreePort();
        await using var node = await StartAsync(1, address);
        Assert.Equal(IdHolder.ThisProcess, await node.FindHolderAsync(new DnsEndPoint("localhost", address.Port), Cancel));
        Assert.DoesNotContain(_log.Collector.GetSnapshot(), record => record.Level >= LogLevel.Warning);
    }

    [Fact]
    public async Task Only_a_process_with_the_same_id_counts_as_another_holder()
    {
        var ofSameId = Neighbours.FreePort();
        var ofOtherId = Neighbours.FreePort();
        await using var node = await StartAsync(1, Neighbours.FreePort());
        await using var sameId = await StartAsync(1, ofSameId);
        await using var otherId = await StartAsync(2, ofOtherId);
        Assert.Equal(IdHolder.AnotherProcess, await node.FindHolderAsync(ofSameId, Cancel));
        Assert.Equal(IdHolder.Nobody, await node.FindHolderAsync(ofOtherId, Cancel));
        Assert.Equal(IdHolder.Nobody, await node.FindHolderAsync(Neighbours.FreePort(), Cancel));
    }

    [Fact]
    [Slow]
    public async Task A_process_that_accepts_and_stays_silent_is_unidentified()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var node = await StartAsync(1, Neighbours.FreePort(), connectSeconds: 5);
        Assert.Equal(IdHolder.Unidentified, await node.FindHolderAsync(silent.LocalEndpoint, Cancel));
    }

    private async Task<PeerNetwork> StartAsync(ulong id, IPEndPoint address, int connectSeconds = 20)
    {
        var self = new Member(new NodeId(id), new Endpoint("127.0.0.1", address.Port));
        var network = new PeerNetwork(
            new PeerOptions
            {
                Cluster = Neighbours.Cluster,
                Self = self.Id,
                ConnectTimeout = TimeSpan.FromSeconds(connectSeconds),
            },
            Topology.Found(Neighbours.Cluster, [self], new Quorums(1, 1, 1), []),
            listen: null,
            new TcpTransport(NullLoggerFactory.Instance),
            TimeProvider.System,
            new Random(1),
            new NodeLogs(_log)
        );
        await network.StartAsync(new Overloaded(), Cancel);
        return network;
    }

    private sealed class Overloaded : IPeerHandler
    {
        public ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken) => new(PeerReply.Overloaded.Instance);
    }
}
