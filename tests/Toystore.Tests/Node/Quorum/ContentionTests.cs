using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Requests of all protocols for one key.</summary>
public sealed class ContentionTests
{
    private static CancellationToken Cancel => CancellationToken.None;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    [InlineData(5, 3)]
    [InlineData(5, 5)]
    public void A_healthy_cluster_refuses_nothing_because_clients_contend_for_a_key(int members, int copies) =>
        TestCluster.Run(new ClusterShape(members, copies, (copies / 2) + 1, (copies / 2) + 1), async cluster =>
        {
            var random = DelayLinks(cluster);
            await Task.WhenAll(Enumerable.Range(0, 12).Select(client => ContendAsync(cluster, client % members, "lww:hot", random, 60)));
            Assert.Equal(0, Fallbacks(cluster));
        });

    [Theory]
    [InlineData("lww:hot")]
    [InlineData("new:hot")]
    public void All_protocols_see_the_same_value_after_racing_writes_and_deletes(string key) =>
        LogWorld.Run(async cluster =>
        {
            var random = DelayLinks(cluster);
            for (var race = 0; race < 40; race++)
            {
                await Task.WhenAll(Enumerable.Range(0, 6).Select(client => ContendAsync(cluster, client % 3, key, random, requests: 1)));
                await cluster.PassAsync(race % 4 == 0 ? 1200 : 0);
                var shown = await cluster.CallAsync(race % 3, $"get {key}");
                foreach (var options in (ReadOptions[])[new(), new() { R = 2 }, new() { R = 3 }])
                {
                    var read = await cluster[random.Next(3)].GetAsync(key, options);
                    Assert.Equal(shown, read is ReadOutcome.NotFound ? "nil" : TestCluster.Text(read));
                }
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_partition_an_update_starts_from_what_a_read_returns(bool isDeleteLast) =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(4) && !owners.Contains(3), "new:");
            await cluster.PutAsync(0, key, "1");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(3, 4);
            await cluster.PassAsync(5000);
            await cluster.PutAsync(4, key, "20");
            await cluster.PassAsync(100);
            Assert.Equal(isDeleteLast ? "1" : "OK", await cluster.CallAsync(0, isDeleteLast ? $"del {key}" : $"set {key} 30"));
            cluster.Heal();
            await cluster.PassAsync(LogWorld.Settling);

            var read = await cluster[1].GetAsync<int?>(key, cancellationToken: Cancel);
            Assert.Equal($"{read ?? (object)"nil"}", await cluster.CallAsync(2, $"get {key}"));
            await cluster[1].UpdateAsync<int?>(key, static value => (value ?? 0) + 1, cancellationToken: Cancel);
            Assert.Equal($"{(read ?? 0) + 1}", await cluster.CallAsync(2, $"get {key}"));
        });

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void The_setting_refuse_ends_fallbacks_and_stale_reads_for_Redis_clients_only(int node) =>
        LogWorld.Run(
            LogWorld.Five with
            {
                Settings = new ClusterSettings(CommandOrder.Slot, WithoutMajority.Refuse),
                Set = static options => options.StaleReads = true,
            },
            async cluster =>
            {
                var key = cluster.KeyWhere(static owners => owners.Max() == 2, "lww:");
                Assert.Equal("OK", await cluster.CallAsync(node, $"set {key} 2"));
                await cluster.PassAsync(LogWorld.Settling);
                cluster.Part(2, 4);
                Assert.StartsWith("CLUSTERDOWN", await cluster.CallAsync(node, $"set {key} 50"), StringComparison.Ordinal);
                Assert.Equal("2", await cluster.ReadAsync(node, key));
                await cluster.PutAsync(node, key, "60");
                Assert.StartsWith("CLUSTERDOWN", await cluster.CallAsync(node, $"get {key}"), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_node_that_reaches_a_majority_does_not_fall_back_because_an_owner_is_cut_off() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            cluster.Cut(2, 0);
            cluster.Cut(2, 1);
            for (var value = 0; value < 20; value++)
            {
                Assert.Equal("OK", await cluster.CallAsync(4, $"set {key} {value}"));
                Assert.Equal($"{value}", await cluster.CallAsync(0, $"get {key}"));
            }

            Assert.Equal(0, Fallbacks(cluster));
        });

    private static Random DelayLinks(TestCluster cluster)
    {
        var random = new Random(1);
        var members = cluster.Nodes.Count;
        for (var link = 0; link < members * members; link++)
        {
            cluster.Link(link / members, link % members).Delay = () => TimeSpan.FromMilliseconds(random.NextDouble() * 3);
        }

        return random;
    }

    private static async Task ContendAsync(TestCluster cluster, int node, Key key, Random random, int requests)
    {
        for (var request = 0; request < requests; request++)
        {
            await cluster.PassAsync(random.Next(3 + (4 * request)));
            var value = $"{random.Next(1000)}";
            var reply = random.Next(8) switch
            {
                0 => await cluster.CallAsync(node, $"incr {key}"),
                1 => await cluster.CallAsync(node, $"del {key}"),
                2 => TextOf(await cluster[node].DeleteAsync(key)),
                3 or 4 => TextOf(await cluster[node].PutAsync(key, TestCluster.Value(value))),
                5 => await cluster.CallAsync(node, $"get {key}"),
                _ => await cluster.CallAsync(node, $"set {key} {value}"),
            };
            Assert.Matches(@"^(OK|nil|\d+)$", reply);
        }
    }

    private static long Fallbacks(TestCluster cluster) => cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks);

    private static string TextOf(WriteOutcome outcome) => outcome is WriteOutcome.Done ? "OK" : Asking.Text(Errors.Of(outcome));
}
