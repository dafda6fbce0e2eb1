using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>Reads of a batch in a cluster of three owners, R = 2: this node's own copy, which another owner has to confirm.</summary>
public sealed class RequestBatchTests
{
    [Fact]
    public void A_read_is_confirmed_if_another_owner_has_the_same_copy() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "a", "1");
            await cluster.PutAsync(1, "b", "2");
            await cluster.PassAsync(100);
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.Equal(["1", "2", null], (string?[])[Read(batch, "a"), Read(batch, "b"), Read(batch, "nothing")]);
            await batch.EndAsync();
            Assert.All((int[])[0, 1, 2], read => Assert.True(batch.IsConfirmed(read)));
        });

    [Fact]
    public void A_read_of_a_stale_copy_is_not_confirmed() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "lww:a", "old");
            await cluster.PutAsync(0, "lww:b", "same");
            await cluster.PassAsync(100);
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Overloaded; // it misses the next write
            await cluster.PutAsync(1, "lww:a", "new");
            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.Equal(("old", "same"), (Read(batch, "lww:a"), Read(batch, "lww:b")));
            await batch.EndAsync();
            Assert.Equal((false, true), (batch.IsConfirmed(0), batch.IsConfirmed(1)));
        });

    [Fact]
    public void A_silent_owner_does_not_delay_a_batch_for_long() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "a", "1");
            await cluster.PassAsync(100);
            foreach (var other in (int[])[1, 2])
            {
                cluster.Link(0, other).Rule = static _ => Passage.LoseRequest;
            }

            var batch = cluster.Nodes[0].Engine.BatchAfter(null);
            Assert.Equal("1", Read(batch, "a"));
            var began = cluster.Time.GetTimestamp();
            await batch.EndAsync();
            Assert.False(batch.IsConfirmed(0));
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 1, 200);
        });

    private static string? Read(RequestBatch batch, string key)
    {
        var buffer = new byte[100];
        var read = batch.TryRead(key, buffer, out var value);
        Assert.NotEqual(BatchRead.NotTaken, read);
        return read == BatchRead.Found ? System.Text.Encoding.UTF8.GetString(buffer[value]) : null;
    }
}
