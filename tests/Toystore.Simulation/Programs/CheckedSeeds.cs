namespace Toystore.Simulation.Programs;

/// <summary>The seeds that each form of the script <c>check</c> asks for with <c>--check</c>.</summary>
internal static class CheckedSeeds
{
    /// <summary>The campaigns of a form, in the order in which they run.</summary>
    /// <exception cref="UsageException">There is no such form.</exception>
    public static IEnumerable<CampaignOptions> Of(string form) =>
        form switch
        {
            "basic" => NamedTheme.All.Select(static theme => Campaign(theme.First + theme.Rest, theme.Basic)),
            "rest" => NamedTheme.All.Select(static theme => Campaign(theme.First, theme.Rest) with { Twice = theme.Twice }),
            "quick" => [Campaign(1, 4), Campaign(11_000_000, 2), Campaign(15_000_000, 2)],
            _ => throw new UsageException($"--check takes basic, rest or quick; '{form}' is none of them."),
        };

    private static CampaignOptions Campaign(ulong first, ulong count) =>
        new() { Seeds = new SeedRange(first, count), KeepsResults = false };
}
