using Toystore.Core.Versions;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>What is left of a collection that has ended.</summary>
public sealed class TidyingTests
{
    [Theory]
    [InlineData("del")]
    [InlineData("expire")]
    [InlineData("plain delete")]
    public void Nothing_of_a_collection_is_left_on_any_disk_once_the_floor_has_passed_its_end(string end) =>
        Unpacked.Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} {Members(1200)}");
                if (end == "plain delete")
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("{t}"));
                }
                else
                {
                    Assert.Equal("1", await cluster.AskAsync(1, end == "del" ? "del {t}" : "expire {t} 1"));
                }

                await cluster.PassAsync(600_000);
                Assert.Equal((0, 0, 0), (await cluster.RecordsAsync(0), await cluster.RecordsAsync(1), await cluster.RecordsAsync(2)));
                Assert.All(cluster.Nodes, static node => Assert.Equal(0, node.Engine.CollectionBytes));
            }
        );

    // Entries live for ten seconds, and the floor passes them within two minutes more. The run is three times as long.
    [Theory]
    [InlineData("hset KEY absexp -1 sldexp -1 data x", 4)]
    [InlineData("rpush KEY a b", 3)]
    [InlineData("set KEY x", 1)]
    public void A_cache_with_ever_new_keys_stops_growing_in_memory_and_on_disk(string write, int recordsOfEntry) =>
        Unpacked.Run(new ClusterShape(Members: 1, N: 1, R: 1, W: 1), async cluster =>
        {
            const int EntriesMax = 130;
            var bytesOfEntry = 0L;
            for (var second = 0; second < 3 * EntriesMax; second++)
            {
                await WriteEntryAsync(cluster, write, $"entry{second:0000}");
                await cluster.PassAsync(10);
                if (second == 0)
                {
                    bytesOfEntry = cluster.Nodes[0].Engine.CollectionBytes;
                }

                Assert.InRange(await cluster.RecordsAsync(0), recordsOfEntry, EntriesMax * recordsOfEntry);
                Assert.InRange(cluster.Nodes[0].Engine.CollectionBytes, bytesOfEntry, EntriesMax * bytesOfEntry);
                await cluster.PassAsync(1000);
            }

            await cluster.PassAsync(EntriesMax * 1000);
            Assert.Equal((0, 0), (await cluster.RecordsAsync(0), cluster.Nodes[0].Engine.CollectionBytes));
        });

    // The elements are found by scans, or by their names if their slot has many other records.
    [Theory]
    [InlineData(200, "KEY", 0)]
    [InlineData(20, "{t}KEY", 1000)]
    public void Expired_collections_are_removed_in_few_writes(int entries, string key, int others) =>
        Unpacked.Run(new ClusterShape(Members: 1, N: 1, R: 1, W: 1), async cluster =>
        {
            await cluster.AskAsync(0, others > 0 ? $"sadd {{t}} {Members(others - 1)}" : "exists {t}");
            for (var number = 0; number < entries; number++)
            {
                var entry = key.Replace("KEY", $"{number}", StringComparison.Ordinal);
                await WriteEntryAsync(cluster, "hset KEY absexp -1 sldexp -1 data x", entry);
            }

            await cluster.PassAsync(300_000);
            Assert.Equal(others, await cluster.RecordsAsync(0));
            Assert.InRange(
                cluster.Nodes[0].Store.Asked.Count(static asked => asked.Batch.Changes[0] is { Delete: true, Key.Area: StoreArea.Data }),
                1,
                entries / 4
            );
        });

    [Fact]
    public void A_delete_frees_the_values_while_a_member_is_down_and_keeps_their_tombstones_until_it_is_back() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "hset {t} a 1 b 2");
                await cluster.PassAsync(10);
                cluster.Crash(owners[2]);
                Assert.Equal("1", await cluster.AskAsync(owners[0], "del {t}"));
                await cluster.PassAsync(600_000);
                foreach (var owner in owners[..2])
                {
                    Assert.True(RecordFormat.TryDecode(Added, await RecordAsync(cluster, owner), out var removed, out _));
                    Assert.Equal(ValueKind.Tombstone, Assert.Single(removed.Siblings.ToArray()).Kind);
                }

                await cluster.StartAsync(owners[2]);
                await cluster.PassAsync(600_000);
                Assert.Equal((0, 0, 0), (await cluster.RecordsAsync(0), await cluster.RecordsAsync(1), await cluster.RecordsAsync(2)));
            }
        );

    // The floor cannot rise while the other owners are down.
    [Fact]
    public void An_element_that_arrives_before_its_head_is_kept_while_the_floor_is_below_it() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.StopAsync(owners[2]);
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} b"));
                await cluster.PassAsync(100);
                var element = new StoreBatch().Put(Added, await RecordAsync(cluster, owners[0]));
                cluster.Crash(owners[0]);
                cluster.Crash(owners[1]);
                await cluster.Nodes[owners[2]].Store.Kept.WriteAsync(element, Durability.Fsync, CancellationToken.None);
                await cluster.StartAsync(owners[2]);
                await cluster.PassAsync(20_000);
                Assert.Equal(ValueKind.Element, Assert.Single((await cluster.CopyAsync(owners[2], Added.Key)).Siblings.ToArray()).Kind);
            }
        );

    // 4,200 is more than the arrivals that evict a collection.
    [Fact]
    public void A_collection_stays_in_memory_while_the_tombstones_of_its_elements_are_swept() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], $"sadd {{t}} last {Members(4200)}");
                Assert.Equal("4200", await cluster.AskAsync(owners[0], $"srem {{t}} {Members(4200)}"));
                await cluster.PassAsync(600_000);
                Assert.Equal(2, await cluster.RecordsAsync(owners[0]));
                var listings = 0; // a load begins with one
                cluster.Nodes[owners[0]].Store.Naming = () => Task.FromResult(listings++);
                Assert.Equal(("[last]", 0), (await cluster.AskAsync(owners[0], "smembers {t}"), listings));
            }
        );

    [Fact]
    public void Elements_of_a_collection_that_a_new_one_has_replaced_are_purged() =>
        Unpacked.Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a b c");
                await cluster[1].DeleteAsync("{t}");
                await cluster.AskAsync(0, "sadd {t} d");
                await cluster.PassAsync(600_000);
                Assert.Equal((2, 2, 2), (await cluster.RecordsAsync(0), await cluster.RecordsAsync(1), await cluster.RecordsAsync(2)));
            }
        );

    [Theory]
    [InlineData("expire {t} 5", "none")]
    [InlineData("set {t} v", "string")]
    public void Elements_are_purged_when_a_later_concurrent_write_ends_their_collection(string write, string type) =>
        Unpacked.Run(new ClusterShape(R: 1, W: 1), async cluster =>
        {
            await cluster.PassAsync(3000);
            await cluster.AskAsync(0, "sadd {t} a");
            await cluster.PassAsync(10);
            cluster.Part(0);
            Assert.Equal("1", await cluster.AskAsync(0, "sadd {t} b"));
            await cluster.PassAsync(10);
            await cluster.AskAsync(1, write);
            cluster.Heal();
            await cluster.PassAsync(600_000);
            var left = type == "none" ? 0 : 1;
            Assert.Equal((left, left, left), (await cluster.RecordsAsync(0), await cluster.RecordsAsync(1), await cluster.RecordsAsync(2)));
            Assert.Equal(type, await cluster.AskAsync(0, "type {t}"));
        });

    [Fact]
    public void A_collection_begins_empty_where_one_was_deleted_by_its_key_alone() =>
        Unpacked.Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a b");
                Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("{t}"));
                Assert.Equal("1", await cluster.AskAsync(2, "sadd {t} b"));
                await cluster.PassAsync(600_000);
                Assert.Equal(("[b]", 2), (await cluster.AskAsync(0, "smembers {t}"), await cluster.RecordsAsync(0)));
            }
        );

    private static async Task WriteEntryAsync(TestCluster cluster, string write, string key)
    {
        await cluster.AskAsync(0, write.Replace("KEY", key, StringComparison.Ordinal));
        Assert.Equal("1", await cluster.AskAsync(0, $"expire {key} 10"));
    }
}
