using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;

namespace Toystore.Node.Voting;

/// <summary>Tells a client why an atomic operation has no quorum.</summary>
internal sealed class VoteRefusals(Reach reach)
{
    /// <summary>Returns the refusal of an atomic operation if too few owners of its slot can be reached; null if enough can.</summary>
    public WriteOutcome.NotDone? TooFew(ClusterSnapshot cluster, Slot slot) =>
        reach.CanVote(cluster, slot) ? null : RefusalOf(cluster, slot, VoteVerdict.Unreachable);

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
        var lacksOwners = refusal.Is(RefusalCode.TooFewVoters) || (refusal.Is(RefusalCode.Refilling) && verdictAt is not null);
        if (!lacksOwners)
        {
            return refusal;
        }

        // This node may be among the owners that cannot help.
        var owners = cluster.Ring.AllOwners(slot);
        var maybeSlow = reach.UpAmong(cluster, owners, Up.Possible);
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
}
