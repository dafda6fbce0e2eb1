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
        private const int NamesHolds = (int)VoteOptions.All + 1; // a bit beside a question's options

        /// <summary>The durability of votes and records.</summary>
        public Durability Durability { get; init; }

        /// <summary>For <see cref="VoteKind.Copy"/>: ballots with numbers up to this are refused from now on.</summary>
        public ulong Fence { get; init; }

        /// <summary>Proposals that a quorum has stored, so that their votes can be dropped.</summary>
        public FinishedProposal[] Finished { get; init; } = [];

        internal override FrameType Type => FrameType.AskVotes;

        internal override long PayloadBound =>
            32 + (40L * Finished.Length) + Each.Sum(static each => each.SizeBound) + SlotListsBound(Each.Select(static each => each.Vote));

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
            var lists = new SlotLists();
            to.U8((byte)Kind);
            to.U64(Leader.Value);
            to.U8((byte)Durability);
            to.Number(Fence);
            to.Count(Finished.Length);
            foreach (var (slot, ballot, number) in Finished)
            {
                to.U16(slot.Index);
                to.Ballot(ballot);
                to.Number(number);
            }

            to.Count(Each.Length);
            foreach (var each in Each)
            {
                to.U16(each.Slot.Index);
                to.U8((byte)((int)each.Options | (each.Holds.Length > 0 ? NamesHolds : 0)));
                to.Vote(each.Vote, lists);
                to.Number(each.Released.Value);
                to.Count(each.Digests.Length);
                foreach (var (key, digest) in each.Digests)
                {
                    to.Key(key);
                    to.U64(digest);
                }

                if (each.Holds.Length > 0)
                {
                    WriteHolds(to, each.Holds);
                    to.Number((ulong)(each.HoldBy?.Milliseconds ?? 0));
                }
            }
        }

        internal static PeerRequest Parse(ref ByteReader from)
        {
            var (kind, leader) = ((VoteKind)from.U8((int)VoteKind.Release), new NodeId(from.U64()));
            var (durability, fence) = ((Durability)from.U8((int)Durability.Os), from.Number());
            var finished = new FinishedProposal[from.Count(bytesEach: 4)];
            for (var index = 0; index < finished.Length; index++)
            {
                finished[index] = new FinishedProposal(from.VotedSlot(), from.Ballot(), from.Number());
            }

            var (each, lists) = (new SlotQuestion[from.Count(bytesEach: 8)], new List<ProposedSlot[]>());
            for (var index = 0; index < each.Length; index++)
            {
                var (slot, options) = (from.VotedSlot(), from.U8((int)VoteOptions.All | NamesHolds));
                var (vote, released) = (from.Vote(lists), new NodeId(from.Number()));
                var digests = from.Count(bytesEach: 10) is > 0 and var count ? new KeyDigest[count] : [];
                for (var at = 0; at < digests.Length; at++)
                {
                    digests[at] = new KeyDigest(from.Key(), from.U64());
                }

                each[index] = new SlotQuestion(slot, vote, (VoteOptions)options & VoteOptions.All)
                {
                    Released = released,
                    Digests = digests,
                    Holds = (options & NamesHolds) == 0 ? [] : ReadHolds(ref from, index > 0 ? each[index - 1].Holds : []),
                    HoldBy = (options & NamesHolds) != 0 && from.Number() is > 0 and var time ? new UnixTime((long)time) : null,
                };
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

        // The slots of a proposal name the same round, and share its array.
        private static ulong[] ReadHolds(ref ByteReader from, ulong[] last)
        {
            var count = from.Count(bytesEach: 8);
            if (count == 1)
            {
                var round = ReadRound(ref from);
                return last is [var same] && same == round ? last : [round];
            }

            var rounds = new ulong[count];
            for (var index = 0; index < rounds.Length; index++)
            {
                rounds[index] = ReadRound(ref from);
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
            var (leader, role, type) = (new NodeId(from.U64()), (LeaderRole)from.U8((int)LeaderRole.Borrower), (FrameType)from.U8());
            return
                type is FrameType.RunJobs or FrameType.CoordinateWrite or FrameType.AskVotes
                && MessageTable.Request(type)!.Read(ref from) is { } request
                ? new ToLeader(leader, role, request)
                : null;
        }
    }

    /// <summary>Returns an upper bound for the lists of slots in some votes, in bytes.</summary>
    internal static long SlotListsBound(IEnumerable<SlotVote> votes)
    {
        var lists = new SlotLists();
        var bytes = 0L;
        foreach (var vote in votes)
        {
            if (vote.Open is { } open && lists.TryAdd(open.Slots, out _))
            {
                bytes += 30L * open.Slots.Length;
            }
        }

        return bytes;
    }
}

/// <content>The replies about ballots and votes.</content>
internal abstract partial record PeerReply
{
    /// <summary>The answers to a <see cref="PeerRequest.Votes"/>, in the order of its slots.</summary>
    /// <param name="Each">The answer for each slot.</param>
    /// <param name="Highest">The highest number of a ballot that the node has heard of.</param>
    /// <param name="Mark">The node's mark.</param>
    public sealed record Votes(SlotAnswer[] Each, ulong Highest, HybridTime Mark) : PeerReply
    {
        internal override FrameType Type => FrameType.TellVotes;

        internal override long PayloadBound =>
            32
            + Each.Sum(static each => each.IsBare ? 1 : 48 + VoteParts.SizeBound(each.Vote))
            + PeerRequest.SlotListsBound(Each.Select(static each => each.Vote));

        internal override void Write(FrameWriter frame)
        {
            var to = new ByteWriter(frame);
            var lists = new SlotLists();
            to.Number(Highest);
            to.U64(Mark.Value);
            to.Count(Each.Length);
            foreach (var each in Each)
            {
                to.U8((byte)(((int)each.Verdict << 1) | (each.IsBare ? 0 : 1)));
                if (!each.IsBare)
                {
                    to.Vote(each.Vote, lists);
                    to.Number(each.Leader.Value);
                    to.Ballot(each.Lent);
                    to.Number(each.Proposals);
                }
            }
        }

        internal static PeerReply Parse(ref ByteReader from)
        {
            var (highest, mark) = (from.Number(), new HybridTime(from.U64()));
            var (each, lists) = (new SlotAnswer[from.Count(bytesEach: 1)], new List<ProposedSlot[]>());
            for (var index = 0; index < each.Length; index++)
            {
                var first = from.U8(((int)VoteVerdict.Unsure << 1) | 1);
                var verdict = from.HasFailed ? default : (VoteVerdict)(first >> 1);
                each[index] =
                    (first & 1) == 0
                        ? SlotAnswer.Of(verdict)
                        : new SlotAnswer(verdict)
                        {
                            Vote = from.Vote(lists),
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
