using Toystore.Benchmarks.Programs;
using Toystore.Benchmarks.TwoDisks;

namespace Toystore.Benchmarks;

/// <summary>Measures the figures of README.md.</summary>
internal static class Headline
{
    private const string TwoDisks = "--only increment --callers 64 --without follower --without one-connection --seconds 300 --rounds 2";
    private const string Programs =
        "--only BullMQ --only queue --only cache --nodes 3 --redis redis-server --warm-up 30 --seconds 600 --rounds 1";
    private const string Commands = "--only SET --only GET --only INCR --only HSET --only HMGET --only EVAL --rounds 5 --requests 100000";

    public static async Task<int> RunAsync(TextWriter output)
    {
        var first = await TwoDiskComparison.RunAsync(output, TwoDisks.Split(' '));
        var second = await LogGates.RunAsync(output, Programs.Split(' '));
        var third = await RedisCommandRates.RunAsync(output, Commands.Split(' '));
        return Math.Max(first, Math.Max(second, third));
    }
}
