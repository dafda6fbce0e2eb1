using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which clients run atomic operations in and across slots, while leaders come and go.</content>
internal static partial class Themes
{
    private static readonly IReadOnlyList<FaultKind> HarmlessToDisks =
    [
        FaultKind.CutOneWay,
        FaultKind.Isolate,
        FaultKind.Partition,
        FaultKind.Bridge,
        FaultKind.Refuse,
        FaultKind.Break,
        FaultKind.SlowLink,
        FaultKind.LossyLink,
        FaultKind.DuplicatingLink,
        FaultKind.ReorderingLink,
        FaultKind.Clog,
        FaultKind.Kill,
        FaultKind.KillSome,
        FaultKind.KilledAlone,
        FaultKind.PowerLoss,
        FaultKind.Stop,
        FaultKind.DiskHang,
        FaultKind.DiskSlow,
        FaultKind.DiskFull,
        FaultKind.DiskReadOnly,
        FaultKind.DiskWriteErrors,
        FaultKind.DiskReadErrors,
        FaultKind.LateRefusal,
        FaultKind.ClockJump,
    ];

    /// <summary>
    /// The shape that a seed drew, as one with a bank. At most one disk is lost, and only where another owner has what it had, so that
    /// every promise holds without exception. In every twenty-fifth seed slots move, and in every third backups are made. Seeds
    /// that end in 9 mix in plain writes. From <see cref="Shape.FirstDamagedBank"/> on, every seed damages a disk instead.
    /// </summary>
    public static Shape Bank(Shape shape, Chance chance, ulong seed)
    {
        var isDamaged = seed >= Shape.FirstDamagedBank;
        var some =
            isDamaged ? WithDamagedDisk(shape, chance, seed)
            : seed % 25 == 0 ? Moving(shape, chance)
            : Contested(Roomy(shape, chance), chance);
        var clients = chance.Next(2, 7);
        var accounts = chance.Next(2, 6);
        var duration = some.IsElastic ? some.Duration : chance.Between(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(12));

        // KilledAlone may cut the power too. That costs one node its unsynced writes, which only another owner can give back.
        var needsFsync = some.FaultKinds.Contains(FaultKind.PowerLoss) || (some.N == 1 && some.FaultKinds.Contains(FaultKind.KilledAlone));
        var bank = some with
        {
            Durability = needsFsync ? WriteDurability.Fsync : some.Durability,

            // An operation may load all its keys at once, each with its own call. The last has three for each account, and a watched one.
            CallsMax = Math.Max(some.CallsMax, (3 * accounts) + 1),
            Work = some.Work with
            {
                Clients = 1,
                Keys = 1,
                LastWriteKeys = 0,
                Duration = duration,
                Pause = TimeSpan.FromMilliseconds(500),
                OwnDurability = 0,
                Mix = [(WorkKind.Read, 1), (WorkKind.Replace, 1)],
            },
            Backups =
                seed % 3 != 2
                    ? null
                    : new BackupPlan
                    {
                        Pause = duration / 2,
                        ShortPause = duration / 100,
                        WaitTimeout = TimeSpan.FromSeconds(0.1),
                        Interruptions = 0.01,
                        PlaceFailures = 0,
                        PlaceDelay = TimeSpan.FromMilliseconds(1),
                        Restores = false,
                        Margin = some.Healing.Margin,
                    },
            Bank = new BankPlan
            {
                Accounts = accounts,
                Slots = chance.Next(1, accounts + 1),
                Salt = chance.Next(1000),
                Clients = clients,
                Pause = duration * clients / chance.Next(200, 600),
                Kinds =
                [
                    BankKind.Increment,
                    chance.Pick(Enum.GetValues<BankKind>()),
                    .. Enum.GetValues<BankKind>().Where(_ => chance.Hits(0.6)),
                ],
            },
        };
        return seed % 10 == 9 && !isDamaged ? WithNotes(bank, chance) : bank;
    }

    // The seeds take turns, so that any ten in a row have every kind of damage. The wipe happens while slots move. With
    // fsync, a power cut is not a second lost disk.
    private static Shape WithDamagedDisk(Shape shape, Chance chance, ulong seed)
    {
        var damage = (seed % 10) switch
        {
            0 => FaultKind.Wipe,
            1 or 4 or 5 => FaultKind.RollBack,
            3 or 7 => FaultKind.RollBackToCleanStop,
            _ => FaultKind.BitFlip,
        };
        var some = damage == FaultKind.Wipe ? LostDisks(shape, chance) : Deciders(Roomy(shape, chance), chance);
        var others = some.FaultKinds.Intersect(HarmlessToDisks).Append(FaultKind.Partition).ToList();
        return some with
        {
            R = (some.N / 2) + 1,
            W = (some.N / 2) + 1,
            Durability = WriteDurability.Fsync,
            LosesDisk = damage != FaultKind.BitFlip,
            LossFrom = chance.Between(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(1.5)),
            FaultKinds = [.. others, .. Enumerable.Repeat(damage, others.Count)],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(400)),
            Healing = some.Healing with { BetweenTides = TimeSpan.FromMilliseconds(300) },
        };
    }

    // Single links stay cut for seconds. The leader keeps its majority but its own copy misses quorum writes.
    private static Shape WithNotes(Shape shape, Chance chance) =>
        shape with
        {
            Members = chance.Pick([3, 3, 4]),
            N = 3,
            R = 2,
            W = 2,
            Victim = 0,
            LosesDisk = false,
            Durability = WriteDurability.Fsync,
            FaultKinds = [FaultKind.Bridge, FaultKind.Bridge, FaultKind.Bridge, FaultKind.CutOneWay, chance.Pick(HarmlessToDisks)],
            FaultPause = TimeSpan.FromSeconds(3),
            FaultLasts = TimeSpan.FromSeconds(3),
            Work = shape.Work with { Duration = TimeSpan.FromSeconds(20) },
            Bank = shape.Bank! with { Clients = 6, Pause = TimeSpan.FromMilliseconds(500), Kinds = [BankKind.Increment], HasNotes = true },
        };

    private static Shape Contested(Shape shape, Chance chance)
    {
        var (n, r, w) = chance.Pick([
            (3, 2, 2),
            (3, 2, 2),
            (3, 2, 2),
            (3, 2, 2),
            (5, 3, 3),
            (5, 3, 3),
            (3, 1, 1),
            (3, 1, 3),
            (3, 3, 1),
            (2, 2, 1),
            (2, 1, 2),
            (1, 1, 1),
        ]);
        var members = Math.Min(5, n + chance.Next(3));
        var losesDisk = n > 1 && chance.Hits(0.25);
        var often = chance.Pick([FaultKind.Kill, FaultKind.Partition, FaultKind.Isolate, FaultKind.LossyLink, FaultKind.KilledAlone]);
        return shape with
        {
            Members = members,
            N = n,
            R = r,
            W = w,
            Victim = chance.Next(members),
            LosesDisk = losesDisk,
            LossFrom = chance.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)),
            FaultKinds =
            [
                often,
                often,
                .. losesDisk ? [FaultKind.Wipe, FaultKind.Wipe] : (FaultKind[])[],
                .. HarmlessToDisks.Where(_ => chance.Hits(0.15)),
            ],
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(1200)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(2000)),
        };
    }

    private static Shape Moving(Shape shape, Chance chance)
    {
        var some = Move(shape, chance, chance);
        return some with
        {
            N = 3,
            R = 2,
            W = 2,
            Members = Math.Max(3, some.Members),
            LosesDisk = false,
            FaultKinds = [FaultKind.Kill, .. some.FaultKinds.Intersect(HarmlessToDisks)],
        };
    }
}
