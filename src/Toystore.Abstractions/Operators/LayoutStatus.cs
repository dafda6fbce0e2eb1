namespace Toystore;

/// <summary>The regions of a cluster as one node sees them, as <c>toystore region status</c> shows them.</summary>
/// <param name="Regions">Every region, by name.</param>
/// <param name="Voting">The names of the regions that should vote, the home first.</param>
/// <param name="LocalPrefixes">The prefixes of the keys that are read and written in the client's region.</param>
/// <param name="SlotsChangingVoters">The number of slots whose voters have yet to move, 0 to 16384.</param>
public sealed record LayoutStatus(
    IReadOnlyList<RegionStatus> Regions,
    IReadOnlyList<string> Voting,
    IReadOnlyList<string> LocalPrefixes,
    int SlotsChangingVoters
);

/// <summary>One region of a cluster.</summary>
/// <param name="Name">The name of the region.</param>
/// <param name="Role"><c>home</c> (votes, and has the leader), <c>voter</c>, <c>follower</c> (keeps copies, but does not vote),
/// <c>witness</c> (has no clients) or <c>leaving</c>.</param>
/// <param name="Members">The number of its members.</param>
/// <param name="MembersUp">The number of its members that answered just now.</param>
/// <param name="VotingSlots">The number of slots in which it has a voter now, 0 to 16384.</param>
/// <param name="LagSeconds">The age of the oldest write that other regions have yet to deliver to it, in seconds; null if no member of
/// another region has reported.</param>
/// <param name="IfLost">The consequences of losing the whole region now, in a few sentences.</param>
public sealed record RegionStatus(string Name, string Role, int Members, int MembersUp, int VotingSlots, double? LagSeconds, string IfLost);
