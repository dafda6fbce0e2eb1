using System.Numerics;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Storage.Memory;

namespace Toystore.Simulation.Disks;

/// <summary>
/// One process's store on a <see cref="SimulatedDisk"/>. It behaves like <see cref="RocksDbStore"/>, in virtual time and under the disk's
/// conditions. Pending calls never complete once the process has ended.
/// </summary>
internal sealed class SimulatedStore : IStore
{
    private readonly SimulatedDisk _disk;
    private readonly Life _life;
    private readonly Chance _chance;
    private readonly DiskConditions _conditions;
    private readonly SimulatedWriter[] _writers;
    private readonly TaskCompletionSource _readsEnded = new();
    private readonly TaskCompletionSource _disposed = new();
    private long _waitingBytes;
    private int _waitingCalls;
    private int _reading;
    private bool _disposing;

    /// <summary>Opens a disk. What its log has is there at once.</summary>
    /// <exception cref="StoreException">Another life has it open, or a power loss damaged its log before the end.</exception>
    public SimulatedStore(SimulatedDisk disk, Life life, Chance chance, DiskConditions conditions)
    {
        _disk = disk;
        _life = life;
        _chance = chance;
        _conditions = conditions;
        Trees = new SlotTrees(isStoreEmpty: !disk.VisibleRecords(StoreArea.Data).Any());
        _writers = [.. Enumerable.Range(0, disk.Shards).Select(shard => new SimulatedWriter(disk, shard, Trees, life, chance, conditions))];
        life.Ended += () => disk.Close(this);
        var isReadOnly = conditions.IsReadOnly;
        var isFull = conditions.Room == Room.None;
        disk.Open(this, takesWrites: !isReadOnly && !isFull);
        foreach (var writer in _writers)
        {
            writer.Trouble =
                isReadOnly ? StoreWrite.ReadOnly
                : isFull ? StoreWrite.Full
                : null;
        }
    }

    /// <inheritdoc/>
    public SlotTrees Trees { get; }

    /// <inheritdoc/>
    public int Level => _disk.Level;

    /// <inheritdoc/>
    public StoreWrite Writable
    {
        get
        {
            foreach (var writer in _writers)
            {
                if (writer.Trouble is { } trouble)
                {
                    return trouble;
                }
            }

            return _conditions.Room == Room.Enough ? StoreWrite.Done : StoreWrite.Full;
        }
    }

    /// <inheritdoc/>
    public TimeSpan WriteTime => _writers.Max(static writer => writer.WriteTime);

    /// <summary>True if some of it takes no writes for the rest of this life.</summary>
    public bool HasFailed => Array.Exists(_writers, static writer => writer.Trouble == StoreWrite.Failed);

    /// <inheritdoc/>
    public StoreState State
    {
        get
        {
            var outcome = Writable;
            foreach (var writer in _writers)
            {
                if (writer.Trouble is not null && !_life.IsOver)
                {
                    writer.LookAgain();
                }
            }

            var free = _conditions.Room switch
            {
                Room.Enough => 1L << 40,
                Room.Reserve => 128L << 20,
                _ => 0,
            };
            return new StoreState(
                outcome,
                free,
                _disk.BytesUsed,
                outcome == StoreWrite.Done ? null : $"The disk of {_disk.Name} takes no writes: {outcome}."
            );
        }
    }

    /// <inheritdoc/>
    public ValueTask<bool> RaiseAsync(int level, CancellationToken cancellationToken)
    {
        return level <= Level ? new ValueTask<bool>(true) : ReadAsync(Raise, cancellationToken);

        bool Raise()
        {
            if (_conditions.Room == Room.None || _conditions.IsReadOnly)
            {
                return false;
            }

            _disk.Raise(level);
            return true;
        }
    }

    /// <inheritdoc/>
    public ValueTask<StoreRead> GetAsync(StoreKey key, CancellationToken cancellationToken)
    {
        key.RequireValid();
        ObjectDisposedException.ThrowIf(_disposing, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<StoreRead>(cancellationToken);
        }

        var now = _disk.Get(key);
        if (!_life.IsOver && now.Status != StoreReadStatus.Garbled && _chance.Hits(_conditions.ReadsFromMemory))
        {
            return new ValueTask<StoreRead>(now);
        }

        // It sees the disk of some moment while it is under way.
        var early = _chance.Hits(0.5);
        return ReadAsync(
            () =>
                _chance.Hits(_conditions.ReadErrors) ? new StoreRead(StoreReadStatus.Unreadable, default)
                : early ? now
                : _disk.Get(key),
            cancellationToken
        );
    }

    /// <inheritdoc/>
    public bool CopiesBatches => true;

    /// <inheritdoc/>
    public bool TryPeek(in StoreKey key, Span<byte> into, out int length)
    {
        key.RequireValid();
        length = 0;
        if (
            _disposing
            || _life.IsOver
            || !_chance.Hits(_conditions.ReadsFromMemory)
            || _disk.Get(key) is not { Status: not StoreReadStatus.Garbled } read
            || !read.Bytes.Span.TryCopyTo(into)
        )
        {
            return false;
        }

        length = read.Bytes.Length;
        return true;
    }

    /// <inheritdoc/>
    public ValueTask<StoreWrite> WriteAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken)
    {
        var involved = 0U;
        foreach (ref readonly var change in batch.Changes)
        {
            change.Key.RequireValid();
            involved |= 1U << ShardOf(change.Key.Slot);
        }

        ObjectDisposedException.ThrowIf(_disposing, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<StoreWrite>(cancellationToken);
        }

        if (involved == 0)
        {
            return new ValueTask<StoreWrite>(StoreWrite.Done);
        }

        var call = WriteCall.Of(_life, BitOperations.PopCount(involved), batch, durability, GiveBack);
        if (!TryTake(call))
        {
            return new ValueTask<StoreWrite>(StoreWrite.Overloaded);
        }

        var done = call.Begin(cancellationToken);
        for (; involved != 0 && !_life.IsOver; involved &= involved - 1)
        {
            var shard = BitOperations.TrailingZeroCount(involved);
            _writers[shard].Enqueue(new WritePart(call, new LogPart(PartOf(batch, shard))));
        }

        return done;
    }

    /// <inheritdoc/>
    public ValueTask<StoreWrite> DropSlotAsync(StorePlace place, CancellationToken cancellationToken)
    {
        place.RequireValid();
        ObjectDisposedException.ThrowIf(_disposing, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<StoreWrite>(cancellationToken);
        }

        var call = WriteCall.OfDrop(_life, GiveBack);
        if (!TryTake(call))
        {
            return new ValueTask<StoreWrite>(StoreWrite.Overloaded);
        }

        var done = call.Begin(cancellationToken);
        if (!_life.IsOver)
        {
            _writers[ShardOf(place.Slot)].Enqueue(new WritePart(call, new LogPart(null, place)));
        }

        return done;
    }

    /// <inheritdoc/>
    public ValueTask<StorePage> ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    ) => ScanAsync(_disk.View, new SimulatedScan(first, start, last, recordsMax, bytesMax), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Key>?> NamesAsync(
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> from,
        int max,
        CancellationToken cancellationToken
    ) =>
        ReadAsync<IReadOnlyList<Key>?>(
            () =>
                _chance.Hits(_conditions.ReadErrors)
                    ? throw new StoreException($"The names of keys could not be read from the disk of {_disk.Name}.")
                    :
                    [
                        .. _disk
                            .AllVisibleRecords(StoreArea.Data)
                            .Select(static record => record.Key.Key)
                            .Where(key => key.Span.StartsWith(prefix.Span) && key.Span.SequenceCompareTo(from.Span) >= 0)
                            .Order()
                            .Take(max),
                    ],
            cancellationToken
        );

    /// <inheritdoc/>
    public ValueTask<IStoreSnapshot> VisitAsync(IReadOnlyList<Slot> slots, Action<Slot> visit, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposing, this);
        return ReadAsync(Visit, cancellationToken);

        // A group takes effect within one event, so every event is between two of them.
        IStoreSnapshot Visit()
        {
            foreach (var slot in slots as Slot[] ?? [.. slots])
            {
                visit(slot);
            }

            return TakeSnapshot();
        }
    }

    /// <inheritdoc/>
    public IStoreSnapshot TakeSnapshot()
    {
        ObjectDisposedException.ThrowIf(_disposing, this);
        return new Snapshot(this, _disk.View(), [.. _writers.Select(writer => writer.Era)]);
    }

    /// <summary>
    /// Keeps a backup on the disk under this name (<see cref="SimulatedDisk.Checkpoint"/>): there are no directories here.
    /// </summary>
    public async ValueTask CheckpointAsync(string directory, CancellationToken cancellationToken) =>
        await ReadAsync(
            () =>
                _conditions.Room == Room.None || _conditions.IsReadOnly
                    ? throw new StoreException($"The checkpoint {directory} could not be made: the disk takes no writes.")
                : _disk.TryCheckpoint(directory) ? true
                : throw new StoreException($"{directory} already exists: a checkpoint creates its own directory."),
            cancellationToken
        );

    /// <summary>
    /// Writes all that waits, brings the log to disk, and closes. Calls after this throw <see cref="ObjectDisposedException"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (!_disposing)
        {
            _disposing = true;
            if (_reading > 0)
            {
                await _readsEnded.Task;
            }

            foreach (var closed in _writers.Select(writer => writer.EndAsync()).ToArray())
            {
                await closed;
            }

            _disk.Close(this);
            _disposed.SetResult();
        }

        await _disposed.Task;
    }

    /// <summary>True if a write of a key has been handed in, and has not ended.</summary>
    internal bool IsWriting(StoreKey key) => _writers[ShardOf(key.Slot)].IsWriting(key);

    private int ShardOf(Slot slot) => slot.Index % _writers.Length;

    // A copy, as RocksDB makes one: the node reuses its batches.
    private StoreBatch PartOf(StoreBatch batch, int shard)
    {
        var part = new StoreBatch { MakesRoom = batch.MakesRoom };
        foreach (ref readonly var change in batch.Changes)
        {
            if (ShardOf(change.Key.Slot) == shard)
            {
                if (change.Delete)
                {
                    part.Delete(change.Key, change.Tree);
                }
                else
                {
                    part.Put(change.Key, change.Bytes.ToArray(), change.Tree);
                }
            }
        }

        return part;
    }

    // A batch that would never fit is let in alone.
    private bool TryTake(WriteCall call)
    {
        var fits = _waitingBytes == 0 || _waitingBytes + call.Bytes <= _conditions.QueueBytesMax;
        if (!fits || _waitingCalls >= _conditions.QueueBatchesMax)
        {
            return false;
        }

        _waitingCalls++;
        _waitingBytes += call.Bytes;
        return true;
    }

    private void GiveBack(WriteCall call)
    {
        _waitingCalls--;
        _waitingBytes -= call.Bytes;
    }

    private ValueTask<StorePage> ScanAsync(Func<SortedRecords> records, SimulatedScan scan, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposing, this);
        return ReadAsync(
            () =>
                _chance.Hits(_conditions.ReadErrors)
                    ? throw new StoreException($"A scan could not read the disk of {_disk.Name}.")
                    : scan.Read(records()),
            cancellationToken
        );
    }

    private ValueTask<T> ReadAsync<T>(Func<T> read, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposing, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        var answer = new Pending<T>(_life);
        _reading++;
        _life.Loop.After(_conditions.Read.Draw(_chance), _life, Finish);
        return answer.Begin(cancellationToken);

        void Finish()
        {
            if (_conditions.HoldRead(_life, Finish))
            {
                return;
            }

            _reading--;
            try
            {
                answer.Set(read());
            }
            catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
            {
                answer.Fail(problem);
            }

            if (_disposing && _reading == 0)
            {
                _readsEnded.TrySetResult();
            }
        }
    }

    private sealed class Snapshot(SimulatedStore store, SortedRecords records, int[] eras) : IStoreSnapshot
    {
        private bool _disposed;

        public ValueTask<StorePage> ScanAsync(
            StorePlace first,
            ScanStart start,
            StorePlace last,
            int recordsMax,
            int bytesMax,
            CancellationToken cancellationToken
        )
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            return store.ScanAsync(Records, new SimulatedScan(first, start, last, recordsMax, bytesMax), cancellationToken);

            SortedRecords Records()
            {
                var end = first.Target == last.Target ? last.Slot.Index : int.MaxValue;
                for (var slot = (int)first.Slot.Index; slot <= end && slot < first.Slot.Index + eras.Length; slot++)
                {
                    if (store._writers[slot % eras.Length].Era != eras[slot % eras.Length])
                    {
                        throw new StoreException(
                            "The store was opened anew since this snapshot was taken, and the snapshot is lost: take another one."
                        );
                    }
                }

                return records;
            }
        }

        public void Dispose() => _disposed = true;
    }
}
