using Toystore.Core;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>Collects the brief reports of all members on their registers, including that of this node.</summary>
internal sealed class RegisterSurvey(NodeSetup setup, KnownTopology known, HostedAcceptor acceptor, RegisterCalls calls)
{
    /// <summary>This node's report. A node that joins has no say in the options that all members were started with.</summary>
    public RegisterWord Own => new(known.Epoch, acceptor.Name.Disk, setup.Joins ? 0 : setup.Topology.Fingerprint);

    /// <summary>
    /// Asks all members for their newest decrees and their disks, and adds those of this node; members that do not answer soon are missing.
    /// Before there is a topology, asks the members in the options.
    /// </summary>
    public async Task<Dictionary<NodeId, RegisterWord>> HearAsync(CancellationToken cancellationToken)
    {
        var words = await calls.WordsAsync(known.TopologyOrOptions.MemberIds(), tells: false, cancellationToken);
        words[setup.Self] = Own;
        return words;
    }
}
