using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Access;

/// <summary>
/// Asks members for their access status, and answers the same question from them. That status (a "standing") says how a member
/// authenticates clients and which topology its users come from. It can include entries of the member's audit log.
/// </summary>
/// <param name="agreement">The part of this node that has the topology.</param>
/// <param name="peers">The other nodes.</param>
/// <param name="access">This node's users and audit log.</param>
/// <param name="requiresTls">True if this node speaks to others over TLS only.</param>
/// <param name="time">The clock.</param>
internal sealed class AccessCalls(TopologyAgreement agreement, IPeers peers, NodeAccess access, bool requiresTls, TimeProvider time)
{
    private const int AuditReadsMax = 4; // concurrent reads of the audit log, each of which takes a thread
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EntriesTimeout = TimeSpan.FromSeconds(10);

    private int _auditReads;

    /// <summary>True if this node speaks to others over TLS only.</summary>
    public bool RequiresTls => requiresTls;

    /// <summary>Asks all members, this one included. The standing of one that does not answer is null.</summary>
    public Task<(NodeId Node, AccessStanding? Standing)[]> AskAllAsync(
        PeerRequest.AskAccess question,
        CancellationToken cancellationToken
    ) =>
        AskAsync(
            agreement.Edition?.Topology.Members.ToArray().Select(static member => member.Id) ?? [agreement.Self],
            question,
            cancellationToken
        );

    /// <summary>Asks some members. The standing of one that does not answer is null.</summary>
    public Task<(NodeId Node, AccessStanding? Standing)[]> AskAsync(
        IEnumerable<NodeId> nodes,
        PeerRequest.AskAccess question,
        CancellationToken cancellationToken
    ) => Task.WhenAll(nodes.Select(node => AskAsync(node, question, cancellationToken)));

    /// <summary>Answers the question.</summary>
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.AskAccess question)
    {
        var (lineage, number) = agreement.Epoch;
        var standing = new AccessStanding(lineage, number, access.TakesToken, access.TakesCertificates, requiresTls);
        if (question.Entries == 0)
        {
            return new PeerReply.Access(standing);
        }

        try
        {
            var (entries, isIncomplete) =
                Interlocked.Increment(ref _auditReads) > AuditReadsMax
                    ? ([], true)
                    : await access.Audit.ReadAsync(Math.Min(question.Entries, AuditQuery.LimitMax), question.Last, question.User);
            return new PeerReply.Access(standing with { Entries = entries, IsIncomplete = isIncomplete });
        }
        finally
        {
            Interlocked.Decrement(ref _auditReads);
        }
    }

    private async Task<(NodeId, AccessStanding?)> AskAsync(NodeId node, PeerRequest.AskAccess question, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(question.Entries == 0 ? WaitTimeout : EntriesTimeout, time);
        var reply =
            node == agreement.Self
                ? await AnswerAsync(question)
                : await peers.CallAsync(node, agreement.Epoch, question, deadline, cancellationToken);
        var standing = (reply as PeerReply.Access)?.Node;
        if (standing is { Number: > 0 })
        {
            var theirs = new Epoch(standing.Lineage, standing.Number);
            if (theirs != agreement.Epoch)
            {
                agreement.HeardOf(node, theirs);
            }
        }

        return (node, standing);
    }
}
