namespace Toystore.Node.Operators;

/// <summary>Compares the settings that members report (<see cref="NodeStatus.Settings"/>).</summary>
internal static class MemberSettings
{
    /// <summary>
    /// Returns the cluster's value of a setting: that of the member with the lowest id that reports it, which is usually a founder.
    /// Null if none does. A majority would not do, since nodes that joined without the setting may outnumber the founders.
    /// </summary>
    public static string? OfOldest(IEnumerable<MemberStatus> members, string name) => ByValue(members, name).FirstOrDefault()?.Key;

    /// <summary>Returns a warning for each setting on which the members differ.</summary>
    public static List<string> Warnings(IReadOnlyList<MemberStatus> members) =>
        [
            .. from name in members.SelectMany(static member => member.Node?.Settings?.Keys ?? []).Distinct()
            let values = ByValue(members, name).Select(static same => $"{same.Key} on {string.Join(", ", same)}").ToList()
            where values.Count > 1
            select $"--{name} must be the same on all members, but is {string.Join("; ", values)}. Restart those that have it wrong with the right value.",
        ];

    // Groups the members' ids by value.
    private static IEnumerable<IGrouping<string, string>> ByValue(IEnumerable<MemberStatus> members, string name) =>
        members
            .Where(member => member.Node?.Settings?.ContainsKey(name) == true)
            .GroupBy(member => member.Node!.Settings![name], static member => member.Id);
}
