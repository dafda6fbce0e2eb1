namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in how a write without a context replaces what was there before it (the policy `replace`).</summary>
internal static class ReplaceMutations
{
    private const int From = 7_000_000;
    private const string Escaped = "not in forty seeds from 7000000 on: ReplaceTests has the case";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "replace-asks-nobody",
                "A write replaces what its coordinator holds, and asks no other owner.",
                new Edit(
                    "src/Toystore.Node/Requests/Plain/WriteCoordinator.cs",
                    "await reader.AskAsync(cluster, request.Key, covering,",
                    "await reader.AskAsync(cluster, request.Key, IsPlanted ? 1 : covering,"
                )
            ),
            new(
                "replace-looks-again",
                "A write that is minted again replaces what has come since its first try, although others may have read that.",
                new Edit(
                    "src/Toystore.Node/Requests/Plain/WriteSpreader.cs",
                    "Seen = local.Seen, Covers = Coverage.Seen",
                    "Seen = local.Seen, Covers = IsPlanted ? Coverage.Held : Coverage.Seen"
                )
            )
            {
                MayEscape = Escaped,
            },
            new(
                "replace-hears-digests-only",
                "Where too few owners answer, what the others hold is not asked for.",
                new Edit(
                    "src/Toystore.Node/Requests/QuorumCalls/QuorumReader.cs",
                    "if (isWhole || newer.IsThere",
                    "if (IsPlanted || isWhole || newer.IsThere"
                )
            )
            {
                MayEscape = Escaped,
            },
        }.Select(mutation => mutation with { From = From }),
    ];
}
