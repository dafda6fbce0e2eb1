namespace Toystore.Core.Agreement;

/// <summary>A member that may become an acceptor. <paramref name="Disk"/>: the id of its disk; null if not known at present.</summary>
internal readonly record struct Candidate(NodeId Node, string Zone, DiskId? Disk)
{
    /// <summary>The name of the member's region; null in a cluster without regions.</summary>
    public string? Region { get; init; }
}

/// <summary>
/// Chooses the acceptors of the next decree: the largest odd number of members up to <see cref="Decree.AcceptorsMax"/>, spread over the
/// zones as evenly as possible, with as few new acceptors as that allows. The same arguments, in any order, give the same names on every
/// node.
/// </summary>
/// <remarks>
/// Zones are filled level by level: each zone gives one acceptor, then each that can gives a second one, until there are enough. If a level
/// has more candidates than places left, present acceptors come first. Of 5 acceptors, zones of 4, 1 and 1 members give 3, 1, 1.
/// </remarks>
internal static class AcceptorChoice
{
    /// <summary>
    /// Returns the acceptors to name in the next decree; empty if no member qualifies. <paramref name="present"/>: the acceptors of the
    /// newest decree. A member whose disk is known is named with that disk. A member whose disk is unknown is named only if it is an
    /// acceptor now, with the disk that the newest decree names.
    /// </summary>
    public static IReadOnlyList<AcceptorName> Choose(ReadOnlySpan<AcceptorName> present, IEnumerable<Candidate> members) =>
        Choose(present, members, voting: []);

    /// <summary>
    /// Returns the acceptors of a cluster that may have regions: each region in <paramref name="voting"/> gives its share (regions.md,
    /// rule 12). Regions are ignored if too few of their members qualify, or if only that gives a majority that answers.
    /// </summary>
    public static IReadOnlyList<AcceptorName> Choose(
        ReadOnlySpan<AcceptorName> present,
        IEnumerable<Candidate> members,
        IReadOnlyList<string> voting
    )
    {
        var now = new Dictionary<NodeId, DiskId>();
        foreach (var (node, disk) in present)
        {
            now[node] = disk;
        }

        Candidate[] qualified = [.. members.Where(member => member.Disk is not null || now.ContainsKey(member.Node))];
        var regions = voting
            .Select(name => Array.FindAll(qualified, member => member.Region == name))
            .Where(static region => region.Length > 0)
            .ToArray();
        var anywhere = SpreadOverZones(qualified, LargestOdd(qualified.Length), now);
        var byRegion = Shares(Array.ConvertAll(regions, static region => region.Length)) is { } shares
            ? [.. regions.SelectMany((region, index) => SpreadOverZones(region, shares[index], now))]
            : anywhere;
        var chosen = !CanDecide(byRegion) && CanDecide(anywhere) ? anywhere : byRegion;
        return [.. chosen.OrderBy(static name => name.Node)];

        bool CanDecide(List<AcceptorName> names) =>
            qualified.Count(member => member.Disk is not null && names.Exists(name => name.Node == member.Node)) * 2 > names.Count;
    }

    // Of three regions, any two have a majority. Of two, the home has it, so only its loss needs a forced topology.
    private static int[]? Shares(int[] sizes) =>
        sizes switch
        {
            [var only] => [LargestOdd(only)],
            [>= 3, >= 2] => [3, 2],
            [>= 2, _] => [2, 1],
            [>= 2, >= 2, _] => [2, 2, 1],
            [_, _, _] => [1, 1, 1],
            _ => null,
        };

    private static int LargestOdd(int members) => Math.Min(Decree.AcceptorsMax, (members - 1) | 1);

    private static List<AcceptorName> SpreadOverZones(Candidate[] members, int count, Dictionary<NodeId, DiskId> now)
    {
        // In each zone present acceptors come first, and among equals the members whose disk is known.
        var zones = members
            .Select(member =>
                (Name: new AcceptorName(member.Node, member.Disk ?? now[member.Node]), member.Zone, IsHeard: member.Disk is not null)
            )
            .GroupBy(member => member.Zone, StringComparer.Ordinal)
            .OrderBy(zone => zone.Key, StringComparer.Ordinal)
            .Select(zone =>
                zone.OrderByDescending(member => now.ContainsKey(member.Name.Node))
                    .ThenByDescending(member => member.IsHeard)
                    .ThenBy(member => member.Name.Node)
                    .Select(member => member.Name)
                    .ToArray()
            )
            .ToArray();

        var left = count;
        var chosen = new List<AcceptorName>();
        for (var level = 0; left > 0; level++)
        {
            var row = zones
                .Where(zone => zone.Length > level)
                .Select(zone => zone[level])
                .OrderByDescending(name => now.ContainsKey(name.Node))
                .Take(left)
                .ToArray();
            chosen.AddRange(row);
            left -= row.Length;
        }

        return chosen;
    }
}
