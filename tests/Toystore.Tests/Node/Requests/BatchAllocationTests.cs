using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Requests;
using Toystore.Tests.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Node.Requests;

/// <summary>The memory that a batch of 64 requests allocates at a node of its own, on a real store, with values of 100 bytes.</summary>
[Integration]
public sealed class BatchAllocationTests
{
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 64).Select(static number => (Key)$"key:{number:000000000000}")];

    [Theory]
    [InlineData(true, 400)]
    [InlineData(false, 0)]
    public async Task A_write_allocates_its_key_and_its_record_and_a_read_nothing(bool writes, int bytesMax)
    {
        using var directory = new TemporaryDirectory();
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            DataDirectory = directory.Root,
            Durability = WriteDurability.Os,
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        await using var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(TestContext.Current.CancellationToken);
        var value = new byte[100];
        var buffer = new byte[RequestBatch.ValueBytesMax];
        var least = long.MaxValue;
        RequestBatch? batch = null;
        await RedisServer.UntilAsync("batches are taken", async () => await MeasureAsync(writes: true) is not null);
        for (var attempt = 0; attempt < 1000 && least > bytesMax; attempt++)
        {
            least = Math.Min(least, await MeasureAsync(writes) ?? least);
        }

        Assert.InRange(least, 0, bytesMax);

        // Null if some request was not done, or not on this thread.
        async Task<long?> MeasureAsync(bool writes)
        {
            batch = node.BatchAfter(batch);
            if (batch is null)
            {
                return null;
            }

            var before = GC.GetAllocatedBytesForCurrentThread();
            var taken = 0;
            foreach (var key in Keys)
            {
                taken += (writes ? batch.TryWrite(key, value) : batch.TryRead(key, buffer, out _) == BatchRead.Found) ? 1 : 0;
            }

            var ending = batch.EndAsync();
            var isOver = ending.IsCompleted;
            var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            await ending;
            var areDone =
                taken == Keys.Length
                && Enumerable.Range(0, writes ? taken : 0).All(write => batch.AttemptOf(write).Outcome is WriteOutcome.Done);
            batch.Clear();
            return isOver && areDone ? bytes / Keys.Length : null;
        }
    }
}
