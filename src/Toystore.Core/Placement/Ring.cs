using System.Runtime.InteropServices;

namespace Toystore.Core.Placement;

/// <summary>
/// The members that serve each slot, in order: an immutable snapshot of one <see cref="Topology"/>, laid out for look-ups that allocate
/// nothing. 0.7 to 1.1 MB for N = 3, and 2 KB a member; built in a millisecond or two.
/// <para>
/// A slot that moves has no single list of owners. <see cref="Placement"/> tells all of them apart; each of the simpler methods returns the
/// owners for one purpose, and says for which.
/// </para>
/// </summary>
public sealed class Ring
{
    private const int SlotsOfAWord = 64;
    private const int WordsOfOne = Slot.Count / SlotsOfAWord;

    // For each slot in turn: the readable owners, then the other ones; and if the slot moves, the owners of the side that is not readable,
    // once more in their own order.
    private readonly NodeId[] _owners;
    private readonly ushort[] _positions; // indexes of the same nodes in the members; Nobody for a removed one
    private readonly int[] _starts;
    private readonly byte[] _readableCounts;
    private readonly byte[] _allCounts;
    private readonly MemberSlots _held;
    private readonly MemberSlots _gained;
    private readonly MemberSlots _lost;
    private readonly ulong[] _owned; // for each member, the slots that it owns in any stage, as bits
    private readonly Dictionary<NodeId, int> _indexes;
    private readonly int _evenCount; // of the owners of every slot, if none moves and all have as many; otherwise 0

    // With an even count, the different lists of owners, and for each slot the number of its list. A small cluster has few lists, so these
    // two stay in the processor's cache as the owners of all slots do not.
    private readonly NodeId[] _lists = [];
    private readonly ushort[] _listOfSlot = [];

    /// <summary>Builds the ring of a topology.</summary>
    public Ring(Topology topology)
    {
        Topology = topology;
        StandIns = new StandInOrder(topology.Members);
        _indexes = new Dictionary<NodeId, int>(topology.Members.Length);
        foreach (var member in topology.Members)
        {
            _indexes.Add(member.Id, _indexes.Count);
        }

        var nodes = topology.Owners.Nodes;
        var positionOf = new ushort[nodes.Length];
        for (var i = 0; i < nodes.Length; i++)
        {
            positionOf[i] = _indexes.TryGetValue(nodes[i], out var position) ? (ushort)position : StandInOrder.Nobody;
        }

        _owners = new NodeId[topology.Placements.Tenures.AllBegun.Length + CountUnreadable(topology.Placements)];
        _positions = new ushort[_owners.Length];
        _starts = new int[Slot.Count + 1];
        (_readableCounts, _allCounts) = (new byte[Slot.Count], new byte[Slot.Count]);
        _owned = new ulong[topology.Members.Length * WordsOfOne];
        var (held, gained, lost) = (
            new MemberSlots.Builder(topology.Members.Length),
            new MemberSlots.Builder(topology.Members.Length),
            new MemberSlots.Builder(topology.Members.Length)
        );
        var end = 0;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            ReadOnlySpan<ushort> old = topology.Owners.Owners(slot),
                gaining = topology.Gaining.Owners(slot);
            var isReadNew = topology.Placements.Stages[slot] == MoveStage.ReadNew;
            var readable = isReadNew ? gaining : old;
            var other = isReadNew ? old : gaining;
            _starts[slot] = end;
            _readableCounts[slot] = (byte)readable.Length;
            foreach (var owner in readable)
            {
                Add(owner);
                if (!other.IsEmpty && !other.Contains(owner))
                {
                    (isReadNew ? gained : lost).Add(positionOf[owner], slot);
                }
            }

            foreach (var owner in other)
            {
                if (!readable.Contains(owner))
                {
                    Add(owner);
                    (isReadNew ? lost : gained).Add(positionOf[owner], slot);
                }
            }

            _allCounts[slot] = (byte)(end - _starts[slot]);
            foreach (var owner in other)
            {
                (_owners[end], _positions[end]) = (topology.Owners.Nodes[owner], positionOf[owner]);
                end++;
            }

            void Add(ushort owner)
            {
                (_owners[end], _positions[end]) = (topology.Owners.Nodes[owner], positionOf[owner]);
                end++;
                held.Add(positionOf[owner], slot);
                if (positionOf[owner] != StandInOrder.Nobody)
                {
                    _owned[(positionOf[owner] * WordsOfOne) + (slot / SlotsOfAWord)] |= 1UL << (slot % SlotsOfAWord);
                }
            }
        }

        _starts[Slot.Count] = end;
        _evenCount =
            topology.Placements.Stages.ContainsAnyExcept(MoveStage.Settled) || _allCounts.ContainsAnyExcept(_allCounts[0])
                ? 0
                : _allCounts[0];
        if (_evenCount > 0)
        {
            (_lists, _listOfSlot) = DifferentLists();
        }

        foreach (var since in topology.Placements.Tenures.Since)
        {
            LastChange = Math.Max(LastChange, since);
        }

        (_held, _gained, _lost) = (held.Finish(), gained.Finish(), lost.Finish());
    }

    /// <summary>The topology that the ring was built from.</summary>
    public Topology Topology { get; }

    internal StandInOrder StandIns { get; }

    /// <summary>The highest number that <see cref="Topology.SinceOf(Slot)"/> returns for any slot.</summary>
    internal ulong LastChange { get; }

    /// <summary>True if a slot does not move. Reads no table while no slot does.</summary>
    internal bool IsSettled(Slot slot) => _evenCount > 0 || Topology.StageOf(slot) == MoveStage.Settled;

    /// <summary>
    /// Returns the old and the new owners of a slot, with all that requests need to know. Some ten nanoseconds, no allocation.
    /// </summary>
    public SlotPlacement Placement(Slot slot)
    {
        var (start, readable, all) = (_starts[slot.Index], _readableCounts[slot.Index], _allCounts[slot.Index]);
        var other = _owners.AsSpan(start + all, _starts[slot.Index + 1] - start - all);
        return new SlotPlacement(
            Topology.StageOf(slot),
            Topology.SinceOf(slot),
            _owners.AsSpan(start, all),
            _owners.AsSpan(start, readable),
            other,
            Topology.Quorums
        );
    }

    /// <summary>
    /// Returns the owners of a slot that answer reads, in preference order. Of a slot that moves, these are the old ones in stage 1 and the
    /// new ones in stage 2. A removed member may be among them. Enough for reading; a write to a slot that moves needs
    /// <see cref="Placement"/>. A few nanoseconds, no allocation.
    /// </summary>
    public ReadOnlySpan<NodeId> Owners(Slot slot) =>
        _evenCount > 0 ? AllOwners(slot) : _owners.AsSpan(_starts[slot.Index], _readableCounts[slot.Index]);

    /// <summary>
    /// Returns all nodes that own a slot in any stage, each once, the readable ones first. They take its writes, and are its owners for
    /// floors. The same as <see cref="Owners"/> while the slot is settled.
    /// </summary>
    public ReadOnlySpan<NodeId> AllOwners(Slot slot) =>
        _evenCount > 0
            ? _lists.AsSpan(_listOfSlot[slot.Index] * _evenCount, _evenCount)
            : _owners.AsSpan(_starts[slot.Index], _allCounts[slot.Index]);

    /// <summary>
    /// Returns the owners of a slot in any stage, then every other member in the order in which they stand in for an owner
    /// (<see cref="Placement.PreferenceList"/>).
    /// </summary>
    public PreferenceList PreferenceList(Slot slot) => new(this, slot);

    /// <summary>
    /// True if <paramref name="node"/> owns the slot in any stage. The node then takes the slot's writes; but while the slot moves, it may
    /// not be one to read from.
    /// </summary>
    public bool IsOwner(Slot slot, NodeId node) => AllOwners(slot).Contains(node);

    /// <summary>
    /// Returns N, R and W for the owners that answer reads, by their number. While a slot moves, writes also need W of the other owners
    /// (<see cref="Placement"/>).
    /// </summary>
    public Quorums QuorumsOf(Slot slot) => Topology.Quorums.ForOwners(_evenCount > 0 ? _evenCount : _readableCounts[slot.Index]);

    /// <summary>Returns the topology's entry for a node; null if it is no member.</summary>
    public Member? Member(NodeId node) => _indexes.TryGetValue(node, out var index) ? Topology.Members[index] : null;

    /// <summary>Returns the slots that a node owns in any stage, ascending; none if it is no member. No allocation.</summary>
    public ReadOnlySpan<Slot> SlotsOf(NodeId node) => Of(_held, node);

    /// <summary>Returns the slots that are moving to a node which did not own them, ascending. No allocation.</summary>
    public ReadOnlySpan<Slot> SlotsGainedBy(NodeId node) => Of(_gained, node);

    /// <summary>Returns the slots that are moving away from a node, ascending. No allocation.</summary>
    public ReadOnlySpan<Slot> SlotsLostBy(NodeId node) => Of(_lost, node);

    /// <summary>
    /// Returns the slots that a node owns in any stage as bits: bit i of word j is slot 64 j + i. Empty if it is no member.
    /// </summary>
    internal ReadOnlySpan<ulong> OwnedWords(NodeId node) =>
        _indexes.TryGetValue(node, out var index) ? _owned.AsSpan(index * WordsOfOne, WordsOfOne) : [];

    /// <summary>
    /// Returns all owners of a slot as indexes into the topology's members; <see cref="StandInOrder.Nobody"/> for a removed member.
    /// </summary>
    internal ReadOnlySpan<ushort> OwnerIndexes(Slot slot) => _positions.AsSpan(_starts[slot.Index], _allCounts[slot.Index]);

    /// <summary>Counts the owners on the side that is not readable, over all slots that move.</summary>
    private static int CountUnreadable(Placements placements)
    {
        var count = 0;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            count +=
                placements.Stages[slot] == MoveStage.ReadNew
                    ? placements.Owners.Owners(slot).Length
                    : placements.Gaining.Owners(slot).Length;
        }

        return count;
    }

    private (NodeId[] Lists, ushort[] ListOfSlot) DifferentLists()
    {
        var (lists, listOfSlot, numbers) = (new List<NodeId>(), new ushort[Slot.Count], new Dictionary<ulong, ushort>());
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var owners = _owners.AsSpan(slot * _evenCount, _evenCount);
            var hash = 0UL;
            foreach (var position in _positions.AsSpan(slot * _evenCount, _evenCount))
            {
                hash = (hash * 65_537) + position;
            }

            if (
                !numbers.TryGetValue(hash, out var number)
                || !owners.SequenceEqual(CollectionsMarshal.AsSpan(lists).Slice(number * _evenCount, _evenCount))
            )
            {
                numbers[hash] = number = (ushort)(lists.Count / _evenCount);
                lists.AddRange(owners);
            }

            listOfSlot[slot] = number;
        }

        return ([.. lists], listOfSlot);
    }

    private ReadOnlySpan<Slot> Of(MemberSlots lists, NodeId node) => _indexes.TryGetValue(node, out var index) ? lists[index] : [];
}
