using System.Text;
using System.Text.Unicode;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <summary>Reads the parts that only frames have. <see cref="FrameWriter"/> writes them.</summary>
internal static class FrameParts
{
    private static readonly long MomentMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private static readonly long MomentMin = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();

    /// <summary>Marks the reader as failed, and returns null in the place of what could not be read.</summary>
    public static T? Fail<T>(this ref ByteReader from)
        where T : class
    {
        from.Require(false);
        return null;
    }

    public static int I32(this ref ByteReader from) => (int)from.U32();

    public static long I64(this ref ByteReader from) => (long)from.U64();

    public static Guid Guid(this ref ByteReader from) => from.Take(16) is { Length: 16 } bytes ? new Guid(bytes) : default;

    /// <summary>
    /// Reads a count of 32 bits. Fails if the bytes left cannot hold so many items of <paramref name="bytesEach"/> bytes or more.
    /// </summary>
    public static int Length(this ref ByteReader from, int bytesEach)
    {
        var length = from.U32();
        from.Require(length <= from.Left / bytesEach);
        return from.HasFailed ? 0 : (int)length;
    }

    /// <summary>Reads the number of messages that travel together, 16 bits. Fails if fewer bytes are left.</summary>
    public static int Parts(this ref ByteReader from)
    {
        var count = from.U16();
        from.Require(count <= from.Left);
        return from.HasFailed ? 0 : count;
    }

    public static ReadOnlyMemory<byte> Bytes(this ref ByteReader from) => from.Memory(from.Length(bytesEach: 1));

    public static ReadOnlyMemory<byte>[] ByteStrings(this ref ByteReader from)
    {
        var strings = new ReadOnlyMemory<byte>[from.Length(bytesEach: 4)];
        for (var index = 0; index < strings.Length && !from.HasFailed; index++)
        {
            strings[index] = from.Bytes();
        }

        return strings;
    }

    public static string Text(this ref ByteReader from)
    {
        var bytes = from.Take(from.Length(bytesEach: 1));
        from.Require(Utf8.IsValid(bytes));
        return from.HasFailed ? "" : Encoding.UTF8.GetString(bytes);
    }

    public static ChannelKind ChannelKind(this ref ByteReader from) => (ChannelKind)from.U8((int)Messages.ChannelKind.Shard);

    public static Slot Slot(this ref ByteReader from)
    {
        var index = from.U16();
        from.Require(index < Core.Placement.Slot.Count);
        return new Slot(index);
    }

    /// <summary>A moment, as milliseconds since 1970.</summary>
    public static DateTimeOffset Moment(this ref ByteReader from)
    {
        var milliseconds = from.I64();
        from.Require(milliseconds >= MomentMin && milliseconds <= MomentMax);
        return from.HasFailed ? default : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
    }
}
