using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;

namespace Toystore.Node.Voting;

/// <summary>The parts that ballots and votes work with.</summary>
internal sealed record VotingParts(CoordinationParts Coordination, Coordinator Coordinator, VoteLog Log, KnownSlots Known, Voter Voter)
{
    /// <summary>The notices that wait for the next message to each owner.</summary>
    public FinishedNotices Notices { get; } = new(Coordination);

    /// <summary>The holds on this node's keys.</summary>
    public HeldKeys Holds => Coordination.Replica.Holds;

    /// <summary>The counters of elections and recoveries.</summary>
    public VotingMetrics Metrics { get; } = new();

    /// <summary>The log of changes of leadership.</summary>
    public required LeaderEvents Events { get; init; }

    /// <inheritdoc cref="AheadOptions"/>
    public required AheadOptions Ahead { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider Time => Coordination.Time;

    /// <summary>True if a quorum has confirmed a ballot so recently that a rival is unlikely to have replaced it.</summary>
    public bool IsConfirmedLately(SlotLead lead, long? now = null) =>
        lead.WasConfirmed && Time.GetElapsedTime(lead.LastConfirmed, now ?? Time.GetTimestamp()) < Voter.HeardLately;

    /// <summary>Returns the refusal of an atomic operation if too few owners of its slot can be reached; null if enough can.</summary>
    public WriteOutcome.NotDone? TooFew(ClusterSnapshot cluster, Slot slot) =>
        Coordination.CanVote(cluster, slot) ? null : RefusalOf(cluster, slot, VoteVerdict.Unreachable);

    /// <summary>
    /// Returns the refusal for a missed quorum in a slot. Owners that have not answered may only be slow. <paramref name="verdictAt"/>: the
    /// answer of the owner at a position; null if the answers are not known.
    /// </summary>
    public WriteOutcome.NotDone RefusalOf(
        ClusterSnapshot cluster,
        Slot slot,
        VoteVerdict verdict,
        Func<int, VoteVerdict?>? verdictAt = null
    )
    {
        var refusal = RefusalOf(verdict);
        var lacksOwners = refusal == Refusals.TooFewVoters || (refusal == Refusals.Refilling && verdictAt is not null);
        if (!lacksOwners)
        {
            return refusal;
        }

        // This node may be among the owners that cannot help.
        var owners = cluster.Ring.AllOwners(slot);
        var maybeSlow = Coordination.UpAmong(cluster, owners, Up.Possible);
        for (var position = 0; position < owners.Length; position++)
        {
            if (verdictAt?.Invoke(position) == VoteVerdict.Refilling)
            {
                maybeSlow.Remove(position);
            }
        }

        return Reach.CanVote(cluster, slot, maybeSlow) ? Refusals.SlowOwners : refusal;
    }

    /// <summary>
    /// Returns the refusal of an operation for which a quorum was missed, given the answer of an owner that has not agreed.
    /// </summary>
    public static WriteOutcome.NotDone RefusalOf(VoteVerdict verdict) =>
        verdict switch
        {
            VoteVerdict.Full => new(
                NotDoneReason.DiskFull,
                "At least one owner of the key has a full disk, and too few others can store the write; nothing was written. Delete keys, add space, or bring the other owners back."
            ),
            VoteVerdict.ReadOnly => new(
                NotDoneReason.ReadOnly,
                "At least one owner of the key has a disk that refuses writes, and too few others can store the write; nothing was written."
            ),
            VoteVerdict.Unreachable or VoteVerdict.Unsure => Refusals.TooFewVoters,
            VoteVerdict.Refilling => Refusals.Refilling,
            _ => Refusals.NoLeader,
        };

    /// <summary>True if a node is a member that owns a slot, and is not this one.</summary>
    public static bool IsOther(ClusterSnapshot cluster, NodeId owner) => owner != cluster.Self && cluster.IsMember(owner);
}
