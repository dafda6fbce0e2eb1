using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Operators;

/// <summary>Puts an operator's question to several members at once, and gives them a second to answer.</summary>
internal sealed class MemberCalls(IPeers peers, TimeProvider time)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the replies of the members that are asked, in the topology's order. This node's own needs no call.</summary>
    public async Task<List<(Member Member, PeerReply Reply)>> AskAsync(
        ClusterSnapshot snapshot,
        Func<Member, bool> isAsked,
        PeerRequest request,
        Func<PeerReply> ownReply,
        CancellationToken cancellationToken
    )
    {
        var deadline = Deadline.After(WaitTimeout, time);
        var members = snapshot.Topology.Members.ToArray().Where(isAsked).ToList();
        var calls = members.ConvertAll(member =>
            member.Id == snapshot.Self
                ? Task.FromResult(ownReply())
                : peers.CallAsync(member.Id, snapshot.Epoch, request, deadline, cancellationToken).AsTask()
        );
        var replies = new List<(Member Member, PeerReply Reply)>();
        foreach (var (member, call) in members.Zip(calls))
        {
            replies.Add((member, await call));
        }

        cancellationToken.ThrowIfCancellationRequested();
        return replies;
    }

    /// <summary>Returns the replies of the expected kind, and the ids of the members that gave another.</summary>
    public static (List<T> Answers, List<string> Unknown) Split<T>(List<(Member Member, PeerReply Reply)> replies)
        where T : PeerReply =>
        (
            [.. replies.Select(static each => each.Reply).OfType<T>()],
            [.. replies.Where(static each => each.Reply is not T).Select(static each => each.Member.Id.ToString())]
        );
}
