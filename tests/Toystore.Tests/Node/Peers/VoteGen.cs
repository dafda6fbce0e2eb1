using System.Buffers;
using CsCheck;
using Toystore.Core;
using Toystore.Core.Bytes;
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

    private static readonly Gen<ProposalHead> Heads = Gen.Select(
        Gen.ULong,
        Gen.Select(Slots, Ballots, (slot, ballot) => new ProposedSlot(slot, ballot)).Array[0, 3],
        (name, slots) => new ProposalHead(name, ProposedSlot.ListOf(slots.Length, slots))
    );

    private static readonly Gen<Entries<VotedRecord>> Records = ListOf<VotedRecord>(
        Gen.Select(Keys, Gen.Byte.Array[0, 40], (key, container) => Encode(to =>
            {
                to.Key(key);
                to.Count(container.Length);
                to.Bytes(container);
            }))
    );

    private static readonly Gen<Entries<KeyDigest>> Digests = ListOf<KeyDigest>(Gen.Select(Keys, Gen.ULong, (key, digest) => Encode(to =>
            {
                to.Key(key);
                to.U64(digest);
            })));

    private static readonly Gen<Entries<FinishedProposal>> Finished = ListOf<FinishedProposal>(
        Gen.Select(Slots, Ballots, Gen.ULong, (slot, ballot, number) => Encode(to =>
            {
                to.U16(slot.Index);
                to.Ballot(ballot);
                to.Number(number);
            }))
    );

    private static readonly Gen<SlotVote> Votes = Gen.Select(
        Ballots,
        Gen.ULong,
        Heads,
        Records,
        Gen.ULong,
        Gen.Bool,
        (ballot, number, head, records, lowest, isOpen) =>
            isOpen
                ? new SlotVote(ballot, number, head) { Records = records, Lowest = new HybridTime(lowest) }
                : new SlotVote(ballot, number, null)
    );

    private static readonly Gen<SlotQuestion> Questions = Gen.Select(
        Slots,
        Votes,
        Gen.Int[0, (int)VoteOptions.All],
        Nodes,
        Digests,
        Rounds.Array[0, 2],
        (slot, vote, options, released, digests, holds) =>
            new SlotQuestion(slot, vote, (VoteOptions)options)
            {
                Digests = digests,
                Terms = new QuestionTerms
                {
                    Released = released,
                    Holds = holds,
                    HoldBy = holds.Length > 1 ? new UnixTime(1 + slot.Index) : null,
                },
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
            Finished,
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

    private static byte[] Encode(Action<ByteWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        write(new ByteWriter(bytes));
        return bytes.WrittenSpan.ToArray();
    }

    private static Gen<Entries<T>> ListOf<T>(Gen<byte[]> entries)
        where T : struct, IEntry<T> =>
        entries
            .Array[0, 3]
            .Select(all => all.Length == 0 ? default : new Entries<T>((byte[])[(byte)all.Length, .. all.SelectMany(each => each)]));
}
