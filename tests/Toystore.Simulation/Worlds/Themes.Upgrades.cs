using Toystore.Core;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Clusters that are founded at an old level, and raise it by themselves.</content>
internal static partial class Themes
{
    /// <summary>
    /// Returns a shape of any theme as that of a cluster that has to be raised. The seed's last digit chooses what holds up the raise.
    /// </summary>
    public static Shape Raise(Shape shape, Chance chance, ulong seed)
    {
        var wanted = (seed % 10) switch
        {
            0 or 1 => Holdup.Late,
            2 or 3 or 4 or 5 => Holdup.LeftOutByOperator,
            6 => Holdup.LeftOutByOption,
            7 or 8 => Holdup.Interrupted,
            _ => Holdup.None,
        };

        // A cluster of one or two has a single acceptor, and cannot be raised without it or its disk.
        var isSmall = shape.Members < 3;
        var holdup = isSmall && wanted != Holdup.None ? Holdup.Interrupted : wanted;
        var kinds = shape.FaultKinds.Where(kind =>
            !isSmall || kind is not (FaultKind.Wipe or FaultKind.RollBack or FaultKind.RollBackToCleanStop)
        );
        return shape with
        {
            Upgrade = new UpgradePlan(chance.Next(ClusterLevel.First, ClusterLevel.Newest), holdup),
            Settings = default, // an old level has none
            Victim = shape.Victim % shape.Members, // the theme may have fewer members than were drawn
            LosesDisk = shape.LosesDisk && !isSmall,
            Work = shape.Work with
            {
                Encoded = 0.5,
                Duration = chance.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(9)),
                Pause = TimeSpan.FromTicks(Math.Max(shape.Work.Pause.Ticks, TimeSpan.FromMilliseconds(20).Ticks)),
            },
            FaultKinds =
            [
                .. kinds,
                .. Some(chance, FaultKind.Isolate, FaultKind.Kill, FaultKind.PowerLoss, FaultKind.LossyLink),
                .. Some(chance, FaultKind.CutOneWay, FaultKind.DiskFull, FaultKind.DiskHang, FaultKind.Stop),
            ],
        };
    }
}
