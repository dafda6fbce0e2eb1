using Toystore.Core.Placement;

namespace Toystore.Cli;

/// <summary>The flag <c>--voters</c> of <c>init</c> and <c>dev</c>: the regions that vote in a new cluster.</summary>
internal static class VoterChoice
{
    /// <summary>The help text of the flag.</summary>
    public const string Description =
        "The regions that vote, the home first. Required with several regions, but for two and a witness, which all vote.";

    /// <summary>Returns the regions that vote.</summary>
    /// <param name="given">The value of the flag; null if it was not given.</param>
    /// <param name="regions">The regions of the cluster, witnesses last.</param>
    /// <exception cref="UsageException">There is a choice, and nobody has made it.</exception>
    public static string[] Read(string? given, IReadOnlyList<Region> regions)
    {
        if (given is not null)
        {
            return given.Split(',', StringSplitOptions.TrimEntries);
        }

        string[] names = [.. regions.Select(static region => region.Name)];
        if (regions is [_] or [{ IsWitness: false }, { IsWitness: false }, { IsWitness: true }])
        {
            return names;
        }

        var three =
            regions.Count >= RegionLayout.VotingMax
                ? $"--voters {string.Join(',', names.Take(RegionLayout.VotingMax))}"
                : "a third region, which can be a --witness,";
        throw new UsageException(
            $"Say which regions vote. With {three} the loss of a region loses nothing, but each write waits for a second region. With --voters {names[0]} writes are faster, but if {names[0]} is lost, its last writes and locks are lost with it."
        );
    }
}
