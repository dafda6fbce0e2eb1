using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>
/// A mistake that somebody could make in production code. It exists only in a copy of the source tree (<see cref="MutatedTree"/>), and
/// there only while its name is chosen: finding it shows that the oracles work.
/// </summary>
/// <param name="Name">Its name in a word or a few, with hyphens.</param>
/// <param name="Sentence">What the code does wrong with it.</param>
/// <param name="Edits">Where it is planted.</param>
internal sealed record Mutation(string Name, string Sentence, params IReadOnlyList<Edit> Edits)
{
    private const int VariantsMax = 100;

    /// <summary>The multiplier for its number of seeds, for bugs that need a rare coincidence.</summary>
    public int Rarity { get; init; } = 1;

    /// <summary>The first seed of its theme.</summary>
    public int From { get; init; } = 1;

    /// <summary>True if it is hunted with local keys, since the log would hide it (<see cref="SimulationRun.FirstLocal"/>).</summary>
    public bool NeedsLocalKeys { get; init; }

    /// <summary>The seed that found it last (<see cref="FoundLate"/>); null if the first few seeds do.</summary>
    public ulong? FoundIn { get; init; }

    /// <summary>The unit test that finds it, as <c>Class.Method</c> (<see cref="FoundByTests"/>); null if seeds do.</summary>
    public string? Test { get; init; }

    /// <summary>
    /// Returns the seeds to try, in order. A change of timing makes a seed lose its bug, but its variants have the shape and the faults
    /// that the bug needs, so they come before the other seeds.
    /// </summary>
    public ulong[] Seeds(int count)
    {
        var variants = FoundIn is { } found ? Enumerable.InfiniteSequence(found, SimulationRun.VariantStep).Take(VariantsMax) : [];
        var shape = FoundIn is { } last ? (last % SimulationRun.VariantStep) + 1 : (ulong)From;
        var first = shape + (NeedsLocalKeys ? SimulationRun.FirstLocal : 0);
        return [.. variants.Concat(Enumerable.InfiniteSequence(first, step: 1UL)).Take(count)];
    }
}

/// <summary>A search and replacement in a source file.</summary>
/// <param name="File">A path from the root of the sources.</param>
/// <param name="Original">The text to replace, which must occur exactly once. Layout is ignored.</param>
/// <param name="Planted">What takes its place. <see cref="Planting.Switch"/> in it is true while the mutation is chosen; while it is not,
/// this must do what the original did.</param>
internal sealed record Edit(string File, string Original, string Planted);
