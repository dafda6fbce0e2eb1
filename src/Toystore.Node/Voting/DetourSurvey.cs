using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Tells broken links from dead nodes. While this node reaches too few owners of some slot, it pings the missing members through others
/// once a second. If enough of them answer, another node can lead in its place, and it publishes <see cref="Detours"/>. If they are dead or
/// behind a partition, nobody on this side could do better, and nothing changes. A node that has all its quorums sends nothing.
/// </summary>
internal sealed class DetourSurvey(CoordinationParts parts, ILogger logger) : BackgroundLoop
{
    private const int RelaysAskedMax = 4;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private (ClusterSnapshot? Cluster, List<NodeId> Missing, Slot[] Slots) _withoutQuorum = (null, [], []); // the last result

    private LeaderCalls Leaders => parts.Leaders;

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        var wasCutOff = false;
        while (true)
        {
            await Task.Delay(Pause, parts.Time, Stopping);
            var found = await SurveyAsync(parts.Cluster.Now).WaitAsync(Stopping);

            // One survey is not enough: a node that has just started is reached by some members before others.
            Publish(wasCutOff ? found : null);
            wasCutOff = found is not null;
        }
    }

    private void Publish(Detours? detours)
    {
        if (detours is not null && Leaders.Detours is null)
        {
            logger.CutOffFromOwners(detours.Relays.Keys, detours.CutOff.Count);
        }

        Leaders.Detours = detours;
    }

    // Returns null unless relays would give some slot its quorum back.
    private async Task<Detours?> SurveyAsync(ClusterSnapshot cluster)
    {
        var others = Leaders.Others();
        var missing = others.FindAll(node => !Leaders.CanReach(node));
        if (missing.Count == 0 || SlotsWithoutQuorum(cluster, missing) is not { Length: > 0 } slots)
        {
            return null;
        }

        // The members of a region tend to lose the same links, so the regions take turns.
        var candidates = others
            .Except(missing)
            .GroupBy(cluster.Topology.RegionOf)
            .SelectMany(static region => region.Index())
            .OrderBy(static each => each.Index)
            .Select(static each => each.Item)
            .Take(RelaysAskedMax)
            .ToList();
        var ways = missing.SelectMany(node => candidates.Select(relay => (Node: node, Relay: relay))).ToList();
        var answers = await Task.WhenAll(ways.Select(way => Leaders.PingThroughAsync(way.Relay, way.Node)));
        var relays = ways.Where((_, index) => answers[index]).DistinctBy(static way => way.Node).ToDictionary();
        if (relays.Count == 0)
        {
            return null;
        }

        // Requests avoid these links from now on, so nothing else may find that they work again.
        missing.ForEach(Leaders.Ping);
        var stillMissing = missing.FindAll(node => !relays.ContainsKey(node));
        var cutOff = new SlotSet(slots.Where(slot => Reach.CanVoteWithout(cluster, slot, stillMissing)));
        return cutOff.Count > 0 ? new Detours(relays, cutOff) : null;
    }

    private Slot[] SlotsWithoutQuorum(ClusterSnapshot cluster, List<NodeId> missing)
    {
        if (!ReferenceEquals(cluster, _withoutQuorum.Cluster) || !missing.SequenceEqual(_withoutQuorum.Missing))
        {
            var slots = Array.FindAll(SlotSet.All().ToArray(), slot => !Reach.CanVoteWithout(cluster, slot, missing));
            _withoutQuorum = (cluster, missing, slots);
        }

        return _withoutQuorum.Slots;
    }
}
