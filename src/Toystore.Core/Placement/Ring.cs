using System.Runtime.InteropServices;

namespace Toystore.Core.Placement;

/// <summary>
/// The members that serve each slot, in order: an immutable snapshot of one <see cref="Topology"/>, laid out for look-ups that allocate
/// nothing. 0.7 to 1.1 MB for N = 3, and 2 KB a member; built in a millisecond or two.
/// <para>
/// A slot that moves has no single list of owners. <see cref="Placement"/> tells all of them apart; each of the simpler methods returns the
/// owners for one purpose, and says for which.
/// </para>
/// <para>
/// With regions, each <em>group</em> of owners has a ring of its own (<see cref="Voters"/>, <see cref="OfRegion"/>), in which only that
/// group's owners appear. Requests form their quorums in such a ring, and need not know of regions. Storage and repair use the
/// <see cref="Whole"/> ring. Without regions, all of these are one object.
/// </para>
/// </summary>
internal sealed class Ring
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
    private readonly ulong[] _owned; // for each member, the slots that it owns in any stage, as bits
    private readonly Dictionary<NodeId, int> _indexes;
    private readonly int _evenCount; // of the owners of every slot, if none moves and all have as many; otherwise 0

    // With an even count, the different lists of owners, and for each slot the number of its list. A small cluster has few lists, so these
    // two stay in the processor's cache as the owners of all slots do not.
    private readonly NodeId[] _lists = [];
    private readonly ushort[] _listOfSlot = [];
    private readonly OwnerGroup _group;
    private readonly Ring[] _groups = []; // only in the whole ring
    private readonly bool[]? _mayStandIn; // for each member; null if all may

    /// <summary>Builds the ring of all owners of a topology, and those of its groups.</summary>
    public Ring(Topology topology)
        : this(topology, new OwnerGroup(null, topology.Owners, topology.Gaining), whole: null)
    {
        _groups = topology.Regions.IsEmpty ? [this] : Array.ConvertAll(topology.Groups, group => new Ring(topology, group, this));
    }

    private Ring(Topology topology, OwnerGroup group, Ring? whole)
    {
        Topology = topology;
        Whole = whole ?? this;
        _group = group;
        _mayStandIn = whole is null
            ? null
            : Array.ConvertAll(topology.Members.ToArray(), member => group.Includes(member, topology.Regions));
        StandIns = whole?.StandIns ?? new StandInOrder(topology.Members);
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

        _owners = new NodeId[Tenures.CountHolders(group.Owners, group.Gaining).Sum() + CountUnreadable()];
        _positions = new ushort[_owners.Length];
        _starts = new int[Slot.Count + 1];
        _readableCounts = new byte[Slot.Count];
        _allCounts = new byte[Slot.Count];
        _owned = new ulong[topology.Members.Length * WordsOfOne];
        var held = new MemberSlots.Builder(topology.Members.Length);
        var gained = new MemberSlots.Builder(topology.Members.Length);
        var end = 0;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            ReadOnlySpan<ushort> old = group.Owners.Owners(slot),
                gaining = group.Gaining.Owners(slot);
            var isReadNew = StageOf(new Slot((ushort)slot)) == MoveStage.ReadNew;
            var readable = isReadNew ? gaining : old;
            var other = isReadNew ? old : gaining;
            _starts[slot] = end;
            _readableCounts[slot] = (byte)readable.Length;
            foreach (var owner in readable)
            {
                Add(owner);
                if (isReadNew && !other.IsEmpty && !other.Contains(owner))
                {
                    gained.Add(positionOf[owner], slot);
                }
            }

            foreach (var owner in other)
            {
                if (!readable.Contains(owner))
                {
                    Add(owner);
                    if (!isReadNew)
                    {
                        gained.Add(positionOf[owner], slot);
                    }
                }
            }

            _allCounts[slot] = (byte)(end - _starts[slot]);
            foreach (var owner in other)
            {
                _owners[end] = topology.Owners.Nodes[owner];
                _positions[end] = positionOf[owner];
                end++;
            }

            void Add(ushort owner)
            {
                _owners[end] = topology.Owners.Nodes[owner];
                _positions[end] = positionOf[owner];
                end++;
                held.Add(positionOf[owner], slot);
                if (positionOf[owner] != StandInOrder.Nobody)
                {
                    _owned[(positionOf[owner] * WordsOfOne) + (slot / SlotsOfAWord)] |= 1UL << (slot % SlotsOfAWord);
                }
            }
        }

        _starts[Slot.Count] = end;
        _evenCount = group.Gaining.Copies > 0 || _allCounts.ContainsAnyExcept(_allCounts[0]) ? 0 : _allCounts[0];
        if (_evenCount > 0)
        {
            (_lists, _listOfSlot) = DifferentLists();
        }

        foreach (var since in topology.Placements.Tenures.Since)
        {
            LastChange = Math.Max(LastChange, since);
        }

        _held = held.Finish();
        _gained = gained.Finish();
    }

    /// <summary>The topology that the ring was built from.</summary>
    public Topology Topology { get; }

    /// <summary>The ring of the owners in all regions. With regions it has no quorums.</summary>
    public Ring Whole { get; }

    /// <summary>The ring of the voters, which serve global keys.</summary>
    public Ring Voters => Whole._groups[0];

    /// <summary>The rings of all groups: the voters, and then each region that has members and is no witness.</summary>
    public IReadOnlyList<Ring> Groups => Whole._groups;

    /// <summary>The name of the region whose group this ring has; null for the voters and for the whole ring.</summary>
    public string? Region => _group.Region;

    internal StandInOrder StandIns { get; }

    /// <summary>The highest number that <see cref="Topology.SinceOf(Slot)"/> returns for any slot.</summary>
    internal ulong LastChange { get; }

    /// <summary>True if a slot does not move. Reads no table while no slot does.</summary>
    internal bool IsSettled(Slot slot) => _evenCount > 0 || !_group.Gaining.Has(slot);

    /// <summary>Returns the stage of a slot's move. A move that does not change this ring's group leaves the slot settled here.</summary>
    public MoveStage StageOf(Slot slot) => IsSettled(slot) ? MoveStage.Settled : Topology.StageOf(slot);

    /// <summary>Returns the ring of a region's group; that of the voters for a witness, and for any other name.</summary>
    public Ring OfRegion(string? region) => Array.Find(Whole._groups, ring => ring.Region == region) ?? Voters;

    /// <summary>True if a member takes part in this ring's quorums, as an owner or as a stand-in.</summary>
    public bool Involves(NodeId node) => _indexes.TryGetValue(node, out var index) && (MayStandIn(index) || !_held[index].IsEmpty);

    /// <summary>
    /// True if a node may keep a slot's writes for this ring's owners: it owns the slot in no group, and is in their regions.
    /// </summary>
    public bool IsStandIn(Slot slot, NodeId node) =>
        _indexes.TryGetValue(node, out var index) && MayStandIn(index) && !Whole.IsOwner(slot, node);

    /// <summary>
    /// Returns the old and the new owners of a slot, with all that requests need to know. Some ten nanoseconds, no allocation.
    /// </summary>
    public SlotPlacement Placement(Slot slot)
    {
        var start = _starts[slot.Index];
        var readable = _readableCounts[slot.Index];
        var all = _allCounts[slot.Index];
        var other = _owners.AsSpan(start + all, _starts[slot.Index + 1] - start - all);
        return new SlotPlacement(
            StageOf(slot),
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
    public Quorums QuorumsOf(Slot slot)
    {
        Invariant.Require(_groups.Length <= 1, "a quorum is formed within one group of owners");
        return Topology.Quorums.ForOwners(_evenCount > 0 ? _evenCount : _readableCounts[slot.Index]);
    }

    /// <summary>Returns the topology's entry for a node; null if it is no member.</summary>
    public Member? Member(NodeId node) => _indexes.TryGetValue(node, out var index) ? Topology.Members[index] : null;

    /// <summary>Returns the slots that a node owns in any stage, ascending; none if it is no member. No allocation.</summary>
    public ReadOnlySpan<Slot> SlotsOf(NodeId node) => Of(_held, node);

    /// <summary>Returns the slots that are moving to a node which did not own them, ascending. No allocation.</summary>
    public ReadOnlySpan<Slot> SlotsGainedBy(NodeId node) => Of(_gained, node);

    /// <summary>
    /// Returns the slots that a node owns in any stage as bits: bit i of word j is slot 64 j + i. Empty if it is no member.
    /// </summary>
    internal ReadOnlySpan<ulong> OwnedWords(NodeId node) =>
        _indexes.TryGetValue(node, out var index) ? _owned.AsSpan(index * WordsOfOne, WordsOfOne) : [];

    /// <summary>
    /// Returns all owners of a slot as indexes into the topology's members; <see cref="StandInOrder.Nobody"/> for a removed member.
    /// </summary>
    internal ReadOnlySpan<ushort> OwnerIndexes(Slot slot) => _positions.AsSpan(_starts[slot.Index], _allCounts[slot.Index]);

    /// <summary>True if the member with an index is in the regions of this ring's group.</summary>
    internal bool MayStandIn(int member) => _mayStandIn?[member] ?? true;

    /// <summary>Counts the owners on the side that is not readable, over all slots that move.</summary>
    private int CountUnreadable()
    {
        var count = 0;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            count +=
                StageOf(new Slot((ushort)slot)) == MoveStage.ReadNew
                    ? _group.Owners.Owners(slot).Length
                    : _group.Gaining.Owners(slot).Length;
        }

        return count;
    }

    private (NodeId[] Lists, ushort[] ListOfSlot) DifferentLists()
    {
        var lists = new List<NodeId>();
        var listOfSlot = new ushort[Slot.Count];
        var numbers = new Dictionary<ulong, ushort>();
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
