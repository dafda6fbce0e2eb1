using Toystore.Node.Running;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Clusters whose leader writes each change to the copies at once, for tests of records and of what a partition finds.</summary>
internal static class Promptly
{
    /// <summary>Runs a scenario once the first node leads.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario)
    {
        var intervals = BehindIntervals.Default with { OfKeys = TimeSpan.Zero, OfElements = TimeSpan.Zero };
        TestCluster.Run(shape with { Seams = seams => shape.Seams(seams) with { Intervals = intervals } }, async cluster =>
        {
            await cluster.AskAsync(0, "exists first");
            await cluster.PassAsync(100);
            await scenario(cluster);
        });
    }
}
