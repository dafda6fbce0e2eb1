using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Logs;

/// <summary>Keeps a voter's term and entries in the node's store (docs/protocols/storage.md). One call at a time.</summary>
/// <remarks>
/// Each <see cref="LogWrite"/> is one record, a <em>segment</em>, named <c>log/</c> and a number that counts up. Segments are never
/// rewritten. Most are deleted within seconds, so they never get from the store's own log into its tables.
/// </remarks>
internal sealed class LogStore(IStore store, TimeProvider time, LogId log = default)
{
    private const byte Version = 1;
    private const int PageRecords = 1024;
    private const int PageBytes = 8 << 20;

    private static readonly TimeSpan BetweenReads = TimeSpan.FromMilliseconds(250);

    private readonly Queue<(long Number, long End)> _segments = [];
    private long _lastNumber;

    /// <summary>Raised for the segments of other logs that a load comes across.</summary>
    public event Action<LogId>? FoundOther;

    /// <inheritdoc cref="IStore.Writable"/>
    public StoreWrite Writable => store.Writable;

    /// <summary>The reason why this node's store refuses writes, and its remedy; null if it takes them.</summary>
    public string? Problem => store.Writable == StoreWrite.Done ? null : store.State.Problem;

    private static ReadOnlySpan<byte> Prefix => "log/"u8;

    /// <summary>True if a record of <see cref="StoreArea.Votes"/> belongs to any log.</summary>
    public static bool IsSegment(StoreRecord record) => record.Key.Key.Span.StartsWith(Prefix);

    /// <summary>
    /// Reads the disk, while no write is under way. Returns null if it has no log. A log with a damaged segment counts as lost.
    /// </summary>
    public async Task<LogWrite?> LoadAsync(CancellationToken cancellationToken)
    {
        var segments = await ReadSegmentsAsync(cancellationToken);
        _segments.Clear();
        if (segments.Count == 0)
        {
            return null;
        }

        foreach (var (number, write) in segments)
        {
            _segments.Enqueue((number, write?.Piece.End ?? 0));
            _lastNumber = number;
        }

        var writes = segments.Values.OfType<LogWrite>().ToList();
        var piece = writes.Count == segments.Count ? Join(writes) : null;
        return piece is null ? LogWrite.Missing with { Term = writes.LastOrDefault()?.Term ?? default } : writes[^1] with { Piece = piece };
    }

    /// <summary>Syncs a write, and deletes the segments that it outdates. Returns false if the disk may not have it.</summary>
    public async ValueTask<bool> WriteAsync(LogWrite write)
    {
        var piece = write.Piece;
        var outdated = piece.Previous == piece.Cut ? _segments.Count : _segments.TakeWhile(each => each.End <= piece.Cut.Index).Count();

        // A full disk is emptied through the log, so the log may use the reserve.
        var batch = new StoreBatch
        {
            MakesRoom = true,
            HasOnlyNewKeys = true,
            Expected = outdated + 1,
        };
        foreach (var (number, _) in _segments.Take(outdated))
        {
            batch.Delete(PlaceOf(number));
        }

        _lastNumber++;
        batch.Put(PlaceOf(_lastNumber), Encode(PlaceOf(_lastNumber), write));
        var outcome = await Replica.OutcomeOfAsync(store.WriteAsync(batch, Durability.Fsync, CancellationToken.None));
        if (!Replica.IsRefusal(outcome))
        {
            _segments.Enqueue((_lastNumber, piece.End));
        }

        for (; outcome == StoreWrite.Done && outdated > 0; outdated--)
        {
            _segments.Dequeue();
        }

        return outcome == StoreWrite.Done;
    }

    /// <summary>Deletes all segments of a log that has ended. Those that the disk keeps are found again at the next start.</summary>
    public async Task DeleteAsync(CancellationToken cancellationToken)
    {
        var batch = new StoreBatch { MakesRoom = true };
        var segments = await ReadSegmentsAsync(cancellationToken);
        foreach (var number in segments.Keys)
        {
            batch.Delete(PlaceOf(number));
        }

        if (segments.Count > 0)
        {
            await Replica.OutcomeOfAsync(store.WriteAsync(batch, Durability.Fsync, CancellationToken.None));
        }
    }

    // The segments of all logs are in one slot, so that they share their syncs.
    private StoreKey PlaceOf(long number)
    {
        var name = new byte[Prefix.Length + (log.IsMain ? 0 : sizeof(ulong)) + sizeof(long)];
        Prefix.CopyTo(name);
        BinaryPrimitives.WriteUInt64BigEndian(name.AsSpan(Prefix.Length), log.Value);
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(^sizeof(long)), number);
        return new StoreKey(StoreArea.Votes, default, Key.From(name));
    }

    private static LogId LogOf(ReadOnlySpan<byte> name) =>
        name.Length > Prefix.Length + sizeof(long) ? new LogId(BinaryPrimitives.ReadUInt64BigEndian(name[Prefix.Length..])) : LogId.Main;

    private static ReadOnlyMemory<byte> Encode(StoreKey place, LogWrite write)
    {
        var record = new ArrayBufferWriter<byte>(RecordFrame.HeaderLength + LogCodec.SizeBound(write.Piece));
        var to = new ByteWriter(record);
        to.Take(RecordFrame.HeaderLength);
        to.U8(Version);
        to.LogWrite(write);
        SystemRecord.Seal(place, MemoryMarshal.AsMemory(record.WrittenMemory).Span);
        return record.WrittenMemory;
    }

    private static LogWrite? Decode(StoreRecord record)
    {
        var isSound = SystemRecord.TryDecode(record.Key, record.Bytes, out var payload);
        var from = new ByteReader(payload);
        from.Require(isSound && from.U8() == Version);
        var write = from.LogWrite();
        return from.IsWhole ? write : null;
    }

    // Returns the entries since the last cut; null if some are missing.
    private static LogPiece? Join(List<LogWrite> writes)
    {
        var cut = writes[^1].Piece.Cut;
        var log = new LogEntries();
        foreach (var piece in writes.Select(static write => write.Piece))
        {
            if (piece.Previous.Index >= log.Cut.Index && log.Has(piece.Previous))
            {
                log.TruncateAfter(piece.Previous.Index);
            }
            else
            {
                log.RestartAt(piece.Previous);
            }

            foreach (var entry in piece.Entries)
            {
                log.Add(entry);
            }
        }

        return cut.Index >= log.Cut.Index && log.Has(cut) ? log.After(cut.Index, long.MaxValue) with { Cut = cut } : null;
    }

    // A block that stays unreadable ends every scan. The voter then takes no part, like one whose disk hangs.
    private async Task<SortedDictionary<long, LogWrite?>> ReadSegmentsAsync(CancellationToken cancellationToken)
    {
        var segments = new SortedDictionary<long, LogWrite?>();
        for (Key? after = null; ; )
        {
            StorePage page;
            try
            {
                page = await store.ScanAsync(StoreArea.Votes, default, after, default, PageRecords, PageBytes, cancellationToken);
            }
            catch (StoreException)
            {
                await Task.Delay(BetweenReads, time, cancellationToken);
                continue;
            }

            foreach (var record in page.Records.Where(IsSegment))
            {
                var name = record.Key.Key.Span;
                if (LogOf(name) == log)
                {
                    segments[BinaryPrimitives.ReadInt64BigEndian(name[^sizeof(long)..])] = Decode(record);
                }
                else
                {
                    FoundOther?.Invoke(LogOf(name));
                }
            }

            if (page.Complete)
            {
                return segments;
            }

            after = page.Records[^1].Key.Key;
        }
    }
}
