using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>The themes in which the histories of Redis clients must be linearizable.</content>
internal static partial class Themes
{
    /// <summary>
    /// Returns the shape that a seed drew, with <see cref="OrderClients"/>. Odd seeds have faults, and any six in a row have N of 1, 3 and
    /// 5 with and without them. Clocks either differ, or keys expire during the run.
    /// </summary>
    public static Shape Order(Shape shape, Chance chance, ulong seed)
    {
        var (n, hasFaults) = (1 + (2 * (int)(seed % 3)), seed % 2 == 1);
        var hasOneFault = seed >= Shape.FirstOrderedBySlot && seed % 4 == 3 && n > 1;
        var hasManyFaults = hasFaults && !hasOneFault;
        var duration = TimeSpan.FromSeconds(hasManyFaults ? 10 : 3);
        var beat = duration / 60;
        var mix = MixOf(seed, beat, chance) with { HasAtomicTransactions = hasFaults };
        var clocksAgree = mix.TimeToLiveMax is not null;

        // Plain and merging writes go on without a majority, and are not linearizable then. That takes a stand-in or a lost disk.
        var mustNotFallBack = hasFaults && !mix.IsAtomicOnly;
        var members = mustNotFallBack ? n : Math.Min(5, n + chance.Next(3));
        var losesDisk = hasFaults && !mustNotFallBack && n > 1 && chance.Hits(0.25);
        var often = chance.Pick([FaultKind.Bridge, FaultKind.CutOneWay, FaultKind.Partition, FaultKind.Clog, FaultKind.DiskHang]);
        FaultKind[] faults =
        [
            often,
            often,
            FaultKind.Kill,
            .. losesDisk ? [FaultKind.Wipe] : (FaultKind[])[],
            .. HarmlessToDisks.Where(kind => chance.Hits(0.15) && !(clocksAgree && kind == FaultKind.ClockJump)),
        ];
        return Roomy(shape, chance) with
        {
            Members = members,
            N = n,
            R = (n / 2) + 1,
            W = (n / 2) + 1,
            Durability = WriteDurability.Fsync,
            CallsMax = 4096,
            Replaces = chance.Hits(0.5),
            SkewMax = clocksAgree ? TimeSpan.Zero : shape.SkewMax,
            DriftMax = clocksAgree ? 0 : shape.DriftMax,
            Victim = chance.Next(members),
            LosesDisk = losesDisk,
            HasOneFault = hasOneFault,
            FaultKinds =
                hasManyFaults ? faults
                : hasOneFault ? [FaultKind.Kill, FaultKind.Isolate]
                : [],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(1500)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(2000)),
            Work = shape.Work with
            {
                Clients = 1,
                Keys = 1,
                LastWriteKeys = 0,
                Duration = duration,
                Pause = TimeSpan.FromMilliseconds(500),
                Patience = hasManyFaults ? shape.Work.Patience : TimeSpan.FromSeconds(2),
                OwnDurability = 0,
                Mix = [(WorkKind.Read, 1), (WorkKind.Replace, 1)],
            },
            Order = new OrderPlan(mix, Clients: chance.Next(2, 6), beat),
        };
    }

    private static RequestMix MixOf(ulong seed, TimeSpan beat, Chance chance)
    {
        var (salt, slots) = (chance.Next(1000), chance.Next(1, 4));
        return new RequestMix
        {
            Tags = [.. Enumerable.Range(0, chance.Next(2, 4)).Select(key => $"{salt + (key % slots)}")],
            IsAtomicOnly = seed < Shape.FirstOrderedBySlot,
            Scope = seed switch
            {
                >= Shape.FirstOrderedWholly => OrderScope.All,
                >= Shape.FirstOrderedBySlot => OrderScope.Slot,
                _ => OrderScope.Key,
            },
            PipelineMax = chance.Pick([1, 2, 4]),
            TimeToLiveMax = chance.Hits(0.5) ? beat * chance.Pick([0.3, 2]) : null,
        };
    }
}
