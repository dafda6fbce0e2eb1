using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests about collections.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Brings new writes of different keys in one slot to an owner, which stores all of them or none. Answered as one <see cref="Store"/>
    /// is.
    /// </summary>
    public sealed record StoreTogether(Store[] Each) : PeerRequest
    {
        internal override FrameType Type => FrameType.StoreTogether;

        internal override long PayloadBound => Each.Sum(static store => 16 + store.PayloadBound);

        internal override string SpanName => "replica.write";

        internal override void Write(FrameWriter to)
        {
            to.U16((ushort)Each.Length);
            foreach (var store in Each)
            {
                store.Write(to);
            }
        }

        internal static PeerRequest? Parse(ref ByteReader from)
        {
            var each = new Store[from.Parts()];
            for (var index = 0; index < each.Length && !from.HasFailed; index++)
            {
                each[index] = (Store)Store.Parse(ref from);
            }

            return each.Length > 0 && !from.HasFailed ? new StoreTogether(each) : null;
        }
    }

    /// <summary>Asks the receiver to run an operation without the log. Answered by <see cref="PeerReply.Merged"/>.</summary>
    /// <param name="Slot">The slot in which it writes.</param>
    /// <param name="Operation">The operation.</param>
    /// <param name="IsInRegion">True to use the owners in the receiver's region, instead of the voters.</param>
    /// <param name="AcceptsStale">True to answer a read even without a quorum, and to say so.</param>
    public sealed record Merge(Slot Slot, ReadOnlyMemory<byte> Operation, bool IsInRegion, bool AcceptsStale) : PeerRequest
    {
        internal override FrameType Type => FrameType.Merge;

        internal override long PayloadBound => Operation.Length + 2;

        internal override string SpanName => "coordinate.commands";

        internal override void Write(FrameWriter to)
        {
            to.U16(Slot.Index);
            to.Bytes(Operation.Span);
            to.Bool(IsInRegion);
            to.Bool(AcceptsStale);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new Merge(from.Slot(), from.Bytes(), from.Bool(), from.Bool());
    }
}

/// <content>The reply about collections.</content>
internal abstract partial record PeerReply
{
    /// <summary>The reply of the operation of a <see cref="PeerRequest.Merge"/>.</summary>
    public sealed record Merged(ReadOnlyMemory<byte> Reply) : PeerReply
    {
        internal override FrameType Type => FrameType.Merged;

        internal override long PayloadBound => Reply.Length;

        internal override void Write(FrameWriter to) => to.Bytes(Reply.Span);
    }
}
