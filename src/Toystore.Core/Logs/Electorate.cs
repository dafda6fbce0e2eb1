using System.Collections.Immutable;

namespace Toystore.Core.Logs;

/// <summary>Some voters, and the number of them that an election needs.</summary>
internal sealed record VoterGroup(ImmutableArray<NodeId> Members, int Needed)
{
    /// <summary>Returns the group in which a majority decides.</summary>
    public static VoterGroup MajorityOf(params ImmutableArray<NodeId> members) => new(members, (members.Length / 2) + 1);

    /// <summary>Returns the group in which every member is needed: the survivors of one that has lost its majority for good.</summary>
    public static VoterGroup AllOf(params ImmutableArray<NodeId> members) => new(members, members.Length);
}

/// <summary>The nodes that elect a log's leader and commit its entries, as the topology names them.</summary>
/// <remarks>
/// A change of voters is only an election. The topology raises the generation, and lists the old voters in <see cref="Former"/>. A
/// candidate then needs their promises too, which ends the old leader's term and gives the candidate its log. Once the new voters have
/// committed an entry, the topology forgets the old ones. Joint consensus (Raft §6) was rejected: the topology has its own register
/// already, and a second record of who votes could disagree with it.
/// </remarks>
/// <param name="Generation">A number that grows with each change of <paramref name="Voters"/>.</param>
/// <param name="Voters">The nodes that hold the log. A majority of them elects the leader, and confirms its reads.</param>
/// <param name="Copies">The number of voters that must have synced an entry, if that is more than a majority: W.</param>
internal sealed record Electorate(ulong Generation, VoterGroup Voters, int Copies = 1)
{
    /// <summary>The earlier generations that may still have the only copies of committed entries.</summary>
    public ImmutableArray<VoterGroup> Former { get; init; } = [];

    /// <summary>
    /// The last generation that began without a quorum of the one before, and so may lack its committed entries; 0 if none did.
    /// </summary>
    public ulong UnbrokenSince { get; init; }

    /// <summary>
    /// False in generation 0, with which an upgraded cluster begins. Its leader only takes over what the ballots have left, and then begins
    /// generation 1.
    /// </summary>
    public bool IsOpen => Generation > 0;

    /// <summary>The number of voters that commit an entry.</summary>
    public int CommitQuorum => Math.Clamp(Copies, Voters.Needed, Voters.Members.Length);

    /// <summary>The groups that each have to agree to an election.</summary>
    public IEnumerable<VoterGroup> Groups => Former.Prepend(Voters);

    /// <summary>The nodes that take part in an election.</summary>
    public IEnumerable<NodeId> Electors => Groups.SelectMany(static group => group.Members).Distinct();

    /// <summary>The lowest term of this generation. No leader has it.</summary>
    public Term FirstTerm => new(Generation, 0, 0);
}
