using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Eviction;

/// <summary>The whole database is a marked cache. A key was given 1,000 s, and is refreshed 5 s later.</summary>
public sealed class CacheRefreshTests
{
    [Theory]
    [InlineData("set k v", "expire k 1000", 995)]
    [InlineData("hset k f v", "expire k 1000", 995)]
    [InlineData("hset k f v", "pexpire k 1000000", 995)]
    [InlineData("hset k f v", "expire k 1005 gt", 995)]
    [InlineData("hset k f v", "expire k 1006", 1006)]
    [InlineData("hset k f v", "expire k 994", 994)]
    [InlineData("hset k f v", "expire k 0", -2)]
    [InlineData("hset k f v", "eval return(redis.call('expire','k',1000)) 1 k", 1000)]
    [InlineData("set lock:{a} v", "expire lock:{a} 1000", 1000)]
    public void Only_a_lone_refresh_that_adds_under_one_percent_is_not_written(string write, string refresh, int secondsLeft) =>
        Run(write, async (cluster, key) =>
        {
            Assert.Equal("1", await cluster.AskAsync(1, refresh));
            Assert.Equal($"{secondsLeft}", await cluster.AskAsync(2, $"ttl {key}"));
        });

    [Fact]
    public void A_refresh_in_a_transaction_is_written() => Run("hset k f v", async (cluster, _) =>
        {
            Assert.Equal("[1]", await cluster.ExecAsync(1, "expire k 1000"));
            Assert.Equal("1000", await cluster.AskAsync(2, "ttl k"));
        });

    [Fact]
    public void A_key_that_is_refreshed_often_never_loses_more_than_one_percent() => Run("hset k f v", async (cluster, _) =>
        {
            for (var second = 0; second < 30; second++)
            {
                Assert.Equal("1", await cluster.AskAsync(1, "expire k 1000"));
                Assert.InRange(int.Parse(await cluster.AskAsync(2, "ttl k"), provider: null), 990, 1000);
                await cluster.PassAsync(1000);
            }
        });

    private static void Run(string write, Func<TestCluster, string, Task> scenario) =>
        TestCluster.Run(
            new ClusterShape
            {
                Settings = new(CommandOrder.All, WithoutMajority.Merge) { Caches = CacheMarks.None.With(new(0, "", 1 << 20)) },
            },
            async cluster =>
            {
                var key = write.Split(' ')[1];
                await cluster.AskAsync(0, write);
                Assert.Equal("1", await cluster.AskAsync(0, $"expire {key} 1000"));
                await cluster.PassAsync(5000);
                await scenario(cluster, key);
            }
        );
}
