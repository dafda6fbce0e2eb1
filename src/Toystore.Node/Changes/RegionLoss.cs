using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// The cost of losing a whole region. It follows from the owners that the slots have now, not from the regions that should vote, so it
/// is also right in the middle of a move.
/// </summary>
internal sealed class RegionLoss
{
    private readonly string _name;
    private readonly bool _isWitness;
    private readonly bool _losesLocalWrites;
    private readonly bool _losesGlobalWrites;
    private readonly bool _losesQuorum;
    private readonly int _slotsWithoutCopy;

    /// <summary>Examines all slots, which takes about a millisecond. <paramref name="isUp"/> is true for a member that answers.</summary>
    public RegionLoss(Topology topology, Region region, Func<NodeId, bool> isUp)
    {
        var nodes = topology.Owners.Nodes.ToArray();
        var isInside = Array.ConvertAll(nodes, node => topology.Member(node)?.Region == region.Name);
        var survives = Array.ConvertAll(nodes, node => topology.Member(node) is { } member && member.Region != region.Name);
        bool[] answers = [.. nodes.Select((node, index) => survives[index] && isUp(node))];
        _name = region.Name;
        _isWitness = region.IsWitness;
        _losesLocalWrites = topology.Regions.HasLocalKeys && !region.IsWitness && isInside.Contains(true);
        for (var index = 0; index < Slot.Count; index++)
        {
            var slot = new Slot((ushort)index);
            var voters = topology.Owners.Voters(index);
            var coming = topology.Gaining.Voters(index);
            VotingSlots += Count(voters, isInside) > 0 ? 1 : 0;
            _slotsWithoutCopy += Count(topology.Owners.Owners(slot), survives) == 0 ? 1 : 0;
            _losesGlobalWrites |= IsUncovered(voters) || (topology.StageOf(slot) == MoveStage.ReadNew && IsUncovered(coming));
            _losesQuorum |= LacksQuorum(voters) || LacksQuorum(coming);
        }

        bool IsUncovered(ReadOnlySpan<ushort> voters) =>
            Count(voters, isInside) > 0 && Count(voters, survives) < topology.Quorums.ForOwners(voters.Length).Covering;

        bool LacksQuorum(ReadOnlySpan<ushort> voters) =>
            Count(voters, isInside) > 0 && Count(voters, answers) < topology.Quorums.ForOwners(voters.Length).Writes;
    }

    /// <summary>The number of slots in which the region has a voter.</summary>
    public int VotingSlots { get; }

    /// <summary>The effect on requests and on data, in sentences.</summary>
    public string Consequences =>
        _slotsWithoutCopy > 0 ? FormattableString.Invariant($"The data of {_slotsWithoutCopy} slots is lost: no other region has a copy.")
        : _losesQuorum ? $"Atomic operations stop until an operator fails over. {LostWrites}"
        : $"No failover is needed. {LostWrites}";

    /// <summary>The acknowledged writes that can be lost, in sentences.</summary>
    public string LostWrites =>
        (
            _losesGlobalWrites
                ? $"Writes of global keys that {_name} has not delivered yet are lost, so a lock or a job can be granted again, and a transaction can be left half done."
            : _isWitness ? "No write is lost."
            : $"No write of a global key is lost, except those that {_name} accepted while it was cut off."
        ) + (_losesLocalWrites ? " Its undelivered writes of local keys are lost." : "");

    private static int Count(ReadOnlySpan<ushort> owners, bool[] isCounted)
    {
        var count = 0;
        foreach (var owner in owners)
        {
            count += isCounted[owner] ? 1 : 0;
        }

        return count;
    }
}
