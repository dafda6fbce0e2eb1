namespace Toystore.Core.Placement;

/// <summary>
/// The place of every slot, and since when: its owners; if it moves, its new owners and the stage of the move; and its goal, if that is yet
/// another. All tables have the same nodes. Immutable.
/// </summary>
internal sealed class Placements
{
    private readonly MoveStage[] _stages;

    private Placements(OwnerTable owners, OwnerTable gaining, MoveStage[] stages, OwnerTable goal, Tenures tenures)
    {
        Owners = owners;
        Gaining = gaining;
        _stages = stages;
        Goal = goal;
        Tenures = tenures;
    }

    /// <summary>The present owners; of a slot that moves, the old ones.</summary>
    public OwnerTable Owners { get; }

    /// <summary>The owners that slots move to. Sparse.</summary>
    public OwnerTable Gaining { get; }

    /// <summary>
    /// The owners that slots should have in the end, where these are not the ones that they have or move to. The same owners in another
    /// order count as a goal. Sparse.
    /// </summary>
    public OwnerTable Goal { get; }

    public Tenures Tenures { get; }

    public ReadOnlySpan<MoveStage> Stages => _stages;

    /// <summary>Returns the owners that a slot should have in the end.</summary>
    public ReadOnlySpan<ushort> Wanted(int slot) => Goal.Owners(slot) is { IsEmpty: false } goal ? goal : Heading(slot);

    /// <summary>Returns the owners that a slot moves to, or has if it does not move.</summary>
    public ReadOnlySpan<ushort> Heading(int slot) => _stages[slot] == MoveStage.Settled ? Owners.Owners(slot) : Gaining.Owners(slot);

    /// <summary>Creates placements that begin with the topology of this number, and in which nothing moves.</summary>
    public static Placements Settled(OwnerTable owners, ulong number)
    {
        var since = new ulong[Slot.Count];
        var begun = new ulong[owners.Copies];
        Array.Fill(since, number);
        Array.Fill(begun, number);
        var nothing = OwnerTable.Nothing(owners.Nodes.ToArray());
        return TryCreate(owners, nothing, new MoveStage[Slot.Count], nothing, since, begun, number)
            ?? throw new InvariantException("settled slots are valid");
    }

    /// <summary>
    /// Creates placements from arrays, which are not copied. Null if the arrays contradict each other. Whether the nodes are the right ones
    /// is checked by <see cref="AreServedBy"/>.
    /// </summary>
    public static Placements? TryCreate(
        OwnerTable owners,
        OwnerTable gaining,
        MoveStage[] stages,
        OwnerTable goal,
        ulong[] since,
        ulong[] begun,
        ulong number
    )
    {
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            ReadOnlySpan<ushort> present = owners.Owners(slot),
                coming = gaining.Owners(slot),
                wanted = goal.Owners(slot);
            var heading = coming.IsEmpty ? owners : gaining;
            if (
                present.IsEmpty
                || stages[slot] > MoveStage.ReadNew
                || (stages[slot] == MoveStage.Settled) != coming.IsEmpty
                || (AreSame(present, coming) && AreSame(owners.Voters(slot), gaining.Voters(slot)))
                || (wanted.SequenceEqual(heading.Owners(slot)) && goal.NonVoters(slot) == heading.NonVoters(slot))
            )
            {
                return null;
            }
        }

        var tenures = Tenures.Create(Tenures.CountHolders(owners, gaining), since, begun, number);
        return tenures is null ? null : new Placements(owners, gaining, stages, goal, tenures);
    }

    /// <summary>True if both have the same elements, in any order.</summary>
    public static bool AreSame<T>(ReadOnlySpan<T> one, ReadOnlySpan<T> other)
        where T : IEquatable<T> => one.Length == other.Length && !one.ContainsAnyExcept(other);

    /// <summary>
    /// True if the nodes are exactly the members, and the former members that owners still include; and if every future owner may own its
    /// slots. A goal may name present members only. In stage 1 of a move, no new owner may be gone, and none that gains a copy may be
    /// leaving.
    /// </summary>
    public bool AreServedBy(Member[] members, FormerMember[] former)
    {
        var phases = members.ToDictionary(static member => member.Id, static member => (MemberPhase?)member.Phase);
        var formerIds = former.Select(static one => one.Id).ToHashSet();
        var isMember = new bool[Owners.Nodes.Length];
        var isPresent = new bool[Owners.Nodes.Length];
        var isNamed = new bool[Owners.Nodes.Length];
        for (var i = 0; i < isMember.Length; i++)
        {
            isMember[i] = phases.TryGetValue(Owners.Nodes[i], out var phase);
            isPresent[i] = phase == MemberPhase.Present;
        }

        for (var slot = 0; slot < Slot.Count; slot++)
        {
            foreach (var owner in Owners.Owners(slot))
            {
                isNamed[owner] = true;
            }

            foreach (var owner in Gaining.Owners(slot))
            {
                isNamed[owner] = true;
                var mayGain = Owners.Owners(slot).Contains(owner) ? isMember[owner] : isPresent[owner];
                if (_stages[slot] == MoveStage.ReadOld && !mayGain)
                {
                    return false;
                }
            }

            foreach (var owner in Goal.Owners(slot))
            {
                if (!isPresent[owner])
                {
                    return false;
                }
            }
        }

        var found = 0;
        for (var i = 0; i < isNamed.Length; i++)
        {
            found += isMember[i] ? 1 : 0;
            if (!isMember[i] && !(isNamed[i] && formerIds.Contains(Owners.Nodes[i])))
            {
                return false;
            }
        }

        return found == members.Length;
    }
}
