using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>The themes in which faults hit single races.</content>
internal static partial class Themes
{
    private const int RacesPerRun = 40;

    /// <summary>Returns the shape that a seed drew, with a <see cref="Race"/> on each beat. The seed modulo 5 chooses the faults.</summary>
    public static Shape Races(Shape shape, Chance chance, ulong seed)
    {
        var timeout = TimeSpan.FromMilliseconds(400);
        var beat = TimeSpan.FromSeconds(3);
        var healthy = Healthy(shape, 3, chance) with
        {
            Healing = shape.Healing,
            SyncDelay = shape.SyncDelay / 8,
            FaultPause = beat / 3,
            FaultLasts = timeout / 2,
            StragglerMean = timeout / 3,
        };
        var some = (seed % 5) switch
        {
            0 => healthy with { FaultKinds = [FaultKind.LateStores, FaultKind.ReorderingLink] },
            1 => healthy with { FaultKinds = [FaultKind.LateStores, FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.Break] },
            2 => healthy with { FaultKinds = [FaultKind.LateStores, FaultKind.KillSome, FaultKind.Kill], FaultLasts = timeout / 4 },
            3 => healthy with
            {
                FaultKinds = [FaultKind.LateStores, FaultKind.CutOneWay, FaultKind.DiskHang],
                FaultLasts = 3 * timeout,
                StragglerMean = 2 * timeout,
            },
            _ => healthy with
            {
                Members = 5,
                FaultReach = FaultReach.Victim,
                FaultKinds = [FaultKind.Bridge],
                FaultPause = 6 * beat,
                FaultLasts = 6 * beat,
            },
        };

        // All nodes but the victim then reach a majority, so their clients must never get a fallback.
        var avoidsVictim = some.FaultReach == FaultReach.Victim;
        var spansSlots = chance.Hits(0.7);
        var mix = new RequestMix
        {
            Tags = RaceTags(some, chance),
            KeepsToSlots = !spansSlots,
            PipelineMax = 4,
        };
        return some with
        {
            Settings = new(CommandOrder.All, avoidsVictim ? WithoutMajority.Merge : WithoutMajority.Refuse),
            Work = InBackground(shape.Work) with { Duration = RacesPerRun * beat, Pause = beat, WaitTimeout = timeout },
            Order = new OrderPlan(mix, Clients: 0, beat) { HasRaces = true, Avoided = avoidsVictim ? some.Victim : null },
        };
    }

    /// <summary>Returns the shape that a seed drew, with <see cref="LateElements"/> in place of random faults.</summary>
    public static Shape WithLateElements(Shape shape, Chance chance)
    {
        var beat = TimeSpan.FromSeconds(2);
        var mix = new RequestMix { Tags = [] };
        return Healthy(shape, 3, chance) with
        {
            Members = 5,
            Healing = shape.Healing,
            HintBytesMax = shape.HintBytesMax,
            StragglerMean = beat / 4,
            Settings = new(CommandOrder.All, WithoutMajority.Merge),
            Work = InBackground(shape.Work) with { Duration = beat, WaitTimeout = beat },
            Order = new OrderPlan(mix, Clients: 0, beat) { HasRaces = true, HasLateElements = true },
        };
    }

    // The victim is the first owner of the first slot. In half of the runs all slots have the same owners.
    private static string[] RaceTags(Shape shape, Chance chance)
    {
        var ring = Topologies.Of(shape).Ring;
        var victim = ring.Topology.Members[shape.Victim].Id;
        var mayDiffer = chance.Hits(0.5);
        var tags = Enumerable
            .Range(chance.Next(1000), 2000)
            .Select(static tag => $"{tag}")
            .SkipWhile(tag => OwnersOf(tag)[0] != victim)
            .ToList();
        var first = OwnersOf(tags[0]);
        return [.. tags.Where(tag => mayDiffer || OwnersOf(tag).SequenceEqual(first)).Take(3)];

        NodeId[] OwnersOf(string tag) => ring.Owners(Slot.Of((Key)tag)).ToArray();
    }
}
