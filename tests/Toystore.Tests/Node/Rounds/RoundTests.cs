using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Rounds;

/// <summary>What a round stores, and in how many batches.</summary>
public sealed class RoundTests
{
    [Fact]
    public void An_add_writes_its_element_and_the_head_whatever_the_size_of_the_set() =>
        Run(
            async (cluster, owners) =>
            {
                Assert.Equal("3000", await cluster.AskAsync(0, $"sadd {{t}} {Members(3000)}"));
                await cluster.PassAsync(10);
                cluster.Fabric.Sent.Clear();
                Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} new"));
                var proposed = cluster
                    .Fabric.Sent.Select(static sent => sent.Request)
                    .OfType<PeerRequest.Votes>()
                    .Where(static votes => votes.Kind == VoteKind.Propose)
                    .Select(static votes => Assert.Single(votes.Each).Vote.Records.ToArray());
                Assert.Equal([2, 2], proposed.Select(static records => records.Count(static record => !Receipt.IsKey(record.Key))));
                Assert.DoesNotContain(cluster.Fabric.Sent, sent => sent.Request is PeerRequest.ScanElements or PeerRequest.Store);
            }
        );

    [Fact]
    public void Commands_that_come_while_a_round_runs_are_one_batch_in_their_order() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                cluster.Nodes[owners[0]].Store.HoldWrites();
                cluster.Nodes[owners[1]].Store.HoldWrites();
                var pushes = Enumerable.Range(0, 20).Select(item => cluster.AskAsync(owners[2], $"rpush {{t}} {item}")).ToList();
                await cluster.PassAsync(10);
                cluster.Nodes[owners[0]].Store.ReleaseWrites();
                cluster.Nodes[owners[1]].Store.ReleaseWrites();
                Assert.Equal(Enumerable.Range(1, 20).Select(length => $"{length}"), await Task.WhenAll(pushes));
                Assert.Equal(
                    [1, 19],
                    cluster.Nodes[owners[1]].Store.Asked.Select(asked => asked.Batch.Elements()).Where(count => count > 0)
                );
                Assert.Equal($"[{Members(20)}]", await cluster.AskAsync(0, "lrange {t} 0 -1"));
            }
        );

    [Fact]
    public void A_transaction_is_one_batch_at_every_owner() =>
        Unpacked.Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "rpush {t}from job");
                await cluster.PassAsync(10);
                cluster.Nodes.ForEach(node => node.Store.Asked.Clear());
                Assert.Equal("[job 1 WRONGTYPE]", await cluster.ExecAsync(1, "rpoplpush {t}from {t}to", "incr {t}count", "sadd {t}to x"));
                await cluster.PassAsync(10);
                Assert.All(cluster.Nodes, node =>
                    Assert.Equal(
                        6, // with its receipt
                        Assert.Single(node.Store.Asked, asked => asked.Batch.Changes[0].Key.Area == StoreArea.Data).Batch.Changes.Length
                    )
                );
            }
        );

    [Fact]
    public void An_element_of_a_new_collection_can_be_removed_after_its_dot_was_minted_again() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                var ahead = HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()) + TimeSpan.FromMinutes(1));
                await cluster.Nodes[owners[1]].Engine.Marks.RaiseAsync(ahead);
                await cluster.Nodes[owners[2]].Engine.Marks.RaiseAsync(ahead);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "sadd {t} a b"));
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.Store); // the round runs again
                Assert.Equal("1", await cluster.AskAsync(owners[0], "srem {t} b"));
                Assert.True(RecordFormat.TryDecode(Added, await RecordAsync(cluster, owners[0]), out var removed, out _));
                Assert.False(removed.Has(ValueKind.Element));
            }
        );

    [Theory]
    [InlineData(3, "{t}0")]
    [InlineData(3, "{u}")]
    [InlineData(30, "{t}20")]
    public void A_batch_with_a_key_twice_or_of_two_slots_is_refused(int count, string last) =>
        Run(
            async (cluster, _) =>
            {
                var stores = Enumerable
                    .Range(0, count)
                    .Select(static index => $"{{t}}{index}")
                    .Append(last)
                    .Select(static key => new PeerRequest.Store(key, Container.Empty, Durability.Os, TellHigher: false, Completes: false));
                var from = cluster.Nodes[0];
                var soon = Deadline.After(TimeSpan.FromSeconds(1), cluster.Time);
                var batch = new PeerRequest.StoreTogether([.. stores]);
                var reply = await from.Network.CallAsync(
                    cluster.Nodes[1].Id,
                    from.Engine.Snapshot.Epoch,
                    batch,
                    soon,
                    CancellationToken.None
                );
                Assert.Contains("different keys in one slot", Assert.IsType<PeerReply.Failed>(reply).Detail, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_write_that_no_disk_takes_leaves_nothing_in_memory_either() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a");
                cluster.Nodes.ForEach(node => node.Store.Rule = static _ => StoreWrite.Full);
                Assert.Equal("OOM", await cluster.AskAsync(1, "sadd {t} b"));
                Assert.Equal("[a]", await cluster.AskAsync(2, "smembers {t}"));
            }
        );
}
