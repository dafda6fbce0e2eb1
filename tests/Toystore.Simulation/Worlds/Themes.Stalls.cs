using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <content>The themes in which every node keeps its majority, although nodes are slow or a link is cut. Nothing may fall back.</content>
internal static partial class Themes
{
    /// <summary>
    /// Returns the shape that a seed drew, with <see cref="OrderClients"/> and the settings of <c>toystore init</c>. Even seeds have slow
    /// nodes, and odd ones a cut link.
    /// </summary>
    public static Shape Stalls(Shape shape, Chance chance, ulong seed)
    {
        var healthy = Healthy(shape, n: 3, chance);
        var some = seed % 2 == 0 ? WithSlowNodes(healthy, chance) : WithOneCutLink(healthy);
        var duration = TimeSpan.FromSeconds(15);
        var beat = duration / 60;
        var mix = MixOf(seed, beat, chance) with { TimeToLiveMax = null };
        return some with
        {
            Settings = new(CommandOrder.All, WithoutMajority.Merge),
            AllowsStaleReads = true,
            Work = InBackground(shape.Work) with
            {
                Duration = duration,
                Pause = TimeSpan.FromMilliseconds(100),
                WaitTimeout = TimeSpan.FromSeconds(2),
            },
            Order = new OrderPlan(mix, Clients: chance.Next(3, 7), beat) { WaitMax = seed % 2 == 0 ? null : TimeSpan.FromSeconds(2.5) },
        };
    }

    // Any node may stall. One also restarts, so that it has old copies, and so that the others need every remaining owner.
    private static Shape WithSlowNodes(Shape shape, Chance chance) =>
        shape with
        {
            FaultReach = FaultReach.Victim,
            FaultKinds = [FaultKind.Stall, FaultKind.Stall, chance.Pick([FaultKind.Kill, FaultKind.Stop])],
            FaultPause = TimeSpan.FromSeconds(1.5),
            FaultLasts = TimeSpan.FromSeconds(3),
        };

    // A bridge among three nodes cuts one link.
    private static Shape WithOneCutLink(Shape shape) =>
        shape with
        {
            Members = 3,
            Victim = shape.Victim % 3,
            FaultReach = FaultReach.VictimOnce,
            FaultKinds = [FaultKind.Bridge],
            FaultPause = TimeSpan.FromSeconds(2),
            FaultLasts = TimeSpan.FromSeconds(10),
            WireDelay = shape.WireDelay / 4,
            SyncDelay = shape.SyncDelay / 4,
        };
}
