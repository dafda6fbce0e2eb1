using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Sockets;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Node.Requests;

/// <summary>Writes of <see cref="IToystore"/> in batches. The other tests of writes run in both ways.</summary>
public sealed class SingleWritesTests
{
    [Theory]
    [InlineData("k")]
    [InlineData("lww:k")]
    [InlineData("new:k")]
    public void Every_owner_gets_the_content_type_and_the_expiry(string key) =>
        TestCluster.Run(async cluster =>
        {
            var expiry = DateTimeOffset.FromUnixTimeSeconds(cluster.Time.GetUtcNow().ToUnixTimeSeconds() + 3600);
            var context = await cluster.PutAsync(1, key, "before");
            await cluster.PassAsync(10);
            cluster.Fabric.Sent.Clear();
            await cluster[0].PutAsync(key, new Value("{}"u8.ToArray(), "application/json", expiry), new WriteOptions { Context = context });
            await cluster.PassAsync(10);
            Assert.Equal(2, Batched(cluster));
            for (var node = 0; node < 3; node++)
            {
                cluster.Isolate(node);
                var value = Assert.Single(
                    Assert.IsType<ReadOutcome.Found>(await cluster[node].GetAsync(key, new ReadOptions { R = 1 })).Values
                );
                Assert.Equal(("application/json", expiry), (value.ContentType, value.ExpiresAt));
            }
        });

    [Theory]
    [InlineData("k", true, 2)]
    [InlineData("k", false, 0)]
    [InlineData("lww:k", false, 2)]
    [InlineData("new:k", false, 2)]
    public void A_delete_is_batched_unless_it_has_to_read_what_it_removes(string key, bool hasContext, int batched) =>
        TestCluster.Run(async cluster =>
        {
            var context = await cluster.PutAsync(1, key, "before", w: 3);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key, new WriteOptions { Context = hasContext ? context : null }));
            await cluster.PassAsync(10);
            Assert.Equal(batched, Batched(cluster));
            Assert.All(cluster.Nodes, node => Assert.Equal([false, true], WritesOfKeys(node.Store).Select(asked => asked.Batch.MakesRoom)));
            for (var node = 0; node < 3; node++)
            {
                cluster.Isolate(node);
                Assert.Equal("-", await cluster.ReadAsync(node, key, r: 1));
            }
        });

    [Fact]
    public void A_delete_that_is_minted_again_above_the_marks_of_others_stays_a_delete() =>
        TestCluster.Run(async cluster =>
        {
            var context = await cluster.PutAsync(0, "k", "before", w: 3);
            var mark = HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()) + TimeSpan.FromMinutes(1));
            foreach (var other in (int[])[1, 2])
            {
                Assert.True(await cluster.Nodes[other].Engine.Marks.RaiseAsync(mark));
            }

            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync("k", new WriteOptions { Context = context }));
            Assert.Equal((2, "-"), (Batched(cluster), await cluster.ReadAsync(2, "k", r: 3)));
        });

    [Fact]
    public void The_returned_context_covers_the_write_but_not_its_siblings() =>
        TestCluster.Run(async cluster =>
        {
            var first = await cluster.PutAsync(0, "k", "1");
            await cluster.PassAsync(10);
            var second = await cluster.PutAsync(1, "k", "2", first);
            await cluster.PassAsync(10);
            Assert.Equal(("2", 4), (await cluster.ReadAsync(2, "k", r: 3), Batched(cluster)));
            await cluster.PutAsync(2, "k", "beside", first);
            await cluster.PutAsync(0, "k", "3", second);
            Assert.Equal("3,beside", await cluster.ReadAsync(2, "k", r: 3));
        });

    [Fact]
    public void A_value_that_the_client_has_seen_and_the_coordinator_has_not_is_replaced() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Overloaded;
            var seen = await cluster.PutAsync(1, "k", "1");
            await cluster.PassAsync(10);
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Done;
            cluster.Fabric.Sent.Clear();
            await cluster.PutAsync(0, "k", "2", seen);
            Assert.Equal((2, "2"), (Batched(cluster), await cluster.ReadAsync(2, "k", r: 3)));
        });

    [Theory]
    [InlineData(WriteDurability.Os, Durability.Os)]
    [InlineData(WriteDurability.Fsync, Durability.Fsync)]
    internal void Every_owner_writes_as_durably_as_the_client_asks(WriteDurability asked, Durability expected) =>
        TestCluster.Run(async cluster =>
        {
            var outcome = await cluster[0].PutAsync("k", TestCluster.Value("v"), new WriteOptions { Durability = asked });
            await cluster.PassAsync(10);
            Assert.Equal((asked, 2), (Assert.IsType<WriteOutcome.Done>(outcome).Durability, Batched(cluster)));
            Assert.All(cluster.Nodes, node => Assert.Equal(expected, Assert.Single(WritesOfKeys(node.Store)).Durability));
        });

    [Fact]
    public void An_unknown_write_under_the_policy_replace_has_a_context_for_its_retry() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "new:k", "before", w: 3);
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request =>
                request is PeerRequest.StorePlain or PeerRequest.Store ? Passage.LoseReply : Passage.Deliver;
            var unknown = Assert.IsType<WriteOutcome.Unknown>(await cluster[0].PutAsync("new:k", TestCluster.Value("mine")));
            Assert.Equal(2, Batched(cluster));
            cluster.Heal();
            await cluster.PutAsync(1, "new:k", "newer");
            await cluster.PutAsync(0, "new:k", "mine", Assert.NotNull(unknown.Context));
            Assert.Equal("mine,newer", await cluster.ReadAsync(2, "new:k", r: 3));
        });

    [Theory]
    [InlineData(30, 1)]
    [InlineData(10, 2)]
    [Integration]
    public async Task Writes_of_one_loop_iteration_reach_the_store_together_unless_their_timeouts_or_kinds_differ(
        int secondsOfLast,
        int batches
    )
    {
        var store = new FaultyStore(new MemoryStore());
        var cancel = TestContext.Current.CancellationToken;
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            OpenStore = _ => Task.FromResult<IStore>(store),
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        using var loop = new SocketLoop(new FakeTimeProvider());
        await using var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(cancel);
        await RedisServer.UntilAsync("the node has started", async () => await PutAsync("k", 30) is WriteOutcome.Done);

        var before = WritesOfKeys(store).Count;
        var begun = new TaskCompletionSource<Task<WriteOutcome>[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Run(() => begun.SetResult([PutAsync("{a}1", 30), PutAsync("{a}2", 30), PutAsync("{a}3", secondsOfLast)]));
        Assert.All(await Task.WhenAll(await begun.Task), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
        Assert.Equal(batches, WritesOfKeys(store).Count - before);

        // A value in its batch would keep a delete from the reserve of a full disk.
        var mixed = new TaskCompletionSource<Task<WriteOutcome>[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        var last = new WriteOptions { Policy = ConflictPolicy.LastWriteWins, Timeout = TimeSpan.FromSeconds(30) };
        loop.Run(() => mixed.SetResult([node.DeleteAsync("{a}1", last, cancel).AsTask(), PutAsync("{a}4", 30)]));
        await Task.WhenAll(await mixed.Task);
        Assert.Equal([false, true], WritesOfKeys(store).Skip(before + batches).Select(static asked => asked.Batch.MakesRoom).Order());

        Task<WriteOutcome> PutAsync(string key, int seconds) =>
            node.PutAsync(key, TestCluster.Value("v"), new WriteOptions { Timeout = TimeSpan.FromSeconds(seconds) }, cancel).AsTask();
    }

    private static int Batched(TestCluster cluster) => cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.StorePlain);

    private static List<(StoreBatch Batch, Durability Durability)> WritesOfKeys(FaultyStore store) =>
        [.. store.Asked.ToArray().Where(static asked => asked.Batch.Changes is [{ Key.Area: StoreArea.Data }, ..])];
}
