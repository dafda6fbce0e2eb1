using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Owners with a corrupt record. Their answers do not count until the record is repaired from the other owners.</summary>
public sealed class UnknowingTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_corrupt_record_never_hides_a_value_and_is_repaired_by_a_read(int reader) =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            Assert.Equal("v", await cluster.ReadAsync(reader, "k", r: 2));

            // Not every read asks that owner.
            await cluster.ReadAsync(0, "k");
            await Pump.SettleAsync();
            Assert.Equal((false, 1), await RecordAsync(cluster, 0, "k"));
            Assert.Equal("v", await cluster.ReadAsync(0, "k", r: 1));
        });

    [Fact]
    public void An_unreadable_record_is_left_alone_and_the_other_owners_answer() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            cluster.Nodes[0].Store.MakeUnreadable("k");
            var asked = cluster.Nodes[0].Store.Asked.Count;
            Assert.Equal("v", await cluster.ReadAsync(0, "k"));
            await Pump.SettleAsync();
            Assert.Equal(asked, cluster.Nodes[0].Store.Asked.Count);
        });

    // If each owner overwrote a record that it briefly could not read, no owner would be left with the first value.
    [Fact]
    public void Read_errors_at_one_owner_after_another_lose_no_value() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "kept", w: 3);
            for (var node = 0; node < 3; node++)
            {
                cluster.Nodes[node].Store.MakeUnreadable("k");
                await cluster.PutAsync(node, "k", $"put at {node}");
                cluster.Nodes[node].Store.MakeReadable("k");
            }

            Assert.Equal("kept,put at 0,put at 1,put at 2", await cluster.ReadAsync(0, "k", r: 3));
        });

    [Fact]
    public void A_write_is_not_done_if_no_owner_can_read_the_record() => TestCluster.Run(new ClusterShape(1), async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            cluster.Nodes[0].Store.MakeUnreadable("k");
            Assert.Equal(
                NotDoneReason.ReadOnly,
                Assert.IsType<WriteOutcome.NotDone>(await cluster[0].PutAsync("k", TestCluster.Value("w"))).Reason
            );
            cluster.Nodes[0].Store.MakeReadable("k");
            Assert.Equal("v", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void An_owner_with_a_lost_record_does_not_count_towards_R() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            cluster.Crash(2);
            Assert.Equal(nameof(ReadOutcome.Unavailable), await cluster.ReadAsync(1, "k", r: 3));
        });

    [Fact]
    public void A_read_of_all_owners_repairs_a_lost_record_and_then_counts_its_owner() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            Assert.Equal("v", await cluster.ReadAsync(1, "k", r: 3));
            Assert.Equal((false, 1), await RecordAsync(cluster, 0, "k"));
        });

    [Fact]
    public void With_two_members_one_copy_is_enough_to_repair_a_record() => TestCluster.Run(new ClusterShape(2), async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            await cluster.Nodes[0].Store.CorruptAsync("k");
            Assert.Equal("v", await cluster.ReadAsync(0, "k"));
            Assert.Equal((false, 1), await RecordAsync(cluster, 0, "k"));
        });

    // N - W + 1 = 2 others must have been heard: one alone may have missed what W owners acknowledged.
    [Fact]
    public void A_record_repaired_from_too_few_owners_keeps_the_data_but_stays_incomplete() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Crash(2);
            await cluster.PutAsync(0, "k", "v");
            await cluster.Nodes[0].Store.CorruptAsync("k");
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync("k"));
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[1].GetAsync("k"));
            await cluster.StartAsync(2);
            Assert.Equal("v", await cluster.ReadAsync(1, "k"));
            Assert.Equal("v", await cluster.ReadAsync(0, "k"));
            await Pump.SettleAsync();
            Assert.Equal((false, 1), await RecordAsync(cluster, 0, "k"));
        });

    // Otherwise two damaged owners would each wait forever for the other's repair.
    [Fact]
    public void Two_corrupt_copies_are_repaired_once_all_owners_answer() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            await cluster.Nodes[1].Store.CorruptAsync("k");
            cluster.Crash(2);
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[1].GetAsync("k"));
            await cluster.StartAsync(2);
            Assert.Equal("v", await cluster.ReadAsync(1, "k"));
            await Pump.SettleAsync();
            Assert.Equal((false, 1), await RecordAsync(cluster, 0, "k"));
            Assert.Equal((false, 1), await RecordAsync(cluster, 1, "k"));
        });

    [Fact]
    public void A_repair_waits_for_an_owner_whose_record_is_temporarily_unreadable() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(1, "k", "v", w: 3);
            await cluster
                .Nodes[2]
                .Store.Kept.WriteAsync(new StoreBatch().Delete(StoreKey.Data("k")), Durability.Fsync, CancellationToken.None);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            cluster.Nodes[1].Store.MakeUnreadable("k");
            for (var reader = 0; reader < 3; reader++)
            {
                Assert.Contains(
                    "could not read the record",
                    Assert.IsType<ReadOutcome.Unavailable>(await cluster[reader].GetAsync("k")).Detail,
                    StringComparison.Ordinal
                );
            }

            cluster.Nodes[1].Store.MakeReadable("k");
            Assert.Equal("v", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_write_over_a_corrupt_record_leaves_it_incomplete() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            await cluster.PutAsync(0, "k", "w");
            Assert.Equal((true, 1), await RecordAsync(cluster, 0, "k"));
            Assert.Equal("v,w", await cluster.ReadAsync(0, "k"));
        });

    // The owner stores a write after the others were asked, and loses it before their answer is here.
    [Fact]
    public void A_record_that_is_lost_again_is_not_completed_by_an_earlier_read() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            var before = await HeldAsync(1);
            var first = Assert.IsType<PeerReply.Stale>(await CompleteAsync(before.Container, stamp: 0));

            await cluster.PutAsync(1, "k", "w", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            var second = Assert.IsType<PeerReply.Stale>(await CompleteAsync(before.Container, first.Stamp));
            Assert.True((await HeldAsync(0)).Unknowing);

            var now = await HeldAsync(1);
            Assert.IsType<PeerReply.Stored>(await CompleteAsync(now.Container, second.Stamp));
            Assert.Equal((false, 2), await RecordAsync(cluster, 0, "k"));

            async Task<PeerReply.Held> HeldAsync(int node) =>
                Assert.IsType<PeerReply.Held>(await CallAsync(cluster, node, new PeerRequest.ReadContainer("k")));

            Task<PeerReply> CompleteAsync(Container container, ulong stamp) =>
                CallAsync(
                    cluster,
                    0,
                    new PeerRequest.Store("k", container, Durability.Fsync, TellHigher: false, Completes: true) { Stamp = stamp }
                );
        });

    // The garbled record held a dot of this node. Under the same actor the next dot's vector would cover it, and erase the value at the
    // other owners.
    [Fact]
    public void A_blind_put_over_a_corrupt_record_erases_nothing_elsewhere() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "acknowledged", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            await cluster.PutAsync(0, "k", "new", w: 3);
            Assert.Equal("acknowledged,new", await cluster.ReadAsync(1, "k", r: 2));
        });

    [Fact]
    public void A_blind_put_erases_nothing_after_another_owner_wrote_over_the_corrupt_record() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "acknowledged", w: 3);
            await cluster.Nodes[0].Store.CorruptAsync("k");
            cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Full;
            cluster.Cut(1, 2);
            await cluster
                .Nodes[2]
                .Store.Kept.WriteAsync(new StoreBatch().Delete(StoreKey.Data("k")), Durability.Fsync, CancellationToken.None);
            await cluster.PutAsync(2, "k", "other");
            cluster.Heal();
            cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Done;
            await cluster.PutAsync(0, "k", "new", w: 3);
            Assert.Equal("acknowledged,new,other", await cluster.ReadAsync(1, "k", r: 2));
        });

    private static Task<PeerReply> CallAsync(TestCluster cluster, int node, PeerRequest request) =>
        cluster
            .Nodes[2]
            .Network.CallAsync(
                cluster.Nodes[node].Id,
                cluster.Nodes[node].Engine.Snapshot.Epoch,
                request,
                Toystore.Node.Runtime.Deadline.After(TimeSpan.FromSeconds(5), cluster.Time),
                CancellationToken.None
            )
            .AsTask();

    private static async Task<(bool Incomplete, int Siblings)> RecordAsync(TestCluster cluster, int node, Key key)
    {
        var place = StoreKey.Data(key);
        var read = await cluster.Nodes[node].Store.Kept.GetAsync(place, CancellationToken.None);
        Assert.True(RecordFormat.TryDecode(place, read.Bytes, out var container, out var flags));
        return (flags.HasFlag(RecordFlags.Incomplete), container.Siblings.Length);
    }
}
