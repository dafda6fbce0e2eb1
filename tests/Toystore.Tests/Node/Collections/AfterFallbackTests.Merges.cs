using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <content>The tidier's merge of concurrent heads is a repair (collections.md, rule 10), whether or not elements are packed.</content>
public sealed partial class AfterFallbackTests
{
    [Theory]
    [InlineData("1 sadd {t} b; 2 sadd {t} c; 0 set {t} v", "get {t}", "v")]
    [InlineData("1 sadd {t} b; 2 sadd {t} c; 0 del {t}; 0 hset {t} f v", "hgetall {t}", "[f=v]")]
    [InlineData("1 sadd {t} b; 0 set {t} v; 2 sadd {t} c", "smismember {t} b c", "[1 1]")]
    public void A_merged_head_is_as_old_as_its_last_write(string writes, string read, string wanted) =>
        AssertAfterMerge(writes, read, wanted);

    [Fact]
    public void A_SET_loses_to_a_later_DEL_whose_tombstone_a_merge_has_replaced() =>
        AssertAfterMerge("1 sadd {t} b; 0 set {t} v; 2 del {t}", "sismember {t} b", "1");

    [Fact]
    public void Full_disks_drop_a_repair_that_hides_a_string() =>
        AssertAfterMerge("1 sadd {t} b; 2 sadd {t} c; 0 set {t} v", "get {t}", "v", async (cluster, owners) =>
        {
            Assert.Equal("WRONGTYPE", await cluster.CallAsync(owners[0], "get {t}"));
            cluster.Nodes.ForEach(static node =>
                node.Store.Rule = static batch =>
                    batch.MakesRoom || batch.Changes[0].Key.Area == StoreArea.System ? StoreWrite.Done : StoreWrite.Full
            );
        });

    [Fact]
    public void A_read_after_a_restart_has_a_repair_dropped_that_hides_a_string() =>
        AssertAfterMerge("1 sadd {t} b; 2 sadd {t} c; 0 set {t} v", "get {t}", "v", async (cluster, owners) =>
        {
            foreach (var owner in owners)
            {
                Assert.Equal("WRONGTYPE", await cluster.CallAsync(owner, "get {t}"));
            }

            await cluster.PassAsync(20);
            await Task.WhenAll(owners.Select(cluster.StopAsync));
            await Task.WhenAll(owners.Select(cluster.StartAsync));
            await cluster.PassAsync(20_000);
            await cluster.CallAsync(owners[2], "scard {t}");
        });

    // Each write begins with the number of the owner that takes it, with a stand-in of its own. Owners 1 and 2 merge theirs before owner 0
    // is back.
    private static void AssertAfterMerge(string writes, string read, string wanted, Func<TestCluster, int[], Task>? whenHealed = null) =>
        Unpacked.RunAlsoPacked(Five with { Members = 6 }, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            int[] standIns = [.. Enumerable.Range(0, 6).Except(owners)];
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            foreach (var write in writes.Split("; "))
            {
                var owner = write[0] - '0';
                Join(cluster, owners[owner], standIns[owner]);
                Assert.Contains(await cluster.CallAsync(owners[owner], write[2..]), (string[])["OK", "1"]);
                await cluster.PassAsync(5);
            }

            Assert.Equal("1", await AskMajorityAsync(cluster, [.. owners[1..], .. standIns[1..]], "sismember {t} b"));
            await cluster.PassAsync(5000);
            cluster.Heal();
            await (whenHealed?.Invoke(cluster, owners) ?? Task.CompletedTask);
            await cluster.PassAsync(20_000);
            Assert.Equal(wanted, await cluster.CallAsync(owners[2], read));
        });
}
