using System.Net;
using Toystore.Core.Placement;
using Toystore.Node.Membership;
using Toystore.Node.Peers;

namespace Toystore.Node;

/// <summary>The transports of a single node that nobody can join: it binds no port, so any number of them run on one machine.</summary>
internal sealed class NoNetwork : IPeerTransport, IPeerListener, IGossipTransport
{
    /// <inheritdoc/>
    public SynchronizationContext? Home => null;

    /// <inheritdoc/>
    public IPEndPoint Endpoint { get; } = new(IPAddress.None, 0);

    /// <summary>
    /// True if a node needs no port: its options have nothing by which another node could join it, and none has joined it earlier.
    /// </summary>
    public static bool Suits(ToystoreOptions options, Topology? stored) =>
        options is { IsStandalone: true, ListenPeer: null, Members: [{ Peer: LoneNode.DefaultPeer }] } && stored?.Members.Length == 1;

    /// <inheritdoc/>
    public ValueTask<PeerWire> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
        ValueTask.FromException<PeerWire>(new IOException("this node was started alone, without a peer port: restart it"));

    /// <inheritdoc/>
    public ValueTask<IPeerListener> ListenAsync(PeerServer server, EndPoint endpoint, CancellationToken cancellationToken) => new(this);

    /// <inheritdoc/>
    public ValueTask StartAsync(GossipReceiver receiver, CancellationToken cancellationToken) => default;

    /// <inheritdoc/>
    public void Send(Endpoint to, ReadOnlySpan<byte> packet) { }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => default;
}
