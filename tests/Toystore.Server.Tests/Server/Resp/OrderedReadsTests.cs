using Toystore.Commands;
using RespReply = Toystore.Commands.Reply;

namespace Toystore.Tests.Server.Resp;

/// <summary>Replies with many values.</summary>
public sealed class OrderedReadsTests
{
    private static readonly RespReply Longest = new RespReply.Bulk(new byte[16 << 20]);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task Short_values_come_in_one_reply_and_in_their_order(int count)
    {
        var reads = new OrderedReads(count, async number =>
        {
            await Task.Yield();
            return new RespReply.Integer(number);
        });
        Assert.Equal(
            Enumerable.Range(0, count),
            Assert.IsType<RespReply.Array>(await reads.ReplyAsync()).Items.Select(item => (int)((RespReply.Integer)item).Value)
        );
    }

    // What is given is let go of at once: nobody else knows how much is held.
    [Fact]
    public async Task Only_a_few_large_values_are_read_ahead_of_the_client()
    {
        var begun = 0;
        var reads = new OrderedReads(1000, _ =>
        {
            begun++;
            return new(Longest);
        });
        var reply = Assert.IsType<RespReply.Long>(await reads.ReplyAsync());
        Assert.Equal(1000, reply.Count);
        Assert.InRange(begun, reply.First.Count, 20);
        for (var given = reply.First.Count + 1; given <= 1000; given++)
        {
            Assert.Same(Longest, await reads.NextAsync());
            Assert.InRange(begun, given, Math.Max(20, given + 2));
        }
    }

    [Fact]
    public async Task An_error_replaces_the_reply_after_all_pending_reads_have_ended()
    {
        var underway = 0;
        var reads = new OrderedReads(100, async number =>
        {
            Interlocked.Increment(ref underway);
            await Task.Yield();
            Interlocked.Decrement(ref underway);
            return number == 5 ? new RespReply.Error("ERR") : RespReply.One;
        });
        Assert.IsType<RespReply.Error>(await reads.ReplyAsync());
        Assert.Equal(0, underway);
    }
}
