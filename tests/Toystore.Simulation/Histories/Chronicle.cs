using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Simulation.Histories;

/// <summary>The sequence of a changing cluster's topologies, recorded as they reach its disks.</summary>
internal sealed class Chronicle(NodeSetup founded)
{
    private const int ReadMax = 8;
    private const int FollowedMax = 8;

    private readonly Queue<(Decree Decree, Edition? Edition)> _read = [];
    private readonly Queue<(ulong Fingerprint, Ring Ring)> _followed = [];
    private readonly HashSet<ulong> _abandoned = []; // lineages that somebody has forced another one in the place of
    private Decree? _newest;

    /// <summary>The ring of the newest topology.</summary>
    public Ring Ring { get; private set; } = founded.Ring;

    /// <summary>The acceptors of the next topology.</summary>
    public IReadOnlyList<NodeId> Acceptors =>
        _newest is { } newest ? [.. newest.Acceptors.ToArray().Select(acceptor => acceptor.Node)] : [];

    /// <summary>How many there have been since the first.</summary>
    public int Documents { get; private set; }

    /// <summary>How many slots have moved to other owners, all the way.</summary>
    public int SlotsMoved { get; private set; }

    /// <summary>How many of them had something in them.</summary>
    public int FullSlotsMoved { get; private set; }

    /// <summary>Slots in which a client has written.</summary>
    public HashSet<Slot> Full { get; } = [];

    /// <summary>Decodes a decree once for all nodes, since decoding dominates the cost of handling it.</summary>
    public Edition? Read(Decree decree, Func<Edition?> read)
    {
        foreach (var (known, says) in _read)
        {
            if (known.Equals(decree))
            {
                return says;
            }
        }

        var edition = read();
        _read.Enqueue((decree, edition));
        if (_read.Count > ReadMax)
        {
            _read.Dequeue();
        }

        return edition;
    }

    /// <summary>
    /// Records a new decree, and returns the rings before and after it; null if nothing changes. A forced decree may follow an older one
    /// than the newest, which discards the topologies that only lost members had.
    /// </summary>
    public (Ring Before, Ring After)? Learn(Decree decree)
    {
        var before = Ring;
        var lineage = _newest?.Epoch.Lineage ?? decree.Epoch.Lineage;
        if (_abandoned.Contains(decree.Epoch.Lineage))
        {
            return null;
        }

        if (decree.Epoch.Lineage != lineage)
        {
            _abandoned.Add(lineage);
            before = _followed.First(each => each.Fingerprint == decree.Previous).Ring;
        }
        else if (_newest is null && decree.Epoch.Number <= before.Topology.Epoch.Number)
        {
            Follow(decree, before);
            return null;
        }

        if (
            decree.Epoch.Number <= before.Topology.Epoch.Number
            || Read(decree, () => Edition.Of(decree, founded.Topology, founded.Document.Value)) is not { Topology: var next }
        )
        {
            return null;
        }

        Documents++;
        Follow(decree, new Ring(next));
        for (var index = 0; index < Slot.Count && before.Topology.MovingCount > 0; index++)
        {
            var slot = new Slot((ushort)index);
            if (before.Topology.StageOf(slot) == MoveStage.ReadNew && next.SinceOf(slot) == next.Epoch.Number)
            {
                SlotsMoved++;
                FullSlotsMoved += Full.Contains(slot) ? 1 : 0;
            }
        }

        return (before, Ring);
    }

    private void Follow(Decree decree, Ring ring)
    {
        _newest = decree;
        Ring = ring;
        _followed.Enqueue((decree.Fingerprint, ring));
        if (_followed.Count > FollowedMax)
        {
            _followed.Dequeue();
        }
    }
}
