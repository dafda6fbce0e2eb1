using Toystore.Node;
using Toystore.Node.Insight;

namespace Toystore.Server.Access;

/// <summary>Wraps the store, so that the slow log can name the caller.</summary>
internal sealed class CallerStore(IToystore store, ToystoreNode node, Caller caller)
    : ObservedStore(store, node.Activity, IHasClock.Of(node))
{
    /// <inheritdoc/>
    protected override RequestClient Client => new(caller.Origin.Door, caller.Origin.Address, Name: "", caller.Name);
}
