using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Client.Simulated;

namespace Toystore.Tests.Client;

/// <summary>A client that lists only <c>n1</c>, whose hosts answer at once. A host's name says how it answers.</summary>
public sealed class DiscoveryTests : IDisposable
{
    private static readonly Key K = "key";

    private readonly FakeTimeProvider _time = new();
    private readonly List<NodeSender> _senders = [];
    private RingStatus? _ring;
    private int _asked;

    public void Dispose() => _senders.ForEach(static sender => sender.Dispose());

    [Fact]
    public void The_owners_of_a_key_are_known_once_the_cluster_has_said_who_they_are()
    {
        var sender = Connect(Member("n1"), Member("n2"), Member("n3"));
        Assert.Equal(("http://n2/ http://n1/", "http://n2/ http://n1/", 1), (OwnersAfter(0, sender), OwnersAfter(0, sender), _asked));
    }

    [Fact]
    public void Owners_that_are_down_unreachable_misidentified_or_without_HTTP_are_left_out()
    {
        Assert.Equal("http://n1/", Owners(Member("n1"), Member("n2") with { Up = false }));
        Assert.Equal("http://n1/", Owners(Member("n1"), Member("n2") with { Http = null }));
        Assert.Equal("http://n1/", Owners(Member("n1"), Member("n2") with { Http = "elsewhere" }));
        Assert.Equal("http://n1/", Owners(Member("n1"), Member("n2") with { Http = "stranger" }));
        Assert.Equal("http://n1/", Owners(Member("n1"), Member("n2") with { Http = "moved" }));
        Assert.Equal("", Owners(Member("n3")));

        string Owners(params RingMember[] members) => OwnersAfter(0, Connect(members));
    }

    [Fact]
    public void The_ring_is_refreshed_periodically_and_survives_a_failed_refresh()
    {
        var sender = Connect(Member("n1"), Member("n2"));
        OwnersAfter(0, sender);
        OwnersAfter(14, sender);
        Assert.Equal(1, _asked);
        _ring = null;
        Assert.Equal(("http://n2/ http://n1/", 2), (OwnersAfter(1, sender), _asked));
        _ring = Ring(Member("n1"));
        Assert.Equal("http://n1/", OwnersAfter(15, sender));
    }

    [Fact]
    public void The_empty_ring_of_a_node_that_is_starting_does_not_replace_the_members()
    {
        var sender = Connect(Member("n1"), Member("n2"));
        OwnersAfter(0, sender);
        _ring = new RingStatus("1", Slot.Count, []);
        Assert.Equal("http://n2/ http://n1/", OwnersAfter(15, sender));
    }

    [Fact]
    public void Discovery_is_off_without_an_interval()
    {
        _ring = Ring(Member("n1"), Member("n2"));
        Assert.Equal(("", 0), (OwnersAfter(0, Connect(interval: null)), _asked));
    }

    private static RingMember Member(string id) => new(id, id, null, Up: true);

    private static RingStatus Ring(params RingMember[] members) =>
        new(
            "1",
            Slot.Count,
            [new SlotRange(0, Slot.Of(K).Index - 1, ["n3"]), new SlotRange(Slot.Of(K).Index, Slot.Count - 1, ["n2", "n1"])]
        )
        {
            Members = members,
        };

    private string OwnersAfter(int seconds, NodeSender sender)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        sender.NoteUse();
        return string.Join(' ', sender.Nodes.OwnersOf(Slot.Of(K)).Up.Select(static node => node.Address));
    }

    private NodeSender Connect(params RingMember[] members)
    {
        _ring = Ring(members);
        return Connect(TimeSpan.FromSeconds(15));
    }

    private NodeSender Connect(TimeSpan? interval)
    {
        var options = new ToystoreHttpOptions
        {
            Nodes = [new Uri("http://n1")],
            RingInterval = interval,
            TimeProvider = _time,
            Seams = new ClientSeams
            {
                CreateHandler = () => new Hosts(this),
                LookUp = static (_, _) => Task.FromResult<System.Net.IPAddress[]>([]),
                Schedule = static work => work(),
            },
        };
        _senders.Add(new NodeSender(options, NullLogger.Instance));
        return _senders[^1];
    }

    private sealed class Hosts(DiscoveryTests test) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var host = request.RequestUri!.Host;
            if (host == "elsewhere")
            {
                throw new HttpRequestException(HttpRequestError.ConnectionError);
            }

            var status = new ClusterStatus(
                host == "stranger" ? "other" : "ours",
                "1",
                host == "moved" ? "n9" : host,
                true,
                "",
                3,
                3,
                2,
                2,
                []
            );
            var body = JsonSerializer.SerializeToUtf8Bytes(status, Wire.Default.ClusterStatus);
            if (request.RequestUri.PathAndQuery == "/v1/cluster/ring")
            {
                test._asked++;
                body = JsonSerializer.SerializeToUtf8Bytes(test._ring!, Wire.Default.RingStatus);
            }

            return Task.FromResult(FakeNode.Respond(test._ring is null ? 500 : 200, "application/json", body));
        }
    }
}
