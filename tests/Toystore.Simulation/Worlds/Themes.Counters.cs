using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which clients work on counters that merge.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> OfCounters =
    [
        AnyFaults,
        Sides,
        ShiftingSides,
        ShiftingSides,
        ShiftingSides,
        Deciders,
        DamagedCounters,
        Folding,
        Folding,
    ];

    /// <summary>The shape that a seed drew, as one whose clients work on counters that merge, beside one client of a plain key.</summary>
    public static Shape Count(Shape shape, Chance chance)
    {
        var brief = shape with { Work = shape.Work with { Duration = chance.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8)) } };
        var some = chance.Hits(0.02) ? Move(brief, chance, chance) : chance.Pick(OfCounters)(Roomy(brief, chance), chance);
        var clients = chance.Next(2, 7);
        return some with
        {
            FaultKinds = some.IsElastic ? [.. some.FaultKinds, FaultKind.Partition] : some.FaultKinds,
            Work = some.Work with
            {
                Clients = 1,
                Keys = 1,
                LastWriteKeys = 0,
                Pause = some.Duration / 10,
                WaitTimeout = TimeSpan.FromTicks(Math.Max(some.Work.WaitTimeout.Ticks, (20 * some.WireDelay).Ticks)),
                OwnDurability = 0,
                Mix = [(WorkKind.Read, 1), (WorkKind.Replace, 1)],
            },
            Counters = new CounterPlan
            {
                Keys = some.IsElastic ? 8 : chance.Next(1, 5),
                Clients = clients,
                Pause = some.Duration * clients / chance.Next(150, 500),
                LifeMax = some.Duration / 4,
                ShareTime =
                    some.Healing.Margin < TimeSpan.FromSeconds(10)
                        ? chance.Between(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(4))
                        : TimeSpan.FromMinutes(1),
                Mix = CounterMix(chance),
            },
        };
    }

    // A disk is lost, or its records rot, between partitions.
    private static Shape DamagedCounters(Shape shape, Chance chance)
    {
        var some = DamagedElements(shape, chance);
        return chance.Hits(0.8) ? some with { FaultKinds = [.. some.FaultKinds, FaultKind.Partition] } : some;
    }

    // Each partition begins before the one before it has healed, so that shares spread and no atomic operation takes them in.
    private static Shape ShiftingSides(Shape shape, Chance chance) =>
        Sides(shape, chance) with
        {
            FaultKinds = [FaultKind.Partition, FaultKind.Isolate, .. Some(chance, FaultKind.CutOneWay, FaultKind.Bridge, FaultKind.Break)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(800)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(400), TimeSpan.FromMilliseconds(1500)),
            Work = shape.Work with { Duration = 2 * shape.Duration, WaitTimeout = TimeSpan.FromMilliseconds(60) },
        };

    // Between partitions the cluster is whole for so long that floors pass shares while clients work.
    private static Shape Folding(Shape shape, Chance chance)
    {
        var some = Sides(shape, chance);
        return some with
        {
            Work = some.Work with { Duration = chance.Between(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(20)) },
            Healing = chance.Hits(0.5) ? Quick(chance) : Eager(chance),
            SkewMax = shape.SkewMax / 4,
            FaultPause = chance.Between(TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(4)),
            FaultLasts = chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)),
        };
    }

    private static List<(CountKind Kind, int Weight)> CounterMix(Chance chance)
    {
        (CountKind Kind, int Weight, double Share)[] all =
        [
            (CountKind.Add, 30, 1),
            (CountKind.Read, 10, 0.6),
            (CountKind.AddNothing, 15, 0.5),
            (CountKind.Set, chance.Pick([1, 5]), 0.5),
            (CountKind.Delete, chance.Pick([1, 5]), 0.5),
            (CountKind.Expire, 2, 0.25),
            (CountKind.AddInTransaction, 5, 0.25),
        ];
        return [.. all.Where(each => chance.Hits(each.Share)).Select(static each => (each.Kind, each.Weight))];
    }
}
