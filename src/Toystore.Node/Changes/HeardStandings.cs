using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// Turns the members' standings (their progress reports on moving slots) into the facts by which moves are decided. Remembers the newest
/// topology that each member has acknowledged, since an acknowledgement counts for ever (docs/protocols/moves.md, rule 8). All other facts
/// come from the latest answers.
/// </summary>
internal sealed class HeardStandings
{
    private readonly Dictionary<NodeId, ulong> _acknowledged = [];
    private ulong _lineage;

    /// <summary>
    /// Returns the facts that hold under a topology. <paramref name="said"/>: the members' answers; a member without one counts as away.
    /// </summary>
    public MoveFacts FactsFor(Topology topology, IReadOnlyDictionary<NodeId, MoveStanding> said)
    {
        var epoch = topology.Epoch;
        if (_lineage != epoch.Lineage)
        {
            _lineage = epoch.Lineage;
            _acknowledged.Clear();
        }

        Dictionary<NodeId, SlotSet> knowing = [],
            merged = [];
        HashSet<NodeId> emptied = [],
            away = [];
        foreach (var member in topology.Members)
        {
            if (!said.TryGetValue(member.Id, out var standing) || standing.Epoch.Lineage != epoch.Lineage)
            {
                away.Add(member.Id);
                continue;
            }

            var number = standing.Epoch.Number;
            _acknowledged[member.Id] = Math.Max(_acknowledged.GetValueOrDefault(member.Id), number);

            // A member that uses an older topology reports on the slots as they were then. Ignore the slots that have changed since.
            var changed = SlotSet.ChangedAfter(topology, number);
            knowing.Add(member.Id, standing.Knowing.Except(changed));
            merged.Add(member.Id, standing.Merged.Except(changed));
            if (standing.IsEmptied && number >= epoch.Number)
            {
                emptied.Add(member.Id);
            }

            if (!standing.HasRoom)
            {
                away.Add(member.Id);
            }
        }

        return new MoveFacts
        {
            AsOf = epoch,
            Knowing = knowing,
            Merged = merged,
            Acknowledged = _acknowledged.ToDictionary(),
            Emptied = emptied,
            Away = away,
        };
    }
}
