using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about counters that merge. They are hunted where clients work on these.</summary>
internal static class CounterMutations
{
    private const string Counter = "src/Toystore.Core/Versions/MergingCounter.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "one-side-counts",
                "Of concurrent versions of a counter only the shares of the last one count.",
                new Edit(Counter, "var shares = versions", "var shares = versions.TakeLast(IsPlanted ? 1 : versions.Count)")
            ),
            new(
                "earlier-share-wins",
                "Of two copies of a share the one with fewer increments counts.",
                new Edit(
                    Counter,
                    "copies.MaxBy(static share => share.Count)",
                    "copies.MaxBy(static share => IsPlanted ? ~share.Count : share.Count)"
                )
            ),
            new(
                "share-dropped-before-floor",
                "A share is forgotten as soon as an atomic operation has absorbed it.",
                new Edit(
                    Counter,
                    "share.TakenAt > floor || share.EndsAt > floor.Physical",
                    "!IsPlanted && (share.TakenAt > floor || share.EndsAt > floor.Physical)"
                )
            ),
            new(
                "shares-never-dropped",
                "A counter keeps its shares, however far the floor has passed them.",
                new Edit(
                    Counter,
                    "Of(record, now).After(value, reading, record.Context.Floor)",
                    "Of(record, now).After(value, reading, IsPlanted ? default : record.Context.Floor)"
                )
            ),
            new(
                "reset-forgets-shares",
                "A SET or a delete of a counter does not note the shares that it takes away.",
                new Edit(
                    "src/Toystore.Node/Quorum/Coordinators/CounterWrites.cs",
                    "var write = KeepingShares(plain,",
                    "var write = IsPlanted ? plain : KeepingShares(plain,"
                )
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstCounting }),
    ];
}
