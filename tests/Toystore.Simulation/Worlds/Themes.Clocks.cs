using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;

namespace Toystore.Simulation.Worlds;

/// <content>The theme in which one node's clock is far beyond the allowed skew.</content>
internal static partial class Themes
{
    /// <summary>
    /// Returns the shape that a seed drew, with lock clients and linearizable histories. The victim's clock jumps both ways. Depending on
    /// the seed modulo 4, the victim also restarts (1), has a bad network (2), or both (3).
    /// </summary>
    public static Shape WrongClock(Shape shape, Chance chance, ulong seed)
    {
        var duration = TimeSpan.FromSeconds(30);
        var beat = duration / 60;
        FaultKind[] restarts = seed % 4 is 1 or 3 ? [FaultKind.Kill] : [];
        FaultKind[] network = seed % 4 is 2 or 3 ? [chance.Pick([FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.SlowLink])] : [];
        return Healthy(shape, 3, chance) with
        {
            HasWrongClock = true,
            JumpMax = TimeSpan.FromMinutes(chance.Pick([1, 2, 60])),
            SkewMax = shape.SkewMax / 4,
            FaultReach = FaultReach.Victim,
            FaultKinds = [FaultKind.ClockJump, .. restarts, .. network],
            FaultPause = chance.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6)),
            FaultLasts = chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5)),
            Settings = new(CommandOrder.All, WithoutMajority.Refuse),
            Work = InBackground(shape.Work) with { Duration = duration, Pause = beat, WaitTimeout = TimeSpan.FromSeconds(2) },
            Order = new(MixOf(seed, beat, chance) with { TimeToLiveMax = null }, Clients: 3, beat),
        };
    }
}
