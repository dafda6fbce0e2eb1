using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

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

    /// <summary>
    /// Asks an owner for the records of a collection that have an element, without their values, in the order of their keys from
    /// <paramref name="From"/> on. <paramref name="ListsRemovals"/>: true for the tombstones above the floor too. Answered by
    /// <see cref="PeerReply.Keys"/>.
    /// </summary>
    public sealed record ScanElements(Key Key, ReadOnlyMemory<byte> From, bool ListsRemovals) : PeerRequest
    {
        internal override FrameType Type => FrameType.ScanElements;

        internal override long PayloadBound => Key.Length + From.Length;

        internal override string SpanName => "replica.list";

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            to.Bytes(From.Span);
            if (ListsRemovals)
            {
                to.Bool(true);
            }
        }

        internal static PeerRequest Parse(ref ByteReader from) => new ScanElements(from.Key(), from.Bytes(), !from.IsAtEnd && from.Bool());
    }

    /// <summary>
    /// Asks the receiver to run commands on the keys of a slot, for the sender's clients. Answered by <see cref="PeerReply.Ran"/>, or by
    /// <see cref="PeerReply.Refused"/> if the receiver's store takes no writes.
    /// </summary>
    public sealed record RunJobs(Slot Slot, ReadOnlyMemory<byte> Jobs) : PeerRequest
    {
        /// <summary>True if the receiver is to answer reads from its own copy when it cannot get a quorum, and to say so.</summary>
        public bool AcceptsStale { get; init; }

        internal override FrameType Type => FrameType.RunJobs;

        internal override long PayloadBound => Jobs.Length + 1;

        internal override string SpanName => "coordinate.commands";

        internal override void Write(FrameWriter to)
        {
            to.U16(Slot.Index);
            to.Bytes(Jobs.Span);
            if (AcceptsStale)
            {
                to.Bool(true);
            }
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var jobs = new RunJobs(from.Slot(), from.Bytes()) { AcceptsStale = !from.IsAtEnd };
            from.Require(!jobs.AcceptsStale || from.Bool());
            return jobs;
        }
    }
}

/// <content>The reply about collections.</content>
internal abstract partial record PeerReply
{
    /// <summary>The replies of the first jobs of a <see cref="PeerRequest.RunJobs"/>. The remaining jobs have not run.</summary>
    public sealed record Ran(ReadOnlyMemory<byte> Replies) : PeerReply
    {
        /// <summary>The time that the leader has spent on the jobs; null if it was short.</summary>
        public BatchTimes? Times { get; init; }

        internal override FrameType Type => FrameType.Ran;

        internal override long PayloadBound => Replies.Length + (Times?.PayloadBound ?? 0);

        internal override void Write(FrameWriter to)
        {
            to.Bytes(Replies.Span);
            Times?.Write(to);
        }

        internal static PeerReply Parse(ref ByteReader from) =>
            new Ran(from.Bytes()) { Times = from.IsAtEnd ? null : BatchTimes.Parse(ref from) };
    }
}
