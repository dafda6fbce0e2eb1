using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>
/// How the work spreads over the nodes of a new cluster, in counts. Each node sends waves of 256 requests for random keys, 50,000 a second
/// in all. Each test prints its row of the table in docs/scaling.md.
/// </summary>
[Slow]
public sealed class ScaleOutTests(ITestOutputHelper output)
{
    private const int Wave = 256;
    private const int Keys = 100_000;
    private const double RequestsPerSecond = 50_000;
    private const string Transfer = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])";

    private static readonly TimeSpan Distance = TimeSpan.FromMilliseconds(1);

    public enum Load
    {
        Incr,
        Set,
        IncrAndScripts, // one request in a hundred is a script across two slots
        OrderedIncr, // each wave is 16 pipelines that keep their order across slots
    }

    [Theory]
    [InlineData(3, Load.Incr, 0.4, 0.2)]
    [InlineData(9, Load.Incr, 0.14, 0.35, Traits = ["Category", "FullCheck"])]
    [InlineData(3, Load.Set, 0.4, 0.2)]
    [InlineData(9, Load.Set, 0.14, 0.35, Traits = ["Category", "FullCheck"])]
    public void Requests_for_one_slot_spread_evenly_and_travel_in_batches(int nodes, Load load, double shareMax, double framesMax)
    {
        var counts = Measure(nodes, load, seconds: load == Load.Set ? 2 : 0.3);
        Assert.InRange(counts.ShareOfJobs, 1.0 / nodes, shareMax);
        Assert.InRange(counts.ShareOfFrames, 1.0 / nodes, shareMax);
        Assert.InRange(counts.Frames, 0.01, framesMax);
    }

    [Theory]
    [InlineData(9, 0.25)]
    [FullCheck]
    public void A_few_scripts_across_slots_do_not_draw_the_other_commands_to_the_hub(int nodes, double shareMax) =>
        Assert.InRange(Measure(nodes, Load.IncrAndScripts, seconds: 1.5).ShareOfJobs, 1.0 / nodes, shareMax);

    [Fact]
    [FullCheck]
    public void The_same_holds_for_27_nodes()
    {
        Requests_for_one_slot_spread_evenly_and_travel_in_batches(27, Load.Incr, 0.05, 0.8);
        Requests_for_one_slot_spread_evenly_and_travel_in_batches(27, Load.Set, 0.05, 0.8);
        A_few_scripts_across_slots_do_not_draw_the_other_commands_to_the_hub(27, 0.16);
    }

    [Fact]
    [FullCheck]
    public void Three_nodes_leave_all_slots_with_a_hub_that_keeps_meeting_new_ones() =>
        Assert.InRange(Measure(3, Load.IncrAndScripts, seconds: 1).ShareOfJobs, 0.8, 1);

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    [InlineData(27)]
    [FullCheck]
    public void Pipelines_that_keep_their_order_across_slots_run_at_the_hub(int nodes) =>
        Assert.InRange(Measure(nodes, Load.OrderedIncr, seconds: 0.3).ShareOfJobs, 0.9, 1);

    private static async Task SendWaveAsync(TestCluster cluster, int node, Load load, Random random)
    {
        var engine = cluster.Nodes[node].Engine;
        if (load == Load.Set)
        {
            var rest = Enumerable.Range(0, Wave).Select(_ => $"lww:{random.Next(Keys)}").Distinct();
            Assert.All(await Task.WhenAll(rest.Select(key => cluster.AskAsync(node, $"set {key} value"))), static ok =>
                Assert.Equal("OK", ok)
            );
            return;
        }

        var clients = Enumerable.Range(0, 16).Select(_ => new ClientState { OrdersAllSlots = true }).ToList();
        var replies = Enumerable
            .Range(0, Wave)
            .Select(number =>
                load == Load.IncrAndScripts && random.Next(100) == 0
                    ? engine.Commands.RunAsync(Words.Of("eval", Transfer, 2, NextKey(), NextKey()))
                : load == Load.OrderedIncr
                    ? engine.Commands.RunAsync(new Job([Words.Of("incr", NextKey()).Kept()]) { Client = clients[number / 16] })
                : engine.Commands.RunAsync(Words.Of("incr", NextKey()))
            )
            .Select(static reply => reply.AsTask());
        Assert.All(await Task.WhenAll(replies), static reply => Assert.IsType<Reply.Integer>(reply));

        string NextKey() => $"counter:{random.Next(Keys)}";
    }

    // Returns the number of requests, and the syncs of all nodes. A disk takes a millisecond for all writes that wait, which share a sync.
    private static async Task<(int Requests, int Syncs)> SendWavesAsync(TestCluster cluster, Load load, double seconds, Random random)
    {
        var nodes = cluster.Nodes.Count;
        var waves = (int)Math.Ceiling(seconds * RequestsPerSecond / (nodes * Wave));
        var stores = cluster.Nodes.ConvertAll(static node => node.Store);
        stores.ForEach(static store => store.Asked.Clear());
        stores.ForEach(static store => store.HoldWrites());
        var sending = Task.WhenAll(Enumerable.Range(0, nodes).Select(SendAllAsync));
        var syncs = 0;
        while (!sending.IsCompleted)
        {
            await cluster.PassAsync(1);
            foreach (var store in stores)
            {
                var waiting = store.Asked.Count;
                syncs += store.Asked.Exists(static write => write.Durability == Durability.Fsync) ? 1 : 0;
                store.Asked.Clear();
                store.ReleaseWrites(waiting);
            }
        }

        stores.ForEach(static store => store.ReleaseWrites());
        await sending;
        return (waves * nodes * Wave, syncs);

        async Task SendAllAsync(int node)
        {
            for (var wave = 0; wave < waves; wave++)
            {
                await Task.WhenAll(SendWaveAsync(cluster, node, load, random), cluster.PassAsync(1000 * nodes * Wave / RequestsPerSecond));
            }
        }
    }

    // The writes that a node coordinates: its share of those of its own clients, and all that others forward to it.
    private static double[] CoordinatedWrites(TestCluster cluster, int requests)
    {
        var counts = cluster.Nodes.ToDictionary(static node => node.Id, _ => (double)requests / cluster.Nodes.Count);
        foreach (var (from, to, request, _) in cluster.Fabric.Sent)
        {
            var forwarded = ((request as PeerRequest.Many)?.Each ?? [request]).OfType<PeerRequest.CoordinateWrite>().Count();
            counts[from] -= forwarded;
            counts[to] += forwarded;
        }

        return [.. counts.Values];
    }

    private Counts Measure(int nodes, Load load, double seconds)
    {
        var counts = default(Counts);
        var order = load == Load.OrderedIncr ? CommandOrder.All : CommandOrder.Slot;
        var shape = new ClusterShape(nodes) { IsLaidOut = true, Settings = new ClusterSettings(order, WithoutMajority.Merge) };
        TestCluster.Run(shape, async cluster =>
        {
            await cluster.PassAsync(1000);
            foreach (
                var (from, to) in Enumerable.Range(0, nodes).SelectMany(_ => Enumerable.Range(0, nodes), static (from, to) => (from, to))
            )
            {
                cluster.Link(from, to).Distance = Distance;
            }

            var random = new Random(1);
            await SendWavesAsync(cluster, load, load == Load.Set ? 0.01 : Math.Max(1, seconds), random);
            cluster.Fabric.Sent.Clear();
            var before = cluster.Nodes.ConvertAll(static node => node.Engine.Leader.Jobs.All);
            var (requests, syncs) = await SendWavesAsync(cluster, load, seconds, random);
            var jobs =
                load == Load.Set
                    ? CoordinatedWrites(cluster, requests)
                    : [.. cluster.Nodes.Select((node, index) => (double)(node.Engine.Leader.Jobs.All - before[index]))];

            // A call is two frames, and each frame has two ends.
            var calls = cluster.Fabric.Sent;
            var busiest = calls
                .SelectMany(static call => new[] { call.From, call.To })
                .CountBy(static node => node)
                .Max(static node => node.Value);
            counts = new Counts(
                jobs.Max() / jobs.Sum(),
                busiest / (2.0 * calls.Count),
                2.0 * calls.Count / requests,
                (double)syncs / requests
            );
        });
        output.WriteLine(
            FormattableString.Invariant(
                $"| {load} | {nodes} | {counts.ShareOfJobs:0.000} | {counts.ShareOfFrames:0.000} | {counts.Frames:0.000} | {counts.Syncs:0.000} |"
            )
        );
        return counts;
    }

    // The busiest node's shares, and the frames and syncs of all nodes for one request.
    private readonly record struct Counts(double ShareOfJobs, double ShareOfFrames, double Frames, double Syncs);
}
