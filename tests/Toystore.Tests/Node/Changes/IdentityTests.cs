using System.Net;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers;
using Toystore.Storage;

namespace Toystore.Tests.Node.Changes;

/// <summary>Several processes that have the same id, each at a port of its own.</summary>
public sealed class IdentityTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Of_two_newcomers_with_one_id_one_joins_and_the_other_learns_a_free_id(int told) =>
        Run(
            async (world, ports) =>
            {
                AgreementNode[] both = [await ports.StartAsync(4, 7004), await ports.StartAsync(4, 7005, told: told)];
                await world.PassAsync(5000);
                var winner = Assert.Single(both, node => node.HasTopology);
                var loser = Assert.Single(both, node => node.Agreement.IdTaken.IsCompleted);
                Assert.NotSame(winner, loser);
                Assert.Equal(new NodeId(5), await loser.Agreement.IdTaken);

                loser.Network.Kill();
                var again = await ports.StartAsync(5, loser == both[0] ? 7004 : 7005, await loser.Store.CopyAsync());
                await world.PassAsync(5000);
                Assert.True(again.HasTopology);
                Assert.Equal(5, world[0].Agreement.Edition!.Topology.Members.Length);
            }
        );

    [Fact]
    public void A_newcomer_that_crashed_does_not_take_the_id_of_one_that_joined_meanwhile_and_is_down() =>
        Run(
            async (world, ports) =>
            {
                var crashed = await ports.StartAsync(4, 7005);
                crashed.Network.Kill();
                await world.PassAsync(1000);
                (await JoinAsync(world, ports)).Network.Kill();
                var again = await ports.StartAsync(4, 7005, await crashed.Store.CopyAsync());
                await world.PassAsync(10_000);
                Assert.False(again.HasTopology);
                Assert.True(again.Agreement.IdTaken.IsCompleted);
            }
        );

    [Fact]
    public void A_new_disk_with_the_id_of_a_live_member_is_refused_and_changes_nothing() =>
        Run(
            async (world, ports) =>
            {
                await JoinAsync(world, ports);
                var before = world[0].Agreement.Epoch;
                var second = await ports.StartAsync(4, 7005);
                await world.PassAsync(10_000);
                Assert.False(second.HasTopology);
                Assert.StartsWith("Another process runs as n4, at 127.0.0.1:7004", second.Agreement.Problem, StringComparison.Ordinal);
                Assert.Equal(before, world[0].Agreement.Epoch);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_of_a_running_member_is_refused_even_if_the_member_hangs(bool hangs) =>
        Run(
            async (world, ports) =>
            {
                var member = await JoinAsync(world, ports);
                ports.Hanging = hangs ? member : null;
                var copy = await ports.StartAsync(4, 7005, await member.Store.CopyAsync());
                await world.PassAsync(10_000);
                Assert.False(copy.HasTopology);
                Assert.False(copy.Agreement.IdTaken.IsCompleted);
                Assert.Equal(copy.Agreement.Problem, (await ReaddressAsync(copy, 7005)).Problem);
                Assert.Null(member.Agreement.Departure);
            }
        );

    [Fact]
    public void A_member_that_has_moved_with_its_disk_serves_until_another_process_answers_at_its_address() =>
        Run(
            async (world, ports) =>
            {
                var member = await JoinAsync(world, ports);
                member.Network.Kill();
                var moved = await ports.StartAsync(4, 7005, await member.Store.CopyAsync());
                await world.PassAsync(10_000);
                Assert.True(moved.HasTopology);
                Assert.Null(moved.Agreement.Departure);

                var back = await ports.StartAsync(4, 7004, await member.Store.CopyAsync());
                await world.PassAsync(2500);
                Assert.StartsWith("Another process runs as n4", moved.Agreement.Departure, StringComparison.Ordinal);
                Assert.True(back.HasTopology);
                Assert.Null(back.Agreement.Departure);
            }
        );

    [Fact]
    public void A_member_that_has_reached_itself_stops_once_its_address_leads_to_another_process() =>
        Run(
            async (world, ports) =>
            {
                var member = await JoinAsync(world, ports);
                await world.PassAsync(20_000);
                Assert.Null(member.Agreement.Departure);

                ports.Redirected = 7004;
                await world.PassAsync(8000);
                Assert.StartsWith("Another process runs as n4", member.Agreement.Departure, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_member_with_a_new_disk_at_a_new_address_serves_once_the_topology_has_that_address() =>
        Run(
            async (world, ports) =>
            {
                (await JoinAsync(world, ports)).Network.Kill();
                var moved = await ports.StartAsync(4, 7005);
                await world.PassAsync(10_000);
                Assert.False(moved.HasTopology);
                Assert.Contains("`toystore cluster address n4 127.0.0.1:7005`", moved.Agreement.Problem, StringComparison.Ordinal);

                Assert.Null((await ReaddressAsync(world[0], 7005)).Problem);
                await world.PassAsync(10_000);
                Assert.True(moved.HasTopology);
                Assert.Null(moved.Agreement.Problem);
            }
        );

    [Fact]
    public void A_new_disk_behind_a_nat_serves_once_a_member_has_called_it() =>
        Run(
            async (world, ports) =>
            {
                (await JoinAsync(world, ports)).Network.Kill();
                var hidden = await world.StartNewcomerAsync(4, 7005, around: network => new BehindNat(network));
                await world.PassAsync(30_000);
                Assert.True(hidden.HasTopology);
            }
        );

    private static void Run(Func<AgreementWorld, Ports, Task> scenario) =>
        AgreementWorld.RunFounded(3, world => scenario(world, new Ports(world)));

    private static async Task<AgreementNode> JoinAsync(AgreementWorld world, Ports ports)
    {
        var member = await ports.StartAsync(4, 7004);
        await world.PassAsync(5000);
        Assert.True(member.HasTopology);
        return member;
    }

    private static Task<TopologyOutcome> ReaddressAsync(AgreementNode at, int port)
    {
        var change = new TopologyChange.Readdress(new NodeId(4), new Endpoint("127.0.0.1", port), null, null);
        return at.Agreement.ChangeAsync(
            "n4 moved.",
            edition => TopologyVerdict.Of(edition.Topology.Change([change])),
            CancellationToken.None
        );
    }

    /// <summary>The processes that a test has started, by their ports.</summary>
    private sealed class Ports(AgreementWorld world)
    {
        private readonly Dictionary<int, AgreementNode> _processes = [];

        public AgreementNode? Hanging { get; set; }

        /// <summary>The port whose address now leads to another process than the one that listens there.</summary>
        public int? Redirected { get; set; }

        public async Task<AgreementNode> StartAsync(ulong id, int port, MemoryStore? disk = null, int told = 0) =>
            _processes[port] = await world.StartNewcomerAsync(id, port, told, disk, network => new AtPort(
                this,
                network,
                new NodeId(id),
                port
            ));

        public IdHolder HolderAt(int port) =>
            !_processes.TryGetValue(port, out var process) || process.Network.IsDead ? IdHolder.Nobody
            : process == Hanging ? IdHolder.Unidentified
            : IdHolder.AnotherProcess;
    }

    /// <summary>The network of a process that gets calls only once the topology has its port.</summary>
    private sealed class AtPort(Ports ports, IPeerNetwork network, NodeId self, int port) : IPeerNetwork
    {
        private IPeerHandler? _handler;

        public IPeers Peers => network.Peers;

        public void Follow(PeerDirectory directory)
        {
            if (directory.Epoch != default && directory.Members.GetValueOrDefault(self) is IPEndPoint address && address.Port == port)
            {
                _ = network.StartAsync(_handler!, CancellationToken.None).AsTask();
            }
        }

        public ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken)
        {
            _handler = handler;
            return ValueTask.CompletedTask;
        }

        public ValueTask<IdHolder> FindHolderAsync(EndPoint address, CancellationToken cancellationToken)
        {
            var called = ((IPEndPoint)address).Port;
            return new(called == port && called != ports.Redirected ? IdHolder.ThisProcess : ports.HolderAt(called));
        }

        public ValueTask DisposeAsync() => network.DisposeAsync();
    }

    /// <summary>The network of a process that all others can call at its address in the topology, while it cannot.</summary>
    private sealed class BehindNat(IPeerNetwork network) : IPeerNetwork
    {
        public IPeers Peers => network.Peers;

        public ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken) =>
            network.StartAsync(handler, cancellationToken);

        public ValueTask<IdHolder> FindHolderAsync(EndPoint address, CancellationToken cancellationToken) => new(IdHolder.Nobody);

        public ValueTask DisposeAsync() => network.DisposeAsync();
    }
}
