using Toystore.Commands;
using Toystore.Core;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which clients work on collections.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<Func<Shape, Chance, Shape>> OfCollections =
    [
        AnyFaults,
        AnyFaults,
        Sides,
        Sides,
        Sides,
        Deciders,
        Deciders,
        DamagedElements,
    ];

    /// <summary>
    /// The shape that a seed drew, as one whose clients work on collections, beside one client of a plain key. Slots move in few, since
    /// these take twenty times as long.
    /// </summary>
    public static Shape Collect(Shape shape, Chance chance) =>
        WithCollections(chance.Hits(0.02) ? Move(shape, chance, chance) : chance.Pick(OfCollections)(Roomy(shape, chance), chance), chance);

    private static Shape WithCollections(Shape some, Chance chance)
    {
        var duration = some.IsElastic ? some.Duration : chance.Between(TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(5));
        var timeout = TimeSpan.FromTicks(Math.Max(some.Work.WaitTimeout.Ticks, (20 * some.WireDelay).Ticks));
        var clients = chance.Next(2, 7);
        return some with
        {
            Work = some.Work with
            {
                Clients = 1,
                Keys = 1,
                LastWriteKeys = 0,
                Duration = duration,
                Pause = TimeSpan.FromMilliseconds(300),
                WaitTimeout = timeout,
                OwnDurability = 0,
                Mix = [(WorkKind.Read, 1), (WorkKind.Replace, 1)],
            },
            Collections = new CollectionPlan
            {
                Keys = CollectionKeys(chance, some.IsElastic),
                Mix = CollectionMix(chance),
                Clients = clients,
                Pause = duration * clients / chance.Next(200, 500),
                Timeout = timeout,
                CacheBytes = chance.Pick([1L, 2000, CollectionPlan.AmpleCacheBytes, CollectionPlan.AmpleCacheBytes]),
                Packing = some.Packing,
                HasSoundDisks = some.FaultKinds.All(kind =>
                    kind is < FaultKind.PowerLoss or FaultKind.Stop or FaultKind.KillSome or FaultKind.Bridge
                ),
            },
        };
    }

    private static Shape Roomy(Shape shape, Chance chance) =>
        shape with
        {
            RequestsMax = 10_000,
            CallsMax = chance.Hits(0.1) ? chance.Next(8, 30) : 4096,
            QueuedBytesMax = 64 << 20,
            SiblingsMax = 100,
            WireDelay = shape.WireDelay > TimeSpan.FromMilliseconds(4) ? shape.WireDelay / 5 : shape.WireDelay,
            Durability = chance.Hits(0.9) ? WriteDurability.Fsync : WriteDurability.Os,
            HintBytesMax = chance.Hits(0.25) ? 1 : shape.HintBytesMax,
            Healing =
                chance.Hits(0.75) ? shape.Healing
                : chance.Hits(0.5) ? Quick(chance)
                : Eager(chance),
        };

    // Whatever the seed has drawn, on five nodes at most. A record rots only where others can give it back.
    private static Shape AnyFaults(Shape shape, Chance chance) =>
        shape with
        {
            Members = Math.Min(shape.Members, 5),
            Victim = chance.Next(Math.Min(shape.Members, 5)),
            FaultKinds = [.. shape.FaultKinds.Where(kind => kind != FaultKind.BitFlip || Math.Min(shape.W, shape.Copies) > 1)],
        };

    // The cluster falls apart for long enough that both sides write, with stand-ins or with W = 1.
    private static Shape Sides(Shape shape, Chance chance)
    {
        var some = Cluster(shape, chance, [(3, 2, 2), (3, 2, 2), (3, 1, 1), (3, 3, 1), (2, 2, 1), (2, 1, 2)]);
        return some with
        {
            Members = some.N + chance.Next(3),
            Work = shape.Work with { WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(200)) },
            FaultKinds =
            [
                FaultKind.Partition,
                .. Some(chance, FaultKind.Isolate, FaultKind.KillSome, FaultKind.KilledAlone, FaultKind.Bridge, FaultKind.Refuse),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(1200)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(2000)),
        };
    }

    // The leader comes and goes, or seems to, so that it misses commands that other nodes run in its place.
    private static Shape Deciders(Shape shape, Chance chance) =>
        Cluster(shape, chance, [(3, 2, 2), (3, 2, 2), (3, 2, 2), (3, 1, 1), (5, 3, 3)]) with
        {
            FaultKinds =
            [
                FaultKind.Kill,
                FaultKind.Refuse,
                .. Some(
                    chance,
                    FaultKind.PowerLoss,
                    FaultKind.Stop,
                    FaultKind.DiskFull,
                    FaultKind.DiskSlow,
                    FaultKind.LateRefusal,
                    FaultKind.LossyLink,
                    FaultKind.ClockJump
                ),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(400)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(400)),
        };

    // One disk is lost, or its records rot, while the other owners miss this or that.
    private static Shape DamagedElements(Shape shape, Chance chance)
    {
        var loss = chance.Pick([FaultKind.Wipe, FaultKind.RollBack, FaultKind.RollBackToCleanStop, FaultKind.BitFlip, FaultKind.BitFlip]);
        return Cluster(shape, chance, [(3, 2, 2), (3, 2, 2), (3, 1, 3), (5, 3, 3)]) with
        {
            LosesDisk = loss != FaultKind.BitFlip,
            LossFrom = chance.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)),
            FaultKinds = [loss, loss, FaultKind.Kill, .. Some(chance, FaultKind.Isolate, FaultKind.DiskReadErrors, FaultKind.LossyLink)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(300)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(400)),
        };
    }

    // Where slots move all keys are used, so that some of them do.
    private static List<SharedCollection> CollectionKeys(Chance chance, bool areAll)
    {
        List<SharedCollection[]> groups =
        [
            [new(CollectionPlan.MovedFrom, KeyType.List), new(CollectionPlan.MovedTo, KeyType.List)],
            [new((Key)"{a}set", KeyType.Set) { Ends = chance.Hits(0.7) }],
            [new((Key)"{b}hash", KeyType.Hash) { Ends = chance.Hits(0.7) }, new((Key)"{b}set", KeyType.Set)],
            [new((Key)"list", KeyType.List) { Ends = true }],
            [new((Key)$"{Workload.LastWritePrefix}hash", KeyType.Hash) { Ends = chance.Hits(0.7) }],
            [new((Key)"{a}count", KeyType.Hash) { IsCounter = true }],
        ];
        var first = chance.Pick(groups);
        return [.. groups.Where(group => areAll || group == first || chance.Hits(0.3)).SelectMany(static group => group)];
    }

    private static List<(CommandKind Kind, int Weight)> CollectionMix(Chance chance)
    {
        (CommandKind Kind, int Weight, double Share)[] all =
        [
            (CommandKind.Read, 20, 1),
            (CommandKind.Add, 25, 1),
            (CommandKind.AddTogether, 10, 0.6),
            (CommandKind.Remove, 20, 0.7),
            (CommandKind.Pop, chance.Pick([15, 50]), 0.7),
            (CommandKind.Move, 15, 0.7),
            (CommandKind.Delete, 5, 0.6),
            (CommandKind.Expire, 3, 0.25),
            (CommandKind.PlainDelete, 3, 0.3),
            (CommandKind.PlainSet, 1, 0.2),
            (CommandKind.Increment, 15, 0.8),
            (CommandKind.WatchedIncrement, 15, 0.7),
        ];
        return [.. all.Where(each => chance.Hits(each.Share)).Select(static each => (each.Kind, each.Weight))];
    }
}
