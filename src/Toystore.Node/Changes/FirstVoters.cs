using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Running;

namespace Toystore.Node.Changes;

/// <summary>The log that a raise gives to a cluster that has had ballots.</summary>
/// <param name="topology">The topology before the raise.</param>
/// <param name="without">The members that the raise need not wait for.</param>
internal sealed class FirstVoters(Topology topology, IReadOnlyList<string> without)
{
    /// <summary>The voters.</summary>
    public Electorate Electorate =>
        VoterChoice.AfterBallots(
            topology,
            [.. topology.Members.ToArray().Select(static member => member.Id).Where(id => !without.Contains(id.ToString()))]
        );

    /// <summary>True if the log can be opened while some members stay away. Otherwise the raised cluster would serve nothing.</summary>
    public bool CanOpenWithout(IReadOnlyList<string> away)
    {
        var there = topology.Members.ToArray().Select(static member => member.Id).Where(id => !away.Contains(id.ToString())).ToHashSet();
        var electorate = Electorate with { Copies = topology.Quorums.Writes };
        var cluster = new ClusterSnapshot(topology.Members[0].Id, topology, new Ring(topology));
        return electorate.Voters.Members.Count(there.Contains) >= electorate.CommitQuorum
            && SlotSet.All().Slots().All(slot => Inheritance.AreEnough(cluster, slot, there.Contains) && CanStore(slot));

        bool CanStore(Slot slot)
        {
            var owners = default(OwnerSet);
            foreach (var (position, _) in cluster.Ring.AllOwners(slot).ToArray().Index().Where(each => there.Contains(each.Item)))
            {
                owners.Add(position);
            }

            return OwnersNeeded.Of(cluster, slot, isStrict: true).Missing(owners) == 0;
        }
    }
}
