using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>Watches of collections whose elements are in the record of their key.</summary>
public sealed class PackedWatchTests
{
    private static readonly ClusterShape Five = new(5);

    [Fact]
    public void Each_change_of_a_hash_is_one_event_whether_its_fields_are_packed_or_not() => TestCluster.Run(Five, async cluster =>
        {
            using var watcher = await TestWatcher.StartAsync(cluster, 0);
            foreach (
                var request in (string[])["hset h a 1 b 2 c 3", "hset h a 4", "hdel h c", $"hset h b {new string('v', 3000)}", "hdel h b"]
            )
            {
                await cluster.AskAsync(1, request);
                Assert.Equal(["written h"], await watcher.TakeAsync(3000));
            }

            await cluster.AskAsync(1, "hdel h a");
            Assert.Equal(["deleted h"], await watcher.TakeAsync(3 * 60_000));
        });

    [Fact]
    public void A_packed_hash_from_before_the_watch_expires_once() => TestCluster.Run(Five, async cluster =>
        {
            await cluster.ExecAsync(1, "hset h a 1 b 2", "expire h 5");
            using var watcher = await TestWatcher.StartAsync(cluster, 0, "h");
            Assert.Empty(await watcher.TakeAsync(4000));
            Assert.Equal(["expired h"], await watcher.TakeAsync(3 * 60_000));
        });

    [Fact]
    public void A_field_that_expires_beside_packed_ones_is_reported_to_a_later_watch() => TestCluster.Run(Five, async cluster =>
        {
            await cluster.AskAsync(1, "hset h a 1 b 2");
            Assert.Equal("[1]", await cluster.AskAsync(1, "hexpire h 5 fields 1 a"));
            using var watcher = await TestWatcher.StartAsync(cluster, 0, "h");
            Assert.Empty(await watcher.TakeAsync(4000));
            Assert.Equal(["written h"], await watcher.TakeAsync(4000));
            Assert.Equal("[b=2]", await cluster.AskAsync(2, "hgetall h"));
        });
}
