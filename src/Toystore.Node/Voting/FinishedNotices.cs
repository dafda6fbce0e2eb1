using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// Tells owners which votes they may drop: with the next message about votes, or else after a moment. A notice that is lost costs an
/// empty proposal (<see cref="VoteUpkeep"/>). Safe to call from any thread.
/// </summary>
internal sealed class FinishedNotices(CoordinationParts parts)
{
    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new(); // guards both fields below
    private readonly Dictionary<NodeId, List<FinishedProposal>> _waiting = [];
    private bool _isSending;

    /// <summary>Adds notices for the other owners of a proposal's slots.</summary>
    public void Add(ClusterSnapshot cluster, Proposal proposal)
    {
        bool beginsSending;
        lock (_lock)
        {
            var wasSending = _isSending;
            foreach (var part in proposal.Parts)
            {
                foreach (var owner in cluster.Ring.AllOwners(part.Slot))
                {
                    if (owner != cluster.Self)
                    {
                        (CollectionsMarshal.GetValueRefOrAddDefault(_waiting, owner, out _) ??= []).Add(part.Finished);
                        _isSending = true;
                    }
                }
            }

            beginsSending = _isSending && !wasSending;
        }

        if (beginsSending)
        {
            _ = SendLaterAsync();
        }
    }

    /// <summary>Takes the notices for an owner.</summary>
    public FinishedProposal[] Take(NodeId owner)
    {
        lock (_lock)
        {
            if (_waiting.GetValueOrDefault(owner) is not { Count: > 0 } waiting)
            {
                return [];
            }

            FinishedProposal[] taken = [.. waiting];
            waiting.Clear();
            return taken;
        }
    }

    /// <summary>Sends the notices for an owner now.</summary>
    public void Send(NodeId owner)
    {
        var cluster = parts.Cluster.Now;
        if (Take(owner) is { Length: > 0 } finished && cluster.Ring.Member(owner) is not null && !parts.IsClosed)
        {
            var notice = new PeerRequest.Votes(VoteKind.Store, cluster.Self, []) { Finished = finished };
            var epoch = cluster.AtLeastRaised(default);
            _ = parts
                .Peers.CallAsync(owner, epoch, notice, Deadline.After(parts.Limits.Timeout, parts.Time), CancellationToken.None)
                .AsTask();
        }
    }

    private async Unawaited SendLaterAsync()
    {
        await Task.Delay(DelayMax, parts.Time);
        NodeId[] owners;
        lock (_lock)
        {
            (owners, _isSending) = ([.. _waiting.Keys.Order()], false);
        }

        Array.ForEach(owners, Send);
    }
}
