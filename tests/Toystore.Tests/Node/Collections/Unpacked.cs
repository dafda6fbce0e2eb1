using Toystore.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Clusters in which even a small collection has a record for each element.</summary>
internal static class Unpacked
{
    /// <summary>Runs a scenario with <see cref="ThreeOwners"/>.</summary>
    public static void Run(Func<TestCluster, int[], Task> scenario) => Run(new ClusterShape(), cluster => scenario(cluster, [0, 1, 2]));

    /// <summary>Runs a scenario in a cluster of any shape.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario) => Run(shape, PackingLimits.None, scenario);

    /// <summary>Runs a scenario with records, with one packed element beside them, and with the product's limits.</summary>
    public static void RunAlsoPacked(ClusterShape shape, Func<TestCluster, Task> scenario)
    {
        Run(shape, PackingLimits.None, scenario);
        Run(shape, PackingLimits.Default with { ElementsMax = 1 }, scenario);
        Run(shape, PackingLimits.Default, scenario);
    }

    /// <summary>Runs a scenario with given limits.</summary>
    public static void Run(ClusterShape shape, PackingLimits limits, Func<TestCluster, Task> scenario) =>
        Promptly.Run(shape with { Seams = seams => shape.Seams(seams) with { Packing = limits } }, scenario);
}
