using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Voting;

/// <summary>
/// Tells broken links from dead nodes. While this node reaches too few owners of some slot, it pings the missing members through others
/// once a second. If enough of them answer, another node can lead in its place, and it publishes <see cref="Detours"/>. If they are dead or
/// behind a partition, nobody on this side could do better, and nothing changes.
/// </summary>
/// <remarks>
/// An owner whose disk is full cannot make up for a broken link. So while a member that may be alive is missing, the survey asks the others
/// about their disks. A node that misses no such member, and has all its quorums, sends nothing.
/// </remarks>
internal sealed class DetourSurvey(
    CurrentCluster current,
    IStore store,
    DiskCheck diskCheck,
    LeaderCalls leaders,
    TimeProvider time,
    MemberReports memberReports,
    KnownSlots known,
    VoteLog log,
    ILogger logger
) : BackgroundLoop
{
    private const int RelaysAskedMax = 4;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private (ClusterSnapshot? Cluster, List<NodeId> Missing, OwnDisk? Disk, Slot[] Slots) _lastResult = (null, [], null, []);

    // A full disk takes promises, and votes for removals, from its reserve.
    private bool StoresPromises =>
        store.Writable switch
        {
            StoreWrite.Done => true,
            StoreWrite.Full => !log.HasRefusedPromise,
            _ => false,
        };

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        var wasCutOff = false;
        while (true)
        {
            await Task.Delay(Pause, time, Stopping);
            var found = await SurveyAsync(current.Now).WaitAsync(Stopping);

            // One survey is not enough: a node that has just started is reached by some members before others.
            Publish(wasCutOff ? found : null);
            wasCutOff = found is not null;
        }
    }

    private void Publish(Detours? detours)
    {
        if (detours is not null && leaders.Detours is null)
        {
            logger.CutOffFromOwners(detours.Relays.Keys, detours.CutOff.Count);
        }

        leaders.Detours = detours;
    }

    // Returns null unless relays would give some slot its quorum back.
    private async Task<Detours?> SurveyAsync(ClusterSnapshot cluster)
    {
        var others = leaders.Others();
        var missing = others.FindAll(node => !leaders.CanReach(node));
        var disk = new OwnDisk(StoresPromises, known.Missing);
        var full = await FindFullAsync(missing);
        if (missing.Count == 0 || SlotsWithoutQuorum(cluster, [.. missing, .. full], disk) is not { Length: > 0 } slots)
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
        var routes = missing.SelectMany(node => candidates.Select(relay => (Node: node, Relay: relay))).ToList();
        var answers = await Task.WhenAll(routes.Select(route => leaders.PingThroughAsync(route.Relay, route.Node)));
        var relays = routes.Where((_, index) => answers[index]).DistinctBy(static route => route.Node).ToDictionary();
        if (relays.Count == 0)
        {
            return null;
        }

        // Requests avoid these links from now on, so only these pings may find that they work again.
        missing.ForEach(leaders.Ping);
        List<NodeId> stillMissing = [.. missing.Where(node => !relays.ContainsKey(node)), .. full];
        var cutOff = new SlotSet(slots.Where(slot => HasQuorum(cluster, slot, stillMissing, disk)));
        return cutOff.Count > 0 ? new Detours(relays, cutOff, full) : null;
    }

    // A node whose own disk is full leads only removals, for which full owners vote.
    private async ValueTask<NodeId[]> FindFullAsync(List<NodeId> missing)
    {
        if (store.Writable != StoreWrite.Done || missing.TrueForAll(diskCheck.IsDown.Invoke))
        {
            return [];
        }

        var reports = await memberReports.AskAsync(Pause / 4);
        return [.. reports.Where(static report => report.Status.HasFullDisk).Select(static report => report.Member)];
    }

    private Slot[] SlotsWithoutQuorum(ClusterSnapshot cluster, List<NodeId> missing, OwnDisk disk)
    {
        if (!ReferenceEquals(cluster, _lastResult.Cluster) || !missing.SequenceEqual(_lastResult.Missing) || disk != _lastResult.Disk)
        {
            var slots = Array.FindAll(SlotSet.All().ToArray(), slot => !HasQuorum(cluster, slot, missing, disk));
            _lastResult = (cluster, missing, disk, slots);
        }

        return _lastResult.Slots;
    }

    // A node that does not count itself needs both other owners of three, so a single cut link costs it the quorum.
    private static bool HasQuorum(ClusterSnapshot cluster, Slot slot, List<NodeId> missing, OwnDisk disk) =>
        Reach.CanVoteWithout(cluster, slot, disk.Counts(cluster, slot) ? missing : [.. missing, cluster.Self]);

    private sealed record OwnDisk(bool StoresPromises, MissingVotes Votes)
    {
        // A future owner only has to vote, which it does before it has copied the earlier votes (docs/protocols/atomic.md, rule 10).
        public bool Counts(ClusterSnapshot cluster, Slot slot) =>
            StoresPromises && !(cluster.Ring.Owners(slot).Contains(cluster.Self) ? Votes.All : Votes.Lost).Contains(slot);
    }
}
