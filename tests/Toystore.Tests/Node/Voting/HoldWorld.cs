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

    public static bool IsStoreOfRound(PeerRequest request) => request is PeerRequest.Votes { Kind: VoteKind.Store, Each.Length: > 0 };

    public static bool IsProposal(PeerRequest request) => request is PeerRequest.Votes { Kind: VoteKind.Propose };
}
