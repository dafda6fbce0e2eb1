using System.Diagnostics;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// The first atomic operation in a slot has to wait for an election. So once clients keep using new slots, this class gets ballots ahead of
/// their use: an owner takes the ballots of all slots that it would lead. The hub borrows every slot, but only if all have the same owners.
/// These are ordinary elections and loans, so safety does not depend on this class (docs/protocols/atomic.md).
/// </summary>
internal sealed class BallotsAhead(
    CurrentCluster current,
    LeaderCalls leaders,
    LeaderFitness fitness,
    ServingState serving,
    Handover handover,
    BallotsAheadOptions ahead,
    VoteRefusals voteRefusals,
    NodeLimits limits,
    TimeProvider time,
    Leads leads,
    LeadClaims leadClaims,
    ISlotQueues queues
)
{
    private const int AheadSlotsMin = 8;
    private const double AheadGrowthMax = 16;

    private readonly SlotDemand _ownDemand = new(ahead.Threshold, time);
    private readonly SlotDemand _hubDemand = new(ahead.Threshold, time);
    private int _isClaimingAhead;

    /// <summary>Notes ballots that jobs have had to wait for, and begins to claim ahead if there are many.</summary>
    public void NoteDemand(ClusterSnapshot cluster, IEnumerable<Slot> won, bool asHub)
    {
        if ((asHub ? _hubDemand : _ownDemand).Add(won) && Interlocked.Exchange(ref _isClaimingAhead, 1) == 0)
        {
            _ = ClaimAheadAsync(cluster, asHub);
        }
    }

    // Stops at the first trouble. If the demand lasts, it begins again with the slots that are left.
    private async Unawaited ClaimAheadAsync(ClusterSnapshot cluster, bool asHub)
    {
        try
        {
            Activity.Current = null;
            await Task.Yield(); // the job that has asked goes first
            var size = Math.Min(AheadSlotsMin, ahead.SlotsAtOnce);
            var batches = ahead
                .Slots.GroupBy(slot => FirstReachableOwner(cluster, slot))
                .Where(ofOwner => asHub || ofOwner.Key == cluster.Self)
                .SelectMany(ofOwner => InBatches(ofOwner.Where(slot => IsWorthClaiming(cluster, slot, asHub)), () => size));
            var quickest = leadClaims.ClaimTimeout;
            foreach (var slots in batches)
            {
                var began = time.GetTimestamp();
                if (!MayClaimAhead(cluster) || !await (asHub ? TryBorrowAheadAsync(cluster, slots) : TryTakeAheadAsync(cluster, slots)))
                {
                    return;
                }

                // Clients' writes wait behind a batch, so it should take only a sixteenth of their timeout. The round trips between
                // regions come on top of that, since a smaller batch would not save them.
                var took = time.GetElapsedTime(began);
                if (took < quickest && took > TimeSpan.Zero)
                {
                    quickest = took;
                }

                var distance = cluster.Region is null ? TimeSpan.Zero : quickest;
                var growth = Math.Min(AheadGrowthMax, ((limits.Timeout / 16) + distance) / took);
                size = Math.Min(Math.Max(AheadSlotsMin, (int)(size * growth)), ahead.SlotsAtOnce);
                await Task.Yield(); // this thread serves sockets too
            }
        }
        finally
        {
            Volatile.Write(ref _isClaimingAhead, 0);
        }
    }

    private static IEnumerable<Slot[]> InBatches(IEnumerable<Slot> slots, Func<int> size)
    {
        var batch = new List<Slot>();
        foreach (var slot in slots)
        {
            batch.Add(slot);
            if (batch.Count >= size())
            {
                yield return [.. batch];
                batch.Clear();
            }
        }

        if (batch.Count > 0)
        {
            yield return [.. batch];
        }
    }

    private NodeId FirstReachableOwner(ClusterSnapshot cluster, Slot slot)
    {
        foreach (var owner in cluster.Ring.Owners(slot))
        {
            if (leaders.CanReach(owner))
            {
                return owner;
            }
        }

        return default;
    }

    // The ballot of a moving slot would soon be void.
    private bool IsWorthClaiming(ClusterSnapshot cluster, Slot slot, bool asHub)
    {
        var isReady = leads.ReadyFor(cluster, slot) is not null;
        var isLacking = asHub
            ? !(isReady && queues.IsBorrowed(slot))
            : !isReady && !queues.IsBorrowed(slot) && !leads.IsAlone(cluster, slot);
        return isLacking && cluster.Ring.IsSettled(slot) && voteRefusals.TooFew(cluster, slot) is null;
    }

    private bool MayClaimAhead(ClusterSnapshot cluster) =>
        ReferenceEquals(cluster, current.Now)
        && !LeadClaims.IsLeaving(cluster)
        && !serving.IsClosed
        && !handover.IsClosed
        && fitness.IsSound;

    // Skips the slots that are in a round, since the round may run its own election. Returns false if a slot was refused.
    private async Task<bool> TryTakeAheadAsync(ClusterSnapshot cluster, Slot[] slots)
    {
        using var hold = queues.TryHold(slots);
        var (claims, _) = await leadClaims
            .QueueOf(asHub: false)
            .AttemptAsync(cluster, hold.Slots, leadClaims.ClaimTimeout, mayShare: false);
        return hold.Slots.All(slot => claims[slot].Refusal is null);
    }

    // Skips the slots that are in an owner's round here, since all loans would wait for that round. Returns true if all other slots were
    // borrowed.
    private async Task<bool> TryBorrowAheadAsync(ClusterSnapshot cluster, Slot[] slots)
    {
        Task marking;
        using (var hold = queues.TryHold(slots))
        {
            slots = [.. slots.Where(queues.IsBorrowed), .. hold.Slots];
            marking = Task.WhenAll(hold.Slots.Select(queues.BorrowAsync)); // it takes effect as the hold ends
        }

        await marking;
        var (claims, _) = await leadClaims.QueueOf(asHub: true).AttemptAsync(cluster, slots, leadClaims.ClaimTimeout, mayShare: false);
        var failed = Array.FindAll(slots, slot => claims[slot].Lead is null);
        await Task.WhenAll(failed.Select(slot => queues.BetweenRoundsAsync(slot, () => ReturnUnlessReady(slot))));
        return failed.Length == 0;
    }

    private bool ReturnUnlessReady(Slot slot)
    {
        var isUseless = queues.IsBorrowed(slot) && leads.ReadyFor(current.Now, slot) is null;
        if (isUseless)
        {
            leads.Return(slot);
        }

        return isUseless;
    }
}
