using System.Globalization;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>The operators' interface to this node's repairs: reports on them, and takes orders to compare now.</summary>
internal sealed class RepairOrders(
    Func<ClusterSnapshot> cluster,
    IStore store,
    SlotFloors floors,
    KnownSlots known,
    ExchangeResults results,
    BackgroundWork work,
    NodeCounters counters,
    Func<NodeId, PeerHealth> health,
    TimeProvider time
)
{
    /// <summary>The speed of repairs.</summary>
    public HealingPace Pace => work.Pace;

    /// <summary>The share of that speed which clients leave to repairs now.</summary>
    public double Share => work.Foreground.Look().Share;

    /// <summary>The number of records that are damaged and not restored yet.</summary>
    public int Damaged => work.Repairer.Count;

    /// <summary>The progress of verifying the disk; null if that is switched off.</summary>
    public ScrubProgress? Scrub => work.Scrubber.IsOn ? work.Scrubber.Progress : null;

    /// <summary>The age of the lowest floor; null if no slot has one.</summary>
    public TimeSpan? OldestFloor => LookAtFloors(Slots(null)).Oldest;

    /// <summary>The number of slots without a floor.</summary>
    public int SlotsWithoutFloor => LookAtFloors(Slots(null)).Without;

    /// <summary>Reports the repairs of all slots, or of one. <paramref name="begins"/>: true to order a comparison now, too.</summary>
    public NodeRepair Look(Slot? slot, bool begins)
    {
        if (begins)
        {
            results.Order(slot);
        }

        var slots = Slots(slot);
        var (oldest, without) = LookAtFloors(slots);
        var (share, latest, idle) = work.Foreground.Look();
        return new NodeRepair(
            cluster().Self.ToString(),
            slots.Count,
            slots.Count(store.Trees.IsReady),
            slots.Count(owned => !known.Knows(owned)),
            without,
            oldest?.TotalSeconds,
            Pace.BytesPerSecond,
            share,
            latest.TotalSeconds,
            idle.TotalSeconds,
            counters.ReadRepairs,
            counters.CorruptRecords,
            counters.Restored,
            Damaged,
            Scrub,
            [
                .. results
                    .Others.Where(other => slot is not { } one || other.Shared.Contains(one))
                    .Select(other =>
                        results.Look(other.Other, slot, health(other.Other).State == PeerState.Refusing, TreesOf(other.Shared, slot))
                    ),
            ]
        )
        {
            BytesSent = results.Totals.BytesSent,
            BytesReceived = results.Totals.BytesReceived,
        };
    }

    private List<Slot> Slots(Slot? slot) =>
        [.. cluster().Ring.SlotsOf(cluster().Self).ToArray().Where(owned => slot is null || owned == slot)];

    private (TimeSpan? Oldest, int Without) LookAtFloors(List<Slot> slots)
    {
        UnixTime? lowest = null;
        var without = 0;
        foreach (var slot in slots)
        {
            var floor = floors[slot];
            without += floor == default ? 1 : 0;
            if (floor != default && (lowest is null || floor.Physical < lowest.Value))
            {
                lowest = floor.Physical;
            }
        }

        return (lowest is { } oldest ? UnixTime.From(time.GetUtcNow()) - oldest : null, without);
    }

    private string? TreesOf(SlotSet shared, Slot? slot)
    {
        var slots =
            slot is not { } one ? shared
            : shared.Contains(one) ? new SlotSet([one])
            : new SlotSet();
        return store.Trees.TryReadSum(slots, out var sum) ? sum.ToString("x16", CultureInfo.InvariantCulture) : null;
    }
}

/// <summary>The background work that yields to clients' requests, and its limits.</summary>
internal sealed record BackgroundWork(HealingPace Pace, Foreground Foreground, RecordRepairer Repairer, Scrubber Scrubber);
