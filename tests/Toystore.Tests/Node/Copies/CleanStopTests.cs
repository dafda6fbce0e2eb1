using Microsoft.Extensions.Logging;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>A node that stops does not take the reads that it cuts short for damage.</summary>
public sealed class CleanStopTests
{
    [Fact]
    public void A_read_of_a_closed_store_has_no_answer_and_reports_nothing() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1), async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            var node = cluster.Nodes[0];
            node.Store.HoldReads();
            var underWay = node.Engine.Coordination.Replica.ReadAsync("k", default);
            await cluster.StopAsync(0);
            node.Store.EndsReads = new ObjectDisposedException("store");
            node.Store.ReleaseReads();
            Assert.True((await underWay).Unknowing);
            Assert.DoesNotContain(node.Log.Collector.GetSnapshot(), static line => line.Level >= LogLevel.Warning);
        });

    [Fact]
    public void A_node_that_is_stopped_while_it_reads_its_disk_records_no_loss() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            await cluster.StopAsync(0);
            var node = cluster.Nodes[0];
            var starting = cluster.StartAsync(0, static store => store.HoldReads());
            await cluster.PassAsync(60_000);
            await starting;
            node.Log.Collector.Clear();
            var stopping = cluster.StopAsync(0);
            await cluster.PassAsync(60_000);
            node.Store.EndsReads = new OperationCanceledException();
            node.Store.ReleaseReads();
            await stopping;
            Assert.Empty(
                node.Log.Collector.GetSnapshot().Where(static line => line.Level >= LogLevel.Warning).Select(static line => line.Message)
            );
            Assert.Empty(node.Store.Asked);
        });
}
