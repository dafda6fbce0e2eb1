using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>The themes in which the histories of Redis clients must be linearizable.</content>
internal static partial class Themes
{
    /// <summary>
    /// Returns the shape that a seed drew, with <see cref="OrderClients"/>. The last digit of the seed chooses the faults, and N is
    /// 1, 3 and 5 in turn where they allow it. Clocks either differ, or keys expire during the run.
    /// </summary>
    public static Shape Order(Shape shape, Chance chance, ulong seed)
    {
        var anyN = 1 + (2 * (int)(seed % 3));
        var any = Healthy(shape, anyN, chance);
        var replicated = Healthy(shape, Math.Max(3, anyN), chance);
        var some = (seed % 10) switch
        {
            0 or 4 => any,
            1 => WithAnyFaults(any, chance),
            2 => WithOneBadLink(replicated, chance),
            3 => replicated with
            {
                FaultReach = FaultReach.VictimOnce,
                FaultKinds = [chance.Pick([FaultKind.Kill, FaultKind.PowerLoss, FaultKind.Isolate])],
            },
            5 => WithRestarts(any, chance),
            6 => WithOneBadNode(replicated, chance),
            7 => WithOneBadDisk(WithAnyFaults(replicated, chance), chance),
            8 => chance.Hits(0.5) ? any : WithOneBadLink(replicated, chance),
            _ => WithMoves(Healthy(shape, 3, chance), chance),
        };
        var isShort = some.FaultKinds.Count == 0 || some.FaultReach == FaultReach.VictimOnce;
        var duration = TimeSpan.FromSeconds(isShort ? 3 : 10);
        var beat = duration / 60;
        var mix = MixOf(seed, beat, chance);
        var clocksAgree = mix.TimeToLiveMax is not null;

        // Without a majority, plain and merging writes are linearizable only if the cluster refuses them.
        var keepsMajority =
            some.FaultKinds.Count == 0 || (some.FaultReach != FaultReach.Anywhere && !some.FaultKinds.Contains(FaultKind.Isolate));
        return some with
        {
            Settings = new(CommandOrder.All, keepsMajority || mix.IsAtomicOnly ? WithoutMajority.Merge : WithoutMajority.Refuse),
            SkewMax = clocksAgree ? TimeSpan.Zero : shape.SkewMax,
            DriftMax = clocksAgree ? 0 : shape.DriftMax,
            FaultKinds = [.. some.FaultKinds.Where(kind => !(clocksAgree && kind == FaultKind.ClockJump))],
            Work = InBackground(shape.Work) with
            {
                Duration = duration,
                Pause = TimeSpan.FromMilliseconds(500),
                WaitTimeout = isShort || keepsMajority ? TimeSpan.FromSeconds(2) : shape.Work.WaitTimeout,
            },
            Order = new OrderPlan(mix, Clients: chance.Next(3, 7), beat),
        };
    }

    private static WorkloadPlan InBackground(WorkloadPlan work) =>
        work with
        {
            Clients = 1,
            Keys = 1,
            LastWriteKeys = 0,
            OwnDurability = 0,
            OwnQuorums = 0,
            Mix = [(WorkKind.Read, 1), (WorkKind.Replace, 1)],
        };

    private static Shape Healthy(Shape shape, int n, Chance chance)
    {
        var members = Math.Min(5, n + chance.Next(3));
        return Roomy(shape, chance) with
        {
            Members = members,
            N = n,
            R = (n / 2) + 1,
            W = (n / 2) + 1,
            Durability = WriteDurability.Fsync,
            CallsMax = 4096,
            Replaces = chance.Hits(0.5),
            AllowsStaleReads = chance.Hits(0.5),
            Victim = chance.Hits(0.3) ? 0 : chance.Next(members), // n1 leads first
            LosesDisk = false,
            FaultKinds = [],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(1500)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(2000)),
        };
    }

    private static Shape WithAnyFaults(Shape shape, Chance chance)
    {
        var often = chance.Pick([FaultKind.Bridge, FaultKind.CutOneWay, FaultKind.Partition, FaultKind.Clog, FaultKind.DiskHang]);
        return shape with { FaultKinds = [often, often, FaultKind.Kill, .. HarmlessToDisks.Where(_ => chance.Hits(0.15))] };
    }

    private static Shape WithOneBadLink(Shape shape, Chance chance) =>
        shape with
        {
            FaultReach = FaultReach.Victim,
            FaultKinds = [FaultKind.CutOneWay, .. Some(chance, [.. OfLinks.Except([FaultKind.Isolate, FaultKind.Partition])])],
        };

    private static Shape WithOneBadNode(Shape shape, Chance chance) =>
        shape with
        {
            FaultReach = FaultReach.Victim,
            FaultKinds =
            [
                FaultKind.Kill,
                .. Some(chance, FaultKind.PowerLoss, FaultKind.Stop, FaultKind.DiskHang, FaultKind.DiskSlow, FaultKind.DiskFull),
            ],
            FaultPause = 2 * shape.FaultPause,
        };

    // Nodes come back while the requests that they had before are still under way.
    private static Shape WithRestarts(Shape shape, Chance chance) =>
        shape with
        {
            FaultKinds =
            [
                FaultKind.Kill,
                FaultKind.PowerLoss,
                .. Some(chance, FaultKind.Stop, FaultKind.KillSome, FaultKind.KilledAlone, FaultKind.SlowLink, FaultKind.CutOneWay),
            ],
            FaultPause = shape.FaultPause / 3,
            FaultLasts = shape.FaultLasts / 10,
        };

    private static Shape WithOneBadDisk(Shape shape, Chance chance)
    {
        var damage = chance.Pick([FaultKind.Wipe, FaultKind.Wipe, FaultKind.RollBack, FaultKind.RollBackToCleanStop, FaultKind.BitFlip]);
        return shape with
        {
            LosesDisk = damage != FaultKind.BitFlip,
            LossFrom = TimeSpan.FromSeconds(1),
            FaultKinds = [.. shape.FaultKinds, .. Enumerable.Repeat(damage, shape.FaultKinds.Count)],
            FaultPause = shape.FaultPause / 2,
            Healing = shape.Healing with { BetweenTides = TimeSpan.FromMilliseconds(300) },
        };
    }

    private static Shape WithMoves(Shape shape, Chance chance) =>
        shape with
        {
            Joiners = 2,
            Reshaping = [(ReshapeKind.Join, 1), (ReshapeKind.Replace, 2), (ReshapeKind.Swap, 1), (ReshapeKind.Weight, 1)],
            Moves = Hasty(chance),
            Healing = Quick(chance),
            FaultKinds = [FaultKind.Kill, .. Some(chance, FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.SlowLink)],
            FaultPause = 2 * shape.FaultPause,
            FaultLasts = shape.FaultLasts / 3,
        };

    private static RequestMix MixOf(ulong seed, TimeSpan beat, Chance chance)
    {
        var salt = chance.Next(1000);
        var slots = chance.Next(1, 4);
        return new RequestMix
        {
            Tags = [.. Enumerable.Range(0, chance.Next(2, 4)).Select(key => $"{salt + (key % slots)}")],
            IsAtomicOnly = seed < Shape.FirstOrderedBySlot,
            KeepsToSlots = seed is >= Shape.FirstOrderedBySlot and < Shape.FirstOrderedWholly,
            PipelineMax = chance.Pick([1, 2, 4]),
            TimeToLiveMax = chance.Hits(0.5) ? beat * chance.Pick([0.3, 2]) : null,
        };
    }
}
