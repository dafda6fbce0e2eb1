using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// The parts that all requests work with: the topology, the other nodes, this node's copies and hints, timers and limits.
/// </summary>
internal sealed class CoordinationParts
{
    public CoordinationParts(NodeBasis basis, CopyParts copies, IPeers peers, Func<bool> isInDoubt, RequestMetrics? metrics)
    {
        var seams = basis.Seams;
        Cluster = basis.Cluster;
        Limits = basis.Limits;
        Wheel = basis.Wheel;
        Clock = basis.Clock;
        Counters = basis.Counters;
        Foreground = basis.Foreground;
        Random = basis.Random;
        Time = seams.Time;
        Store = seams.Store;
        Waits = seams.Activity?.Waits;
        Peers = peers;
        Replica = copies.Replica;
        HintStore = copies.Hints;
        Check = copies.Check;
        Hints = new MissedCopies(Cluster, peers, Replica, HintStore, Limits, seams.PromptHintsMax, Time);
        Hedges = new Hedges(Time);
        Choice = new PeerChoice(peers, Cluster, new Laggards(HintStore, Time), Random);
        Followers = new Followers(Cluster, peers, Replica, HintStore, Hints, Limits, Time);
        Observer = new RequestObserver(basis.Self, Counters, Foreground, metrics, Time);
        Serving = new ServingState(isInDoubt, Clock);
        Reach = new Reach(Cluster, peers, Serving, Limits);
        Learner = new TopologyLearner(Cluster, Wheel);
        ExtraOwner = new ExtraOwner(Cluster, Reach, Time);
    }

    public CurrentCluster Cluster { get; }

    public NodeLimits Limits { get; }

    public TimerWheel Wheel { get; }

    public ClusterClock Clock { get; }

    public NodeCounters Counters { get; }

    public Foreground Foreground { get; }

    public NodeRandom Random { get; }

    public TimeProvider Time { get; }

    public IStore Store { get; }

    public RecentWaits? Waits { get; }

    public IPeers Peers { get; }

    public Replica Replica { get; }

    public HintStore HintStore { get; }

    public DiskCheck Check { get; }

    public MissedCopies Hints { get; }

    public Hedges Hedges { get; }

    public PeerChoice Choice { get; }

    public Followers Followers { get; }

    public RequestObserver Observer { get; }

    public ServingState Serving { get; }

    public Reach Reach { get; }

    public TopologyLearner Learner { get; }

    public ExtraOwner ExtraOwner { get; }

    public Handover Handover { get; } = new();

    // The parts below are created on first use, so that their order here does not matter.
    public QuorumReader Reader =>
        field ??= new QuorumReader(
            Cluster,
            Counters,
            Replica,
            Check,
            Hedges,
            Reach,
            ExtendedReadServices,
            QuorumWriteCallServices,
            Limits,
            Time,
            new ReadCallPool(QuorumReadCallServices),
            new RecordHealing(Counters, Peers, Replica, QuorumReadCallServices, QuorumWriteCallServices, Limits, Time)
        );

    public OwnCopies OwnCopies => field ??= new OwnCopies(Cluster, Replica, HintStore);

    public StoreRefusals StoreRefusals => field ??= new StoreRefusals(Store, Serving);

    public WriteSpreader Spreader =>
        field ??= new WriteSpreader(
            Waits,
            Replica,
            HintStore,
            Hints,
            Followers,
            Reach,
            Learner,
            StoreRefusals,
            QuorumWriteCallServices,
            Limits,
            Wheel,
            Time
        );

    public CounterWrites CounterWrites =>
        field ??= new CounterWrites(Replica, Learner, Reader, OwnCopies, StoreRefusals, Spreader, Wheel, Time);

    public ReadCoordinator ReadCoordinator => field ??= new ReadCoordinator(Counters, Peers, Learner, Reader, OwnCopies, Wheel, Time);

    public WriteCoordinator WriteCoordinator =>
        field ??= new WriteCoordinator(Replica, Reach, Learner, Reader, Spreader, CounterWrites, Limits);

    public ReadRouter ReadRouter => field ??= new ReadRouter(Counters, Peers, Choice, Reach, Learner, ReadCoordinator, Time);

    public WriteRouter WriteRouter =>
        field ??= new WriteRouter(Counters, Peers, Choice, Reach, Learner, StoreRefusals, WriteCoordinator, Time);

    public SetWriter SetWriter =>
        field ??= new SetWriter(Cluster, Peers, Replica, Followers, Reach, StoreRefusals, Spreader, Limits, Wheel, Time);

    public ExtendedReadServices ExtendedReadServices => field ??= new(Cluster, Peers, Replica, Reach, Wheel, Time);

    public QuorumReadCallServices QuorumReadCallServices =>
        field ??= new(Cluster, Counters, Waits, Peers, Replica, HintStore, Check, Hedges, Choice, Reach, ExtraOwner, Wheel, Time);

    public QuorumWriteCallServices QuorumWriteCallServices =>
        field ??= new(Cluster, Counters, Peers, Replica, HintStore, Hints, Reach, Wheel, Time);
}
