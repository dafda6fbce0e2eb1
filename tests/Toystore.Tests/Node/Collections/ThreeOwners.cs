using Toystore.Commands;
using Toystore.Node.Collections;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Three nodes, N = 3, R = W = 2, for tests of collections in the slot of the key <c>{t}</c>.</summary>
internal static class ThreeOwners
{
    /// <summary>The place of the member <c>b</c> of the set <c>{t}</c>.</summary>
    public static readonly StoreKey Added = StoreKey.Data(new ElementRecords("{t}").KeyOf(Element.Of("b"u8, default)));

    /// <summary>Runs a scenario, which is given the owners of that slot. The first of them leads.</summary>
    public static void Run(Func<TestCluster, int[], Task> scenario) =>
        Promptly.Run(new ClusterShape(), cluster => scenario(cluster, [0, 1, 2]));

    /// <summary>Returns the numbers below <paramref name="count"/>, as words of a request.</summary>
    public static string Members(int count) => string.Join(' ', Enumerable.Range(0, count));

    /// <summary>Returns the record of <see cref="Added"/> on a node's disk.</summary>
    public static async Task<ReadOnlyMemory<byte>> RecordAsync(TestCluster cluster, int node) =>
        (await cluster.Nodes[node].Store.Kept.GetAsync(Added, CancellationToken.None)).Bytes;
}
