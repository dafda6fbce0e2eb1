using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which an owner loses a write that another one missed, or a client retries a write that has gained siblings.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> Forgetting =
    [
        LostAndMissed,
        LostAndMissed,
        RottenRetries,
        RottenRetries,
        OutdoneRetries,
    ];

    /// <summary>A shape as that of a cluster in which somebody forgets.</summary>
    public static Shape Forget(Shape shape, Chance chance) => chance.Pick(Forgetting)(shape, chance);

    // One owner has lost a write, with its disk or since power was cut before it was synced, and another has missed it, since it was down.
    // The third one, which has it, is down in turn: the two that are left must not say that there is nothing. Many keys, so that few writes
    // are followed by another one, and many reads.
    private static Shape LostAndMissed(Shape shape, Chance chance)
    {
        var losesDisk = chance.Hits(0.5);
        var some = Cluster(shape, chance, [(3, 2, 2)]);
        return some with
        {
            LosesDisk = losesDisk,
            LossFrom = chance.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(1500)),
            Work = shape.Work with
            {
                Keys = chance.Next(5, 20),
                LastWriteKeys = chance.Next(2),
                HotKey = 0,
                Strict = 1,
                OwnQuorums = 0,
                OwnDurability = 0,
                Expires = 0,
                Clients = chance.Next(3, 7),
                Duration = chance.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4)),
                Pause = chance.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(30)),
                WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(200)),
                Mix = [(WorkKind.Put, 20), (WorkKind.Replace, 10), (WorkKind.Read, 70)],
            },
            Durability = losesDisk ? WriteDurability.Fsync : WriteDurability.Os,
            FaultKinds =
            [
                losesDisk ? FaultKind.Wipe : FaultKind.PowerLoss,
                FaultKind.Kill,
                FaultKind.Kill,
                .. Some(chance, FaultKind.Kill, FaultKind.Isolate),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(250)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(400)),
            HintBytesMax = 1,
        };
    }

    // Conditional writes are sent again while others write beside them without having read, and the owner that decides on them has lost its
    // record meanwhile: it sees in the others' that the write is there, and writes it anew.
    private static Shape RottenRetries(Shape shape, Chance chance) =>
        Cluster(shape, chance, [(3, 2, 2)]) with
        {
            Work = shape.Work with
            {
                Keys = chance.Next(2, 5),
                LastWriteKeys = 0,
                HotKey = 0,
                Strict = 1,
                OwnQuorums = 0,
                Expires = 0,
                RequestIds = 1,
                Retries = 1,
                Hasty = 0.5,
                Clients = chance.Next(2, 5),
                Duration = chance.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(8)),
                Pause = chance.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(15)),
                WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(100)),
                Mix = [(WorkKind.Read, 50), (WorkKind.Put, 20), (WorkKind.IfUnchanged, 50)],
            },
            FaultKinds = [.. Enumerable.Repeat(FaultKind.BitFlip, 5), FaultKind.LossyLink, .. Some(chance, FaultKind.DiskSlow)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(4), TimeSpan.FromMilliseconds(12)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(15), TimeSpan.FromMilliseconds(60)),
            SyncDelay = chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5)),
            ColdReads = 0,
        };

    // Under last-write-wins, a write is stored below one that its coordinator could not learn of, and is then retried.
    private static Shape OutdoneRetries(Shape shape, Chance chance) =>
        Cluster(shape, chance, [(3, 2, 2)]) with
        {
            Work = shape.Work with
            {
                Keys = 0,
                LastWriteKeys = chance.Next(1, 3),
                HotKey = 0,
                Strict = 1,
                OwnQuorums = 0,
                OwnDurability = 0,
                Expires = 0,
                RequestIds = 1,
                Retries = 1,
                Faithful = chance.NextDouble() / 2,
                Clients = chance.Next(2, 5),
                Duration = chance.Between(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(9)),
                Pause = chance.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(20)),
                WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(80)),
                Mix = [(WorkKind.Put, 80), (WorkKind.Read, 10)],
            },
            FaultKinds =
            [
                FaultKind.CutOneWay,
                FaultKind.CutOneWay,
                FaultKind.LossyLink,
                .. Some(chance, FaultKind.Kill, FaultKind.LossyLink),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(100)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(250)),
            SkewMax = chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4)),
            DriftMax = 0,
            SyncDelay = chance.Between(TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(2)),
            Durability = WriteDurability.Fsync,
        };
}
