using System.Globalization;
using System.Numerics;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Storage.Rocks;

namespace Toystore.Storage;

/// <summary>
/// A store on RocksDB, an LSM tree with a synced log (<c>docs/protocols/storage.md</c>). The slots are dealt out to shards. Each shard is a
/// database with a writer thread of its own, which gathers waiting writes into one synced batch.
/// </summary>
/// <remarks>
/// A read is tried in memory on the caller's thread, and goes to a thread of the store only if it needs the disk. While the disk is full or
/// read-only, the store refuses writes and still serves reads; it takes writes again by itself. Snapshots and checkpoints have all
/// completed writes; of writes under way at that moment they have, slot by slot, all or nothing.
/// </remarks>
internal sealed class RocksDbStore : IStore
{
    // A write or read that takes this long means that the disk hangs, or that RocksDB blocks all writes until it has merged files. Requests
    // have timed out long before.
    private static readonly TimeSpan Hanging = TimeSpan.FromSeconds(5);

    private readonly Tuning _tuning;
    private readonly NativeHeap _heap;
    private readonly Shard[] _shards;
    private readonly ShardWriter[] _writers;
    private readonly WriteQueue _queue;
    private readonly FreeSpace _room;
    private readonly string _directory;
    private readonly long _reserve;
    private readonly DiskThreads _reads;
    private readonly DiskThreads _scans;
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _raising = new(); // guards the file with the level
    private volatile int _level;
    private volatile StoreState _last = new(StoreWrite.Done, long.MaxValue, 0, null);
    private int _disposing;

    private RocksDbStore(
        RocksDbStoreOptions options,
        string directory,
        int level,
        Tuning tuning,
        Shard[] shards,
        bool isNew,
        TimeProvider time
    )
    {
        Trees = new SlotTrees(isNew);
        _directory = directory;
        _level = level;
        _tuning = tuning;
        _shards = shards;
        _reserve = options.FreeBytesReserve;
        _queue = new WriteQueue(options.QueueBytesMax, options.QueueBatchesMax);
        _room = new FreeSpace(directory, time);
        _reads = new DiskThreads("toystore-read", options.ReadThreads, time);
        _scans = new DiskThreads("toystore-scan", 1, time);
        _writers =
        [
            .. shards.Select((shard, index) => new ShardWriter(shard, new ShardSlots(index, shards.Length), Trees, _room, _reserve, time)),
        ];
        _heap = new NativeHeap(time);
    }

    /// <inheritdoc/>
    public SlotTrees Trees { get; }

    /// <inheritdoc/>
    public int Level => _level;

    /// <inheritdoc/>
    public StoreWrite Writable
    {
        get
        {
            foreach (var shard in _shards)
            {
                if (shard.Trouble is { } trouble)
                {
                    return trouble.Outcome;
                }
            }

            return Array.Exists(_writers, HangsIn) ? StoreWrite.Overloaded
                : _room.Free < _reserve ? StoreWrite.Full
                : StoreWrite.Done;
        }
    }

    /// <inheritdoc/>
    public StoreState State
    {
        get
        {
            if (HangingState is { } hanging)
            {
                return hanging;
            }

            var free = _room.Free;
            var used = 0L;
            var blocks = 0L;
            var records = 0L;
            var work = default(StoreWork);
            var (outcome, problem) =
                free < _reserve
                    ? (
                        StoreWrite.Full,
                        $"Only {free >> 20} MiB of the disk is free, less than the reserve of {_reserve >> 20} MiB: free some space, and writes resume automatically."
                    )
                    : (StoreWrite.Done, (string?)null);
            for (var i = 0; i < _shards.Length; i++)
            {
                var (bytes, sharedBlocks, isBehind) = _shards[i].Measure();
                used += bytes;
                blocks = Math.Max(blocks, sharedBlocks);
                records += _shards[i].Records.Bytes;
                problem ??= isBehind
                    ? "The disk cannot keep up: writes are throttled until compaction catches up. If this persists, add a node or use a faster disk."
                    : null;
                work += _writers[i].Written;
                if (_shards[i].Trouble is { } trouble)
                {
                    outcome = trouble.Outcome;
                    problem = trouble.Sentence;
                    _writers[i].LookAgain();
                }
            }

            return _last = new StoreState(outcome, free, used, problem)
            {
                Work = work,
                BlockCacheBytes = blocks,
                RecordCacheBytes = records,
            };
        }
    }

    /// <inheritdoc/>
    public TimeSpan WriteTime => _writers.Max(static writer => writer.WriteTime);

    // The state while the disk hangs; null if it does not. This asks neither the disk nor RocksDB, because they might not answer.
    private StoreState? HangingState
    {
        get
        {
            var writing = _writers.Max(writer => writer.UnderWay);
            var reading = _reads.UnderWay;
            return writing < Hanging && reading < Hanging
                ? null
                : _last with
                {
                    Writable = writing < Hanging ? _last.Writable : StoreWrite.Overloaded,
                    Problem = string.Create(
                        CultureInfo.InvariantCulture,
                        $"The disk has been stuck on one {(writing < Hanging ? "read" : "write")} for {Math.Max(writing.TotalSeconds, reading.TotalSeconds):0} s: it hangs, or is far behind with earlier writes. Check the disk. The node recovers automatically when the disk responds."
                    ),
                };
        }
    }

    /// <summary>Opens or creates a store. Blocks until its log is replayed, so call it at startup.</summary>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    /// <exception cref="StoreException">The directory is in use, damaged, or not a store; the message says which, and what to do. Nothing
    /// was deleted.</exception>
    public static RocksDbStore Open(RocksDbStoreOptions options, TimeProvider time)
    {
        options.Require();
        var directory = Path.GetFullPath(options.Directory);
        var (level, count, creating) = Layout.Prepare(directory, options.ShardsOfNew);
        var tuning = new Tuning(options, count, creating);
        var shards = new Shard[count];
        try
        {
            for (var i = 0; i < count; i++)
            {
                shards[i] = Shard.Open(Layout.ShardDirectory(directory, i), tuning);
            }

            if (creating)
            {
                Layout.Write(directory, level, count, creating: false);
            }
        }
        catch
        {
            foreach (var shard in shards)
            {
                shard?.Dispose();
            }

            tuning.Dispose();
            throw;
        }

        return new RocksDbStore(options, directory, level, tuning, shards, creating, time);
    }

    /// <inheritdoc/>
    public ValueTask<bool> RaiseAsync(int level, CancellationToken cancellationToken)
    {
        Invariant.Require(level <= ClusterLevel.Newest, "a store is raised to a level that this program can open again");
        return level <= _level ? new ValueTask<bool>(true) : new ValueTask<bool>(_reads.RunAsync(() => Raise(level), cancellationToken));
    }

    /// <inheritdoc/>
    public int PartOf(Slot slot) => slot.Index % _shards.Length;

    /// <inheritdoc/>
    public ValueTask<StoreRead> GetAsync(StoreKey key, CancellationToken cancellationToken)
    {
        key.RequireValid();
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<StoreRead>(cancellationToken);
        }

        var shard = _shards[key.Slot.Index % _shards.Length];
        return shard.TryGetFromMemory(key, out var read) ? new ValueTask<StoreRead>(read) : GetFromDisk(shard, key, cancellationToken);
    }

    /// <inheritdoc/>
    public bool TryPeek(in StoreKey key, Span<byte> into, out int length)
    {
        key.RequireValid();
        return _shards[key.Slot.Index % _shards.Length].TryPeek(key, into, out length);
    }

    /// <inheritdoc/>
    public bool CopiesBatches => true;

    /// <inheritdoc/>
    public void Prefetch(ReadOnlySpan<Key> keys)
    {
        for (var index = 0; index < _shards.Length; index++)
        {
            _shards[index].Records.Prefetch(keys, new ShardSlots(index, _shards.Length));
        }
    }

    /// <inheritdoc/>
    public ValueTask<StoreWrite> WriteAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken)
    {
        // Step 5 of a PUT (quorum-requests.md): a writer puts all that waits on the disk in one batch.
        var involved = 0U;
        var hangs = false;
        foreach (ref readonly var change in batch.Changes)
        {
            change.Key.RequireValid();
            var index = change.Key.Slot.Index % _shards.Length;
            hangs |= (involved & (1U << index)) == 0 && HangsIn(_writers[index]);
            involved |= 1U << index;
        }

        ObjectDisposedException.ThrowIf(_disposing != 0, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<StoreWrite>(cancellationToken);
        }

        if (involved == 0)
        {
            return new ValueTask<StoreWrite>(StoreWrite.Done);
        }

        if (hangs || !_queue.TryTake(batch.Bytes))
        {
            return new ValueTask<StoreWrite>(StoreWrite.Overloaded);
        }

        var request = _queue.Rent();
        var done = request.Begin(batch, durability, BitOperations.PopCount(involved), cancellationToken);
        for (; involved != 0; involved &= involved - 1)
        {
            _writers[BitOperations.TrailingZeroCount(involved)].Enqueue(request);
        }

        return done;
    }

    /// <inheritdoc/>
    public ValueTask<StoreWrite> DropSlotAsync(StorePlace place, CancellationToken cancellationToken)
    {
        place.RequireValid();
        ObjectDisposedException.ThrowIf(_disposing != 0, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<StoreWrite>(cancellationToken);
        }

        if (!_queue.TryTake(0))
        {
            return new ValueTask<StoreWrite>(StoreWrite.Overloaded);
        }

        var request = _queue.Rent();
        var done = request.Begin(place, cancellationToken);
        _writers[place.Slot.Index % _shards.Length].Enqueue(request);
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
    )
    {
        var range = new ScanRange(first, start, last, recordsMax, bytesMax);
        return new ValueTask<StorePage>(_scans.RunAsync(() => ShardScan.Read(_shards, null, range), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<StoreKey?> ShowAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        RecordVisitor visitor,
        CancellationToken cancellationToken
    )
    {
        var range = new ScanRange(first, start, last, recordsMax, bytesMax);
        return new ValueTask<StoreKey?>(_scans.RunAsync(() => ShardScan.Show(_shards, null, range, visitor), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Key>?> NamesAsync(
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> from,
        int max,
        CancellationToken cancellationToken
    ) => new(_scans.RunAsync<IReadOnlyList<Key>?>(() => ReadNames(prefix.Span, from.Span, max), cancellationToken));

    /// <inheritdoc/>
    public async ValueTask ShowKeysAsync(IEnumerable<Key> keys, RecordVisitor visitor, CancellationToken cancellationToken) =>
        await _scans.RunAsync(
            () =>
            {
                foreach (var key in keys)
                {
                    var place = StoreKey.Data(key);
                    _shards[PartOf(place.Slot)].Show(place, visitor);
                }

                return true;
            },
            cancellationToken
        );

    /// <inheritdoc/>
    public ValueTask<IStoreSnapshot> VisitAsync(IReadOnlyList<Slot> slots, Action<Slot> visit, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposing != 0, this);
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<IStoreSnapshot>(cancellationToken);
        }

        var request = new VisitRequest(_shards, _scans, slots, visit);
        request.Begin(_writers);
        return new ValueTask<IStoreSnapshot>(request.Done);
    }

    /// <inheritdoc/>
    public IStoreSnapshot TakeSnapshot()
    {
        var taken = new ShardSnapshot?[_shards.Length];
        var snapshot = new RocksSnapshot(_shards, taken, _scans);
        try
        {
            for (var index = 0; index < taken.Length; index++)
            {
                taken[index] = _shards[index].TakeSnapshot(Rocks.SlotRange.All);
            }

            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public ValueTask<bool> EraseReplacedAsync(CancellationToken cancellationToken) =>
        new(_scans.RunAsync(_shards[0].EraseReplacedSystemRecords, cancellationToken));

    /// <inheritdoc/>
    public async ValueTask CheckpointAsync(string directory, CancellationToken cancellationToken) =>
        await _scans.RunAsync(
            () =>
            {
                ShardCheckpoint.Write(_shards, () => _level, directory);
                return true;
            },
            cancellationToken
        );

    /// <summary>
    /// Completes all waiting writes, flushes the log to sorted files, and closes. Later reads and writes throw <see
    /// cref="ObjectDisposedException"/>; snapshots are lost.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposing, 1) == 0)
        {
            // The order matters: readers leave, writers drain and close their databases, and only then are the cache and options freed that
            // these used.
            await Task.WhenAll(_reads.EndAsync(), _scans.EndAsync());
            await Task.WhenAll(_writers.Select(writer => writer.EndAsync()));
            _tuning.Dispose();
            _heap.Dispose();
            _disposed.SetResult();
        }

        await _disposed.Task;
    }

    private static bool HangsIn(ShardWriter writer) => writer.UnderWay >= Hanging;

    private List<Key>? ReadNames(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int max)
    {
        var names = new List<Key>();
        foreach (var shard in _shards)
        {
            var one = _shards.Length == 1 ? names : [];
            if (!shard.TryReadNames(prefix, from, max, one))
            {
                return null;
            }

            if (_shards.Length > 1)
            {
                names.AddRange(one);
            }
        }

        if (_shards.Length > 1)
        {
            names.Sort();
            names.RemoveRange(Math.Min(max, names.Count), Math.Max(0, names.Count - max));
        }

        return names;
    }

    private bool Raise(int level)
    {
        lock (_raising)
        {
            if (level <= _level)
            {
                return true;
            }

            try
            {
                Layout.Write(_directory, level, _shards.Length, creating: false);
            }
            catch (StoreException)
            {
                return false;
            }

            _level = level;
            return true;
        }
    }

    private ValueTask<StoreRead> GetFromDisk(Shard shard, StoreKey key, CancellationToken cancellationToken) =>
        new(_reads.RunAsync(() => shard.Get(key), cancellationToken));
}
