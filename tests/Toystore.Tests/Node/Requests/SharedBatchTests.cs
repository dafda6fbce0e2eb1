using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>Batches of plain writes for keys that have other owners too.</summary>
public sealed class SharedBatchTests
{
    private static readonly string[] Keys = ["lww:a", "lww:b", "lww:c"];

    [Fact]
    public void All_owners_hold_what_was_written_and_each_was_asked_once() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Fabric.Sent.Clear();
            Assert.All(await WriteAsync(cluster, "1"), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            await cluster.PassAsync(100);
            Assert.Equal(3, cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.Many)); // one question, and two orders
            await AssertAllHoldAsync(cluster, "1");
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Under_the_policy_replace_a_write_leaves_one_value_or_is_left_to_a_single_request(bool isBehind) =>
        TestCluster.Run(async cluster =>
        {
            cluster.Nodes[0].Store.Rule = _ => isBehind ? StoreWrite.Overloaded : StoreWrite.Done;
            await cluster.PutAsync(1, "new:k", "earlier", w: isBehind ? 2 : 3);
            await cluster.PassAsync(10);
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Done;
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.True(batch.TryWrite("new:k", "later"u8.ToArray()));
            await batch.EndAsync();
            Assert.Equal(isBehind, batch.AttemptOf(0).Outcome is null);
            Assert.Equal(isBehind ? "earlier" : "later", await cluster.ReadAsync(2, "new:k", r: 3));
        });

    [Fact]
    public void A_node_whose_clock_is_behind_writes_above_what_another_owner_holds() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Nodes[1].Clock.Ahead = TimeSpan.FromSeconds(5);
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Overloaded; // it does not see the first value
            foreach (var key in Keys)
            {
                await cluster.PutAsync(1, key, "ahead");
            }

            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Done;
            Assert.All(await WriteAsync(cluster, "later"), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            await AssertAllHoldAsync(cluster, "later");
        });

    [Fact]
    public void A_node_with_an_empty_disk_batches_no_writes_until_it_is_refilled() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(1, Keys[0], "1", w: 3);
            cluster.Crash(0);
            cluster.Isolate(0);
            await cluster.StartWithAsync(0, null);
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.False(batch.TryWrite(Keys[0], "2"u8.ToArray()));
            cluster.Heal();
            await cluster.PassAsync(30_000);
            Assert.True(cluster.Nodes[0].Engine.BatchAfter(null).TryWrite(Keys[0], "2"u8.ToArray()));
        });

    [Fact]
    public void A_connection_forgets_that_another_node_was_suspect() =>
        TestCluster.Run(cluster =>
        {
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            cluster.Link(0, 1).Believed = cluster.Link(0, 2).Believed = PeerState.Suspect;
            Assert.False(batch.TryWrite(Keys[0], "1"u8.ToArray()));
            cluster.Link(0, 1).Believed = PeerState.Up;
            Assert.True(batch.TryWrite(Keys[0], "1"u8.ToArray()));
            return Task.CompletedTask;
        });

    [Fact]
    public void Writes_whose_sender_has_stopped_waiting_are_not_begun() =>
        TestCluster.Run(async cluster =>
        {
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.True(batch.TryWrite(Keys[0], "1"u8.ToArray()));
            await batch.EndAsync(Deadline.After(TimeSpan.Zero, cluster.Nodes[0].Clock));
            Assert.Null(batch.AttemptOf(0).Outcome);
            Assert.Equal("-", await cluster.ReadAsync(1, Keys[0], r: 3));
        });

    [Theory]
    [InlineData(Passage.Overload)]
    [InlineData(Passage.Refuse)]
    [InlineData(Passage.BreakBefore)]
    [InlineData(Passage.BreakAfter)]
    [InlineData(Passage.LoseRequest)]
    [InlineData(Passage.LoseReply)]
    public void An_owner_that_misses_the_writes_gets_them_later(Passage passage) =>
        TestCluster.Run(async cluster =>
        {
            cluster.Link(0, 2).Rule = _ => passage;
            Assert.All(await WriteAsync(cluster, "1"), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            await cluster.PassAsync(5_000);
            Assert.Equal(Keys.Length, cluster.Nodes[0].Engine.Hints.Tallies().Sum(static tally => tally.Count)); // not only an exchange brings them
            cluster.Link(0, 2).Rule = static _ => Passage.Deliver;
            await cluster.PassAsync(30_000);
            cluster.Isolate(2);
            foreach (var key in Keys)
            {
                Assert.Equal("1", await cluster.ReadAsync(2, key, r: 1));
            }
        });

    [Fact]
    public void A_write_that_an_owner_has_missed_keeps_its_value_while_the_batch_is_used_again() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Nodes[0].Store.CopiesBatches = true;
            cluster.Link(0, 2).Rule = static request =>
                Passes(request) ? Passage.Deliver
                : request is PeerRequest.StorePlain ? Passage.BreakBefore
                : Passage.LoseRequest;
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            for (var round = 0; round < 20; round++)
            {
                Assert.True(
                    round == 3 ? batch.TryWrite("lww:missed", "this"u8.ToArray()) : batch.TryWrite("lww:stored", "that"u8.ToArray())
                );
                await batch.EndAsync();
                Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(0).Outcome);
                batch.Clear();
                await cluster.PassAsync(300);
            }

            var hint = await cluster.Nodes[0].Store.GetAsync(StoreKey.Hint(cluster.Nodes[2].Id, "lww:missed"), CancellationToken.None);
            Assert.Contains("this", Encoding.Latin1.GetString(hint.Bytes.Span), StringComparison.Ordinal);

            static bool Passes(PeerRequest request) =>
                request is PeerRequest.ReadLast || (request is PeerRequest.StorePlain write && write.Key == "lww:stored");
        });

    [Fact]
    public void A_write_that_one_owner_refuses_is_retried_alone() =>
        TestCluster.Run(async cluster =>
        {
            foreach (var other in (int[])[1, 2])
            {
                cluster.Nodes[other].Store.Rule = static written =>
                    written.Changes.ToArray().Any(static change => change.Key.Key == Keys[1]) ? StoreWrite.Overloaded : StoreWrite.Done;
            }

            var outcomes = await WriteAsync(cluster, "1");
            Assert.IsType<WriteOutcome.Done>(outcomes[0]);
            Assert.IsNotType<WriteOutcome.Done>(outcomes[1]); // one owner has it, and two are needed
            Assert.IsType<WriteOutcome.Done>(outcomes[2]);
        });

    [Fact]
    public void A_hung_disk_does_not_delay_writes_that_the_other_owners_store() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Nodes[0].Store.HoldWrites();
            var began = cluster.Time.GetTimestamp();
            Assert.All(await WriteAsync(cluster, "1"), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 100);
            cluster.Nodes[0].Store.ReleaseWrites();
            await cluster.PassAsync(100);
            await AssertAllHoldAsync(cluster, "1");
        });

    [Fact]
    public void An_owner_that_may_have_lost_the_last_write_does_not_report_it() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(1, Keys[1], "lost", w: 3);
            await cluster.Nodes[1].Store.CorruptAsync(Keys[1]);
            await cluster.Nodes[2].Store.CorruptAsync(Keys[1]);
            var outcomes = await WriteAsync(cluster, "1");
            Assert.IsType<WriteOutcome.Done>(outcomes[0]);
            Assert.Null(outcomes[1]);
            Assert.IsType<WriteOutcome.Done>(outcomes[2]);
        });

    [Fact]
    public void Each_write_in_a_message_is_checked_against_the_topology_of_its_own_slot() =>
        TestCluster.Run(new ClusterShape(Members: 4), async cluster =>
        {
            var same = cluster.KeyWhere(owners => !owners.Contains(3));
            var changed = cluster.KeyWhere(owners => owners.Contains(3));
            var before = cluster.Nodes[0].Engine.Snapshot;
            var topology = before.Topology.After([new TopologyChange.Leave(cluster.Nodes[3].Id)]);
            for (var next = topology; next is not null; next = next.Step(next.AllDone()))
            {
                topology = next;
            }

            cluster.FollowAll(topology);
            var reply = await cluster
                .Nodes[0]
                .Network.CallAsync(
                    cluster.Nodes[1].Id,
                    before.Epoch,
                    new PeerRequest.Many([Store(cluster, same), Store(cluster, changed)]),
                    Deadline.After(TimeSpan.FromSeconds(1), cluster.Time),
                    CancellationToken.None
                );
            var replies = Assert.IsType<PeerReply.Many>(reply).Each;
            Assert.IsType<PeerReply.Stored>(replies[0]);
            Assert.IsType<PeerReply.StaleEpoch>(replies[1]);
        });

    [Fact]
    public void A_batched_write_keeps_its_request_id_and_a_malformed_one_is_refused() =>
        TestCluster.Run(async cluster =>
        {
            var request = new Guid("00000000-0000-0000-0000-000000000007");
            var reply = await cluster
                .Nodes[0]
                .Network.CallAsync(
                    cluster.Nodes[1].Id,
                    cluster.Nodes[0].Engine.Snapshot.Epoch,
                    new PeerRequest.Many([Store(cluster, "k", request), Store(cluster, "l") with { Container = new byte[3] }]),
                    Deadline.After(TimeSpan.FromSeconds(1), cluster.Time),
                    CancellationToken.None
                );
            Assert.Equal([typeof(PeerReply.Stored), typeof(PeerReply.Failed)], ((PeerReply.Many)reply).Each.Select(one => one.GetType()));
            var record = await cluster.Nodes[1].Store.GetAsync(new StoreKey(StoreArea.Data, Slot.Of("k"), "k"), CancellationToken.None);
            Assert.True(record.Bytes.Span.IndexOf(request.ToByteArray()) > 0);
        });

    [Theory]
    [InlineData(Durability.Os)]
    [InlineData(Durability.Fsync)]
    internal void A_single_plain_write_is_answered_with_the_outcome_of_its_disk_write(Durability durability) =>
        TestCluster.Run(async cluster =>
        {
            Assert.IsType<PeerReply.Stored>(await SendAsync(Store(cluster, "k")));
            Assert.Equal("v", await cluster.ReadAsync(1, "k", r: 3));
            Assert.IsType<PeerReply.Failed>(await SendAsync(Store(cluster, "l") with { Container = new byte[3] }));
            cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Full;
            Assert.Equal(StoreWrite.Full, Assert.IsType<PeerReply.Refused>(await SendAsync(Store(cluster, "m"))).Reason);

            ValueTask<PeerReply> SendAsync(PeerRequest.StorePlain write) =>
                cluster
                    .Nodes[0]
                    .Network.CallAsync(
                        cluster.Nodes[1].Id,
                        cluster.Nodes[0].Engine.Snapshot.Epoch,
                        write with
                        {
                            Durability = durability,
                        },
                        Deadline.After(TimeSpan.FromSeconds(1), cluster.Time),
                        CancellationToken.None
                    );
        });

    private static PeerRequest.StorePlain Store(TestCluster cluster, Key key, Guid? request = null)
    {
        var dot = new Dot(new ActorId(cluster.Nodes[0].Id, 1), HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow())));
        var container = Container.Empty.Put(new Sibling(dot, "v"u8.ToArray(), requestId: request), default);
        var bytes = new byte[ContainerCodec.SizeOf(container)];
        ContainerCodec.Write(container, bytes);
        return new PeerRequest.StorePlain(key, bytes, Durability.Fsync);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Writes_stay_batched_and_become_hints_while_an_owner_is_down(int members) =>
        TestCluster.Run(new ClusterShape(members), async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(0) && owners.Contains(2), "lww:");
            await cluster.StopAsync(2);
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.True(batch.TryWrite(key, "1"u8.ToArray()));
            await batch.EndAsync();
            Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(0).Outcome);
            await cluster.PassAsync(100);
            var keeper = Assert.Single(cluster.Nodes, node => node.IsUp && node.Engine.Hints.HasFor(cluster.Nodes[2].Id));
            Assert.Equal(members == 3, cluster.OwnersOf(key).Contains(cluster.Nodes.IndexOf(keeper))); // a stand-in, where there is one
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Writes_are_not_batched_while_a_required_owner_is_not_up(bool isDown) => TestCluster.Run(new ClusterShape(W: 3), cluster =>
        {
            cluster.Link(0, 2).Believed = isDown ? PeerState.Refusing : PeerState.Suspect;
            var details = new WriteDetails(null, default, Coverage.Seen); // so that no owner has to be asked first
            Assert.False(cluster.Nodes[0].Engine.BatchAfter(null).TryWrite("k", "1"u8.ToArray(), details: details));
            return Task.CompletedTask;
        });

    [Theory]
    [InlineData(StoreWrite.Full, false, false)]
    [InlineData(StoreWrite.Full, true, true)]
    [InlineData(StoreWrite.ReadOnly, true, false)]
    internal void An_owner_coordinates_no_write_that_its_store_would_refuse(StoreWrite writable, bool isDelete, bool isTaken) =>
        TestCluster.Run(cluster =>
        {
            cluster.Nodes[0].Store.Writable = writable;
            var details = isDelete ? new WriteDetails(null, default, Coverage.All, IsDelete: true) : null;
            Assert.Equal(isTaken, cluster.Nodes[0].Engine.BatchAfter(null).TryWrite(Keys[0], default, details: details));
            return Task.CompletedTask;
        });

    [Fact]
    public void An_owner_that_hangs_is_sent_one_message_and_its_writes_are_kept_for_it() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Link(0, 2).Believed = PeerState.Suspect;
            cluster.Link(0, 2).Rule = static _ => Passage.LoseRequest;
            Assert.All(await WriteAsync(cluster, "1"), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            await cluster.PassAsync(2_100);
            Assert.Equal(Keys.Length, cluster.Nodes[0].Engine.Hints.TallyOf(cluster.Nodes[2].Id).Count);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Store);
        });

    [Theory]
    [InlineData("lww:k")]
    [InlineData("new:k")]
    public void The_largest_value_of_a_batch_is_replaced_and_read_in_batches(string key) =>
        TestCluster.Run(async cluster =>
        {
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            var value = new byte[RequestBatch.ValueBytesMax];
            for (var round = 0; round < 2; round++)
            {
                new Random(round).NextBytes(value);
                Assert.True(batch.TryWrite(key, value));
                await batch.EndAsync();
                Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(0).Outcome);
                batch.Clear();
                await cluster.PassAsync(10);
            }

            var reads = cluster.Nodes[1].Engine.BatchAfter(null);
            var buffer = new byte[RecordFormat.SmallBytesMax];
            Assert.Equal(BatchRead.Found, reads.TryRead(key, buffer, out var found));
            await reads.EndAsync();
            Assert.True(reads.IsConfirmed(0));
            Assert.Equal(value, buffer[found]);
        });

    [Theory]
    [InlineData(12, true)]
    [InlineData(40, false)]
    public void A_batch_outlasts_a_short_pause_of_owners_that_usually_answer_at_once(int milliseconds, bool outlasts) =>
        TestCluster.Run(async cluster =>
        {
            Link[] links = [cluster.Link(0, 1), cluster.Link(0, 2)];
            Array.ForEach(links, static link => link.Delay = static () => TimeSpan.Zero);
            for (var round = 0; round < 2000; round++)
            {
                await cluster.ReadAsync(0, Keys[0]);
            }

            Array.ForEach(links, static link => link.Hold());
            var writing = WriteAsync(cluster, "1");
            await cluster.PassAsync(milliseconds);
            Array.ForEach(links, static link => link.Release());
            Assert.All(await writing, outcome => Assert.Equal(outlasts, outcome is WriteOutcome.Done));
        });

    private static async Task<List<WriteOutcome?>> WriteAsync(TestCluster cluster, string value)
    {
        var batch = cluster.Nodes[0].Engine.BatchAfter(null);
        Assert.All(Keys, key => Assert.True(batch.TryWrite(key, Encoding.UTF8.GetBytes(value))));
        await batch.EndAsync();
        return [.. Keys.Select((_, write) => batch.AttemptOf(write).Outcome)];
    }

    private static async Task AssertAllHoldAsync(TestCluster cluster, string value)
    {
        foreach (var key in Keys)
        {
            for (var node = 0; node < cluster.Nodes.Count; node++)
            {
                Assert.Equal(value, await cluster.ReadAsync(node, key, r: 1));
            }
        }
    }
}
