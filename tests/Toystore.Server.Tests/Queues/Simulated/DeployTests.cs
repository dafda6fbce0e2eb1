namespace Toystore.Tests.Queues.Simulated;

/// <summary>Jobs and schedules across deploys. <c>TOYSTORE_DEPLOY_SEEDS=FIRST,COUNT</c> runs other seeds, or more.</summary>
public sealed class DeployTests
{
    [Fact]
    public void Jobs_survive_deploys_failed_starts_crashes_and_rollbacks()
    {
        var range = (Environment.GetEnvironmentVariable("TOYSTORE_DEPLOY_SEEDS") ?? "1,8").Split(',').Select(int.Parse).ToList();
        var violations = Enumerable.Range(range[0], range[1]).SelectMany(Play).Take(30).ToList();
        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    [Fact]
    public void A_job_whose_host_has_crashed_waits_for_its_type_and_then_runs_alone() => Assert.Empty(Play(seed: 108));

    [Fact]
    public void A_seed_always_runs_the_same_way()
    {
        var first = new DeployWorld(seed: 2);
        var second = new DeployWorld(seed: 2);
        first.Run();
        second.Run();
        Assert.Equal(first.Loop.Hash, second.Loop.Hash);
    }

    [Fact]
    public void The_first_seeds_run_every_kind_of_job()
    {
        var kinds = new SortedSet<JobKind>();
        for (var seed = 1; seed <= 4; seed++)
        {
            var world = new DeployWorld(seed);
            world.Run();
            kinds.UnionWith(world.Oracle.Jobs.Select(static job => job.Kind));
        }

        Assert.Equal(Enum.GetValues<JobKind>(), kinds);
    }

    // The first violation of each kind.
    private static IEnumerable<string> Play(int seed) =>
        new DeployWorld(seed)
            .Run()
            .DistinctBy(static violation => violation.Split(':')[0])
            .Select(violation => $"Seed {seed}: {violation}");
}
