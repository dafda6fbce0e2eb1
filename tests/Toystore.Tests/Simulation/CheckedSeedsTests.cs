using System.Globalization;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Simulation;

/// <summary>The coverage of the seeds in the table <c>themes</c> of the script <c>check</c>.</summary>
public sealed class CheckedSeedsTests
{
    private static readonly List<Row> Rows =
    [
        .. File.ReadLines(Path.Combine(Sources.Root, "check"))
            .SkipWhile(static line => line != "themes() {")
            .TakeWhile(static line => line != "}")
            .Where(static line => line.StartsWith("  echo ", StringComparison.Ordinal))
            .Select(Row.Parse),
    ];

    private static IEnumerable<ulong> All => Rows.SelectMany(static row => row.Rest.Concat(row.Basic));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_thirds_of_the_seeds_of_each_check_run_what_users_run(bool isRest)
    {
        var shapes = Rows.SelectMany(row => isRest ? row.Rest : row.Basic).Select(Shape.Draw).ToList();
        Assert.InRange(shapes.Average(static shape => shape.RunsAsShipped ? 1.0 : 0), 2.0 / 3, 1);
    }

    [Fact]
    public void Every_workload_has_a_seed_that_runs_what_users_run() =>
        Assert.All(All.GroupBy(static seed => seed / 1_000_000), static seeds =>
            Assert.Contains(seeds, static seed => Shape.Draw(seed).RunsAsShipped)
        );

    [Fact]
    public void Some_seeds_force_each_of_the_rare_paths()
    {
        var shapes = All.Select(Shape.Draw).ToList();
        Assert.Contains(shapes, static shape => !shape.BatchesSingleWrites);
        Assert.Contains(shapes, static shape => shape.PromptHintsMax == 0);
        Assert.Contains(shapes, static shape => shape.CollectionCacheBytes == 1);
    }

    [Fact]
    public void Every_kind_of_fault_is_drawn() => Assert.Empty(Enum.GetValues<FaultKind>().Except(FaultsWhere(static _ => true)));

    [Fact]
    public void The_bank_draws_every_kind_of_disk_damage() =>
        Assert.Superset(
            new HashSet<FaultKind> { FaultKind.Wipe, FaultKind.RollBack, FaultKind.RollBackToCleanStop, FaultKind.BitFlip },
            FaultsWhere(static shape => shape.Bank is not null)
        );

    private static HashSet<FaultKind> FaultsWhere(Func<Shape, bool> isWanted) =>
        [
            .. from seed in All
            let shape = Shape.Draw(seed)
            where isWanted(shape)
            from fault in FaultSchedule.Draw(seed, shape)
            select fault.Kind,
        ];

    private sealed record Row(ulong[] Rest, ulong[] Basic)
    {
        public static Row Parse(string line)
        {
            var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..5];
            var numbers = Array.ConvertAll(words, static word => int.Parse(word, CultureInfo.InvariantCulture));
            var first = numbers[0];
            var rest = numbers[1];
            var basic = numbers[3];
            var seeds = Enumerable.Range(first, rest + basic).Select(static seed => (ulong)seed).ToArray();
            return new Row(seeds[..rest], seeds[rest..]);
        }
    }
}
