using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests that have another node coordinate a client's read or write.</content>
internal abstract partial record PeerRequest
{
    /// <summary>Asks the receiver to coordinate a read for a client of the sender. Answered by <see cref="PeerReply.Read"/>.</summary>
    public sealed record CoordinateRead(Key Key, ReadOptions Options) : PeerRequest
    {
        internal override FrameType Type => FrameType.CoordinateRead;

        internal override long PayloadBound => Key.Length + 32;

        internal override string SpanName => "coordinate.read";

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            OutcomeCodec.Write(to, Options);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new CoordinateRead(from.Key(), OutcomeCodec.ReadOptions(ref from));
    }

    /// <summary>
    /// Asks the receiver to coordinate a write, or a delete if there is no value, for a client of the sender. Answered by
    /// <see cref="PeerReply.Written"/>.
    /// </summary>
    public sealed record CoordinateWrite(Key Key, Value? Value, WriteOptions Options) : PeerRequest
    {
        /// <summary>True if the key is to be written in the sender's region, although it is global (regions.md, rule 3).</summary>
        public bool FallsBack { get; init; }

        internal override FrameType Type => FrameType.CoordinateWrite;

        internal override long PayloadBound =>
            Key.Length
            + OutcomeCodec.SizeBound(Options)
            + (Value is { } value ? OutcomeCodec.SizeBound(value) : 0)
            + (Options.Update is { } update ? Calls.UpdateCodec.SizeBound(Calls.UpdateCodec.PayloadOf(update).Length) : 0);

        internal override string SpanName => "coordinate.write";

        internal override void Write(FrameWriter to)
        {
            to.Key(Key);
            OutcomeCodec.Write(to, Options);
            OutcomeCodec.WriteOptionalValue(to, Value);
            to.Bool(FallsBack);
            to.Bool(Options.Update is not null);
            if (Options.Update is { } update)
            {
                Calls.UpdateCodec.Write(new ByteWriter(to), update);
            }
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var key = from.Key();
            var options = OutcomeCodec.WriteOptions(ref from);
            var value = OutcomeCodec.OptionalValue(ref from);
            var fallsBack = from.Bool();
            return new CoordinateWrite(key, value, from.Bool() ? options with { Update = Calls.UpdateCodec.Read(ref from) } : options)
            {
                FallsBack = fallsBack,
            };
        }
    }
}

/// <content>The outcomes of forwarded requests.</content>
internal abstract partial record PeerReply
{
    /// <summary>The outcome of a read that was coordinated for the sender's client.</summary>
    public sealed record Read(ReadOutcome Outcome) : PeerReply
    {
        internal override FrameType Type => FrameType.Read;

        internal override long PayloadBound => OutcomeCodec.SizeBound(Outcome);

        internal override void Write(FrameWriter to) => OutcomeCodec.Write(to, Outcome);

        internal static PeerReply? Parse(ref ByteReader from) =>
            OutcomeCodec.ReadOutcome(ref from) is { } outcome ? new Read(outcome) : null;
    }

    /// <summary>The outcome of a write that was coordinated for the sender's client.</summary>
    public sealed record Written(WriteOutcome Outcome) : PeerReply
    {
        internal override FrameType Type => FrameType.Written;

        internal override long PayloadBound => OutcomeCodec.SizeBound(Outcome);

        internal override void Write(FrameWriter to) => OutcomeCodec.Write(to, Outcome);

        internal static PeerReply? Parse(ref ByteReader from) =>
            OutcomeCodec.WriteOutcome(ref from) is { } outcome ? new Written(outcome) : null;
    }
}
