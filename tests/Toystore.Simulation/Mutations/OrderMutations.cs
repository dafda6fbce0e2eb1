using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes that only the check of linearizability finds.</summary>
internal static class OrderMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "rename-in-steps",
            "RENAME and MSETNX run key by key, although the cluster has a hub.",
            new Edit(
                "src/Toystore.Node/Routing/SessionKeys.cs",
                "if (command.IsAtomicAcrossSlots &&",
                "if (!IsPlanted && command.IsAtomicAcrossSlots &&"
            )
        )
        {
            From = (int)(Shape.FirstOrdered + Shape.FirstBatched),
        },
    ];
}
