using Toystore.Core.Logs;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests of a cluster that has a log.</content>
internal abstract partial record PeerRequest
{
    /// <summary>A request for one of the logs.</summary>
    internal abstract record ToLog(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        /// <summary>The log.</summary>
        public LogId Log { get; init; }

        internal override long PayloadBound => base.PayloadBound + sizeof(ulong);

        internal override void Write(FrameWriter to)
        {
            base.Write(to);
            to.U64(Log.Value);
        }
    }

    /// <summary>Brings a <see cref="LogMessage"/> to a voter. Answered by <see cref="PeerReply.Here"/> at once.</summary>
    public sealed record ToVoter(ReadOnlyMemory<byte> Message) : ToLog(Message)
    {
        /// <summary>True if the caller may get that answer from its own link, once the request is queued. Not sent.</summary>
        public bool IsOneWay { get; init; }

        internal override FrameType Type => FrameType.ToVoter;
    }

    /// <summary>Asks the log's leader to run a batch, or a voter to pass it on. Answered by <see cref="PeerReply.OfLog"/>.</summary>
    public sealed record RunBatch(ReadOnlyMemory<byte> Message) : ToLog(Message)
    {
        internal override FrameType Type => FrameType.RunBatch;

        internal override string SpanName => "coordinate.commands";
    }

    /// <summary>Asks an owner, for the log's leader, to store, sync or read records. Answered by <see cref="PeerReply.OfLog"/>.</summary>
    public sealed record ToOwner(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.ToOwner;
    }
}

/// <content>The reply of a cluster that has a log.</content>
internal abstract partial record PeerReply
{
    /// <summary>The answer of the log's leader, of a voter, or of an owner.</summary>
    public sealed record OfLog(ReadOnlyMemory<byte> Message) : Opaque(Message)
    {
        internal override FrameType Type => FrameType.OfLog;
    }
}
