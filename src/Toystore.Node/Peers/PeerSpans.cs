using System.Buffers;
using System.Diagnostics;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Peers;

/// <summary>
/// Traces a request from one node to another, made for a client, as two spans: one at the sender, and one at the receiver. The frame names
/// the sender's span.
/// </summary>
internal static class PeerSpans
{
    /// <summary>Sends a request over a link, in a span of its own if the client's request is traced.</summary>
    public static ValueTask<PeerReply> CallAsync(
        PeerLink link,
        Epoch epoch,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken
    ) =>
        Spans.Current is null || request.SpanName is not { } name
            ? link.CallAsync(epoch, request, deadline, cancellationToken)
            : CallInSpanAsync(name, link, epoch, request, deadline, cancellationToken);

    /// <summary>Answers a request whose frame names the sender's span.</summary>
    /// <param name="handler">Answers the request.</param>
    /// <param name="self">The id of this node.</param>
    /// <param name="call">The request.</param>
    /// <param name="caller">The span of the sender.</param>
    /// <param name="cancellationToken">Cancelled when the connection is closed.</param>
    public static async ValueTask<PeerReply> HandleAsync(
        IPeerHandler handler,
        NodeId self,
        PeerCall call,
        ActivityContext caller,
        CancellationToken cancellationToken
    )
    {
        using var span = call.Request.SpanName is { } name ? Spans.OfService(name, self, caller) : null;
        var reply = await handler.HandleAsync(call, cancellationToken);
        MarkIfFailed(span, reply);
        return reply;
    }

    /// <summary>Takes the name of the sender's span from the front of a payload; returns false if the payload is too short.</summary>
    public static bool TryTake(ref ReadOnlySequence<byte> payload, out ActivityContext caller)
    {
        caller = default;
        if (payload.Length < FrameFormat.TraceBytes)
        {
            return false;
        }

        Span<byte> bytes = stackalloc byte[FrameFormat.TraceBytes];
        payload.Slice(0, FrameFormat.TraceBytes).CopyTo(bytes);
        payload = payload.Slice(FrameFormat.TraceBytes);
        if (Spans.AreWanted)
        {
            caller = new ActivityContext(
                ActivityTraceId.CreateFromBytes(bytes[..16]),
                ActivitySpanId.CreateFromBytes(bytes[16..24]),
                (ActivityTraceFlags)bytes[24],
                traceState: null,
                isRemote: true
            );
        }

        return true;
    }

    private static async ValueTask<PeerReply> CallInSpanAsync(
        string name,
        PeerLink link,
        Epoch epoch,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        using var span = Spans.OfCall(name, link.Peer);
        var reply = await link.CallAsync(epoch, request, deadline, cancellationToken);
        MarkIfFailed(span, reply);
        return reply;
    }

    private static void MarkIfFailed(Activity? span, PeerReply reply)
    {
        var error = reply switch
        {
            PeerReply.Unreachable => "unreachable",
            PeerReply.Lost => "lost",
            PeerReply.Overloaded => "overloaded",
            PeerReply.Failed => "failed",
            PeerReply.Refused or PeerReply.TooLow or PeerReply.Stale or PeerReply.StaleEpoch => "refused",
            _ => null,
        };
        if (error is not null)
        {
            span.Fail(error);
        }
    }
}
