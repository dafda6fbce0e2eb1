using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in what lets both sides of a partition go on: stale reads, and updates that merge.</summary>
internal static class PartitionMutations
{
    private const string Update = "src/Toystore.Abstractions/Typed/ObjectUpdate.cs";
    private const string Reach = "src/Toystore.Node/Quorum/Owners/Reach.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "update-needs-a-copy",
                "An update that merges fails if no copy of its key can be reached.",
                new Edit(Update, "ReadOutcome.Unavailable when settlesForLess", "ReadOutcome.Unavailable when settlesForLess && !IsPlanted")
            ),
            new(
                "update-replaces-unseen",
                "An update that merges writes without a condition as a last write, which replaces values that it has not read.",
                new Edit(
                    Update,
                    "await PutAsync(value, options, cancellationToken);",
                    "await PutAsync(value, IsPlanted ? options with { Policy = ConflictPolicy.LastWriteWins } : options, cancellationToken);"
                )
            ),
            new(
                "strict-read-is-stale",
                "A strict read is answered without a quorum.",
                new Edit(
                    Reach,
                    "options is { Sloppy: not false, R: null, RefusesStale: false }",
                    "(IsPlanted || options is { Sloppy: not false, R: null, RefusesStale: false })"
                )
            ),
            new(
                "stale-read-is-not-marked",
                "An answer without a quorum does not say that it may be stale.",
                new Edit("src/Toystore.Node/Quorum/Coordinators/ReadCoordinator.cs", "MayBeStale = true", "MayBeStale = !IsPlanted")
            ),
            new(
                "one-owner-finds-nothing",
                "Fewer than R owners say that a key does not exist.",
                new Edit(
                    "src/Toystore.Node/Quorum/Coordinators/ReadCoordinator.cs",
                    "if (shown is ReadOutcome.NotFound)",
                    "if (shown is ReadOutcome.NotFound && !IsPlanted)"
                )
            ),
            new(
                "one-owner-finds-no-collection",
                "Fewer than R owners say that a collection does not exist.",
                new Edit("src/Toystore.Node/Running/StoredKey.cs", "Certainty = isAbsent &&", "Certainty = !IsPlanted && isAbsent &&")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstPartitioned }),
    ];
}
