using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// The part of a topology that has not been carried out: the copies that each node has, has still to receive, and has still to give away.
/// </summary>
internal sealed class MovesLeft
{
    private readonly int[] _has;
    private readonly int[] _gains;
    private readonly int[] _gives;
    private readonly int[] _promotions;

    /// <summary>Counts the copies of a topology. Takes some milliseconds.</summary>
    public MovesLeft(Topology topology)
    {
        Topology = topology;
        var nodes = topology.Owners.Nodes.Length;
        _has = new int[nodes];
        _gains = new int[nodes];
        _gives = new int[nodes];
        _promotions = new int[nodes];
        for (var i = 0; i < Slot.Count; i++)
        {
            var slot = new Slot((ushort)i);
            ReadOnlySpan<ushort> has = Holders(topology, slot),
                wanted = WantedIn(topology, slot).Owners(slot);
            foreach (var owner in has)
            {
                _has[owner]++;
                _gives[owner] += wanted.Contains(owner) ? 0 : 1;
            }

            foreach (var owner in wanted)
            {
                _gains[owner] += has.Contains(owner) ? 0 : 1;
            }

            var voters = HoldersIn(topology, slot).Voters(i);
            foreach (var voter in WantedIn(topology, slot).Voters(i))
            {
                _promotions[voter] += has.Contains(voter) && !voters.Contains(voter) ? 1 : 0;
            }

            // An old owner no longer answers reads in the stage ReadNew, but counts as giving the slot away until that stage ends.
            ReadOnlySpan<ushort> oldOwners = topology.StageOf(slot) == MoveStage.ReadNew ? topology.Owners.Owners(slot) : [];
            foreach (var owner in oldOwners)
            {
                _gives[owner] += has.Contains(owner) ? 0 : 1;
            }
        }

        Copies = _gains.Sum();
    }

    /// <summary>The topology that was counted.</summary>
    public Topology Topology { get; }

    /// <summary>The number of copies that are still to be made.</summary>
    public int Copies { get; }

    /// <summary>The copies of the node at this place in <see cref="OwnerTable.Nodes"/>.</summary>
    public (int Has, int Gains, int Gives) this[int node] => (_has[node], _gains[node], _gives[node]);

    /// <summary>Returns the copies of a node by its id; zeros for an unknown node.</summary>
    public (int Has, int Gains, int Gives) Of(NodeId node) =>
        Topology.Owners.Nodes.BinarySearch(node) is >= 0 and var place ? this[place] : default;

    /// <summary>Returns the number of slots that a node owns already, and in which it has yet to become a voter.</summary>
    public int PromotionsOf(NodeId node) => Topology.Owners.Nodes.BinarySearch(node) is >= 0 and var place ? _promotions[place] : 0;

    /// <summary>Returns the nodes that have all data of a slot: those that answer its reads.</summary>
    public static ReadOnlySpan<ushort> Holders(Topology topology, Slot slot) => HoldersIn(topology, slot).Owners(slot);

    private static OwnerTable HoldersIn(Topology topology, Slot slot) =>
        topology.StageOf(slot) == MoveStage.ReadNew ? topology.Gaining : topology.Owners;

    private static OwnerTable WantedIn(Topology topology, Slot slot) =>
        topology.Goal.Has(slot) ? topology.Goal
        : topology.Gaining.Has(slot) ? topology.Gaining
        : topology.Owners;
}
