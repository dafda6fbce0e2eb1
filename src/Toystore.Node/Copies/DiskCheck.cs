using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Copies;

/// <summary>
/// Tracks the members with which a restarted node has yet to compare its disk (docs/protocols/restarts.md). Safe to call from any thread.
/// </summary>
/// <remarks>
/// A log that has lost its end looks like the log of a node that stopped earlier, so no node can tell by itself that its disk is intact.
/// Until it has merged the data of every member that is up, it is <em>unverified</em>, and its answers say so.
/// </remarks>
internal sealed class DiskCheck
{
    private readonly NodeId _self;
    private readonly Lock _lock = new(); // guards _unsettled, its sets, and the replacement of _awaited
    private readonly Dictionary<NodeId, SlotSet> _unsettled = []; // by awaited member
    private volatile NodeId[] _awaited = []; // the keys of _unsettled

    public DiskCheck(Ring ring, NodeId self, TimeSpan requestTimeout, TimeProvider time)
    {
        _self = self;
        From = Deadline.After(requestTimeout, time);
        foreach (var member in ring.Topology.Members)
        {
            if (member.Id != self)
            {
                _unsettled.Add(member.Id, SlotSet.All());
            }
        }

        Follow(ring);
    }

    /// <summary>Returns true if no node is likely to reach a member.</summary>
    public Func<NodeId, bool> IsDown { get; set; } = static _ => false;

    /// <summary>
    /// The time from which comparisons count. By then, the other owners have every write that this node's previous process confirmed.
    /// </summary>
    public Deadline From { get; }

    /// <summary>True while a member that is up may have a write that this disk has lost. Ask before reading the disk.</summary>
    public bool IsUnverified
    {
        get
        {
            foreach (var member in _awaited)
            {
                if (!IsDown(member))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>
    /// Returns the slots that a member has yet to copy for a move. The member has confirmed no write in them that the old owners lack.
    /// </summary>
    public static SlotSet CopiedBy(Ring ring, NodeId member) =>
        new(ring.SlotsGainedBy(member).ToArray().Where(slot => ring.Placement(slot).Stage == MoveStage.ReadOld));

    /// <summary>True if this node has yet to compare its disk with a member.</summary>
    public bool Awaits(NodeId member) => _awaited.Contains(member);

    /// <summary>Returns the slots that this node has yet to compare with a member.</summary>
    public SlotSet UnsettledWith(NodeId member)
    {
        lock (_lock)
        {
            return _unsettled.TryGetValue(member, out var left) ? left.Copy() : new SlotSet();
        }
    }

    /// <summary>
    /// Returns the slots that a member gains, and must not copy from this node yet, because this node's disk may lack writes in them.
    /// </summary>
    public SlotSet WithheldFrom(Ring ring, NodeId gaining)
    {
        var withheld = new SlotSet();
        foreach (var member in _awaited.Where(member => !IsDown(member)))
        {
            withheld.UnionWith(UnsettledWith(member));
        }

        withheld.IntersectWith(CopiedBy(ring, gaining));
        return withheld;
    }

    /// <summary>
    /// Notes the slots that an anti-entropy exchange has fully compared. The exchange must have begun after <see cref="From"/>. Returns
    /// true if no slot is left to compare with the member.
    /// </summary>
    public bool NoteSettled(NodeId member, IEnumerable<SlotSet> settled)
    {
        lock (_lock)
        {
            if (!_unsettled.TryGetValue(member, out var left))
            {
                return false;
            }

            foreach (var slots in settled)
            {
                left.ExceptWith(slots);
            }

            return left.Count == 0;
        }
    }

    /// <summary>Ends the comparison with a member.</summary>
    public void End(NodeId member)
    {
        lock (_lock)
        {
            _unsettled.Remove(member);
            _awaited = [.. _unsettled.Keys];
        }
    }

    /// <summary>Ends all comparisons. A new disk needs none, because it answers no reads until it is refilled.</summary>
    public void EndAll() => Array.ForEach(_awaited, End);

    /// <summary>Forgets the slots that this node no longer shares with a member under a newer topology.</summary>
    public void Follow(Ring ring)
    {
        lock (_lock)
        {
            foreach (var (member, left) in _unsettled.ToList())
            {
                var shared = ring.Member(member) is null ? null : SlotSet.OwnedBy(ring, _self).OwnedToo(ring, member);
                shared?.ExceptWith(CopiedBy(ring, member));
                if (shared is { Count: > 0 })
                {
                    left.IntersectWith(shared);
                }
                else
                {
                    _unsettled.Remove(member);
                }
            }

            _awaited = [.. _unsettled.Keys];
        }
    }
}
