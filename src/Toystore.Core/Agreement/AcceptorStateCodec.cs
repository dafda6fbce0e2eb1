using System.Buffers;
using System.Buffers.Binary;
using Toystore.Core.Bytes;

namespace Toystore.Core.Agreement;

/// <summary>
/// The encoding of <see cref="AcceptorState"/> on disk, version 1, little-endian: u32 CRC-32C of all that follows, u8 version, u64 disk,
/// ballot promised (u64 number, u64 node, u64 attempt), then u8 and the newest decree, u8 and the vote (ballot, decree), where u8 is 1 if
/// the part follows and 0 if there is none. A decree: u8 version, u64 lineage, u64 number, u64 origin, u64 previous, u8 acceptors, of each
/// u64 node and u64 disk; u32 length and the value.
/// </summary>
internal static class AcceptorStateCodec
{
    private const byte Version = 1;

    /// <summary>Returns the bytes to write to disk, with their checksum.</summary>
    public static byte[] Encode(AcceptorState state)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        var writer = new ByteWriter(buffer);
        writer.U32(0);
        writer.U8(Version);
        writer.U64(state.Disk.Value);
        writer.Ballot(state.Promised);
        writer.DecreeOrNone(state.Newest);
        writer.VoteOrNone(state.Vote);
        var bytes = buffer.WrittenSpan.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Of(bytes.AsSpan(sizeof(uint))));
        return bytes;
    }

    /// <summary>
    /// Reads the output of <see cref="Encode"/>; null for any other bytes. A disk with other bytes has forgotten its promises, and gets a
    /// new id (<see cref="AcceptorState.OfNewDisk"/>).
    /// </summary>
    public static AcceptorState? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < sizeof(uint) || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Crc32C.Of(bytes[sizeof(uint)..]))
        {
            return null;
        }

        var reader = new ByteReader(bytes[sizeof(uint)..]);
        reader.Require(reader.U8() == Version);
        var disk = new DiskId(reader.U64());
        var promised = reader.Ballot();
        var newest = reader.DecreeOrNone();
        var vote = reader.VoteOrNone();
        reader.Require(disk != default);
        reader.Require(
            vote is null
                || (
                    vote.Ballot.CompareTo(promised) <= 0
                    && (newest is null ? vote.Decree.Epoch.Number == 1 : newest.Instance.Admits(vote.Decree))
                )
        );
        return reader.IsWhole ? AcceptorState.FromParts(disk, newest, promised, vote) : null;
    }
}
