using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Finds the differences between a node's options and the topology in force.</summary>
internal static class OptionsDifference
{
    /// <summary>
    /// Returns a sentence for each difference; empty if there is none. <paramref name="here"/> and <paramref name="there"/> are the names
    /// of the two sides.
    /// </summary>
    public static IReadOnlyList<string> Of(
        Topology options,
        Topology inForce,
        string here = "in the options",
        string there = "in the cluster"
    )
    {
        var found = new List<string>();
        Add("ClusterId", options.ClusterId, inForce.ClusterId);
        Add("N", options.Quorums.Copies, inForce.Quorums.Copies);
        Add("R", options.Quorums.Reads, inForce.Quorums.Reads);
        Add("W", options.Quorums.Writes, inForce.Quorums.Writes);
        var mine = options.Members.ToArray().ToDictionary(member => member.Id);
        var theirs = inForce.Members.ToArray().ToDictionary(member => member.Id);
        foreach (var id in mine.Keys.Union(theirs.Keys).Order())
        {
            if (!theirs.TryGetValue(id, out var its))
            {
                found.Add($"{id} is in the options but is not a member of the cluster.");
            }
            else if (!mine.TryGetValue(id, out var own))
            {
                found.Add($"{id} is a member of the cluster but is not in the options.");
            }
            else
            {
                found.AddRange(Between(own, its, here, there));
            }
        }

        Add("The list of policies", Text(options.Policies.Over(inForce.Policies)), Text(inForce.Policies));
        if (options.Policies.Rules.IsEmpty && inForce.Policies.Rules is [.., { Prefix.IsEmpty: false }])
        {
            found.Add($"The policies ({Text(inForce.Policies)}) stay, since none is named. To remove them, name one for the empty prefix.");
        }

        found.AddRange(options.Policies.ConflictsWith(inForce.Regions));
        if (!options.Regions.IsNone)
        {
            Add("The list of voting regions", string.Join(", ", options.Regions.Voting), string.Join(", ", inForce.Regions.Voting));
            Add("The list of witnesses", Witnesses(options.Regions), Witnesses(inForce.Regions));
            Add(
                "The list of local prefixes",
                string.Join(", ", options.Regions.LocalPrefixes),
                string.Join(", ", inForce.Regions.LocalPrefixes)
            );
        }

        return found;

        void Add<T>(string what, T mine, T other) => found.AddRange(Sentence(what, mine, other, here, there));
    }

    /// <summary>Returns the differences for a node that joined, whose options describe only itself.</summary>
    public static IReadOnlyList<string> Of(Member options, Topology inForce) =>
        inForce.Member(options.Id) is { } its ? [.. Between(options, its, "in the options", "in the cluster")] : [];

    private static IEnumerable<string> Between(Member own, Member its, string here, string there) =>
        [
            .. Sentence($"The peer address of {own.Id}", own.PeerEndpoint, its.PeerEndpoint, here, there),
            .. Sentence($"The HTTP address of {own.Id}", own.HttpEndpoint, its.HttpEndpoint, here, there),
            .. Sentence($"The Redis address of {own.Id}", own.RedisEndpoint, its.RedisEndpoint, here, there),
            .. Sentence($"The zone of {own.Id}", own.Zone, its.Zone, here, there),
            .. Sentence($"The region of {own.Id}", own.Region ?? its.Region, its.Region, here, there), // options may be older than regions
            .. Sentence($"The weight of {own.Id}", own.Weight, its.Weight, here, there),
        ];

    private static string[] Sentence<T>(string what, T mine, T other, string here, string there)
    {
        return Equals(mine, other) ? [] : [$"{what} is {Said(other)} {there} and {Said(mine)} {here}."];

        static string Said(T value) => value?.ToString() is { Length: > 0 } text ? text : "not set";
    }

    private static string Witnesses(RegionLayout layout) =>
        string.Join(", ", layout.All.Where(static region => region.IsWitness).Select(static region => region.Name));

    private static string Text(ConflictPolicies policies) =>
        string.Join(
            ", ",
            policies
                .Rules.ToArray()
                .Select(rule => $"{System.Text.Encoding.UTF8.GetString(rule.Prefix.Span)}: {PolicyNames.Of(rule.Policy)}")
        );
}
