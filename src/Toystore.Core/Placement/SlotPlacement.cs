namespace Toystore.Core.Placement;

/// <summary>
/// The owners of one slot, as a request needs to know them (docs/protocols/moves.md, rule 6). A write needs W of <see cref="Old"/> and W of
/// <see cref="New"/>, each by its own quorums. An owner that is in both counts in both; while the slot is settled, both are the same. A
/// read needs R of <see cref="Readable"/>.
/// </summary>
internal readonly ref struct SlotPlacement
{
    private readonly Quorums _quorums;

    internal SlotPlacement(
        MoveStage stage,
        ulong since,
        ReadOnlySpan<NodeId> all,
        ReadOnlySpan<NodeId> readable,
        ReadOnlySpan<NodeId> other,
        Quorums quorums
    )
    {
        Stage = stage;
        Since = since;
        _quorums = quorums;
        All = all;
        Old = stage == MoveStage.ReadNew ? other : readable;
        New = stage == MoveStage.ReadOld ? other : readable;
    }

    /// <summary>The stage that the slot's move has reached.</summary>
    public MoveStage Stage { get; }

    /// <summary>The number of the topology in which the slot last changed.</summary>
    public ulong Since { get; }

    /// <summary>The present owners, in order; of a slot that moves, the ones that it moves away from.</summary>
    public ReadOnlySpan<NodeId> Old { get; }

    /// <summary>The owners that the slot moves to, in order; the present ones if it does not move.</summary>
    public ReadOnlySpan<NodeId> New { get; }

    /// <summary>The owners that answer reads, in order: the old ones until stage 2, then the new ones.</summary>
    public ReadOnlySpan<NodeId> Readable => Stage == MoveStage.ReadNew ? New : Old;

    /// <summary>
    /// All nodes that own the slot in any stage, each once, the readable ones first. They all take its writes, and are its owners for
    /// floors (rule 15).
    /// </summary>
    public ReadOnlySpan<NodeId> All { get; }

    /// <summary>N, R and W of the old owners.</summary>
    public Quorums OldQuorums => _quorums.ForOwners(Old.Length);

    /// <summary>N, R and W of the new owners.</summary>
    public Quorums NewQuorums => _quorums.ForOwners(New.Length);

    /// <summary>
    /// True if owners that stay must merge from enough old owners to cover every write, themselves included, before stage 2 (rule 7). Never
    /// true for a settled slot.
    /// </summary>
    public bool StayersMerge => Stage != MoveStage.Settled && MoveRules.StayersMerge(Old, New, _quorums);
}
