using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Node.Copies;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Node;

public sealed class HangingStoreTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_whose_disk_hangs_is_not_ready_and_says_why()
    {
        var store = new FaultyStore(new MemoryStore());
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            OpenStore = _ => Task.FromResult<IStore>(store),
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        await using var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(Cancel);
        await RedisServer.UntilAsync("the node has started", () => Task.FromResult(node.Problem is null));
        store.Writable = StoreWrite.Full;
        Assert.Null(node.Problem);
        store.Writable = StoreWrite.Overloaded;
        Assert.Equal("The disk is Overloaded.", node.Problem);
        store.Writable = StoreWrite.Done;
    }

    [Fact]
    public void What_is_wrong_with_a_disk_shows_in_the_metrics_even_if_it_takes_writes()
    {
        using var meter = new Meter("test");
        var store = new FaultyStore(new MemoryStore());
        StoreMetrics.Publish(meter, store, isSlow: static () => false);
        Assert.Equal((0, 0), Measured());
        store.Problem = "The disk has been at one read for 5 s.";
        Assert.Equal((0, 1), Measured());
        store.Writable = StoreWrite.Overloaded;
        Assert.Equal((1, 1), Measured());

        (double Refusing, double Problem) Measured()
        {
            var (heard, _) = MeterReading.Collect(meter);
            return (heard["toystore.store.refusing"], heard["toystore.store.problem"]);
        }
    }
}
