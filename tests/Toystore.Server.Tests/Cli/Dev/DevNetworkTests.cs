using System.IO.Pipelines;
using System.Net;
using Toystore.Cli.Dev;
using Toystore.Core.Placement;
using Toystore.Node.Membership;
using Toystore.Node.Peers;

namespace Toystore.Tests.Cli.Dev;

/// <summary>What the nodes of a local cluster notice of its network.</summary>
public sealed class DevNetworkTests : IDisposable
{
    private const string Here = "127.0.0.1:9101";
    private const string There = "127.0.0.1:9102";

    private static readonly DevFaults Cut = new()
    {
        Cuts =
        [
            [Here],
        ],
    };
    private static readonly DevFaults Late = new() { LateBy = new Dictionary<string, double> { [Here] = 200 } };

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;
    private readonly ManualTime _time = new();
    private readonly DevNetwork _network;

    public DevNetworkTests() => _network = new DevNetwork(new DevLayout(_directory), Here, _time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string FaultsFile => Path.Combine(_directory, "faults.json");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_cut_separates_its_two_sides_and_nobody_else()
    {
        var members = DevCluster.New(Guid.Empty, 5, 1, 3, null, null, "fsync").Members;
        var faults = new DevFaults
        {
            Cuts =
            [
                [members[0].Peer, members[1].Peer],
                [members[4].Peer],
            ],
        };
        Assert.Equal(["n1 n2", "n3 n4", "n5"], faults.Sides(members).Select(side => string.Join(' ', side.Select(member => member.Id))));
        Assert.True(faults.Separate(members[0].Peer, members[2].Peer));
        Assert.False(faults.Separate(members[0].Peer, members[1].Peer));
        Assert.Single(DevFaults.None.Sides(members));
    }

    [Fact]
    public void Packets_are_lost_across_a_cut_and_late_from_a_slow_node()
    {
        var sent = new Packets();
        var gossip = new DevGossip(sent, _network);
        Assert.True(Endpoint.TryParse(There, out var there));
        gossip.Send(there, [1]);
        Become(Cut);
        gossip.Send(there, [2]);
        Become(Late);
        gossip.Send(there, [3]);
        Assert.Equal([1], sent.Sent);
        _time.Advance(TimeSpan.FromMilliseconds(199));
        Assert.Equal([1], sent.Sent);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal([1, 3], sent.Sent);
    }

    [Fact]
    public async Task Across_a_cut_connections_are_open_and_silent_and_what_was_written_arrives_when_it_is_healed()
    {
        var arrived = new Pipe();
        var wire = new Wire(arrived.Reader);
        var connection = await new DevTransport(new Connections(wire), _network).ConnectAsync(IPEndPoint.Parse(There), Cancel);
        Become(Cut);

        var writing = connection.WriteAsync(new byte[] { 1 }, CancellationToken.None).AsTask();
        await arrived.Writer.WriteAsync(new byte[] { 2 }, Cancel);
        await arrived.Writer.CompleteAsync(); // the other process has ended, which nobody hears of either
        var reading = connection.Input.ReadAsync(Cancel).AsTask();
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.False(writing.IsCompleted || reading.IsCompleted);
        Assert.Empty(wire.Written);

        File.Delete(FaultsFile);
        await PassAsync(Task.WhenAll(writing, reading));
        Assert.Equal([1], wire.Written);
        Assert.Equal(2, (await reading).Buffer.FirstSpan[0]);
    }

    [Fact]
    public async Task A_connection_that_is_closed_across_a_cut_keeps_nobody_waiting()
    {
        var connection = await new DevTransport(new Connections(new Wire()), _network).ConnectAsync(IPEndPoint.Parse(There), Cancel);
        Become(Cut);
        var writing = connection.WriteAsync(new byte[] { 1 }, CancellationToken.None).AsTask();
        connection.Dispose();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
    }

    [Fact]
    public async Task Connecting_across_a_cut_hangs_until_it_is_cancelled()
    {
        Become(Cut);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var connecting = new DevTransport(new Connections(new Wire()), _network)
            .ConnectAsync(IPEndPoint.Parse(There), timeout.Token)
            .AsTask();
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.False(connecting.IsCompleted);
        timeout.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Theory]
    [InlineData(0, 1, "40 40 40 40 40")]
    [InlineData(0, 2, "40 0 40 0 40")]
    [InlineData(2, 1, "0 0 40 40 40")]
    public void Half_the_delay_applies_each_way_between_regions_or_else_zones_or_else_nodes(int regions, int zones, string milliseconds)
    {
        var cluster =
            regions > 0
                ? DevCluster.InRegions(Guid.Empty, regions, hasWitness: false, ["east"], "os")
                : DevCluster.New(Guid.Empty, 6, zones, 3, null, null, "os");
        var network = Distant(cluster);
        Assert.Equal(
            milliseconds,
            string.Join(' ', cluster.Members.Skip(1).Select(other => network.DelayOf(Here, other.Peer).Milliseconds))
        );
    }

    [Fact]
    public void A_cut_link_separates_only_its_two_regions_including_nodes_that_join_them()
    {
        var cluster = DevCluster.InRegions(Guid.Empty, 2, hasWitness: true, ["east", "west", "witness"], "os");
        var network = Distant(cluster);
        var cut = DevFaults.None.WithLink("west", "east", isCut: true);
        Become(cut);
        Assert.Equal(["n4", "n5", "n6"], cluster.Members.Where(other => network.IsCut(Here, other.Peer)).Select(other => other.Id));

        var added = cluster.Next();
        var west = cluster.Members[3].Peer;
        DevCluster.WriteAdded(new DevLayout(_directory).ClusterFile, [added]);
        Assert.True(network.IsCut(added.Peer, west));
        Become(cut.WithLink("east", "west", isCut: false));
        Assert.False(network.IsCut(Here, west));
    }

    [Fact]
    public async Task Many_writes_and_their_answers_share_one_delay_each_way()
    {
        var arrived = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline));
        var wire = new Wire(arrived.Reader);
        using var connection = await new DevTransport(new Connections(wire), _network).ConnectAsync(IPEndPoint.Parse(There), Cancel);
        Become(
            new DevFaults
            {
                LateBy = new Dictionary<string, double> { [Here] = 200, [There] = 200 },
            }
        );
        byte[] bytes = [.. Enumerable.Range(0, 100).Select(static number => (byte)number)];
        foreach (var piece in bytes.Chunk(1))
        {
            Assert.True(connection.WriteAsync(piece, Cancel).AsTask().IsCompletedSuccessfully);
            await arrived.Writer.WriteAsync(piece, Cancel);
        }

        await arrived.Writer.CompleteAsync();
        using var received = new MemoryStream();
        var reading = connection.Input.CopyToAsync(received, Cancel);
        _time.Advance(TimeSpan.FromMilliseconds(199));
        Assert.Equal((0, 0L), (wire.Written.Count, received.Length));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        await reading;
        Assert.Equal(bytes, wire.Written);
        Assert.Equal(bytes, received.ToArray());
    }

    [Fact]
    public async Task Bytes_do_not_overtake_those_in_flight_when_the_delay_ends()
    {
        using var wire = new Wire();
        var line = new DelayLine(_network, Here, There, wire.WriteAsync, Cancel);
        Become(Late);
        await line.SendAsync(new byte[] { 1 }, Cancel);
        Become(DevFaults.None);
        await line.SendAsync(new byte[] { 2 }, Cancel);
        await PassAsync(line.Arrival);
        Assert.Equal([1, 2], wire.Written);
    }

    [Fact]
    public async Task A_sender_waits_while_the_window_is_full()
    {
        var line = new DelayLine(_network, Here, There, static (_, _) => default, Cancel);
        Become(Late);
        await line.SendAsync(new byte[DelayLine.WindowBytes], Cancel);
        var sending = line.SendAsync(new byte[1], Cancel).AsTask();
        Assert.False(sending.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(200));
        await sending;
    }

    private DevNetwork Distant(DevCluster cluster)
    {
        var layout = new DevLayout(_directory);
        File.WriteAllText(layout.ClusterFile, cluster.ToJson());
        layout.WriteDelay(TimeSpan.FromMilliseconds(80));
        return new DevNetwork(layout, Here, _time);
    }

    private void Become(DevFaults faults)
    {
        faults.Write(FaultsFile);
        _time.Advance(TimeSpan.FromMilliseconds(5));
    }

    // What waits goes on after its timer on threads of its own.
    private async Task PassAsync(Task task)
    {
        while (!task.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(20));
            await Task.Yield();
        }
    }

    private sealed class Packets : IGossipTransport
    {
        public List<int> Sent { get; } = [];

        public SynchronizationContext? Home => null;

        public ValueTask StartAsync(GossipReceiver receiver, CancellationToken cancellationToken) => default;

        public void Send(Endpoint to, ReadOnlySpan<byte> packet) => Sent.Add(packet[0]);

        public ValueTask DisposeAsync() => default;
    }

    private sealed class Connections(PeerWire wire) : IPeerTransport
    {
        public SynchronizationContext? Home => null;

        public ValueTask<PeerWire> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken) => new(wire);

        public ValueTask<IPeerListener> ListenAsync(PeerServer server, EndPoint endpoint, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }

    private sealed class Wire(PipeReader? input = null) : PeerWire
    {
        public List<byte> Written { get; } = [];

        public override PipeReader Input { get; } = input ?? PipeReader.Create(Stream.Null);

        public override string Remote => There;

        public override CancellationToken Closed => CancellationToken.None;

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken)
        {
            Written.AddRange(frames.Span);
            return default;
        }

        public override void Abort() { }

        public override void Dispose() { }
    }
}
