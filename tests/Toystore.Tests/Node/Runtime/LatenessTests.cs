using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Simulation.Network;

namespace Toystore.Tests.Node.Runtime;

/// <summary>What lay in a socket for longer than its sender waited is not done.</summary>
public sealed class LatenessTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    // The clocks of the two have nothing in common: theirs is 900 s ahead.
    [Fact]
    public void Lateness_is_measured_against_the_shortest_transit_time_seen()
    {
        var lateness = new Lateness(sent: 900_000_100, arrived: 1_000);
        Assert.Equal(0, lateness.Of(900_010_100, 11_000));
        Assert.Equal(7_000_000 - 500, lateness.Of(900_020_100, 7_021_000)!.Value, tolerance: 400_000);
    }

    [Fact]
    public void A_slight_clock_drift_does_not_make_requests_late()
    {
        var lateness = new Lateness(sent: 0, arrived: 5_000);
        for (var second = 1; second <= 100_000; second += 10)
        {
            Assert.Equal(0, lateness.Of((ulong)second * 1_000_000, 5_000 + (second * 1_000_100L)));
        }
    }

    [Fact]
    public void A_clock_that_stood_still_is_noticed_and_one_that_runs_a_little_slow_is_not()
    {
        var lateness = new Lateness(sent: 0, arrived: 0);
        Assert.Equal(0, lateness.Of(10_000_000, 9_800_000));
        Assert.Null(lateness.Of(20_000_000, 12_800_000));
    }

    // Three values at a time that take 1.5 s each to arrive: the last of them is 4.5 s late, again and again.
    [Fact]
    public void Queued_large_requests_are_not_mistaken_for_a_stopped_clock()
    {
        var lateness = new Lateness(sent: 0, arrived: 0);
        for (var second = 0L; second < 60; second += 5)
        {
            for (var i = 0; i < 3; i++)
            {
                var began = (second * 1_000_000) + (i * 1_500_000);
                Assert.NotNull(lateness.Of((ulong)second * 1_000_000, began + 1_500_000, began));
            }
        }
    }

    // n1's machine was suspended for 5 s, and its clock with it: n2 takes what it sends for late, and asks for a new connection.
    [Fact]
    public void A_node_whose_clock_stood_still_is_heard_again_soon()
    {
        var world = new PeerWorld();
        world.Run(
            async (n1, _) =>
            {
                Assert.Equal(PeerWorld.DigestOf('a'), await n1.AskAsync(2, PeerWorld.Digest('a')));
                n1.Clock.StandStill(5 * Second);
                Assert.IsType<PeerReply.Lost>(await n1.AskAsync(2, PeerWorld.Digest('b')));
                await world.Loop.PassAsync(0.1 * Second);
                Assert.IsType<PeerReply.Lost>(await n1.AskAsync(2, PeerWorld.Digest('b')));
                await world.Loop.PassAsync(0.1 * Second);
                Assert.Equal(PeerWorld.DigestOf('c'), await n1.AskAsync(2, PeerWorld.Digest('c')));
            }
        );
    }

    [Fact]
    public void A_request_that_was_held_up_for_longer_than_its_sender_waited_is_not_carried_out()
    {
        var world = new PeerWorld();
        world.Run(
            async (n1, _) =>
            {
                await n1.AskAsync(2, PeerWorld.Digest('a'));
                var wire = world.Network[PeerWorld.Id(1), PeerWorld.Id(2)];
                wire.IsCut = true;
                Assert.IsType<PeerReply.Lost>(await n1.AskAsync(2, PeerWorld.Store(1)));
                await world.Loop.PassAsync(2 * Second);
                wire.IsCut = false;
                Assert.Equal(PeerWorld.DigestOf('b'), await n1.AskAsync(2, PeerWorld.Digest('b')));
                Assert.DoesNotContain(world.Served, call => call.Request is PeerRequest.Store);
            }
        );
    }

    [Fact]
    public void A_delay_in_transit_is_deducted_from_the_deadline_of_a_request()
    {
        var world = new PeerWorld();
        world.Run(
            async (n1, n2) =>
            {
                await n1.AskAsync(2, PeerWorld.Digest('a'));
                var wire = world.Network[PeerWorld.Id(1), PeerWorld.Id(2)];
                wire.IsCut = true;
                var asked = n1.AskAsync(2, PeerWorld.Digest('b'), 3 * Second);
                await world.Loop.PassAsync(2 * Second);
                wire.IsCut = false;
                Assert.Equal(PeerWorld.DigestOf('b'), await asked);
                Assert.InRange(world.Served[^1].Deadline.Remaining(n2.Clock), 0.9 * Second, 1.2 * Second);
            }
        );
    }
}
