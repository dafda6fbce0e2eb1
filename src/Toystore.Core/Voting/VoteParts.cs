using System.Buffers.Binary;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Voting;

/// <summary>Encodes ballots and slots, alike in messages and on the disk (docs/protocols/storage.md).</summary>
internal static class VoteParts
{
    public const int BallotBytesMax = (2 * Varint.BytesMax) + 8;

    public static void Ballot(this ByteWriter to, SlotBallot ballot)
    {
        var bytes = to.Reserve(BallotBytesMax);
        var length = Varint.Write(bytes, ballot.Number);
        if (ballot.Number > 0)
        {
            length += Varint.Write(bytes[length..], ballot.Since);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[length..], ballot.Chance);
            length += sizeof(ulong);
        }

        to.Advance(length);
    }

    public static SlotBallot Ballot(this ref ByteReader from) =>
        from.Number() is > 0 and var number ? new SlotBallot(from.Number(), number, from.U64()) : default;

    public static Slot VotedSlot(this ref ByteReader from)
    {
        var index = from.U16();
        from.Require(index < Slot.Count);
        return new Slot(from.HasFailed ? default : index);
    }
}
