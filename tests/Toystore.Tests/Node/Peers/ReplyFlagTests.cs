using System.Buffers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Tests.Node.Peers;

/// <summary>The flags of answers, which older releases ignore.</summary>
public sealed class ReplyFlagTests
{
    [Fact]
    public void An_unverified_answer_is_an_ordinary_one_for_a_node_that_ignores_the_flag()
    {
        var digest = new PeerReply.HeldDigest(7, Unknowing: false);
        AssertTravels(digest with { IsUnverified = true }, withoutFlags: digest);
    }

    [Fact]
    public void A_lost_disk_is_overload_for_a_node_that_ignores_the_flag() =>
        AssertTravels(PeerReply.Unreachable.LostDisk, withoutFlags: PeerReply.Overloaded.Instance);

    private static void AssertTravels(PeerReply reply, PeerReply withoutFlags)
    {
        var writer = new FrameWriter();
        writer.Reply(1, default, reply);
        var frames = new ReadOnlySequence<byte>(writer.Written);
        Assert.True(FrameDecoder.TryTake(ref frames, 1024, out var header, out var payload, out _));
        Assert.Equal(reply, FrameDecoder.Reply(header, payload));
        Assert.Equal(withoutFlags, FrameDecoder.Reply(header with { IgnorableFlags = 0 }, payload));
    }
}
