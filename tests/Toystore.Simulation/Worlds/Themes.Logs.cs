using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;

namespace Toystore.Simulation.Worlds;

/// <content>The theme in which one disk loses its last writes, and no oracle takes that as an excuse.</content>
internal static partial class Themes
{
    /// <summary>
    /// Returns the shape that a seed drew, with <see cref="FaultKind.CutLogs"/> as its only fault. The last digit of the seed chooses the
    /// clients: those with one order, the bank, or plain reads and writes. With 9, floors have passed the lost writes.
    /// </summary>
    public static Shape CutLogs(Shape shape, Chance chance, ulong seed)
    {
        var isBelowFloors = seed % 10 == 9;
        var some = (seed % 10) switch
        {
            < 4 => Order(shape, chance, Shape.FirstOrderedWholly + 1),
            < 7 => Bank(shape, chance, Shape.FirstBanking + 2),
            _ => WithRareWrites(Roomy(shape, chance)),
        };
        var members = chance.Pick([3, 3, 4]);
        return some with
        {
            Members = members,
            N = 3,
            R = 2,
            W = 2,
            Durability = WriteDurability.Fsync,
            CallsMax = 4096,
            Shards = chance.Next(isBelowFloors ? 2 : 1, 5),
            Settings = some.Settings with { WithoutMajority = WithoutMajority.Refuse },
            SkewMax = isBelowFloors ? TimeSpan.Zero : some.SkewMax,
            HintBytesMax = chance.Hits(0.7) ? 1 : some.HintBytesMax,
            Healing = isBelowFloors ? Quick(chance) : shape.Healing,
            Work = some.Work with { WaitTimeout = TimeSpan.FromSeconds(2) },
            Victim = chance.Next(members),
            LosesDisk = true,
            LossFrom = TimeSpan.FromMilliseconds(500),
            CutsLogsBelowFloors = isBelowFloors,
            FaultKinds = [FaultKind.CutLogs],
            FaultPause = TimeSpan.FromMilliseconds(200),
            FaultLasts = TimeSpan.FromMilliseconds(700),
        };
    }

    // A write that is replaced at once is never missed.
    private static Shape WithRareWrites(Shape shape) =>
        shape with
        {
            Work = shape.Work with
            {
                Clients = 4,
                Keys = 30,
                OwnDurability = 0,
                OwnQuorums = 0,
                Duration = TimeSpan.FromSeconds(5),
                Pause = TimeSpan.FromMilliseconds(80),
            },
        };
}
