using Toystore.Node.Requests;

namespace Toystore.Node;

/// <content>
/// The order in which members become the hub (the leader of jobs that span slots), for endpoints that send clients to it.
/// </content>
public sealed partial class ToystoreNode
{
    /// <summary>The ids of the members, the hub first if it is up; none while the node starts.</summary>
    internal List<string> HubOrder =>
        _node?.Engine?.Snapshot is { } cluster
            ?
            [
                .. from member in cluster.Topology.Members.ToArray()
                orderby Leadership.RankAsHub(cluster, member.Id)
                select member.Id.ToString(),
            ]
            : [];
}
