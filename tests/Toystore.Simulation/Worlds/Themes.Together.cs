using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which clients send plain requests together, in pipelines.</content>
internal static partial class Themes
{
    private static readonly FaultKind[] OfDisks =
    [
        FaultKind.DiskFull,
        FaultKind.DiskFull,
        FaultKind.DiskReadOnly,
        FaultKind.DiskWriteErrors,
        FaultKind.DiskReadErrors,
        FaultKind.DiskHang,
        FaultKind.DiskSlow,
        FaultKind.PowerLoss,
        FaultKind.Kill,
        FaultKind.Stop,
        FaultKind.LateRefusal,
    ];

    /// <summary>
    /// The shape that a seed drew, as one whose clients send plain requests together. Slots move in few, since these take twenty times as
    /// long.
    /// </summary>
    public static Shape SendTogether(Shape shape, Chance chance) =>
        chance.Hits(0.05) ? OnlyCopiesMove(shape, chance)
        : chance.Hits(0.2) ? SharedKeys(shape, chance)
        : chance.Hits(0.3) ? FloorsOverOnlyCopies(shape, chance)
        : OnlyCopies(shape, chance);

    /// <summary>
    /// The shape that a seed drew, as one whose clients write keys together that have the policy Replace and several owners.
    /// </summary>
    public static Shape ReplaceTogether(Shape shape, Chance chance)
    {
        var shared = SharedKeys(shape, chance);
        return shared with
        {
            Replaces = true,
            Work = shared.Work with
            {
                Keys = chance.Next(2, 9),
                LastWriteKeys = chance.Next(3),
                Mix = [(WorkKind.Together, 60), (WorkKind.Put, 5), (WorkKind.Read, 30), (WorkKind.Clear, 5)],
            },
        };
    }

    // Disks fail, are full or lose power, while what was sent together is on its way to them. Records rot only where others can give a node
    // its topology back.
    private static Shape OnlyCopies(Shape shape, Chance chance)
    {
        var members = chance.Pick([1, 1, 1, 2, 3]);
        return shape with
        {
            Members = members,
            N = members == 1 ? chance.Pick([1, 3]) : 1,
            R = 1,
            W = 1,
            Victim = chance.Next(members),
            LosesDisk = false,
            Work = Together(shape.Work, chance) with { Duration = chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3)) },
            FaultKinds = [.. Some(chance, OfDisks), .. Some(chance, members == 1 ? FaultKind.ClockJump : FaultKind.BitFlip)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(300)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(300)),
            ColdReads = chance.Pick([0, 0, 0.1, 0.5]),
        };
    }

    // Others have copies too, and one of them may confirm what a node reads. Disks are lost, or records rot.
    private static Shape SharedKeys(Shape shape, Chance chance)
    {
        var some = OnlyCopies(shape, chance);
        var loses = chance.Hits(0.5);
        return some with
        {
            Members = chance.Next(3, 5),
            N = 3,
            R = 2,
            W = 2,
            Victim = chance.Next(3),
            LosesDisk = loses,
            FaultKinds =
            [
                .. some.FaultKinds.Where(kind => kind != FaultKind.BitFlip),
                loses ? FaultKind.Wipe : FaultKind.BitFlip,
                .. Some(chance, FaultKind.KilledAlone, FaultKind.Isolate, FaultKind.LossyLink),
            ],
        };
    }

    // Marks are close behind the clocks, and floors rise over what was deleted.
    private static Shape FloorsOverOnlyCopies(Shape shape, Chance chance)
    {
        var some = OnlyCopies(shape, chance);
        return some with
        {
            Work = some.Work with
            {
                Mix = [(WorkKind.Together, 60), (WorkKind.Clear, 30), (WorkKind.Put, 5), (WorkKind.Read, 5)],
                Duration = chance.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6)),
            },
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2)),
            Healing = chance.Hits(0.5) ? Quick(chance) : Eager(chance),
        };
    }

    // Slots move between nodes each of which has the only copy; or one node becomes two, and has the only copies no more.
    private static Shape OnlyCopiesMove(Shape shape, Chance chance)
    {
        var grows = chance.Hits(0.3);
        var members = grows ? 1 : chance.Next(2, 4);
        var some = Changing(shape, isQuick: chance.Hits(0.7), chance);
        return some with
        {
            Members = members,
            N = grows ? 2 : 1,
            R = 1,
            W = grows ? 2 : 1,
            Victim = 0,
            Reshaping = grows
                ? [(ReshapeKind.Join, 1)]
                : [(ReshapeKind.Weight, 4), (ReshapeKind.Join, 1), (ReshapeKind.Leave, 1), (ReshapeKind.Stay, 1), (ReshapeKind.Replace, 1)],
            ReshapePause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(2)),
            Work = Together(some.Work, chance) with
            {
                LastWriteKeys = chance.Next(10, 40),
                Duration = chance.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(6)),
                HotKey = 0,
            },
        };
    }

    private static WorkloadPlan Together(WorkloadPlan work, Chance chance) =>
        work with
        {
            Keys = chance.Next(2),
            LastWriteKeys = chance.Next(2, 12),
            OwnQuorums = 0,
            Expires = chance.Pick([0, 0, 0.2]),
            Large = chance.Pick([0, 0, 0.05]),
            Clients = chance.Next(2, 7),
            Pause = chance.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(30)),
            Astray = chance.Pick([0, 0.2, 0.5]),
            Mix = [(WorkKind.Together, 80), (WorkKind.Put, 8), (WorkKind.Read, 5), (WorkKind.Clear, chance.Next(10))],
        };
}
