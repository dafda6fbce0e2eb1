using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The disk's record of its own history, used to detect a rollback (an older copy of the disk) and lost writes. A <em>life</em> is one
/// process of the node, identified by a number. Its <em>tide</em> is a number that only grows: at every start, and while there are writes.
/// Other members remember the highest tide that they were told, so a disk with a lower one is an older copy. The record also tells whether
/// there were unsynced writes, which are lost if power has failed since.
/// </summary>
/// <remarks>
/// Stored under <c>healing/life</c>: u8 version 1, u64 tide, u8 flags (1: there are unsynced writes), 16 bytes that identify the boot of
/// the machine in which they were made. The record is synced before other members are told the tide, and before an unsynced write is
/// visible.
/// </remarks>
/// <param name="store">The store on the disk.</param>
/// <param name="mint">The source of clock readings.</param>
/// <param name="life">The number of this process (<see cref="NumberOf"/>).</param>
/// <param name="boot">The identifier of this boot of the machine.</param>
/// <param name="time">The clock for pauses between attempts to read.</param>
/// <param name="logger">The logger.</param>
internal sealed class DiskLife(IStore store, DotMint mint, ulong life, Guid boot, TimeProvider time, ILogger logger)
{
    private const byte Version = 1;
    private const int PayloadBytes = 26;
    private const ulong DiskBits = 0xFFFF_FFFF_0000_0000;

    /// <summary>The store key of the record.</summary>
    public static readonly StoreKey Place = StoreKey.System("healing/life");

    private readonly TurnOrder _turns = new();
    private ulong _tide;
    private volatile bool _hasUnsynced;
    private volatile bool _hasWritten;
    private volatile bool _hasWrittenSinceTide;

    /// <summary>The number of this process (<see cref="NumberOf"/>).</summary>
    public ulong Life => life;

    /// <summary>The current tide of the disk.</summary>
    public ulong Tide => Volatile.Read(ref _tide);

    /// <summary>The disk's tide at the start of this process. It is raised once data that an older copy lacks is restored.</summary>
    public ulong TideAtStart { get; set; }

    /// <summary>True if this process has written any key, or <see cref="LookForKeysAsync"/> has found one.</summary>
    public bool HasWritten => _hasWritten;

    /// <summary>True if this process has written any key since the tide last rose.</summary>
    public bool HasWrittenSinceTide => _hasWrittenSinceTide;

    /// <summary>Returns a process number: half of its bits come from the disk's id, if there is one, and the rest are random.</summary>
    public static ulong NumberOf(DiskId? disk, ulong drawn) => ((disk?.Value ?? drawn) & DiskBits) | (drawn & ~DiskBits);

    /// <summary>True if the processes with these numbers had the same disk, or copies of one.</summary>
    public static bool ShareDisk(ulong one, ulong other) => (one & DiskBits) == (other & DiskBits);

    /// <summary>Returns the tide in a record; 0 if the record is invalid.</summary>
    public static ulong TideOf(ReadOnlyMemory<byte> record) => Read(record)?.Tide ?? 0;

    /// <summary>Reads the record; call it once. Returns a sentence that says what may be lost, or null if nothing is.</summary>
    public async Task<string?> LoadAsync(CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        if (read.Status == StoreReadStatus.Absent)
        {
            return null;
        }

        if (read.Status != StoreReadStatus.Found || Read(read.Bytes) is not { } found)
        {
            return "the record that tracks data loss is itself lost";
        }

        TideAtStart = _tide = found.Tide;
        if (!found.HasUnsynced)
        {
            return null;
        }

        if (found.Boot != boot)
        {
            return "power was lost before acknowledged writes were synced to disk";
        }

        _hasUnsynced = true;
        return null;
    }

    /// <summary>Finds out whether an earlier process has written a key. A disk that cannot be read counts as written.</summary>
    public async Task LookForKeysAsync()
    {
        try
        {
            var page = await store.ScanAsync(StoreArea.Data, default, null, new Slot(Slot.Count - 1), 1, 1, CancellationToken.None);
            _hasWritten |= page.Records.Count > 0;
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            _hasWritten = true;
        }
    }

    /// <summary>Notes that a key has been written.</summary>
    public void Wrote()
    {
        if (!_hasWrittenSinceTide)
        {
            _hasWritten = _hasWrittenSinceTide = true;
        }
    }

    /// <summary>Raises the tide above every value that others remember of it. Returns false if the disk did not store it.</summary>
    public ValueTask<bool> RaiseTideAsync(ulong above = 0) =>
        WriteAsync(() =>
        {
            _hasWrittenSinceTide = false;
            return (Math.Max(mint.Reading.Value, Math.Max(_tide, above) + 1), _hasUnsynced);
        });

    /// <summary>
    /// Records on the disk that an unsynced write is about to be made. Returns false if that failed; the write must then not be made.
    /// Completes at once except for the first such write of a process.
    /// </summary>
    public ValueTask<bool> NoteUnsyncedAsync() => _hasUnsynced ? new ValueTask<bool>(true) : WriteAsync(() => (_tide, true));

    /// <summary>Clears the flag for unsynced writes, once the disk records that they may be lost.</summary>
    public ValueTask<bool> ForgetUnsyncedAsync() => WriteAsync(() => (_tide, false));

    /// <summary>
    /// Syncs all earlier writes and clears the flag for unsynced ones. Called when the node stops and nothing writes any more.
    /// </summary>
    public async ValueTask CloseAsync()
    {
        if (_hasUnsynced && await StoreBarrier.PassAsync(store) && !await WriteAsync(() => (_tide, false)))
        {
            Log.UnsyncedStay(logger);
        }
    }

    private static (ulong Tide, bool HasUnsynced, Guid Boot)? Read(ReadOnlyMemory<byte> record) =>
        SystemRecord.TryDecode(Place, record, out var payload) && payload.Length == PayloadBytes && payload.Span[0] == Version
            ? (BinaryPrimitives.ReadUInt64LittleEndian(payload.Span[1..]), payload.Span[9] != 0, new Guid(payload.Span[10..]))
            : null;

    private async ValueTask<bool> WriteAsync(Func<(ulong Tide, bool HasUnsynced)> next)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        var (tide, hasUnsynced) = next();
        if (hasUnsynced && _hasUnsynced && tide == _tide)
        {
            return true; // hundreds of calls may come at once: the first has recorded it for all
        }

        var payload = new byte[PayloadBytes];
        payload[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), tide);
        payload[9] = hasUnsynced ? (byte)1 : (byte)0;
        boot.TryWriteBytes(payload.AsSpan(10));
        if (!await SystemWrites.SyncAsync(store, new StoreBatch().Put(Place, SystemRecord.Encode(Place, payload))))
        {
            return false;
        }

        Volatile.Write(ref _tide, tide);
        _hasUnsynced = hasUnsynced;
        return true;
    }
}
