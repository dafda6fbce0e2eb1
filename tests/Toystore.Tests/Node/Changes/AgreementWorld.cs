using System.Collections.Concurrent;
using System.Globalization;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Access;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>A member that takes part in agreements, its disk and its end of the wires.</summary>
internal sealed class AgreementNode(NodeId id, MemoryStore kept)
{
    public NodeId Id => id;

    public FaultyStore Store { get; set; } = new(kept);

    public LoopNetwork Network { get; set; } = null!;

    public TopologyAgreement Agreement { get; set; } = null!;

    public NodeAccess Access { get; set; } = null!;

    public AccessParts Parts { get; set; } = null!;

    public FakeLogger Log { get; } = new();

    public StoreLoss? Loss { get; set; }

    /// <summary>What it was told of newer topologies.</summary>
    public List<Topology> Heard { get; } = [];

    public bool HasTopology => Agreement.First.IsCompletedSuccessfully;
}

/// <summary>
/// The parts of nodes that agree on the topology, in one thread, over disks and wires that fail as they are told.
/// </summary>
internal sealed class AgreementWorld
{
    private static readonly ConcurrentDictionary<int, NodeSetup> Setups = new();
    private int _lives;

    private AgreementWorld(int members, EventLoop loop)
    {
        Time = new NodeClock(loop);
        Fabric = new LoopFabric(Time);
        Setup = Setups.GetOrAdd(members, static count => Read(Options(count)));
        for (var i = 0; i < members; i++)
        {
            Nodes.Add(new AgreementNode(Setup.Topology.Members[i].Id, new MemoryStore()));
        }
    }

    public TimeProvider Time { get; }

    public LoopFabric Fabric { get; }

    public NodeSetup Setup { get; }

    /// <summary>The option of that name for nodes that start from now on.</summary>
    public TimeSpan? AccessAge { get; set; }

    /// <summary>True if nodes that start from now on say that they require TLS.</summary>
    public bool RequiresTls { get; set; }

    public List<AgreementNode> Nodes { get; } = [];

    public AgreementNode this[int node] => Nodes[node];

    /// <summary>How a cluster of so many is set up.</summary>
    public static ToystoreOptions Options(int members)
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            Store = StoreKind.Memory,
        };
        for (var i = 1; i <= members; i++)
        {
            options.Members.Add(
                new MemberOptions
                {
                    Id = string.Create(CultureInfo.InvariantCulture, $"n{i:x}"),
                    Peer = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{7000 + i}"),
                }
            );
        }

        return options;
    }

    public static NodeSetup Read(ToystoreOptions options)
    {
        var setup = OptionsReader.Read(options, out var problems);
        Assert.Empty(problems);
        return setup!;
    }

    /// <summary>Runs a scenario; nobody has started yet.</summary>
    public static void Run(int members, Func<AgreementWorld, Task> scenario) =>
        Pump.Run(async loop =>
        {
            var world = new AgreementWorld(members, loop);
            await scenario(world);
            Assert.Empty(world.Fabric.Failures);
        });

    /// <summary>Runs a scenario with a cluster that all have founded.</summary>
    public static void RunFounded(int members, Func<AgreementWorld, Task> scenario) => Run(members, async world =>
        {
            await world.StartAllAsync();
            await world.PassAsync(2000);
            Assert.All(world.Nodes, node => Assert.True(node.HasTopology));
            await scenario(world);
        });

    public async Task StartAllAsync()
    {
        for (var i = 0; i < Nodes.Count; i++)
        {
            await StartAsync(i);
        }
    }

    /// <summary>A start on the disk that it had.</summary>
    public async Task StartAsync(int node, NodeSetup? setup = null)
    {
        var it = Nodes[node];
        it.Store = new FaultyStore(it.Store.Kept);
        await BootAsync(it, setup ?? Setup);
    }

    /// <summary>A start on an empty disk.</summary>
    public async Task StartEmptiedAsync(int node)
    {
        var it = Nodes[node];
        it.Store = new FaultyStore(new MemoryStore());
        await BootAsync(it, Setup);
    }

    /// <summary>
    /// A node beyond the founders, on an empty disk unless it is given one. It was told of one member, wants to join, and has this address.
    /// <paramref name="around"/> wraps its network.
    /// </summary>
    public async Task<AgreementNode> StartNewcomerAsync(
        ulong id,
        int port,
        int told = 0,
        MemoryStore? disk = null,
        Func<IPeerNetwork, IPeerNetwork>? around = null
    )
    {
        var node = new AgreementNode(new NodeId(id), disk ?? new MemoryStore());
        Nodes.Add(node);
        await BootAsync(node, NewcomerSetup(id, port, told), around);
        return node;
    }

    /// <summary>How such a node is set up.</summary>
    public NodeSetup NewcomerSetup(ulong id, int port, int told = 0)
    {
        var options = new ToystoreOptions
        {
            ClusterId = Setup.Topology.ClusterId.ToString(),
            NodeId = new NodeId(id).ToString(),
            Store = StoreKind.Memory,
            Joins = true,
        };
        options.Members.Add(
            new MemberOptions { Id = Nodes[told].Id.ToString(), Peer = Setup.Topology.Members[told].PeerEndpoint.ToString() }
        );
        options.Members.Add(
            new MemberOptions { Id = options.NodeId, Peer = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}") }
        );
        return Read(options);
    }

    public void Crash(int node)
    {
        Nodes[node].Network.Kill();
        Nodes[node].Store.IsOff = true;
    }

    public void Cut(int one, int other)
    {
        Fabric[Nodes[one].Id, Nodes[other].Id].Rule = _ => Passage.Refuse;
        Fabric[Nodes[other].Id, Nodes[one].Id].Rule = _ => Passage.Refuse;
    }

    public void Heal()
    {
        foreach (var link in Fabric.Links)
        {
            link.Rule = static _ => Passage.Deliver;
        }
    }

    /// <summary>Lets time pass.</summary>
    public Task PassAsync(double milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Time);

    /// <summary>A change that changes nothing but the number, once.</summary>
    public Task<TopologyOutcome> ChangeAsync(int node, string what)
    {
        var from = Nodes[node].Agreement.Epoch;
        return Nodes[node]
            .Agreement.ChangeAsync(
                what,
                edition => edition.Topology.Epoch == from ? new TopologyVerdict.Next(edition.Topology) : TopologyVerdict.Settled.Instance,
                CancellationToken.None
            );
    }

    /// <summary>Opens the log of a cluster that has just been raised, as its first leader would.</summary>
    public async Task OpenLogAsync()
    {
        var present = Nodes[0].Agreement.Edition!.Topology.Settings.Electorate!;
        var outcome = await Nodes[0]
            .Agreement.ChangeAtAnyLevelAsync(
                "The log is open.",
                edition =>
                    edition.Topology.Settings.Electorate!.IsOpen
                        ? TopologyVerdict.Settled.Instance
                        : new TopologyVerdict.Next(edition.Topology.With(VoterChoice.Next(present, present.Voters.Members))),
                CancellationToken.None
            );
        Assert.Null(outcome.Problem);
    }

    /// <summary>What its disk has.</summary>
    public async Task<AcceptorState> OnDiskAsync(int node)
    {
        var acceptor = new HostedAcceptor(
            Nodes[node].Id,
            Setup.Seeds,
            new FaultyStore(Nodes[node].Store.Kept),
            new NodeRandom(new Random(1)),
            Time,
            new FakeLogger()
        );
        await acceptor.LoadAsync(null, CancellationToken.None);
        return acceptor.State!;
    }

    private async Task BootAsync(AgreementNode it, NodeSetup setup, Func<IPeerNetwork, IPeerNetwork>? around = null)
    {
        it.Network = new LoopNetwork(Fabric, it.Id);
        var network = around?.Invoke(it.Network) ?? it.Network;
        var agreement = it.Agreement = new TopologyAgreement(
            setup with
            {
                Self = it.Id,
            },
            it.Store,
            network,
            new TopologyTiming(),
            it.Loss,
            new NodeRandom(new Random(++_lives)),
            Time,
            it.Log
        );
        agreement.Changed += it.Heard.Add;
        it.Access = new NodeAccess(new AuditLog($"{it.Id}", new AuditOptions(), null, Time, new FakeLogger()), Time);
        var seams = new NodeSeams(it.Store, it.Network, Time, new Random(0), it.Log);
        var options = new ToystoreOptions { AccessAge = AccessAge, PeerCertificate = RequiresTls ? "node.pem" : null };
        it.Parts = new AccessParts(agreement, it.Access, options, seams);
        var gate = new NodeGate(network, agreement, () => throw new InvalidOperationException()) { Access = it.Parts.Calls };
        await gate.OpenAsync(CancellationToken.None);
        it.Parts.Watch.Start();
        agreement.Start();

        // As the engine of a node does when others have said what they remember of its disk.
        agreement.Acceptor.MayVote = true;
        _ = VoteAsync(agreement);
    }

    private static async Task VoteAsync(TopologyAgreement agreement)
    {
        await agreement.First;
        agreement.Acceptor.MayVote = true;
    }
}
