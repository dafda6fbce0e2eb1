using System.Globalization;

namespace Toystore.Tests.Model.Log;

/// <summary>Runs a model on many seeds. <c>TOYSTORE_MODEL_RUNS</c> says how many, and <c>TOYSTORE_MODEL_SEED</c> where to start.</summary>
internal static class Seeds
{
    /// <summary>Fails with the end of the trace if a run returns a violation.</summary>
    public static void AssertNoViolation(ulong runsByDefault, Func<ulong, Action<string>?, string?> run)
    {
        var first = Setting("TOYSTORE_MODEL_SEED", 0);
        var runs = Setting("TOYSTORE_MODEL_RUNS", runsByDefault);
        for (var seed = first; seed < first + runs; seed++)
        {
            if (run(seed, null) is { } violation)
            {
                var trace = new List<string>();
                run(seed, trace.Add);
                Assert.Fail($"seed {seed}: {violation}\n{string.Join('\n', trace.TakeLast(200))}");
            }
        }
    }

    /// <summary>
    /// Requires that a pinned seed gives this violation. Any change to a model changes its schedules, so a failure names a seed that does.
    /// </summary>
    public static void AssertViolation(string expected, ulong pinned, Func<ulong, string?> run)
    {
        if (Shows(pinned))
        {
            return;
        }

        var runs = Setting("TOYSTORE_MODEL_RUNS", 2_000);
        for (var seed = 0UL; seed < runs; seed++)
        {
            Assert.False(Shows(seed), $"Seed {pinned} does not give \"{expected}\". Pin seed {seed}.");
        }

        Assert.Fail($"No seed below {runs} gives \"{expected}\". Try more with TOYSTORE_MODEL_RUNS.");

        bool Shows(ulong seed) => run(seed)?.StartsWith(expected, StringComparison.Ordinal) == true;
    }

    private static ulong Setting(string name, ulong otherwise) =>
        ulong.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value) ? value : otherwise;
}
