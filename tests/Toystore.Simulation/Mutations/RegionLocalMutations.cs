using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the rules for local keys (docs/protocols/regions.md, rules 1, 4, 5 and 7).</summary>
internal static class RegionLocalMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "local-write-forwarded-to-voters",
                "An owner coordinates a forwarded write of a local key among the voters.",
                new Edit(
                    "src/Toystore.Node/Engine/PeerService.Forwarded.cs",
                    "CoordinateWriteAsync(view,",
                    "CoordinateWriteAsync(IsPlanted && view.IsLocal(key.Span) ? snapshot : view,"
                )
            ),
            new(
                "condition-on-local-key",
                "The voters carry out a conditional write of a local key.",
                new Edit(
                    "src/Toystore.Node/Quorum/WriteRouter.cs",
                    "if (options.DependsOnValue && snapshot.View == OwnerView.Local)",
                    "snapshot = IsPlanted && options.DependsOnValue ? snapshot.Voters : snapshot; if (options.DependsOnValue && snapshot.View == OwnerView.Local)"
                )
            ),
            new(
                "local-update-overwrites",
                "An update of a local key replaces values that it has not read.",
                new Edit(
                    "src/Toystore.Abstractions/Typed/ObjectUpdate.cs",
                    "var options = _write with",
                    "var options = (IsPlanted && isLocal ? _write with { Policy = ConflictPolicy.LastWriteWins } : _write) with"
                )
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstInRegions + 500_000 }),
    ];
}
