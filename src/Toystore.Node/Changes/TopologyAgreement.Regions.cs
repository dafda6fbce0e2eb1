using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

// The register's upkeep in a cluster with regions (regions.md, rule 12). Without regions, nothing here sends a message.
internal sealed partial class TopologyAgreement
{
    // A removed region that restarts has quorums of its own, and would acknowledge writes that no member ever sees. So a node asks the
    // other regions before it serves. If they are cut off, that delays its start by half a second.
    private async Task LookForRemovalAsync()
    {
        var topology = _current!.Edition.Topology;
        if (topology.Regions.IsEmpty)
        {
            return;
        }

        var distant = MembersOf(topology).GroupBy(topology.RegionOf).Where(region => region.Key != topology.RegionOf(Self));
        foreach (var (node, word) in await _calls.WordsAsync(distant.SelectMany(region => SomeOf([.. region])), tells: false, Stopping))
        {
            if (IsNews(word.Newest))
            {
                await FetchAsync(node);
            }
            else
            {
                await LearnForcedRemovalAsync(node, word);
            }
        }
    }

    // Only an operator takes a member into another lineage, but a node may always learn that it has to stop. It asks only nodes that it
    // regards as members, so two regions that have removed each other do not both stop.
    private async Task LearnForcedRemovalAsync(NodeId member, RegisterWord word)
    {
        var topology = _current!.Edition.Topology;
        if (topology.Regions.IsEmpty || !IsIn(topology) || word.Newest == default || word.Newest.Lineage == topology.Epoch.Lineage)
        {
            return;
        }

        if (
            await _calls.AskAsync(member, RegisterRequest.Ask.Instance, Stopping) is RegisterReply.Known(_, { } decree)
            && EditionOf(decree)?.Topology.FormerMember(Self) is not null
        )
        {
            await Acceptor.AdoptRemovalAsync(decree);
        }
    }

    // A region that was away during the last change may lack its share of the acceptors, so that the loss of another would stop the
    // register. One of its members then proposes the same topology again, which chooses new acceptors.
    private async Task ClaimAcceptorsAsync()
    {
        var known = _current!;
        var topology = known.Edition.Topology;
        if (!topology.Regions.Voting.Contains(topology.Member(Self)?.Region) || !_underway.IsCompleted)
        {
            return;
        }

        // The first test assumes that all members answer, and so needs no message.
        var ifAllAnswer = MembersOf(topology).ToDictionary(static member => member, static _ => new DiskId(1));
        if (Gains(ifAllAnswer) && Gains(await DisksAsync(known, Stopping)))
        {
            _underway = ProposeAsync();
        }

        bool Gains(Dictionary<NodeId, DiskId> disks) =>
            InOwnRegion(ChooseAcceptors(known.Decree.Acceptors, topology, disks)) > InOwnRegion(known.Decree.Acceptors.ToArray());

        int InOwnRegion(IEnumerable<AcceptorName> acceptors) =>
            acceptors.Count(name => topology.RegionOf(name.Node) == topology.RegionOf(Self));

        async Task ProposeAsync() =>
            await new OperatorDecisions(this, _time).DecideAsync(
                $"The region {topology.RegionOf(Self)} gets its share of the acceptors.",
                Repeat,
                CancellationToken.None
            );

        TopologyVerdict Repeat(Edition newest) =>
            newest.Topology.Epoch == topology.Epoch ? new TopologyVerdict.Next(topology) : TopologyVerdict.Settled.Instance;
    }
}
