using Toystore.Core.Placement;
using Toystore.Node.Logs;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Operators;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Logs;

/// <summary>Set logs begin, rest, fail over and end (docs/protocols/loans.md).</summary>
public sealed class SetLogTests
{
    [Fact]
    public void A_cluster_with_one_owner_set_has_only_the_main_log() =>
        LogWorld.Run(SetLogWorld.Six with { Members = 3 }, static async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Empty(cluster.SetLogs());
        });

    [Fact]
    public void Order_all_ends_the_set_logs_and_order_slot_begins_new_ones() =>
        SetLogWorld.Run(static async cluster =>
        {
            var key = cluster.KeyLedBy(5);
            await cluster.AskAsync(1, $"incr {key}");
            cluster.SetOrder(CommandOrder.All);
            Assert.Equal("2", await cluster.AskAsync(1, $"incr {key}"));
            await cluster.UntilAsync(() => cluster.SetLogs().Count == 0);
            await cluster.PassAsync(100);
            Assert.Equal(Slot.Count, cluster.SlotsAtMain());
            Assert.Equal(0, await SetSegmentsAsync(cluster, 5));

            cluster.SetOrder(CommandOrder.Slot);
            await cluster.UntilAsync(() => cluster.SlotsAtMain() == 0);
            Assert.Equal("3", await cluster.AskAsync(1, $"incr {key}"));
        });

    [Fact]
    public void A_node_that_was_down_deletes_the_logs_that_have_ended() =>
        SetLogWorld.Run(static async cluster =>
        {
            cluster.Crash(5);
            Assert.NotEqual(0, await SetSegmentsAsync(cluster, 5));
            cluster.SetOrder(CommandOrder.All);
            await cluster.UntilAsync(() => cluster.SetLogs().Count == 0);
            await cluster.StartAsync(5);
            await cluster.PassAsync(1000);
            Assert.Equal(0, await SetSegmentsAsync(cluster, 5));
        });

    [Fact]
    public void The_main_log_keeps_the_slots_of_logs_that_cannot_begin() =>
        LogWorld.Run(SetLogWorld.Six with { Settings = null }, static async cluster =>
        {
            var key = cluster.KeyLedBy(5);
            cluster.Crash(5);
            cluster.SetOrder(CommandOrder.Slot);
            await cluster.PassAsync(5000);
            Assert.Equal(Slot.Count / 2, cluster.SlotsAtMain());
            Assert.Equal("1", await cluster.AskAsync(1, $"incr {key}"));

            await cluster.StartAsync(5);
            await cluster.UntilAsync(() => cluster.SlotsAtMain() == 0);
            Assert.Equal("2", await cluster.AskAsync(1, $"incr {key}"));
        });

    [Theory]
    [InlineData(0, Passage.Refuse)]
    [InlineData(LogWorld.Settling, Passage.Refuse)] // the log rests
    [InlineData(LogWorld.Settling, Passage.LoseRequest)]
    public void Another_owner_takes_over_and_hands_the_log_back(int idle, Passage passage) =>
        SetLogWorld.Run(async cluster =>
        {
            var key = cluster.KeyLedBy(5);
            await cluster.AskAsync(0, $"incr {key}");
            await cluster.PassAsync(idle);
            var share = cluster.SlotsAt(5);
            cluster.Isolate(5, passage);
            var (reply, milliseconds) = await cluster.TimeAsync(() => cluster.AskAsync(0, $"incr {key}"));
            Assert.Equal("2", reply);
            Assert.InRange(milliseconds, 0, 2000);

            await cluster.PassAsync(LogWorld.Settling);
            cluster.Heal();
            for (var count = 3; count < 10; count++)
            {
                Assert.Equal($"{count}", await cluster.AskAsync(5, $"incr {key}"));
                await cluster.PassAsync(1000);
            }

            Assert.Equal(share, cluster.SlotsAt(5));
            Assert.Equal(Slot.Count, Enumerable.Range(0, 6).Sum(cluster.SlotsAt));
        });

    [Fact]
    public void An_unused_log_sends_nothing_and_wakes_without_an_election() =>
        SetLogWorld.Run(static async cluster =>
        {
            var key = cluster.KeyLedBy(5);
            await cluster.AskAsync(0, $"incr {key}");
            await cluster.PassAsync(LogWorld.Settling);
            var tenures = cluster.Nodes.SelectMany(static node => node.Engine.Tenures).ToList();
            cluster.Fabric.Sent.Clear();
            await cluster.PassAsync(5000);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ToVoter { Log.IsMain: false });

            for (var node = 0; node < 6; node++)
            {
                Assert.Equal($"{2 + node}", await cluster.AskAsync(node, $"incr {key}"));
                await cluster.PassAsync(2500 + (700 * node));
            }

            Assert.Equal(tenures, cluster.Nodes.SelectMany(static node => node.Engine.Tenures));
        });

    [Fact]
    public void Each_side_of_a_partition_between_the_sets_runs_its_own_slots_and_merges_the_others() =>
        SetLogWorld.Run(static async cluster =>
        {
            var far = cluster.SetWithout(0);
            var ofFar = cluster.KeyLedBy(far[0]);
            var ofNear = cluster.KeyLedBy(0);
            cluster.Part(far);
            await cluster.PassAsync(3000);

            Assert.Equal("1", await cluster.AskAsync(far[1], $"incr {ofFar}"));
            Assert.Equal("1", await cluster.AskAsync(0, $"incr {ofNear}"));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(0, $"incr {ofFar}"));
            Assert.Equal("CLUSTERDOWN", await cluster.ExecAsync(0, $"incr {ofFar}", $"incr {ofNear}"));
            Assert.Equal("1", await cluster.AskAsync(0, $"sadd {{{ofFar}}}set near"));
            Assert.Equal("1", await cluster.AskAsync(far[1], $"sadd {{{ofFar}}}set far"));

            cluster.Heal();
            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal("[far near]", await cluster.AskAsync(1, $"smembers {{{ofFar}}}set"));
            Assert.Equal("[2 2]", await cluster.ExecAsync(0, $"incr {ofFar}", $"incr {ofNear}"));
        });

    [Fact]
    public void The_slots_of_a_log_whose_majority_is_removed_are_served_again() =>
        SetLogWorld.Run(static async cluster =>
        {
            var lost = cluster.OwnersOf(cluster.KeyLedBy(5))[..2];
            var survivor = cluster.OwnersOf(cluster.KeyLedBy(5))[2];
            var key = cluster.KeyLedBy(5);
            await cluster.AskAsync(survivor, $"incr {key}");
            await cluster.PassAsync(100);
            Array.ForEach(lost, cluster.Crash);
            await cluster.PassAsync(3000);
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(survivor, $"incr {key}"));
            var problems = (await cluster.Nodes[survivor].Engine.View.StatusAsync()).Problems!;
            Assert.Contains(problems, static problem => problem.Summary.StartsWith("1 of 2 set logs", StringComparison.Ordinal));

            cluster.Change(topology =>
                topology.After(
                    ChangeConsent.LostWrites | ChangeConsent.StoppedForGood,
                    [.. lost.Select(node => new TopologyChange.Remove(cluster.Nodes[node].Id))]
                )
            );
            await cluster.PassAsync(3 * LogWorld.Settling);
            Assert.Equal("2", await cluster.AskAsync(survivor, $"incr {key}"));
            Assert.Equal(0, cluster.SlotsAtMain());
            Assert.All(cluster.SetLogs(), static log => Assert.Equal(3, log.Electorate.Voters.Members.Length));
            cluster.Nodes.ForEach(static node => node.Log.Collector.Clear()); // the owners report that records may be lost
        });

    [Fact]
    public void The_ring_names_each_slots_leader() =>
        SetLogWorld.Run(static async cluster =>
        {
            var view = cluster.Nodes[2].Engine.View;
            Assert.All((await view.RingAsync()).Ranges, static range => Assert.Equal(range.Owners.Max(), range.Leader));
            Assert.Equal("n6", (await view.PlacementAsync(cluster.KeyLedBy(5))).Leader);
            await ProblemTests.AssertNoneAsync(cluster);

            cluster.SetOrder(CommandOrder.All);
            await cluster.PassAsync(3000);
            Assert.All((await view.RingAsync()).Ranges, static range => Assert.Equal("n1", range.Leader));
        });

    private static async Task<int> SetSegmentsAsync(TestCluster cluster, int node)
    {
        var page = await cluster
            .Nodes[node]
            .Store.Kept.ScanAsync(StoreArea.Votes, default, null, default, 1000, 1 << 30, CancellationToken.None);
        return page.Records.Count(static record => LogStore.IsSegment(record) && record.Key.Key.Length > "log/".Length + sizeof(long));
    }
}
