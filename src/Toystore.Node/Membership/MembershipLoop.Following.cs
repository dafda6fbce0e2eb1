using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Membership;

// The topology that this node follows, and newer ones that other members show.
internal sealed partial class MembershipLoop
{
    /// <summary>The callback for a member whose packets show a topology that this node does not have.</summary>
    public Action<NodeId, Epoch> TopologyAhead { get; set; } = static (_, _) => { };

    /// <summary>
    /// Adopts a topology: who may be a member, at which address, and which epoch this node's packets show. New members are contacted at
    /// once, and removed members are forgotten. If the topology now describes this node differently, all members are told.
    /// </summary>
    public void Follow(Topology topology)
    {
        Aftermath after;
        lock (_gate)
        {
            var before = _places;
            var places = Places.Of(topology);
            var isOwnEntrySame = _member == topology.Member(_setup.Self) || topology.Member(_setup.Self) is null;
            _epoch = topology.Epoch;
            _places = places;
            _member = topology.Member(_setup.Self) ?? _member;
            if (_swim is not { } swim || _stopping.IsCancellationRequested)
            {
                return;
            }

            swim.Topology = topology.Epoch;
            if (!places.HasSameEndpoints(before))
            {
                swim.Admit(Now, places.Has);
                swim.Seek(places.Seeds(_setup.Self), _effects);
            }

            if (!isOwnEntrySame)
            {
                swim.Publish(Now, _setup.FactsOf(_member, _generation));
            }

            after = EndTurn();
        }

        Finish(after);
    }

    private bool IsNear(NodeId node) => _places.Topology.RegionOf(node) == _member.Region;

    /// <summary>The addresses of the members in one topology.</summary>
    private sealed record Places(Dictionary<NodeId, Endpoint> Endpoints, Dictionary<Endpoint, NodeId> Nodes, Topology Topology)
    {
        public static Places Of(Topology topology)
        {
            var endpoints = topology.Members.ToArray().ToDictionary(member => member.Id, member => member.PeerEndpoint);
            return new Places(endpoints, endpoints.ToDictionary(each => each.Value, each => each.Key), topology);
        }

        public bool Has(NodeId node) => Endpoints.ContainsKey(node);

        public Endpoint[] Seeds(NodeId self) => [.. Endpoints.Where(each => each.Key != self).Select(each => each.Value)];

        public bool HasSameEndpoints(Places other) =>
            Endpoints.Count == other.Endpoints.Count
            && Endpoints.All(each => other.Endpoints.TryGetValue(each.Key, out var there) && there == each.Value);
    }
}
