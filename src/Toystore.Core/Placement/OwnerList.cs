namespace Toystore.Core.Placement;

/// <summary>The owners of one slot in a topology that is being made.</summary>
/// <param name="all">The owners in order, the voters first.</param>
/// <param name="nonVoters">The number of owners that do not vote; 0 without regions.</param>
internal readonly struct OwnerList(NodeId[] all, int nonVoters)
{
    public static OwnerList Empty => new([], 0);

    public NodeId[] All => all;

    public int NonVoters => nonVoters;

    public ReadOnlySpan<NodeId> Voters => all.AsSpan(..^nonVoters);

    public bool IsEmpty => all.Length == 0;

    /// <summary>True if another list has the same owners and voters, in any order. Changing one into the other needs no move.</summary>
    public bool HasSameRoles(OwnerList other) => Placements.AreSame<NodeId>(all, other.All) && Placements.AreSame(Voters, other.Voters);

    /// <summary>True if another list has the same owners and voters in the same order.</summary>
    public bool IsSameAs(OwnerList other) => nonVoters == other.NonVoters && all.AsSpan().SequenceEqual(other.All);
}
