using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about changes of the topology itself. They are hunted where those are in trouble.</summary>
internal static class ChangeMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "half-decides",
                "Half of the acceptors are enough to decide a topology.",
                new Edit(
                    "src/Toystore.Core/Agreement/Instance.cs",
                    "(acceptors / 2) + 1;",
                    "IsPlanted ? System.Math.Max(1, acceptors / 2) : (acceptors / 2) + 1;"
                )
            ),
            new(
                "zone-moves-nothing",
                "A member that is in another zone now keeps what it had, also where copies share a zone then.",
                new Edit(
                    "src/Toystore.Core/Placement/MemberEdit.cs",
                    "member => member with { Zone = zone }, movesSlots: true);",
                    "member => member with { Zone = zone }, movesSlots: !IsPlanted);"
                )
            ),
        }.Select(mutation => mutation with { From = (int)Shape.FirstContested }),
    ];
}
