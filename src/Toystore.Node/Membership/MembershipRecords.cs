using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Storage;

namespace Toystore.Node.Membership;

/// <summary>
/// Reads and writes the records of membership on the disk, which are system records. <c>membership/incarnation</c>: u8 version 1, u64 end
/// of the reserved incarnations; synced. <c>membership/members</c>: u8 version 1, u64 from the cluster's id, and <see cref="Swim.Save"/>;
/// not synced, because an old list is better than none. <c>membership/keys</c>: u8 version 1, u64 fingerprint of the configured keys, and
/// <see cref="KeyRing.Save"/>; synced, and present only if keys were changed at run time.
/// </summary>
internal sealed class MembershipRecords(IStore store, ClusterId cluster, ILogger logger)
{
    /// <summary>The key of the record with the keys of the gossip.</summary>
    public static readonly StoreKey KeysKey = StoreKey.System("membership/keys");

    private const byte Version = 1;
    private const int HeaderBytes = 9;

    private readonly ulong _cluster = BinaryPrimitives.ReadUInt64LittleEndian(cluster.Value.ToByteArray());

    private static readonly StoreKey IncarnationKey = StoreKey.System("membership/incarnation");
    private static readonly StoreKey MembersKey = StoreKey.System("membership/members");

    /// <summary>
    /// Reads the end of the reserved incarnations; null if no record can be read. <c>IsLost</c> is true if a record exists but is
    /// unreadable.
    /// </summary>
    public async ValueTask<(Incarnation? End, bool IsLost)> ReadEndAsync(CancellationToken cancellationToken)
    {
        var (payload, isLost) = await ReadAsync(IncarnationKey, cancellationToken);
        return payload.Length == HeaderBytes && NumberOf(payload) is var end and > 0 and < long.MaxValue
            ? (new Incarnation(end), false)
            : (null, isLost || payload.Length > 0);
    }

    /// <summary>Reserves the incarnations below an end. Returns false if the disk did not take the record.</summary>
    public async ValueTask<bool> WriteEndAsync(Incarnation end, CancellationToken cancellationToken) =>
        await WriteAsync(IncarnationKey, end.Value, ReadOnlyMemory<byte>.Empty, Durability.Fsync, cancellationToken);

    /// <summary>
    /// Reads the members known before, for <see cref="Swim.Restore"/>; empty if there are none, or if they are of another cluster.
    /// </summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadMembersAsync(CancellationToken cancellationToken)
    {
        var (payload, _) = await ReadAsync(MembersKey, cancellationToken);
        return payload.Length > HeaderBytes && NumberOf(payload) == _cluster ? payload[HeaderBytes..] : default;
    }

    /// <summary>Writes the members. Returns false if the disk did not take them.</summary>
    public async ValueTask<bool> WriteMembersAsync(byte[] saved, CancellationToken cancellationToken) =>
        await WriteAsync(MembersKey, _cluster, saved, Durability.Os, cancellationToken);

    /// <summary>
    /// Reads the keys as they were last changed at run time, and the fingerprint of the keys configured then; null if they were never
    /// changed.
    /// </summary>
    public async ValueTask<(KeyRing? Ring, ulong Configured)> ReadKeysAsync(CancellationToken cancellationToken)
    {
        var (payload, _) = await ReadAsync(KeysKey, cancellationToken);
        return payload.Length > HeaderBytes ? (KeyRing.Restore(payload.Span[HeaderBytes..]), NumberOf(payload)) : default;
    }

    /// <summary>Writes the keys. Returns false if the disk did not take them.</summary>
    public async ValueTask<bool> WriteKeysAsync(KeyRing ring, ulong configured, CancellationToken cancellationToken) =>
        await WriteAsync(KeysKey, configured, ring.Save(), Durability.Fsync, cancellationToken);

    private static ulong NumberOf(ReadOnlyMemory<byte> payload) => BinaryPrimitives.ReadUInt64LittleEndian(payload.Span[1..]);

    private async ValueTask<(ReadOnlyMemory<byte> Payload, bool IsLost)> ReadAsync(StoreKey key, CancellationToken cancellationToken)
    {
        var read = await store.GetAsync(key, cancellationToken);
        if (read.Status == StoreReadStatus.Absent)
        {
            return (default, false);
        }

        if (
            read.Status == StoreReadStatus.Found
            && SystemRecord.TryDecode(key, read.Bytes, out var payload)
            && payload.Length >= HeaderBytes
            && payload.Span[0] == Version
        )
        {
            return (payload, false);
        }

        logger.RecordLost(key.Key.ToString());
        return (default, true);
    }

    private async ValueTask<bool> WriteAsync(
        StoreKey key,
        ulong number,
        ReadOnlyMemory<byte> rest,
        Durability durability,
        CancellationToken cancellationToken
    )
    {
        var payload = new byte[HeaderBytes + rest.Length];
        payload[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), number);
        rest.Span.CopyTo(payload.AsSpan(HeaderBytes));
        var written = await store.WriteAsync(new StoreBatch().Put(key, SystemRecord.Encode(key, payload)), durability, cancellationToken);
        return written == StoreWrite.Done;
    }
}
