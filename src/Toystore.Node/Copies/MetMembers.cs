using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Remembers what each member last said of its disk (<see cref="DiskWord"/>), and tells the member when it restarts: a node cannot detect
/// by itself that its disk was replaced, or restored from an older copy. A <em>life</em> is the number of one process of a member, and a
/// <em>tide</em> is a number on its disk that only grows (<see cref="DiskLife"/>).
/// </summary>
/// <remarks>
/// Stored under <c>healing/met</c>: u8 version 1, then for each member u64 id, u64 life, u64 tide, u8 1 if an earlier life had another
/// disk, u64 the highest tide of earlier lives. If the record is lost, detection relies on the other members.
/// </remarks>
internal sealed class MetMembers(IStore store, TimeProvider time)
{
    private const byte Version = 1;
    private const int MemberBytes = 33;

    /// <summary>The store key of the record.</summary>
    public static readonly StoreKey Place = StoreKey.System("healing/met");

    private readonly SortedDictionary<ulong, Met> _met = []; // changed only in turn
    private readonly TurnOrder _turns = new();
    private volatile bool _isLoaded;

    /// <summary>True once the disk has been read. Until then this node's memory is empty, and must not be reported.</summary>
    public bool IsLoaded => _isLoaded;

    /// <summary>True if an earlier process on this disk has met another member.</summary>
    public bool HadMetAnyone { get; private set; }

    /// <summary>Reads the record from the disk; call it once.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        if (read.Status == StoreReadStatus.Found)
        {
            Read(read.Bytes, _met);
        }

        HadMetAnyone = read.Status != StoreReadStatus.Absent;
        _isLoaded = !cancellationToken.IsCancellationRequested;
    }

    /// <summary>Returns the highest tide of a member in a record; 0 if there is none.</summary>
    public static ulong TideOf(NodeId member, ReadOnlyMemory<byte> record)
    {
        var all = new SortedDictionary<ulong, Met>();
        Read(record, all);
        return all.TryGetValue(member.Value, out var met) ? Math.Max(met.Tide, met.TideOfEarlierLives) : 0;
    }

    /// <summary>
    /// Notes what a member says of its disk. Returns what was known of that disk before the member's current process, once this meeting is
    /// stored on the disk.
    /// </summary>
    public async ValueTask<DiskMemory> MeetAsync(NodeId member, DiskWord word)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        var known = _met.TryGetValue(member.Value, out var found);
        var hadOtherDisk = found.HadOtherDisk || !DiskLife.ShareDisk(found.Life, word.Life);
        var next =
            !known ? new Met(word.Life, word.Tide, false, 0)
            : found.Life == word.Life ? found with { Tide = Math.Max(found.Tide, word.Tide) }
            : new Met(word.Life, word.Tide, hadOtherDisk, Math.Max(found.TideOfEarlierLives, found.Tide));
        if (!known || next != found)
        {
            _met[member.Value] = next;
            await WriteAsync();
        }

        return new DiskMemory(next.HadOtherDisk, next.TideOfEarlierLives);
    }

    // If the disk does not store the record, the memory lasts as long as this process.
    private ValueTask<bool> WriteAsync()
    {
        var payload = new byte[1 + (_met.Count * MemberBytes)];
        payload[0] = Version;
        var at = payload.AsSpan(1);
        foreach (var (member, met) in _met)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(at, member);
            BinaryPrimitives.WriteUInt64LittleEndian(at[8..], met.Life);
            BinaryPrimitives.WriteUInt64LittleEndian(at[16..], met.Tide);
            at[24] = met.HadOtherDisk ? (byte)1 : (byte)0;
            BinaryPrimitives.WriteUInt64LittleEndian(at[25..], met.TideOfEarlierLives);
            at = at[MemberBytes..];
        }

        return SystemWrites.SyncAsync(store, new StoreBatch().Put(Place, SystemRecord.Encode(Place, payload)));
    }

    private static void Read(ReadOnlyMemory<byte> record, SortedDictionary<ulong, Met> into)
    {
        if (SystemRecord.TryDecode(Place, record, out var payload) && payload.Length % MemberBytes == 1 && payload.Span[0] == Version)
        {
            for (var at = payload[1..]; at.Length > 0; at = at[MemberBytes..])
            {
                into[U64(at, 0)] = new Met(U64(at, 8), U64(at, 16), at.Span[24] != 0, U64(at, 25));
            }
        }
    }

    private static ulong U64(ReadOnlyMemory<byte> bytes, int at) => BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[at..]);

    private readonly record struct Met(ulong Life, ulong Tide, bool HadOtherDisk, ulong TideOfEarlierLives);
}
