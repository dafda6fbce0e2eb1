using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Versions;
using Toystore.Node.Changes;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Membership;
using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>The parts that inform operators about the node and the cluster, wired together.</summary>
internal sealed class OperatorParts
{
    private readonly NodeBasis _basis;
    private readonly CopyParts _copies;
    private readonly HealingParts _healing;
    private readonly LogView _log;
    private readonly MembershipLoop? _membership;
    private readonly IReadOnlyDictionary<string, string> _settings;
    private readonly long _started;
    private readonly RecentVitals _vitals;
    private readonly RegionLags _lags;

    public OperatorParts(
        NodeBasis basis,
        CopyParts copies,
        RequestParts requests,
        HealingParts healing,
        OperationParts operations,
        EvictionParts eviction,
        MembershipLoop? membership,
        IPeers peers
    )
    {
        _basis = basis;
        _copies = copies;
        _healing = healing;
        _membership = membership;
        var seams = basis.Seams;
        var cluster = basis.Cluster;
        _log = new LogView(
            operations.Log.Main.Log,
            operations.Log.Main.Client.Finder,
            () => operations.Log.All.Select(static log => log.Client.Finder),
            () => operations.Log.Tenures,
            copies.Outside,
            cluster
        );
        Disk = new DiskWatch(seams.Store, seams.Time);
        _settings = basis.Options.SharedValues(cluster.Now.Topology);
        _started = seams.Time.GetTimestamp();
        _vitals = new RecentVitals(() => CountVitals(operations), seams.Time);
        _lags = new RegionLags(cluster, requests.Coordination.Followers, copies.Hints, healing.Results, _log, seams.Time);
        Samples = seams.Events is null
            ? null
            : new LoadHistory(basis.Counters, basis.Foreground.Latencies, seams.Store, seams.Process, seams.Time)
            {
                Sampled = _vitals.Sample,
            };
        Memory = new NodeMemory(basis.Self, seams.Events, Samples, seams.Time);
        Keys = membership is null ? null : new ClusterKeys(basis.Self, () => cluster.Now.Topology, membership.Keys);
        View = new ClusterView(() => cluster.Now, peers, membership, Status, healing.Repairs, _log, eviction.Caches, seams.Time);
        Inspection = new ClusterInspection(() => cluster.Now, copies.Replica, Memory, peers, requests.Router.Ways, seams.Time);
        if (seams.Meter is { } meter)
        {
            StoreMetrics.Publish(meter, seams.Store, () => Disk.IsSlow);
            _log.Publish(meter);
            HintMetrics.Publish(meter, copies.Hints, basis.Counters, seams.Time);
            _lags.Publish(meter);
            MoveMetrics.Publish(meter, () => cluster.Now.Topology);
            HealingMetrics.Publish(meter, healing.Results, basis.Counters, healing.Repairs);
            PeerMetrics.Publish(meter, peers, () =>
                cluster.Now.Topology.Members.ToArray().Select(member => member.Id).Where(id => id != basis.Self)
            );
        }
    }

    /// <summary>Samples of the node's recent load; null if nobody will ask for them.</summary>
    public LoadHistory? Samples { get; }

    public NodeMemory Memory { get; }

    public DiskWatch Disk { get; }

    /// <summary>The secret keys that members share; null for a node without membership.</summary>
    public ClusterKeys? Keys { get; }

    public ClusterView View { get; }

    public IClusterInspection Inspection { get; }

    private string? WhyNoWrites =>
        _healing.Introductions.IsInDoubt ? ServingState.InDoubt
        : _basis.Clock.State == ClockState.Checking ? ClusterClock.Checking
        : _basis.Cluster.Now.IsInheriting ? PendingRaise.Inheriting
        : _copies.Marks.TakesNew ? null
        : "The node has just started, and refuses writes until it has heard from another member.";

    /// <summary>
    /// Returns the part of a status that needs no engine. Calls <paramref name="problem"/> only if the store reports no problem.
    /// </summary>
    public static NodeStatus BaseStatus(NodeSeams seams, ToystoreOptions options, long start, NodeCounters counters, Func<string?> problem)
    {
        var state = seams.Store.State;
        var process = seams.Process();
        return new NodeStatus(
            seams.Version,
            process.Id,
            seams.Time.GetElapsedTime(start).TotalSeconds,
            process.CpuSeconds,
            process.WorkingSetBytes,
            process.AllocatedBytes,
            counters.Reads,
            counters.Writes,
            counters.Failures,
            counters.ReadRepairs,
            counters.Hedges,
            counters.CorruptRecords,
            state.BytesUsed,
            state.BytesFree,
            options.Durability == WriteDurability.Fsync ? "fsync" : "os",
            state.Problem ?? problem()
        )
        {
            Level = ClusterLevel.Newest,
            PeerTls = options.PeerTlsInUse?.ToString().ToLowerInvariant(),
        };
    }

    /// <summary>Returns the status of this node.</summary>
    public NodeStatus Status()
    {
        var seams = _basis.Seams;
        var counters = _basis.Counters;
        var hints = _copies.Hints;
        var clients = seams.CountClients();
        var status = BaseStatus(seams, _basis.Options, _started, counters, () => _healing.Repairer.Problem ?? WhyNoWrites);
        return _log.AddTo(status) with
        {
            SlowWriteSeconds = Disk.SlowestWrite.TotalSeconds,
            HasSlowDisk = Disk.IsSlow,
            HasFullDisk = seams.Store.Writable == StoreWrite.Full,
            IsStarting = !_copies.Floors.IsLoaded,
            IsDraining = seams.IsDraining(),
            CannotWrite = seams.CannotWrite(),
            Sentinel = seams.SentinelAddress(),
            RedisClients = clients?.Redis,
            HttpClients = clients?.Http,
            Settings = _settings,
            Vitals = Samples is null ? null : _vitals.Latest with { Backup = seams.BackupAge(), Certificates = seams.Certificates() },
            Clock = ClockMonitor.StatusOf(_basis.Clock),
            Membership = _membership?.Status(),
            Hints = !hints.IsLoaded
                ? null
                :
                [
                    .. hints
                        .Tallies()
                        .Select(tally => new HintStatus(
                            tally.Target.ToString(),
                            tally.Count,
                            tally.Bytes,
                            tally.AgeAt(UnixTime.From(seams.Time.GetUtcNow())).TotalSeconds
                        )),
                ],
            Lag = _lags.Measure(),
            HintsDelivered = counters.DeliveredHints,
            HintsDropped = counters.DroppedHints,
            SlotsUnknown = _copies.Known.LackingCount,
        };
    }

    private VitalCounts CountVitals(OperationParts operations)
    {
        // The floors of an idle node may never rise, so the lowest one is reported only while there is data that waits to be swept.
        return new VitalCounts(operations.Reloads.Bytes, _copies.Untidy.AnyAt(_copies.Mint.Reading) ? LowestFloor() : null);
    }

    private HybridTime? LowestFloor()
    {
        HybridTime? lowest = null;
        foreach (var slot in _basis.Cluster.Now.Whole.Ring.SlotsOf(_basis.Self))
        {
            var floor = _copies.Floors[slot];
            if (lowest is null || floor < lowest)
            {
                lowest = floor;
            }
        }

        return lowest;
    }
}
