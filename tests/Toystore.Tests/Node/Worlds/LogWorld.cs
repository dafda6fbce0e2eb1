using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Clusters with a log. The first node leads it at first.</summary>
internal static class LogWorld
{
    /// <summary>The time in which a healthy cluster writes all behind and cuts its log, in milliseconds.</summary>
    public const int Settling = 10_000;

    public static readonly ClusterShape Three = new() { HasLog = true };

    public static readonly ClusterShape Five = Three with { Members = 5 };

    /// <summary>Runs a scenario once the log has a leader.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario) => TestCluster.Run(shape, async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Equal(0, cluster.Leader());
            await scenario(cluster);
            Assert.DoesNotContain(cluster.Nodes.SelectMany(static node => node.Log.Collector.GetSnapshot()), IsError);
        });

    /// <summary>Runs a scenario with three nodes.</summary>
    public static void Run(Func<TestCluster, Task> scenario) => Run(Three, scenario);

    /// <summary>Returns the running node that leads the log; -1 if none does.</summary>
    public static int Leader(this TestCluster cluster) =>
        cluster.Nodes.FindIndex(static node => node is { IsUp: true, Engine.Log.Tenure: not null });

    /// <summary>Returns a node's copy of a key.</summary>
    public static async Task<Container> CopyAsync(this TestCluster cluster, int node, Key key)
    {
        var read = await cluster.Nodes[node].Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None);
        return read.Status == StoreReadStatus.Found && RecordFormat.TryDecode(StoreKey.Data(key), read.Bytes, out var container, out _)
            ? container
            : Container.Empty;
    }

    /// <summary>Returns the result of some work, and the milliseconds that it took.</summary>
    public static async Task<(T Result, double Milliseconds)> TimeAsync<T>(this TestCluster cluster, Func<Task<T>> work)
    {
        var began = cluster.Time.GetTimestamp();
        var result = await work();
        return (result, cluster.Time.GetElapsedTime(began).TotalMilliseconds);
    }

    private static bool IsError(FakeLogRecord record) => record.Level >= Microsoft.Extensions.Logging.LogLevel.Error;
}
