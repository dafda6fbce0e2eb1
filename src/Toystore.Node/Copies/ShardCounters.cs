using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Detects a shard of the store whose log has lost its end. Every shard has a counter, which rises before floors do
/// (docs/protocols/restarts.md, rule 6). The floors are in the first shard. If another shard's log loses writes below the floors, those
/// writes would look deleted. That shard's counter is then lower than the first shard's.
/// </summary>
/// <remarks>
/// Stored under <c>healing/counter</c> in each of the first <see cref="StoreBarrier.WritersMax"/> slots: u8 version 1, u64 counter.
/// </remarks>
internal sealed class ShardCounters(IStore store, TimeProvider time)
{
    private const byte Version = 1;
    private const int PayloadBytes = 9;
    private static readonly Key Name = "healing/counter";

    private readonly TurnOrder _turns = new();
    private ulong _highest;

    /// <summary>Reads the counters; call it once. Returns true if a shard is older than the floors. Damaged ones are ignored.</summary>
    public async Task<bool> FindOlderShardAsync(CancellationToken cancellationToken)
    {
        var reads = Enumerable.Range(0, StoreBarrier.WritersMax).Select(slot => ReadAsync(slot, cancellationToken));
        var counters = await Task.WhenAll(reads);
        _highest = counters.Max() ?? 0;
        return counters.Min() < counters[0];
    }

    /// <summary>Raises all counters, the first one last. Returns false if the disk did not store that.</summary>
    public async ValueTask<bool> RaiseAsync()
    {
        using var turn = _turns.Take();
        await turn.Begun;
        _highest++;
        return await WriteAsync(Enumerable.Range(1, StoreBarrier.WritersMax - 1)) && await WriteAsync([0]);
    }

    private static StoreKey PlaceIn(int slot) => new(StoreArea.System, new Slot((ushort)slot), Name);

    private async Task<ulong?> ReadAsync(int slot, CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(store, PlaceIn(slot), time, cancellationToken);
        if (read.Status == StoreReadStatus.Absent)
        {
            return 0;
        }

        return
            read.Status == StoreReadStatus.Found
            && SystemRecord.TryDecode(PlaceIn(slot), read.Bytes, out var payload)
            && payload.Length == PayloadBytes
            && payload.Span[0] == Version
            ? BinaryPrimitives.ReadUInt64LittleEndian(payload.Span[1..])
            : null;
    }

    private ValueTask<bool> WriteAsync(IEnumerable<int> slots)
    {
        var payload = new byte[PayloadBytes];
        payload[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), _highest);
        var batch = new StoreBatch();
        foreach (var place in slots.Select(PlaceIn))
        {
            batch.Put(place, SystemRecord.Encode(place, payload));
        }

        return SystemWrites.SyncAsync(store, batch);
    }
}
