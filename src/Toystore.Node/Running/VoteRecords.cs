using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>Reads the records that a release with ballots has left in <see cref="StoreArea.Votes"/> (docs/protocols/storage.md).</summary>
internal static class VoteRecords
{
    private const byte Version = 1;
    private static readonly Key PromiseName = "promise";

    /// <summary>The place of the number up to which ballots are refused in all slots.</summary>
    public static readonly StoreKey FencePlace = new(StoreArea.Votes, default, "fence");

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

    private static (Slot Slot, SlotVote Vote)[] ReadVotes(ref ByteReader from)
    {
        var votes = new (Slot, SlotVote)[from.Count(bytesEach: 5)];
        var codec = new VoteCodec();
        for (var index = 0; index < votes.Length; index++)
        {
            votes[index] = (from.VotedSlot(), codec.Read(ref from));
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
        public sealed record Votes((Slot Slot, SlotVote Vote)[] Each) : Content;
    }
}
