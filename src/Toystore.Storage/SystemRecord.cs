namespace Toystore.Storage;

/// <summary>
/// The format of the records with a node's own state. They have the same frame and checksum as containers. The code that uses a record
/// versions its payload.
/// </summary>
internal static class SystemRecord
{
    private const byte Kind = 0x51;

    /// <summary>Returns the record of a payload.</summary>
    public static byte[] Encode(StoreKey key, ReadOnlySpan<byte> payload)
    {
        var record = GC.AllocateUninitializedArray<byte>(RecordFrame.HeaderLength + payload.Length);
        payload.CopyTo(record.AsSpan(RecordFrame.HeaderLength));
        Seal(key, record);
        return record;
    }

    /// <summary>Writes the header of a record whose payload is in place.</summary>
    internal static void Seal(StoreKey key, Span<byte> record) => RecordFrame.Seal(key, Kind, 0, record);

    /// <summary>
    /// Reads a record back; the payload is a slice of it. Returns false if the record is damaged, lies under the wrong key, or is of
    /// another kind.
    /// </summary>
    public static bool TryDecode(StoreKey key, ReadOnlyMemory<byte> record, out ReadOnlyMemory<byte> payload) =>
        RecordFrame.TryOpen(key, Kind, record, out var flags, out payload) && flags == 0;
}
