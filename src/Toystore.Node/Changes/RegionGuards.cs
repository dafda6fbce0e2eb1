using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// Checks a change of regions against the members that answer now, so that a region that is only cut off is not removed by mistake
/// (regions.md, rule 12).
/// </summary>
internal static class RegionGuards
{
    /// <summary>True if a change has to force the topology: it removes a lost region, and the acceptors cannot decide.</summary>
    public static bool MustForce(ClusterChange change, TopologyReport now) =>
        change is { What: "remove-region", Lost: true } && !now.Decides;

    /// <summary>Returns the reason against an order with one change, and what to do; null if there is none.</summary>
    public static string? Objection(ChangeOrder order, Topology last, TopologyReport now)
    {
        var change = order.Changes[0];
        if (change is { What: "voters", Regions: { } voting })
        {
            return voting.FirstOrDefault(name => IsMostlyAway(name, now)) is { } away
                ? $"The region {away} cannot vote while most of its members do not answer. Start them, or check the network."
                : null;
        }

        if (change.What != "remove-region" || last.Regions.Find(change.Region) is not { Name: var region })
        {
            return null;
        }

        if (!change.Lost)
        {
            return IsMostlyAway(region, now)
                ? $"The region {region} cannot hand over its data while most of its members do not answer. Start them, or pass --lost if they will never come back."
                : null;
        }

        if (Ids(now, member => member.Region == region && !member.Away) is { Length: > 0 } living)
        {
            return $"The region {region} is not lost: there are answers from {string.Join(", ", living)}. Omit --lost, so that it hands over its data. Or stop all its nodes, and ask a node of another region.";
        }

        return MustForce(change, now) ? ObjectionToForcing(order, region, now) : null;
    }

    private static string? ObjectionToForcing(ChangeOrder order, string region, TopologyReport now)
    {
        if (Ids(now, member => member.Region != region && member.Away) is { Length: > 0 } silent)
        {
            return $"Too few acceptors are up, and there is no answer from {string.Join(", ", silent)} outside {region}, which may have a newer topology. Start them. If they are lost too, see `toystore topology force --help`, and then repeat this command.";
        }

        return order.StoppedForGood
            ? null
            : $"Without {region} too few acceptors are left, so the topology has to be forced. If {region} is only cut off, it would go on as a second cluster, and could grant the same locks. Make sure that its nodes are stopped and will not restart, then pass --stopped.";
    }

    private static bool IsMostlyAway(string region, TopologyReport now) =>
        now.Members.Count(member => member.Region == region && member.Away) * 2 > now.Members.Count(member => member.Region == region);

    private static string[] Ids(TopologyReport now, Func<TopologyMember, bool> holds) =>
        [.. now.Members.Where(holds).Select(static member => member.Id)];
}
