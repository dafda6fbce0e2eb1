using System.Numerics;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which both sides of a partition go on: with stale reads, and with updates that merge.</content>
internal static partial class Themes
{
    /// <summary>
    /// The shape that a seed drew, as one whose clients fill shopping carts, or whose nodes answer reads without a quorum, or both.
    /// </summary>
    public static Shape Partition(Shape shape, Chance chance, ulong seed)
    {
        var roomy = Roomy(shape with { Work = shape.Work with { Strict = shape.Work.Strict / 4, Hasty = 0 } }, chance);
        return (seed % 4) switch
        {
            0 => WithCut(roomy, chance),
            1 => WithCarts(chance.Pick<Func<Shape, Chance, Shape>>([Sides, ShiftingSides, Deciders])(roomy, chance), chance),
            2 => WithCollections(chance.Pick(OfCollections)(roomy, chance), chance) with { AllowsStaleReads = true },
            _ => (chance.Hits(0.05) ? Move(roomy, chance, chance) : chance.Pick(OfCollections)(roomy, chance)) with
            {
                AllowsStaleReads = true,
            },
        };
    }

    // Half of these are the README's example: five nodes, of which n1 and n2 are cut off.
    private static Shape WithCut(Shape shape, Chance chance)
    {
        var (members, n, r, w) = chance.Hits(0.5) ? (5, 3, 2, 2) : chance.Pick([(4, 3, 2, 2), (6, 3, 2, 2), (3, 3, 3, 1), (6, 5, 3, 3)]);
        var sides = Enumerable
            .Range(1, (1 << members) - 2)
            .Where(side =>
            {
                var count = BitOperations.PopCount((uint)side);
                return count >= w && members - count >= w;
            })
            .ToList();
        var some = WithCarts(Sides(shape, chance), chance);
        return some with
        {
            Members = members,
            N = n,
            R = r,
            W = w,
            Victim = 0,
            CallsMax = 4096,
            HintBytesMax = new Shape().HintBytesMax,
            Work = some.Work with { WaitTimeout = TimeSpan.FromSeconds(1) },
            AllowsStaleReads = true,
            Carts = some.Carts! with { Cut = members == 5 ? 0b11 : chance.Pick(sides) },
        };
    }

    // No disk loses what it has acknowledged, so that no item may be lost.
    private static Shape WithCarts(Shape shape, Chance chance)
    {
        var clients = chance.Next(2, 6);
        return shape with
        {
            AllowsStaleReads = chance.Hits(0.5),
            Replaces = chance.Hits(0.5),
            Durability = WriteDurability.Fsync,
            Work = shape.Work with { Mix = [.. shape.Work.Mix.Where(static share => share.Kind != WorkKind.List)] },
            Carts = new CartPlan
            {
                Carts = chance.Next(1, 6),
                Clients = clients,
                Pause = shape.Duration * clients / chance.Next(100, 300),
            },
        };
    }
}
