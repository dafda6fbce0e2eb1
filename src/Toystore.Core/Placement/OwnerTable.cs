namespace Toystore.Core.Placement;

/// <summary>
/// The owners of every slot, in order of preference. Immutable and compact: 2 bytes per owner. A slot has 1 to
/// <see cref="Quorums.CopiesMax"/> different owners. While a cluster grows from 1 to 3 members, not all slots have equally many. A
/// <em>sparse</em> table covers some slots only: the others have no owners in it.
/// </summary>
internal sealed class OwnerTable
{
    private static readonly int[] StartsOfNothing = new int[Slot.Count + 1];

    private readonly NodeId[] _nodes;
    private readonly ushort[] _owners;
    private readonly int[] _starts;
    private readonly byte[]? _nonVoters; // for each slot; null if all owners vote

    private OwnerTable(NodeId[] nodes, ushort[] owners, int[] starts, byte[]? nonVoters = null)
    {
        _nodes = nodes;
        _owners = owners;
        _starts = starts;
        _nonVoters = nonVoters;
    }

    /// <summary>Every node that may own a slot, ascending; owners are indexes into this list.</summary>
    public ReadOnlySpan<NodeId> Nodes => _nodes;

    /// <summary>The number of copies of all slots together.</summary>
    public int Copies => _owners.Length;

    /// <summary>Returns the owners of a slot, as indexes into <see cref="Nodes"/>. Allocates nothing.</summary>
    public ReadOnlySpan<ushort> Owners(Slot slot) => Owners(slot.Index);

    /// <summary>True if the table has owners for a slot; always, unless it is sparse.</summary>
    public bool Has(Slot slot) => _starts[slot.Index + 1] > _starts[slot.Index];

    internal ReadOnlySpan<ushort> Owners(int slot) => _owners.AsSpan(_starts[slot], _starts[slot + 1] - _starts[slot]);

    /// <summary>Returns the owners of a slot that vote, which come first. Without regions, all do.</summary>
    internal ReadOnlySpan<ushort> Voters(int slot) => Owners(slot)[..^NonVoters(slot)];

    /// <summary>Returns the number of a slot's owners that do not vote.</summary>
    internal int NonVoters(int slot) => _nonVoters?[slot] ?? 0;

    /// <summary>Copies the owners of a slot that are among some nodes into a buffer, and returns them.</summary>
    internal ReadOnlySpan<ushort> OwnersAmong(int slot, bool[] isChosen, Span<ushort> buffer)
    {
        var count = 0;
        foreach (var owner in Owners(slot))
        {
            if (isChosen[owner])
            {
                buffer[count++] = owner;
            }
        }

        return buffer[..count];
    }

    /// <summary>Returns the sparse table of the owners that are among some nodes, which ascend.</summary>
    internal OwnerTable Among(NodeId[] nodes)
    {
        var places = Array.ConvertAll(_nodes, id => Array.BinarySearch(nodes, id));
        var isKept = Array.ConvertAll(places, static place => place >= 0);
        var kept = new Builder(nodes);
        Span<ushort> buffer = stackalloc ushort[Quorums.CopiesMax];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var row = buffer[..OwnersAmong(slot, isKept, buffer).Length];
            foreach (ref var owner in row)
            {
                owner = (ushort)places[owner];
            }

            kept.Add(row);
        }

        return kept.Finish();
    }

    /// <summary>Returns the owners of a slot by their ids.</summary>
    internal OwnerList ListOf(int slot)
    {
        var owners = Owners(slot);
        var ids = owners.IsEmpty ? [] : new NodeId[owners.Length];
        for (var i = 0; i < ids.Length; i++)
        {
            ids[i] = _nodes[owners[i]];
        }

        return new OwnerList(ids, NonVoters(slot));
    }

    /// <summary>Returns the table with a number of non-voters for each slot; null if a slot with owners would have no voter.</summary>
    internal OwnerTable? WithNonVoters(byte[] nonVoters)
    {
        if (!nonVoters.ContainsAnyExcept((byte)0))
        {
            return this;
        }

        for (var slot = 0; slot < Slot.Count; slot++)
        {
            if (nonVoters[slot] > 0 && nonVoters[slot] >= Owners(slot).Length)
            {
                return null;
            }
        }

        return new OwnerTable(_nodes, _owners, _starts, nonVoters);
    }

    /// <summary>Returns a sparse table without any owners.</summary>
    internal static OwnerTable Nothing(NodeId[] nodes) => new(nodes, [], StartsOfNothing);

    /// <summary>
    /// Creates a table from <paramref name="owners"/>, which is not copied: slot after slot, each with as many owners as
    /// <paramref name="counts"/> says.
    /// </summary>
    /// <returns>False unless the nodes ascend and every slot has 1 to 16 different owners among them; in a sparse table, a slot may have
    /// none.</returns>
    internal static bool TryCreate(NodeId[] nodes, ReadOnlySpan<byte> counts, ushort[] owners, out OwnerTable? table, bool isSparse = false)
    {
        table = null;
        var starts = new int[Slot.Count + 1];
        if (counts.Length != Slot.Count || nodes.Length > ushort.MaxValue || !Ascend(nodes))
        {
            return false;
        }

        for (var slot = 0; slot < Slot.Count; slot++)
        {
            starts[slot + 1] = starts[slot] + counts[slot];
            if (
                (counts[slot] == 0 && !isSparse)
                || counts[slot] > Quorums.CopiesMax
                || starts[slot + 1] > owners.Length
                || !AreDistinct(owners.AsSpan(starts[slot], counts[slot]), nodes.Length)
            )
            {
                return false;
            }
        }

        table = starts[Slot.Count] == owners.Length ? new OwnerTable(nodes, owners, owners.Length == 0 ? StartsOfNothing : starts) : null;
        return table is not null;
    }

    private static bool Ascend(NodeId[] nodes)
    {
        for (var i = 1; i < nodes.Length; i++)
        {
            if (nodes[i - 1].CompareTo(nodes[i]) >= 0)
            {
                return false;
            }
        }

        return true;
    }

    private static bool AreDistinct(ReadOnlySpan<ushort> owners, int nodes)
    {
        for (var i = 0; i < owners.Length; i++)
        {
            if (owners[i] >= nodes || owners[..i].Contains(owners[i]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Collects the owners of all slots in order. A slot may have none.</summary>
    internal sealed class Builder(NodeId[] nodes)
    {
        private readonly byte[] _counts = new byte[Slot.Count];
        private readonly byte[] _nonVoters = new byte[Slot.Count];
        private readonly List<ushort> _owners = [];
        private int _slot;

        public void Add(ReadOnlySpan<ushort> owners, int nonVoters = 0)
        {
            _counts[_slot] = (byte)owners.Length;
            _nonVoters[_slot] = (byte)nonVoters;
            _owners.AddRange(owners);
            _slot++;
        }

        public OwnerTable Finish()
        {
            _ = TryCreate(nodes, _counts, [.. _owners], out var table, isSparse: true);
            return table?.WithNonVoters(_nonVoters)
                ?? throw new InvariantException("the owners of a slot are different nodes of the table");
        }
    }
}
