using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;

namespace Toystore.Node.Changes;

/// <summary>Founds the cluster together with the other seeds, once enough of them run and none has a topology.</summary>
/// <remarks>The seeds are the members listed in the options. They agree on the first topology by majority.</remarks>
internal sealed class ClusterFounding(
    NodeSetup setup,
    HostedAcceptor acceptor,
    TopologyProposer proposer,
    AcceptorPicker picker,
    OwnProposal proposal,
    TopologyWait wait,
    IPeerNetwork network,
    TopologyTiming timing,
    TimeProvider time,
    CancellationToken stopping
)
{
    private int _tries; // since enough seeds run, or since this node last proposed

    /// <summary>
    /// Proposes the first decree if it is this node's turn, given the seeds' reports. Returns the pause before the next try.
    /// </summary>
    public TimeSpan Advance(SeedList list, Dictionary<NodeId, RegisterWord> words)
    {
        if (!acceptor.Founds)
        {
            wait.Say(
                $"This disk of {setup.Self} is not its first, and has no topology: {DescribeUnreachable(words)}. The node gets the topology as soon as another member answers.{(list.Nodes.Length == 1 ? " If it is the only member, restore its directory from a copy." : "")}"
            );
            return timing.BetweenTries;
        }

        if (setup.WhyNotToFound is { } problem)
        {
            wait.Say($"The cluster is not founded: {problem}");
            return timing.BetweenTries;
        }

        var seeds = list.Nodes.ToArray();
        var runningSeeds = seeds
            .Where(seed => seed == setup.Self || (words.TryGetValue(seed, out var word) && word.Disk != default))
            .ToArray();
        if (runningSeeds.Length < Instance.Majority(seeds.Length))
        {
            _tries = 0;
            wait.Say($"The cluster is not founded: a majority of its {seeds.Length} members must run. {DescribeUnreachable(words)}.");
            return timing.BetweenTries;
        }

        // One region may have most seeds. If it lost its disks while it was cut off, it would found a second cluster.
        var topology = setup.Topology;
        if (
            topology.Regions.All.Count > 1
            && runningSeeds.Where(seed => words.GetValueOrDefault(seed).Newest == default).DistinctBy(topology.RegionOf).Count() < 2
        )
        {
            _tries = 0;
            wait.Say($"The cluster is not founded: members of two regions must run. {DescribeUnreachable(words)}.");
            return timing.BetweenTries;
        }

        // One founder is enough, so each seed gives the seeds before it time to found the cluster. While a seed is missing, all of them
        // wait one period more.
        _tries++;
        var placeInLine = Array.IndexOf(runningSeeds, setup.Self) + (runningSeeds.Length == seeds.Length ? 0 : 1);
        if (!proposal.IsUnderway && _tries > placeInLine * timing.TriesForAll)
        {
            _tries = 0;
            proposal.Track(FoundAsync(list, words));
        }

        return placeInLine == 0 ? timing.BetweenTries / 4 : timing.BetweenTries;
    }

    private async Task FoundAsync(SeedList seeds, Dictionary<NodeId, RegisterWord> words)
    {
        try
        {
            await proposer.FoundAsync(seeds, promised => FirstDecree(seeds, words, promised), stopping);
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }

    private Decree FirstDecree(SeedList seeds, Dictionary<NodeId, RegisterWord> words, IReadOnlyList<AcceptorName> promised)
    {
        var topology = setup.Topology;
        var disks = AcceptorPicker.DisksIn(words);
        foreach (var (node, disk) in promised)
        {
            disks[node] = disk;
        }

        var edition = Edition.First(
            topology,
            setup.Self,
            time.GetUtcNow(),
            $"The cluster was founded by {string.Join(", ", seeds.Nodes.ToArray())}.",
            setup.LevelToFound
        );
        if (edition.Topology.Level.Number == ClusterLevel.Newest)
        {
            var policies = topology.Policies.OrElse(setup.PolicyToFound);
            edition = edition with
            {
                Topology = edition.Topology.With(setup.SettingsToFound).With(policies).With(VoterChoice.First(topology)),
            };
        }

        // Only the topology is laid out anew. The fingerprint in the edition stays that of the options, whose layout of owners is the mixed
        // one in every release.
        if (!setup.FoundsMixed)
        {
            edition = edition with { Topology = edition.Topology.LaidOut() };
        }

        return Decree.First(seeds, topology.Epoch.Lineage, picker.Choose([], topology, disks), edition.Encode());
    }

    private string DescribeUnreachable(Dictionary<NodeId, RegisterWord> words)
    {
        var away = setup.Topology.MemberIdsExcept(setup.Self).Where(seed => !words.ContainsKey(seed)).ToArray();
        return away.Length == 0
            ? "no other member has it"
            : $"{string.Join(", ", away)} cannot be reached{(network.Peers.Health(away[0]).Problem is { } why ? $" ({why.TrimEnd('.')})" : "")}";
    }
}
