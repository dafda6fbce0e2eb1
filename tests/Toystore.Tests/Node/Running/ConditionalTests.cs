using Toystore.Core;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Conditional writes, which the leader decides.</summary>
public sealed class ConditionalTests
{
    private static readonly ClusterShape Five = new(Members: 5);
    private static readonly WriteOptions IfAbsent = new() { Precondition = new Precondition.Absent() };
    private static readonly WriteOptions IfPresent = new() { Precondition = new Precondition.Present() };

    [Fact]
    public void A_put_if_absent_is_done_once() =>
        LogWorld.Run(async cluster =>
        {
            Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync("k", TestCluster.Value("a"), IfAbsent));
            var failed = Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[1].PutAsync("k", TestCluster.Value("b"), IfAbsent));
            Assert.Equal("a", await cluster.ReadAsync(2, "k"));
            await cluster.PutAsync(2, "k", "c", failed.Context);
            Assert.Equal("c", await cluster.ReadAsync(2, "k"));
        });

    [Fact]
    public void A_put_if_absent_is_done_after_a_delete_and_after_expiry() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            await cluster[0].DeleteAsync("k");
            Assert.IsType<WriteOutcome.Done>(
                await cluster[1].PutAsync("k", TestCluster.Value("b") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(1) }, IfAbsent)
            );
            await cluster.PassAsync(1000);
            Assert.IsType<WriteOutcome.Done>(await cluster[2].PutAsync("k", TestCluster.Value("c"), IfAbsent));
            Assert.Equal("c", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_put_if_present_needs_a_value_and_replaces_it() =>
        LogWorld.Run(async cluster =>
        {
            Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[0].PutAsync("k", TestCluster.Value("a"), IfPresent));
            await cluster.PutAsync(0, "k", "a");
            Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync("k", TestCluster.Value("b"), IfPresent));
            Assert.Equal("b", await cluster.ReadAsync(2, "k"));
        });

    [Fact]
    public void A_put_if_unchanged_fails_when_anything_was_written_since() =>
        LogWorld.Run(async cluster =>
        {
            var seen = await cluster.PutAsync(0, "k", "a");
            var options = new WriteOptions { Precondition = new Precondition.Unchanged(seen) };
            Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync("k", TestCluster.Value("b"), options));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[2].PutAsync("k", TestCluster.Value("c"), options));
            Assert.Equal("b", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_delete_if_unchanged_deletes_once() =>
        LogWorld.Run(async cluster =>
        {
            var seen = await cluster.PutAsync(0, "k", "a");
            var options = new WriteOptions { Precondition = new Precondition.Unchanged(seen) };
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync("k", options));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[1].DeleteAsync("k", options));
            Assert.Equal("-", await cluster.ReadAsync(0, "k"));
        });

    [Theory]
    [InlineData("k")]
    [InlineData("lww:k")]
    public void Of_many_concurrent_puts_if_absent_through_all_nodes_exactly_one_wins(string name) => LogWorld.Run(Five, async cluster =>
        {
            Key key = name;
            Jitter(cluster);
            var outcomes = await Task.WhenAll(
                Enumerable.Range(0, 40).Select(i => cluster[i % 5].PutAsync(key, TestCluster.Value($"v{i}"), IfAbsent).AsTask())
            );
            var winner = Assert.Single(Enumerable.Range(0, 40), i => outcomes[i] is WriteOutcome.Done);
            Assert.All(outcomes.Where((_, i) => i != winner), outcome => Assert.IsType<WriteOutcome.PreconditionFailed>(outcome));
            Assert.Empty(cluster.Fabric.Failures);
            Assert.Equal($"v{winner}", await cluster.ReadAsync(3, key));
        });

    [Fact]
    public void Of_many_concurrent_increments_none_is_lost() => LogWorld.Run(Five, async cluster =>
        {
            Jitter(cluster);
            await cluster.PutAsync(0, "counter", "0");
            var done = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => IncrementAsync(cluster, i % 5)));
            Assert.Equal(10, done.Sum());
            Assert.Equal("10", await cluster.ReadAsync(4, "counter"));
        });

    [Fact]
    public void The_next_leader_decides_when_the_first_has_died() => LogWorld.Run(Five, async cluster =>
        {
            cluster.Crash(0);

            Assert.IsType<WriteOutcome.Done>(await cluster[3].PutAsync("k", TestCluster.Value("v"), IfAbsent));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[3].PutAsync("k", TestCluster.Value("w"), IfAbsent));
        });

    [Theory]
    [InlineData(Passage.LoseRequest)]
    [InlineData(Passage.LoseReply)]
    [InlineData(Passage.BreakBefore)]
    [InlineData(Passage.BreakAfter)]
    public void A_write_whose_call_to_the_leader_fails_gets_its_true_outcome_through_another_voter(Passage passage) =>
        LogWorld.Run(Five, async cluster =>
        {
            cluster.Cut(0, 3, passage);

            Assert.IsType<WriteOutcome.Done>(await cluster[3].PutAsync("k", TestCluster.Value("v"), IfAbsent));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[3].PutAsync("k", TestCluster.Value("w"), IfAbsent));
        });

    [Fact]
    public void Conditional_writes_go_on_while_one_disk_is_full() =>
        LogWorld.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 1);
            cluster.Nodes[1].Store.Writable = StoreWrite.Full;
            cluster.Nodes[1].Store.Rule = _ => StoreWrite.Full;
            Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync(key, TestCluster.Value("v"), IfAbsent));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await cluster[1].PutAsync(key, TestCluster.Value("w"), IfAbsent));
            Assert.Equal("v", await cluster.ReadAsync(2, key));
        });

    [Fact]
    public void A_conditional_write_uses_a_majority_even_if_R_and_W_are_smaller() =>
        LogWorld.Run(new ClusterShape(3, 3, 1, 1), async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 0);
            await cluster.PutAsync(1, key, "a", w: 3);
            cluster.Crash(1);
            cluster.Crash(2);
            Assert.IsType<WriteOutcome.NotDone>(await cluster[0].PutAsync(key, TestCluster.Value("b"), IfPresent));
            Assert.Equal("a", await cluster.ReadAsync(0, key));
        });

    [Fact]
    public void A_write_that_waits_for_all_owners_holds_up_no_other_key() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes[2].Store.HoldWrites();
            var atAll = cluster[0].PutAsync("k", TestCluster.Value("v"), IfAbsent with { W = 3 }).AsTask();

            Assert.Equal("1", await cluster.AskAsync(0, "incr other"));
            Assert.False(atAll.IsCompleted);
            cluster.Nodes[2].Store.ReleaseWrites();
            Assert.Equal(3, Assert.IsType<WriteOutcome.Done>(await atAll).Copies);
        });

    private static async Task<int> IncrementAsync(TestCluster cluster, int node)
    {
        for (var attempt = 0; ; attempt++)
        {
            Assert.True(attempt < 100);
            var read = Assert.IsType<ReadOutcome.Found>(await cluster[node].GetAsync("counter"));
            var next = int.Parse(TestCluster.Text(read), System.Globalization.CultureInfo.InvariantCulture) + 1;
            var outcome = await cluster[node]
                .PutAsync(
                    "counter",
                    TestCluster.Value($"{next}"),
                    new WriteOptions { Precondition = new Precondition.Unchanged(read.Context) }
                );
            if (outcome is WriteOutcome.Done)
            {
                return 1;
            }

            Assert.True(outcome is WriteOutcome.PreconditionFailed, $"{outcome}");
        }
    }

    private static void Jitter(TestCluster cluster)
    {
        var random = new Random(5);
        for (var from = 0; from < cluster.Nodes.Count; from++)
        {
            for (var to = 0; to < cluster.Nodes.Count; to++)
            {
                cluster.Link(from, to).Delay = () => TimeSpan.FromMicroseconds(random.Next(100, 3000));
            }
        }
    }
}
