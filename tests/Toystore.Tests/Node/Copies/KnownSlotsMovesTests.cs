using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>
/// What a node knows of slots that it gains, loses and gains again (docs/protocols/moves.md, rules 10 and 11). Four members; the first
/// leaves, and stays after all.
/// </summary>
public sealed class KnownSlotsMovesTests
{
    private static readonly Topology Founded = Clusters.Topology(Clusters.Of(4)).FoundedAt(ClusterLevel.Newest);
    private static readonly Topology Without = GivenAway(Founded.After(new TopologyChange.Leave(Moving.Id(1))));
    private static readonly Topology Again = Without.After(new TopologyChange.Stay(Moving.Id(1)));

    [Fact]
    public void Only_newly_gained_slots_are_unknown() =>
        Pump.Run(async loop =>
        {
            var known = await OpenAsync(new MemoryStore(), Founded, loop, moving: 2);
            var next = Founded.After(new TopologyChange.Leave(Moving.Id(1)));
            next = next.Advance(next.Nothing(), Moving.NoLimits)!;
            var ring = new Ring(next);
            known.Follow(ring);
            var gained = ring.SlotsGainedBy(Moving.Id(2)).ToArray();
            Assert.NotEmpty(gained);
            Assert.All(ring.SlotsOf(Moving.Id(2)).ToArray(), slot => Assert.Equal(!gained.Contains(slot), known.Knows(slot)));
            Assert.Equal(0, known.Standing.Gained.Count);
            Assert.Equal(gained.Length, known.LackingCount);
        });

    [Theory] // whether the process lived through all documents, or a new one starts under the last
    [InlineData(true)]
    [InlineData(false)]
    public void A_slot_that_is_given_away_and_regained_is_unknown(bool livesOn) =>
        Pump.Run(async loop =>
        {
            var store = new MemoryStore();
            var known = await OpenAsync(store, Founded, loop, moving: 1);
            var back = Again.Advance(Again.Nothing(), Moving.NoLimits)!;
            if (livesOn)
            {
                known.Follow(new Ring(back)); // it slept through what was between
            }
            else
            {
                known = new KnownSlots(store, new Ring(back), Moving.Id(1), new NodeClock(loop), new FakeLogger());
                await known.LoadAsync(default);
            }

            var owned = new Ring(back).SlotsOf(Moving.Id(1)).ToArray();
            Assert.NotEmpty(owned);
            Assert.All(owned, slot => Assert.False(known.Knows(slot)));
        });

    [Fact]
    public void A_restart_under_a_later_topology_keeps_continuously_owned_slots_known() =>
        Pump.Run(async loop =>
        {
            var store = new MemoryStore();
            await OpenAsync(store, Founded, loop, moving: 2);
            var known = new KnownSlots(store, new Ring(Without), Moving.Id(2), new NodeClock(loop), new FakeLogger());
            await known.LoadAsync(default);
            var before = new Ring(Founded).SlotsOf(Moving.Id(2)).ToArray();
            Assert.All(new Ring(Without).SlotsOf(Moving.Id(2)).ToArray(), slot => Assert.Equal(before.Contains(slot), known.Knows(slot)));
        });

    // Returns the topology in which the leaving member has given away all its slots, but is still a member.
    private static Topology GivenAway(Topology topology)
    {
        while (topology.Step(topology.AllDone() with { Emptied = new HashSet<NodeId>() }) is { } next)
        {
            topology = next;
        }

        return topology;
    }

    private static async Task<KnownSlots> OpenAsync(IStore store, Topology topology, EventLoop loop, int moving)
    {
        var known = new KnownSlots(store, new Ring(topology), Moving.Id(moving), new NodeClock(loop), new FakeLogger());
        await known.LoadAsync(default);
        Assert.True(await known.FoundAsync());
        Assert.Equal(0, known.LackingCount);
        return known;
    }
}
