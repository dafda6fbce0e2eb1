using CsCheck;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Tests.Node.Peers;

/// <summary>Draws messages about ballots and votes.</summary>
internal static class VoteGen
{
    private static readonly Gen<Slot> Slots = Gen.UShort[0, Slot.Count - 1].Select(index => new Slot(index));
    private static readonly Gen<Key> Keys = Gen.Byte.Array[1, 20].Select(bytes => Key.From(bytes));
    private static readonly Gen<ulong> Rounds = Gen.ULong[1, ulong.MaxValue];
    private static readonly Gen<NodeId> Nodes = Gen.ULong.Select(id => new NodeId(id));

    private static readonly Gen<SlotBallot> Ballots = Gen.Select(
        Gen.ULong,
        Gen.ULong[1, ulong.MaxValue],
        Gen.ULong,
        (since, number, chance) => new SlotBallot(since, number, chance)
    );

    private static readonly Gen<SlotProposal> Proposals = Gen.Select(
        Gen.ULong,
        Gen.Select(Keys, Gen.Byte.Array[0, 40], (key, container) => new VotedRecord(key, container)).Array[0, 3],
        Gen.ULong,
        Gen.Select(Slots, Ballots, (slot, ballot) => new ProposedSlot(slot, ballot)).Array[0, 3],
        (name, records, lowest, slots) => new SlotProposal(name, records, new HybridTime(lowest), slots)
    );

    private static readonly Gen<SlotVote> Votes = Gen.Select(Ballots, Gen.ULong, Proposals, Gen.Bool, (ballot, number, proposal, isOpen) =>
        new SlotVote(ballot, number, isOpen ? proposal : null)
    );

    private static readonly Gen<SlotQuestion> Questions = Gen.Select(
        Slots,
        Votes,
        Gen.Int[0, (int)VoteOptions.All],
        Nodes,
        Gen.Select(Keys, Gen.ULong, (key, digest) => new KeyDigest(key, digest)).Array[0, 3],
        Rounds.Array[0, 2],
        (slot, vote, options, released, digests, holds) =>
            new SlotQuestion(slot, vote, (VoteOptions)options)
            {
                Released = released,
                Digests = digests,
                Holds = holds,
                HoldBy = holds.Length > 1 ? new UnixTime(1 + slot.Index) : null,
            }
    );

    private static readonly Gen<SlotAnswer> Answers = Gen.OneOf(
        Gen.Enum<VoteVerdict>().Select(SlotAnswer.Of),
        Gen.Select(Gen.Enum<VoteVerdict>(), Votes, Nodes, Ballots, Gen.ULong, (verdict, vote, leader, lent, proposals) => new SlotAnswer(
                verdict
            )
            {
                Vote = vote,
                Leader = leader,
                Lent = lent,
                Proposals = proposals,
            })
    );

    public static Gen<PeerRequest.Votes> Requests { get; } =
        Gen.Select(
            Gen.Enum<VoteKind>(),
            Nodes,
            Questions.Array[0, 4],
            Gen.Enum<Durability>(),
            Gen.ULong,
            Gen.Select(Slots, Ballots, Gen.ULong, (slot, ballot, number) => new FinishedProposal(slot, ballot, number)).Array[0, 3],
            (kind, leader, each, durability, fence, finished) =>
                new PeerRequest.Votes(kind, leader, each)
                {
                    Durability = durability,
                    Fence = fence,
                    Finished = finished,
                }
        );

    public static Gen<PeerRequest> Holds { get; } =
        Gen.Select(Keys, Rounds, Ballots, Gen.Bool, (key, round, ballot, fetches) =>
            (PeerRequest)new PeerRequest.HoldKey(key, new HoldName(round, ballot), fetches)
        );

    public static Gen<PeerReply> Replies { get; } =
        Gen.Select(Answers.Array[0, 4], Gen.ULong, Gen.ULong, (each, highest, mark) =>
            (PeerReply)new PeerReply.Votes(each, highest, new HybridTime(mark))
        );
}
