using System.Net;
using System.Net.Sockets;
using Toystore.Simulation.Chances;

namespace Toystore.Tests.Client.Simulated;

/// <summary>The way from one client to the nodes: addresses, a name, a load balancer, and a record of which addresses are silent.</summary>
internal sealed class FakeNetwork(FakeCluster cluster, Chance chance)
{
    public const string Balancer = "10.9.9.9";
    public const string Name = "store.test";

    /// <summary>The time without a byte after which a client must know that a node is silent, with some slack.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1.1);

    private readonly Dictionary<string, TimeSpan> _unansweredSince = [];
    private readonly List<Action> _held = [];
    private int _balanced;

    public FakeCluster Cluster => cluster;

    public TimeSpan Latency { get; } = chance.Between(TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(10));

    /// <summary>False if a proxy refuses to upgrade connections.</summary>
    public bool PassesUpgrades { get; init; }

    /// <summary>The host to which <see cref="Name"/> leads.</summary>
    public string NamedHost { get; set; } = "";

    public List<FakeConnection> Connections { get; } = [];

    /// <summary>The number of connections that have been opened.</summary>
    public int Opened { get; private set; }

    public Task<IPAddress[]> LookUpAsync(string host, CancellationToken cancellationToken) =>
        Task.FromResult<IPAddress[]>([IPAddress.Parse(NamedHost)]);

    /// <summary>Opens a connection, or fails as <see cref="SocketsHttpHandler"/> does.</summary>
    public async Task<FakeConnection> ConnectAsync(string address)
    {
        await cluster.Loop.PassAsync(2 * Latency);
        var node = Find(address);
        if (node is null or { Phase: NodePhase.Vanished })
        {
            await cluster.Loop.PassAsync(TimeSpan.FromSeconds(1));
            throw new HttpRequestException(HttpRequestError.ConnectionError, "", new TimeoutException("no connection within 1 s"));
        }

        if (node.Phase == NodePhase.Down)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, "", new SocketException((int)SocketError.ConnectionRefused));
        }

        Opened++;
        Connections.RemoveAll(static connection => connection.IsClosed);
        Connections.Add(new FakeConnection(this, address, node));
        return Connections[^1];
    }

    public List<FakeConnection> To(FakeNode node) => Connections.FindAll(connection => connection.Node == node && !connection.IsClosed);

    public void NoteSent(FakeConnection connection, string? name, bool isRepeat)
    {
        _unansweredSince.TryAdd(connection.Address, cluster.Now);

        // The repeat of a write that does not go through the log is only refused.
        if (name is not null && (!isRepeat || cluster.Calls[name].IsNumbered))
        {
            cluster.Calls[name].Connection = connection;
            cluster.Calls[name].WasSentIntoSilence = cluster.Now - _unansweredSince[connection.Address] > SilenceMax;
        }
    }

    public void NoteHeard(FakeConnection connection) => _unansweredSince.Remove(connection.Address);

    /// <summary>Forgets who was silent, after a fault that has ended without a word.</summary>
    public void NoteRecovery() => _unansweredSince.Clear();

    public void WhenAwake(Action deliver) => _held.Add(deliver);

    /// <summary>Delivers what hung nodes have held back, in its order.</summary>
    public void Wake()
    {
        List<Action> held = [.. _held];
        _held.Clear();
        held.ForEach(static deliver => deliver());
    }

    // The balancer knows which nodes are ready, but leaves open connections alone.
    private FakeNode? Find(string address)
    {
        if (address != Balancer)
        {
            return cluster.Nodes.Find(node => node.Host == (address == Name ? NamedHost : address));
        }

        var ready = cluster.Members.FindAll(static node => node.Phase == NodePhase.Up);
        var nodes = ready.Count > 0 ? ready : cluster.Members;
        return nodes[_balanced++ % nodes.Count];
    }
}
