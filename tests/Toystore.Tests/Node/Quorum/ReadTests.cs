using Toystore.Core.Quorum;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class ReadTests
{
    [Fact]
    public void While_the_owners_agree_one_digest_is_asked_and_nothing_is_written() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            await Pump.SettleAsync();
            cluster.Fabric.Sent.Clear();
            await cluster.ReadAsync(0, "k");
            Assert.IsType<PeerRequest.ReadDigest>(Assert.Single(cluster.Fabric.Sent, static sent => !sent.Request.IsOfLog()).Request);
        });

    [Fact]
    public void A_late_answer_does_not_leak_into_the_next_read() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "kb", "of b");
            await cluster.PutAsync(0, "ka", "of a"); // the later one, which would win if the two were merged
            await Pump.SettleAsync();
            cluster.Link(0, 1).Rule = static _ => Passage.Refuse;
            cluster.Nodes[0].Store.HoldReads();
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync("ka", new ReadOptions { R = 3 }));
            var next = cluster.ReadAsync(0, "kb");
            await Pump.SettleAsync();
            cluster.Nodes[0].Store.ReleaseReads();
            Assert.Equal("of b", await next);
        });

    // On another thread, the answer may come between the decision and the look at its result.
    [Fact]
    public void An_answer_after_the_decision_does_not_change_the_result() =>
        TestCluster.Run(async cluster =>
        {
            await WriteAtOneAsync(cluster, 1, "a");
            cluster.Link(0, 2).Believed = PeerState.Suspect;
            cluster.Link(0, 1).Hold();
            var parts = cluster.Nodes[0].Engine.Coordination;
            var soon = Deadline.After(TimeSpan.FromSeconds(1), cluster.Time);
            var read = new QuorumReadCall(parts.QuorumReadCallServices, home: null);
            read.Begin(parts.Cluster.Now, "k", needed: 2, sloppy: false, soon, containersOnly: true, own: null, CancellationToken.None);
            Assert.Equal(ReadState.Agreed, await read.DecideAsync());
            Assert.Equal(3, read.Asked.Count);

            cluster.Link(0, 1).Release();
            await Pump.SettleAsync();
            Assert.True(read.Reading() is { Answers: 2, Container.IsEmpty: true });
        });

    [Fact]
    public void Differing_copies_are_merged_and_stored_by_W_owners_before_the_read_returns() =>
        Dynamo.Run(async cluster =>
        {
            await WriteAtOneAsync(cluster, 0, "a");
            cluster.Crash(2);
            cluster.Nodes[1].Store.HoldWrites();
            var reading = cluster[0].GetAsync("k").AsTask();
            await Pump.SettleAsync();
            Assert.False(reading.IsCompleted);
            cluster.Nodes[1].Store.ReleaseWrites();
            Assert.Equal("a", TestCluster.Text(await reading));
            cluster.Crash(0);
            await cluster.StartAsync(2);
            Assert.Equal("a", await cluster.ReadAsync(2, "k"));
        });

    [Fact]
    public void A_value_that_cannot_be_written_back_is_not_returned() =>
        Dynamo.Run(async cluster =>
        {
            await WriteAtOneAsync(cluster, 0, "a");
            cluster.Crash(2);
            cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Full;
            Assert.Contains(
                "written back",
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync("k")).Detail,
                StringComparison.Ordinal
            );
        });

    [Fact]
    public void Read_repair_uses_another_owner_if_the_stale_one_refuses() =>
        Dynamo.Run(async cluster =>
        {
            await WriteAtOneAsync(cluster, 0, "a");
            cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Full;
            cluster.Link(0, 2).Rule = static request => request is PeerRequest.ReadDigest ? Passage.Refuse : Passage.Deliver;
            Assert.Equal("a", await cluster.ReadAsync(0, "k"));
            Assert.Equal("a", await cluster.ReadAsync(2, "k", r: 1));
        });

    [Fact]
    public void A_read_never_shows_less_than_an_earlier_read_through_another_node() =>
        Dynamo.Run(async cluster =>
        {
            await WriteAtOneAsync(cluster, 0, "a");
            cluster.Crash(1);
            Assert.Equal("a", await cluster.ReadAsync(0, "k"));
            await cluster.StartAsync(1);
            cluster.Crash(0);
            Assert.Equal("a", await cluster.ReadAsync(1, "k"));
        });

    [Fact]
    public void A_read_does_not_wait_for_the_write_back_if_the_quorums_do_not_overlap() =>
        Dynamo.Run(new ClusterShape(3, 3, 2, 1), async cluster =>
        {
            await WriteAtOneAsync(cluster, 0, "a");
            cluster.Nodes[1].Store.HoldWrites();
            cluster.Nodes[2].Store.HoldWrites();
            Assert.Equal("a", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void An_owner_that_fails_after_its_digest_is_replaced_by_another() =>
        Dynamo.Run(async cluster =>
        {
            await WriteAtOneAsync(cluster, 0, "a");
            cluster.Link(0, 1).Rule = static request => request is PeerRequest.ReadContainer ? Passage.BreakBefore : Passage.Deliver;
            cluster.Link(0, 2).Rule = cluster.Link(0, 1).Rule;
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync("k"));
            cluster.Link(0, 2).Rule = static _ => Passage.Deliver;
            Assert.Equal("a", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_read_without_a_quorum_reports_how_many_owners_answered() =>
        Dynamo.Run(async cluster =>
        {
            cluster.Crash(1);
            cluster.Crash(2);
            var unavailable = Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync("k"));
            Assert.Equal((2, 1), (unavailable.Needed, unavailable.Got));
        });

    [Fact]
    public void A_forwarded_read_passes_over_owners_that_refuse_or_are_overloaded() => Dynamo.Run(new ClusterShape(5), async cluster =>
        {
            var key = cluster.KeyWhere(owners => !owners.Contains(0));
            var owners = cluster.OwnersOf(key);
            await cluster.PutAsync(0, key, "v");
            cluster.Link(0, owners[0]).Rule = static _ => Passage.Refuse;
            cluster.Link(0, owners[1]).Rule = static _ => Passage.Overload;
            for (var i = 0; i < 10; i++)
            {
                Assert.Equal("v", await cluster.ReadAsync(0, key));
            }
        });

    [Fact]
    public void A_read_asks_another_owner_after_the_hedging_delay() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            cluster.Link(0, 1).Believed = PeerState.Up;
            cluster.Link(0, 2).Believed = PeerState.Suspect;
            cluster.Link(0, 1).Rule = static _ => Passage.LoseRequest;
            var began = cluster.Time.GetTimestamp();
            Assert.Equal("v", await cluster.ReadAsync(0, "k"));
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 1, 20);
        });

    [Fact]
    public void One_read_in_twenty_hedges_early_and_the_rest_after_a_quarter_of_the_timeout() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "v");
            cluster.Link(0, 2).Believed = PeerState.Suspect;
            cluster.Link(0, 1).Rule = static _ => Passage.LoseRequest;
            var soon = 0;
            for (var i = 0; i < 100; i++)
            {
                var began = cluster.Time.GetTimestamp();
                Assert.IsType<ReadOutcome.Found>(
                    await cluster[0].GetAsync("k", new ReadOptions { Timeout = TimeSpan.FromMilliseconds(600) })
                );
                soon += cluster.Time.GetElapsedTime(began) < TimeSpan.FromMilliseconds(100) ? 1 : 0;
            }

            // The budget starts with ten hedges, and 100 reads earn five more.
            Assert.InRange(soon, 10, 15);
        });

    [Fact]
    public void An_invalid_R_is_refused_with_a_reason() => TestCluster.Run(new ClusterShape(2), async cluster =>
        {
            foreach (var r in new[] { -1, 0, 3 })
            {
                Assert.Contains(
                    "2 members",
                    Assert.IsType<ReadOutcome.Invalid>(await cluster[0].GetAsync("k", new ReadOptions { R = r })).Problem,
                    StringComparison.Ordinal
                );
                Assert.Contains(
                    "2 members",
                    Assert
                        .IsType<WriteOutcome.Invalid>(await cluster[0].PutAsync("k", TestCluster.Value("v"), new WriteOptions { W = r }))
                        .Problem,
                    StringComparison.Ordinal
                );
            }
        });

    // The value reaches that node alone: the others break the connection before it has arrived.
    private static async Task WriteAtOneAsync(TestCluster cluster, int node, string text)
    {
        cluster.Isolate(node, Passage.BreakBefore);
        _ = await cluster[node].PutAsync("k", TestCluster.Value(text));
        cluster.Heal();
    }
}
