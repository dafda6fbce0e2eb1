using Toystore.Node.Access;
using Toystore.Node.Changes;

namespace Toystore.Node;

/// <summary>The parts that keep and change a node's users, wired together.</summary>
internal sealed class AccessParts
{
    public AccessParts(TopologyAgreement agreement, NodeAccess access, ToystoreOptions options, NodeSeams seams)
    {
        agreement.Learned += access.Follow;
        var changes = new UserChanges(agreement, seams.Time);
        Calls = new AccessCalls(agreement, seams.Network.Peers, access, options.PeerTlsInUse == PeerTlsMode.Require, seams.Time);
        Cluster = new ClusterAccess(agreement, changes, Calls, access, seams.Time);
        var ageMax = options.AccessAge > TimeSpan.Zero ? options.AccessAge : null;
        Watch = new AccessWatch(agreement, changes, Calls, access, ageMax, seams.Time, seams.Log);
    }

    public AccessCalls Calls { get; }

    public ClusterAccess Cluster { get; }

    public AccessWatch Watch { get; }
}
