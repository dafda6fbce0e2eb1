using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Operators;

public sealed class RegionLagTests
{
    [Fact]
    public void A_write_of_the_log_is_owed_until_the_region_has_it_although_the_log_is_cut() =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan()), static async cluster =>
        {
            await cluster.PassAsync(15_000);
            cluster.LinksBetween("east", "west").Concat(cluster.LinksBetween("west", "east")).Set(Passage.LoseRequest);
            await cluster.AskAsync(0, "incr k");
            await cluster.PassAsync(30_000);
            var lag = await LagAsync();
            Assert.Equal(3, lag.Writes);
            Assert.InRange(lag.OldestSeconds, 29, 31);

            cluster.Heal();
            await cluster.PassAsync(30_000);
            Assert.DoesNotContain('-', await cluster.CopiesInAsync("west", "k"));
            Assert.Equal(new RegionLag("west", 0, 0), await LagAsync());

            async Task<RegionLag> LagAsync() =>
                Assert.Single((await cluster.Nodes[0].Engine.View.StatusAsync()).Members[cluster.Leader()].Node!.Lag!);
        });

    [Theory]
    [InlineData(1, 3)]
    [InlineData(500 << 10, 0)] // beyond the hint limit
    public void A_write_is_owed_until_a_hint_or_a_repair_has_brought_it(int bytes, int hints)
    {
        using var meter = new Meter("lag");
        using var backlog = new MetricCollector<long>(meter, "toystore.region.backlog");
        using var lag = new MetricCollector<double>(meter, "toystore.region.lag");
        var shape = ClusterShape.Of(new RegionPlan()) with { Meter = meter, Set = options => options.HintBytesMax = 1 << 20 };
        TestCluster.Run(shape, async cluster =>
        {
            await cluster.PassAsync(15_000);
            cluster.LinksBetween("east", "west").Concat(cluster.LinksBetween("west", "east")).Set(Passage.LoseRequest);
            await cluster.PutAsync(0, "k", new string('v', bytes));
            Assert.Equal((3, 0), Measure()); // queued
            await cluster.PassAsync(500);
            Assert.Equal((3, 0.5), Measure()); // in flight
            await cluster.PassAsync(29_500);
            Assert.Equal((3, hints), (Measure().Writes, cluster.CountHints(0)));
            Assert.InRange(Measure().Seconds, 27, 30);
            Assert.Equal("west", lag.LastMeasurement!.Tags["toystore.region.target"]);

            cluster.Heal();
            await cluster.PassAsync(30_000);
            Assert.DoesNotContain('-', await cluster.CopiesInAsync("west", "k"));
            Assert.Equal([new RegionLag("west", 0, 0)], (await cluster.Nodes[0].Engine.View.StatusAsync()).Members[0].Node!.Lag);
        });

        (long Writes, double Seconds) Measure()
        {
            backlog.RecordObservableInstruments();
            lag.RecordObservableInstruments();
            return (backlog.LastMeasurement!.Value, Math.Round(lag.LastMeasurement!.Value, 1));
        }
    }
}
