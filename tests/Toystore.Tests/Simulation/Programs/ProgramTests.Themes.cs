using System.Collections.Concurrent;
using Toystore.Simulation.Programs;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Simulation.Programs;

/// <content>Seeds that are chosen by the name of a theme or of a check.</content>
public sealed partial class ProgramTests
{
    [Theory]
    [InlineData("--theme full-disks", 21_500_001, 10)]
    [InlineData("--theme full-disks --seeds 3", 21_500_001, 3)]
    [InlineData("--theme full-disks --skip 1000 --seeds 3", 21_501_001, 3)]
    [InlineData("--theme full-disks --skip 499997 --seeds 2", 21_999_998, 2)]
    [InlineData("--theme full-disks --skip 499979 --minutes 10", 21_999_980, 20)]
    public async Task A_theme_runs_its_own_seeds_and_no_others(string line, int first, int count) =>
        Assert.Equal(Enumerable.Range(first, count), await SeedsRunAsync(line));

    [Fact]
    public async Task The_first_seeds_of_a_theme_can_run_twice() =>
        Assert.Equal([21_500_001, 21_500_001, 21_500_002], await SeedsRunAsync("--theme full-disks --seeds 2 --twice 1"));

    [Fact]
    public async Task A_search_can_begin_in_a_theme()
    {
        _run = (seed, options) =>
        {
            options.Listener!("wiped");
            return ScriptedRuns.Passed(seed);
        };
        Assert.Equal(ExitCode.Done, await RunAsync("--theme full-disks --skip 5 --reaches wiped".Split(' ')));
        Assert.Equal("Seed 21500006 reaches every text.", LastLine());
    }

    [Fact]
    public async Task An_unknown_theme_is_a_usage_error_that_lists_the_names()
    {
        Assert.Equal(ExitCode.Usage, await RunAsync("--theme", "disks"));
        Assert.All(NamedTheme.All, theme => Assert.Contains(theme.Name, _error.ToString(), StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_themes_are_listed_with_a_line_each()
    {
        Assert.Equal(ExitCode.Done, await RunAsync("--themes"));
        var names = _output.ToString().TrimEnd().Split('\n').Select(static line => line.Split(' ')[0]).ToList();
        Assert.Equal(NamedTheme.All.Select(static theme => theme.Name), names);
        Assert.Distinct(names);
    }

    [Fact]
    public void The_manual_names_every_theme() =>
        Assert.All(NamedTheme.All, static theme =>
            Assert.Contains($"`{theme.Name}`", Sources.Text("docs/internals/simulation.md"), StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("--theme bank --first 5 --seeds 1", "leave out --first")]
    [InlineData("--theme bank --seed 5", "leave out --theme")]
    [InlineData("--theme bank --mutations", "leave out --theme")]
    [InlineData("--theme bank --swim", "leave out --theme")]
    [InlineData("--theme bank --seeds 500000", "has 499999 seeds")]
    [InlineData("--theme bank --skip 499999 --minutes 1", "has 499999 seeds")]
    [InlineData("--skip 5 --seeds 1", "--skip belongs to --theme")]
    [InlineData("--themes --seeds 1", "--themes runs no seeds")]
    [InlineData("--check full", "basic, rest or quick")]
    [InlineData("--check rest --theme bank", "leave out --theme")]
    public async Task A_wrong_choice_of_a_theme_or_a_check_says_what_to_change(string line, string advice)
    {
        Assert.Equal(ExitCode.Usage, await RunAsync(line.Split(' ')));
        Assert.Contains(advice, _error.ToString(), StringComparison.Ordinal);
        Assert.Empty(_output.ToString());
    }

    [Fact]
    public async Task The_quick_check_runs_a_few_seeds_of_three_workloads() =>
        Assert.Equal([1, 2, 3, 4, 11_000_000, 11_000_001, 15_000_000, 15_000_001], await SeedsRunAsync("--check quick --threads 1"));

    [Theory]
    [InlineData("rest", new[] { 1, 1, 2, 3, 4, 5, 6, 7, 8 })]
    [InlineData("basic", new[] { 9, 10 })]
    public async Task The_long_check_runs_the_first_seeds_of_a_theme_and_the_basic_one_the_next(string form, int[] places)
    {
        var seeds = await SeedsRunAsync($"--check {form}");
        Assert.Equal(places, seeds.Where(static seed => seed / 1_000_000 == 21).Select(static seed => seed - 21_500_000));
    }

    [Fact]
    public async Task A_check_goes_on_after_a_failure_and_prints_a_total_for_each_range()
    {
        _run = (seed, _) => seed == 11_000_000 ? ScriptedRuns.Failed(seed, FailureKind.LostWrite, 0) : ScriptedRuns.Passed(seed);
        Assert.Equal(ExitCode.Of(FailureKind.LostWrite), await RunAsync("--check quick --threads 1 --shrink 0".Split(' ')));
        Assert.Equal(
            ["4 passed, 0 failed", "0 passed, 1 failed", "2 passed, 0 failed"],
            _output.ToString().Split('\n').Where(static line => line.EndsWith(" failed", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task An_interrupt_ends_a_check()
    {
        _run = (seed, _) =>
        {
            _interrupt.Cancel();
            return ScriptedRuns.Passed(seed);
        };
        Assert.Equal(ExitCode.Interrupted, await RunAsync("--check quick --threads 1".Split(' ')));
        Assert.Equal("1 passed, 0 failed", LastLine());
    }

    /// <summary>The seeds that a command line runs, in ascending order. One that runs twice is there twice.</summary>
    private async Task<List<int>> SeedsRunAsync(string line)
    {
        var seeds = new ConcurrentBag<int>();
        _run = (seed, _) =>
        {
            seeds.Add((int)seed);
            return ScriptedRuns.Passed(seed);
        };
        Assert.Equal(ExitCode.Done, await RunAsync(line.Split(' ')));
        return [.. seeds.Order()];
    }
}
