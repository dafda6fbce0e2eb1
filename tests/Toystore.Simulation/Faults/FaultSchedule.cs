using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Faults;

/// <summary>The parts of a cluster that the faults of a run hit.</summary>
internal enum FaultReach
{
    Anywhere,

    /// <summary>
    /// The <see cref="Shape.Victim"/>, and its link to one other node. A bridge cuts its other links. Any node may stall.
    /// </summary>
    Victim,

    /// <summary>The victim, with at most one fault.</summary>
    VictimOnce,
}

/// <summary>Draws beforehand what will go wrong in a run, so that it can be shrunk and replayed.</summary>
internal static class FaultSchedule
{
    /// <summary>What a seed draws for a cluster of this shape, in order of time.</summary>
    public static IReadOnlyList<Fault> Draw(ulong seed, Shape shape)
    {
        var faults = new List<Fault>();
        if (shape.FaultKinds.Count == 0)
        {
            return faults;
        }

        var machines = shape.Members + shape.Joiners;
        var chance = Chance.For(seed, "faults");
        var hasLostDisk = false;
        for (var at = chance.Exponential(shape.FaultPause); at < shape.Duration; at += chance.Exponential(shape.FaultPause))
        {
            var kind = chance.Pick(shape.FaultKinds);
            var isLoss =
                kind is FaultKind.Wipe or FaultKind.WipeRegion or FaultKind.RollBack or FaultKind.RollBackToCleanStop or FaultKind.CutLogs;
            if (isLoss && (hasLostDisk || at < shape.LossFrom))
            {
                continue;
            }

            hasLostDisk |= isLoss;
            var node = isLoss || kind == FaultKind.BitFlip ? shape.Victim : chance.Next(machines);
            var other = kind is FaultKind.Partition or FaultKind.KillSome or FaultKind.Bridge
                ? chance.Next(1, Math.Max(2, (1 << machines) - 1))
                : (node + 1 + chance.Next(Math.Max(1, machines - 1))) % machines;
            faults.Add(
                new Fault(
                    faults.Count + 1,
                    AmidRequests(at, shape),
                    chance.Exponential(shape.FaultLasts),
                    kind,
                    node,
                    other,
                    chance.NextDouble()
                )
            );
            if (faults[^1].IsBetweenRegions && shape.Regions is { } regions)
            {
                var distant = Enumerable.Range(0, machines).Except(regions.NodesIn(regions.RegionOf(node))).ToList();
                faults[^1] = faults[^1] with { Other = chance.Pick(distant) };
            }
        }

        if (shape.FaultReach != FaultReach.Anywhere)
        {
            var count = shape.FaultReach == FaultReach.VictimOnce ? 1 : faults.Count;
            var neighbour = (shape.Victim + chance.Next(1, machines)) % machines;
            return
            [
                .. faults
                    .Take(count)
                    .SelectMany(fault => Confine(fault, shape.Victim, neighbour))
                    .Select(static (fault, index) => fault with { Number = index + 1 }),
            ];
        }

        return machines == 1
            ?
            [
                .. faults.Where(fault =>
                    !fault.IsOfLink && fault.Kind is not (FaultKind.Isolate or FaultKind.Partition or FaultKind.Bridge)
                ),
            ]
            : faults;
    }

    // Clients that send on a beat are idle most of the time, so a fault moves to the first few round trips after its beat.
    private static TimeSpan AmidRequests(TimeSpan at, Shape shape)
    {
        if (shape.Order is not { Beat: var beat })
        {
            return at;
        }

        var afterBeat = TimeSpan.FromTicks(at.Ticks % beat.Ticks);
        var busyShare = Math.Min(1, 10 * (shape.WireDelay + shape.SyncDelay) / beat);
        return at - afterBeat + (afterBeat * busyShare);
    }

    // A link fails in either direction, or in both. A bridge leaves the victim only its neighbour.
    private static Fault[] Confine(Fault fault, int victim, int neighbour)
    {
        var there = fault with { Node = victim, Other = neighbour };
        var back = fault with { Node = neighbour, Other = victim };
        return (fault.Kind, fault.Number % 3) switch
        {
            (FaultKind.CutOneWay or FaultKind.Refuse, 1) => [there, back],
            (FaultKind.CutOneWay or FaultKind.Refuse, 2) => [back],
            (FaultKind.Stall, _) => [fault],
            (FaultKind.Bridge, _) => [back with { Other = 1 << victim }],
            _ => [there],
        };
    }
}
