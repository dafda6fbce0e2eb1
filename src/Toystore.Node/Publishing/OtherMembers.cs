using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Publishing;

/// <summary>Sends the same request to all other members.</summary>
internal sealed class OtherMembers(Func<ClusterSnapshot> cluster, IPeers peers, NodeLimits limits, TimeProvider time)
{
    /// <summary>
    /// Sends a request to every other member before any answer is awaited. Each has as long to answer as a request of the same size.
    /// </summary>
    public MemberReplies Ask(PeerRequest request)
    {
        var snapshot = cluster();
        var deadline = Deadline.After(limits.TimeoutOf(request.SizeBound), time);
        var near = new List<Task<PeerReply>>(snapshot.Topology.Members.Length);
        List<Task<PeerReply>>? far = null;

        // A script's count of receivers holds up its slot, so it does not wait again for a member that has stopped answering.
        var skipsSilent = request is PeerRequest.AskChannels { Names.Count: > 0, Pattern.IsEmpty: false };
        foreach (var member in snapshot.Topology.Members)
        {
            if (member.Id != snapshot.Self && (!skipsSilent || peers.Health(member.Id).IsCountedOn))
            {
                var asked = snapshot.IsNear(member.Id) ? near : far ??= [];
                asked.Add(peers.CallAsync(member.Id, snapshot.Epoch, request, deadline, CancellationToken.None).AsTask());
            }
        }

        return new MemberReplies(near, far is null ? Array.Empty<Task<PeerReply>>() : far);
    }
}

/// <summary>The pending replies of the other members in this node's region, and of those in other regions.</summary>
internal readonly record struct MemberReplies(IReadOnlyList<Task<PeerReply>> Near, IReadOnlyList<Task<PeerReply>> Far)
{
    /// <summary>The replies from all regions.</summary>
    public IEnumerable<Task<PeerReply>> All => Near.Concat(Far);
}
