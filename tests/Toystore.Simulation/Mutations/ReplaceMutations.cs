namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in how a write without a context replaces what was there before it (the policy `replace`).</summary>
internal static class ReplaceMutations
{
    private const int From = 7_000_000;

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "replace-asks-nobody",
                "A write replaces what its coordinator holds, and asks no other owner.",
                new Edit(
                    "src/Toystore.Node/Quorum/Coordinators/WriteCoordinator.cs",
                    "await reader.AskAsync(cluster, request.Key, covering, request.Sloppy",
                    "await reader.AskAsync(cluster, request.Key, IsPlanted ? 1 : covering, request.Sloppy"
                )
            ),
        }.Select(mutation => mutation with { From = From }),
    ];
}
