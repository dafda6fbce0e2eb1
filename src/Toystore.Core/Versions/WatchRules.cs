using System.Buffers.Binary;
using System.Buffers.Text;
using System.Numerics;
using Toystore.Core.Placement;

namespace Toystore.Core.Versions;

/// <summary>
/// The rules that all stores share for watches: valid prefixes, the event for a state, and cursors. A cursor is the base64url of
/// <c>u8 1 | u64 reading, or all ones for that of a reset | u32 CRC of the cluster's id, the prefix and these nine bytes</c>.
/// </summary>
internal static class WatchRules
{
    private const byte Format = 1;
    private const int ChecksumAt = 9;
    private const int CursorBytes = 13;

    /// <summary>Checks a prefix, and returns the reading of a cursor; null if there is no cursor, or it is that of a reset.</summary>
    /// <exception cref="ToystoreException">The prefix or the cursor is invalid.</exception>
    public static HybridTime? Check(ClusterId cluster, ReadOnlySpan<byte> prefix, WatchCursor? cursor)
    {
        if (prefix.Length > Key.BytesMax || ElementKeys.Has(prefix))
        {
            throw new ToystoreException(
                prefix.Length > Key.BytesMax ? $"A prefix has at most {Key.BytesMax} bytes." : ElementKeys.Reserved
            );
        }

        if (cursor is not { } given)
        {
            return null;
        }

        var bytes =
            Base64Url.IsValid(given.Text.AsSpan(), out var length) && length == CursorBytes ? Base64Url.DecodeFromChars(given.Text) : null;
        if (
            bytes is not [Format, ..]
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(ChecksumAt)) != ChecksumOf(cluster, prefix, bytes)
        )
        {
            throw new ToystoreException(
                "The cursor is damaged, or belongs to another prefix or another cluster. Use one that a watch of this prefix has reported, or start without one."
            );
        }

        var reading = BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(1));
        return reading == ulong.MaxValue ? null : new HybridTime(reading);
    }

    /// <summary>Returns the cursor for a reading; without one, that of a reset.</summary>
    public static WatchCursor CursorOf(ClusterId cluster, ReadOnlySpan<byte> prefix, HybridTime? reading)
    {
        Span<byte> bytes = stackalloc byte[CursorBytes];
        bytes[0] = Format;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[1..], reading?.Value ?? ulong.MaxValue);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumAt..], ChecksumOf(cluster, prefix, bytes));
        return new WatchCursor(Base64Url.EncodeToString(bytes));
    }

    /// <summary>True if a watch of a prefix covers a key. No prefix of database 0 covers keys of another.</summary>
    public static bool Covers(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> key) =>
        key.StartsWith(prefix) && Databases.OfPrefix(prefix) == Databases.Of(key) && !ElementKeys.Has(key);

    /// <summary>Returns the event for the state of a key. The container need not have the bytes of its values.</summary>
    public static WatchEvent.OfKey EventOf(Key key, Container container, ConflictPolicy policy, UnixTime now)
    {
        if (Presentation.HeadOf(container, now) is { } head)
        {
            return new WatchEvent.Written(key) { IsCollection = true, ExpiresAt = head.ExpiresAt?.ToDateTimeOffset() };
        }

        var isShown = false;
        var end = (UnixTime?)default(UnixTime);
        foreach (var version in container.Siblings)
        {
            var counts = policy != ConflictPolicy.LastWriteWins || version == container.LastWrite;
            if (version.IsVisible(now) && (version.Kind == ValueKind.Counter || (version.Kind == ValueKind.Bytes && counts)))
            {
                isShown = true;
                if (end is not null && !(version.ExpiresAt < end))
                {
                    end = version.ExpiresAt;
                }
            }
        }

        return isShown ? new WatchEvent.Written(key) { ExpiresAt = end?.ToDateTimeOffset() }
            : container.LastWrite is { Kind: not ValueKind.Tombstone } ? new WatchEvent.Expired(key)
            : new WatchEvent.Deleted(key);
    }

    private static uint ChecksumOf(ClusterId cluster, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> cursor) =>
        ((byte[])[.. cluster.Value.ToByteArray(), .. prefix, .. cursor[..ChecksumAt]]).Aggregate(uint.MaxValue, BitOperations.Crc32C);
}
