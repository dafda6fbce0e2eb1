using System.Net;
using Toystore.Core.Membership;

namespace Toystore.Node.Peers;

/// <summary>Connects a node with its peers, in both directions.</summary>
internal interface IPeerNetwork : IAsyncDisposable
{
    /// <summary>The other nodes. They can be called before <c>StartAsync</c>.</summary>
    IPeers Peers { get; }

    /// <summary>
    /// Adopts a directory: the other nodes, and the topology that this node names in its handshakes. Connections with nodes that are no
    /// longer listed end; new nodes can be reached at once.
    /// </summary>
    void Follow(PeerDirectory directory) { }

    /// <summary>Proves and demands other cluster keys from now on. Connections that have proved none of them end.</summary>
    void Use(KeyRing keys) { }

    /// <summary>
    /// Starts to take requests of other nodes. Throws if the address cannot be bound; the message names the address and the reason.
    /// </summary>
    ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken);

    /// <summary>Finds out which process answers under this node's id at an address. This node must listen already.</summary>
    ValueTask<IdHolder> FindHolderAsync(EndPoint address, CancellationToken cancellationToken) => new(IdHolder.ThisProcess);
}

/// <summary>The process that answers under a node's own id at an address.</summary>
internal enum IdHolder
{
    /// <summary>The address cannot be reached, or belongs to a node with another id or of another cluster.</summary>
    Nobody,

    /// <summary>The address leads to the process that asks.</summary>
    ThisProcess,

    /// <summary>A second process has the same id.</summary>
    AnotherProcess,

    /// <summary>A process accepts the connection but does not complete the handshake, as one that hangs.</summary>
    Unidentified,
}
