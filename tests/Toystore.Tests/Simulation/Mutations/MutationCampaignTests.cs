using System.Collections.Concurrent;
using System.Globalization;
using Toystore.Simulation.Mutations;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Mutations;

public sealed class MutationCampaignTests : IDisposable
{
    private static readonly Mutation Early = new("found-early", "It is found early.");
    private static readonly Mutation Never = new("found-never", "It is found never.");
    private readonly StringWriter _output = new(CultureInfo.InvariantCulture) { NewLine = "\n" };

    private string Output => _output.ToString();

    public void Dispose() => _output.Dispose();

    [Fact]
    public async Task The_report_says_how_many_seeds_it_took_to_find_a_mutation()
    {
        var code = await RunAsync([Early], Scripted);

        Assert.Equal(MutationCampaign.AllFound, code);
        Assert.Contains("found after   3 seeds", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_failure_that_exposed_a_mutation_is_printed_on_one_line()
    {
        await RunAsync([Early], Scripted);

        Assert.Contains("found-early: Session, reader: it saw less\n", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mutation_that_is_not_found_fails_the_campaign_and_is_counted_in_the_last_line()
    {
        var code = await RunAsync([Early, Never], Scripted);

        Assert.Equal(MutationCampaign.SomeNotFound, code);
        Assert.EndsWith("1 planted bugs found, 1 not\n", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mutation_can_set_its_first_seed_and_get_more_seeds()
    {
        var given = new ConcurrentDictionary<string, (ulong First, int Seeds)>();
        await RunAsync([Early, Never with { Rarity = 4, From = 70 }], (name, seeds, ended, stopping) =>
        {
            given[name ?? "none"] = (seeds[0], seeds.Length);
            return Scripted(name, seeds, ended, stopping);
        });

        Assert.Equal(((1UL, 500), (70UL, 2000)), (given["found-early"], given["found-never"]));
    }

    [Fact]
    public void The_variants_of_the_seed_that_found_a_mutation_come_before_the_next_seeds()
    {
        var seeds = (Never with { From = 5, FoundIn = 2_000_000_070 }).Seeds(102);

        Assert.Equal([2_000_000_070, 3_000_000_070], seeds[..2]);
        Assert.Equal([101_000_000_070, 71, 72], seeds[^3..]);
    }

    [Fact]
    public async Task A_first_seed_is_suggested_for_a_mutation_that_took_many_seeds()
    {
        await RunAsync([Early, Never], (name, seeds, ended, stopping) =>
        {
            if (name != Never.Name)
            {
                return Scripted(name, seeds, ended, stopping);
            }

            Array.ForEach<ulong>([1, 2, 3, 4, 5], seed => ended(new SeedVerdict(seed, null, null, null, 0)));
            return Failed(new SeedVerdict(6, "Stuck", null, "it waits", 0), ended);
        });

        Assert.Contains("[\"found-never\"] = 6,", Output, StringComparison.Ordinal);
        Assert.DoesNotContain("[\"found-early\"]", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_copy_must_pass_while_no_mutation_is_chosen()
    {
        var code = await RunAsync([Early], (_, _, ended, _) => Failed(new SeedVerdict(1, "Stuck", null, "it waits", 0), ended));

        Assert.Equal(MutationCampaign.CouldNotRun, code);
        Assert.Contains("With no mutation chosen seed 1 fails in the copy (Stuck): it waits", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_copy_must_run_as_the_original_does_while_no_mutation_is_chosen()
    {
        var code = await RunAsync([Early], Scripted, seed => Result(seed, hash: seed == 7 ? 0 : seed));

        Assert.Equal(MutationCampaign.CouldNotRun, code);
        Assert.Contains("With no mutation chosen seed 7 runs otherwise", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_name_is_refused_with_the_list_of_mutations()
    {
        var code = await new MutationCampaign(_output).RunAsync(
            new CampaignOptions { Names = ["merge-drops-oldest"] },
            seed => Result(seed, seed),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(MutationCampaign.CouldNotRun, code);
        Assert.StartsWith("There is no mutation merge-drops-oldest. There are: merge-drops-newer, ", Output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_table_has_a_row_for_each_mutation()
    {
        var table = MutationCampaign.Table([
            new Hunted(Early, new SeedVerdict(3, "Session", "reader", "it saw less", 0), 3, TimeSpan.Zero),
            new Hunted(Never with { From = 70 }, null, 500, TimeSpan.Zero),
        ]);

        Assert.EndsWith(
            "| `found-early` | It is found early. | 3 | Session | reader |\n| `found-never` | It is found never. | not in 500, from 70 on |  |  |\n",
            table,
            StringComparison.Ordinal
        );
    }

    private Task<int> RunAsync(IReadOnlyList<Mutation> mutations, Hunt hunt, Func<ulong, RunResult>? original = null) =>
        new MutationCampaign(_output).HuntAsync(
            new CampaignOptions(),
            mutations,
            hunt,
            original ?? (seed => Result(seed, seed)),
            TestContext.Current.CancellationToken
        );

    // A scripted hunt, which finds a bug at its third seed or not at all.
    private static Task<SeedVerdict?> Scripted(
        string? mutation,
        ulong[] seeds,
        Action<SeedVerdict> ended,
        CancellationToken cancellationToken
    )
    {
        foreach (var seed in seeds)
        {
            if (mutation == Early.Name && seed == 3)
            {
                return Failed(new SeedVerdict(seed, "Session", "reader", "it saw less\nthan before", 0), ended);
            }

            ended(new SeedVerdict(seed, null, null, null, seed));
        }

        return Task.FromResult<SeedVerdict?>(null);
    }

    private static Task<SeedVerdict?> Failed(SeedVerdict verdict, Action<SeedVerdict> ended)
    {
        ended(verdict);
        return Task.FromResult<SeedVerdict?>(verdict);
    }

    private static RunResult Result(ulong seed, ulong hash) =>
        new(seed, FailureKind.None, null, null, [], hash, TimeSpan.Zero, default, "", []);
}
