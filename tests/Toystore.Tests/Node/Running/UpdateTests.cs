using System.Text;
using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Read-modify-write operations, which run at the leader.</summary>
public sealed class UpdateTests
{
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    [Fact]
    public void No_increment_is_lost_whichever_nodes_are_asked_at_the_same_moment() =>
        LogWorld.Run(new ClusterShape(Members: 5), async cluster =>
        {
            var sums = await Task.WhenAll(
                Enumerable.Range(0, 60).Select(async i => TextOf(await cluster[i % 5].UpdateAsync("k", new Update.Add(1), LastWrite)))
            );
            Assert.Equal(Enumerable.Range(1, 60).Select(sum => $"{sum}").Order(), sums.Order());
            Assert.Equal("60", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_swap_returns_the_old_value_and_respects_its_precondition() =>
        LogWorld.Run(async cluster =>
        {
            var swap = new Update.Swap(TestCluster.Value("new"));
            Assert.IsType<WriteOutcome.PreconditionFailed>(
                await cluster[0].UpdateAsync("k", swap, LastWrite with { Precondition = new Precondition.Present() })
            );
            Assert.Null(ResultOf(await cluster[1].UpdateAsync("k", swap, LastWrite)).Value);
            Assert.Equal("new", TextOf(await cluster[2].UpdateAsync("k", new Update.Swap(null), LastWrite)));
            Assert.False(ResultOf(await cluster[0].UpdateAsync("k", new Update.Swap(null), LastWrite)).IsChanged);
            Assert.IsType<ReadOutcome.NotFound>(await cluster[0].GetAsync("k"));
        });

    [Fact]
    public void A_refused_update_leaves_the_value_unchanged() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "word");
            Assert.Equal(
                NotDoneReason.NotANumber,
                Assert.IsType<WriteOutcome.NotDone>(await cluster[1].UpdateAsync("k", new Update.Add(1))).Reason
            );
            Assert.IsType<WriteOutcome.Invalid>(
                await cluster[1].UpdateAsync("k", new Update.Add(1), new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]) })
            );
            Assert.Equal("word", await cluster.ReadAsync(2, "k"));
        });

    [Fact]
    public void An_update_of_a_key_with_siblings_is_refused_and_drops_none() =>
        LogWorld.Run(async cluster =>
        {
            await cluster[0].PutAsync("k", TestCluster.Value("1"));
            await cluster[1].PutAsync("k", TestCluster.Value("2"));
            Assert.Equal(
                NotDoneReason.TooManySiblings,
                Assert.IsType<WriteOutcome.NotDone>(await cluster[2].UpdateAsync("k", new Update.Add(1))).Reason
            );
            Assert.Equal(2, Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync("k")).Values.Count);
        });

    [Fact]
    public void A_sibling_of_a_later_delete_counts_as_absent_under_last_write_wins() =>
        LogWorld.Run(async cluster =>
        {
            var seen = await cluster.PutAsync(0, "k", "old");
            await cluster[1].PutAsync("k", TestCluster.Value("beside"), new WriteOptions { Policy = ConflictPolicy.Siblings });
            await cluster[2].DeleteAsync("k", new WriteOptions { Policy = ConflictPolicy.Siblings, Context = seen });
            Assert.IsType<ReadOutcome.NotFound>(await cluster[0].GetAsync("k", new ReadOptions { Policy = ConflictPolicy.LastWriteWins }));
            Assert.IsType<WriteOutcome.PreconditionFailed>(
                await cluster[0]
                    .UpdateAsync("k", new Update.Swap(TestCluster.Value("x")), LastWrite with { Precondition = new Precondition.Present() })
            );
            Assert.IsType<WriteOutcome.Done>(
                await cluster[0]
                    .UpdateAsync("k", new Update.Swap(TestCluster.Value("x")), LastWrite with { Precondition = new Precondition.Absent() })
            );
        });

    [Fact]
    public void An_update_waits_for_a_value_that_is_on_its_way_to_the_disk() =>
        LogWorld.Run(new ClusterShape(Members: 1, N: 1, R: 1, W: 1), async cluster =>
        {
            cluster.Nodes[0].Store.HoldWrites();
            var writing = cluster.PutAsync(0, "lww:k", "5");
            var updating = cluster[0].UpdateAsync("lww:k", new Update.Add(1), LastWrite).AsTask();
            await cluster.PassAsync(20);
            Assert.False(updating.IsCompleted);
            cluster.Nodes[0].Store.ReleaseWrites();
            await writing;
            Assert.Equal("6", TextOf(await updating));
        });

    [Fact]
    public void Updates_and_commands_of_one_key_exclude_each_other() =>
        LogWorld.Run(async cluster =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 30)
                    .Select(
                        Task (index) =>
                            index % 4 < 2
                                ? cluster.AskAsync(index % 3, "incr k")
                                : cluster[index % 3].UpdateAsync("k", new Update.Add(1)).AsTask()
                    )
            );

            Assert.Equal("30", await cluster.ReadAsync(1, "k"));
        });

    private static UpdateResult ResultOf(WriteOutcome outcome) => Assert.IsType<WriteOutcome.Done>(outcome).Update!;

    private static string TextOf(WriteOutcome outcome) => Encoding.UTF8.GetString(ResultOf(outcome).Value!.Value.Bytes.Span);
}
