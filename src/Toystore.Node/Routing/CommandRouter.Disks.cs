using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;

namespace Toystore.Node.Routing;

/// <content>
/// The fallback for a slot with one owner down and another's disk full. Its leader has a ballot, but no majority can store a write that
/// needs room. A write that merges then runs without a vote, so that a stand-in can take the share of the owner that is down.
/// </content>
internal sealed partial class CommandRouter
{
    private static bool MayUseStandIn(Job job, Reply reply) =>
        IsRefusalOfDisk(reply) && job is { IsOrdered: true, IsWrite: true, IsAtomic: false };

    // The hub gets no new ballots while disks refuse promises. Each step of a read can fall back by itself.
    private static bool IsReadStoppedByDisks(Job job, Reply reply) => IsRefusalOfDisk(reply) && !job.IsWrite && MayLeaveHub(job);

    private static bool IsRefusalOfDisk(Reply reply) => reply is Reply.Error { Cause: ErrorCause.DiskFull or ErrorCause.ReadOnly };

    private async ValueTask<Reply> RunWithStandInAsync(Job job, Reply refusal)
    {
        var cluster = current.Now;
        if (!job.MayFallBack(cluster) || !job.Keys.ToArray().Any(key => HasStandIn(Slot.Of(key))))
        {
            return refusal;
        }

        if (job.OnlySlot is null && KeyParts.CanSplit(job))
        {
            return await RunInStepsAsync(job);
        }

        counters.CountFallback();
        return await RouteAsync(job with { Client = null, Order = JobOrder.None });

        bool HasStandIn(Slot slot)
        {
            var hasSpareNode =
                cluster.Ring.Owners(slot).Length < cluster.Ring.AllOwners(slot).Length
                || cluster.Ring.PreferenceList(slot).StandIns.GetEnumerator().MoveNext();
            return hasSpareNode && reach.CountOutOfReach(cluster, slot) > 0;
        }
    }
}
