using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>The part of <see cref="ChangeText"/> for changes of regions, with their risks and the operator's next steps.</summary>
internal static class RegionText
{
    /// <summary>True for a change of the regions, the voters or the local prefixes.</summary>
    public static bool Covers(ClusterChange change) => change.What is "add-region" or "remove-region" or "voters" or "local" or "global";

    /// <summary>Converts a change; null if it makes no sense, and then the problems say why.</summary>
    public static TopologyChange? Read(ClusterChange change, Topology topology, List<string> problems)
    {
        if (ProblemOf(change, topology) is { } problem)
        {
            problems.Add(problem);
            return null;
        }

        return change.What switch
        {
            "add-region" => new TopologyChange.AddRegion(change.Region!, change.Witness),
            "remove-region" => new TopologyChange.RemoveRegion(change.Region!, change.Lost),
            "voters" => new TopologyChange.SetVoters(change.Regions!),
            "local" or "global" => new TopologyChange.SetLocal(change.Prefix!, change.What == "local"),
            _ => throw new InvariantException($"an unknown change: {change}"),
        };
    }

    /// <summary>Describes a change in a sentence.</summary>
    public static string Describe(ClusterChange change) =>
        change.What switch
        {
            "add-region" => $"The {(change.Witness ? "witness" : "region")} {change.Region} is added.",
            "remove-region" => $"The region {change.Region} {(change.Lost ? "is removed as lost" : "leaves")}.",
            "voters" => $"The voters move to {string.Join(", ", change.Regions!)}.",
            "local" or "global" => $"Keys that begin with \"{change.Prefix}\" are {change.What}.",
            _ => throw new InvariantException($"an unknown change: {change}"),
        };

    /// <summary>Returns what follows a change, and what the operator does next; null for a change of members.</summary>
    public static string? NextSteps(ClusterChange change, Topology last, Topology next) =>
        change.What switch
        {
            "add-region" when last.Regions.IsEmpty =>
                $"It consists of the present members, which keep their files and need no restart. From now on, nodes join it with --region {change.Region}. Next, add another region: `toystore region add NAME`.",
            "add-region" =>
                $"Next, start {(change.Witness ? "a node" : "three or more nodes")} with `toystore serve --join HOST:PORT --region {change.Region}`, and wait with `toystore cluster moves --watch`. Then choose the regions that vote: `toystore region voters`.",
            "remove-region" => $"The voters will be in {string.Join(", ", next.Regions.Voting)}."
                + (change.Lost ? "" : " Stop its nodes when `toystore region status` no longer lists it."),
            "voters" => $"The home is {next.Regions.Home}. `toystore region status` shows the progress.",
            "local" when next.Regions.IsEmpty => "They never wait for a leader. Atomic operations and collections are refused for them.",
            "global" when next.Regions.IsEmpty => "The leader serves them.",
            "local" => "Each region reads and writes them by itself. Atomic operations and collections are refused for them.",
            "global" => "The voters serve them.",
            _ => null,
        };

    /// <summary>Returns the risks of a change that are due to regions.</summary>
    public static IEnumerable<string> Risks(ClusterChange change, Topology last, Topology next)
    {
        if (change is { What: "remove-region", Lost: true } && last.Regions.Find(change.Region) is { } region)
        {
            yield return new RegionLoss(last, region, isUp: static _ => true).LostWrites;
        }

        if (change.What is "local" or "global")
        {
            yield return "Until the regions have exchanged their last writes of these keys, reads of them can be stale.";
        }

        if (next.Regions.Voting is [var only] && last.Regions.Voting.Count > 1)
        {
            yield return $"Only {only} will vote: if it is lost, its last writes and locks are lost with it.";
        }
    }

    private static string? ProblemOf(ClusterChange change, Topology topology) =>
        change switch
        {
            { Node: not null } => $"The change {change.What} takes no node.",
            { What: "add-region" or "remove-region", Region: null or "" } => "Name a region, like east.",
            { What: "remove-region", Region: { } name } when !IsOrWasRegion(name, topology) => RegionProblems.Unknown(
                topology.Regions,
                name
            ),
            { What: "voters" } when change.Regions?.Any(string.IsNullOrEmpty) ?? true => "Name the regions that vote, the home first.",
            { What: "local" or "global", Prefix: null or "" } => "Give a prefix that is not empty, like carts/.",
            { What: "local" or "global", Database: not null } => "A local prefix applies to all databases: omit the database.",
            { What: "global", Prefix: { } prefix } when WiderPrefix(prefix, topology.Regions) is { } wider =>
                $"These keys would stay local, because \"{wider}\" is a local prefix. Remove that one first.",
            _ => null,
        };

    // An order to remove a region may be repeated after a lost answer.
    private static bool IsOrWasRegion(string name, Topology topology) =>
        topology.Regions.Find(name) is not null || topology.Former.ToArray().Any(former => former.Region == name);

    private static string? WiderPrefix(string prefix, RegionLayout layout) =>
        layout.LocalPrefixes.FirstOrDefault(other => other != prefix && prefix.StartsWith(other, StringComparison.Ordinal));
}
