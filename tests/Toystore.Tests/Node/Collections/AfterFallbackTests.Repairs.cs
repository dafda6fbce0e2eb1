using Toystore.Storage;
using Toystore.Tests.Node.Watching;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <content>A read that writes the head (collections.md, rule 9) is answered, and harms no other command.</content>
public sealed partial class AfterFallbackTests
{
    [Theory]
    [InlineData(StoreWrite.Full, 1)]
    [InlineData(StoreWrite.Full, 2)]
    [InlineData(StoreWrite.ReadOnly, 1)]
    [InlineData(StoreWrite.ReadOnly, 2)]
    internal void A_read_is_answered_although_one_of_two_disks_refuses_the_new_head(StoreWrite refusal, int owner) =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                var store = cluster.Nodes[owners[owner]].Store;
                store.Rule = _ => refusal;
                store.Writable = refusal;
                Assert.Equal("1", await cluster.AskAsync(owners[1], "sismember {t} a"));
                Assert.Equal("1", await cluster.AskAsync(owners[1], "sismember {t} a"));
            }
        );

    [Theory]
    [InlineData("set {t} v", "scard {t}", "get {t}", "v")]
    [InlineData("set {t} v px 1000", "scard {t}", "exists {t}", "0")]
    [InlineData("del {t}; hset {t} f v", "scard {t}", "hget {t} f", "v")]
    [InlineData("set {t} v", "sadd {t} c", "smembers {t}", "[a b c]")]
    public void A_write_on_the_smaller_side_loses_to_a_later_write_but_not_to_a_repair(
        string writes,
        string later,
        string read,
        string wanted
    ) =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                Join(cluster, owners[0], StandInOf(owners));
                foreach (var write in writes.Split("; "))
                {
                    Assert.Contains(await cluster.CallAsync(owners[0], write), (string[])["OK", "1"]);
                }

                await cluster.PassAsync(50);
                await AskPairAsync(cluster, owners[1], owners[2], later);
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal(wanted, await cluster.CallAsync(owners[2], read));
            }
        );

    [Theory]
    [InlineData("set {t} w", "get {t}", "w")]
    [InlineData("del {t}", "exists {t}", "0")]
    public void A_string_that_has_outlasted_a_repair_still_loses_to_a_later_write(string later, string read, string wanted) =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                int[] standIns = [.. Enumerable.Range(0, 5).Except(owners)];
                Join(cluster, owners[0], standIns[0]);
                Assert.Equal("OK", await cluster.CallAsync(owners[0], "set {t} v"));
                await cluster.PassAsync(50);
                await AskPairAsync(cluster, owners[1], owners[2], "scard {t}");
                await cluster.PassAsync(50);

                // The stand-in with the string joins the majority, while the smaller side writes again.
                cluster.Heal();
                cluster.Part(owners[0], standIns[1]);
                Assert.Contains(await cluster.CallAsync(owners[0], later), (string[])["OK", "1"]);
                await cluster.PassAsync(20_000);
                Assert.Equal("v", await cluster.CallAsync(owners[2], "get {t}"));
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal(wanted, await cluster.CallAsync(owners[2], read));
            }
        );

    [Fact]
    public void A_watch_reports_the_string_that_a_repair_had_hidden() =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                using var watcher = await TestWatcher.StartAsync(cluster, owners[1], "{t}", new() { IncludesValues = true });
                Join(cluster, owners[0], StandInOf(owners));
                Assert.Equal("OK", await cluster.CallAsync(owners[0], "set {t} v"));
                await cluster.PassAsync(50);
                await AskPairAsync(cluster, owners[1], owners[2], "scard {t}");
                cluster.Heal();
                Assert.Equal("written {t} v", (await watcher.TakeAsync(20_000))[^1]);
            }
        );

    [Fact]
    public void A_read_repairs_the_head_although_its_collection_is_evicted_after_each_round() =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                var other = cluster.KeyWhere(each => each.SequenceEqual(owners));
                await cluster.AskAsync(owners[1], $"sadd {other} x");
                cluster.Link(owners[1], owners[2]).Distance = TimeSpan.FromMilliseconds(1);
                cluster.Link(owners[2], owners[1]).Distance = TimeSpan.FromMilliseconds(3);
                var reading = cluster.AskAsync(owners[2], "scard {t}");
                for (var evictions = 0; evictions < 100 && !reading.IsCompleted; evictions++)
                {
                    await cluster.AskAsync(owners[1], $"scard {other}");
                }

                Assert.True(reading.IsCompleted);
                Assert.Equal("2", await reading);
            }
        );

    [Theory]
    [InlineData(5)]
    [InlineData(15)] // the owners have the notice of the SET
    [InlineData(25)] // the SET has its dot, and is on its way
    public void A_read_that_repairs_the_head_does_not_undo_a_SET(int readAt) =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                foreach (var link in owners[1..].Select(owner => cluster.Link(owners[0], owner)))
                {
                    link.Rule = static _ => Passage.Deliver;
                    link.Believed = null;
                    link.Distance = TimeSpan.FromMilliseconds(10);
                }

                var setting = cluster.CallAsync(owners[0], "set {t} v");
                await cluster.PassAsync(readAt);
                Assert.Contains(await cluster.AskAsync(owners[1], "scard {t}"), (string[])["2", "WRONGTYPE"]);
                Assert.Equal("OK", await setting);
                Assert.Equal("v", await cluster.CallAsync(owners[1], "get {t}"));
            }
        );
}
