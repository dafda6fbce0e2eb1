using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;

namespace Toystore.Node.Routing;

/// <summary>The kinds of batch in which a job may be sent.</summary>
internal enum RouteKind : byte
{
    /// <summary>A long poll, which is a batch by itself and keeps no slot busy.</summary>
    Poll,

    /// <summary>A batch of one slot.</summary>
    OneSlot,

    /// <summary>A batch of one slot, or the hub's if the client's order needs that: the slot moves, or the job names no key.</summary>
    OneSlotOrHub,

    /// <summary>A batch of one slot, which needs no vote, or a shared one if the client's order needs that.</summary>
    SoleOwner,

    /// <summary>A shared batch of slots with the same leader and owners.</summary>
    SameOwners,

    /// <summary>A batch for the hub.</summary>
    Hub,
}

/// <summary>
/// Says which jobs may share a batch. It is only a guess at their leader: <see cref="LeaderSearch"/> finds that when the batch is sent.
/// </summary>
/// <param name="Kind">The kind of batch.</param>
/// <param name="Lane">The owners, as <see cref="WorkWindow.LaneOf"/> gives them.</param>
/// <param name="Leader">The slot's leader, if the batch may be shared.</param>
/// <param name="IsBorrowed">True if the hub was last said to lead the slot.</param>
internal readonly record struct Route(RouteKind Kind, ulong Lane = 0, NodeId Leader = default, bool IsBorrowed = false)
{
    /// <summary>The route of the jobs for the hub.</summary>
    public static Route ToHub => new(RouteKind.Hub);

    /// <summary>True for the route of chains that need the hub only for their order. They stay apart from jobs that may run long.</summary>
    public bool IsOnlyForOrder { get; init; }

    /// <summary>
    /// True if one crash would cost the slot its majority, but not all other slots. An interrupted proposal blocks all its slots, so the
    /// slot is never tied to those of other owners just for a client's order.
    /// </summary>
    public bool IsFragile { get; init; }

    /// <summary>True if a job may be in a batch with other slots.</summary>
    public bool JoinsOtherSlots => Kind is not (RouteKind.Poll or RouteKind.OneSlot);

    /// <summary>The route of a job that has to share a batch with other slots.</summary>
    public Route Shared =>
        Kind switch
        {
            RouteKind.SoleOwner => this with { Kind = RouteKind.SameOwners },
            RouteKind.OneSlotOrHub => ToHub,
            _ => this,
        };

    /// <summary>Returns the route of a job. <paramref name="home"/>: its slot, or null if it needs the hub.</summary>
    public static Route Of(Job job, Slot? home, ClusterSnapshot cluster, Reach reach, LeaderCalls leaders)
    {
        if (home is not { } slot)
        {
            return ToHub;
        }

        var lane = WorkWindow.LaneOf(cluster, slot);
        var isKeyless = job is { Keys.IsEmpty: true, IsScriptOrTransaction: true, Purpose: SlotPurpose.None };

        // The jobs of a slot without a majority may fall back, and must not hold up those of other slots.
        if (cluster.HasLog || !(isKeyless || JobBatch.MayShare(job)) || reach.LeaderWithMajority(cluster, slot) is not { } leader)
        {
            return new Route(RouteKind.OneSlot, lane);
        }

        var owners = cluster.Ring.Owners(slot).Length;
        var route =
            isKeyless || cluster.Ring.AllOwners(slot).Length != owners
                ? new Route(RouteKind.OneSlotOrHub, lane)
                : new Route(owners == 1 ? RouteKind.SoleOwner : RouteKind.SameOwners, lane, leader, leaders.HubOf(slot) != default);
        return route with { IsFragile = owners <= 2 && owners < cluster.Topology.Members.Length && !isKeyless };
    }

    /// <summary>Returns the route on which jobs of this route and of another slot's can go together.</summary>
    public Route CommonWith(Route other) =>
        other.Shared == Shared ? Shared
        : other.Shared == ToHub || Shared == ToHub ? ToHub
        : ToHub with { IsOnlyForOrder = true };
}
