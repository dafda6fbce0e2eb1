using Toystore.Node.Changes;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which nodes come and go, and slots move.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> OfMoves =
    [
        Joins,
        Leaves,
        Replacements,
        Weights,
        Losses,
        Growth,
        Everything,
    ];

    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> OfHandovers = [Handovers, Handovers, Handovers, LostDisks];

    private static readonly FaultKind[] OfLinks =
    [
        FaultKind.CutOneWay,
        FaultKind.Isolate,
        FaultKind.Partition,
        FaultKind.Refuse,
        FaultKind.Break,
        FaultKind.SlowLink,
        FaultKind.LossyLink,
        FaultKind.DuplicatingLink,
        FaultKind.ReorderingLink,
    ];

    /// <summary>
    /// The shape that a seed drew, as one of a cluster that changes. <paramref name="rare"/> draws those in which what moves is not with
    /// all owners, so that they leave the other seeds as they were.
    /// </summary>
    public static Shape Move(Shape shape, Chance chance, Chance rare)
    {
        if (rare.Hits(0.4))
        {
            return rare.Pick(OfHandovers)(shape, rare);
        }

        var some = Cluster(shape, chance, [(3, 2, 2), (3, 2, 2), (3, 2, 2), (3, 1, 3), (2, 1, 2), (3, 3, 1), (2, 2, 2)]);
        var isQuick = chance.Hits(0.7);
        var theme = chance.Pick(OfMoves);
        return theme(Changing(some, isQuick, chance), chance);
    }

    private static Shape Changing(Shape shape, bool isQuick, Chance chance) =>
        shape with
        {
            LosesDisk = false,
            Joiners = chance.Next(1, 4),
            Work = shape.Work with
            {
                Keys = chance.Next(10, 40),
                LastWriteKeys = chance.Next(5),
                HotKey = chance.Hits(0.3) ? 0.2 : 0,
                OwnQuorums = 0, // less than a quorum is not handed on
                Clients = chance.Next(2, 6),
                Duration = chance.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(12)),
                Pause = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(100)),
            },
            FaultKinds =
            [
                .. Some(chance, OfLinks)
                    .Concat(
                        Some(
                            chance,
                            FaultKind.Kill,
                            FaultKind.PowerLoss,
                            FaultKind.Stop,
                            FaultKind.DiskHang,
                            FaultKind.DiskSlow,
                            FaultKind.DiskFull,
                            FaultKind.ClockJump
                        )
                    )
                    .Where(_ => chance.Hits(0.5)),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(3)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)),
            RequestsMax = 10_000,
            CallsMax = 4096,
            QueuedBytesMax = 64 << 20,
            Healing = isQuick ? Quick(chance) : Eager(chance),
            Moves = Hasty(chance),
        };

    // Nodes join under load.
    private static Shape Joins(Shape shape, Chance chance) => shape with { Reshaping = [(ReshapeKind.Join, 1)] };

    // Members leave, some think better of it, and others come.
    private static Shape Leaves(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.Members + 1,
            Reshaping = [(ReshapeKind.Leave, 3), (ReshapeKind.Stay, 1), (ReshapeKind.Join, 1)],
        };

    // New nodes take over from members, which run, or are cut off, or are dead.
    private static Shape Replacements(Shape shape, Chance chance) =>
        shape with
        {
            Reshaping = [(ReshapeKind.Replace, 2), (ReshapeKind.Swap, 1), (ReshapeKind.ReplaceDead, 1)],
        };

    // Slots begin to move and are called back.
    private static Shape Weights(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.Members + 1,
            Reshaping = [(ReshapeKind.Weight, 1)],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(3)),
        };

    // Members are lost for good, one after the other.
    private static Shape Losses(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.Members + 2,
            Reshaping = [(ReshapeKind.RemoveDead, 2), (ReshapeKind.Remove, 1), (ReshapeKind.ReplaceDead, 1), (ReshapeKind.Join, 1)],
        };

    // One node becomes two, three, and more.
    private static Shape Growth(Shape shape, Chance chance) =>
        shape with
        {
            Members = 1,
            Victim = 0,
            N = 3,
            R = 2,
            W = 2,
            Joiners = chance.Next(2, 5),
            Reshaping = [(ReshapeKind.Join, 1)],
        };

    private static Shape Everything(Shape shape, Chance chance) =>
        shape with
        {
            Members = shape.Members + chance.Next(2),
            Joiners = chance.Next(2, 5),
            Reshaping =
            [
                .. Enum.GetValues<ReshapeKind>()
                    .Where(kind => kind <= ReshapeKind.Swap && chance.Hits(0.6))
                    .Select(kind => (kind, 1))
                    .DefaultIfEmpty((ReshapeKind.Join, 1)),
            ],
        };

    // Slots move constantly while owners lack writes: there are no hints, and anti-entropy is slow.
    private static Shape Handovers(Shape shape, Chance chance)
    {
        var some = Cluster(shape, chance, [(3, 2, 2), (3, 2, 2), (3, 3, 1), (3, 3, 1), (2, 2, 1), (3, 1, 3)]);
        return some with
        {
            Members = some.N + chance.Next(2),
            Joiners = chance.Next(2, 5),
            Reshaping =
            [
                (ReshapeKind.Join, 1),
                (ReshapeKind.Replace, 2),
                (ReshapeKind.Swap, 1),
                (ReshapeKind.Weight, 3),
                (ReshapeKind.Leave, 1),
                (ReshapeKind.Stay, 1),
            ],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(1500)),
            Work = shape.Work with
            {
                Keys = chance.Next(10, 40),
                LastWriteKeys = chance.Next(3),
                HotKey = 0,
                OwnQuorums = 0, // less than a quorum is not handed on
                Expires = 0,
                Large = 0,
                Strict = 1,
                Clients = chance.Next(3, 7),
                Duration = chance.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(6)),
                Pause = chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(40)),
                WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(300)),
                Mix = [(WorkKind.Put, 15), (WorkKind.Replace, 30), (WorkKind.Read, 40), (WorkKind.Delete, chance.Next(15))],
            },
            FaultKinds =
            [
                FaultKind.Isolate,
                .. Some(
                    chance,
                    FaultKind.Kill,
                    FaultKind.CutOneWay,
                    FaultKind.LossyLink,
                    FaultKind.ReorderingLink,
                    FaultKind.DuplicatingLink
                ),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(150), TimeSpan.FromMilliseconds(800)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(600)),
            SkewMax = TimeSpan.Zero,
            StragglerMean = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2)),
            RequestsMax = 10_000,
            CallsMax = 4096,
            QueuedBytesMax = 64 << 20,
            HintBytesMax = 1,
            Healing = chance.Hits(0.5) ? Quick(chance) : Eager(chance),
            Moves = Hasty(chance),
        };
    }

    // One disk is wiped or rolled back while slots move to and from it.
    private static Shape LostDisks(Shape shape, Chance chance)
    {
        var some = Handovers(shape, chance);
        return some with
        {
            N = 3,
            R = 2,
            W = 2,
            Members = chance.Next(3, 5),
            Victim = chance.Next(3),
            LosesDisk = true,
            LossFrom = chance.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(3)),
            FaultKinds =
            [
                chance.Pick([FaultKind.Wipe, FaultKind.Wipe, FaultKind.RollBack, FaultKind.RollBackToCleanStop]),
                .. Some(chance, FaultKind.Isolate, FaultKind.Kill, FaultKind.LossyLink),
            ],
        };
    }

    private static MoveTiming Hasty(Chance chance) =>
        new()
        {
            Quick = TimeSpan.FromMilliseconds(100),
            Slow = TimeSpan.FromSeconds(1),
            Idle = TimeSpan.FromSeconds(1),
            BetweenTopologies = TimeSpan.FromMilliseconds(200),
            WaitForMoreSteps = chance.Between(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(3)),
            StepIn = TimeSpan.FromSeconds(4),
            Answer = TimeSpan.FromMilliseconds(500),
        };
}
