using System.Diagnostics;
using Toystore.Core.Bytes;

namespace Toystore.Calls;

/// <summary>The caller's trace context, which precedes a call in its frame.</summary>
internal static class TraceField
{
    /// <summary>The header by which a client of 0.9.0 offers trace contexts in an upgrade, and which the node repeats.</summary>
    public const string Header = "Toystore-Trace-Context";

    /// <summary>The value of <see cref="Header"/>.</summary>
    public const string Version = "1";

    /// <summary>An upper bound of the field's length.</summary>
    public const int BytesMax = 32 + (3 * StateLengthMax);

    private const byte Marker = 0xff; // not the kind of any call
    private const int TraceIdBytes = 16;
    private const int SpanIdBytes = 8;
    private const int StateLengthMax = 512; // W3C Trace Context, section 3.3.1.5

    /// <summary>Writes the context of a span. A trace state that is too long is left out.</summary>
    public static void Write(ByteWriter to, Activity span)
    {
        to.U8(Marker);
        span.TraceId.CopyTo(to.Take(TraceIdBytes));
        span.SpanId.CopyTo(to.Take(SpanIdBytes));
        to.U8((byte)span.ActivityTraceFlags);
        to.Text(span.TraceStateString is { Length: <= StateLengthMax } state ? state : "");
    }

    /// <summary>Removes the field from the start of a frame. Returns null, and leaves the frame as it is, if it has no valid one.</summary>
    public static ActivityContext? Take(ref ReadOnlyMemory<byte> frame)
    {
        if (frame.Span is not [Marker, ..])
        {
            return null;
        }

        var from = new ByteReader(frame[1..]);
        var traceId = from.Take(TraceIdBytes);
        var spanId = from.Take(SpanIdBytes);
        var flags = (ActivityTraceFlags)from.U8();
        var state = from.Text();
        if (from.HasFailed)
        {
            return null;
        }

        frame = frame[^from.Left..];
        return new ActivityContext(
            ActivityTraceId.CreateFromBytes(traceId),
            ActivitySpanId.CreateFromBytes(spanId),
            flags,
            state.Length > 0 ? state : null,
            isRemote: true
        );
    }
}
