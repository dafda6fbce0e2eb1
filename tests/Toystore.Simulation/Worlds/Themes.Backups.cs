using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which the cluster is backed up and restored.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> OfBackups =
    [
        AnyFaults,
        AnyFaults,
        Sides,
        StandIns,
        OwnersReturn,
        OwnersReturn,
        LateStandIns,
        LostDisk,
        Rot,
        RisingFloors,
        LateLoss,
        MissingLastWrites,
        MissingLastWrites,
    ];

    /// <summary>The shape that a seed drew, as one with backups. A quarter have collections, and slots move in few.</summary>
    public static Shape BackUp(Shape shape, Chance chance)
    {
        var some = chance.Hits(0.25) ? Collect(shape, chance) : WithValues(shape with { Replaces = chance.Hits(0.3) }, chance);
        return some with
        {
            Backups = new BackupPlan
            {
                Pause = some.Duration / chance.Next(2, 6),
                ShortPause = some.Duration / chance.Next(100, 300),
                WaitTimeout = TimeSpan.FromSeconds(chance.Pick([0.1, 0.1, 0.6, 2])),
                Interruptions = chance.Pick([0, 0.03, 0.1]),
                PlaceFailures = chance.Pick([0, 0.0005, 0.002]),
                PlaceDelay = TimeSpan.FromMilliseconds(chance.Pick([0, 1, 20])),
                Restores = some.Collections is null && chance.Hits(0.6),
                Margin = some.Healing.Margin,
            },
        };
    }

    // Clients are slow enough for a write to be the last one of its key during a whole run.
    private static Shape WithValues(Shape shape, Chance chance)
    {
        var some = chance.Hits(0.02) ? Move(shape, chance, chance) : chance.Pick(OfBackups)(Roomy(shape, chance), chance);
        return some with
        {
            SiblingsMax = 100,
            Work = some.Work with
            {
                Keys = Math.Max(some.Work.Keys, chance.Next(2, 7)),
                LastWriteKeys = Math.Max(some.Work.LastWriteKeys, chance.Next(4)),
                Pause = some.Duration * some.Work.Clients / chance.Next(60, 300),
            },
        };
    }

    // All owners of a key are away at once, and slow to store what stand-ins bring them afterwards.
    private static Shape OwnersReturn(Shape shape, Chance chance) =>
        LateStandIns(shape, chance) with
        {
            Healing = new() { HoweverBusy = Shape.HoweverBusy },
            SyncDelay = chance.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(20)),
            FaultKinds = [FaultKind.KillSome, FaultKind.Partition, .. Some(chance, FaultKind.DiskSlow, FaultKind.SlowLink)],
        };

    // Keys whose last write wins are deleted most of the time, so that restores meet clients there.
    private static Shape MissingLastWrites(Shape shape, Chance chance)
    {
        var some = LastWrites(shape, chance);
        return some with
        {
            WireDelay = chance.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(20)),
            SkewMax = chance.Hits(0.5) ? TimeSpan.Zero : shape.SkewMax / 10,
            Work = some.Work with { LastWriteKeys = 4, Mix = [(WorkKind.Put, 40), (WorkKind.Clear, 40), (WorkKind.Read, 10)] },
        };
    }
}
