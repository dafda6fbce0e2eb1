using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class LastWriteTests
{
    [Fact]
    public void The_last_of_several_blind_puts_is_the_value() =>
        TestCluster.Run(async cluster =>
        {
            for (var i = 0; i < 6; i++)
            {
                await cluster.PutAsync(i % 3, "lww:k", $"v{i}");
                Assert.Equal($"v{i}", await cluster.ReadAsync((i + 1) % 3, "lww:k"));
            }
        });

    [Fact]
    public void A_last_write_replaces_siblings() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            await cluster.PutAsync(1, "k", "b");
            Assert.IsType<WriteOutcome.Done>(
                await cluster[2].PutAsync("k", TestCluster.Value("last"), new WriteOptions { Policy = ConflictPolicy.LastWriteWins })
            );
            Assert.Equal("last", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_delete_is_a_last_write_too() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "lww:k", "a");
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("lww:k"));
            Assert.Equal("-", await cluster.ReadAsync(2, "lww:k"));
            await cluster.PutAsync(2, "lww:k", "b");
            Assert.Equal("b", await cluster.ReadAsync(0, "lww:k"));
        });

    // Both coordinators read (t, 0) in the same millisecond. The actors would then break the tie, which is wrong for one of the two node
    // orders.
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void A_later_write_in_the_same_millisecond_through_another_node_wins(int first, int second) =>
        Dynamo.Run(async cluster =>
        {
            cluster.Cut(0, 1);
            await cluster.PutAsync(first, "lww:k", "first");
            await cluster.PutAsync(second, "lww:k", "second");
            cluster.Heal();
            for (var node = 0; node < 3; node++)
            {
                Assert.Equal("second", await cluster.ReadAsync(node, "lww:k", r: 3));
            }
        });

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void A_later_delete_through_another_node_wins(int first, int second) =>
        Dynamo.Run(async cluster =>
        {
            cluster.Cut(0, 1);
            await cluster.PutAsync(first, "lww:k", "first");
            Assert.IsType<WriteOutcome.Done>(await cluster[second].DeleteAsync("lww:k"));
            cluster.Heal();
            Assert.Equal("-", await cluster.ReadAsync(2, "lww:k", r: 3));
        });

    [Fact]
    public void A_node_whose_clock_is_behind_mints_above_what_another_owner_holds() =>
        Dynamo.Run(async cluster =>
        {
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(5);
            cluster.Cut(0, 1);
            await cluster.PutAsync(0, "lww:k", "first");
            await cluster.PutAsync(1, "lww:k", "second");
            Assert.Equal("second", await cluster.ReadAsync(1, "lww:k"));
            cluster.Heal();
            Assert.Equal("second", await cluster.ReadAsync(0, "lww:k", r: 3));
        });

    [Theory]
    [InlineData("lww:")]
    [InlineData("new:")]
    public void In_the_fallback_a_write_wins_over_earlier_ones_from_faster_clocks(string prefix) =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(3) && owners.Contains(4), prefix);
            cluster.Nodes[0].Clock.Ahead = cluster.Nodes[3].Clock.Ahead = TimeSpan.FromMilliseconds(400);
            await cluster.PutAsync(0, key, "logged");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(3, 4);
            await cluster.PassAsync(5000);
            await cluster.PutAsync(3, key, "first");
            await cluster.PutAsync(4, key, "second");
            cluster.Heal();
            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal("second", await cluster.ReadAsync(1, key));
        });

    [Fact]
    public void A_write_through_a_stand_in_wins_over_the_earlier_value_of_the_only_owner() =>
        Dynamo.Run(new ClusterShape(2, 1, 1, 1), async cluster =>
        {
            var key = await WriteAheadAsync(cluster);
            cluster.Link(0, 1).Rule = static request => request is PeerRequest.Store ? Passage.Deliver : Passage.Refuse;
            await cluster.PutAsync(0, key, "second");
            Assert.Equal("second", await cluster.ReadAsync(1, key));
        });

    [Fact]
    public void An_owner_that_a_slot_moves_to_asks_for_the_last_write_before_it_mints() =>
        Dynamo.Run(new ClusterShape(2, 1, 1, 1), async cluster =>
        {
            var key = await WriteAheadAsync(cluster);
            cluster.FollowAll(cluster.Leaving(1));
            cluster.Link(0, 1).Rule = static request => request is PeerRequest.CoordinateWrite ? Passage.Refuse : Passage.Deliver;
            await cluster.PutAsync(0, key, "second");
            Assert.Contains(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ReadDigest or PeerRequest.ReadContainer);
            Assert.Equal("second", await cluster.ReadAsync(1, key));
        });

    [Fact]
    public void A_write_is_unknown_if_its_slot_moves_while_an_earlier_one_has_a_higher_dot() =>
        Dynamo.Run(new ClusterShape(Members: 4), async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(3), "lww:");
            var moving = cluster.Leaving(3);
            var readNew = moving.Step(moving.AllDone())!;
            cluster.Follow(readNew.Step(readNew.AllDone())!, [0, 1, 2]);
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(5);
            await cluster.PutAsync(0, key, "first", w: 3);
            for (var other = 0; other < 3; other++)
            {
                cluster.Link(3, other).Rule = static request => request is PeerRequest.Store ? Passage.Deliver : Passage.Refuse;
            }

            var unknown = Assert.IsType<WriteOutcome.Unknown>(await cluster[3].PutAsync(key, TestCluster.Value("second")));
            Assert.Contains("slot moved", unknown.ToString(), StringComparison.Ordinal);
        });

    [Fact]
    public void A_write_with_a_request_id_wins_over_an_earlier_one_from_a_faster_clock() =>
        Dynamo.Run(async cluster =>
        {
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(5);
            cluster.Cut(0, 1);
            await cluster.PutAsync(0, "lww:k", "first");
            Assert.IsType<WriteOutcome.Done>(
                await cluster[1]
                    .PutAsync("lww:k", TestCluster.Value("second"), new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]) })
            );
            cluster.Heal();
            Assert.Equal("second", await cluster.ReadAsync(0, "lww:k", r: 3));
        });

    // Of the owners that acknowledged the second write, only the retry's coordinator is reachable. It alone can tell that the first write
    // needs a new dot.
    [Fact]
    public void A_retry_gets_a_new_dot_if_another_write_has_overtaken_its_first_try() =>
        Dynamo.Run(async cluster =>
        {
            var options = new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]) };
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request =>
                request is PeerRequest.ReadDigest or PeerRequest.ReadContainer ? Passage.Deliver : Passage.BreakBefore;
            Assert.IsType<WriteOutcome.Unknown>(await cluster[0].PutAsync("lww:k", TestCluster.Value("first"), options));
            cluster.Heal();
            await cluster.PassAsync(1);
            cluster.Cut(2, 1);
            await cluster.PutAsync(2, "lww:k", "second");
            cluster.Heal();
            cluster.Isolate(2);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync("lww:k", TestCluster.Value("first"), options));
            cluster.Heal();
            for (var node = 0; node < 3; node++)
            {
                Assert.Equal("first", await cluster.ReadAsync(node, "lww:k", r: 3));
            }
        });

    // Two owners store b, and one is slow to acknowledge it. A client reads b and overwrites it with a. Only then does b reach the third
    // owner, which has a.
    [Theory]
    [InlineData(2)]
    [InlineData(1)]
    public void A_slow_write_that_was_read_and_overwritten_does_not_come_back(int r) => Dynamo.Run(new ClusterShape(R: r), async cluster =>
        {
            await cluster.PutAsync(0, "lww:k", "0");
            SlowStores(cluster.Link(0, 1), there: 0, back: 400);
            SlowStores(cluster.Link(0, 2), there: 200, back: 0);
            cluster.Link(1, 2).Believed = PeerState.Suspect;
            var writing = cluster[0].PutAsync("lww:k", TestCluster.Value("b")).AsTask();
            await cluster.PassAsync(50);
            Assert.Equal("b", await cluster.ReadAsync(1, "lww:k"));
            await cluster.PutAsync(2, "lww:k", "a");
            Assert.False(writing.IsCompleted);
            Assert.IsType<WriteOutcome.Done>(await writing);
            await cluster.PassAsync(1000);
            for (var node = 0; node < 3; node++)
            {
                Assert.Equal("a", await cluster.ReadAsync(node, "lww:k", r: 3));
            }
        });

    // No owner answers the question for the last dot. W owners store the first try, so the write exists even if the retry with a higher dot
    // fails.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_last_write_that_was_stored_and_could_not_be_minted_anew_is_not_reported_as_not_done(bool alsoHere) =>
        Dynamo.Run(async cluster =>
        {
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromSeconds(5);
            cluster.Cut(0, 1);
            await cluster.PutAsync(0, "lww:k", "first");
            var stores = 0;
            cluster.Link(1, 2).Rule = request =>
                request is PeerRequest.ReadDigest or PeerRequest.ReadContainer || (request is PeerRequest.Store && ++stores > 1)
                    ? Passage.Refuse
                    : Passage.Deliver;
            var written = 0;
            cluster.Nodes[1].Store.Rule = batch =>
                alsoHere && batch.Changes[0].Key.Area == StoreArea.Data && ++written > 1 ? StoreWrite.Full : StoreWrite.Done;
            var outcome = await cluster[1].PutAsync("lww:k", TestCluster.Value("second"));
            Assert.IsType<WriteOutcome.Unknown>(outcome);
        });

    // Writes a key that only the second node owns, while its clock is ahead.
    private static async Task<Key> WriteAheadAsync(TestCluster cluster)
    {
        var key = cluster.KeyWhere(static owners => owners[0] == 1, "lww:");
        cluster.Nodes[1].Clock.Ahead = TimeSpan.FromSeconds(5);
        await cluster.PutAsync(1, key, "first");
        return key;
    }

    // Delays store requests and their replies, in milliseconds.
    private static void SlowStores(Link link, int there, int back)
    {
        var delays = new Queue<int>();
        link.Rule = request =>
        {
            delays.Clear();
            delays.Enqueue(request is PeerRequest.Store ? there : 0);
            delays.Enqueue(request is PeerRequest.Store ? back : 0);
            return Passage.Deliver;
        };
        link.Delay = () => TimeSpan.FromMilliseconds(delays.TryDequeue(out var delay) ? delay : 0);
    }
}
