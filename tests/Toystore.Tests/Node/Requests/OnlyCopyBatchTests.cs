using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>Batches of plain requests at a node that has the only copy of their keys.</summary>
public sealed class OnlyCopyBatchTests
{
    private static readonly ClusterShape One = new(Members: 1);
    private static readonly ClusterShape Two = new(Members: 2, N: 1, R: 1, W: 1);

    [Fact]
    public void Reads_and_writes_are_done_together() =>
        Run(
            async (cluster, batch) =>
            {
                Assert.True(TryWrite(batch, "a", "1") && TryWrite(batch, "b", "1"));
                await batch.EndAsync();
                Assert.All((int[])[0, 1], write => Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(write).Outcome));
                batch.Clear();
                Assert.True(TryWrite(batch, "b", "2"));
                Assert.Equal("1", Read(batch, "a"));
                await batch.EndAsync();
                Assert.Equal("2", await cluster.ReadAsync(0, "b"));
            }
        );

    [Theory]
    [InlineData(StoreWrite.Done, false)]
    [InlineData(StoreWrite.Done, true)]
    [InlineData(StoreWrite.Full, false)]
    [InlineData(StoreWrite.Failed, true)]
    internal void Writes_of_one_key_build_on_each_other_and_share_an_outcome(StoreWrite outcome, bool isLate) =>
        Run(
            async (cluster, batch) =>
            {
                var store = cluster.Nodes[0].Store;
                store.Rule = written => written.Changes[0].Key.Area == StoreArea.Data ? outcome : StoreWrite.Done;
                if (isLate)
                {
                    store.HoldWrites();
                }

                Assert.True(
                    TryWrite(batch, "k", "1") && TryWrite(batch, "other", "x") && TryWrite(batch, "k", "2") && TryWrite(batch, "k", "3")
                );
                var ending = batch.EndAsync();
                store.ReleaseWrites();
                await ending;
                var expected =
                    outcome == StoreWrite.Done ? typeof(WriteOutcome.Done)
                    : outcome == StoreWrite.Failed ? typeof(WriteOutcome.Unknown)
                    : null;
                Assert.All((int[])[0, 1, 2, 3], write => Assert.Equal(expected, batch.AttemptOf(write).Outcome?.GetType()));
                Assert.Equal(outcome == StoreWrite.Done ? "3" : "-", await cluster.ReadAsync(0, "k"));
                store.Rule = static _ => StoreWrite.Done;
                await cluster.PutAsync(0, "k", "its turn is free");
            }
        );

    // The process may pause between adding a write and ending the batch, and the client may have written the key again since.
    [Fact]
    public void Writes_that_time_out_in_the_batch_do_not_begin() =>
        Run(
            async (cluster, batch) =>
            {
                Assert.True(TryWrite(batch, "k", "old"));
                await cluster.PassAsync(2_100);
                await batch.EndAsync();
                Assert.IsType<WriteOutcome.NotDone>(batch.AttemptOf(0).Outcome);
                Assert.Equal("-", await cluster.ReadAsync(0, "k"));
            }
        );

    [Fact]
    public void A_key_with_several_values_is_left_to_a_single_request() =>
        Run(
            async (cluster, batch) =>
            {
                await cluster.PutAsync(0, "k", "one");
                await cluster.PutAsync(0, "k", "two");
                Assert.True(TryWrite(batch, "k", "three"));
                await batch.EndAsync();
                Assert.Null(batch.AttemptOf(0).Outcome);
            }
        );

    [Fact]
    public void A_hung_disk_does_not_delay_a_batch_past_its_timeout() =>
        Run(
            async (cluster, batch) =>
            {
                var store = cluster.Nodes[0].Store;
                store.HoldWrites();
                Assert.True(TryWrite(batch, "k", "v"));
                var ending = batch.EndAsync().AsTask();
                await cluster.PassAsync(1_900);
                Assert.False(ending.IsCompleted);
                await cluster.PassAsync(200);
                Assert.True(ending.IsCompleted);
                Assert.IsType<WriteOutcome.Unknown>(batch.AttemptOf(0).Outcome);

                // The store still writes it while the next ones join.
                batch.Clear();
                Assert.True(TryWrite(batch, "l", "w"));
                var next = batch.EndAsync();
                store.ReleaseWrites();
                await next;
                Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(0).Outcome);
                Assert.Equal("v", Read(batch, "k"));
            }
        );

    [Fact]
    public void A_write_builds_on_those_that_are_on_their_way_to_the_disk() =>
        Run(
            async (cluster, batch) =>
            {
                var node = cluster.Nodes[0];
                node.Store.HoldWrites();
                Assert.True(TryWrite(batch, "k", "1"));
                var first = batch.EndAsync();
                var next = node.Engine.BatchAfter(null);
                Assert.True(TryWrite(next, "k", "2"));
                var second = next.EndAsync();
                node.Store.ReleaseWrites();
                await first;
                await second;
                var records = node
                    .Store.Asked.Where(asked => asked.Batch.Changes[0].Key.Key == "k")
                    .Select(asked => Decode(asked.Batch))
                    .ToList();
                Assert.Equal(2, records.Count);
                Assert.True(records[1].Context.Covers(records[0].LastWrite!.Dot));
            }
        );

    // Otherwise another write would build on what was there before, or a mark would rise above dots that are still to be stored.
    [Fact]
    public void A_batch_blocks_its_keys_and_the_mark_until_the_store_has_its_writes() =>
        Run(
            async (cluster, batch) =>
            {
                var node = cluster.Nodes[0];
                var looked = 0;
                var mark = node.Engine.Marks;
                Task<bool>? raising = null;
                var other = node.Engine.BatchAfter(null);
                node.Store.BeforeWrite = written =>
                {
                    if (written.Changes[0].Key.Area == StoreArea.Data && looked++ == 0)
                    {
                        Assert.True(TryWrite(other, "k", "from elsewhere"));
                        Assert.True(other.EndAsync().AsTask().IsCompletedSuccessfully);
                        raising = mark.RaiseAsync(new HybridTime(mark.Mark.Value + 1)).AsTask();
                        Assert.False(raising.IsCompleted);
                    }
                };
                Assert.True(TryWrite(batch, "k", "v"));
                await batch.EndAsync();
                Assert.Equal(1, looked);
                Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(0).Outcome);
                Assert.Null(other.AttemptOf(0).Outcome); // it has to wait for its turn
                Assert.True(await raising!);
                Assert.Equal("v", Read(batch, "k"));
            }
        );

    [Theory]
    [InlineData(StoreWrite.Full, false)]
    [InlineData(StoreWrite.Full, true)]
    [InlineData(StoreWrite.ReadOnly, true)]
    [InlineData(StoreWrite.Overloaded, false)]
    [InlineData(StoreWrite.Failed, true)]
    internal void The_outcome_of_a_write_is_that_of_the_store(StoreWrite outcome, bool isLate) =>
        Run(
            async (cluster, batch) =>
            {
                var store = cluster.Nodes[0].Store;
                store.Rule = written => written.Changes[0].Key.Area == StoreArea.Data ? outcome : StoreWrite.Done;
                if (isLate)
                {
                    store.HoldWrites();
                }

                Assert.True(TryWrite(batch, "k", "v"));
                var ending = batch.EndAsync();
                store.ReleaseWrites();
                await ending;
                Assert.Equal(outcome == StoreWrite.Failed, batch.AttemptOf(0).Outcome is WriteOutcome.Unknown);
                Assert.Equal(outcome != StoreWrite.Failed, batch.AttemptOf(0).Outcome is null);
                Assert.Equal("-", await cluster.ReadAsync(0, "k"));
            }
        );

    // Its dot was on its way, and the next one of the same actor would cover it.
    [Fact]
    public void A_failed_write_makes_the_node_switch_actors() =>
        Run(
            async (cluster, batch) =>
            {
                var store = cluster.Nodes[0].Store;
                store.HoldWrites();
                Assert.True(TryWrite(batch, "k", "lost"));
                var ending = batch.EndAsync();
                store.Rule = static _ => StoreWrite.Failed;
                store.ReleaseWrites();
                await ending;
                store.Rule = static _ => StoreWrite.Done;
                await cluster.PutAsync(0, "k", "next");
                var records = store
                    .Asked.Where(asked => asked.Batch.Changes[0].Key.Key == "k")
                    .Select(asked => Decode(asked.Batch))
                    .ToList();
                Assert.NotEqual(records[0].LastWrite!.Dot.Actor, records[^1].LastWrite!.Dot.Actor);
            }
        );

    [Fact]
    public void A_key_that_another_node_has_is_written_and_read_there() => TestCluster.Run(Two, async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 1);
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.True(TryWrite(batch, key, "v"));
            await batch.EndAsync();
            Assert.IsType<WriteOutcome.Done>(batch.AttemptOf(0).Outcome);
            batch.Clear();
            Assert.Equal("awaited", Read(batch, key));
            await batch.EndAsync();
            Assert.True(batch.IsConfirmed(0) && batch.TryValueOf(0, out var value) && value!.Value.Span.SequenceEqual("v"u8));
            Assert.DoesNotContain(cluster.Nodes[0].Store.Asked, asked => asked.Batch.Changes[0].Key.Key == key);
        });

    [Fact]
    public void A_key_that_has_moved_away_is_neither_read_nor_written_any_more() => TestCluster.Run(Two, async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 1);
            var batch = cluster.Nodes[1].Engine.BatchAfter(null);
            Assert.True(TryWrite(batch, key, "v"));
            await batch.EndAsync();
            batch.Clear();
            foreach (var topology in WithoutTheSecond(cluster))
            {
                cluster.FollowAll(topology);
                Assert.True(Read(batch, key) is null or "awaited");
                Assert.True(!TryWrite(batch, key, "w") || batch.NeedsOthers);
                batch.Clear();
            }
        });

    // In a mixed batch, an unreplicated write would be reported as not done, and then be applied twice.
    [Fact]
    public void Keys_with_one_copy_and_keys_with_several_are_not_written_together() =>
        TestCluster.Run(new ClusterShape(2, N: 2, R: 1, W: 1), async cluster =>
        {
            var self = cluster.Nodes[0].Id;
            var topology = WithASecond(cluster)
                .First(topology =>
                {
                    var ring = new Ring(topology);
                    return IsSettled(ring, topology, 1) && IsSettled(ring, topology, 2);
                });
            cluster.Nodes[0].Engine.Current.Follow(new ClusterSnapshot(self, topology, new Ring(topology)));
            cluster.Nodes[0].Engine.Current.Settle(cluster.Nodes[0].Engine.Snapshot);
            var alone = KeyWith(1);
            var shared = KeyWith(2);
            foreach (var (first, second) in (ReadOnlySpan<(Key, Key)>)[(alone, shared), (shared, alone)])
            {
                var batch = cluster.Nodes[0].Engine.BatchAfter(null);
                Assert.True(TryWrite(batch, first, "v"));
                Assert.False(TryWrite(batch, second, "v"));
            }

            var only = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.True(TryWrite(only, alone, "v"));
            await only.EndAsync();
            Assert.IsType<WriteOutcome.Done>(only.AttemptOf(0).Outcome);

            Key KeyWith(int owners) =>
                Enumerable
                    .Range(0, 100_000)
                    .Select(i => (Key)$"lww:{i}")
                    .First(key => Fits(new Ring(topology), topology, Slot.Of(key), owners));

            bool IsSettled(Ring ring, Topology topology, int owners) =>
                Enumerable.Range(0, Slot.Count).Any(slot => Fits(ring, topology, new Slot((ushort)slot), owners));

            bool Fits(Ring ring, Topology topology, Slot slot, int owners) =>
                topology.StageOf(slot) == MoveStage.Settled && ring.AllOwners(slot).Length == owners && ring.IsOwner(slot, self);
        });

    [Fact]
    public void A_slot_that_has_changed_is_not_read_before_all_earlier_writes_are_visible() => TestCluster.Run(Two, cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == 1);
            var node = cluster.Nodes[0];
            ClusterSnapshot last = null!;
            foreach (var topology in WithoutTheSecond(cluster))
            {
                last = new ClusterSnapshot(node.Id, topology, new Ring(topology));
                node.Engine.Current.Follow(last);
            }

            Assert.Equal(node.Id, last.Ring.AllOwners(Slot.Of(key)).ToArray().Single());
            Assert.Null(Read(node.Engine.BatchAfter(null), key));
            node.Engine.Current.Settle(last);
            Assert.Equal("-", Read(node.Engine.BatchAfter(null), key));
            return Task.CompletedTask;
        });

    private static void Run(Func<TestCluster, RequestBatch, Task> scenario) =>
        TestCluster.Run(One, cluster => scenario(cluster, cluster.Nodes[0].Engine.BatchAfter(null)));

    // The topologies of a one-node cluster while a second member joins.
    private static IEnumerable<Topology> WithASecond(TestCluster cluster)
    {
        var options = new ToystoreOptions
        {
            ClusterId = $"{cluster.ClusterId}",
            NodeId = "n1",
            N = 2,
            R = 1,
            W = 1,
            Store = StoreKind.Memory,
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = "127.0.0.1:7001" });
        options.Policies.Add(new PolicyOptions { Prefix = "lww:", Policy = "lww" });
        var second = cluster.Nodes[0].Engine.Snapshot.Topology.Members[1];
        return Steps(OptionsReader.Read(options, out _)!.Topology.After([new TopologyChange.Join(second)]), MoveLimits.Default);
    }

    // The topologies while the second member leaves.
    private static IEnumerable<Topology> WithoutTheSecond(TestCluster cluster) =>
        Steps(cluster.Nodes[0].Engine.Snapshot.Topology.After([new TopologyChange.Leave(cluster.Nodes[1].Id)]));

    private static IEnumerable<Topology> Steps(Topology topology, MoveLimits? limits = null)
    {
        for (var next = topology.Step(topology.Nothing(), limits); next is not null; next = next.Step(next.AllDone(), limits))
        {
            yield return next;
        }
    }

    private static bool TryWrite(RequestBatch batch, Key key, string value) => batch.TryWrite(key, Encoding.UTF8.GetBytes(value));

    // "-" if there is no value, "awaited" if another node is asked for it, null if the batch does not take the key.
    private static string? Read(RequestBatch batch, Key key)
    {
        Span<byte> buffer = stackalloc byte[1024];
        return batch.TryRead(key, buffer, out var value) switch
        {
            BatchRead.Found => Encoding.UTF8.GetString(buffer[value]),
            BatchRead.Absent => "-",
            BatchRead.Awaited => "awaited",
            _ => null,
        };
    }

    private static Container Decode(StoreBatch batch)
    {
        var change = batch.Changes[0];
        Assert.True(RecordFormat.TryDecode(change.Key, change.Bytes, out var container, out _));
        return container;
    }
}
