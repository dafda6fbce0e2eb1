using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;

namespace Toystore.Simulation.Worlds;

/// <content>Those in which disks fill.</content>
internal static partial class Themes
{
    /// <summary>
    /// The shape that a seed drew, as one whose disks are full and have room in turns, so that often one owner or none takes a write.
    /// Clients work on collections in half of these.
    /// </summary>
    public static Shape Fill(Shape shape, Chance chance)
    {
        var some = Cluster(Roomy(shape, chance), chance, [(3, 2, 2), (3, 2, 2), (3, 2, 2), (5, 3, 3), (3, 3, 1), (1, 1, 1)]);
        var pause = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(300));
        some = some with
        {
            FaultKinds =
            [
                .. Enumerable.Repeat(FaultKind.DiskFull, 10),
                .. Some(chance, FaultKind.LateRefusal, FaultKind.DiskReadOnly, FaultKind.Kill, FaultKind.Refuse),
            ],
            FaultPause = pause,
            FaultLasts = pause * some.Members * (0.5 + chance.NextDouble()),
        };
        return chance.Hits(0.5) ? WithCollections(some, chance) : some with { Replaces = chance.Hits(0.3) };
    }
}
