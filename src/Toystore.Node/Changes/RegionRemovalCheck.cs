using Toystore.Core;
using Toystore.Core.Agreement;

namespace Toystore.Node.Changes;

/// <summary>
/// Finds out whether this node's region was removed while it was away (regions.md, rule 12). Sends nothing without regions.
/// </summary>
internal sealed class RegionRemovalCheck(
    NodeId self,
    KnownTopology known,
    HostedAcceptor acceptor,
    RegisterCalls calls,
    DecreeFetcher fetcher,
    NodeRandom random,
    CancellationToken stopping
)
{
    /// <summary>Asks some members of each other region for their decrees, before this node serves.</summary>
    /// <remarks>
    /// A removed region that restarts has quorums of its own, and would acknowledge writes that no member ever sees. So a node asks the
    /// other regions first. If they are cut off, that delays its start by half a second.
    /// </remarks>
    public async Task LookForRemovalAsync()
    {
        var topology = known.Newest!.Edition.Topology;
        if (topology.Regions.IsEmpty)
        {
            return;
        }

        var distant = topology.MemberIds().GroupBy(topology.RegionOf).Where(region => region.Key != topology.RegionOf(self));
        var words = await calls.WordsAsync(distant.SelectMany(region => random.SomeOf([.. region])), tells: false, stopping);
        foreach (var (node, word) in words)
        {
            if (known.IsNews(word.Newest))
            {
                await fetcher.FetchAsync(node);
            }
            else
            {
                await LearnForcedRemovalAsync(node, word);
            }
        }
    }

    /// <summary>Adopts a member's decree of another lineage, if that decree removes this node.</summary>
    /// <remarks>
    /// Only an operator takes a member into another lineage, but a node may always learn that it has to stop. It asks only nodes that it
    /// regards as members, so two regions that have removed each other do not both stop.
    /// </remarks>
    public async Task LearnForcedRemovalAsync(NodeId member, RegisterWord word)
    {
        var topology = known.Newest!.Edition.Topology;
        var isOfOtherLineage = word.Newest != default && word.Newest.Lineage != topology.Epoch.Lineage;
        if (topology.Regions.IsEmpty || !topology.HasMember(self) || !isOfOtherLineage)
        {
            return;
        }

        if (
            await calls.AskAsync(member, RegisterRequest.Ask.Instance, stopping) is RegisterReply.Known(_, { } decree)
            && known.EditionOf(decree)?.Topology.FormerMember(self) is not null
        )
        {
            await acceptor.AdoptRemovalAsync(decree);
        }
    }
}
