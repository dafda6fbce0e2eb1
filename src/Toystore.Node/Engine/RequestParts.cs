using Toystore.Node.Peers;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>The parts that serve clients' requests, wired together.</summary>
internal sealed class RequestParts
{
    public RequestParts(NodeBasis basis, CopyParts copies, IPeers peers, Func<bool> isInDoubt)
    {
        var seams = basis.Seams;

        var metrics = seams.Meter is null
            ? null
            : new RequestMetrics(seams.Meter, () => Router?.Underway ?? 0, basis.Options.RequestsMax, basis.Counters);
        Coordination = new CoordinationParts(basis, copies, peers, isInDoubt, metrics);

        Scanner = new KeyScanner(basis.Cluster, seams.Store, copies.Replica, seams.Time);
        Counter = new KeyCounter(Coordination.Cluster, Coordination.Store, Coordination.Peers, Coordination.Time, copies.Known);
        Lister = new KeyLister(
            Coordination.Peers,
            Coordination.Check,
            Coordination.Learner,
            Coordination.ReadCoordinator,
            Coordination.Wheel,
            Coordination.Time,
            Scanner,
            Counter
        );
        Router = new Router(
            Coordination.Cluster,
            Coordination.Replica,
            Coordination.Observer,
            Coordination.Serving,
            Coordination.Reach,
            Coordination.ReadRouter,
            Coordination.WriteRouter,
            Coordination.Limits,
            Coordination.Time,
            Lister
        );
    }

    public CoordinationParts Coordination { get; }

    /// <summary>This node's part of a listing.</summary>
    public KeyScanner Scanner { get; }

    public KeyCounter Counter { get; }

    public KeyLister Lister { get; }

    public Router Router { get; }

    /// <summary>Returns the lengths of the queues of clients' requests, and of what they leave behind.</summary>
    public IEnumerable<QueueReading> Queues() =>
        [
            .. Router.Queues(),
            new("keys being healed", Coordination.Reader.Healing, null),
            .. Coordination.Hints.Queues,
            .. Coordination.HintStore.Queues(),
        ];
}
