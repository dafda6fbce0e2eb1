using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;

namespace Toystore.Simulation.Worlds;

/// <content>Themes in which watchers keep copies of the store.</content>
internal static partial class Themes
{
    /// <summary>
    /// The shape that a seed drew, under one of the other themes and with watchers. Quorums are majorities, and no acknowledged write is
    /// lost, since a watcher would keep it. In every twentieth seed slots move.
    /// </summary>
    public static Shape Watch(Shape shape, ulong seed)
    {
        var chance = Chance.For(seed, "watches");
        var three = shape with { Members = Math.Max(3, shape.Members), N = 3, R = 2, W = 2 };
        var some = (seed % 20, seed % 4) switch
        {
            (0, _) => Move(three, chance, Chance.For(seed, "handovers")),
            (_, 1) => SendTogether(three, chance),
            (_, 2) => Collect(three, chance),
            _ => Apply(three, chance, Chance.For(seed, "rare theme")),
        };
        return some with
        {
            HasWatchers = true,
            R = (some.N / 2) + 1,
            W = (some.N / 2) + 1,
            Durability = WriteDurability.Fsync,
            FaultKinds = [.. some.FaultKinds.Where(kind => HarmlessToDisks.Contains(kind) || (kind == FaultKind.Wipe && some.Copies >= 3))],
            Work = some.Work with { OwnDurability = 0 },
        };
    }
}
