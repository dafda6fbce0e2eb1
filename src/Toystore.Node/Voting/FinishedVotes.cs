using System.Buffers;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// Tells owners which votes they may drop, because a quorum has stored the result or it can never be chosen. The news travels with the next
/// message about votes, or else alone after a moment. A message that is lost costs an empty proposal (<see cref="VoteUpkeep"/>). Safe to
/// call from any thread.
/// </summary>
internal sealed class FinishedVotes(CurrentCluster current, IPeers peers, ServingState serving, NodeLimits limits, TimeProvider time)
{
    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new(); // guards both fields below
    private readonly Dictionary<NodeId, PendingVotes> _waiting = [];
    private bool _isSending;

    /// <summary>Adds the finished votes for the other owners of a proposal's slots.</summary>
    public void Add(ClusterSnapshot cluster, ReadOnlySpan<SlotQuestion> rows)
    {
        bool beginsSending;
        lock (_lock)
        {
            var wasSending = _isSending;
            foreach (ref readonly var row in rows)
            {
                foreach (var owner in cluster.Ring.AllOwners(row.Slot))
                {
                    if (owner != cluster.Self)
                    {
                        (CollectionsMarshal.GetValueRefOrAddDefault(_waiting, owner, out _) ??= new()).Add(row);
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

    /// <summary>Takes the finished votes for an owner.</summary>
    public Entries<FinishedProposal> Take(NodeId owner)
    {
        lock (_lock)
        {
            return _waiting.GetValueOrDefault(owner)?.Take() ?? default;
        }
    }

    /// <summary>Sends the finished votes for an owner now.</summary>
    public void Send(NodeId owner)
    {
        var cluster = current.Now;
        if (Take(owner) is { IsEmpty: false } finished && cluster.Ring.Member(owner) is not null && !serving.IsClosed)
        {
            var message = new PeerRequest.Votes(VoteKind.Store, cluster.Self, []) { Finished = finished };
            var epoch = cluster.NoEarlierThanLevel(default);
            _ = peers.CallAsync(owner, epoch, message, Deadline.After(limits.Timeout, time), CancellationToken.None).AsTask();
        }
    }

    private async Unawaited SendLaterAsync()
    {
        await Task.Delay(DelayMax, time);
        NodeId[] owners;
        lock (_lock)
        {
            owners = [.. _waiting.Keys.Order()];
            _isSending = false;
        }

        Array.ForEach(owners, Send);
    }

    // The finished votes for one owner, encoded.
    private sealed class PendingVotes
    {
        private readonly ArrayBufferWriter<byte> _entries = new();
        private int _count;

        public void Add(in SlotQuestion row)
        {
            var to = new ByteWriter(_entries);
            to.U16(row.Slot.Index);
            to.Ballot(row.Vote.Ballot);
            to.Number(row.Vote.Number);
            _count++;
        }

        public Entries<FinishedProposal> Take()
        {
            Span<byte> count = stackalloc byte[Varint.BytesMax];
            byte[] list = _count == 0 ? [] : [.. count[..Varint.Write(count, (ulong)_count)], .. _entries.WrittenSpan];
            _entries.ResetWrittenCount();
            _count = 0;
            return new Entries<FinishedProposal>(list);
        }
    }
}
