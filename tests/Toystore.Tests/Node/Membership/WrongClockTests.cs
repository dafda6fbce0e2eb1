using System.Diagnostics.Metrics;
using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Placement;
using Toystore.Node.Membership;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Membership;

/// <summary>Node 0 leads the log, and is the first owner of a lock that was just taken for 30 s.</summary>
public sealed class WrongClockTests
{
    private static readonly ClusterShape Three = new();
    private static readonly ClusterShape Regular = Three with
    {
        Seams = static seams => seams with { ClockInterval = ClockMonitor.UsualInterval },
    };

    [Theory]
    [InlineData(60)]
    [InlineData(-60)]
    public void A_leader_whose_clock_jumps_hands_over_and_locks_end_on_time(int seconds) => Run(Three, async (cluster, key) =>
        {
            SetClock(cluster, seconds, 0);
            Assert.NotEqual("OK", await TakeAsync(cluster, 0, key));
            await AssertHeldAsync(cluster, key);
            Assert.NotEqual("n1", await LeaderAsync(cluster, key));
            Assert.Equal("[1 1]", await cluster.ExecAsync(0, "incr a", "incr b"));
            Assert.Equal("n2", await LeaderAsync(cluster, "a"));

            SetClock(cluster, 0, 0);
            await cluster.PassAsync(12_000);
            await AssertHeldAsync(cluster, key);
            Assert.Equal("n2", await LeaderAsync(cluster, key));
            await cluster.PassAsync(20_000);
            Assert.Equal("OK", await TakeAsync(cluster, 0, key));
            Assert.Equal(
                [2800, 2801],
                cluster.Nodes[0].Log.Collector.GetSnapshot().Select(static log => log.Id.Id).Where(static id => id / 100 == 28)
            );
        });

    [Theory]
    [InlineData(60, false)]
    [InlineData(-60, false)]
    [InlineData(60, true)]
    public void A_node_that_starts_with_a_wrong_clock_grants_no_held_lock(int seconds, bool isAnotherDown) =>
        Run(Three, async (cluster, key) =>
        {
            await cluster.StopAsync(0);
            if (isAnotherDown)
            {
                await cluster.StopAsync(2);
            }

            SetClock(cluster, seconds, 0);
            await cluster.StartAsync(0);
            await AssertHeldAsync(cluster, key);
            AssertTime(cluster, 0, ClockState.Distrusted);
        });

    [Fact]
    public void A_round_that_began_before_the_first_greeting_does_not_use_the_wrong_time() => Run(Three, async (cluster, key) =>
        {
            await cluster.StopAsync(0);
            SetClock(cluster, 60, 0);
            cluster.Isolate(0);
            await cluster.StartAsync(0);
            cluster.Heal();
            Assert.NotEqual("OK", await TakeAsync(cluster, 0, key));
            await AssertHeldAsync(cluster, key);
        });

    [Fact]
    public void Two_nodes_that_start_ahead_and_meet_each_other_first_write_nothing_with_their_time() =>
        Run(Regular with { Members = 5 }, async (cluster, _) =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(0) && owners.Contains(1), "lww:");
            await cluster.StopAsync(0);
            await cluster.StopAsync(1);
            SetClock(cluster, 3600, 0, 1);
            foreach (var (wrong, right) in from wrong in Enumerable.Range(0, 2) from right in Enumerable.Range(2, 3) select (wrong, right))
            {
                cluster.Link(wrong, right).Delay = cluster.Link(right, wrong).Delay = static () => TimeSpan.FromMilliseconds(400);
            }

            var starting = Task.WhenAll(cluster.StartAsync(0), cluster.StartAsync(1));
            await cluster.PassAsync(300);
            await cluster[0].PutAsync(key, TestCluster.Value("first"));
            await starting;
            cluster.Heal();
            await cluster.PassAsync(5000);

            await cluster.PutAsync(0, key, "second");
            await cluster.PassAsync(1000);
            AssertTime(cluster, 0, ClockState.Distrusted);
            var stored = await cluster.Nodes[0].Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None);
            Assert.True(RecordFormat.TryDecode(StoreKey.Data(key), stored.Bytes, out var held, out var _));
            Assert.True(held.LastWrite!.Dot.Time.Physical <= UnixTime.From(cluster.Time.GetUtcNow()));
        });

    [Fact]
    public void A_write_through_a_node_that_is_ahead_does_not_hide_later_writes() => Run(Three, async (cluster, _) =>
        {
            SetClock(cluster, 3600, 0);
            await NoticeAsync(cluster);
            await cluster.PutAsync(0, "lww:k", "first");
            await cluster.PutAsync(1, "lww:k", "second");
            Assert.Equal("second", await cluster.ReadAsync(2, "lww:k"));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Clocks_that_step_together_are_followed(int members) => Run(Three with { Members = members }, async (cluster, key) =>
        {
            SetClock(cluster, 60, [.. Enumerable.Range(0, members)]);
            await NoticeAsync(cluster);
            AssertTime(cluster, 60, ClockState.Trusted);
            Assert.Equal("OK", await TakeAsync(cluster, 0, key));
            Assert.Equal("n1", await LeaderAsync(cluster, key));
        });

    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, 1)]
    public void A_lock_survives_a_jump_with_two_members_or_one_copy(int members, int n) =>
        Run(Three with { Members = members, N = n, R = n, W = n }, async (cluster, key) =>
        {
            SetClock(cluster, 60, 0);
            await AssertHeldAsync(cluster, key);
            Assert.IsType<WriteOutcome.Done>(await cluster[1].UpdateAsync($"{{{key}}}count", new Update.Add(1)));
        });

    [Fact]
    public void A_minority_whose_clocks_jump_keeps_its_time_and_stays_writable() => Run(Three with { Members = 5 }, async (cluster, _) =>
        {
            var set = cluster.KeyWhere(static owners => owners[0] == 0 && !owners.Contains(1), "set");
            cluster.Part(0, 1);
            SetClock(cluster, 60, 0, 1);
            await NoticeAsync(cluster);
            AssertTime(cluster, 0, ClockState.Distrusted);
            await cluster.PutAsync(0, $"{{{set}}}plain", "v");
            Assert.Equal("1", await cluster.AskAsync(0, $"sadd {set} a"));
            Assert.Equal("1", await cluster.AskAsync(1, $"sadd {set} b"));
        });

    [Fact]
    public void Requests_are_refused_until_the_members_have_answered() => Run(Three, async (cluster, key) =>
        {
            cluster.Link(0, 1).Delay = cluster.Link(0, 2).Delay = static () => TimeSpan.FromMilliseconds(200);
            SetClock(cluster, 60, 0);
            await NoticeAsync(cluster);
            Assert.Equal("TRYAGAIN", await TakeAsync(cluster, 0, key));
            Assert.Contains(
                "clock",
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync(key)).Detail,
                StringComparison.Ordinal
            );
            Assert.IsType<WriteOutcome.NotDone>(await cluster[0].DeleteAsync(key));
            await cluster.PassAsync(400);
            Assert.Equal("mine", await cluster.ReadAsync(0, key));
        });

    [Fact]
    public void The_regular_comparison_finds_a_skew_that_the_monotonic_clock_shares()
    {
        using var meter = new Meter("clock");
        Run(Regular with { Meter = meter }, async (cluster, _) =>
        {
            cluster.Nodes[0].Clock.StandStill(TimeSpan.FromSeconds(-60));
            await cluster.PassAsync(11_000);
            AssertTime(cluster, 0, ClockState.Distrusted);
            Assert.Equal(60, MeterReading.Collect(meter).Heard["toystore.clock.skew"], 0.01);
        });
    }

    [Theory]
    [InlineData(900)]
    [InlineData(15_000)]
    public void Slow_answers_raise_no_alarm(int milliseconds) =>
        Run(Regular with { Set = static options => options.ClockSkewMax = TimeSpan.FromMilliseconds(100) }, async (cluster, _) =>
        {
            cluster.Link(0, 1).DelayOf = cluster.Link(0, 2).DelayOf = _ => TimeSpan.FromMilliseconds(milliseconds);
            await cluster.PassAsync(40_000);
            Assert.Contains(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.HowAreYou);
            Assert.All(cluster.Nodes, static node =>
                Assert.Equal((ClockState.Trusted, 0), (node.Engine.Clock.State, node.Engine.Clock.Shifts))
            );
        });

    [Fact]
    public void One_right_clock_keeps_the_floors_from_following_a_majority_that_is_ahead() => Run(Regular, async (cluster, key) =>
        {
            SetClock(cluster, 86_400, 1, 2);
            await cluster.PassAsync(300_000);
            AssertTime(cluster, 86_400, ClockState.Distrusted);
            await cluster.PutAsync(0, "written ahead", "v");
            SetClock(cluster, 0, 1, 2);
            await cluster.PassAsync(900_000);
            Assert.All(cluster.Nodes, node =>
                Assert.True(node.Engine.Floors[Slot.Of(key)].Physical <= UnixTime.From(cluster.Time.GetUtcNow()))
            );
        });

    [Fact]
    public void A_new_process_in_doubt_refuses_requests_while_no_member_reports_its_clock() => Run(Three, async (cluster, key) =>
        {
            await cluster.StopAsync(0);
            SetClock(cluster, 60, 0);
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request =>
                request is PeerRequest.HowAreYou ? Passage.LoseRequest : Passage.Deliver;
            await cluster.StartAsync(0);
            await cluster.PassAsync(5000);
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync(key));
            Assert.Equal("nil", await TakeAsync(cluster, 1, key));
            Assert.False((await cluster.Nodes[1].Engine.View.StatusAsync()).Healthy);
            cluster.Heal();
            await cluster.PassAsync(5000);
            await AssertHeldAsync(cluster, key);
        });

    [Fact]
    public void Updates_go_on_while_every_owner_has_a_wrong_clock() => Run(Three with { Members = 2 }, async (cluster, key) =>
        {
            SetClock(cluster, 60, 0);
            SetClock(cluster, 120, 1);
            await AssertHeldAsync(cluster, key);
            Assert.IsType<WriteOutcome.Done>(await cluster[1].UpdateAsync("count", new Update.Add(1)));
        });

    private static void Run(ClusterShape shape, Func<TestCluster, Key, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 0);
            await cluster.PassAsync(3000);
            Assert.Equal("OK", await TakeAsync(cluster, 0, key));
            await scenario(cluster, key);
        });

    private static Task<string> TakeAsync(TestCluster cluster, int node, Key key) => cluster.AskAsync(node, $"set {key} mine nx ex 30");

    private static async Task<string?> LeaderAsync(TestCluster cluster, Key key) =>
        (await cluster.Nodes[^1].Engine.View.PlacementAsync(key)).Leader;

    private static void SetClock(TestCluster cluster, int seconds, params int[] nodes) =>
        Array.ForEach(nodes, node => cluster.Nodes[node].Clock.Ahead = TimeSpan.FromSeconds(seconds));

    // A node notices a jump when it next reads its clock.
    private static Task NoticeAsync(TestCluster cluster)
    {
        cluster.Nodes.ForEach(static node => node.Engine.Clock.Read());
        return cluster.PassAsync(10);
    }

    private static async Task AssertHeldAsync(TestCluster cluster, Key key)
    {
        await NoticeAsync(cluster);
        foreach (var node in Enumerable.Range(0, cluster.Nodes.Count).Where(node => cluster.Nodes[node].IsUp))
        {
            Assert.Equal("nil", await TakeAsync(cluster, node, key));
            Assert.Equal("mine", await cluster.ReadAsync(node, key));
        }
    }

    private static void AssertTime(TestCluster cluster, int secondsAhead, ClockState state)
    {
        var clock = cluster.Nodes[0].Engine.Clock;
        Assert.Equal(secondsAhead, (clock.GetUtcNow() - cluster.Time.GetUtcNow()).TotalSeconds, 0.01);
        Assert.Equal(state, clock.State);
    }
}
