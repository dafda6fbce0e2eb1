using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in what is sent to the owners in other regions (regions.md, rule 2).</summary>
internal static class FollowerMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "followers-get-proposals",
            "Followers get the records of a proposal before it is chosen.",
            new Edit(
                "src/Toystore.Node/Voting/Proposer.cs",
                "var calls = AskToVote(); var due = BeginStep(_open);",
                "var calls = AskToVote(); var due = BeginStep(_open); if (IsPlanted) { _open.FindAll(each => each.HasRecords).ForEach(SendToFollowers); }"
            )
        )
        {
            From = (int)Shape.FirstOrderedInRegions + 500_000,
        },
    ];
}
