using Toystore.Simulation.Faults;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Programs;

/// <summary>Runs a seed again, with all of its faults or with some of them.</summary>
internal static class Replay
{
    /// <summary>Runs a seed for a test, and returns what is wrong with it; null if nothing is.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="reaches">Texts that lines of the trace must contain, in this order; at least one. They show that the seed still tests
    /// what it was kept for.</param>
    /// <param name="faults">Numbers of the faults to keep, which may be none; null for all that the seed draws.</param>
    public static string? Failure(ulong seed, IReadOnlyList<string> reaches, IReadOnlyList<int>? faults = null)
    {
        ArgumentOutOfRangeException.ThrowIfZero(reaches.Count);
        var chosen = faults is null ? null : Choose(SimulationRun.Run, seed, faults);
        var (result, missed) = Follow(SimulationRun.Run, seed, reaches, chosen);
        if (result.Kind != FailureKind.None)
        {
            return $"{result.Kind}, found by {result.Oracle}: {result.Message}\n{string.Join('\n', result.LastEvents)}";
        }

        return missed is null
            ? null
            : $"Seed {seed} no longer reaches \"{missed}\". This finds one that does, with all its faults:\n{Commands.Find(seed, reaches)}";
    }

    /// <summary>Runs a seed. Also returns the first of the texts that its trace lacks, or null if it has them all in order.</summary>
    public static (RunResult Result, string? Missed) Follow(
        RunSeed run,
        ulong seed,
        IReadOnlyList<string> reaches,
        IReadOnlyList<Fault>? faults = null
    )
    {
        var awaited = new Queue<string>(reaches);
        var result = run(seed, new RunOptions { Faults = faults, Listener = Hear });
        return (result, awaited.FirstOrDefault());

        void Hear(string line)
        {
            if (awaited.TryPeek(out var next) && line.Contains(next, StringComparison.Ordinal))
            {
                awaited.Dequeue();
            }
        }
    }

    /// <summary>
    /// Those of the faults that the seed draws which have these numbers. Throws <see cref="UsageException"/> for a number that it does not
    /// draw.
    /// </summary>
    public static IReadOnlyList<Fault> Choose(RunSeed run, ulong seed, IReadOnlyList<int> numbers)
    {
        if (numbers.Count == 0)
        {
            return [];
        }

        var drawn = run(seed, new RunOptions()).Faults;
        foreach (var number in numbers)
        {
            if (!drawn.Any(fault => fault.Number == number))
            {
                throw new UsageException(
                    $"Seed {seed} draws no fault #{number}; it draws {(drawn.Count == 0 ? "none" : string.Join(", ", drawn.Select(fault => $"#{fault.Number}")))}. Another version of the code may have drawn others."
                );
            }
        }

        return [.. drawn.Where(fault => numbers.Contains(fault.Number))];
    }
}
