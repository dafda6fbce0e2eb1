using Toystore.Core.Healing;
using Toystore.Node.Changes;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>The parts that take a node from one topology to the next, wired together.</summary>
internal sealed class ChangeParts
{
    private readonly NodeBasis _basis;
    private readonly CopyParts _copies;
    private readonly HealingParts _healing;
    private readonly OperationParts _operations;
    private readonly IPeers _peers;
    private readonly AbsenceTimes _absences;

    public ChangeParts(
        NodeBasis basis,
        CopyParts copies,
        HealingParts healing,
        OperationParts operations,
        MembershipLoop? membership,
        IPeers peers
    )
    {
        _basis = basis;
        _copies = copies;
        _healing = healing;
        _operations = operations;
        _peers = peers;
        var seams = basis.Seams;
        Succession = new Succession(
            basis.Cluster,
            copies.Known,
            copies.Hints,
            copies.Marks,
            seams.Store,
            healing.Service,
            healing.Results,
            healing.Exchanges,
            healing.Former,
            seams.Time
        );
        Returned = new ReturnedStores(seams.FormerStores, basis.Cluster, peers, copies.Replica, healing.Pace, seams.Time, seams.Log);
        _absences = new AbsenceTimes(basis.Self, node => membership?.VerdictOf(node), seams.Store, seams.Time);
        healing.Service.Standing = ReportAndCloseIfEmptied;
    }

    public Succession Succession { get; }

    public ReturnedStores Returned { get; }

    /// <summary>Creates the driver that advances moving slots when it is this node's turn.</summary>
    /// <param name="change">The function that changes the topology.</param>
    /// <param name="removeAfter">The time after which members that stay dead are removed; null or 0 for never.</param>
    public MoveDriver Driver(ChangeTopology change, TimeSpan? removeAfter)
    {
        var cluster = _basis.Cluster;
        var seams = _basis.Seams;
        var calls = new StandingCalls(() => cluster.Now, _peers, ReportAndCloseIfEmptied, seams.Moves.Answer, seams.Time);
        return new MoveDriver(
            _basis.Self,
            () => cluster.Now.Topology,
            node => _peers.Health(node).State != PeerState.Refusing,
            calls.AskAsync,
            change,
            _absences,
            removeAfter,
            seams.Moves,
            seams.Time,
            seams.Log
        );
    }

    // Builds this node's progress report on moving slots (its "standing"). A leaving node that has handed everything over also stops
    // accepting operations here. The report uses the settled topology, as anti-entropy does, so what this node knows under a later topology
    // counts only once that topology has settled.
    private RoundsAnswer.Standing ReportAndCloseIfEmptied()
    {
        var settled = Succession.Settled;
        var (gained, stayed) = _copies.Known.Standing;
        var state = _basis.Seams.Store.State;
        var owned = settled.Whole.Ring.SlotsOf(settled.Self).Length;
        var isEmptied = !settled.StandsIn && _copies.Hints.IsLoaded && !_copies.Hints.Any && _healing.Former.Slots().Count == 0;
        return new RoundsAnswer.Standing(
            new MoveStanding(
                settled.Epoch,
                gained,
                stayed,
                _operations.Commands.Leaving.CloseIf(isEmptied),
                HasRoom: state.Writable == StoreWrite.Done
            )
            {
                BytesPerSlot = state.BytesUsed / Math.Max(1, owned),
            },
            _absences.All
        );
    }
}
