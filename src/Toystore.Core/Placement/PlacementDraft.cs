namespace Toystore.Core.Placement;

/// <summary>
/// The placements of the next topology while it is made: those of the last one, except for the slots that were rewritten.
/// </summary>
internal sealed class PlacementDraft(Placements last)
{
    private readonly SlotRow?[] _rows = new SlotRow?[Slot.Count];

    /// <summary>True if a slot was rewritten.</summary>
    public bool IsTouched { get; private set; }

    /// <summary>Returns a slot to be rewritten.</summary>
    public SlotRow Write(int slot)
    {
        IsTouched = true;
        return _rows[slot] ??= new SlotRow
        {
            Owners = last.Owners.ListOf(slot),
            Gaining = last.Gaining.ListOf(slot),
            Goal = last.Goal.ListOf(slot),
            Stage = last.Stages[slot],
            Since = last.Tenures.Since[slot],
            Begun = last.Tenures.Begun(slot).ToArray(),
        };
    }

    /// <summary>Returns the stage of a slot, as rewritten so far.</summary>
    public MoveStage StageOf(int slot) => _rows[slot]?.Stage ?? last.Stages[slot];

    /// <summary>Returns the owners of a slot, as rewritten so far.</summary>
    public OwnerList Owners(int slot) => _rows[slot]?.Owners ?? last.Owners.ListOf(slot);

    /// <summary>Returns the owners that a slot moves to, as rewritten so far; empty if it does not move.</summary>
    public OwnerList Gaining(int slot) => _rows[slot]?.Gaining ?? last.Gaining.ListOf(slot);

    /// <summary>Returns the goal of a slot, as rewritten so far; empty if it has none.</summary>
    public OwnerList Goal(int slot) => _rows[slot]?.Goal ?? last.Goal.ListOf(slot);

    /// <summary>Returns all nodes that own a slot in any stage, as rewritten so far.</summary>
    public HashSet<NodeId> Holders()
    {
        var isNamed = new bool[last.Owners.Nodes.Length];
        var holders = new HashSet<NodeId>();
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            if (_rows[slot] is { } row)
            {
                holders.UnionWith(row.Owners.All);
                holders.UnionWith(row.Gaining.All);
                continue;
            }

            foreach (var owner in last.Owners.Owners(slot))
            {
                isNamed[owner] = true;
            }

            foreach (var owner in last.Gaining.Owners(slot))
            {
                isNamed[owner] = true;
            }
        }

        for (var i = 0; i < isNamed.Length; i++)
        {
            if (isNamed[i])
            {
                holders.Add(last.Owners.Nodes[i]);
            }
        }

        return holders;
    }

    /// <summary>
    /// Returns all placements, for the topology with this number. <paramref name="nodes"/> must include every node that they name.
    /// </summary>
    public Placements Finish(NodeId[] nodes, ulong number)
    {
        var stages = new MoveStage[Slot.Count];
        var since = new ulong[Slot.Count];
        var begun = new List<ulong>(last.Tenures.AllBegun.Length);
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var row = _rows[slot];
            stages[slot] = row?.Stage ?? last.Stages[slot];
            since[slot] = row?.Since ?? last.Tenures.Since[slot];
            begun.AddRange(row is null ? last.Tenures.Begun(slot) : row.Begun);
        }

        var owners = Finish(last.Owners, row => row.Owners, nodes);
        var gaining = Finish(last.Gaining, row => row.Gaining, nodes);
        var goal = Finish(last.Goal, row => row.Goal, nodes);
        return Placements.TryCreate(owners, gaining, stages, goal, since, [.. begun], number)
            ?? throw new InvariantException("what steps make of placements are valid placements");
    }

    private OwnerTable Finish(OwnerTable table, Func<SlotRow, OwnerList> of, NodeId[] nodes)
    {
        // A node that is in no row any more may be missing among the nodes. One that is still in a row then gets an index that no table
        // accepts.
        var places = Array.ConvertAll(table.Nodes.ToArray(), id => Place(nodes, id));
        var finished = new OwnerTable.Builder(nodes);
        Span<ushort> buffer = stackalloc ushort[Quorums.CopiesMax];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var count = 0;
            if (_rows[slot] is { } row)
            {
                foreach (var id in of(row).All)
                {
                    buffer[count++] = Place(nodes, id);
                }

                finished.Add(buffer[..count], of(row).NonVoters);
            }
            else
            {
                foreach (var owner in table.Owners(slot))
                {
                    buffer[count++] = places[owner];
                }

                finished.Add(buffer[..count], table.NonVoters(slot));
            }
        }

        return finished.Finish();
    }

    private static ushort Place(NodeId[] nodes, NodeId id) =>
        Array.BinarySearch(nodes, id) is >= 0 and var place ? (ushort)place : ushort.MaxValue;
}
