using Toystore.Simulation.Faults;
using Toystore.Simulation.Programs;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation;

/// <summary>The coverage of the seeds that the script <c>check</c> runs.</summary>
public sealed class CheckedSeedsTests
{
    private static IEnumerable<ulong> All => Seeds("rest").Concat(Seeds("basic"));

    [Fact]
    public void The_two_checks_of_CI_share_no_seed()
    {
        var seeds = All.ToList();
        Assert.Distinct(seeds);
        Assert.Empty(Enumerable.Sequence(500_001UL, 500_026UL, step: 1UL).Except(seeds)); // the first theme, without a gap
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_thirds_of_the_seeds_of_each_check_run_what_users_run(bool isRest)
    {
        var shapes = Seeds(isRest ? "rest" : "basic").Select(Shape.Draw).ToList();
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
            from fault in FaultSchedule.Draw(seed % SimulationRun.VariantStep, shape)
            select fault.Kind,
        ];

    private static IEnumerable<ulong> Seeds(string form) =>
        from campaign in CheckedSeeds.Of(form)
        from place in Enumerable.Range(0, (int)campaign.Seeds.Count!.Value)
        select campaign.Seeds.First + (ulong)place;
}
