using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Logs;

/// <summary>What clients see when the log's leader, a link or a disk fails.</summary>
public sealed class TakeoverTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_dead_leader_is_replaced_within_a_second_by_one_that_has_its_unwritten_effects(int members) =>
        LogWorld.Run(LogWorld.Three with { Members = members }, async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            Assert.Equal("2", await cluster.AskAsync(1, "rpush q a b"));
            Assert.Equal("a", await cluster.AskAsync(2, "lpop q"));
            cluster.Crash(0);
            var (reply, took) = await cluster.TimeAsync(() => cluster.AskAsync(2, "incr n"));
            Assert.Equal("2", reply);
            Assert.InRange(took, 0, 1000);
            Assert.Equal("[b]", await cluster.AskAsync(1, "lrange q 0 -1"));
        });

    [Fact]
    public void An_idle_cluster_replaces_a_hung_leader_although_its_timers_fire_early() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes.ForEach(static node => node.Clock.TimersEarlyBy = TimeSpan.FromMilliseconds(4));
            await cluster.PassAsync(2000);
            cluster.Isolate(0, Passage.LoseRequest);
            await cluster.PassAsync(1500);
            Assert.InRange(cluster.Leader(), 1, 2);
        });

    [Fact]
    public void A_hung_leader_delays_an_operation_by_little_more_than_a_second_and_it_runs_once() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(2, "incr n"));
            cluster.Isolate(0, Passage.LoseRequest);
            var (reply, took) = await cluster.TimeAsync(() => cluster.AskAsync(2, "incr n"));
            Assert.Equal("2", reply);
            Assert.InRange(took, 0, 1300);
        });

    [Fact]
    public void An_operation_whose_reply_is_lost_with_the_leader_gets_it_from_the_next_one() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("2", await cluster.AskAsync(2, "rpush q a b"));
            cluster.Link(2, 0).Rule = static request => request is PeerRequest.RunBatch ? Passage.LoseReply : Passage.Deliver;
            var popping = cluster.AskAsync(2, "lpop q");
            await cluster.PassAsync(20);
            Assert.Equal("[b]", await cluster.AskAsync(1, "lrange q 0 -1"));
            cluster.Crash(0);
            Assert.Equal("a", await popping);
            Assert.Equal("[b]", await cluster.AskAsync(1, "lrange q 0 -1"));
        });

    [Fact]
    public void A_replaced_leader_answers_no_read_from_its_memory() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("OK", await cluster.AskAsync(0, "set k old"));
            cluster.Isolate(0, Passage.LoseRequest);
            var reading = cluster.AskAsync(0, "get k");
            Assert.Equal("OK", await cluster.AskAsync(1, "set k new"));
            cluster.Heal();
            Assert.Equal("new", await reading);
        });

    [Fact]
    public void A_sender_that_has_left_the_term_drops_the_replies_that_it_was_to_confirm() =>
        LogWorld.Run(async cluster =>
        {
            Task<BatchAnswer> ReadAsync(long number) =>
                cluster
                    .Nodes[1]
                    .Engine.Batches.SendAsync(
                        cluster.Nodes[0].Id,
                        cluster.NewTry() with
                        {
                            Number = number,
                        },
                        [RecordCommands.Read("k", stamp: 0, seen: null)],
                        mayUseDigests: false,
                        Deadline.After(TimeSpan.FromSeconds(10), cluster.Time),
                        CancellationToken.None
                    )
                    .AsTask();

            Assert.False(Assert.IsType<BatchAnswer.Ran>(await ReadAsync(1)).IsConfirmed);

            // The leader runs the read after 2 s, and its reply comes after 4 s. The others have elected its successor in between.
            cluster.Link(1, 0).Distance = TimeSpan.FromSeconds(2);
            var reading = ReadAsync(2);
            await cluster.PassAsync(2100);
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static _ => Passage.LoseRequest;
            Assert.IsType<BatchAnswer.Interrupted>(await reading);
        });

    [Fact]
    public void A_voter_whose_loop_or_write_runs_out_of_memory_goes_on_voting() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            cluster.Nodes[1].Engine.Log.Post(static () => throw new InsufficientMemoryException());
            var store = cluster.Nodes[2].Store;
            store.WhenAsked = _ =>
            {
                store.WhenAsked = null;
                throw new InsufficientMemoryException();
            };
            Assert.Equal("2", await cluster.AskAsync(0, "incr n"));
            await cluster.PassAsync(2000);
            cluster.Crash(0);
            Assert.Equal("3", await cluster.AskAsync(2, "incr n"));
        });

    [Fact]
    public void A_leader_that_returns_follows_its_successor_and_delays_nothing() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Crash(0);
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            var successor = cluster.Leader();
            await cluster.StartAsync(0);
            for (var count = 2; count < 40; count++)
            {
                Assert.Equal(($"{count}", 0), await cluster.TimeAsync(() => cluster.AskAsync(2, "incr n")));
                await cluster.PassAsync(100);
            }

            Assert.Equal(successor, cluster.Leader());
        });

    [Fact]
    public void A_leader_that_stops_hands_over_at_once() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(2, "incr n"));
            await cluster.StopAsync(0);
            var (reply, took) = await cluster.TimeAsync(() => cluster.AskAsync(2, "incr n"));
            Assert.Equal("2", reply);
            Assert.InRange(took, 0, 100);
        });

    [Fact]
    public void A_node_whose_link_to_the_leader_is_cut_goes_through_another_voter() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(2, "incr n"));
            cluster.Cut(0, 2, Passage.LoseRequest);
            var (reply, took) = await cluster.TimeAsync(() => cluster.AskAsync(2, "incr n"));
            Assert.Equal("2", reply);
            Assert.InRange(took, 0, 1000);
            await cluster.PassAsync(3000);
            Assert.Equal(("3", 0), (await cluster.AskAsync(2, "incr n"), cluster.Leader()));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_voter_whose_disk_hangs_delays_nothing(int hung) =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes[hung].Store.HoldWrites();
            for (var count = 1; count < 20; count++)
            {
                Assert.Equal(($"{count}", 0), await cluster.TimeAsync(() => cluster.AskAsync(2, "incr n")));
                await cluster.PassAsync(500);
            }
        });

    [Fact]
    public void A_write_is_not_answered_before_two_disks_have_it() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes[1].Store.HoldWrites();
            cluster.Nodes[2].Store.HoldWrites();
            var writing = cluster.AskAsync(0, "incr n");
            await cluster.PassAsync(500);
            Assert.False(writing.IsCompleted);
            cluster.Nodes[2].Store.ReleaseWrites();
            Assert.Equal("1", await writing);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cluster_that_crashes_as_a_whole_has_the_effects_that_no_copy_had(int members) =>
        LogWorld.Run(LogWorld.Three with { Members = members }, async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(0, "incr n"));
            Assert.True((await cluster.CopyAsync(0, "n")).IsEmpty);
            Enumerable.Range(0, members).ToList().ForEach(cluster.Crash);
            await Task.WhenAll(Enumerable.Range(0, members).Select(cluster.StartAsync));
            await cluster.PassAsync(3000);
            Assert.Equal("2", await cluster.AskAsync(members - 1, "incr n"));
        });

    [Fact]
    public void A_leader_does_not_take_its_own_long_turn_for_the_silence_of_its_followers()
    {
        Action? inTurn = null;
        LogWorld.Run(LogWorld.Three with { Seams = seams => seams with { Committed = (_, _) => inTurn?.Invoke() } }, async cluster =>
        {
            var term = cluster.NewTry().Term;
            cluster.Link(2, 0).Distance = TimeSpan.FromMilliseconds(50); // so that no other answer is waiting in that turn
            inTurn = () =>
            {
                inTurn = null;
                cluster.Nodes[0].Clock.StandStill(TimeSpan.FromSeconds(-1));
            };
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            await cluster.PassAsync(2000);

            Assert.Equal(term, cluster.NewTry().Term);
        });
    }

    [Fact]
    public void Two_voters_that_cannot_lead_leave_the_log_to_a_third() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            cluster.Nodes[0].Store.Writable = StoreWrite.Failed;
            cluster.Nodes[1].Store.Writable = StoreWrite.Failed;
            await cluster.PassAsync(3000);

            Assert.Equal(2, cluster.Leader());
            Assert.Equal("1", await cluster.AskAsync(3, "incr n"));
        });

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void The_voters_change_only_if_enough_of_the_next_ones_are_up(int down, bool isChanged) =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var proposals = new List<string>();
            cluster.Nodes[0].Engine.DriveVoters(ProposeAsync);
            Enumerable.Range(1, down).ToList().ForEach(cluster.Crash);
            var leaving = cluster.Nodes[0].Engine.Snapshot.Topology.After(new TopologyChange.Leave(cluster.Nodes[4].Id));
            cluster.Follow(leaving, 0, 3, 4);
            await cluster.PassAsync(3000);

            Assert.Equal(isChanged, proposals.Contains("The log's voters are n1, n2, n3."));

            Task<TopologyOutcome> ProposeAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken)
            {
                proposals.Add(what);
                return new TaskCompletionSource<TopologyOutcome>().Task.WaitAsync(cancellationToken);
            }
        });

    [Fact]
    public void A_voter_that_has_lost_its_log_causes_no_fallback_while_all_voters_are_up() =>
        LogWorld.Run(LogWorld.Three with { Members = 2 }, async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            cluster.Crash(0);
            await cluster.StartWithAsync(0, disk: null);
            await cluster.PassAsync(100);

            Assert.Equal("2", await cluster.AskAsync(1, "incr n"));
        });

    [Fact]
    public void The_leader_is_found_with_a_timeout_of_little_more_than_a_round_trip() =>
        LogWorld.Run(LogWorld.Three with { Set = static options => options.Timeout = TimeSpan.FromMilliseconds(100) }, async cluster =>
        {
            cluster.Link(2, 0).Distance = cluster.Link(2, 1).Distance = TimeSpan.FromMilliseconds(30);
            await cluster.StopAsync(2);
            await cluster.StartAsync(2);
            await cluster.PassAsync(2000);

            Assert.Equal("1", await cluster.AskAsync(2, "incr n"));
        });

    [Fact]
    public void A_request_with_its_own_timeout_is_answered_where_the_nodes_is_too_short() =>
        LogWorld.Run(LogWorld.Three with { Set = static options => options.Timeout = TimeSpan.FromMilliseconds(30) }, async cluster =>
        {
            await cluster.AskAsync(2, "set lww:k v");
            cluster.Link(2, 0).Distance = cluster.Link(2, 1).Distance = TimeSpan.FromMilliseconds(60);

            Assert.Equal("v", TestCluster.Text(await cluster[2].GetAsync("lww:k", new ReadOptions { Timeout = TimeSpan.FromSeconds(2) })));
        });

    [Fact]
    public void A_node_that_is_no_voter_follows_a_takeover() => LogWorld.Run(LogWorld.Three with { Members = 4 }, async cluster =>
        {
            Assert.DoesNotContain(cluster.Nodes[3].Id, cluster.Nodes[3].Engine.Snapshot.Electorate!.Voters.Members);
            Assert.Equal("1", await cluster.AskAsync(3, "incr n"));
            cluster.Crash(0);
            Assert.Equal("2", await cluster.AskAsync(3, "incr n"));
        });
}
