namespace Toystore.Core.Placement;

/// <summary>
/// Reports from members that let moves go on. All were made under topologies up to <see cref="AsOf"/>. A report on a slot that has changed
/// since then does not count, so old facts are harmless. A missing report means that nothing is known.
/// </summary>
internal sealed record MoveFacts
{
    private static readonly Dictionary<NodeId, SlotSet> NoSlots = [];

    /// <summary>The topology under which the members were asked. Facts of another lineage do not count.</summary>
    public required Epoch AsOf { get; init; }

    /// <summary>
    /// The slots that each gaining owner knows. For this <em>since</em>, it has merged them from enough old owners to cover every write
    /// (docs/protocols/moves.md, rules 7 and 12).
    /// </summary>
    public IReadOnlyDictionary<NodeId, SlotSet> Knowing { get; init; } = NoSlots;

    /// <summary>
    /// The slots that each staying owner has merged, for this <em>since</em>, from enough old owners to cover every write, itself included
    /// (rule 7). Asked for only where <see cref="SlotPlacement.StayersMerge"/> is true.
    /// </summary>
    public IReadOnlyDictionary<NodeId, SlotSet> Merged { get; init; } = NoSlots;

    /// <summary>
    /// The number of the newest topology of this lineage that each node has on its disk (rule 8). Includes former members that still
    /// answer. An acknowledgement counts for ever.
    /// </summary>
    public IReadOnlyDictionary<NodeId, ulong> Acknowledged { get; init; } = new Dictionary<NodeId, ulong>();

    /// <summary>
    /// Leaving members that own nothing in a topology that they have, and hold nothing for others: neither former copies nor undelivered
    /// hints. Their clients' operations have ended.
    /// </summary>
    public IReadOnlySet<NodeId> Emptied { get; init; } = new HashSet<NodeId>();

    /// <summary>Members to which no move should begin now, because they do not answer or have no room.</summary>
    public IReadOnlySet<NodeId> Away { get; init; } = new HashSet<NodeId>();
}
