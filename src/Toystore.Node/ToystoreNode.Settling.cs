using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <content>The state by which Kubernetes decides that it may stop the next pod.</content>
public sealed partial class ToystoreNode
{
    private volatile PeerNetwork? _network;
    private volatile bool _hasSettled;

    /// <summary>
    /// Returns what this node waits for after its start (<see cref="Settling"/>); null once it has settled. Until then, each call asks the
    /// members, for a second at most.
    /// </summary>
    internal async ValueTask<string?> SettlingProblemAsync(CancellationToken cancellationToken)
    {
        if (_hasSettled)
        {
            return null;
        }

        if (Running is not { } engine)
        {
            return WhyNotServing;
        }

        var status = await engine.View.StatusAsync(cancellationToken).ThenOnPool();
        var problem = Settling.Problem(status, _network!.Callers().ConvertAll(static id => id.ToString()));
        if (problem is null)
        {
            _hasSettled = true;
        }

        return problem;
    }
}
