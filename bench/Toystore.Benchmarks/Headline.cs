using Toystore.Benchmarks.Programs;

namespace Toystore.Benchmarks;

/// <summary>Measures the headline tables of README.md and bench/README.md, with the settings that those pages state.</summary>
internal static class Headline
{
    private static readonly string[] Commands = ["SET", "GET", "INCR", "HSET", "HMGET", "EVAL"];

    public static async Task<int> RunAsync(TextWriter output)
    {
        string[] commands = ["--requests", "100000", .. Commands.SelectMany(static name => new[] { "--only", name })];
        (string Title, Func<Task<int>> RunAsync)[] tables =
        [
            ("Real programs", () => SustainedRates.RunAsync(output, ["--warm-up", "3", "--redis-steps", "3"])),
            ("Redis commands", () => RedisCommandRates.RunAsync(output, commands)),
            ("Failover", () => Failover.RunAsync(output)),
            ("Regions", () => RegionLatencies.RunAsync(output, [])),
        ];
        var exitCode = 0;
        foreach (var (title, runAsync) in tables)
        {
            output.WriteLine($"\n## {title}\n");
            exitCode = Math.Max(exitCode, await runAsync());
        }

        return exitCode;
    }
}
