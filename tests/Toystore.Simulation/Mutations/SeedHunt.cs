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
    public static string Order(string? mutation, ulong[] seeds) => $"{mutation} {string.Join(' ', seeds)}";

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
            choose(words[0]);
            RegionPlan.ForgetTopologies();
            foreach (var seed in words[1..].Select(static word => ulong.Parse(word, CultureInfo.InvariantCulture)))
            {
                var result = run(seed);
                var isWell = result.Kind == FailureKind.None;
                output.WriteLine(
                    JsonSerializer.Serialize(
                        new SeedVerdict(seed, isWell ? null : result.Kind.ToString(), result.Oracle, result.Message, result.Hash)
                    )
                );
                output.Flush();
                if (!isWell)
                {
                    break;
                }
            }

            output.WriteLine(End);
            output.Flush();
        }

        return 0;
    }
}
