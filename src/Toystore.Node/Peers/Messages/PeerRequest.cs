using Toystore.Core;
using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// A question or an order of one node to another. Each message defines its own encoding: the type of its frame, <c>Write</c> for its
/// payload, and <c>Parse</c>, which <see cref="MessageTable"/> lists.
/// </summary>
internal abstract partial record PeerRequest
{
    private PeerRequest() { }

    /// <summary>The type of the frame that carries it.</summary>
    internal abstract FrameType Type { get; }

    /// <summary>
    /// An upper bound for the size of the payload in bytes, not counting the first 16. Unless the payload has much text, the bound is at
    /// most a few dozen bytes too high.
    /// </summary>
    internal virtual long PayloadBound => 0;

    /// <summary>An upper bound for the frame of the request, in bytes.</summary>
    internal long SizeBound => FrameFormat.OverheadBytes + FrameFormat.MomentBytes + 16 + PayloadBound;

    /// <summary>
    /// The name of its tracing span if the request serves a client; null for requests that nodes make on their own account.
    /// </summary>
    internal virtual string? SpanName => null;

    /// <summary>Writes the payload.</summary>
    internal virtual void Write(FrameWriter to) { }

    /// <summary>A request whose bytes only the feature that sends it understands.</summary>
    internal abstract record Opaque(ReadOnlyMemory<byte> Message) : PeerRequest
    {
        internal override long PayloadBound => 4L + Message.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Message.Span);
    }

    /// <summary>A request that begins with a key, and mostly consists of it.</summary>
    internal abstract record OfKey(Key Key) : PeerRequest
    {
        internal override long PayloadBound => Key.Length;

        internal override void Write(FrameWriter to) => to.Key(Key);
    }

    /// <summary>
    /// Requests that travel together: <see cref="Store"/> and <see cref="StoreTogether"/>. Each is judged by itself. Answered by
    /// <see cref="PeerReply.Many"/>.
    /// </summary>
    public sealed record Many(PeerRequest[] Each) : PeerRequest
    {
        /// <summary>True if no client waits for the request, so that it takes the bulk lane whatever its size. Not sent.</summary>
        public bool IsBackground { get; init; }

        internal override FrameType Type => FrameType.AskMany;

        internal override long PayloadBound
        {
            get
            {
                var bound = 0L;
                foreach (var request in Each)
                {
                    bound += 1 + 16 + request.PayloadBound;
                }

                return bound;
            }
        }

        internal override string? SpanName => Each[0].SpanName;

        internal override void Write(FrameWriter to)
        {
            to.U16((ushort)Each.Length);
            foreach (var request in Each)
            {
                to.U8((byte)request.Type);
                request.Write(to);
            }
        }

        internal static PeerRequest? Parse(ref ByteReader from)
        {
            var each = new PeerRequest[from.Parts()];
            for (var index = 0; index < each.Length; index++)
            {
                var type = (FrameType)from.U8();
                if (
                    type is not (FrameType.Store or FrameType.StoreTogether)
                    || MessageTable.Request(type)!.Read(ref from) is not { } request
                )
                {
                    return null;
                }

                each[index] = request;
            }

            return each.Length > 0 ? new Many(each) : null;
        }
    }

    /// <summary>
    /// Asks whether a node is there. Answered by <see cref="PeerReply.Here"/>.
    /// </summary>
    public sealed record Probe : PeerRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly Probe Instance = new();

        internal override FrameType Type => FrameType.Probe;
    }
}
