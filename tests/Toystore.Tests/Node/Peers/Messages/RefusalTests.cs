using System.Buffers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Tests.Node.Peers.Messages;

/// <summary>Refusals between nodes, which are recognized by their numbers.</summary>
public sealed class RefusalTests
{
    private const RefusalCode OfLaterRelease = (RefusalCode)200;

    [Theory]
    [InlineData("")]
    [InlineData("In other words.")]
    public void A_refusal_keeps_its_code_whatever_its_text(string text) =>
        Assert.All(Enum.GetValues<RefusalCode>(), code => Assert.Equal([code, code, code, code], CodesAfterPassing(code, text)));

    [Fact]
    public void A_text_gives_a_refusal_no_code()
    {
        var received = Passed(new WriteOutcome.NotDone(NotDoneReason.Unavailable, Refusals.SlowOwners.Detail));
        Assert.Equal((RefusalCode.None, false), (received.Code, received.IsTransient));
    }

    [Fact]
    public void A_code_of_a_later_release_counts_as_none() =>
        Assert.All(CodesAfterPassing(OfLaterRelease, "New."), static code => Assert.Equal(RefusalCode.None, code));

    [Fact]
    public void A_refusal_of_a_later_release_keeps_its_reason_and_text_and_stays_transient()
    {
        var received = Passed(Refusals.Transient("New.") with { Code = OfLaterRelease });
        Assert.Equal((NotDoneReason.Unavailable, "New.", true), (received.Reason, received.Detail, received.IsTransient));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_read_says_whether_it_is_transient(bool isTransient)
    {
        var sent = new ReadOutcome.Unavailable(2, 1, Refusals.SlowDisk.Detail) { IsTransient = isTransient };
        Assert.Equal(isTransient, Assert.IsType<ReadOutcome.Unavailable>(Passed(new PeerReply.Read(sent)).Outcome).IsTransient);
    }

    [Fact]
    public void An_application_sees_no_code_in_an_outcome() =>
        Assert.Equal(
            new WriteOutcome.NotDone(NotDoneReason.Unavailable, "No."),
            Refusals.Transient("No.") with
            {
                Code = RefusalCode.JustLocal,
            }
        );

    [Fact]
    public void A_farewell_without_a_code_is_only_a_text_so_that_a_peer_of_any_version_can_read_it() =>
        Assert.Equal([2, 0, 0, 0, .. "No"u8], FrameOf(static writer => writer.Farewell(new ConnectionRefusal("No"))).Payload.ToArray());

    private static RefusalCode[] CodesAfterPassing(RefusalCode code, string text)
    {
        var (header, payload) = FrameOf(writer => writer.Farewell(new ConnectionRefusal(text, code)));
        return
        [
            Passed(Refusals.Transient(text) with { Code = code }).Code,
            Passed(new PeerReply.Refused(StoreWrite.Overloaded, text) { Code = code }).Code,
            Passed(new PeerReply.Failed(text) { Code = code }).Code,
            FrameDecoder.Farewell(header, payload)!.Code,
        ];
    }

    private static WriteOutcome.NotDone Passed(WriteOutcome.NotDone refusal) =>
        Assert.IsType<WriteOutcome.NotDone>(Passed(new PeerReply.Written(refusal)).Outcome);

    private static T Passed<T>(T reply)
        where T : PeerReply
    {
        var (header, payload) = FrameOf(writer => writer.Reply(1, default, reply));
        return Assert.IsType<T>(FrameDecoder.Reply(header, payload));
    }

    private static (FrameHeader Header, ReadOnlySequence<byte> Payload) FrameOf(Action<FrameWriter> write)
    {
        var writer = new FrameWriter();
        write(writer);
        var buffer = new ReadOnlySequence<byte>(writer.Written);
        Assert.True(FrameDecoder.TryTake(ref buffer, FrameFormat.HelloBytesMax, out var header, out var payload, out _));
        return (header, payload);
    }
}
