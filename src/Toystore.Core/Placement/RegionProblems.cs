using System.Text;

namespace Toystore.Core.Placement;

/// <summary>Finds everything that is wrong with the regions of a topology, in sentences for the operator.</summary>
internal static class RegionProblems
{
    public static IEnumerable<string> Of(RegionLayout layout, IReadOnlyCollection<Member> members, Quorums quorums, int level) =>
        layout.IsEmpty
            ? [.. OfMembers(layout, members), .. OfPrefixes(layout)]
            : [.. OfCluster(layout, quorums, level), .. OfMembers(layout, members), .. OfVoting(layout, members), .. OfPrefixes(layout)];

    /// <summary>Finds regions with too few members to begin voting beside others.</summary>
    public static IEnumerable<string> OfNewVoting(RegionLayout layout, IReadOnlyCollection<Member> members) =>
        from region in layout.All
        let count = PresentIn(region.Name, members)
        where layout.Voting.Count > 1 && layout.Voting.Contains(region.Name) && count > 0 && count < region.Copies
        select $"The region {region.Name} needs {region.Copies} members to vote, and has {count}. Add members first.";

    /// <summary>Returns the sentence for a name that no region has.</summary>
    public static string Unknown(RegionLayout layout, string name) =>
        layout.All.Count == 0
            ? $"There is no region {name}, since the cluster has no regions. Name its first one with `toystore region add`."
            : $"There is no region {name}. The regions are {Names(layout)}; `toystore region add` adds one.";

    /// <summary>Counts the members of a region that are not leaving.</summary>
    public static int PresentIn(string region, IEnumerable<Member> members) =>
        members.Count(member => member.Region == region && member.Phase == MemberPhase.Present);

    private static IEnumerable<string> OfCluster(RegionLayout layout, Quorums quorums, int level)
    {
        if (level < ClusterLevel.OfRegions)
        {
            yield return $"Regions need level {ClusterLevel.OfRegions}, and the cluster is at level {level}. Finish its upgrade first.";
        }

        if (quorums != Quorums.Default)
        {
            yield return $"Regions need {Quorums.Default}, and the cluster has {quorums}.";
        }

        if (layout.All.Count > RegionLayout.RegionsMax)
        {
            yield return $"A cluster has at most {RegionLayout.RegionsMax} regions.";
        }

        foreach (var (name, count) in layout.All.CountBy(static region => region.Name))
        {
            if (!Member.IsZone(name))
            {
                yield return $"The region's name \"{name}\" must be 1 to {Member.ZoneCharsMax} letters, digits, '-', '.' or '_'.";
            }
            else if (count > 1)
            {
                yield return $"The region {name} is listed more than once.";
            }
        }
    }

    private static IEnumerable<string> OfMembers(RegionLayout layout, IReadOnlyCollection<Member> members)
    {
        foreach (var member in members)
        {
            if (member.Region is null && layout.All.Count > 0)
            {
                yield return $"{member.Id} has no region. Start it with --region and one of {Names(layout)}.";
            }
            else if (member.Region is not null && layout.Find(member.Region) is null)
            {
                yield return $"{member.Id} names an unknown region. {Unknown(layout, member.Region)}";
            }
            else if (member.Phase == MemberPhase.Present && layout.Find(member.Region) is { IsLeaving: true })
            {
                yield return $"{member.Id} cannot join or stay in {member.Region}, which is being removed. `toystore region add` cancels that.";
            }
        }
    }

    private static IEnumerable<string> OfVoting(RegionLayout layout, IReadOnlyCollection<Member> members)
    {
        var voting = layout.Voting;
        if (voting.Count is 0 or > RegionLayout.VotingMax || voting.Distinct().Count() < voting.Count)
        {
            yield return $"1 to {RegionLayout.VotingMax} different regions must vote.";
        }

        foreach (var (position, name) in voting.Index())
        {
            if (layout.Find(name) is not { } region)
            {
                yield return Unknown(layout, name);
            }
            else if (PresentIn(name, members) == 0)
            {
                yield return $"The region {name} cannot vote without members. Add members to it, or choose other voting regions.";
            }
            else if (region.IsWitness && position < RegionLayout.VotingMax - 1)
            {
                yield return $"The witness {name} can vote only as the last of three regions.";
            }
        }
    }

    private static IEnumerable<string> OfPrefixes(RegionLayout layout)
    {
        if (layout.LocalPrefixes.Count > RegionLayout.PrefixesMax)
        {
            yield return $"A cluster has at most {RegionLayout.PrefixesMax} local prefixes.";
        }

        if (!layout.LocalPrefixes.All(IsPrefix))
        {
            yield return $"A local prefix must be printable text of 1 to {RegionLayout.PrefixBytesMax} bytes.";
        }
    }

    private static bool IsPrefix(string prefix) =>
        Encoding.UTF8.GetByteCount(prefix) is > 0 and <= RegionLayout.PrefixBytesMax
        && !prefix.EnumerateRunes().Any(static rune => Rune.IsControl(rune) || rune == Rune.ReplacementChar);

    private static string Names(RegionLayout layout) => string.Join(", ", layout.All.Select(static region => region.Name));
}
