using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which changes themselves are in trouble.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> OfContests =
    [
        AcceptorsAway,
        AcceptorsLost,
        AcceptorsLost,
        LateWrites,
        ChangedZones,
        LongStages,
        ChangedZones,
        ToAndFro,
        ToAndFro,
        ToAndFro,
    ];

    /// <summary>The shape that a seed drew, as one of a cluster that has a hard time changing.</summary>
    public static Shape Contest(Shape shape, Chance chance)
    {
        var some = Cluster(shape, chance, [(3, 2, 2), (3, 2, 2), (3, 2, 2), (3, 1, 3), (2, 1, 2)]);
        var isQuick = chance.Hits(0.7);
        var theme = chance.Pick(OfContests);
        return theme(Changing(some, isQuick, chance), chance);
    }

    // Most acceptors are down, again and again: what was begun waits for them.
    private static Shape AcceptorsAway(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.N + chance.Next(1, 4),
            Reshaping =
            [
                (ReshapeKind.Weight, 2),
                (ReshapeKind.Join, 1),
                (ReshapeKind.Leave, 1),
                (ReshapeKind.Stay, 1),
                (ReshapeKind.Replace, 1),
            ],
            FaultKinds = [FaultKind.KillAcceptors, .. Some(chance, OfLinks), .. Some(chance, FaultKind.Kill, FaultKind.DiskSlow)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(700), TimeSpan.FromSeconds(3)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(3)),
        };

    // Most acceptors die for good, and each slot is left with one copy at least: two members have one acceptor, and three or four have
    // three.
    private static Shape AcceptorsLost(Shape shape, Chance chance)
    {
        var isPair = chance.Hits(0.5);
        return shape with
        {
            Members = isPair ? 2 : chance.Next(3, 5),
            N = 3,
            R = isPair ? 2 : 1,
            W = isPair ? 2 : 3,
            Joiners = isPair ? chance.Next(3) : 2,
            Zones = chance.Next(1, 3),
            Reshaping = [(ReshapeKind.LoseAcceptors, 4), (ReshapeKind.Weight, 1), (ReshapeKind.Zone, 1)],
            ReshapePause = chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2.5)),
        };
    }

    // Members are found to be in other zones than was thought, and get other weights, while nodes come and go.
    private static Shape ChangedZones(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.N + chance.Next(1, 4),
            Zones = chance.Next(2, 5),
            Reshaping =
            [
                (ReshapeKind.Zone, 4),
                (ReshapeKind.Weight, 2),
                .. Enum.GetValues<ReshapeKind>().Where(kind => kind <= ReshapeKind.Swap && chance.Hits(0.3)).Select(kind => (kind, 1)),
            ],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(3)),
        };

    // Clients wait long, and frames come long after they were sent, when the slot has other owners. Marks are far behind, so that they
    // refuse nothing, and nobody keeps for an owner what it missed.
    private static Shape LateWrites(Shape shape, Chance chance) =>
        shape with
        {
            N = 3,
            R = 2,
            W = 2,
            Members = chance.Next(5, 7),
            Joiners = 2,
            Reshaping = [(ReshapeKind.ReplaceTwo, 2), (ReshapeKind.LeaveTwo, 2), (ReshapeKind.Stay, 2), (ReshapeKind.Weight, 1)],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(2)),
            Work = shape.Work with
            {
                HotKey = 0,
                Expires = 0,
                Large = 0,
                Hasty = 0,
                Retries = 0,
                Clients = chance.Next(4, 8),
                Pause = chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(40)),
                WaitTimeout = chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5)),
                Mix = [(WorkKind.Put, 25), (WorkKind.Replace, chance.Next(5)), (WorkKind.Read, 60)],
            },
            FaultKinds =
            [
                FaultKind.Bridge,
                FaultKind.Bridge,
                .. Some(chance, FaultKind.Isolate, FaultKind.ReorderingLink, FaultKind.CutOneWay, FaultKind.LossyLink),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(150), TimeSpan.FromMilliseconds(800)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(2)),
            StragglerMean = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(2)),
            HintBytesMax = 1,
            Healing = Quick(chance) with { Margin = TimeSpan.FromSeconds(10) },
        };

    // Slots stay for seconds in each stage of their move, while writes reach one owner or another.
    private static Shape LongStages(Shape shape, Chance chance) =>
        shape with
        {
            N = 3,
            R = 2,
            W = 2,
            Members = chance.Next(5, 7),
            Joiners = 2,
            Reshaping = [(ReshapeKind.ReplaceTwo, 2), (ReshapeKind.LeaveTwo, 2), (ReshapeKind.Stay, 2), (ReshapeKind.Weight, 1)],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(1000)),
            Work = shape.Work with
            {
                HotKey = 0,
                Expires = 0,
                Large = 0,
                Strict = 1,
                Retries = 0,
                Clients = chance.Next(4, 8),
                Pause = chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(40)),
                WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(300)),
                Mix = [(WorkKind.Put, 25), (WorkKind.Replace, chance.Next(5)), (WorkKind.Read, 60)],
            },
            FaultKinds = [FaultKind.Partition, FaultKind.Partition, .. Some(chance, FaultKind.Bridge)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(800), TimeSpan.FromMilliseconds(2000)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(1500)),
            HintBytesMax = 1,
            Healing = Quick(chance) with { Margin = TimeSpan.FromSeconds(10), BetweenExchanges = TimeSpan.FromSeconds(20) },
            Moves = Hasty(chance) with { BetweenTopologies = chance.Between(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(1.5)) },
        };

    // Members begin to leave and stay after all, so that they lose slots and have them again a moment later, while everybody writes without
    // having read.
    private static Shape ToAndFro(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.N + 2,
            Joiners = 0,
            Reshaping = [(ReshapeKind.Leave, 1), (ReshapeKind.LeaveTwo, 2), (ReshapeKind.Stay, 5)],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(1000)),
            Work = shape.Work with
            {
                Duration = chance.Between(TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(15)),
                LastWriteKeys = 0,
                HotKey = 0,
                Expires = 0,
                Large = 0,
                Clients = chance.Next(3, 7),
                Pause = chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(60)),
                Mix = [(WorkKind.Put, 40), (WorkKind.Replace, chance.Next(20)), (WorkKind.Read, 30)],
            },
            FaultKinds =
            [
                .. Some(
                    chance,
                    FaultKind.Isolate,
                    FaultKind.CutOneWay,
                    FaultKind.Kill,
                    FaultKind.Stop,
                    FaultKind.DiskSlow,
                    FaultKind.DiskHang,
                    FaultKind.ReorderingLink
                ),
            ],
            HintBytesMax = chance.Hits(0.5) ? 1 : shape.HintBytesMax,
            SyncDelay = chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(12)),
        };
}
