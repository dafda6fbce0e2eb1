using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Node 0 is the hub and the usual leader of a counter, which a client of node 2 increments. Disks hang or crawl.</summary>
public sealed class SlowDiskTests
{
    private const double Hung = 1e9;
    private const double Crawling = 700;
    private const double Fast = 1;

    [Theory]
    [InlineData(3, Hung, "incr {0}")]
    [InlineData(3, Crawling, "incr {0}")]
    [InlineData(3, 300, "incr {0}")]
    [InlineData(5, Hung, "incr {0}")]
    [InlineData(3, Hung, "hincrby {0} field 1")]
    [InlineData(3, Hung, "rpush {0} item")]
    [InlineData(3, Hung, "eval return(redis.call('incr',KEYS[1])) 2 {0} elsewhere")]
    [InlineData(3, Crawling, "eval return(redis.call('incr',KEYS[1])) 2 {0} elsewhere")]
    public void A_leader_whose_disk_is_slow_holds_up_no_command_for_two_seconds(int members, double syncMs, string command) =>
        Run(new ClusterShape(members), async (cluster, load) =>
        {
            load.Command = command;
            await load.RunAsync(seconds: 1);
            load.Disks[0].SyncMs = syncMs;
            Assert.InRange(await load.RunAsync(seconds: 4), 0, 2);
            Assert.NotEqual(0, await cluster.LeaderOfAsync(load.Key));
            Assert.InRange(await load.RunAsync(seconds: 3), 0, 0.25);
        });

    [Fact]
    public void A_ballot_that_the_hung_leader_has_yet_to_take_costs_no_more() =>
        Run(
            async (_, load) =>
            {
                load.Disks[0].SyncMs = Hung;
                Assert.InRange(await load.RunAsync(seconds: 4), 0, 2);
            }
        );

    [Fact]
    public void A_node_leads_again_only_after_thirty_seconds_of_fast_syncs() =>
        Run(
            async (cluster, load) =>
            {
                await load.StallAsync(node: 0, seconds: 2);
                await load.RunAsync(seconds: 20);
                await load.StallAsync(node: 0, seconds: 0.4);
                await load.RunAsync(seconds: 29);
                Assert.Equal(Slot.Count, cluster.Nodes[0].Engine.Coordination.Fitness.Deferral?.SlotsLeft);
                Assert.InRange(await load.RunAsync(seconds: 25), 0, 0.25);
                Assert.Equal(0, await cluster.LeaderOfAsync(load.Key));
            }
        );

    [Fact]
    public void A_disk_that_hangs_again_soon_has_to_wait_twice_as_long() =>
        Run(
            async (cluster, load) =>
            {
                await load.StallAsync(node: 0, seconds: 2);
                await cluster.PassAsync(55_000);
                Assert.Equal(0, await cluster.LeaderOfAsync(load.Key));
                await load.StallAsync(node: 0, seconds: 2);
                await cluster.PassAsync(55_000);
                Assert.NotEqual(0, await cluster.LeaderOfAsync(load.Key));
                await cluster.PassAsync(30_000);
                Assert.Equal(0, await cluster.LeaderOfAsync(load.Key));
            }
        );

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void No_slot_moves_while_all_disks_are_slow(int members) => Run(new ClusterShape(members), async (cluster, load) =>
        {
            await load.RunAsync(seconds: 1);
            cluster.Fabric.Sent.Clear();
            load.Disks.ForEach(static disk => disk.SyncMs = 300);
            await load.RunAsync(seconds: 10);
            load.Disks.ForEach(static disk => disk.SyncMs = Fast);
            await load.RunAsync(seconds: 5);
            AssertSameLeader(cluster);
        });

    [Fact]
    public void No_slot_moves_for_a_disk_that_is_slow_now_and_then() =>
        Run(
            async (cluster, load) =>
            {
                await load.RunAsync(seconds: 1);
                cluster.Fabric.Sent.Clear();
                for (var turn = 0; turn < 5; turn++)
                {
                    await load.StallAsync(node: 0, seconds: 0.7);
                    await load.RunAsync(seconds: 2);
                }

                AssertSameLeader(cluster);
            }
        );

    [Fact]
    public void A_node_that_waits_for_its_slots_leads_them_if_the_other_owners_are_worse_off() =>
        Run(
            async (cluster, load) =>
            {
                await load.StallAsync(node: 0, seconds: 2);
                load.Disks[1].SyncMs = Crawling / 2;
                load.Disks[2].SyncMs = Crawling / 2;
                await load.RunAsync(seconds: 8);
                Assert.Equal(0, await cluster.LeaderOfAsync(load.Key));
            }
        );

    [Fact]
    public void Updates_go_on_if_the_owner_that_a_restarted_node_relies_on_gets_a_slow_disk() =>
        Run(
            async (cluster, load) =>
            {
                foreach (var node in (int[])[2, 0])
                {
                    await cluster.StopAsync(node);
                    await cluster.StartAsync(node);
                }

                load.Disks[1].SyncMs = Hung;
                for (var step = 0; step < 60; step++)
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[2].UpdateAsync(load.Key, new Update.Add(1)));
                    await cluster.PassAsync(50);
                }
            }
        );

    [Fact]
    public void The_only_voter_of_the_home_leaves_its_slots_to_another_region_for_a_slow_disk_but_not_for_a_start() =>
        Run(ClusterShape.Of(new RegionPlan(3, 3, 3) { Voting = ["east", "west", "north"] }), async (cluster, load) =>
        {
            await cluster.StopAsync(0);
            await cluster.StartAsync(0);
            await cluster.PassAsync(1000);
            Assert.Equal(0, await cluster.LeaderOfAsync(load.Key));

            load.Disks[0] = new SlowDisk(cluster, 0);
            await load.StallAsync(node: 0, seconds: 2);
            await load.RunAsync(seconds: 10);
            Assert.Contains(await cluster.LeaderOfAsync(load.Key), cluster.NodesIn("west"));
        });

    [Fact]
    public void A_healthy_cluster_asks_for_no_reports() =>
        Run(
            async (cluster, load) =>
            {
                cluster.Fabric.Sent.Clear();
                await load.RunAsync(seconds: 3);
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.HowAreYou);
            }
        );

    [Fact]
    public void The_status_the_log_and_a_metric_name_the_slow_disk()
    {
        using var meter = new Meter(nameof(SlowDiskTests));
        Run(new ClusterShape { Meter = meter }, async (cluster, load) =>
        {
            using var slow = new MetricCollector<long>(meter, "toystore.store.slow");
            load.Disks[0].SyncMs = Crawling;
            await load.RunAsync(seconds: 3);
            var problem = Assert.Single((await cluster.Nodes[1].Engine.View.StatusAsync()).Problems!);
            Assert.Equal(ClusterProblem.SlowDisk, problem.Kind);
            Assert.StartsWith("The disk of n1 is slow: a write takes 700 ms. Other nodes lead", problem.Summary, StringComparison.Ordinal);
            Assert.Single(cluster.Nodes[0].Log.Collector.GetSnapshot(), static record => record.Id.Id == 2111);
            slow.RecordObservableInstruments();

            load.Disks[0].SyncMs = 80;
            await load.RunAsync(seconds: 3);
            problem = Assert.Single((await cluster.Nodes[1].Engine.View.StatusAsync()).Problems!);
            Assert.StartsWith("The disk of n1 was slow. Other nodes lead", problem.Summary, StringComparison.Ordinal);

            load.Disks[0].SyncMs = Fast;
            await cluster.PassAsync(55_000);
            Assert.Empty((await cluster.Nodes[1].Engine.View.StatusAsync()).Problems ?? []);
            slow.RecordObservableInstruments();
            Assert.Equal([1, 0], slow.GetMeasurementSnapshot().Select(static measurement => measurement.Value));
        });
    }

    private static void AssertSameLeader(TestCluster cluster) =>
        Assert.DoesNotContain(cluster.Fabric.Sent, sent =>
            sent.Request is PeerRequest.Votes { Kind: VoteKind.Promise } votes && votes.Leader != cluster.Nodes[0].Id
        );

    private static void Run(Func<TestCluster, Load, Task> scenario) => Run(new ClusterShape(), scenario);

    private static void Run(ClusterShape shape, Func<TestCluster, Load, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            await cluster.PassAsync(11_000); // until all nodes are warm
            await scenario(cluster, new Load(cluster));
        });

    private sealed class Load(TestCluster cluster)
    {
        private int _count;

        public Key Key { get; } = cluster.KeyWhere(owners => owners[0] == 0 && (owners.Max() == 2 || cluster.Nodes.Count > 5));

        public List<SlowDisk> Disks { get; } = [.. cluster.Nodes.Select((_, node) => new SlowDisk(cluster, node))];

        public string Command { get; set; } = "incr {0}";

        // Returns the longest wait, in seconds.
        public async Task<double> RunAsync(double seconds)
        {
            var end = Deadline.After(TimeSpan.FromSeconds(seconds), cluster.Time);
            var longest = 0.0;
            while (!end.HasPassed(cluster.Time))
            {
                var began = cluster.Time.GetTimestamp();
                _count++;
                Assert.Equal($"{_count}", await cluster.AskAsync(2, Command.Replace("{0}", $"{Key}", StringComparison.Ordinal)));
                longest = Math.Max(longest, cluster.Time.GetElapsedTime(began).TotalSeconds);
                await cluster.PassAsync(50);
            }

            return longest;
        }

        public async Task StallAsync(int node, double seconds)
        {
            Disks[node].SyncMs = Hung;
            var running = RunAsync(seconds);
            await cluster.PassAsync(1000 * seconds);
            Disks[node].SyncMs = Fast;
            await running;
        }
    }
}
