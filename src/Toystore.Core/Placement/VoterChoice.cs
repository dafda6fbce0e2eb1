using System.Collections.Immutable;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>Chooses the members that hold the log (docs/protocols/log.md).</summary>
/// <remarks>
/// All of one or two members vote, three of three or four, and otherwise five. Two voting regions have two voters each, and three have one
/// each. There are at least W. A voter stays one for as long as it can, since each change costs an election.
/// </remarks>
internal static class VoterChoice
{
    /// <summary>Returns the voters of a new cluster.</summary>
    public static Electorate First(Topology topology) => new(Generation: 1, VoterGroup.MajorityOf(Wanted(topology, present: [])));

    /// <summary>Returns the first voters of a cluster that has had ballots. It prefers the members that are there.</summary>
    public static Electorate AfterBallots(Topology topology, ImmutableArray<NodeId> there) =>
        new(Generation: 0, VoterGroup.MajorityOf(Wanted(topology, there)));

    /// <summary>Returns the members that should vote, ascending.</summary>
    public static ImmutableArray<NodeId> Wanted(Topology topology, ImmutableArray<NodeId> present)
    {
        var members = topology.Members.ToArray().Where(static member => member.Phase == MemberPhase.Present).ToList();
        var regions = members
            .GroupBy(static member => member.Region)
            .Where(region => topology.Regions.Voting.Contains(region.Key!))
            .Select(static region => region.ToList())
            .DefaultIfEmpty(members)
            .ToList();
        var usual = regions.Count switch
        {
            1 => regions[0].Count < 5 ? 3 : 5,
            2 => 2,
            _ => 1,
        };
        var each = Math.Max(usual, (topology.Quorums.Writes + regions.Count - 1) / regions.Count);
        return [.. regions.SelectMany(region => InOrderOfChoice(region, present).Take(each)).Order()];
    }

    /// <summary>Returns the next generation, with other voters.</summary>
    public static Electorate Next(Electorate present, ImmutableArray<NodeId> voters) =>
        present with
        {
            Generation = present.Generation + 1,
            Voters = VoterGroup.MajorityOf(voters),
            Former = [.. present.Groups],
        };

    /// <summary>Returns a topology in whose logs no removed member votes.</summary>
    public static Topology WithoutRemoved(Topology topology)
    {
        var settings = topology.Settings;
        var main = settings.Electorate is { } electorate ? WithoutRemoved(electorate, topology) : null;

        // A main log that may have lost entries no longer knows which slots it has lent. So no set log may go on running any.
        var hasBroken = main?.UnbrokenSince != settings.Electorate?.UnbrokenSince;
        var setLogs = settings
            .SetLogs.Select(log => log with { Electorate = WithoutRemoved(log.Electorate, topology), IsEnding = log.IsEnding || hasBroken })
            .ToList();
        return main == settings.Electorate && setLogs.SequenceEqual(settings.SetLogs)
            ? topology
            : topology.With(settings with { Electorate = main, SetLogs = [.. setLogs] });
    }

    /// <summary>
    /// Returns the voters without those that a topology has removed. The leader makes all other changes, but after this one there may be
    /// no majority left to elect it.
    /// </summary>
    public static Electorate WithoutRemoved(Electorate present, Topology topology)
    {
        if (present.Electors.All(voter => topology.Member(voter) is not null))
        {
            return present;
        }

        var survivors = present.Groups.Select(group => group with { Members = group.Members.RemoveAll(IsRemoved) }).ToList();
        var voters = survivors[0].Members.IsEmpty ? Wanted(topology, present: []) : survivors[0].Members;

        // The former voters have had no election since the last removal, so the removals add up.
        var mayLoseEntries =
            present.Voters.Members.Count(IsRemoved) >= present.Voters.Needed
            || present.Former.Any(group => group.Members.Count(voter => !IsRemoved(voter)) < group.Needed);
        var next = Next(present, voters);

        // The numbers of records leap with a break, and go from log to log. So the breaks of all logs have to count up together.
        var generation = mayLoseEntries ? Math.Max(next.Generation, topology.Epoch.Number) : next.Generation;
        return next with
        {
            Generation = generation,
            Former =
            [
                .. survivors
                    .Where(static group => !group.Members.IsEmpty)
                    .Select(static group => group with { Needed = Math.Min(group.Needed, group.Members.Length) }),
            ],
            UnbrokenSince = mayLoseEntries ? generation : present.UnbrokenSince,
        };

        bool IsRemoved(NodeId voter) => topology.Member(voter) is null;
    }

    // Takes the zones in turn, and the present voters first.
    private static IEnumerable<NodeId> InOrderOfChoice(List<Member> members, ImmutableArray<NodeId> present) =>
        members
            .OrderByDescending(member => present.Contains(member.Id))
            .GroupBy(static member => member.Zone)
            .SelectMany(static zone => zone.Index())
            .OrderBy(static each => each.Index)
            .ThenByDescending(each => present.Contains(each.Item.Id))
            .Select(static each => each.Item.Id);
}
