using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed class WriteQueueTests
{
    [Fact]
    public void The_queue_refuses_writes_while_at_its_byte_limit()
    {
        var queue = new WriteQueue(bytesMax: 100, batchesMax: 10);
        Assert.True(queue.TryTake(60));
        Assert.False(queue.TryTake(41));
        Assert.True(queue.TryTake(40));
        queue.GiveBack(60);
        Assert.True(queue.TryTake(41));
    }

    [Fact]
    public void The_queue_refuses_writes_while_at_its_batch_limit()
    {
        var queue = new WriteQueue(bytesMax: 100, batchesMax: 2);
        Assert.True(queue.TryTake(0));
        Assert.True(queue.TryTake(0));
        Assert.False(queue.TryTake(0));
        queue.GiveBack(0);
        Assert.True(queue.TryTake(0));
    }

    [Fact]
    public void A_batch_larger_than_the_byte_limit_is_let_in_alone()
    {
        var queue = new WriteQueue(bytesMax: 100, batchesMax: 10);
        Assert.True(queue.TryTake(1000));
        Assert.False(queue.TryTake(1));
        queue.GiveBack(1000);
        Assert.True(queue.TryTake(1));
        Assert.False(queue.TryTake(1000));
    }
}
