using System.Buffers;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Tests.Node.Peers;

/// <summary>n1 and n2 over real sockets, while the topology of one or the other changes.</summary>
public sealed class GuestTests : IAsyncDisposable
{
    private static readonly NodeId One = new(1);
    private static readonly NodeId Two = new(2);

    private readonly IPEndPoint[] _places = [Neighbours.FreePort(), Neighbours.FreePort(), Neighbours.FreePort()];
    private readonly PeerNetwork _one;
    private readonly PeerNetwork _two;
    private readonly List<PeerRequest> _handled = [];
    private Func<PeerRequest, ValueTask<PeerReply>> _answer = static _ => new(PeerReply.Here.Instance);

    public GuestTests()
    {
        _one = Open(One);
        _two = Open(Two);
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    [Fact]
    public async Task A_non_member_may_only_ask_for_the_topology_and_to_join()
    {
        _two.Follow(Directory(1, [2, 3]));
        await _two.StartAsync(new Handler(this), Cancel);
        PeerRequest[] allowed =
        [
            new PeerRequest.AskTopology(default),
            Register(RegisterRequest.Ask.Instance),
            new PeerRequest.Enter(new Member(One, new Endpoint("127.0.0.1", 7))),
        ];
        foreach (var request in allowed)
        {
            Assert.IsType<PeerReply.Here>(await AskAsync(request));
        }

        var decree = Decree.First(new SeedList([One], new byte[8]), 5, [new AcceptorName(One, new DiskId(3))], new byte[4]);
        PeerRequest[] others =
        [
            Neighbours.Digest('a'),
            PeerRequest.HowAreYou.Instance,
            PeerRequest.Probe.Instance,
            Register(new RegisterRequest.Learn(decree)),
            Register(new RegisterRequest.Force(decree)),
            new PeerRequest.ExchangeMembers(new byte[3]),
        ];
        foreach (var request in others)
        {
            Assert.IsType<PeerReply.Overloaded>(await AskAsync(request));
        }

        Assert.Equal(allowed.Length, _handled.Count);
    }

    [Fact]
    public async Task A_removed_member_loses_its_connection_and_is_shown_the_later_topology()
    {
        await _two.StartAsync(new Handler(this), Cancel);
        Assert.IsType<PeerReply.Here>(await AskAsync(Neighbours.Digest('a')));
        var hanging = new TaskCompletionSource<PeerReply>();
        _answer = _ => new(hanging.Task);
        var underWay = AskAsync(Neighbours.Digest('b'));
        while (_handled.Count < 2)
        {
            await Task.Yield();
        }

        _two.Follow(Directory(2, [2, 3]) with { Former = new HashSet<NodeId> { One } });
        hanging.SetResult(PeerReply.Here.Instance);
        Assert.IsType<PeerReply.Lost>(await underWay);
        Assert.Equal(new PeerReply.StaleEpoch(new Epoch(7, 2)), await AskAsync(Neighbours.Digest('c')));
    }

    [Fact]
    public async Task A_link_to_a_former_member_ends_with_the_reason()
    {
        await _two.StartAsync(new Handler(this), Cancel);
        Assert.IsType<PeerReply.Here>(await AskAsync(Neighbours.Digest('a')));
        Assert.Equal(PeerState.Up, _one.Peers.Health(Two).State);
        _one.Follow(Directory(2, [1, 3]));
        Assert.Equal(PeerState.Refusing, _one.Peers.Health(Two).State);
        Assert.Equal("n2 is not a member of the cluster (topology 7.2).", _one.Peers.Health(Two).Problem);
        Assert.IsType<PeerReply.Unreachable>(await AskAsync(Neighbours.Digest('a')));
        Assert.Equal(PeerState.Unknown, _one.Peers.Health(new NodeId(3)).State);
    }

    [Fact]
    public void A_node_without_a_topology_takes_one_from_a_stranger()
    {
        var decree = Decree.First(new SeedList([One], new byte[8]), 5, [new AcceptorName(One, new DiskId(3))], new byte[4]);
        Assert.True(Guests.MayAsk(Directory(1, [2, 3]) with { Epoch = default }, Register(new RegisterRequest.Learn(decree))));
    }

    [Fact]
    public async Task A_new_member_is_reached_at_once_and_one_that_has_moved_at_its_new_address()
    {
        _one.Follow(Directory(1, [1]));
        await _two.StartAsync(new Handler(this), Cancel);
        Assert.IsType<PeerReply.Unreachable>(await AskAsync(Neighbours.Digest('a')));
        var wrong = Directory(2, [1, 2]);
        _one.Follow(wrong with { Members = new Dictionary<NodeId, EndPoint>(wrong.Members) { [Two] = _places[2] } });
        Assert.IsType<PeerReply.Unreachable>(await AskAsync(Neighbours.Digest('a')));
        _one.Follow(Directory(3, [1, 2]));
        Assert.IsType<PeerReply.Here>(await AskAsync(Neighbours.Digest('a')));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static PeerRequest.Register Register(RegisterRequest request)
    {
        var message = new ArrayBufferWriter<byte>();
        RegisterCodec.Write(request, message);
        return new PeerRequest.Register(message.WrittenMemory);
    }

    private ValueTask<PeerReply> AskAsync(PeerRequest request) =>
        _one.Peers.CallAsync(Two, new Epoch(7, 1), request, Deadline.After(TimeSpan.FromSeconds(30), TimeProvider.System), Cancel);

    private PeerDirectory Directory(ulong number, ulong[] members) =>
        new(new Epoch(7, number), number, members.ToDictionary(id => new NodeId(id), id => (EndPoint)_places[id - 1]));

    private PeerNetwork Open(NodeId self)
    {
        // A pause that nobody waits out: whatever is reached is reached because the topology says something new.
        var options = new PeerOptions
        {
            Cluster = Neighbours.Cluster,
            Self = self,
            ConnectTimeout = TimeSpan.FromSeconds(20),
            BackoffMin = TimeSpan.FromMinutes(5),
            BackoffMax = TimeSpan.FromMinutes(5),
        };
        var members = _places.Select((place, i) => new Member(new NodeId((ulong)i + 1), new Endpoint("127.0.0.1", place.Port))).ToArray();
        var topology = Topology.Found(Neighbours.Cluster, members, new Quorums(3, 2, 2), []);
        var network = new PeerNetwork(
            options,
            topology,
            listen: null,
            new TcpTransport(NullLoggerFactory.Instance),
            TimeProvider.System,
            new Random(1),
            NullLoggerFactory.Instance
        );
        network.Follow(Directory(1, [1, 2, 3]));
        return network;
    }

    private sealed class Handler(GuestTests test) : IPeerHandler
    {
        public ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken)
        {
            test._handled.Add(call.Request);
            return test._answer(call.Request);
        }
    }
}
