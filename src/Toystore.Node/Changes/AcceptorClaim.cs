using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>Gets this node's region its share of the acceptors (regions.md, rule 12). Sends nothing without regions.</summary>
/// <remarks>
/// A region that was away during the last change may lack its share of the acceptors, so that the loss of another would stop the register.
/// One of its members then proposes the same topology again, which chooses new acceptors.
/// </remarks>
internal sealed class AcceptorClaim(
    NodeId self,
    KnownTopology known,
    AcceptorPicker picker,
    OperatorDecisions decisions,
    OwnProposal proposal,
    CancellationToken stopping
)
{
    /// <summary>Begins that proposal, if the region would gain an acceptor by it.</summary>
    public async Task ClaimAsync()
    {
        var current = known.Newest!;
        var topology = current.Edition.Topology;
        if (!topology.Regions.Voting.Contains(topology.Member(self)?.Region) || proposal.IsUnderway)
        {
            return;
        }

        // The first check assumes that all members answer, and so needs no message. Only if it passes are the members asked.
        var ifAllAnswer = topology.MemberIds().ToDictionary(static member => member, static _ => new DiskId(1));
        if (Gains(ifAllAnswer) && Gains(await picker.DisksAsync(current, stopping)))
        {
            proposal.Track(ProposeAsync());
        }

        bool Gains(Dictionary<NodeId, DiskId> disks) =>
            InOwnRegion(picker.Choose(current.Decree.Acceptors, topology, disks)) > InOwnRegion(current.Decree.Acceptors.ToArray());

        int InOwnRegion(IEnumerable<AcceptorName> acceptors) =>
            acceptors.Count(name => topology.RegionOf(name.Node) == topology.RegionOf(self));

        async Task ProposeAsync() =>
            await decisions.DecideAsync(
                $"The region {topology.RegionOf(self)} gets its share of the acceptors.",
                Repeat,
                CancellationToken.None
            );

        TopologyVerdict Repeat(Edition newest) =>
            newest.Topology.Epoch == topology.Epoch ? new TopologyVerdict.Next(topology) : TopologyVerdict.Settled.Instance;
    }
}
