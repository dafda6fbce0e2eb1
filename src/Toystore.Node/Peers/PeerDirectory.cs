using System.Net;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>The members and their addresses in one topology. An immutable snapshot.</summary>
/// <param name="Epoch">The epoch of the topology.</param>
/// <param name="Fingerprint">The fingerprint of the topology. Nodes at the same epoch must have the same.</param>
/// <param name="Members">Every member, this node included, and the address where it listens for its peers: an <see cref="IPEndPoint"/> or a
/// <see cref="DnsEndPoint"/>.</param>
internal sealed record PeerDirectory(Epoch Epoch, ulong Fingerprint, IReadOnlyDictionary<NodeId, EndPoint> Members)
{
    private static readonly Dictionary<NodeId, EndPoint> Nowhere = [];
    private static readonly HashSet<NodeId> Nobody = [];

    /// <summary>
    /// Addresses of members in this node's options that differ from the topology. Attempts to connect alternate between the two addresses,
    /// because either may be the outdated one.
    /// </summary>
    public IReadOnlyDictionary<NodeId, EndPoint> Elsewhere { get; init; } = Nowhere;

    /// <summary>The oldest version of the peer protocol that the cluster uses. A later level raises it (levels.md).</summary>
    public ushort VersionMin { get; init; } = FrameFormat.VersionMin;

    /// <summary>The nodes that were members, and are none any more.</summary>
    public IReadOnlySet<NodeId> Former { get; init; } = Nobody;

    /// <summary>Creates the directory of a topology. <paramref name="told"/>: the topology in this node's options.</summary>
    public static PeerDirectory Of(Topology topology, Topology? told = null)
    {
        var members = topology.Members.ToArray().ToDictionary(member => member.Id, member => EndPointOf(member.PeerEndpoint));
        var elsewhere =
            told == topology
                ? []
                : (told?.Members.ToArray() ?? []).Where(member =>
                    members.TryGetValue(member.Id, out var known) && !known.Equals(EndPointOf(member.PeerEndpoint))
                );
        return new PeerDirectory(topology.Epoch, topology.Fingerprint, members)
        {
            Elsewhere = elsewhere.ToDictionary(member => member.Id, member => EndPointOf(member.PeerEndpoint)),
            Former = topology.Former.Length == 0 ? Nobody : topology.Former.ToArray().Select(former => former.Id).ToHashSet(),
        };
    }

    /// <summary>Converts an address to the form that sockets take.</summary>
    public static EndPoint EndPointOf(Endpoint endpoint) =>
        IPAddress.TryParse(endpoint.Host, out var address)
            ? new IPEndPoint(address, endpoint.Port)
            : new NamedEndPoint(endpoint.Host, endpoint.Port);

    /// <summary>A host name and a port, shown as people write them.</summary>
    private sealed class NamedEndPoint(string host, int port) : DnsEndPoint(host, port)
    {
        public override string ToString() => FormattableString.Invariant($"{Host}:{Port}");
    }
}
