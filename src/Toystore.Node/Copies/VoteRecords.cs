using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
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

    /// <summary>Encodes open votes, in a pooled buffer.</summary>
    public static FrameWriter Of(StoreKey place, SlotQuestion[] votes)
    {
        var bytes = new FrameWriter();
        var to = new ByteWriter(bytes);
        var codec = new VoteCodec();
        to.Reserve((int)votes.Sum(static each => VoteCodec.ShareBound(each.Vote)));
        to.Take(RecordFrame.HeaderLength);
        to.U8(Version);
        to.Count(votes.Length);
        foreach (ref readonly var each in votes.AsSpan())
        {
            to.U16(each.Slot.Index);
            codec.Write(to, each.Vote);
        }

        SystemRecord.Seal(place, MemoryMarshal.AsMemory(bytes.Written).Span);
        return bytes;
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

    private static SlotQuestion[] ReadVotes(ref ByteReader from)
    {
        var votes = new SlotQuestion[from.Count(bytesEach: 5)];
        var codec = new VoteCodec();
        for (var index = 0; index < votes.Length; index++)
        {
            votes[index] = new SlotQuestion(from.VotedSlot(), codec.Read(ref from));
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
        public sealed record Votes(SlotQuestion[] Each) : Content;
    }
}
