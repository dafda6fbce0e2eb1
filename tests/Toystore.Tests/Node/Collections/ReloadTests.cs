using System.Diagnostics.Metrics;
using Toystore.Tests.Node.Operators;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>A node with twelve large lists, and memory for eight. Each page of a load takes 100 ms.</summary>
public sealed class ReloadTests
{
    private const int Lists = 12;
    private const int Stable = 7;
    private const int Items = 2500; // of 250 bytes: 0.9 MB of memory

    [Theory]
    [InlineData(1)]
    [InlineData(Lists)]
    public void Pushes_to_all_lists_reload_only_those_that_do_not_fit(int atOnce) =>
        Run(async cluster =>
        {
            for (var pass = 1; pass <= 4; pass++)
            {
                await cluster.PassAsync(250); // until the leader lets go of what its cache has evicted
                var before = cluster.Nodes[0].Engine.CollectionReloads;
                foreach (var lists in Enumerable.Range(0, Lists).Chunk(atOnce))
                {
                    var lengths = await Task.WhenAll(lists.Select(list => cluster.AskAsync(0, $"rpush list{list} x")));
                    Assert.All(lengths, length => Assert.Equal($"{Items + pass}", length));
                }

                Assert.InRange(cluster.Nodes[0].Engine.CollectionReloads - before, Lists - 8, Lists - Stable + (atOnce > 1 ? 2 : 0));
            }
        });

    [Theory]
    [InlineData("exists list7 list8 list9", 3)]
    [InlineData("eval return(redis.call('llen','list7')+redis.call('llen','list8')+redis.call('llen','list9')) 1 list7", 3 * Items)]
    public void A_job_gets_all_of_its_lists_at_once_while_the_stable_ones_are_busy(string request, int reply) =>
        Run(async cluster =>
        {
            var job = cluster.AskAsync(0, request);
            await Task.WhenAll(Enumerable.Range(0, Stable).Select(KeepBusyAsync));
            Assert.Equal($"{reply}", await job);
            Assert.InRange(cluster.Nodes[0].Engine.CollectionReloads, 3, Lists);

            async Task KeepBusyAsync(int list)
            {
                while (!job.IsCompleted)
                {
                    await cluster.AskAsync(0, $"llen list{list}");
                    await cluster.PassAsync(20);
                }
            }
        });

    [Fact]
    public void The_metrics_and_the_status_show_that_the_lists_do_not_fit()
    {
        using var meter = new Meter("collections");
        Run(
            async cluster =>
            {
                Assert.Equal(0, MeterReading.Collect(meter).Heard["toystore.collection.reloads"]);
                for (var push = 0; push < 8 * Lists; push++)
                {
                    await cluster.AskAsync(0, $"rpush list{push % Lists} x");
                }

                var metrics = MeterReading.Collect(meter).Heard;
                var reloads = metrics["toystore.collection.reloads"];
                Assert.InRange(reloads, 8 * (Lists - 8), 8 * (Lists - Stable));
                Assert.InRange(metrics["toystore.collection.reloaded"] / reloads, Items * 250, 1_000_000);
                Assert.Equal(7_600_000, metrics["toystore.collection.capacity"]);
                Assert.InRange(metrics["toystore.collection.memory"], Stable * Items * 250, 7_600_000);

                await cluster.PassAsync(10_000);
                await ProblemTests.AssertOneAsync(cluster, ClusterProblem.CollectionsDoNotFit, "memory of n1", "more memory");
                await cluster.PassAsync(60_000);
                await ProblemTests.AssertNoneAsync(cluster);
            },
            meter
        );
    }

    private static void Run(Func<TestCluster, Task> scenario, Meter? meter = null) =>
        TestCluster.Run(
            new ClusterShape(1, 1, 1, 1) { Meter = meter, Seams = static seams => seams with { CollectionCacheBytes = 7_600_000 } },
            async cluster =>
            {
                var items = string.Join(' ', Enumerable.Repeat(new string('x', 250), Items));
                for (var list = 0; list < Lists; list++)
                {
                    Assert.Equal($"{Items}", await cluster.AskAsync(0, $"rpush list{list} {items}"));
                }

                await cluster.PassAsync(LogWorld.Settling);
                cluster.Nodes[0].Store.Naming = () => cluster.PassAsync(100);
                await scenario(cluster);
            }
        );
}
