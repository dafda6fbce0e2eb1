using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Pipelines that span slots, at a cluster's only member under <c>order all</c>.</summary>
public sealed class OnlyMemberTests
{
    private static readonly ClusterShape One = new(1, 1, 1, 1) { Settings = new(CommandOrder.All, WithoutMajority.Merge) };
    private static readonly string[] Pipeline = ["incr a", "incr b", "hincrby c field 1", "incr a"];

    [Fact]
    public void A_pipeline_is_stored_without_a_vote() =>
        Run(
            static async (cluster, store) =>
            {
                Assert.Equal("3 2 2 4", await SendAsync(cluster, Pipeline));
                Assert.False(HasVoted(store));
                Assert.Contains(store.Asked, static write => SlotsOf(write.Batch) > 1);
            }
        );

    [Fact]
    public void A_store_with_several_shards_gets_a_vote() =>
        Run(
            static async (cluster, store) =>
            {
                store.IsAtomicAcrossSlots = false;
                Assert.Equal("3 2 2 4", await SendAsync(cluster, Pipeline));
                Assert.True(HasVoted(store));
            }
        );

    [Fact]
    public void A_command_for_several_slots_gets_a_vote() =>
        Run(
            static async (cluster, store) =>
            {
                Assert.Equal("3 OK", await SendAsync(cluster, "incr a", "rename a b"));
                Assert.True(HasVoted(store));
            }
        );

    [Fact]
    public void A_write_that_the_disk_refuses_changes_no_slot() =>
        Run(
            static async (cluster, store) =>
            {
                store.Rule = static batch => SlotsOf(batch) > 1 ? StoreWrite.ReadOnly : StoreWrite.Done;
                var replies = await SendAsync(cluster, "incr other", "incr b", "hincrby c field 1");
                store.Rule = static _ => StoreWrite.Done;
                Assert.Contains("READONLY", replies, StringComparison.Ordinal);
                Assert.Equal("1 1", await SendAsync(cluster, "get b", "hget c field"));
            }
        );

    [Fact]
    public void A_disk_that_ends_late_stores_each_command_once() =>
        Run(
            static async (cluster, store) =>
            {
                store.WhenAsked = batch =>
                {
                    if (SlotsOf(batch) > 1)
                    {
                        store.HoldWrites();
                    }
                };
                var replies = SendAsync(cluster, Pipeline);
                await cluster.PassAsync(1500); // after half of its time, a commit retries its records one by one
                store.WhenAsked = null;
                store.ReleaseWrites();
                Assert.Equal("3 2 2 4", await replies);
                Assert.Equal("4 2 2", await SendAsync(cluster, "get a", "get b", "hget c field"));
            }
        );

    [Fact]
    public void A_read_in_a_pipeline_repairs_a_head_that_counts_a_lost_element() =>
        Unpacked.Run(One with { Seams = static seams => seams with { CollectionCacheBytes = 0 } }, static async cluster =>
        {
            var store = cluster.Nodes[0].Store;
            await SendAsync(cluster, "sadd set x y");
            var records = store.Asked.SelectMany(static write => write.Batch.Changes.ToArray()).Select(static change => change.Key);
            var loss = new StoreBatch().Delete(records.First(static record => ElementKeys.Has(record.Key.Span)));
            await store.Kept.WriteAsync(loss, Durability.Os, CancellationToken.None);
            await SendAsync(cluster, "sadd other x"); // evicts the set
            store.Asked.Clear();

            Assert.Equal("1 1 1", await SendAsync(cluster, "incr a", "scard set", "incr b"));
            Assert.Contains(StoreKey.Data("set"), records);
        });

    private static int SlotsOf(StoreBatch batch) => batch.Changes.ToArray().DistinctBy(static change => change.Key.Slot).Count();

    private static bool HasVoted(FaultyStore store) =>
        store.Asked.Exists(static write => write.Batch.Changes[0] is { Key.Area: StoreArea.Votes, Delete: false });

    private static async Task<string> SendAsync(TestCluster cluster, params string[] requests)
    {
        var commands = cluster.Nodes[0].Engine.Commands;
        var client = new ClientState { OrdersAllSlots = true };
        var replies = requests.Select(request => commands.RunAsync(new Job([Asking.WordsOf(request)]) { Client = client }).AsTask());
        return string.Join(' ', (await Task.WhenAll(replies)).Select(Asking.Text));
    }

    private static void Run(Func<TestCluster, FaultyStore, Task> scenario) => TestCluster.Run(One, async cluster =>
        {
            Assert.Equal("1 1 1 2", await SendAsync(cluster, Pipeline));
            await cluster.PassAsync(200);
            cluster.Nodes[0].Store.Asked.Clear();
            await scenario(cluster, cluster.Nodes[0].Store);
        });
}
