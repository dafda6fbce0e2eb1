using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;

namespace Toystore.Tests.Node.Worlds;

/// <summary>
/// A disk that fails as it is told. What it keeps outlives it, as a platter outlives the machine: a restarted node gets a new one around
/// the same records.
/// </summary>
internal sealed class FaultyStore(MemoryStore kept) : IStore
{
    private readonly Queue<(StoreBatch Batch, TaskCompletionSource<StoreWrite> Done)> _heldWrites = new();
    private readonly HashSet<Key> _unreadable = [];
    private readonly HashSet<Key> _inSpoiledBlock = [];
    private TaskCompletionSource? _heldReads;
    private bool _holdsWrites;

    /// <summary>The records.</summary>
    public MemoryStore Kept => kept;

    /// <summary>How writes of such a batch end; Done by default.</summary>
    public Func<StoreBatch, StoreWrite> Rule { get; set; } = static _ => StoreWrite.Done;

    /// <summary>What a write that fails leaves behind.</summary>
    public bool FailedWritesStay { get; set; }

    /// <summary>What <see cref="State"/> says of writes.</summary>
    public StoreWrite Writable { get; set; }

    /// <summary>What <see cref="State"/> names as wrong while the disk takes writes.</summary>
    public string? Problem { get; set; }

    /// <summary>From now on nothing is read or written: the machine is off.</summary>
    public bool IsOff { get; set; }

    /// <summary>The function that decides whether the next read of a record fails; null if none does.</summary>
    public Func<bool>? FailsRead { get; set; }

    /// <summary>The exception with which reads end, as those of a real store do when they are cancelled or it is closed.</summary>
    public Exception? EndsReads { get; set; }

    /// <summary>All writes it was asked for.</summary>
    public List<(StoreBatch Batch, Durability Durability)> Asked { get; } = [];

    /// <summary>Called when a write is asked for, even if it is held back.</summary>
    public Action<StoreBatch>? WhenAsked { get; set; }

    /// <summary>Called before a write is done.</summary>
    public Action<StoreBatch>? BeforeWrite { get; set; }

    public bool CopiesBatches { get; set; }

    public SlotTrees Trees => kept.Trees;

    public int Level => kept.Level;

    /// <summary>Whether it takes a level when it is asked to.</summary>
    public bool IsRaised { get; set; } = true;

    public StoreState State =>
        Writable != StoreWrite.Done ? kept.State with { Writable = Writable, Problem = $"The disk is {Writable}." }
        : Problem is { } problem ? kept.State with { Problem = problem }
        : kept.State;

    /// <summary>The function behind <see cref="WriteTime"/>.</summary>
    public Func<TimeSpan> MeasureWrites { get; set; } = static () => TimeSpan.Zero;

    public TimeSpan WriteTime => MeasureWrites();

    /// <summary>From now on writes wait.</summary>
    public void HoldWrites() => _holdsWrites = true;

    /// <summary>Ends the writes that wait, in order, or so many of them.</summary>
    public void ReleaseWrites(int count = int.MaxValue)
    {
        lock (_heldWrites)
        {
            _holdsWrites = count != int.MaxValue;
        }

        while (count-- > 0 && _heldWrites.TryDequeue(out var held))
        {
            var written = Write(held.Batch);
            EventLoop.Outside(() => held.Done.SetResult(written));
        }
    }

    /// <summary>From now on reads wait.</summary>
    public void HoldReads() => _heldReads ??= new TaskCompletionSource();

    /// <summary>How long it takes to read a page; no time by default.</summary>
    public Func<Task>? Paging { get; set; }

    /// <summary>How long it takes to read names in order; no time by default.</summary>
    public Func<Task>? Naming { get; set; }

    /// <summary>Whether it has its keys in order.</summary>
    public bool IsInOrder { get; set; } = true;

    /// <summary>How many pages were read.</summary>
    public int Pages { get; private set; }

    /// <summary>Ends the reads that wait.</summary>
    public void ReleaseReads()
    {
        if (_heldReads is { } held)
        {
            _heldReads = null;
            EventLoop.Outside(held.SetResult);
        }
    }

    /// <summary>Reads of this key fail until it is written again.</summary>
    public void MakeUnreadable(Key key) => _unreadable.Add(key);

    /// <summary>Reads of this key give what is there again.</summary>
    public void MakeReadable(Key key) => _unreadable.Remove(key);

    /// <summary>
    /// The block with this key's record is damaged: a read says that it is lost, and no scan gets past it, until it is written again.
    /// </summary>
    public void SpoilBlockOf(Key key) => _inSpoiledBlock.Add(key);

    /// <summary>True if damaged blocks also end the scans that build the trees.</summary>
    public bool SpoilsVisits { get; set; }

    /// <summary>True if the block with this key's record is damaged.</summary>
    public bool IsSpoiled(Key key) => _inSpoiledBlock.Contains(key);

    /// <summary>What is there now, as somebody copies the directory of a node.</summary>
    public async Task<MemoryStore> CopyAsync()
    {
        var copy = new MemoryStore();
        foreach (var area in Enum.GetValues<StoreArea>())
        {
            var last = new StorePlace(area, new Slot(Slot.Count - 1))
            {
                Target = area == StoreArea.Hints ? new NodeId(ulong.MaxValue) : default,
            };
            foreach (
                var record in (
                    await kept.ScanAsync(new StorePlace(area, default), null, last, int.MaxValue, int.MaxValue, CancellationToken.None)
                ).Records
            )
            {
                await copy.WriteAsync(new StoreBatch().Put(record.Key, record.Bytes), Durability.Fsync, CancellationToken.None);
            }
        }

        return copy;
    }

    /// <summary>Flips a bit of the key's record.</summary>
    public async Task CorruptAsync(Key key)
    {
        var place = StoreKey.Data(key);
        var bytes = (await kept.GetAsync(place, CancellationToken.None)).Bytes.ToArray();
        bytes[^1] ^= 1;
        await kept.WriteAsync(new StoreBatch().Put(place, bytes), Durability.Fsync, CancellationToken.None);
    }

    public ValueTask<bool> RaiseAsync(int level, CancellationToken cancellationToken) =>
        IsOff || !IsRaised || Writable != StoreWrite.Done ? new ValueTask<bool>(false) : kept.RaiseAsync(level, cancellationToken);

    public async ValueTask<StoreRead> GetAsync(StoreKey key, CancellationToken cancellationToken)
    {
        if (_heldReads is { } held)
        {
            await held.Task;
        }

        if (EndsReads is { } end)
        {
            throw end;
        }

        if (IsOff || (key.Area == StoreArea.Data && (_unreadable.Contains(key.Key) || FailsRead?.Invoke() == true)))
        {
            return new StoreRead(StoreReadStatus.Unreadable, default);
        }

        return key.Area == StoreArea.Data && _inSpoiledBlock.Contains(key.Key)
            ? new StoreRead(StoreReadStatus.Garbled, default)
            : await kept.GetAsync(key, cancellationToken);
    }

    public bool TryPeek(in StoreKey key, Span<byte> into, out int length)
    {
        length = 0;
        return _heldReads is null
            && !IsOff
            && FailsRead is null
            && !_unreadable.Contains(key.Key)
            && !_inSpoiledBlock.Contains(key.Key)
            && kept.TryPeek(key, into, out length);
    }

    public ValueTask<StoreWrite> WriteAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken)
    {
        if (CopiesBatches)
        {
            batch = CopyOf(batch);
        }

        lock (Asked)
        {
            // The node of a crashed process goes on retrying, with ever larger batches.
            if (!IsOff)
            {
                Asked.Add((batch, durability));
            }
        }

        WhenAsked?.Invoke(batch);
        lock (_heldWrites) // a test with real threads may release the writes meanwhile
        {
            if (_holdsWrites)
            {
                var done = new TaskCompletionSource<StoreWrite>();
                _heldWrites.Enqueue((batch, done));
                return new ValueTask<StoreWrite>(done.Task);
            }
        }

        return new ValueTask<StoreWrite>(Write(batch));
    }

    public async ValueTask<StorePage> ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    )
    {
        if (_heldReads is { } held)
        {
            await held.Task;
        }

        if (Paging is { } paging)
        {
            await paging();
        }

        Pages++;
        var page = await kept.ScanAsync(first, start, last, recordsMax, bytesMax, cancellationToken);
        return first.Area == StoreArea.Data && page.Records.Any(record => _inSpoiledBlock.Contains(record.Key.Key))
            ? throw new StoreException("A block is damaged.")
            : page;
    }

    public async ValueTask<IReadOnlyList<Key>?> NamesAsync(
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> from,
        int max,
        CancellationToken cancellationToken
    )
    {
        await (Naming?.Invoke() ?? Task.CompletedTask);
        return IsInOrder ? await kept.NamesAsync(prefix, from, max, cancellationToken) : null;
    }

    public ValueTask<IStoreSnapshot> VisitAsync(IReadOnlyList<Slot> slots, Action<Slot> visit, CancellationToken cancellationToken) =>
        SpoilsVisits ? VisitSpoiledAsync(slots, visit, cancellationToken) : kept.VisitAsync(slots, visit, cancellationToken);

    public IStoreSnapshot TakeSnapshot() => kept.TakeSnapshot();

    public ValueTask<StoreWrite> DropSlotAsync(StorePlace place, CancellationToken cancellationToken) =>
        kept.DropSlotAsync(place, cancellationToken);

    public ValueTask CheckpointAsync(string directory, CancellationToken cancellationToken) =>
        kept.CheckpointAsync(directory, cancellationToken);

    public ValueTask DisposeAsync()
    {
        IsOff = true;
        return ValueTask.CompletedTask;
    }

    private StoreWrite Write(StoreBatch batch)
    {
        if (IsOff)
        {
            return StoreWrite.Failed;
        }

        BeforeWrite?.Invoke(batch);
        var ruled = Rule(batch);
        if (ruled == StoreWrite.Done || (ruled == StoreWrite.Failed && FailedWritesStay))
        {
            foreach (var change in batch.Changes)
            {
                _unreadable.Remove(change.Key.Key);
                _inSpoiledBlock.Remove(change.Key.Key);
            }

            var written = kept.WriteAsync(batch, Durability.Fsync, CancellationToken.None).AsTask().GetAwaiter().GetResult();
            return ruled == StoreWrite.Done ? written : ruled;
        }

        return ruled;
    }

    private static StoreBatch CopyOf(StoreBatch batch)
    {
        var copy = new StoreBatch { MakesRoom = batch.MakesRoom };
        foreach (var change in batch.Changes)
        {
            copy.Add(change with { Bytes = change.Bytes.ToArray() });
        }

        return copy;
    }

    private async ValueTask<IStoreSnapshot> VisitSpoiledAsync(
        IReadOnlyList<Slot> slots,
        Action<Slot> visit,
        CancellationToken cancellationToken
    ) => new SpoiledSnapshot(await kept.VisitAsync(slots, visit, cancellationToken), this);

    private sealed class SpoiledSnapshot(IStoreSnapshot whole, FaultyStore store) : IStoreSnapshot
    {
        public async ValueTask<StorePage> ScanAsync(
            StorePlace first,
            ScanStart start,
            StorePlace last,
            int recordsMax,
            int bytesMax,
            CancellationToken cancellationToken
        )
        {
            var page = await whole.ScanAsync(first, start, last, recordsMax, bytesMax, cancellationToken);
            return page.Records.Any(record => store.IsSpoiled(record.Key.Key)) ? throw new StoreException("A block is damaged.") : page;
        }

        public void Dispose() => whole.Dispose();
    }
}
