using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Publishing;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Tests.Node.Worlds;

/// <summary>How a cluster of a test is set up.</summary>
internal sealed record ClusterShape(int Members = 3, int N = 3, int R = 2, int W = 2)
{
    /// <summary>The settings that the cluster is founded with; null for the defaults.</summary>
    public ClusterSettings? Settings { get; init; }

    /// <summary>The level that the cluster is founded at.</summary>
    public int Level { get; init; } = ClusterLevel.Newest;

    /// <summary>The regions that the members are in; null if there are none.</summary>
    public RegionPlan? Regions { get; private init; }

    /// <summary>True for the few owner sets of a new cluster; false for mixed ones, among which a test finds any owners.</summary>
    public bool IsLaidOut { get; init; }

    /// <summary>True if the main log's leader may change the topology, and so begin set logs.</summary>
    public bool ChangesLogs { get; init; }

    /// <summary>True for a cluster with a log in the place of ballots.</summary>
    public bool HasLog { get; init; } = true;

    public Action<ToystoreOptions>? Set { get; init; }

    /// <summary>Where the first node publishes what it measures.</summary>
    public Meter? Meter { get; init; }

    /// <summary>Changes the seams of each node.</summary>
    public Func<NodeSeams, NodeSeams> Seams { get; init; } = static seams => seams;

    /// <summary>Returns the shape of a cluster with regions.</summary>
    public static ClusterShape Of(RegionPlan regions) => new(regions.Founders) { Regions = regions };
}

/// <summary>One node of a test, and what it outlives a crash with.</summary>
internal sealed class TestNode(NodeId id, NodeClock clock, MemoryStore kept)
{
    public NodeId Id => id;

    public NodeClock Clock => clock;

    public FaultyStore Store { get; set; } = new(kept);

    public LoopNetwork Network { get; set; } = null!;

    public NodeEngine Engine { get; set; } = null!;

    public FakeLogger Log { get; } = new();

    public Listeners Listeners { get; } = new();

    public RecentEvents Events { get; } = new(clock);

    public bool IsUp { get; set; }

    public int Lives { get; set; }

    /// <summary>What its store says that it has lost.</summary>
    public StoreLoss? Loss { get; set; }

    /// <summary>What others left on its machine that are no members any more.</summary>
    public IReadOnlyList<FormerStore> FormerStores { get; set; } = [];

    /// <summary>The task that a start at an old level waits for, in the place of the raise.</summary>
    public Task Raised { get; set; } = Task.CompletedTask;

    /// <summary>Which start of its machine this is.</summary>
    public Guid Boot { get; set; }
}

/// <summary>Whole nodes in one thread, over disks and wires that fail as they are told.</summary>
internal sealed class TestCluster
{
    private static readonly ConcurrentDictionary<string, Topology> Topologies = new();
    private readonly ToystoreOptions _options;
    private Topology _topology;
    private readonly int _seed;
    private readonly ClusterShape _shape;

    /// <summary>Which cluster this is.</summary>
    public ClusterId ClusterId => _topology.ClusterId;

    private TestCluster(ClusterShape shape, EventLoop loop, int seed)
    {
        _seed = seed;
        _shape = shape;
        Time = new NodeClock(loop);
        Fabric = new LoopFabric(Time);
        _options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            N = shape.N,
            R = shape.R,
            W = shape.W,
            Store = StoreKind.Memory,
        };
        _options.Policies.Add(new PolicyOptions { Prefix = "lww:", Policy = "lww" });
        _options.Policies.Add(new PolicyOptions { Prefix = "new:", Policy = "replace" });
        for (var i = 1; i <= shape.Members; i++)
        {
            _options.Members.Add(
                new MemberOptions
                {
                    Id = string.Create(CultureInfo.InvariantCulture, $"n{i:x}"),
                    Peer = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{7000 + i}"),
                }
            );
        }

        shape.Set?.Invoke(_options);
        var policies = string.Join(',', _options.Policies.Select(static each => $"{each.Prefix}={each.Policy}"));
        var caches = string.Join(',', shape.Settings?.Caches.All.Select(static mark => $"{mark}={mark.BytesMax}") ?? []);
        var name = $"{shape.Members} {shape.N} {shape.R} {shape.W} {shape.Settings} {caches} {policies} {shape.Regions} {shape.IsLaidOut}";
        name += $" {shape.Level} {string.Join(',', _options.LocalPrefixes)}";
        _topology = Topologies.GetOrAdd(name, _ =>
        {
            var setup = OptionsReader.Read(_options, out var problems);
            Assert.Empty(problems);
            var founded = (shape.Regions?.Spread(setup!) ?? setup!).Topology.FoundedAt(shape.Level);
            if (shape.IsLaidOut)
            {
                founded = founded.LaidOut();
            }

            return founded.With(shape.Settings ?? new ClusterSettings(CommandOrder.All, WithoutMajority.Merge));
        });
        if (shape.HasLog)
        {
            _topology = _topology.With(VoterChoice.First(_topology));
        }

        for (var i = 0; i < shape.Members; i++)
        {
            Nodes.Add(new TestNode(_topology.Members[i].Id, new NodeClock(loop), new MemoryStore()));
        }

        if (shape.Regions is { } regions)
        {
            foreach (var (from, to) in Pairs().Where(pair => regions.RegionOf(pair.From) != regions.RegionOf(pair.To)))
            {
                Link(from, to).Distance = regions.Delay;
            }
        }
    }

    /// <summary>A clock that is right.</summary>
    public TimeProvider Time { get; }

    public LoopFabric Fabric { get; }

    public List<TestNode> Nodes { get; } = [];

    /// <summary>The cluster as applications see it at a node.</summary>
    public IToystore this[int node] => Nodes[node].Engine.Store;

    /// <summary>Runs a scenario with a cluster whose nodes are all up.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario, int seed = 1) =>
        Pump.Run(async loop =>
        {
            var cluster = new TestCluster(shape, loop, seed);
            for (var i = 0; i < shape.Members; i++)
            {
                await cluster.StartAsync(i);
            }

            await scenario(cluster);
            Assert.Empty(cluster.Fabric.Failures);
        });

    /// <summary>Runs a scenario with three nodes, N = 3, R = W = 2.</summary>
    public static void Run(Func<TestCluster, Task> scenario) => Run(new ClusterShape(), scenario);

    public Link Link(int from, int to) => Fabric[Nodes[from].Id, Nodes[to].Id];

    /// <summary>Returns the indexes of a region's nodes.</summary>
    public int[] NodesIn(string region) => _shape.Regions!.NodesIn(region);

    /// <summary>Returns the links that lead from one region to another.</summary>
    public List<Link> LinksBetween(string from, string to) =>
        [.. NodesIn(from).SelectMany(one => NodesIn(to).Select(other => Link(one, other)))];

    /// <summary>The owners of a key, as indexes of nodes, in order. With regions, these are the voters.</summary>
    public int[] OwnersOf(Key key) => OwnersIn(region: null, key);

    /// <summary>The owners of a key in a region, as indexes of nodes, in order.</summary>
    public int[] OwnersIn(string? region, Key key)
    {
        var ring = Nodes[0].Engine.Snapshot.Ring.OfRegion(region);
        return [.. ring.Owners(Slot.Of(key)).ToArray().Select(owner => Nodes.FindIndex(node => node.Id == owner))];
    }

    /// <summary>A key whose owners fit.</summary>
    public Key KeyWhere(Func<int[], bool> owners, string prefix = "key")
    {
        for (var i = 0; ; i++)
        {
            Key key = string.Create(CultureInfo.InvariantCulture, $"{prefix}{i}");
            if (owners(OwnersOf(key)))
            {
                return key;
            }
        }
    }

    public Task StartAsync(int node) => StartAsync(node, static _ => { });

    /// <summary>A start with a store whose faults are set first.</summary>
    public async Task StartAsync(int node, Action<FaultyStore> prepare)
    {
        var it = Nodes[node];
        it.Store = new FaultyStore(it.Store.Kept);
        prepare(it.Store);
        await BootAsync(it, node);
    }

    /// <summary>A start with another disk, empty if null.</summary>
    public async Task StartWithAsync(int node, MemoryStore? disk)
    {
        var it = Nodes[node];
        it.Store = new FaultyStore(disk ?? new MemoryStore());
        await BootAsync(it, node);
    }

    /// <summary>Gives a cluster with ballots the topology that its raise would, and starts some of its nodes. All must be down.</summary>
    public Task StartWithLogAsync(params int[] nodes)
    {
        _topology = _topology.With(VoterChoice.AfterBallots(_topology, [.. nodes.Select(node => Nodes[node].Id)]));
        foreach (var slot in SlotSet.All().Slots())
        {
            Nodes.ForEach(node => node.Store.Trees.Suspect(slot)); // a real process scans all slots when it starts
        }

        return Task.WhenAll(nodes.Select(node => StartAsync(node)));
    }

    /// <summary>Has all running nodes follow the next topology.</summary>
    public void Change(Func<Topology, Topology> next)
    {
        _topology = VoterChoice.WithoutRemoved(next(_topology));
        Nodes.FindAll(static node => !node.Store.IsOff).ForEach(node => node.Engine.Follow(_topology));
    }

    /// <summary>A clean stop.</summary>
    public async Task StopAsync(int node)
    {
        Nodes[node].IsUp = false;
        await Nodes[node].Engine.DisposeAsync();
    }

    /// <summary>The process is gone from one moment to the next; so are writes that had not ended.</summary>
    public void Crash(int node)
    {
        Nodes[node].IsUp = false;
        Nodes[node].Network.Kill();
        Nodes[node].Store.IsOff = true;
    }

    /// <summary>What becomes of all requests from one to the other, and back.</summary>
    public void Cut(int one, int other, Passage passage = Passage.Refuse)
    {
        Link(one, other).Rule = _ => passage;
        Link(other, one).Rule = _ => passage;
    }

    /// <summary>Parts some nodes from all others, and has each side hold the other dead, as membership does after some seconds.</summary>
    public void Part(params int[] side)
    {
        foreach (var (one, other) in side.SelectMany(one => Enumerable.Range(0, Nodes.Count).Except(side).Select(other => (one, other))))
        {
            Cut(one, other);
            Link(one, other).Believed = Link(other, one).Believed = PeerState.Refusing;
        }
    }

    /// <summary>Cuts a node off from all others.</summary>
    public void Isolate(int node, Passage passage = Passage.Refuse)
    {
        for (var other = 0; other < Nodes.Count; other++)
        {
            if (other != node)
            {
                Cut(node, other, passage);
            }
        }
    }

    /// <summary>All wires work again.</summary>
    public void Heal()
    {
        foreach (var link in Fabric.Links)
        {
            link.Rule = static _ => Passage.Deliver;
            link.Delay = null;
            link.Believed = null;
            link.IsSilent = false;
            link.Release();
        }
    }

    /// <summary>Lets time pass.</summary>
    public Task PassAsync(double milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Time);

    public async Task<ContextToken> PutAsync(int node, Key key, string text, ContextToken? context = null, int? w = null)
    {
        var outcome = await this[node].PutAsync(key, Value(text), new WriteOptions { Context = context, W = w });
        Assert.True(outcome is WriteOutcome.Done, $"{outcome}");
        return ((WriteOutcome.Done)outcome).Context;
    }

    public async Task<string> ReadAsync(int node, Key key, int? r = null) =>
        Text(await this[node].GetAsync(key, new ReadOptions { R = r }));

    /// <summary>
    /// What a read found: the values in order of their text, separated by commas; "-" if there is none, otherwise the outcome's name.
    /// </summary>
    public static string Text(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found => string.Join(
                ",",
                found.Values.Select(value => Encoding.UTF8.GetString(value.Bytes.Span)).Order(StringComparer.Ordinal)
            ),
            ReadOutcome.NotFound => "-",
            _ => outcome.GetType().Name,
        };

    public static ContextToken ContextOf(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found => found.Context,
            ReadOutcome.NotFound { Context: { } context } => context,
            _ => throw new InvalidOperationException($"no context in {outcome}"),
        };

    public static Value Value(string text) => new(Encoding.UTF8.GetBytes(text));

    private IEnumerable<(int From, int To)> Pairs() =>
        Enumerable.Range(0, Nodes.Count).SelectMany(from => Enumerable.Range(0, Nodes.Count).Select(to => (from, to)));

    private async Task BootAsync(TestNode it, int node)
    {
        it.Lives++;
        it.Network = new LoopNetwork(Fabric, it.Id);
        it.Engine = new NodeEngine(
            new NodeSetup(it.Id, _topology),
            _options,
            _shape.Seams(
                new NodeSeams(it.Store, it.Network, it.Clock, new Random((_seed * 1000) + (node * 100) + it.Lives), it.Log)
                {
                    Events = it.Events,
                    Listeners = it.Listeners,
                    Boot = it.Boot,
                    Loss = it.Loss,
                    FormerStores = it.FormerStores,
                    Meter = node == 0 ? _shape.Meter : null,
                }
            )
        );
        if (it.Engine.Snapshot.IsInheriting || _shape.ChangesLogs)
        {
            it.Engine.DriveVoters(ChangeAsync);
        }

        await it.Engine.StartAsync(() => it.Raised, CancellationToken.None);
        it.IsUp = true;
    }

    private async Task<TopologyOutcome> ChangeAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken)
    {
        await PassAsync(10);
        if (change(Edition.First(_topology, Nodes[0].Id, Time.GetUtcNow(), what)) is TopologyVerdict.Next(var next))
        {
            Change(_ => next.Next());
        }

        return new TopologyOutcome(null, null);
    }
}
