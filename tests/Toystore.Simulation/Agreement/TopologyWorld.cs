using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;

namespace Toystore.Simulation.Agreement;

/// <summary>A member of a <see cref="TopologyWorld"/>.</summary>
internal sealed record AgreementMember(NodeId Id, AgreementNetwork Network, TopologyAgreement Agreement);

/// <summary>
/// Simulates only the topology agreement of an established cluster, in virtual time and on one thread. Made for large numbers; whole nodes
/// are in <see cref="Worlds.World"/>. The same seed runs the same way.
/// </summary>
internal sealed class TopologyWorld
{
    private static readonly ClusterId Cluster = new(new Guid(0x746f70, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));

    private readonly NodeClock _time;
    private readonly Chance _chance;
    private readonly NodeSetup _setup;

    private TopologyWorld(EventLoop loop, ulong seed, NodeSetup setup)
    {
        _time = new NodeClock(loop);
        _chance = Chance.For(seed, "keepers");
        _setup = setup;
        Wires = new AgreementWires(Chance.For(seed, "wires"), _time);
    }

    /// <summary>The network between the members.</summary>
    public AgreementWires Wires { get; }

    /// <summary>Everybody who was started, newcomers at the end.</summary>
    public List<AgreementMember> Members { get; } = [];

    /// <summary>Runs a scenario on a running cluster whose members all have the same topology.</summary>
    public static void Run(ulong seed, int members, Func<TopologyWorld, Task> scenario)
    {
        var topology = Founded(members);
        var loop = new EventLoop(Chance.For(seed, "order"), shuffles: false) { StepsMax = 2_000_000_000 };
        loop.Run(async () =>
        {
            var world = new TopologyWorld(loop, seed, new NodeSetup(new NodeId(1), topology) { Joins = true });
            await world.FoundAsync();
            await scenario(world);
        });
    }

    /// <summary>Lets time pass.</summary>
    public Task PassAsync(TimeSpan span) => Task.Delay(span, _time);

    /// <summary>Starts a node that wants to join, and was told of one member.</summary>
    public async Task<AgreementMember> StartNewcomerAsync(int told)
    {
        var self = Nobody(Members.Count + 1);
        var setup = new NodeSetup(self.Id, Topology.Found(Cluster, [_setup.Topology.Members[told], self], new Quorums(3, 2, 2), []))
        {
            Joins = true,
        };
        return await StartAsync(setup, new MemoryStore());
    }

    /// <summary>The first topology of such a cluster: three zones, N = 3.</summary>
    public static Topology Founded(int members) =>
        Topology.Found(Cluster, [.. Enumerable.Range(1, members).Select(Nobody)], new Quorums(3, 2, 2), []);

    /// <summary>Returns a placeholder member.</summary>
    public static Member Nobody(int number) =>
        new(new NodeId((ulong)number), new Endpoint($"10.{number >> 16}.{(number >> 8) & 255}.{number & 255}", 7000))
        {
            Zone = $"zone-{number % 3}",
        };

    private async Task FoundAsync()
    {
        var ids = Array.ConvertAll(_setup.Topology.Members.ToArray(), member => member.Id);
        var acceptors = ids.Take(Decree.AcceptorsMax).Select(id => new AcceptorName(id, DiskOf(id))).ToArray();
        var edition = Edition.First(_setup.Topology, ids[0], _time.GetUtcNow(), "The cluster was founded.", ClusterLevel.Newest);
        var decree = Decree.First(new SeedList(ids.Take(3)), _setup.Topology.Epoch.Lineage, acceptors, edition.Encode());
        foreach (var id in ids)
        {
            var store = new MemoryStore();
            await store.WriteAsync(
                new StoreBatch().Put(HostedAcceptor.Place, HostedAcceptor.RecordOf(AcceptorState.OfNewDisk(DiskOf(id)).Knowing(decree))),
                Durability.Fsync,
                CancellationToken.None
            );
            await StartAsync(_setup with { Self = id }, store);
        }
    }

    private static DiskId DiskOf(NodeId node) => new(node.Value + 1000);

    private async Task<AgreementMember> StartAsync(NodeSetup setup, MemoryStore store)
    {
        var network = new AgreementNetwork(Wires, setup.Self);
        var agreement = new TopologyAgreement(
            setup,
            store,
            network,
            new TopologyTiming(),
            null,
            new NodeRandom(_chance.Fork("agreement")),
            _time,
            NullLogger.Instance
        );
        await new NodeGate(network, agreement, () => throw new InvariantException("nobody asks how a node is")).OpenAsync(
            CancellationToken.None
        );
        agreement.Start();
        _ = VoteAsync(agreement);
        var member = new AgreementMember(setup.Self, network, agreement);
        Members.Add(member);
        return member;
    }

    // As the engine of a node does when others have said what they remember of its disk.
    private static async Task VoteAsync(TopologyAgreement agreement)
    {
        await agreement.First;
        agreement.Acceptor.MayVote = true;
    }
}
