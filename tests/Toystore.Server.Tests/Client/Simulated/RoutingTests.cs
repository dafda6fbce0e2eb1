using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Toystore.Client;
using Toystore.RateLimiting;

namespace Toystore.Tests.Client.Simulated;

/// <summary>Single rules of the client, on the fake cluster of <see cref="ClientPromiseTests"/>.</summary>
[Collection(nameof(ProcessWideListeners))]
public sealed class RoutingTests
{
    private const int Seed = 1;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    [Theory]
    [InlineData(NodePhase.Hung, "it does not answer")]
    [InlineData(NodePhase.Starting, "n1 is Starting")]
    [InlineData(NodePhase.Down, "refused")]
    public void The_client_logs_once_when_it_leaves_a_node_and_once_when_it_returns(NodePhase phase, string reason)
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = phase;
            world.StartCallers(8, Pause, FakeCallKind.Read, FakeCallKind.Write);
            await world.PassAsync(20);
            world.Cluster.Members[0].Phase = NodePhase.Up;
            world.Network.Wake();
            await world.PassAsync(10);
        });
        var log = world.Log.GetSnapshot();
        Assert.Equal([(3000, LogLevel.Warning), (3001, LogLevel.Information)], log.Select(static record => (record.Id.Id, record.Level)));
        Assert.Matches($"10.0.0.1:8101.*{reason}", log[0].Message);
    }

    [Fact]
    public void A_client_that_starts_on_one_side_of_a_partition_finds_the_other()
    {
        var world = new ClientWorld(Seed, Layout.Seeds);
        world.Cluster.CutOff.AddRange(world.Cluster.Members[..2]);
        world.Run(async () =>
        {
            await world.CallAsync(FakeCallKind.Publish);
            await world.PassAsync(1);
            world.StartCallers(4, Pause, FakeCallKind.Read, FakeCallKind.Increment);
            await world.PassAsync(5);
        });
        Assert.All(world.Cluster.Calls.Values, static call => Assert.Equal(FakeOutcome.Done, call.Outcome));
    }

    [Fact]
    public void A_call_that_most_owners_refuse_goes_to_no_further_node()
    {
        var world = new ClientWorld(Seed, Layout.Seeds);
        world.Run(async () =>
        {
            await world.CallAsync(FakeCallKind.Read);
            await world.PassAsync(1);
            var call = await world.CallAsync(FakeCallKind.Impossible);
            Assert.Equal((FakeOutcome.NotDone, 2), (call.Outcome, call.QuorumRefusals));
        });
    }

    [Theory]
    [InlineData(NodePhase.Down)]
    [InlineData(NodePhase.Hung)]
    public void A_read_settles_for_a_stale_answer_if_the_majority_gives_none(NodePhase majority)
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Cluster.ServesStaleReads = true;
        world.Cluster.CutOff.Add(world.Cluster.Members[0]);
        world.Cluster.Members[1..].ForEach(node => node.Phase = majority);
        world.Run(async () =>
        {
            var read = await world.CallAsync(FakeCallKind.Read);
            Assert.Equal(FakeOutcome.Stale, read.Outcome);
            Assert.InRange((read.Ended - read.Began - read.ClusterTime).TotalSeconds, 0, 1.5);
        });
    }

    [Fact]
    public void A_numbered_write_waits_for_a_hung_node_if_there_is_no_other()
    {
        var world = new ClientWorld(Seed, Layout.Name);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Hung;
            var call = world.CallAsync(FakeCallKind.Script);
            await world.PassAsync(3);
            world.Cluster.Members[0].Phase = NodePhase.Up;
            world.Network.Wake();
            Assert.Equal(FakeOutcome.Done, (await call).Outcome);
        });
    }

    [Fact]
    public void A_thousand_idle_queues_cost_no_more_connections_than_ten()
    {
        Assert.InRange(ConnectionsOf(queues: 1000), 1, ConnectionsOf(queues: 10));

        static int ConnectionsOf(int queues)
        {
            var world = new ClientWorld(Seed, Layout.Listed, passesUpgrades: true);
            world.Run(async () =>
            {
                world.StartCallers(2 * queues, Pause, FakeCallKind.Wait);
                await world.PassAsync(12);
            });
            Assert.Empty(ClientOracle.ViolationsIn(world));
            return world.Network.Opened;
        }
    }

    [Fact]
    public void A_call_that_all_nodes_refuse_asks_each_once_and_none_is_avoided()
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            Assert.Equal(FakeOutcome.NotDone, (await world.CallAsync(FakeCallKind.Impossible)).Outcome);
            Assert.Equal(3, world.Cluster.Arrivals);

            var nodes = new HashSet<FakeNode>();
            for (var call = 0; call < 3; call++)
            {
                nodes.Add((await world.CallAsync(FakeCallKind.Read)).Connection!.Node);
            }

            Assert.Equal(3, nodes.Count);
        });
        Assert.Empty(world.Log.GetSnapshot());
    }

    [Fact]
    public void Retries_and_unknown_writes_are_counted()
    {
        using var retries = new MetricCollector<long>(null, ToystoreClientSettings.TelemetryName, "toystore.client.retries");
        using var unknown = new MetricCollector<long>(null, ToystoreClientSettings.TelemetryName, "toystore.client.unknown_writes");
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Hung;
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => world.CallAsync(FakeCallKind.Publish)));
            await world.CallAsync(FakeCallKind.Impossible);
        });
        Assert.Equal(["refused"], retries.GetMeasurementSnapshot().Select(static each => each.Tags["reason"]));
        Assert.Equal(1, unknown.GetMeasurementSnapshot().Sum(static each => each.Value));
    }

    [Fact]
    public void A_write_that_is_sent_late_gets_its_whole_timeout()
    {
        var world = new ClientWorld(Seed, Layout.Name);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Down;
            world.Cluster.Load = Load.Slow;
            var write = world.CallAsync(FakeCallKind.Write);
            await world.PassAsync(4.5);
            world.Cluster.Members[0].Phase = NodePhase.Up;
            Assert.Equal(FakeOutcome.Done, (await write).Outcome);
        });
    }

    [Fact]
    public void A_command_that_waits_for_a_node_can_be_cancelled()
    {
        var world = new ClientWorld(Seed, Layout.Name);
        world.Run(async () =>
        {
            using var stop = new CancellationTokenSource();
            world.Cluster.Members[0].Phase = NodePhase.Down;
            world.Cluster.Calls.Add("n", new FakeCall("n", FakeCallKind.Increment, default, default));
            var increment = world.Client.IncrementAsync("n", 1, stop.Token).AsTask();
            await world.PassAsync(1);
            stop.Cancel();
            await world.PassAsync(0.001);
            Assert.True(increment.IsCanceled);
        });
    }

    [Fact]
    public void Calls_that_a_node_keeps_refusing_for_its_own_trouble_keep_their_connections()
    {
        var world = new ClientWorld(Seed, Layout.Name, passesUpgrades: false);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = NodePhase.Starting;
            world.StartCallers(10, Pause, FakeCallKind.Write);
            await world.PassAsync(20);
            Assert.InRange(world.Network.Opened, 1, world.Cluster.Arrivals / 10);
        });
    }

    [Theory]
    [InlineData(NodePhase.Down)]
    [InlineData(NodePhase.Vanished)]
    public void A_rate_limiter_that_fails_open_does_not_wait_for_nodes_that_are_down(NodePhase first)
    {
        var world = new ClientWorld(Seed, Layout.Listed);
        world.Run(async () =>
        {
            world.Cluster.Members[0].Phase = first;
            await world.CallAsync(FakeCallKind.Read);
            await world.PassAsync(3);
            world.Cluster.Members[1..].ForEach(node => new ClientFaults(world).Stop(node, NodePhase.Down));
            var began = world.Cluster.Now;
            var limit = RateLimit.FixedWindow(1, TimeSpan.FromDays(1)) with { AllowWithoutMajority = true };
            using var limiter = new ToystoreRateLimiter(world.Client, "limit", limit);
            Assert.True((await limiter.AcquireAsync(1, CancellationToken.None)).IsAcquired);
            Assert.InRange((world.Cluster.Now - began).TotalSeconds, 0, 0.1);
        });
    }

    [Theory]
    [InlineData(false, 30)]
    [InlineData(true, 75)]
    public void A_burst_of_reads_opens_few_connections(bool areLarge, int connectionsMax)
    {
        var world = new ClientWorld(Seed, Layout.Listed, passesUpgrades: true);
        world.Cluster.SendsReadsAlone = areLarge;
        world.Run(async () =>
        {
            var reads = await Task.WhenAll(Enumerable.Range(0, areLarge ? 3000 : 10_000).Select(_ => world.CallAsync(FakeCallKind.Read)));
            Assert.All(reads, static read => Assert.Equal(FakeOutcome.Done, read.Outcome));
            Assert.InRange(world.Network.Opened, 3, connectionsMax);
        });
    }

    [Fact]
    public void A_listed_node_that_is_down_is_not_drained_at_another_member()
    {
        var world = new ClientWorld(Seed, Layout.Seeds);
        world.Run(async () =>
        {
            await world.CallAsync(FakeCallKind.Read);
            await world.PassAsync(1);
            world.Cluster.Members[..2].ForEach(node => new ClientFaults(world).Stop(node, NodePhase.Down));
            Assert.Matches("n[345]", (await world.Client.StatusAsync(CancellationToken.None)).Asked);
            var drain = world.Client.DrainAsync(CancellationToken.None).AsTask();
            await Task.WhenAny(drain);
            Assert.StartsWith("No node accepts a connection", drain.Exception!.InnerException!.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Disposing_of_a_client_ends_its_calls_its_probes_and_its_connections()
    {
        var world = new ClientWorld(Seed, Layout.Seeds, passesUpgrades: true);
        world.Run(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => world.CallAsync(FakeCallKind.Read)));
            await world.PassAsync(1);
            world.Cluster.Members.ForEach(static node => node.Phase = NodePhase.Hung);
            var sent = world.CallAsync(FakeCallKind.Write);
            await world.PassAsync(2);
            var waiting = world.CallAsync(FakeCallKind.Write);
            await world.PassAsync(0.5);

            world.Client.Dispose();
            await world.PassAsync(0.1);
            Assert.True(sent.IsCompleted && waiting.IsCompleted);
            Assert.Equal([FakeOutcome.Unknown, FakeOutcome.NotDone], [(await sent).Outcome, (await waiting).Outcome]);
            await world.PassAsync(10);
            Assert.All(world.Network.Connections, static connection => Assert.True(connection.IsClosed));

            var steps = world.Loop.Steps;
            await world.PassAsync(120);
            Assert.InRange(world.Loop.Steps - steps, 0, 20); // timers that were disposed of still take a step
        });
    }
}
