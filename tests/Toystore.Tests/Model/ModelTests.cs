using System.Globalization;

namespace Toystore.Tests.Model;

/// <summary>
/// The rules of docs/protocols/floors.md and moves.md, tried on random runs: with slots that move, and without.
/// <c>TOYSTORE_MODEL_RUNS=200000</c> makes it a longer hunt, <c>TOYSTORE_MODEL_SEED</c> starts elsewhere.
/// </summary>
public sealed class ModelTests
{
    private const ulong RunsByDefault = 1_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public void Random_runs_violate_no_invariant(bool hasMoves)
    {
        var first = Setting("TOYSTORE_MODEL_SEED", 0);
        var runs = Setting("TOYSTORE_MODEL_RUNS", RunsByDefault);
        for (var seed = first; seed < first + runs; seed++)
        {
            if (World.Run(hasMoves, seed).Violation is { } violation)
            {
                Assert.Fail($"seed {seed}: {violation}\n{string.Join('\n', Trace(hasMoves, seed).TakeLast(50))}");
            }
        }
    }

    [Fact]
    public void Runs_without_moves_exercise_floors()
    {
        var runs = Run300(false);
        Assert.True(runs.Sum(run => run.Reads) > 1_000);
        Assert.True(runs.Sum(run => run.Purges) > 100);
        Assert.True(runs.Sum(run => run.Floors) > 1_000);
        Assert.True(runs.Sum(run => run.FloorsAdopted) > 1_000);
        Assert.True(runs.Sum(run => run.TooLow) > 1_000);
        Assert.True(runs.Sum(run => run.Stale) > 1_000);
        Assert.True(runs.Sum(run => run.GhostsRejected) > 100);
    }

    [Fact]
    public void Runs_with_moves_exercise_joins_removals_and_cancellations()
    {
        var runs = Run300(true);
        Assert.True(runs.Sum(run => run.Moves) > 300);
        Assert.True(runs.Sum(run => run.Cancelled) > 100);
        Assert.True(runs.Sum(run => run.Removed) > 50);
        Assert.True(runs.Sum(run => run.Joined) > 100);
        Assert.True(runs.Sum(run => run.ReadsInMoves) > 300);
        Assert.True(runs.Sum(run => run.Overtaken) > 1_000);
        Assert.True(runs.Sum(run => run.FloorsInMoves) > 100);
        Assert.True(runs.Sum(run => run.SlotsDropped) > 100);
        Assert.True(runs.Sum(run => run.SetAside) > 5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_same_seed_gives_the_same_run(bool hasMoves)
    {
        var trace = Trace(hasMoves, 7);
        Assert.NotEmpty(trace);
        Assert.Equal(trace, Trace(hasMoves, 7));
    }

    private static List<Outcome> Run300(bool hasMoves) => [.. Enumerable.Range(0, 300).Select(seed => World.Run(hasMoves, (ulong)seed))];

    private static List<string> Trace(bool hasMoves, ulong seed)
    {
        var trace = new List<string>();
        World.Run(hasMoves, seed, Broken.Nothing, trace.Add);
        return trace;
    }

    private static ulong Setting(string name, ulong otherwise) =>
        ulong.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value) ? value : otherwise;
}
