using Toystore.Benchmarks.Programs;
using Toystore.Benchmarks.TwoDisks;

namespace Toystore.Benchmarks;

/// <summary>Measures the tables of README.md: ten minutes for each figure.</summary>
internal static class Headline
{
    private const string TwoDisks = "--only increment --callers 64 --without follower --without connections --seconds 300 --rounds 2";
    private const string Programs =
        "--only BullMQ --only queue --only cache --nodes 3 --redis redis-server --warm-up 30 --seconds 600 --rounds 1";

    public static async Task<int> RunAsync(TextWriter output)
    {
        var first = await TwoDiskComparison.RunAsync(output, TwoDisks.Split(' '));
        var second = await LogGates.RunAsync(output, Programs.Split(' '));
        return Math.Max(first, second);
    }
}
