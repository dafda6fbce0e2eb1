using Toystore.Node.Healing;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;
using static Toystore.Simulation.Worlds.RegionPlan;

namespace Toystore.Simulation.Worlds;

/// <content>Themes that stretch the others over regions (docs/protocols/regions.md).</content>
internal static partial class Themes
{
    private const string LocalLastWritePrefix = Workload.LastWritePrefix + LocalPrefix;

    private static readonly FaultKind[] BetweenRegions =
    [
        FaultKind.IsolateRegion,
        FaultKind.CutRegions,
        FaultKind.CutRegionsOneWay,
        FaultKind.RefuseRegions,
        FaultKind.ClogRegions,
    ];

    /// <summary>Returns a seed's shape in regions. Its last digit chooses the theme, and the seed modulo 3 the voters.</summary>
    public static Shape Regions(Shape shape, Chance chance, ulong seed)
    {
        var regions = LayoutOf(votingRegions: 1 + (int)(seed % 3), chance);
        var three = Roomy(shape with { Members = 3, N = 3, R = 2, W = 2 }, chance);
        return seed switch
        {
            >= Shape.FirstChangingRegions => ChangingRegions(three, regions, chance, seed),
            >= Shape.FirstOrderedInRegions => OrderInRegions(three, regions, chance, seed),
            _ => PlainInRegions(three, regions, chance, seed),
        };
    }

    private static RegionPlan LayoutOf(int votingRegions, Chance chance)
    {
        var hasWitness = votingRegions == 3 && chance.Hits(0.6);
        var inNorth = votingRegions == 3 || chance.Hits(0.1) ? 3 : 0;
        return new RegionPlan(chance.Pick([3, 3, 4]), chance.Pick([3, 3, 3, 4]), hasWitness ? 1 : inNorth)
        {
            Voting =
            [
                .. chance
                    .Pick<string[]>([
                        [East, West, North],
                        [West, East, North],
                    ])
                    .Take(votingRegions),
            ],
            HasWitness = hasWitness,
            LocalPrefixes = [LocalPrefix, LocalLastWritePrefix],
            Delay = TimeSpan.FromMilliseconds(chance.Pick([2, 10, 10, 40])),
        };
    }

    private static Shape PlainInRegions(Shape shape, RegionPlan regions, Chance chance, ulong seed) =>
        (seed % 10) switch
        {
            0 => HealthyWithin(EveryRequest(shape, chance), regions, chance),
            1 => WithLongCut(WithCarts(EveryRequest(shape, chance), chance), regions, chance),
            2 => WithWipedRegion(Stretch(EveryRequest(shape, chance), regions, chance), chance),
            3 => Stretch(WithCarts(StandIns(shape, chance), chance), regions, chance),
            4 => Stretch(chance.Pick([.. OverGaps, RisingFloors, RisingFloors])(shape, chance), regions, chance),
            5 => Stretch(Watch(shape, seed / 10), regions, chance),
            6 => Stretch(BackUp(shape, chance), regions, chance),
            7 => Stretch(chance.Hits(0.5) ? SendTogether(shape, chance) : ReplaceTogether(shape, chance), regions, chance),
            8 => Stretch(chance.Pick<Func<Shape, Chance, Shape>>([LostDisk, LateLoss, Rot])(shape, chance), regions, chance),
            _ => Stretch(Apply(shape, chance, chance), regions, chance),
        };

    private static Shape OrderInRegions(Shape shape, RegionPlan regions, Chance chance, ulong seed) =>
        (seed % 10) switch
        {
            0 => HealthyWithin(Ordered(shape, chance, 1), regions, chance),
            1 => WithLongCut(OrderedOrBank(shape, chance), regions, chance),
            2 => WithWipedRegion(SparingVoters(Stretch(OrderedOrBank(shape, chance), regions, chance)), chance),
            3 => Stretch(Ordered(shape, chance, 0, 2, 3, 6), regions, chance),
            4 => Stretch(Ordered(shape, chance, 1, 5), regions, chance),
            5 => Stretch(Ordered(shape, chance, 7), regions, chance),
            6 => Stretch(Bank(shape, chance, Shape.FirstBanking + (ulong)chance.Next(1, 10)), regions, chance),
            7 => Stretch(Bank(shape, chance, Shape.FirstDamagedBank + (ulong)chance.Next(1, 10)), regions, chance),
            _ => Stretch(Collect(shape, chance), regions, chance),
        };

    // Even seeds have plain keys, and odd ones the one order.
    private static Shape ChangingRegions(Shape shape, RegionPlan regions, Chance chance, ulong seed)
    {
        var isOrdered = seed % 2 == 1;
        var work = isOrdered ? OrderedOrBank(shape, chance) : EveryRequest(shape, chance);
        var some = (seed % 10 / 2) switch
        {
            0 => Changing(regions, ReshapeKind.Voters, ReshapeKind.Voters, ReshapeKind.Prefix),
            1 => Changing(BeforeLastRegion(regions), ReshapeKind.AddRegion, ReshapeKind.Voters, ReshapeKind.Prefix),
            2 => Changing(regions, ReshapeKind.RemoveRegion),
            3 when seed / 10 % 2 == 0 => Changing(regions, ReshapeKind.LoseRegion),
            3 => Changing(regions with { InEast = 4, Joiners = [West] }, ReshapeKind.LoseRegionAmidMoves),
            _ => Changing(
                regions with
                {
                    Joiners = [West],
                },
                ReshapeKind.Join,
                ReshapeKind.Leave,
                ReshapeKind.RemoveDead,
                ReshapeKind.Prefix
            ),
        };
        return isOrdered && some.Reshaping[0].Kind is ReshapeKind.LoseRegion or ReshapeKind.LoseRegionAmidMoves
            ? SparingVoters(some)
            : some;

        Shape Changing(RegionPlan plan, params ReshapeKind[] kinds)
        {
            var stretched = Stretch(work, plan, chance);
            return stretched with
            {
                Reshaping = [.. kinds.Select(static kind => (kind, 1))],
                ReshapePause = stretched.Duration / 4,
                Moves = Hasty(chance),
                FaultPause = 2 * stretched.FaultPause,
                Work = stretched.Work with
                {
                    OwnQuorums = 0,
                    Mix = [.. stretched.Work.Mix.Where(static share => share.Kind != WorkKind.List)],
                },
            };
        }
    }

    private static RegionPlan BeforeLastRegion(RegionPlan regions) =>
        regions.Voting.Count == 3
            ? regions with
            {
                InNorth = 0,
                Voting = [East, West],
                Joiners = [.. Enumerable.Repeat(North, regions.InNorth)],
            }
            : regions with
            {
                InWest = 0,
                InNorth = 0,
                Voting = [East],
                Joiners = [West, West, West],
                IsUnnamed = regions.Voting.Count == 1,
            };

    // Linearizable histories, with the faults of one of these last digits.
    private static Shape Ordered(Shape shape, Chance chance, params IReadOnlyList<ulong> digits)
    {
        var first = chance.Pick([Shape.FirstOrdered, Shape.FirstOrderedBySlot, Shape.FirstOrderedWholly]);
        var some = Order(shape, chance, first + chance.Pick(digits));
        return some with { TakesLocks = !some.FaultKinds.Contains(FaultKind.ClockJump) };
    }

    // No disk is damaged.
    private static Shape OrderedOrBank(Shape shape, Chance chance)
    {
        var some = chance.Hits(0.6) ? Ordered(shape, chance, 1) : Bank(shape, chance, Shape.FirstBanking + 2);
        return some with
        {
            LosesDisk = false,
            Backups = null,
            Durability = WriteDurability.Fsync,
            FaultKinds = [.. some.FaultKinds.Where(HarmlessToDisks.Contains)],
        };
    }

    // Plain requests of all kinds. No disk is damaged.
    private static Shape EveryRequest(Shape shape, Chance chance) =>
        shape with
        {
            LosesDisk = false,
            Durability = WriteDurability.Fsync,
            Replaces = chance.Hits(0.3),
            AllowsStaleReads = chance.Hits(0.7),
            FaultKinds = [FaultKind.Kill, .. HarmlessToDisks.Where(_ => chance.Hits(0.1))],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(400), TimeSpan.FromSeconds(1.5)),
            Work = shape.Work with
            {
                Keys = chance.Next(2, 9),
                LastWriteKeys = 2,
                HotKey = 0.1,
                Clients = chance.Next(4, 7),
                OwnDurability = 0,
                Duration = TimeSpan.FromSeconds(10),
                Pause = TimeSpan.FromMilliseconds(120),
                Mix = [.. new WorkloadPlan().Mix, (WorkKind.Together, 10)],
            },
        };

    // Short runs are slowed down, as their requests are. A theme with confined faults or none requires more of its requests, and so gets no
    // faults of regions.
    private static Shape Stretch(Shape shape, RegionPlan regions, Chance chance)
    {
        var slowness = Math.Clamp(TimeSpan.FromSeconds(12) / shape.Duration, 1, 1.5 + (regions.Delay / TimeSpan.FromMilliseconds(15)));
        var timeout = shape.Work.WaitTimeout + (16 * regions.Delay);
        var added = shape.FaultReach == FaultReach.Anywhere ? (shape.FaultKinds.Count + 1) / 2 : 0;
        var ofRegions = Enumerable.Range(0, added).Select(_ => chance.Pick([.. BetweenRegions, FaultKind.KillRegion]));
        string[] localCarts = shape.Carts is null ? [] : [$"{CartClient.KeyOf(0)}", $"{CartClient.KeyOf(2)}"];
        return shape.In(regions with { LocalPrefixes = [.. regions.LocalPrefixes, .. localCarts] }) with
        {
            Reshaping = [],
            Victim = chance.Next(regions.Founders),
            FaultKinds = [.. shape.FaultKinds, .. ofRegions],
            FaultPause = shape.FaultPause * slowness,
            FaultLasts = shape.FaultLasts * slowness,
            LossFrom = shape.LossFrom * slowness,
            Healing = Distant(shape.Healing, regions.Delay),
            Work = shape.Work with
            {
                Clients = shape.Work.Clients + 1,
                Duration = shape.Duration * slowness,
                WaitTimeout = timeout,
                LocalKeys = LocalKeysBeside(shape),
            },
            Collections = shape.Collections is { } collections ? collections with { Timeout = timeout, HasSoundDisks = false } : null,
            Backups = shape.Backups is { } backups ? backups with { Near = chance.Next(regions.InEast + regions.InWest) } : null,
        };
    }

    // Reads repair only their own group, so regions converge within a run only if anti-entropy is frequent. Its cost grows with the
    // square of the owners, so the quickest timings are slowed down.
    private static HealingTiming Distant(HealingTiming healing, TimeSpan delay) =>
        healing with
        {
            Margin = healing.Margin + (2 * delay),
            BetweenExchanges = TimeSpan.FromSeconds(Math.Min(healing.BetweenExchanges.TotalSeconds * 3, 15)),
            BetweenReports = TimeSpan.FromSeconds(Math.Clamp(healing.BetweenReports.TotalSeconds * 2, 1, 15)),
        };

    // Local keys share their slots with global ones, and so meet their records and positions.
    private static string[] LocalKeysBeside(Shape shape)
    {
        var tags = shape.Order?.Mix.Tags.Distinct()
            ?? Enumerable.Range(0, Math.Clamp(shape.Work.Keys, 1, 4)).Select(static key => $"k{key}");
        return [.. tags.Select(static tag => $"{LocalPrefix}{{{tag}}}"), $"{LocalLastWritePrefix}{{{tags.First()}}}"];
    }

    // Regions are far apart, and everything within them is quick. Witnesses are left out, since they serve no local keys.
    // Frequent surveys are too: two of them may change a stamp under one write, which then fails (floors.md, rule 9).
    private static Shape HealthyWithin(Shape shape, RegionPlan regions, Chance chance)
    {
        var far = regions with
        {
            AreHealthyWithin = true,
            HasWitness = false,
            InNorth = regions.InNorth > 0 ? 3 : 0,
            Delay = TimeSpan.FromMilliseconds(40),
        };
        var some = Stretch(shape with { Healing = new Shape().Healing }, far, chance);
        return some with
        {
            FaultKinds = BetweenRegions,
            WireDelay = TimeSpan.FromMicroseconds(200),
            SyncDelay = TimeSpan.FromMicroseconds(500),
            CallsMax = 4096,
            Work = some.Work with
            {
                Clients = 6,
                Hasty = 0,
                HotKey = 0,
                Pause = TimeSpan.FromMilliseconds(60),
                Mix = [.. new WorkloadPlan().Mix.Where(static share => share.Kind != WorkKind.List), (WorkKind.Together, 10)],
            },
        };
    }

    // West is the smaller side. Beside a witness it has a member to spare, which only rule 12 keeps the others from removing.
    private static Shape WithLongCut(Shape shape, RegionPlan regions, Chance chance) =>
        Stretch(shape, regions with { InEast = 4, InWest = regions.HasWitness ? 4 : 3, CutOff = West }, chance) with
        {
            CallsMax = 4096,
            AllowsStaleReads = true,
            HintBytesMax = new Shape().HintBytesMax,
            Healing = new Shape().Healing with { BetweenExchanges = TimeSpan.FromSeconds(9), BetweenReports = TimeSpan.FromSeconds(9) },
        };

    private static Shape WithWipedRegion(Shape shape, Chance chance) =>
        shape with
        {
            LosesDisk = true,
            LossFrom = chance.Between(shape.Duration / 5, shape.Duration / 2),
            FaultKinds = [.. shape.FaultKinds, .. shape.FaultKinds.Select(static _ => FaultKind.WipeRegion)],
            FaultPause = shape.FaultPause / 2,
        };

    // Losing the only voting region may lose atomic operations, so the victim is in another one.
    private static Shape SparingVoters(Shape shape) =>
        shape.Regions is { Voting: [var only] } regions ? shape with { Victim = regions.NodesIn(only == East ? West : East)[0] } : shape;
}
