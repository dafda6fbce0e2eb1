using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Clocks;
using Toystore.Core.Healing;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Network;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Traces;
using Toystore.Simulation.Workloads;
using Toystore.Storage;

namespace Toystore.Simulation.Worlds;

/// <summary>A whole cluster in one thread: machines, wires, clocks, chance, all from one seed.</summary>
internal sealed class World : IClusterUnderTest
{
    private readonly ulong _seed;
    private readonly Chronicle _reader;
    private int _troubles;
    private long _lastTrouble;

    public World(ulong seed, Shape shape, Action<string>? listener = null, KeyRing? keys = null)
    {
        _seed = seed;
        Shape = shape;
        Loop = new EventLoop(For("order"), shape.Shuffles);
        Trace = new Trace(Loop) { Listener = listener };
        Setup = Spread(Topologies.Of(shape)) with { Keys = keys ?? KeyRing.Empty };
        Options = Topologies.OptionsOf(shape);
        Options.HintBytesMax = shape.HintBytesMax; // less than anybody may configure
        if (shape.Regions is { CutOff: not null })
        {
            Options.RemoveAfter = Options.HintAgeMax = LongCut.Day;
        }

        if (shape.Upgrade is { Holdup: Holdup.LeftOutByOption })
        {
            Options.UpgradeWithout.Add(Setup.Topology.Members[shape.Victim].Id.ToString());
        }

        PeerOptions = new PeerOptions
        {
            Cluster = Setup.Topology.ClusterId,
            Self = Setup.Self,
            CallsMax = shape.CallsMax,
            ServedMax = shape.CallsMax,
            QueuedBytesMax = shape.QueuedBytesMax,
            OutOfReachAfter = 1.25 * shape.Work.WaitTimeout, // as by default, so that short partitions reach the fallbacks too
        };
        Network = new SimulatedNetwork(Loop, Trace, For("network"));
        var clocks = For("clocks");
        _reader = new Chronicle(Setup);
        Chronicle = shape.IsElastic ? _reader : null;
        for (var i = 0; i < shape.Members + shape.Joiners; i++)
        {
            var clock = new NodeClock(Loop)
            {
                Rate = 1 + (shape.DriftMax * ((2 * clocks.NextDouble()) - 1)),
                Ahead = shape.SkewMax * ((2 * clocks.NextDouble()) - 1),
            };
            var setup =
                i < shape.Members
                    ? Setup with
                    {
                        Self = Setup.Topology.Members[i].Id,
                    }
                    : Spread(Topologies.JoinerOf(shape, i)) with
                    {
                        Keys = Setup.Keys,
                    };
            Network.Add(setup.Self, PeerDirectory.EndPointOf(setup.Member.PeerEndpoint));
            Nodes.Add(new SimulatedNode(this, i, setup, clock, new SimulatedDisk(setup.Self.ToString(), shape.Shards)));
        }

        foreach (var wire in Network.Wires.Where(wire => RegionOf(wire.From) != RegionOf(wire.To)))
        {
            wire.Distance = shape.Regions!.Delay;
        }

        Nodes.Skip(shape.Members).ToList().ForEach(joiner => joiner.Hold());
        Oracles = new OracleSet(this);
        Network.Sent = Oracles.Sent;
        foreach (var node in Nodes)
        {
            node.Disk.Watch(new DiskReporter(Oracles, node.Index));
        }
    }

    public Shape Shape { get; }

    public EventLoop Loop { get; }

    public Trace Trace { get; }

    public SimulatedNetwork Network { get; }

    public List<SimulatedNode> Nodes { get; } = [];

    /// <summary>Who watches whether promises are kept.</summary>
    public OracleSet Oracles { get; }

    /// <summary>What is wrong.</summary>
    public Violations Violations { get; } = new();

    /// <summary>How the first node is set up; the others differ in who they are.</summary>
    public NodeSetup Setup { get; }

    /// <summary>How all nodes are configured.</summary>
    public ToystoreOptions Options { get; }

    /// <summary>Bounds between nodes.</summary>
    public PeerOptions PeerOptions { get; }

    public Chronicle? Chronicle { get; }

    /// <summary>What a decree says, read once for all nodes.</summary>
    public Edition? Read(Decree decree, Func<Edition?> read) => _reader.Read(decree, read);

    /// <summary>Who owns what.</summary>
    public Ring Ring => Chronicle?.Ring ?? Setup.Ring;

    public bool IsElastic => Shape.IsElastic;

    /// <summary>Returns enough acceptors to block any decision, starting at a given node; none if the topology is fixed.</summary>
    public List<SimulatedNode> MostAcceptors(int from)
    {
        var acceptors = Chronicle?.Acceptors ?? [];
        return
        [
            .. Nodes
                .Where(node => acceptors.Contains(node.Id))
                .OrderBy(node => (node.Index - from + Nodes.Count) % Nodes.Count)
                .Take((acceptors.Count + 1) / 2),
        ];
    }

    /// <summary>Notes that a fault of a node or a link begins.</summary>
    public void BeginTrouble()
    {
        _troubles++;
        _lastTrouble = Loop.Now;
    }

    /// <summary>Notes that a fault has ended.</summary>
    public void EndTrouble()
    {
        _troubles--;
        _lastTrouble = Loop.Now;
    }

    /// <summary>The stream of chance for a purpose.</summary>
    public Chance For(string purpose) => Chance.For(_seed, purpose);

    int IClusterUnderTest.Nodes => Nodes.Count;

    public RegionPlan? Regions => Shape.Regions;

    public CollectionPlan? Collections => Shape.Collections;

    public CounterPlan? Counters => Shape.Counters;

    public BackupPlan? Backups => Shape.Backups;

    // A cluster whose reads ask one owner, and need not meet a write, needs no setting for that.
    public bool AllowsStaleReads => Shape.AllowsStaleReads || Ring.Topology.Quorums is { Reads: 1, Overlap: false };

    public bool HasSlowNodes => Shape.FaultKinds.Contains(FaultKind.Stall);

    public bool ExcusesNoDamage => Shape.ExcusesNoDamage;

    public WriteDurability Durability => Shape.Durability;

    public TimeSpan WriteBehindMax => Shape.Intervals.OfElements + TimeSpan.FromSeconds(1);

    public TimeSpan ClockSkewMax => Options.ClockSkewMax;

    // Batches do not count against RequestsMax. That of a client has eight keys at most, as many as a task has entries.
    public long TasksMax =>
        Shape.RequestsMax
        + ((Nodes.Count - 1) * 2L * Shape.CallsMax)
        + (Shape.Work.Mix.Any(static share => share.Kind == WorkKind.Together) ? Shape.Work.Clients : 0);

    public int QueuedBytesMax => Shape.QueuedBytesMax;

    public int SiblingsMax => Shape.SiblingsMax;

    public bool IsUp(int node) => Nodes[node].IsUp;

    public bool ServesRedis(int node) => Nodes[node].ServesRedis;

    public int LevelOfDisk(int node) => Nodes[node].Disk.Level;

    public int LevelOf(Decree decree) =>
        Read(decree, () => Edition.Of(decree, Setup.Topology, Setup.Document.Value))!.Topology.Level.Number;

    public bool RunsMembership(int node) => IsUp(node);

    public MembershipLoop? MembershipOf(int node) => Nodes[node].Engine?.Membership;

    // A node with tiny send queues breaks connections even without faults.
    public TimeSpan? TogetherSince =>
        IsElastic || _troubles > 0 || Shape.QueuedBytesMax < 1 << 20 || Nodes.Exists(node => !node.IsUp)
            ? null
            : TimeSpan.FromTicks(_lastTrouble);

    public NodeEngine? EngineOf(int node) => IsUp(node) ? Nodes[node].Engine : null;

    public TopologyAgreement? AgreementOf(int node) => IsUp(node) ? Nodes[node].Running?.Agreement : null;

    public SlotTrees? TreesOf(int node) => IsUp(node) ? Nodes[node].Trees : null;

    public IEnumerable<StoreRecord> RecordsOf(int node) => Nodes[node].Disk.AllVisibleRecords(StoreArea.Data);

    public bool HealsQuickly => Shape.Healing.BetweenExchanges < TimeSpan.FromSeconds(10);

    public bool HasLostDisk(int node) => Nodes[node].HasLostDisk;

    public bool IsWriting(Key key) => Nodes.Any(node => node.IsWriting(key));

    public bool HasMissedRollBack(int node) => Nodes[node].HasMissedRollBack;

    public bool HadUndetectableRollBack => !KeepsOtherOwnerUp && Nodes.Exists(static node => node.HadUndetectableRollBack);

    public bool KeepsOtherOwnerUp => Shape.FaultKinds is [FaultKind.CutLogs];

    public TimeSpan PausedSince(int node, TimeSpan since) => Nodes[node].LastLife?.PausedSince(since) ?? TimeSpan.Zero;

    public DateTimeOffset WallClock(int node) =>
        Nodes[node].Engine?.Clock is { } own && (Shape.HasWrongClock || own.State != ClockState.Trusted)
            ? own.GetUtcNow()
            : Nodes[node].Clock.GetUtcNow();

    public ReadOnlyMemory<byte> OnDisk(int node, StoreKey key, bool synced) =>
        synced ? Nodes[node].Disk.Synced(key) : Nodes[node].Disk.Visible(key);

    public IEnumerable<QueueReading> Queues(int node) =>
        Nodes[node] is { IsUp: true, Engine: { } engine } ? engine.Queues().Concat(PeerQueues(Nodes[node], engine)) : [];

    public Task<T> AskAsync<T>(int node, Func<IToystore, ValueTask<T>> ask, T whenGone) =>
        AskNodeAsync(node, engine => ask(engine.Store), whenGone);

    public Task<RedisConnection?> ConnectAsync(int node) => Nodes[node].ConnectAsync();

    public async Task<T> AskNodeAsync<T>(int node, Func<NodeEngine, ValueTask<T>> ask, T whenGone)
    {
        if (Nodes[node] is not { IsUp: true, Life: { } life, Engine: { } engine })
        {
            return whenGone;
        }

        Nodes[node].Calls.Begin();
        try
        {
            return await life.RunAsync(async () => await ask(engine), whenGone);
        }
        catch (Exception e)
        {
            Violations.Add(FailureKind.NodeThrew, nameof(World), $"{Nodes[node].Id} threw at a client's request: {e}");
            return whenGone;
        }
        finally
        {
            Nodes[node].Calls.End();
        }
    }

    /// <summary>Starts all nodes that nothing keeps down.</summary>
    public Task StartAllAsync() => Task.WhenAll(Nodes.Select(node => node.StartAsync()));

    /// <summary>True if two nodes are in the same region, or there are no regions.</summary>
    public bool AreNear(int one, int other) => Regions?.RegionOf(one) == Regions?.RegionOf(other);

    /// <summary>Returns the wires that lead from one region to another.</summary>
    public IEnumerable<Wire> WiresBetween(string from, string to) =>
        Network.Wires.Where(wire => RegionOf(wire.From) == from && RegionOf(wire.To) == to);

    private string? RegionOf(NodeId node) => Shape.Regions?.RegionOf((int)node.Value - 1);

    private NodeSetup Spread(NodeSetup setup) => Shape.Regions?.Spread(setup) ?? setup;

    private IEnumerable<QueueReading> PeerQueues(SimulatedNode node, NodeEngine engine) =>
        from other in Nodes
        where other != node
        let ofBackground = (engine.Membership?.CallsTo(other.Id) ?? 0) + engine.HealingCallsTo(other.Id)
        select new QueueReading(
            $"calls of {other.Id}",
            Math.Max(0, engine.Peers.Health(other.Id).InFlight - ofBackground),
            PeerOptions.CallsMax
        );
}
