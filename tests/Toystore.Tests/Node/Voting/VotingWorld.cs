using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Clusters in which a test decides which messages about votes arrive.</summary>
internal static class VotingWorld
{
    /// <summary>Five members, N = 3. Node 0 is the hub.</summary>
    public static readonly ClusterShape Five = new(Members: 5);

    /// <summary>Returns the node that leads a key's slot, as the last node finds it.</summary>
    public static async Task<int> LeaderOfAsync(this TestCluster cluster, Key key)
    {
        var leader = await cluster.Nodes[^1].Engine.Commands.FindLeaderAsync(Slot.Of(key));
        return cluster.Nodes.FindIndex(node => node.Id == leader!.Node);
    }

    /// <summary>Loses a node's requests of a kind to some others.</summary>
    public static void Lose(this TestCluster cluster, int from, VoteKind kind, params IEnumerable<int> to)
    {
        foreach (var other in to)
        {
            cluster.Link(from, other).Rule = request =>
                request is PeerRequest.Votes votes && votes.Kind == kind ? Passage.LoseRequest : Passage.Deliver;
        }
    }

    /// <summary>Delivers the last proposal that a node has sent to an owner, as if it had been delayed, and returns the verdict.</summary>
    public static async Task<VoteVerdict> ProposeAgainAsync(this TestCluster cluster, int from, int to)
    {
        var sender = cluster.Nodes[from];
        var owner = cluster.Nodes[to].Id;
        var late = cluster.Fabric.Sent.FindLast(sent =>
            sent.To == owner
            && sent.Request is PeerRequest.Votes { Kind: VoteKind.Propose, Each.Length: > 0 } votes
            && votes.Leader == sender.Id
        );
        var deadline = Deadline.After(TimeSpan.FromSeconds(2), sender.Clock);
        var reply = await sender.Network.CallAsync(owner, late.Epoch, late.Request, deadline, CancellationToken.None);
        return Assert.Single(Assert.IsType<PeerReply.Votes>(reply).Each).Verdict;
    }

    /// <summary>Returns the number of records with open votes on a node's disk.</summary>
    public static async Task<int> OpenVotesAsync(this TestCluster cluster, int node)
    {
        var last = new Slot(Slot.Count - 1);
        var page = await cluster.Nodes[node].Store.Kept.ScanAsync(StoreArea.Votes, default, null, last, 100_000, int.MaxValue, default);
        return page.Records.Count(static record => record.Key.Key.Span[0] == 'v');
    }
}
