using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which disks fill.</content>
internal static partial class Themes
{
    /// <summary>
    /// The shape that a seed drew, as one whose disks are full and have room in turns, so that often one owner or none takes a write.
    /// Clients work on collections in half of these. Every fourth seed has a bank instead, and begins with one node in trouble.
    /// </summary>
    public static Shape Fill(Shape shape, Chance chance, ulong seed)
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
        return seed % 4 == 1 ? WithTroubledLeader(some, chance, members: seed % 8 == 1 ? 5 : 3)
            : chance.Hits(0.5) ? WithCollections(some, chance)
            : some with { Replaces = chance.Hits(0.3) };
    }

    // Limits and timeouts are the defaults, so that no request fails in a healthy cluster.
    private static Shape WithTroubledLeader(Shape shape, Chance chance, int members) =>
        shape with
        {
            Members = members,
            N = 3,
            R = 2,
            W = 2,
            Victim = 0,
            CallsMax = 4096,
            Healing = new Shape().Healing,
            Work = shape.Work with { WaitTimeout = TimeSpan.FromSeconds(2), Mix = [(WorkKind.Read, 1), (WorkKind.Replace, 1)] },
            TroublesLeader = true,
            Bank = new BankPlan
            {
                Accounts = 5,
                Slots = 5,
                Salt = chance.Next(1000),
                Clients = 3,
                Pause = shape.Duration / 50,
                Kinds = Enum.GetValues<BankKind>(),
            },
        };
}
