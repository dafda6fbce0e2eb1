using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Programs;

/// <summary>
/// Consecutive seeds with the same workload, under the name that <c>--theme</c> takes. <c>./check rest</c> runs its first seeds, and
/// <c>./check</c> those that follow.
/// </summary>
/// <param name="Name">The name on the command line.</param>
/// <param name="First">The first seed.</param>
/// <param name="Rest">The number of seeds that <c>./check rest</c> runs.</param>
/// <param name="Twice">The number of those that it runs twice.</param>
/// <param name="Basic">The number of seeds that <c>./check</c> runs.</param>
/// <param name="Summary">The line that <c>--themes</c> prints.</param>
internal sealed record NamedTheme(string Name, ulong First, ulong Rest, ulong Twice, ulong Basic, string Summary)
{
    /// <summary>
    /// All themes, in the order of their seeds. In the second half of each million, nodes run as they do for users. CheckedSeedsTests keeps
    /// most seeds there.
    /// </summary>
    public static IReadOnlyList<NamedTheme> All { get; } =
    [
        new("faults", 500_001, Rest: 24, Twice: 1, Basic: 2, "faults of all kinds"),
        new("load", Shape.FirstWaiting, Rest: 8, Twice: 1, Basic: 1, "faults, with unnamed deletes and hints that wait"),
        new("moves", 1_500_000, Rest: 3, Twice: 1, Basic: 1, "nodes that come and go"),
        new("contested", 3_500_021, Rest: 3, Twice: 1, Basic: 1, "topology changes while acceptors are down, lost or cut off"),
        new("upgrades", 5_500_000, Rest: 5, Twice: 1, Basic: 1, "old clusters that raise their level"),
        new("replace", 7_500_000, Rest: 2, Twice: 1, Basic: 1, "writes that replace"),
        new("lost-writes", 9_500_000, Rest: 2, Twice: 1, Basic: 1, "owners that have lost a write"),
        new("batches", 11_500_000, Rest: 6, Twice: 1, Basic: 1, "plain requests that are sent together"),
        new("replace-batches", 13_500_000, Rest: 4, Twice: 1, Basic: 1, "writes that replace, sent together"),
        new("collections", 15_500_000, Rest: 8, Twice: 1, Basic: 2, "collections"),
        new("packing", 16_500_040, Rest: 6, Twice: 1, Basic: 1, "collections that cross the packing limits"),
        new("counters", 17_500_001, Rest: 5, Twice: 1, Basic: 1, "counters that merge"),
        new("backups", 19_500_001, Rest: 4, Twice: 1, Basic: 1, "backups and restores"),
        new("full-disks", 21_500_001, Rest: 8, Twice: 1, Basic: 2, "disks that fill up and empty again"),
        new("partitions", 23_500_000, Rest: 6, Twice: 1, Basic: 1, "partitions: carts and stale reads"),
        new("bank", 25_500_001, Rest: 8, Twice: 1, Basic: 2, "transfers by atomic operations in and across slots"),
        new("damaged-bank", 26_500_004, Rest: 8, Twice: 1, Basic: 1, "the bank, with a disk that is rolled back, corrupted or lost"),
        new("watches", 27_500_001, Rest: 5, Twice: 1, Basic: 1, "watchers that mirror all keys"),
        new("linearizable", 29_500_000, Rest: 2, Twice: 1, Basic: 1, "linearizable histories of atomic operations"),
        new("order-slot", 30_500_000, Rest: 3, Twice: 1, Basic: 1, "histories of all kinds of command, in order within each slot"),
        new("order-all", 31_500_000, Rest: 8, Twice: 1, Basic: 2, "histories of all kinds of command, in order across slots"),
        new("races", 32_500_000, Rest: 3, Twice: 1, Basic: 1, "single races between atomic operations and plain requests"),
        new("clocks", 33_500_000, Rest: 4, Twice: 1, Basic: 1, "locks while one clock is wrong"),
        new("late-elements", 34_500_000, Rest: 1, Twice: 1, Basic: 1, "elements that reach their owners late"),
        new("regions", 35_500_004, Rest: 5, Twice: 1, Basic: 1, "regions: plain global and local keys"),
        new("region-order", 36_500_020, Rest: 5, Twice: 1, Basic: 1, "regions: one order"),
        new("region-changes", 37_500_000, Rest: 3, Twice: 1, Basic: 1, "regions that change, or are lost"),
        new("stalls", 38_500_000, Rest: 4, Twice: 1, Basic: 1, "slow nodes, and one cut link"),
        new("logs", 39_500_000, Rest: 6, Twice: 1, Basic: 1, "logs that lose their ends"),
        BySlot("sets", 500_001, rest: 3, "faults of all kinds"),
        BySlot("sets-moves", 1_500_000, rest: 1, "nodes that come and go"),
        BySlot("sets-collections", 15_500_004, rest: 1, "collections"),
        BySlot("sets-backups", 19_500_001, rest: 1, "backups and restores"),
        BySlot("sets-partitions", 23_500_000, rest: 1, "partitions"),
        BySlot("sets-bank", 25_500_001, rest: 3, "transfers in and across owner sets"),
        BySlot("sets-damaged-bank", 26_500_004, rest: 2, "the bank, with a damaged disk"),
        BySlot("sets-order", 30_500_000, rest: 3, "histories of all kinds of command"),
        new(
            "local",
            SimulationRun.FirstLocal + 500_001,
            Rest: 12,
            Twice: 1,
            Basic: 1,
            "faults of all kinds, with local keys: Dynamo alone"
        ),
        new("local-moves", SimulationRun.FirstLocal + 1_500_000, Rest: 1, Twice: 0, Basic: 1, "nodes that come and go, with local keys"),
        new("local-batches", SimulationRun.FirstLocal + 13_500_000, Rest: 3, Twice: 0, Basic: 1, "pipelines that replace local keys"),
    ];

    /// <summary>The number of seeds up to the end of the half million. Later seeds run other paths or workloads.</summary>
    public ulong Count => Shape.FirstUsual - First % Shape.FirstUsual;

    /// <summary>Finds a theme, or throws a <see cref="UsageException"/> that lists the names.</summary>
    public static NamedTheme Of(string name) =>
        All.FirstOrDefault(theme => theme.Name == name)
        ?? throw new UsageException(
            $"There is no theme '{name}'. The themes are {string.Join(", ", All.Select(static theme => theme.Name))}. --themes describes them."
        );

    /// <summary>The seeds that follow the skipped ones: so many, or all if <paramref name="count"/> is null.</summary>
    /// <exception cref="UsageException">The theme ends before them.</exception>
    public SeedRange Seeds(ulong skipped, ulong? count)
    {
        if (skipped + (count ?? 1) > Count)
        {
            throw new UsageException($"The theme {Name} has {Count} seeds: lower --skip or --seeds.");
        }

        return new SeedRange(First + skipped, count ?? Count - skipped);
    }

    private static NamedTheme BySlot(string name, ulong first, ulong rest, string summary) =>
        new(name, SimulationRun.FirstBySlot + first, rest, Twice: 1, Basic: 1, $"{summary}, with set logs");
}
