using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Storage;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests about ballots and votes.</content>
internal abstract partial record PeerRequest
{
    /// <summary>Asks the same thing for many slots (docs/protocols/atomic.md). Answered by <see cref="PeerReply.Votes"/>.</summary>
    /// <param name="Kind">The thing that is asked.</param>
    /// <param name="Leader">The node that uses the ballots, or is going to.</param>
    /// <param name="Each">The slots.</param>
    public sealed record Votes(VoteKind Kind, NodeId Leader, SlotQuestion[] Each) : PeerRequest
    {
        private const int NamesHolds = (int)VoteOptions.All + 1; // a flag in the byte of a question's options: a list of holds follows

        /// <summary>The durability of votes and records.</summary>
        public Durability Durability { get; init; }

        /// <summary>For <see cref="VoteKind.Copy"/>: ballots with numbers up to this are refused from now on.</summary>
        public ulong Fence { get; init; }

        /// <summary>Proposals that a quorum has stored, so that their votes can be dropped.</summary>
        public Entries<FinishedProposal> Finished { get; init; }

        /// <summary>True if the rows are sent without their proposals, since the receiver has voted for them.</summary>
        public bool OmitsRecords { get; init; }

        /// <summary>The number of the last topology in which one of the slots has changed.</summary>
        public ulong Since => Each.Aggregate(0UL, static (since, each) => Math.Max(since, each.Vote.Ballot.Since));

        internal override FrameType Type => FrameType.AskVotes;

        internal override long PayloadBound
        {
            get
            {
                var bytes = 32L + Finished.Bytes.Length;
                var votes = new VoteCodec();
                foreach (ref readonly var each in Each.AsSpan())
                {
                    bytes += OmitsRecords ? each.SizeBound - each.Vote.Records.Bytes.Length : each.SizeBound + votes.ListBound(each.Vote);
                }

                return bytes;
            }
        }

        internal override string? SpanName =>
            Kind switch
            {
                VoteKind.Propose => "replica.vote",
                VoteKind.Store => "replica.write",
                _ => null,
            };

        internal override void Write(FrameWriter frame)
        {
            var to = new ByteWriter(frame);
            var votes = new VoteCodec();
            to.U8((byte)Kind);
            to.U64(Leader.Value);
            to.U8((byte)Durability);
            to.Number(Fence);
            Finished.Write(to);
            to.Count(Each.Length);
            foreach (ref readonly var each in Each.AsSpan())
            {
                var terms = each.Terms;
                to.U16(each.Slot.Index);
                to.U8((byte)((int)each.Options | (terms.Holds.Length > 0 ? NamesHolds : 0)));
                votes.Write(to, OmitsRecords ? each.Vote.WithoutProposal() : each.Vote);
                to.Number(terms.Released.Value);
                each.Digests.Write(to);
                if (terms.Holds.Length > 0)
                {
                    WriteHolds(to, terms.Holds);
                    to.Number((ulong)(terms.HoldBy?.Milliseconds ?? 0));
                }
            }
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var kind = (VoteKind)from.U8((int)VoteKind.Release);
            var leader = new NodeId(from.U64());
            var durability = (Durability)from.U8((int)Durability.Os);
            var fence = from.Number();
            var finished = Entries<FinishedProposal>.Read(ref from);
            var each = new SlotQuestion[from.Count(bytesEach: 8)];
            var votes = new VoteCodec();
            var terms = QuestionTerms.None;
            for (var index = 0; index < each.Length; index++)
            {
                var slot = from.VotedSlot();
                var options = from.U8((int)VoteOptions.All | NamesHolds);
                var vote = votes.Read(ref from);
                var released = new NodeId(from.Number());
                var digests = Entries<KeyDigest>.Read(ref from);
                terms = ReadTerms(ref from, released, namesHolds: (options & NamesHolds) != 0, last: terms);
                each[index] = new SlotQuestion(slot, vote, (VoteOptions)options & VoteOptions.All) { Digests = digests, Terms = terms };
            }

            return new Votes(kind, leader, each)
            {
                Durability = durability,
                Fence = fence,
                Finished = finished,
            };
        }

        private static void WriteHolds(ByteWriter to, ulong[] rounds)
        {
            to.Count(rounds.Length);
            foreach (var round in rounds)
            {
                to.U64(round);
            }
        }

        // The slots of a proposal have the same terms, and share one object.
        private static QuestionTerms ReadTerms(ref ByteReader from, NodeId released, bool namesHolds, QuestionTerms last)
        {
            var holds = namesHolds ? ReadHolds(ref from, last.Holds) : [];
            var holdBy = namesHolds && from.Number() is > 0 and var time ? new UnixTime((long)time) : default(UnixTime?);
            return holds == last.Holds && holdBy == last.HoldBy && released == last.Released
                ? last
                : new QuestionTerms
                {
                    Released = released,
                    Holds = holds,
                    HoldBy = holdBy,
                };
        }

        // Returns the previous row's array if the rounds are the same, and copies it at the first difference.
        private static ulong[] ReadHolds(ref ByteReader from, ulong[] last)
        {
            var count = from.Count(bytesEach: 8);
            var rounds = count == last.Length ? last : new ulong[count];
            for (var index = 0; index < count; index++)
            {
                var round = ReadRound(ref from);
                if (round != rounds[index])
                {
                    if (rounds == last)
                    {
                        rounds = [.. last];
                    }

                    rounds[index] = round;
                }
            }

            return rounds;
        }
    }

    /// <summary>
    /// A request for a leader, in a role other than the usual one, or through a node that passes it on because the sender cannot reach
    /// the leader. Answered as the request itself is, or by <see cref="PeerReply.Redirected"/>.
    /// </summary>
    public sealed record ToLeader(NodeId Leader, LeaderRole Role, PeerRequest Request) : PeerRequest
    {
        internal override FrameType Type => FrameType.ToLeader;

        internal override long PayloadBound => 16 + Request.PayloadBound;

        internal override string? SpanName => Request.SpanName;

        internal override void Write(FrameWriter to)
        {
            to.U64(Leader.Value);
            to.U8((byte)Role);
            to.U8((byte)Request.Type);
            Request.Write(to);
        }

        internal static PeerRequest? Parse(ref ByteReader from)
        {
            var leader = new NodeId(from.U64());
            var role = (LeaderRole)from.U8((int)LeaderRole.Borrower);
            var type = (FrameType)from.U8();
            return
                type is FrameType.RunJobs or FrameType.CoordinateWrite or FrameType.AskVotes
                && MessageTable.Request(type)!.Read(ref from) is { } request
                ? new ToLeader(leader, role, request)
                : null;
        }
    }
}

/// <content>The replies about ballots and votes.</content>
internal abstract partial record PeerReply
{
    /// <summary>The answers to a <see cref="PeerRequest.Votes"/>, in the order of its slots.</summary>
    /// <param name="Each">The answer for each slot.</param>
    /// <param name="Highest">The highest number of a ballot that the node has heard of.</param>
    /// <param name="Mark">The node's mark: the clock reading up to which it refuses new writes.</param>
    public sealed record Votes(SlotAnswer[] Each, ulong Highest, HybridTime Mark) : PeerReply
    {
        internal override FrameType Type => FrameType.TellVotes;

        internal override long PayloadBound
        {
            get
            {
                var bytes = 32L;
                var votes = new VoteCodec();
                foreach (var each in Each)
                {
                    bytes += each.IsBare ? 1 : 48 + VoteCodec.ShareBound(each.Vote) + votes.ListBound(each.Vote);
                }

                return bytes;
            }
        }

        internal override void Write(FrameWriter frame)
        {
            var to = new ByteWriter(frame);
            var votes = new VoteCodec();
            to.Number(Highest);
            to.U64(Mark.Value);
            to.Count(Each.Length);
            foreach (var each in Each)
            {
                to.U8((byte)(((int)each.Verdict << 1) | (each.IsBare ? 0 : 1)));
                if (!each.IsBare)
                {
                    votes.Write(to, each.Vote);
                    to.Number(each.Leader.Value);
                    to.Ballot(each.Lent);
                    to.Number(each.Proposals);
                }
            }
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var highest = from.Number();
            var mark = new HybridTime(from.U64());
            var each = new SlotAnswer[from.Count(bytesEach: 1)];
            var votes = new VoteCodec();
            for (var index = 0; index < each.Length; index++)
            {
                var first = from.U8(((int)VoteVerdict.Unsure << 1) | 1);
                var verdict = from.HasFailed ? default : (VoteVerdict)(first >> 1);
                each[index] =
                    (first & 1) == 0
                        ? SlotAnswer.Of(verdict)
                        : new SlotAnswer(verdict)
                        {
                            Vote = votes.Read(ref from),
                            Leader = new NodeId(from.Number()),
                            Lent = from.Ballot(),
                            Proposals = from.Number(),
                        };
            }

            return new Votes(each, highest, mark);
        }
    }

    /// <summary>Nothing was done, because the node does not lead the slot.</summary>
    public sealed record Redirected(Redirect To) : PeerReply
    {
        internal override FrameType Type => FrameType.Redirected;

        internal override long PayloadBound => 8;

        internal override void Write(FrameWriter to)
        {
            to.U8((byte)To.Role);
            to.U64(To.Leader.Value);
            to.U64(To.Via.Value);
        }

        internal static PeerReply Parse(ref ByteReader from) =>
            new Redirected(new Redirect((LeaderRole)from.U8((int)LeaderRole.Fallback), new NodeId(from.U64()), new NodeId(from.U64())));
    }
}
