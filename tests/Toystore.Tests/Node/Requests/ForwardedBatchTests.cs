using System.Text;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>Batches of plain requests for keys that the node does not own: five nodes, N = 3.</summary>
public sealed class ForwardedBatchTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    [Fact]
    public void All_keys_are_written_and_read_through_any_node_with_few_messages() => TestCluster.Run(Five, async cluster =>
        {
            var keys = Enumerable.Range(0, 40).Select(i => (Key)$"lww:{i}").ToList();
            cluster.Fabric.Sent.Clear();
            Assert.All(await WriteAsync(cluster, keys), outcome => Assert.IsType<WriteOutcome.Done>(outcome));
            Assert.InRange(cluster.Fabric.Sent.Count, 5, 60);
            foreach (var key in keys)
            {
                Assert.Equal(key.ToString(), await cluster.ReadAsync(4, key, r: 3));
            }

            cluster.Fabric.Sent.Clear();
            Assert.Equal(keys.Select(key => key.ToString()), await ReadAsync(cluster, keys));
            Assert.InRange(cluster.Fabric.Sent.Count, 1, 4);
        });

    [Theory]
    [InlineData(Passage.Refuse, null)]
    [InlineData(Passage.Overload, null)]
    [InlineData(Passage.BreakAfter, typeof(WriteOutcome.Unknown))]
    [InlineData(Passage.LoseReply, typeof(WriteOutcome.Unknown))]
    public void A_write_that_does_not_arrive_was_not_done_and_one_whose_answer_is_lost_may_have_been(Passage passage, Type? outcome) =>
        TestCluster.Run(Five, async cluster =>
        {
            var keys = Foreign(cluster);
            foreach (var other in (int[])[1, 2, 3, 4])
            {
                cluster.Link(0, other).Rule = sent =>
                    sent is PeerRequest.Many { Each: [PeerRequest.CoordinateWrite, ..] } ? passage : Passage.Deliver;
            }

            Assert.All(await WriteAsync(cluster, keys), written => Assert.Equal(outcome, written?.GetType()));
        });

    [Fact]
    public void A_value_that_has_been_replaced_is_not_shown_whichever_owners_are_asked() => TestCluster.Run(Five, async cluster =>
        {
            var keys = Foreign(cluster);
            foreach (var key in keys)
            {
                await cluster.PutAsync(1, key, "old", w: 3);
                cluster.Nodes[cluster.OwnersOf(key)[2]].Store.Rule = static _ => Toystore.Storage.StoreWrite.Overloaded;
                await cluster.PutAsync(cluster.OwnersOf(key)[0], key, "new");
                await Pump.SettleAsync(); // the write is answered before it has reached the third owner
                cluster.Nodes.ForEach(static node => node.Store.Rule = static _ => Toystore.Storage.StoreWrite.Done);
            }

            var shown = await ReadAsync(cluster, keys);
            Assert.Contains("new", shown);
            Assert.Contains(null, shown); // the two that were asked differ
            Assert.DoesNotContain("old", shown);
        });

    [Fact]
    public void A_long_value_is_not_sent_together_with_others() => TestCluster.Run(Five, async cluster =>
        {
            var keys = Foreign(cluster);
            await cluster.PutAsync(1, keys[0], new string('x', RequestBatch.ValueBytesMax), w: 3);
            await cluster.PutAsync(1, keys[1], "short", w: 3);
            Assert.Equal([null, "short"], await ReadAsync(cluster, keys[..2]));
        });

    // Keys of which the first node has no copy.
    private static List<Key> Foreign(TestCluster cluster) =>
        [.. Enumerable.Range(0, 40).Select(i => (Key)$"lww:{i}").Where(key => !cluster.OwnersOf(key).Contains(0))];

    private static async Task<List<WriteOutcome?>> WriteAsync(TestCluster cluster, List<Key> keys)
    {
        var batch = cluster.Nodes[0].Engine.BatchAfter(null);
        keys.ForEach(key => Assert.True(batch.TryWrite(key, key.Memory)));
        await batch.EndAsync();
        return [.. keys.Select((_, write) => batch.AttemptOf(write).Outcome)];
    }

    // Returns null for each key that must be read outside the batch.
    private static async Task<List<string?>> ReadAsync(TestCluster cluster, List<Key> keys)
    {
        var batch = cluster.Nodes[0].Engine.BatchAfter(null);
        var here = new List<string>();
        foreach (var key in keys)
        {
            var buffer = new byte[RequestBatch.ValueBytesMax];
            Assert.NotEqual(BatchRead.NotTaken, batch.TryRead(key, buffer, out var value));
            here.Add(Encoding.UTF8.GetString(buffer[value]));
        }

        await batch.EndAsync();
        return
        [
            .. keys.Select(
                (_, read) =>
                    !batch.IsConfirmed(read) ? null
                    : batch.TryValueOf(read, out var value) ? Encoding.UTF8.GetString(value!.Value.Span)
                    : here[read]
            ),
        ];
    }
}
