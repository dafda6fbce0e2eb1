using System.Buffers;
using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>The records of <see cref="StoreArea.Votes"/> (docs/protocols/storage.md).</summary>
internal static class VoteRecords
{
    private const byte Version = 1;
    private const byte OfVotes = (byte)'v';
    private static readonly Key PromiseName = "promise";

    /// <summary>The place of the number up to which ballots are refused in all slots.</summary>
    public static readonly StoreKey FencePlace = new(StoreArea.Votes, default, "fence");

    /// <summary>Returns the place of a slot's promise, and of the ballot of its last dropped vote.</summary>
    public static StoreKey PromisePlace(Slot slot) => new(StoreArea.Votes, slot, PromiseName);

    /// <summary>Returns the place of the votes of one message. Its slot only spreads such records over the store's writers.</summary>
    public static StoreKey VotesPlace(Slot any, ulong number)
    {
        var name = new byte[9];
        name[0] = OfVotes;
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(1), number);
        return new StoreKey(StoreArea.Votes, any, Key.From(name));
    }

    /// <summary>Encodes the fence.</summary>
    public static byte[] OfFence(ulong fence)
    {
        var bytes = Begin(16);
        new ByteWriter(bytes).Number(fence);
        return SystemRecord.Encode(FencePlace, bytes.WrittenSpan);
    }

    /// <summary>Encodes a slot's promise, and the ballot of its last dropped vote.</summary>
    public static byte[] OfPromise(Slot slot, SlotBallot promise, SlotBallot dropped)
    {
        var bytes = Begin(64);
        new ByteWriter(bytes).Ballot(promise);
        new ByteWriter(bytes).Ballot(dropped);
        return SystemRecord.Encode(PromisePlace(slot), bytes.WrittenSpan);
    }

    /// <summary>Encodes open votes.</summary>
    public static byte[] Of(StoreKey place, List<(Slot Slot, SlotVote Vote)> votes)
    {
        var bytes = new FrameWriter(); // for its pooled buffer
        var to = new ByteWriter(bytes);
        var lists = new SlotLists();
        to.Reserve((int)votes.Sum(static each => VoteParts.SizeBound(each.Vote)));
        to.U8(Version);
        to.Count(votes.Count);
        foreach (var (slot, vote) in votes)
        {
            to.U16(slot.Index);
            to.Vote(vote, lists);
        }

        var record = SystemRecord.Encode(place, bytes.Written.Span);
        bytes.Release();
        return record;
    }

    /// <summary>Decodes a record of any kind; null if it is damaged.</summary>
    public static Content? Read(StoreRecord record)
    {
        if (!SystemRecord.TryDecode(record.Key, record.Bytes, out var payload))
        {
            return null;
        }

        var from = new ByteReader(payload);
        from.Require(from.U8() == Version);
        Content content =
            record.Key == FencePlace ? new Content.Fence(from.Number())
            : record.Key.Key == PromiseName ? new Content.Promise(from.Ballot(), from.Ballot())
            : new Content.Votes(ReadVotes(ref from));
        return from.IsWhole ? content : null;
    }

    private static ArrayBufferWriter<byte> Begin(int capacity)
    {
        var bytes = new ArrayBufferWriter<byte>(capacity);
        new ByteWriter(bytes).U8(Version);
        return bytes;
    }

    private static List<(Slot, SlotVote)> ReadVotes(ref ByteReader from)
    {
        var (votes, lists) = (new List<(Slot, SlotVote)>(), new List<ProposedSlot[]>());
        for (var left = from.Count(bytesEach: 5); left > 0; left--)
        {
            votes.Add((from.VotedSlot(), from.Vote(lists)));
        }

        return votes;
    }

    /// <summary>The content of a record.</summary>
    internal abstract record Content
    {
        /// <summary>The fence.</summary>
        public sealed record Fence(ulong Number) : Content;

        /// <summary>The promise of the record's slot, and the ballot of its last dropped vote.</summary>
        public sealed record Promise(SlotBallot Ballot, SlotBallot Dropped) : Content;

        /// <summary>The votes of one message.</summary>
        public sealed record Votes(List<(Slot Slot, SlotVote Vote)> Each) : Content;
    }
}
