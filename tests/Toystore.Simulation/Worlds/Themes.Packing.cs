using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;

namespace Toystore.Simulation.Worlds;

/// <content>Seeds in which collections outgrow the record of their key, end, and are packed again.</content>
internal static partial class Themes
{
    /// <summary>Returns the packing limits of a seed. Seeds whose writes take the fallback path pack nothing.</summary>
    public static PackingLimits PackingOf(ulong seed)
    {
        if (seed % 1_000_000 < Shape.FirstUsual)
        {
            return PackingLimits.None;
        }

        var chance = Chance.For(seed, "packing limits");
        var small = seed switch
        {
            < Shape.FirstCollecting => 0,
            < Shape.FirstPacking => 0.4,
            < Shape.FirstCounting => 0.75,
            _ => 0.15,
        };
        return chance.Hits(small) ? new PackingLimits(chance.Pick([1, 2, 3, 4, 6, 8]), chance.Pick([100, 200])) : PackingLimits.Default;
    }

    /// <summary>
    /// The shape that a seed drew, as one with a few collections that stay near the packing limits. The seed's last digit chooses the
    /// faults, and slots move in every twentieth.
    /// </summary>
    public static Shape Pack(Shape shape, Chance chance, ulong seed)
    {
        var roomy = Roomy(shape, chance);
        var troubled = (seed % 10) switch
        {
            0 when seed % 20 == 0 => Move(shape, chance, chance),
            0 => AnyFaults(roomy, chance),
            1 => DamagedElements(roomy, chance),
            2 => Deciders(roomy, chance) with { FaultKinds = [FaultKind.DiskFull, FaultKind.DiskFull, FaultKind.LateRefusal] },
            3 => Deciders(roomy, chance),
            4 => Sides(roomy, chance) with { FaultLasts = TimeSpan.FromMilliseconds(200) },
            5 => BrokenStandIns(roomy, chance),
            _ => Sides(roomy, chance),
        };
        var some = WithCollections(troubled, chance);
        var plan = some.Collections!;
        return some with
        {
            Collections = plan with
            {
                Keys = [.. plan.Keys, new((Key)"{a}hash", KeyType.Hash) { Ends = true }],
                Mix = ShrinkingMix(chance),
                LongItems = chance.Pick([0, 0.3, 0.6]),
                TypeChanges = chance.Pick([0, 0, 0.2]),
            },
        };
    }

    // Members that own nothing of a key run its commands, and their writes break off between two records.
    private static Shape BrokenStandIns(Shape shape, Chance chance) =>
        Sides(shape, chance) with
        {
            Members = 5,
            N = 2,
            R = 2,
            W = 1,
            HintBytesMax = new Shape().HintBytesMax,
            SyncDelay = chance.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(20)),
            FaultKinds = [FaultKind.Partition, FaultKind.Isolate, FaultKind.KilledAlone, FaultKind.LateRefusal],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300)),
        };

    private static List<(CommandKind Kind, int Weight)> ShrinkingMix(Chance chance)
    {
        (CommandKind Kind, int Weight)[] frequent =
        [
            (CommandKind.Remove, chance.Pick([20, 60])),
            (CommandKind.Delete, chance.Pick([1, 4, 10])),
            (CommandKind.Expire, chance.Pick([0, 0, 3])),
            (CommandKind.PlainDelete, chance.Pick([0, 5])),
        ];
        return [.. frequent.UnionBy(CollectionMix(chance), static share => share.Kind).Where(static share => share.Weight > 0)];
    }
}
