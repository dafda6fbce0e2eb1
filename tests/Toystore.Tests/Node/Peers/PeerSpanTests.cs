using System.Buffers;
using System.Diagnostics;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Runtime;

namespace Toystore.Tests.Node.Peers;

/// <summary>Spans on their way from one node to another, over real sockets.</summary>
public sealed class PeerSpanTests
{
    private static Deadline Soon => Deadline.After(TimeSpan.FromSeconds(30), TimeProvider.System);

    [Fact]
    public async Task The_span_of_a_peer_is_a_child_of_the_calling_span()
    {
        using var recorder = new Recorder();
        await using var nodes = await new Neighbours().ListenAsync();
        Assert.Equal(Neighbours.DigestOf('k'), await AskAsync(nodes));
        await WaitForAsync(recorder, 2);

        // The first call waits for the connection, and goes with what it was for.
        var service = recorder.Ended.Single(span => span.Kind == ActivityKind.Server);
        var call = recorder.Ended.Single(span => span.Kind == ActivityKind.Client);
        Assert.Equal(
            ("replica.read", "replica.read", call.SpanId, recorder.Root.SpanId),
            (service.OperationName, call.OperationName, service.ParentSpanId, call.ParentSpanId)
        );
        Assert.Equal(("n2", "n2"), (service.GetTagItem("toystore.node.id"), call.GetTagItem("toystore.peer.id")));
    }

    [Fact]
    public async Task A_request_that_no_kept_trace_needs_looks_as_it_always_did()
    {
        await using var nodes = await new Neighbours().ListenAsync();
        using var recorder = new Recorder();
        Activity.Current = null;
        Assert.Equal(Neighbours.DigestOf('k'), await AskAsync(nodes));
        Assert.Empty(recorder.Ended);
        Assert.Equal(0, Frames.Of(Neighbours.Digest('k'))[5]);
    }

    [Fact]
    public void A_frame_that_is_too_short_for_its_span_is_noticed()
    {
        using var recorder = new Recorder();
        var writer = new FrameWriter();
        writer.Request(1, Frames.Epoch, 1, PeerRequest.HowAreYou.Instance, recorder.Root);
        var whole = new ReadOnlySequence<byte>(writer.Written);
        Assert.True(FrameDecoder.TryTake(ref whole, 1000, out var header, out var payload, out _));
        Assert.Equal((true, (long)FrameFormat.TraceBytes), (header.IsTraced, payload.Length));
        var cut = payload.Slice(1);
        Assert.False(PeerSpans.TryTake(ref cut, out _));
        Assert.True(PeerSpans.TryTake(ref payload, out var caller));
        Assert.Equal((recorder.Root.SpanId, recorder.Root.TraceId, 0L), (caller.SpanId, caller.TraceId, payload.Length));
    }

    private static async Task<PeerReply> AskAsync(Neighbours nodes, char first = 'k') =>
        await nodes.Peers.CallAsync(Neighbours.Answerer, Neighbours.Epoch, Neighbours.Digest(first), Soon, CancellationToken.None);

    // The answer may be here before the other side's span has ended.
    private static async Task WaitForAsync(Recorder recorder, int spans)
    {
        while (recorder.Ended.Count < spans)
        {
            await Task.Delay(1, TestContext.Current.CancellationToken);
        }
    }
}
