using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;

namespace Toystore.Node.Quorum;

/// <summary>
/// Chooses the owner to ask: of those in the best state, the better of two drawn at random, by latency times load. Always taking the
/// fastest would send all nodes to the same owner until it is the slowest (Mitzenmacher 2001; C3, NSDI 2015).
/// </summary>
internal sealed class PeerChoice(IPeers peers, CurrentCluster cluster, Laggards laggards, NodeRandom random)
{
    /// <summary>The owners that lack data, as far as this node knows.</summary>
    public Laggards Laggards => laggards;

    /// <summary>
    /// Returns the position of an owner to ask that is not in <paramref name="except"/>; -1 if there is none. Owners that lack data
    /// (<see cref="Laggards"/>) come after those that do not, then suspects, then those that refuse connections.
    /// </summary>
    public int Pick(ReadOnlySpan<NodeId> owners, OwnerSet except)
    {
        var best = int.MaxValue;
        var candidates = default(OwnerSet);
        for (var i = 0; i < owners.Length; i++)
        {
            var rank = except.Has(i) ? int.MaxValue : RankOf(owners[i]);
            if (rank < best)
            {
                best = rank;
                candidates = default;
            }

            if (rank == best && rank != int.MaxValue)
            {
                candidates.Add(i);
            }
        }

        if (candidates.Count <= 1)
        {
            return candidates.Nth(0);
        }

        var first = random.Below(candidates.Count);
        var second = (first + 1 + random.Below(candidates.Count - 1)) % candidates.Count;
        var one = candidates.Nth(first);
        var other = candidates.Nth(second);
        return Cost(peers.Health(owners[one])) <= Cost(peers.Health(owners[other])) ? one : other;
    }

    // Among owners in the same state, those in this node's region come first.
    private int RankOf(NodeId owner) => (2 * RankOfState(owner)) + (cluster.Now.IsNear(owner) ? 0 : 1);

    private int RankOfState(NodeId owner) =>
        peers.Health(owner).State switch
        {
            PeerState.Up or PeerState.Unknown => laggards.Has(owner) ? 1 : 0,
            PeerState.Suspect => 2,
            PeerState.Refusing => 3,
            var state => throw new InvalidOperationException($"unknown peer state {state}"),
        };

    private static long Cost(PeerHealth health) => (health.Latency.Ticks + 1) * (health.InFlight + 1);
}
