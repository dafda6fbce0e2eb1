using System.Globalization;
using System.Text.Json;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>
/// The program of a <see cref="MutatedTree"/>: carries out one hunt after another, because starting it takes longer than most.
/// </summary>
internal static class SeedHunt
{
    /// <summary>The line that ends the output of a hunt.</summary>
    public const string End = "end";

    /// <summary>Returns the line of input that orders a hunt.</summary>
    public static string Order(string? mutation, int first, int seeds) =>
        string.Create(CultureInfo.InvariantCulture, $"{first} {first + seeds - 1} {mutation}");

    /// <summary>
    /// Reads the hunts, a line each, and runs the seeds of each in order until one fails. Prints how every seed ended, a line of JSON each.
    /// </summary>
    /// <param name="orders">The hunts.</param>
    /// <param name="choose">Chooses a mutation; an empty name chooses none.</param>
    /// <param name="run">Runs a seed.</param>
    /// <param name="output">Gets the verdicts.</param>
    public static int Run(TextReader orders, Action<string> choose, Func<ulong, RunResult> run, TextWriter output)
    {
        while (orders.ReadLine() is { } order)
        {
            var words = order.Split(' ');
            choose(words[2]);
            RegionPlan.ForgetTopologies();
            var (seed, last, isWell) = (
                ulong.Parse(words[0], CultureInfo.InvariantCulture),
                ulong.Parse(words[1], CultureInfo.InvariantCulture),
                true
            );
            for (; seed <= last && isWell; seed++)
            {
                var result = run(seed);
                isWell = result.Kind == FailureKind.None;
                output.WriteLine(
                    JsonSerializer.Serialize(
                        new SeedVerdict(seed, isWell ? null : result.Kind.ToString(), result.Oracle, result.Message, result.Hash)
                    )
                );
                output.Flush();
            }

            output.WriteLine(End);
            output.Flush();
        }

        return 0;
    }
}
