using Toystore.Core;
using Toystore.Node.Changes;

namespace Toystore.Node;

// The news that a host needs if it has chosen the id of a joining node.
public sealed partial class ToystoreNode
{
    /// <inheritdoc cref="TopologyAgreement.IdTaken"/>
    internal Task<NodeId> IdTaken => Node.Agreement.IdTaken;
}
