using Toystore.Core.Placement;
using Toystore.Tests.Node.Watching;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// A quorum request's allocations on all three nodes, including the simulated network and disks. The limits are 10% above the highest
/// measurement, because the runtime's optimizations depend a little on what ran before.
/// </summary>
public sealed class AllocationTests
{
    private const int Requests = 2000;
    private const int Attempts = 30; // the first ones run code that the runtime has not optimized yet, which allocates more

    [Fact]
    public void A_read_allocates_little() =>
        Check(2700, cluster =>
            cluster[0].GetAsync("k", new ReadOptions { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true }).AsTask()
        );

    [Fact]
    public void A_write_allocates_little() =>
        Check(9300, cluster =>
            cluster[0]
                .PutAsync("k", new Value(new byte[100]), new WriteOptions { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true })
                .AsTask()
        );

    private static void Check(long bytesMax, Func<TestCluster, Task> request) =>
        Dynamo.Run(async cluster =>
        {
            // A watcher that has left costs nothing.
            (await TestWatcher.StartAsync(cluster, 0)).Dispose();
            await cluster.PassAsync(100);
            await cluster.PutAsync(0, "k", new string('v', 100));
            var each = long.MaxValue;
            for (var attempt = 0; attempt < Attempts && each > bytesMax; attempt++)
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                for (var i = 0; i < Requests; i++)
                {
                    await request(cluster);
                }

                each = Math.Min(each, (GC.GetAllocatedBytesForCurrentThread() - before) / Requests);
            }

            TestContext.Current.TestOutputHelper?.WriteLine($"{each} bytes for each request");
            Assert.True(
                each <= bytesMax,
                $"{each} bytes for each request, and no more than {bytesMax} are wanted. A trace of allocations shows what is new"
            );
        });
}
