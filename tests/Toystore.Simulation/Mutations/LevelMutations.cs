using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the raise of an old cluster, and in the gate before it. They are hunted where clusters have to be raised.</summary>
internal static class LevelMutations
{
    private const string Engine = "src/Toystore.Node/Engine/NodeEngine.cs";
    private const string Change = "src/Toystore.Node/Changes/LevelChange.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "gate-is-open",
                "A node proposes the raise, and serves clients without waiting for it.",
                new Edit(Engine, "await awaitRaise();", "var raising = awaitRaise(); if (!IsPlanted) { await raising; }")
            ),
            new(
                "gate-lets-peers-in",
                "A node that has not learned of the raise stores what its peers send.",
                new Edit(
                    Engine,
                    "Array.ForEach(beforeRaise, static job => job.Start());",
                    "Array.ForEach(beforeRaise, static job => job.Start()); if (IsPlanted) { Introductions.Open(); }"
                ),
                new Edit(
                    "src/Toystore.Node/Cluster/ClusterSnapshot.cs",
                    "NoEarlierThanLevel(Epoch epoch) => new(",
                    "NoEarlierThanLevel(Epoch epoch) => IsPlanted ? epoch : new("
                )
            ),
            new(
                "document-before-disk",
                "A node keeps the topology that raises the level on a disk that an old release still opens.",
                new Edit(
                    "src/Toystore.Node/Changes/HostedAcceptor.cs",
                    "if (next.State.Newest is { } learned &&",
                    "if (!IsPlanted && next.State.Newest is { } learned &&"
                )
            ),
            new(
                "raise-awaits-nobody",
                "The level is raised although a member has not answered.",
                new Edit(Change, "if (unready.Except(without).Any())", "if (!IsPlanted && unready.Except(without).Any())")
            ),
            new(
                "raise-tried-once",
                "A node gives up the raise if its first try fails.",
                new Edit(
                    "src/Toystore.Node/Changes/AutomaticRaise.cs",
                    "!_raised.Task.IsCompleted; tries++",
                    "!_raised.Task.IsCompleted && !(IsPlanted && tries > 1); tries++"
                )
            ),
            new(
                "raise-ignores-option",
                "The raise waits for a member that the option UpgradeWithout names.",
                new Edit(
                    "src/Toystore.Node/Changes/AutomaticRaise.cs",
                    "level.TryRaiseAsync(without,",
                    "level.TryRaiseAsync(IsPlanted ? [] : without,"
                )
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstRaised + 500_000 }),
    ];
}
