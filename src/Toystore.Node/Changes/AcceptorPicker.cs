using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Asks members for their disks, and chooses the acceptors of the next decree among those that answer.</summary>
/// <remarks>An acceptor is named by its node and the id of its disk, since a node with a new disk has forgotten its promises.</remarks>
internal sealed class AcceptorPicker(NodeId self, HostedAcceptor acceptor, RegisterCalls calls, NodeRandom random)
{
    /// <summary>Returns the disk id of each node that has reported one.</summary>
    public static Dictionary<NodeId, DiskId> DisksIn(Dictionary<NodeId, RegisterWord> words) =>
        words.Where(word => word.Value.Disk != default).ToDictionary(word => word.Key, word => word.Value.Disk);

    /// <summary>
    /// Asks the acceptors, and some other members of each region, for their disks. Call it right before the disks are named as acceptors: a
    /// disk may have been emptied since the last report.
    /// </summary>
    public async Task<Dictionary<NodeId, DiskId>> DisksAsync(KnownDecree known, CancellationToken cancellationToken)
    {
        var present = Array.ConvertAll(known.Decree.Acceptors.ToArray(), name => name.Node);
        var topology = known.Edition.Topology;
        NodeId[] others =
        [
            .. topology.MemberIds().Except(present).GroupBy(topology.RegionOf).SelectMany(region => random.SomeOf([.. region])),
        ];
        var words = await calls.WordsAsync(present.Concat(others), tells: false, cancellationToken);
        return DisksIn(words);
    }

    /// <summary>Chooses the acceptors for a topology, among this node and the members whose disks are given.</summary>
    public IReadOnlyList<AcceptorName> Choose(ReadOnlySpan<AcceptorName> present, Topology topology, Dictionary<NodeId, DiskId> disks)
    {
        var candidates = topology
            .Members.ToArray()
            .Select(member => new Candidate(member.Id, member.Zone, DiskOf(member.Id)) { Region = member.Region });
        return AcceptorChoice.Choose(present, candidates, topology.Regions.Voting);

        DiskId? DiskOf(NodeId node) =>
            node == self ? acceptor.Name.Disk
            : disks.TryGetValue(node, out var disk) ? disk
            : null;
    }
}
