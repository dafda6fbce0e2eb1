using System.Buffers;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Node.Logs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;

namespace Toystore.Node.Running;

/// <summary>The name of one try of a batch.</summary>
/// <param name="Sender">The random id of a sender, which has one batch under way at a time.</param>
/// <param name="Number">The number of the batch. It ends all earlier batches of the sender.</param>
/// <param name="Term">The only term in which the try may run.</param>
/// <param name="Known">
/// A commit index from before any try that may have run. A leader without a receipt compares it with <see cref="Receipts.Horizon"/>.
/// </param>
/// <param name="IsAlone">True for the operations of one client, which may wait as long as they need.</param>
/// <param name="Spare">The last part of the call's time, in which no operation may begin any more.</param>
internal readonly record struct BatchTry(ulong Sender, long Number, Term Term, long Known, bool IsAlone, TimeSpan Spare)
{
    /// <summary>The time limit of a batch that is sent alone, in request timeouts. It allows for a long script or a large load.</summary>
    public const int TimeoutsMax = 30;

    /// <summary>
    /// True if the sender is a voter that makes a majority with the leader. It can then confirm the term for reads when their replies come,
    /// which saves the leader a round of messages.
    /// </summary>
    public bool SenderConfirms { get; init; }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static BatchTry Read(ref ByteReader from) =>
        new(from.U64(), from.Long(), from.Term(), from.Long(), from.Bool(), TimeSpan.FromTicks(from.Long()))
        {
            SenderConfirms = from.Bool(),
        };

    /// <summary>Writes the name.</summary>
    public void Write(ByteWriter to)
    {
        to.U64(Sender);
        to.Long(Number);
        to.Term(Term);
        to.Long(Known);
        to.Bool(IsAlone);
        to.Long(Spare.Ticks);
        to.Bool(SenderConfirms);
    }
}

/// <summary>The answer to a try of a batch, or to the question who leads.</summary>
internal abstract record BatchAnswer
{
    private BatchAnswer() { }

    private enum Kind : byte
    {
        Ran,
        Leads,
        NoLeader,
        NotTaken,
        Interrupted,
    }

    /// <summary>Decodes the reply of a peer.</summary>
    public static BatchAnswer Of(PeerReply reply)
    {
        if (reply is not PeerReply.OfLog(var bytes))
        {
            return FailedCalls.IsNotTaken(reply) ? NotTaken.Instance : Interrupted.Instance;
        }

        var from = new ByteReader(bytes);
        BatchAnswer? answer = (Kind)from.U8((int)Kind.Interrupted) switch
        {
            Kind.Ran => ReadRan(ref from),
            Kind.Leads => new Leads(new LogLeader(new NodeId(from.U64()), from.Term()), from.Long()),
            Kind.NoLeader => new NoLeader((Readiness)from.U8((int)Readiness.Unable)),
            Kind.NotTaken => NotTaken.Instance,
            _ => Interrupted.Instance,
        };
        return from.IsWhole && answer is not null ? answer : Interrupted.Instance;
    }

    /// <summary>True if the reply of a peer is <see cref="NoLeader"/>. It decodes no replies of operations.</summary>
    public static bool IsNoLeader(PeerReply reply) => reply is PeerReply.OfLog({ Span: [(byte)Kind.NoLeader, ..] });

    /// <summary>Encodes the answer for a peer.</summary>
    public PeerReply ToReply()
    {
        if (this is Ran ran)
        {
            return new PeerReply.OfLog(OperationCodec.Encode(ran.Replies, ran.WriteHeader));
        }

        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        switch (this)
        {
            case Leads leads:
                to.U8((byte)Kind.Leads);
                to.U64(leads.Leader.Node.Value);
                to.Term(leads.Leader.Term);
                to.Long(leads.Commit);
                break;
            case NoLeader none:
                to.U8((byte)Kind.NoLeader);
                to.U8((byte)none.Readiness);
                break;
            default:
                to.U8((byte)(this is NotTaken ? Kind.NotTaken : Kind.Interrupted));
                break;
        }

        return new PeerReply.OfLog(bytes.WrittenMemory);
    }

    private static Ran? ReadRan(ref ByteReader from)
    {
        var commit = from.Long();
        var isConfirmed = from.Bool();
        var times = from.Bool() ? LeaderTimes.Read(ref from) : null;
        var replies = OperationCodec.DecodeReplies(from.Memory(from.Rest().Length));
        return replies is null ? null : new Ran(replies, commit, isConfirmed) { Times = times };
    }

    /// <summary>The batch has run, and is committed. An operation that has not run has the reply <see cref="Reply.Skipped"/>.</summary>
    /// <param name="Replies">The replies.</param>
    /// <param name="Commit">The index up to which the log is committed.</param>
    /// <param name="IsConfirmed">False if the replies count only if their sender confirms the term.</param>
    public sealed record Ran(Reply[] Replies, long Commit, bool IsConfirmed) : BatchAnswer
    {
        /// <summary>The times that the leader has spent on it; null if they were short.</summary>
        public LeaderTimes? Times { get; init; }

        /// <summary>Writes all but the replies.</summary>
        public void WriteHeader(ByteWriter to)
        {
            to.U8((byte)Kind.Ran);
            to.Long(Commit);
            to.Bool(IsConfirmed);
            to.Bool(Times is not null);
            Times?.Write(to);
        }
    }

    /// <summary>
    /// The try has not run: it names another term, or was first sent too long ago. Also the answer to the question who leads.
    /// </summary>
    public sealed record Leads(LogLeader Leader, long Commit) : BatchAnswer;

    /// <summary>The try has not run, since the voter reaches no leader.</summary>
    public sealed record NoLeader(Readiness Readiness) : BatchAnswer;

    /// <summary>The try has not reached the leader, or the leader lacks a script that it names by its digest.</summary>
    public sealed record NotTaken : BatchAnswer
    {
        /// <summary>The only instance.</summary>
        public static readonly NotTaken Instance = new();
    }

    /// <summary>The try may have run. The next leader knows.</summary>
    public sealed record Interrupted : BatchAnswer
    {
        /// <summary>The only instance.</summary>
        public static readonly Interrupted Instance = new();
    }
}
