using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Clusters in which a test looks at the owners' holds, and delays single messages.</summary>
internal static class HoldWorld
{
    /// <summary>Three members, N = 3.</summary>
    public static readonly ClusterShape Three = VotingWorld.Five with { Members = 3 };

    public static HeldKeys HoldsAt(this TestCluster cluster, int node) => cluster.Nodes[node].Engine.Holds;

    public static HoldState StateAt(this TestCluster cluster, int node, Key key) => cluster.HoldsAt(node).StateOf(StoreKey.Data(key));

    /// <summary>Returns the running nodes at which a key is not free.</summary>
    public static int[] Holders(this TestCluster cluster, Key key) =>
        [
            .. Enumerable
                .Range(0, cluster.Nodes.Count)
                .Where(node => cluster.Nodes[node].IsUp && cluster.StateAt(node, key) != HoldState.Free),
        ];

    /// <summary>Delays some of a node's requests to others, but not their answers.</summary>
    public static void Delay(
        this TestCluster cluster,
        int from,
        Predicate<PeerRequest> isSlow,
        int milliseconds,
        params IEnumerable<int> to
    )
    {
        foreach (var other in to)
        {
            cluster.Link(from, other).DelayOf = request => TimeSpan.FromMilliseconds(isSlow(request) ? milliseconds : 0);
        }
    }

    public static bool IsStoreOfRound(PeerRequest request) => request is PeerRequest.Votes { Kind: VoteKind.Store, Each.Length: > 0 };

    public static bool IsProposal(PeerRequest request) => request is PeerRequest.Votes { Kind: VoteKind.Propose };
}
