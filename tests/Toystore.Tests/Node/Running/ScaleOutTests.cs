using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>
/// The spread of the work under <c>order slot</c>, in counts. Each node sends waves of 16 pipelines of 16 <c>INCR</c>s of random keys,
/// 50,000 a second in all, over links that take 1 ms. Each test prints its figures for docs/scaling.md.
/// </summary>
[Slow]
public sealed class ScaleOutTests(ITestOutputHelper output)
{
    private const int Minute = 60_000;
    private const int Wave = 256;
    private const int Keys = 100_000;
    private const double RequestsPerSecond = 50_000;
    private const string Transfer = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])";

    [Theory]
    [InlineData(9, true, 0.36)]
    [InlineData(27, true, 0.13)]
    [InlineData(27, false, 0.05)]
    public void Commands_of_one_slot_spread_over_all_logs(int nodes, bool isLaidOut, double shareMax) =>
        SetLogWorld.Run(SetLogWorld.Six with { Members = nodes, IsLaidOut = isLaidOut }, async cluster =>
            Assert.InRange(await BusiestShareAsync(cluster, seconds: 0.3, hasScripts: false), 1.0 / nodes, shareMax)
        );

    [Fact]
    public void One_percent_of_scripts_across_sets_does_not_draw_the_slots_to_the_main_log() =>
        SetLogWorld.Run(SetLogWorld.Six with { Members = 9 }, async cluster =>
        {
            Assert.InRange(await BusiestShareAsync(cluster, seconds: 3, hasScripts: true), 1.0 / 9, 0.45);
            output.WriteLine($"slots at the main log: {cluster.SlotsAtMain()}");
            Assert.InRange(cluster.SlotsAtMain(), 1, Slot.Count / 10);
        });

    [Fact]
    public void Set_logs_cost_an_idle_cluster_next_to_nothing()
    {
        var shape = SetLogWorld.Six with { Members = 12, IsLaidOut = false };
        var withOneLog = 0;
        LogWorld.Run(shape with { Settings = null }, async cluster => withOneLog = await IdleCallsAsync(cluster));
        SetLogWorld.Run(shape, async cluster =>
        {
            await BusiestShareAsync(cluster, seconds: 0.3, hasScripts: false);
            Assert.InRange(await IdleCallsAsync(cluster), 1, 1.05 * withOneLog);
        });
    }

    [Fact]
    [FullCheck]
    public void A_hundred_nodes_with_thousands_of_owner_sets_work_and_rest() =>
        SetLogWorld.Run(SetLogWorld.Six with { Members = 100, IsLaidOut = false }, async cluster =>
        {
            Assert.InRange(await BusiestShareAsync(cluster, seconds: 0.3, hasScripts: false), 0.01, 0.015);
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Fabric.Sent.Clear();
            await cluster.PassAsync(2000);
            var ofSetLogs = cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.ToVoter { Log.IsMain: false });
            output.WriteLine($"{ofSetLogs} of {cluster.Fabric.Sent.Count} calls in 2 s are between the voters of set logs");

            // The surveys' barriers are a second apart, and each takes four messages in each log. Heartbeats would take ten times that.
            Assert.InRange(ofSetLogs, 0, 3 * 4 * cluster.SetLogs().Count);
        });

    private static async Task SendWavesAsync(TestCluster cluster, int node, double seconds, bool hasScripts)
    {
        var random = new Random(node);
        var pause = 1000 * cluster.Nodes.Count * Wave / RequestsPerSecond;
        var clients = Enumerable.Range(0, 16).Select(static _ => new ClientState()).ToList();
        List<Task<Reply>> replies = [];
        for (var passed = 0.0; passed < 1000 * seconds; passed += pause)
        {
            for (var number = 0; number < Wave; number++)
            {
                var request =
                    hasScripts && random.Next(100) == 0 ? Words.Of("eval", Transfer, 2, NextKey(), NextKey()) : Words.Of("incr", NextKey());
                replies.Add(
                    cluster.Nodes[node].Engine.Commands.RunAsync(new Operation([request.Kept()]) { Client = clients[number / 16] }).AsTask()
                );
            }

            await cluster.PassAsync(pause);
        }

        Assert.All(await Task.WhenAll(replies), static reply => Assert.IsType<Reply.Integer>(reply));

        string NextKey() => $"counter:{random.Next(Keys)}";
    }

    // Counts the operations that nodes send to each other, also those that are sent back.
    private async Task<double> BusiestShareAsync(TestCluster cluster, double seconds, bool hasScripts)
    {
        var nodes = Enumerable.Range(0, cluster.Nodes.Count).ToList();
        nodes.ForEach(from => nodes.ForEach(to => cluster.Link(from, to).Distance = TimeSpan.FromMilliseconds(1)));
        cluster.Fabric.Sent.Clear();
        await Task.WhenAll(nodes.Select(node => SendWavesAsync(cluster, node, seconds, hasScripts)));

        var received = cluster
            .Fabric.Sent.GroupBy(static sent => sent.To, static sent => sent.Request.Operations())
            .Select(Enumerable.Sum)
            .ToList();
        var share = (double)received.Max() / received.Sum();
        output.WriteLine(
            FormattableString.Invariant(
                $"{nodes.Count} nodes: share {share:0.000}, calls for each {(double)cluster.Fabric.Sent.Count / received.Sum():0.00}"
            )
        );
        return share;
    }

    private async Task<int> IdleCallsAsync(TestCluster cluster)
    {
        // Floors pass the last writes within minutes. After that, members survey and compare only in every tenth turn.
        await cluster.PassAsync(5 * Minute);
        cluster.Fabric.Sent.Clear();
        await cluster.PassAsync(10 * Minute);
        var kinds = cluster.Fabric.Sent.CountBy(static sent =>
            $"{sent.Request.GetType().Name}{(sent.Request is PeerRequest.ToLog { Log.IsMain: false } ? " of set logs" : "")}"
        );
        output.WriteLine(
            $"{cluster.Nodes.Count} nodes, {cluster.SetLogs().Count} set logs, calls in ten idle minutes: {string.Join(", ", kinds)}"
        );
        return cluster.Fabric.Sent.Count;
    }
}
