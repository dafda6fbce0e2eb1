using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

public sealed class ReplicaTests
{
    private static readonly Key K = "k";

    [Fact]
    public void Concurrent_writes_of_one_key_lose_nothing_while_the_disk_is_slow() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldWrites();
                var writes = new List<LocalWrite>();
                for (var i = 0; i < 50; i++)
                {
                    writes.Add(await replica.ApplyWriteAsync(K, Put($"v{i}"), Durability.Fsync, new WritePermit()));
                }

                Assert.True((await replica.ReadAsync(K, default)).Container.IsEmpty, "what is read is on the disk");
                store.ReleaseWrites();
                foreach (var write in writes)
                {
                    Assert.Equal(StoreWrite.Done, await write.Stored);
                }

                Assert.Equal(50, (await replica.ReadAsync(K, default)).Container.Siblings.Length);
            }
        );

    [Fact]
    public void Each_write_builds_on_the_previous_one_before_that_reaches_the_disk() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldWrites();
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var second = await replica.ApplyWriteAsync(K, Put("b", first.Result.Context), Durability.Fsync, new WritePermit());
                Assert.Equal(["b"], Texts(second.Result));
                store.ReleaseWrites();
                await first.Stored;
                await second.Stored;
                Assert.Equal(["b"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    [Fact]
    public void A_streamed_record_does_not_erase_a_concurrent_write_that_is_on_its_way_to_the_disk() =>
        Run(
            async (replica, store, mint) =>
            {
                store.HoldWrites();
                var pending = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var dot = new Dot(new ActorId(new NodeId(2), 1), HybridTime.At(mint.Now));
                var streaming = StreamAsync(replica, Container.Empty.Put(new Sibling(dot, "b"u8.ToArray()), default));
                store.ReleaseWrites();
                await pending.Stored;
                await streaming;
                Assert.Equal(["a", "b"], Texts((await replica.ReadAsync(K, default)).Container).Order(StringComparer.Ordinal));
            }
        );

    [Fact]
    public void A_streamed_record_that_arrives_late_does_not_replace_a_newer_value() =>
        Run(
            async (replica, _, _) =>
            {
                var old = await replica.ApplyWriteAsync(K, Put("old"), Durability.Fsync, new WritePermit());
                await old.Stored;
                await (await replica.ApplyWriteAsync(K, Put("new", old.Result.Context), Durability.Fsync, new WritePermit())).Stored;
                await StreamAsync(replica, old.Result);
                Assert.Equal(["new"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    [Fact]
    public void The_digest_of_a_record_that_lies_in_memory_is_that_of_its_container() =>
        Run(
            async (replica, store, _) =>
            {
                await ExpectDigestAsync(replica);
                await (await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit())).Stored;
                await ExpectDigestAsync(replica);
                var two = await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit());
                await two.Stored;
                await ExpectDigestAsync(replica);
                await (
                    await replica.ApplyWriteAsync(
                        K,
                        new ClientWrite(null, two.Result.Context, Coverage.Seen, null, default),
                        Durability.Fsync,
                        new WritePermit()
                    )
                ).Stored;
                await ExpectDigestAsync(replica);
                await store.CorruptAsync(K);
                Assert.False(replica.TryReadDigest(StoreKey.Data(K), out ulong _, out Dot _, out bool _));
            }
        );

    private static async Task ExpectDigestAsync(Replica replica)
    {
        Assert.True(replica.TryReadDigest(StoreKey.Data(K), out var digest, out var last, out var unknowing));
        var held = await replica.ReadAsync(K, default);
        Assert.Equal((held.Container.Digest, held.Container.LastWrite?.Dot ?? default, held.Unknowing), (digest, last, unknowing));
    }

    [Fact]
    public void A_write_that_is_minted_again_replaces_its_first_try() =>
        Run(
            async (replica, _, _) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var second = await replica.ApplyWriteAsync(
                    K,
                    Put("a") with
                    {
                        Above = first.Newest.Time,
                        Replaces = first.Newest,
                    },
                    Durability.Fsync,
                    new WritePermit()
                );
                Assert.Equal(CopyRefusal.None, second.Refusal);
                Assert.Equal([second.Newest], second.Result.Siblings.ToArray().Select(sibling => sibling.Dot));
            }
        );

    [Fact]
    public void A_write_computed_from_an_outdated_value_is_refused() =>
        Run(
            async (replica, _, _) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var made = Put("a, expiring") with { Covers = Coverage.Read, Seen = first.Result.Context };
                await replica.ApplyWriteAsync(K, Put("b", first.Result.Context), Durability.Fsync, new WritePermit());
                Assert.Equal(CopyRefusal.Changed, (await replica.ApplyWriteAsync(K, made, Durability.Fsync, new WritePermit())).Refusal);
                Assert.Equal(["b"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    // The context that covers the first try covers all earlier dots of this node.
    [Fact]
    public void A_write_that_is_minted_again_erases_nothing_that_its_client_has_not_seen() =>
        Run(
            async (replica, _, _) =>
            {
                await replica.ApplyWriteAsync(K, Put("of somebody else"), Durability.Fsync, new WritePermit());
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var second = await replica.ApplyWriteAsync(
                    K,
                    Put("a") with
                    {
                        Above = first.Newest.Time,
                        Replaces = first.Newest,
                    },
                    Durability.Fsync,
                    new WritePermit()
                );
                Assert.Equal(CopyRefusal.Superseded, second.Refusal);
                Assert.Equal(["a", "of somebody else"], Texts((await replica.ReadAsync(K, default)).Container).Order());
            }
        );

    [Fact]
    public void Writes_and_merges_that_wait_for_a_slow_read_take_turns() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldReads();
                var foreign = Container.Empty.Put(
                    new Sibling(new Dot(new ActorId(new NodeId(9), 1), new HybridTime(77)), Encoding.UTF8.GetBytes("foreign")),
                    default
                );
                var writes = Enumerable
                    .Range(0, 10)
                    .Select(i =>
                        i == 5
                            ? replica.MergeAsync(K, foreign, Durability.Fsync, completes: false).AsTask()
                            : replica.ApplyWriteAsync(K, Put($"v{i}"), Durability.Fsync, new WritePermit()).AsTask()
                    )
                    .ToList();
                await Pump.SettleAsync();
                Assert.DoesNotContain(writes, write => write.IsCompleted);
                store.ReleaseReads();
                foreach (var write in await Task.WhenAll(writes))
                {
                    Assert.Equal(StoreWrite.Done, await write.Stored);
                }

                Assert.Equal(10, (await replica.ReadAsync(K, default)).Container.Siblings.Length);
            }
        );

    [Fact]
    public void A_failed_write_in_the_middle_loses_neither_the_one_before_nor_the_one_after() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldWrites();
                var writes = new List<LocalWrite>();
                foreach (var text in new[] { "a", "b", "c" })
                {
                    writes.Add(await replica.ApplyWriteAsync(K, Put(text), Durability.Fsync, new WritePermit()));
                }

                store.ReleaseWrites(1);
                store.Rule = static _ => StoreWrite.Failed;
                store.ReleaseWrites(1);
                store.Rule = static _ => StoreWrite.Done;
                store.ReleaseWrites();
                Assert.Equal(StoreWrite.Done, await writes[0].Stored);
                Assert.Equal(StoreWrite.Failed, await writes[1].Stored);
                Assert.Equal(StoreWrite.Done, await writes[2].Stored);
                Assert.Equal(["a", "b", "c"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    // "b" was refused, but "c" was built on it and took it along to the disk: it must not count as refused.
    [Fact]
    public void A_refused_write_that_a_later_one_includes_is_not_reported_as_refused() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldWrites();
                var refused = await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit());
                var stored = await replica.ApplyWriteAsync(K, Put("c"), Durability.Fsync, new WritePermit());
                store.Rule = static _ => StoreWrite.Full;
                store.ReleaseWrites(1);
                store.Rule = static _ => StoreWrite.Done;
                store.ReleaseWrites();
                Assert.Equal(StoreWrite.Failed, await refused.Stored);
                Assert.Equal(StoreWrite.Done, await stored.Stored);
                Assert.Equal(["b", "c"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    [Fact]
    public void A_refused_write_that_nothing_was_built_on_is_refused_and_gone() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldWrites();
                var stored = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var refused = await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit());
                store.ReleaseWrites(1);
                store.Rule = static _ => StoreWrite.Full;
                store.ReleaseWrites();
                store.Rule = static _ => StoreWrite.Done;
                Assert.Equal(StoreWrite.Done, await stored.Stored);
                Assert.Equal(StoreWrite.Full, await refused.Stored);
                Assert.Equal(["a", "c"], Texts((await replica.ApplyWriteAsync(K, Put("c"), Durability.Fsync, new WritePermit())).Result));
            }
        );

    // The next dot of the old actor would cover the lost one: by the time the key can be written again there must be a new one.
    [Fact]
    public void A_lost_write_switches_actors_before_the_key_can_be_written_again() =>
        Run(
            async (replica, store, mint) =>
            {
                store.HoldWrites();
                var lost = await replica.ApplyWriteAsync(K, Put("lost"), Durability.Fsync, new WritePermit());
                store.Rule = static batch => batch.Changes[0].Key.Area == StoreArea.Data ? StoreWrite.Failed : StoreWrite.Done;
                store.ReleaseWrites();
                store.Rule = static _ => StoreWrite.Done;
                await Pump.SettleAsync();
                var next = await replica.ApplyWriteAsync(K, Put("next"), Durability.Fsync, new WritePermit());
                Assert.False(next.Result.Context.Covers(lost.Newest));
                Assert.Equal(StoreWrite.Failed, await lost.Stored);
                Assert.Equal(next.Newest.Actor, mint.Actor);
            }
        );

    [Fact]
    public void Merging_known_versions_writes_nothing() =>
        Run(
            async (replica, store, _) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                await first.Stored;
                var asked = store.Asked.Count;
                var again = await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: false);
                Assert.Equal(StoreWrite.Done, await again.Stored);
                Assert.Equal(asked, store.Asked.Count);
            }
        );

    [Fact]
    public void Merging_an_unsynced_write_with_fsync_writes_it_again() =>
        Run(
            async (replica, store, _) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Os, new WritePermit());
                await first.Stored;
                var asked = store.Asked.Count;
                var again = await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: false);
                await again.Stored;
                Assert.Equal(Durability.Fsync, store.Asked[asked].Durability);
            }
        );

    [Fact]
    public void Retrying_an_unsynced_write_with_fsync_writes_it_again() =>
        Run(
            async (replica, store, _) =>
            {
                var write = Put("a") with { RequestId = new Guid(1, 1, 1, new byte[8]) };
                var first = await replica.ApplyWriteAsync(K, write, Durability.Os, new WritePermit());
                await first.Stored;
                var asked = store.Asked.Count;
                var again = await replica.ApplyWriteAsync(K, write, Durability.Fsync, new WritePermit());
                Assert.Equal(StoreWrite.Done, await again.Stored);
                Assert.Equal(first.Newest, again.Newest);
                Assert.Equal(Durability.Fsync, store.Asked[asked].Durability);
            }
        );

    [Fact]
    public void A_merge_of_a_pending_write_waits_for_its_own_disk_write() =>
        Run(
            async (replica, store, _) =>
            {
                store.HoldWrites();
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Os, new WritePermit());
                var again = await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: false);
                Assert.False(again.Stored.IsCompleted);
                Assert.Equal(Durability.Fsync, store.Asked[^1].Durability);
                store.ReleaseWrites();
                Assert.Equal(StoreWrite.Done, await again.Stored);
            }
        );

    [Fact]
    public void A_record_is_whole_again_only_after_a_merge_that_completes_it() =>
        Run(
            async (replica, store, _) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                await first.Stored;
                await store.CorruptAsync(K);
                Assert.True((await replica.ReadAsync(K, default)).Unknowing);
                await (await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: false)).Stored;
                Assert.True((await replica.ReadAsync(K, default)).Unknowing);
                await (await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: true)).Stored;
                Assert.False((await replica.ReadAsync(K, default)).Unknowing);
                Assert.Equal(["a"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    // A log opened on a read-only disk may hold unsynced writes, and the content of a failed one is unknown.
    [Theory]
    [InlineData(StoreWrite.ReadOnly)]
    [InlineData(StoreWrite.Failed)]
    internal void An_unwritable_store_does_not_acknowledge_data_that_it_can_read(StoreWrite writable) =>
        Run(
            async (replica, store, _) =>
            {
                var write = Put("a") with { RequestId = new Guid(1, 1, 1, new byte[8]) };
                var first = await replica.ApplyWriteAsync(K, write, Durability.Fsync, new WritePermit());
                Assert.Equal(StoreWrite.Done, await first.Stored);
                store.Writable = writable;
                store.Rule = _ => writable;
                Assert.Equal(["a"], Texts((await replica.ReadAsync(K, default)).Container));
                Assert.Equal(writable, await (await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: false)).Stored);
                Assert.Equal(writable, await (await replica.ApplyWriteAsync(K, write, Durability.Fsync, new WritePermit())).Stored);
            }
        );

    [Fact]
    public void A_full_store_acknowledges_data_that_it_already_holds() =>
        Run(
            async (replica, store, _) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                await first.Stored;
                store.Writable = StoreWrite.Full;
                store.Rule = static _ => StoreWrite.Full;
                Assert.Equal(StoreWrite.Done, await (await replica.MergeAsync(K, first.Result, Durability.Fsync, completes: false)).Stored);
            }
        );

    // Found by the simulator: a write that failed at its sync was in the log that the next process opened on a full disk.
    [Fact]
    public void A_store_opened_on_a_full_disk_acknowledges_nothing_until_it_is_writable() =>
        Run(
            async (replica, store, mint) =>
            {
                var first = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                await first.Stored;
                store.Writable = StoreWrite.Full;
                store.Rule = static _ => StoreWrite.Full;
                var next = await CreateAsync(store, mint, TimeProvider.System);
                Assert.Equal(StoreWrite.Full, await (await next.MergeAsync(K, first.Result, Durability.Fsync, completes: false)).Stored);
                store.Writable = StoreWrite.Done;
                Assert.Equal(StoreWrite.Done, await (await next.MergeAsync(K, first.Result, Durability.Fsync, completes: false)).Stored);
            }
        );

    [Fact]
    public void A_write_over_an_unreadable_record_is_refused() =>
        Run(
            async (replica, store, mint) =>
            {
                var actor = mint.Actor;
                await (await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit())).Stored;
                store.MakeUnreadable(K);
                Assert.Equal(
                    CopyRefusal.Unreadable,
                    (await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit())).Refusal
                );
                store.MakeReadable(K);
                Assert.Equal(["a"], Texts((await replica.ReadAsync(K, default)).Container));
                Assert.Equal(actor, mint.Actor);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_merge_into_an_unreadable_record_is_not_stored(bool completes) =>
        Run(
            async (replica, store, _) =>
            {
                await (await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit())).Stored;
                store.MakeUnreadable(K);
                var foreign = Container.Empty.Put(
                    new Sibling(new Dot(new ActorId(new NodeId(9), 1), new HybridTime(77)), Encoding.UTF8.GetBytes("foreign")),
                    default
                );
                Assert.Equal(StoreWrite.ReadOnly, await (await replica.MergeAsync(K, foreign, Durability.Fsync, completes)).Stored);
                store.MakeReadable(K);
                Assert.Equal(["a"], Texts((await replica.ReadAsync(K, default)).Container));
            }
        );

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, false)]
    public void A_retry_keeps_its_dot_unless_another_write_has_a_higher_one(int seconds, bool isSame) =>
        Run(
            async (replica, _, mint) =>
            {
                var write = Put("mine") with { Covers = Coverage.All, RequestId = new Guid(1, 1, 1, new byte[8]) };
                var first = await replica.ApplyWriteAsync(K, write, Durability.Fsync, new WritePermit());
                await first.Stored;
                var other = new Dot(
                    new ActorId(new NodeId(9), 1),
                    HybridTime.At(first.Newest.Time.Physical + TimeSpan.FromSeconds(seconds))
                );
                await (
                    await replica.MergeAsync(
                        K,
                        Container.Empty.Put(new Sibling(other, Encoding.UTF8.GetBytes("other")), default),
                        Durability.Fsync,
                        completes: false
                    )
                ).Stored;
                var again = await replica.ApplyWriteAsync(K, write, Durability.Fsync, new WritePermit());
                Assert.Equal(isSame, again.Newest == first.Newest);
                Assert.Equal("mine", Encoding.UTF8.GetString(again.Result.LastWrite!.Value.Span));
            }
        );

    [Fact]
    public void A_write_that_was_withdrawn_leaves_nothing() =>
        Run(
            async (replica, store, _) =>
            {
                var permit = new WritePermit();
                Assert.True(permit.TryWithdraw());
                Assert.Equal(CopyRefusal.TooLate, (await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, permit)).Refusal);
                Assert.True((await replica.ReadAsync(K, default)).Container.IsEmpty);
            }
        );

    [Fact]
    public void A_write_that_the_disk_refuses_at_once_leaves_nothing_and_the_actor_stays() =>
        Run(
            async (replica, store, mint) =>
            {
                var actor = mint.Actor;
                store.Rule = static batch => batch.Changes[0].Key.Area == StoreArea.Data ? StoreWrite.Overloaded : StoreWrite.Done;
                var refused = await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                Assert.Equal((CopyRefusal.NotWritable, StoreWrite.Overloaded), (refused.Refusal, await refused.Stored));
                store.Rule = static _ => StoreWrite.Done;
                Assert.Equal(["b"], Texts((await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit())).Result));
                Assert.Equal(actor, mint.Actor);
            }
        );

    // A disk rolled back to a clean stop: the clock goes on, the writes since are gone, and only another owner can tell.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Finding_one_of_its_own_writes_missing_makes_a_node_switch_actors(bool isMerge) =>
        Run(
            async (replica, store, mint) =>
            {
                var lost = await replica.ApplyWriteAsync(K, Put("lost"), Durability.Fsync, new WritePermit());
                await store.Kept.WriteAsync(new StoreBatch().Delete(StoreKey.Data(K)), Durability.Fsync, CancellationToken.None);
                if (isMerge)
                {
                    await replica.MergeAsync(K, lost.Result, Durability.Fsync, completes: false);
                }

                var next = await replica.ApplyWriteAsync(
                    K,
                    Put("next", isMerge ? default : lost.Result.Context),
                    Durability.Fsync,
                    new WritePermit()
                );
                Assert.NotEqual(lost.Newest.Actor, next.Newest.Actor);
                Assert.Equal(mint.Actor, next.Newest.Actor);
            }
        );

    [Fact]
    public void A_key_counts_as_large_until_its_record_is_gone() =>
        Run(
            async (replica, store, _) =>
            {
                await (await replica.ApplyWriteAsync(K, Put(new string('x', 1 << 20)), Durability.Fsync, new WritePermit())).Stored;
                await replica.ReadAsync(K, default);
                Assert.InRange(replica.Large.BytesOf(K), 1 << 20, 2 << 20);
                await store.Kept.WriteAsync(new StoreBatch().Delete(StoreKey.Data(K)), Durability.Fsync, CancellationToken.None);
                await replica.ReadAsync(K, default);
                Assert.Equal(0, replica.Large.BytesOf(K));
            }
        );

    [Fact]
    public void The_last_value_is_read_from_memory_unless_the_node_may_have_lost_data() =>
        Run(
            async (replica, store, mint) =>
            {
                var time = new NodeClock(((Life)SynchronizationContext.Current!).Loop);
                await (await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit())).Stored;
                Assert.Equal((true, 1), LastValue(replica, K));
                Assert.Equal((true, -1), LastValue(replica, "nothing"));

                // One of three owners, with a new disk.
                var members = Enumerable.Range(1, 3).Select(i => new Member(new NodeId((ulong)i), new Endpoint("127.0.0.1", 1000 + i)));
                var topology = Topology.Found(new ClusterId(new Guid(1, 2, 3, new byte[8])), [.. members], new Quorums(3, 2, 2), []);
                var known = new KnownSlots(
                    new MemoryStore(),
                    new Ring(topology.FoundedAt(ClusterLevel.Newest)),
                    new NodeId(1),
                    time,
                    new FakeLogger()
                );
                Assert.False(LastValue(await CreateAsync(store, mint, time, known), K).IsRead);

                // A record that was written over a damaged one.
                await store.CorruptAsync(K);
                await (await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit())).Stored;
                Assert.False(LastValue(replica, K).IsRead);

                // Without its floor a slot does not say what was deleted.
                var floors = FloorRecords.PlaceOf(Slot.Of("nothing").Index / FloorRecords.SlotsOfARow);
                await store.Kept.WriteAsync(new StoreBatch().Put(floors, new byte[7]), Durability.Fsync, CancellationToken.None);
                Assert.False(LastValue(await CreateAsync(store, mint, time), "nothing").IsRead);
            }
        );

    private static (bool IsRead, int Length) LastValue(Replica replica, Key key)
    {
        Span<byte> buffer = stackalloc byte[1024];
        var isRead = replica.TryReadLastValue(StoreKey.Data(key), default, buffer, out var value, out _);
        return (isRead, value is { } range ? buffer[range].Length : -1);
    }

    // With a new actor for each write, the context of a key that cannot be repaired would grow without limit.
    [Fact]
    public void Writes_to_a_damaged_key_switch_actors_only_once() =>
        Run(
            async (replica, store, mint) =>
            {
                await replica.ApplyWriteAsync(K, Put("a"), Durability.Fsync, new WritePermit());
                var first = mint.Actor;
                await store.CorruptAsync(K);
                await replica.ApplyWriteAsync(K, Put("b"), Durability.Fsync, new WritePermit());
                var actor = mint.Actor;
                Assert.NotEqual(first, actor);
                await replica.ApplyWriteAsync(K, Put("c"), Durability.Fsync, new WritePermit());
                Assert.Equal(actor, mint.Actor);
            }
        );

    // Stores a record as an owner does for the leader: in a group if it can join one, and otherwise on its own.
    private static async Task StreamAsync(Replica replica, Container record)
    {
        var bytes = new byte[ContainerCodec.SizeOf(record)];
        ContainerCodec.Write(record, bytes);
        var topology = Clusters.Topology(Clusters.Of(3));
        var group = replica.NewGroup(Durability.Fsync);
        group.Expect(1, new ClusterSnapshot(new NodeId(1), topology, new Ring(topology)));
        if (group.TryJoin(StoreKey.Data(K), bytes))
        {
            await group.WriteAsync();
        }
        else
        {
            await (await replica.MergeAsync(K, record, Durability.Fsync, completes: false)).Stored;
        }
    }

    private static ClientWrite Put(string text, VersionVector seen = default) =>
        new(TestCluster.Value(text), seen, Coverage.Seen, null, default);

    private static IEnumerable<string> Texts(Container container) =>
        container.Siblings.ToArray().Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span));

    private static void Run(Func<Replica, FaultyStore, DotMint, Task> scenario) =>
        Pump.Run(async loop =>
        {
            var store = new FaultyStore(new MemoryStore());
            var mint = new DotMint(
                new NodeId(1),
                new NodeClock(loop),
                new NodeRandom(new Random(1)),
                TimeSpan.FromSeconds(10),
                new FakeLogger()
            );
            await scenario(await CreateAsync(store, mint, new NodeClock(loop)), store, mint);
        });

    private static async Task<Replica> CreateAsync(IStore store, DotMint mint, TimeProvider time, KnownSlots? known = null)
    {
        var floors = new SlotFloors(store, mint, time, new FakeLogger());
        await floors.LoadAsync(default);
        return new(
            store,
            mint,
            new CopyRules(mint, new SiblingLimits(25, 100, 1 << 20), new FakeLogger()),
            floors,
            new UntidySlots(static _ => false),
            new NodeCounters(),
            new FakeLogger()
        )
        {
            Known = known,
        };
    }
}
