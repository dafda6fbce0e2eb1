using Toystore.Core.Placement;

namespace Toystore.Cli.Dev;

/// <summary>The options for a local cluster that the command line gave; null where it gave none.</summary>
internal sealed record DevShape(int? Nodes, int? Zones, int? N, int? R, int? W, string? Durability, int? PortOffset = null)
{
    /// <summary>The number of regions, not counting a witness.</summary>
    public int? Regions { get; init; }

    /// <summary>True if the cluster should have a witness.</summary>
    public bool HasWitness { get; init; }

    /// <summary>The value of <c>--voters</c>.</summary>
    public string? Voters { get; init; }

    /// <summary>Returns the regions that vote in a new cluster of this shape; none without regions.</summary>
    /// <exception cref="UsageException">The voters are missing, or are not regions of the cluster.</exception>
    public string[] VotersToFound()
    {
        if (Regions is not { } count)
        {
            return [];
        }

        var names = DevCluster.NamesOfRegions(count, HasWitness);
        var voters = VoterChoice.Read(Voters, Array.ConvertAll(names, static name => new Region(name, name == DevCluster.WitnessRegion)));
        var areDistinctRegions = voters.Intersect(names).Count() == voters.Length;
        return areDistinctRegions && !voters.Take(RegionLayout.VotingMax - 1).Contains(DevCluster.WitnessRegion)
            ? voters
            : throw new UsageException(
                $"--voters is '{Voters}': name some of {string.Join(", ", names)}, each once, and a witness only as the third."
            );
    }

    /// <summary>Throws if no cluster can have this shape.</summary>
    /// <exception cref="UsageException">An option is out of range; the message names the range.</exception>
    public void Check()
    {
        if (Nodes > DevCluster.NodesMax)
        {
            throw new UsageException($"--nodes must be 1 to {DevCluster.NodesMax}; it was {Nodes}.");
        }

        if (PortOffset is < 0 or > DevCluster.PortOffsetMax)
        {
            throw new UsageException($"--port-offset must be 0 to {DevCluster.PortOffsetMax}; it was {PortOffset}.");
        }

        if (Regions is not (null or 2 or 3))
        {
            throw new UsageException($"--regions must be 2 or 3; it was {Regions}.");
        }

        if (HasWitness && Regions != 2)
        {
            throw new UsageException("A witness breaks the tie between two regions: use --witness with --regions 2.");
        }

        if (Voters is not null && Regions is null)
        {
            throw new UsageException("--voters names regions: use it with --regions.");
        }

        if (Regions is not null && (Nodes ?? Zones ?? N ?? R ?? W) is not null)
        {
            throw new UsageException("Each region has three nodes and three copies: omit --nodes, --zones, --n, --r and --w.");
        }

        if (R > (N ?? 3) || W > (N ?? 3))
        {
            throw new UsageException($"--r and --w must be at most --n, which is {N ?? 3}.");
        }
    }

    /// <summary>Throws if the cluster in the directory has another shape, because its data are laid out for the one it has.</summary>
    /// <exception cref="UsageException">Something differs.</exception>
    public void CheckAgainst(DevCluster old, string directory)
    {
        if (PortOffset is not null && PortOffset != old.PortOffset)
        {
            throw new UsageException(
                $"{directory} holds a cluster whose first node listens at {old.Members[0].Http}, but you asked for other ports. Omit --port-offset to start it, or add --fresh to delete it."
            );
        }

        if (Regions is { } regions && !old.RegionNames.SequenceEqual(DevCluster.NamesOfRegions(regions, HasWitness)))
        {
            var held = old.RegionNames.Count == 0 ? "without regions" : $"with the regions {string.Join(", ", old.RegionNames)}";
            throw new UsageException(
                $"{directory} holds a cluster {held}. Omit the options to start it, choose another directory with --data, or add --fresh to delete it."
            );
        }

        if (Voters is not null && !VotersToFound().SequenceEqual(old.VotingRegions ?? []))
        {
            throw new UsageException(
                $"{directory} holds a cluster that was founded with other voters. Omit --voters to start it, and change them with `toystore region voters`."
            );
        }

        var zones = old.Members.Select(member => member.Zone).Distinct().Count();
        if (
            (Nodes ?? old.Members.Count) != old.Members.Count
            || (Zones ?? zones) != zones
            || (N ?? old.N) != old.N
            || (R ?? old.R) != old.R
            || (W ?? old.W) != old.W
            || (Durability ?? old.Durability) != old.Durability
        )
        {
            throw new UsageException(
                $"{directory} holds a cluster of {old.Members.Count} {Figures.Plural(old.Members.Count, "node")} in {zones} {Figures.Plural(zones, "zone")} with n={old.N}, durability={old.Durability}, but you asked for a different one. Omit the options to start it, or add --fresh to delete it."
            );
        }
    }
}
