using System.Threading.Tasks.Sources;

namespace Toystore.Storage.Rocks;

/// <summary>The limit for the writes that wait in a store, with a pool of requests.</summary>
internal sealed class WriteQueue(long bytesMax, int batchesMax) : WriteCapacity(bytesMax, batchesMax)
{
    private const int SpareMax = 1024;

    // Guards itself.
    private readonly Stack<WriteRequest> _spare = new();

    /// <summary>Returns a request from the pool, or a new one.</summary>
    public WriteRequest Rent()
    {
        lock (_spare)
        {
            return _spare.TryPop(out var request) ? request : new WriteRequest(this);
        }
    }

    /// <summary>Returns a request to the pool, if that is not full.</summary>
    public void Recycle(WriteRequest request)
    {
        lock (_spare)
        {
            if (_spare.Count < SpareMax)
            {
                _spare.Push(request);
            }
        }
    }
}

/// <summary>
/// A call of <see cref="IStore.WriteAsync"/> or <see cref="IStore.DropSlotAsync"/> that is not finished yet: the caller awaits it, and the
/// writers work on it. Pooled: it is reused once its caller has taken the outcome and every writer has finished with it.
/// </summary>
internal sealed class WriteRequest(WriteQueue queue) : IValueTaskSource<StoreWrite>
{
    private ManualResetValueTaskSourceCore<StoreWrite> _core;
    private CancellationTokenRegistration _cancellation;
    private CancellationToken _token;
    private int _settled;
    private int _holders;
    private int _parts;
    private int _refused;
    private int _done;
    private int _failed;

    /// <summary>The changes to write; null to drop a slot.</summary>
    public StoreBatch? Batch { get; private set; }

    /// <summary>The durability that the caller asked for.</summary>
    public Durability Durability { get; private set; }

    /// <summary>The place to drop, if there is no batch.</summary>
    public StorePlace Place { get; private set; }

    /// <summary>The share of the queue's limit that the request takes, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// True if the request is allowed even when little room is left, because it makes room or writes the node's own state.
    /// </summary>
    public bool MayUseReserve { get; private set; }

    /// <summary>True if the request changes <see cref="StoreArea.System"/>.</summary>
    public bool HasSystem { get; private set; }

    /// <summary>True if the request changes nothing but <see cref="StoreArea.System"/>.</summary>
    public bool HasOnlySystem { get; private set; }

    /// <summary>The number of the thread that has held the request back and may go on with its caller; 0 for none.</summary>
    public int Thread { get; set; }

    /// <summary>Prepares the request for a batch in which <paramref name="shards"/> writers have a part. Returns its outcome.</summary>
    public ValueTask<StoreWrite> Begin(StoreBatch batch, Durability durability, int shards, CancellationToken cancellationToken)
    {
        var puts = false;
        var system = 0;
        foreach (ref readonly var change in batch.Changes)
        {
            system += change.Key.Area == StoreArea.System ? 1 : 0;
            puts |= !change.Delete && change.Key.Area != StoreArea.System;
        }

        Batch = batch;
        Durability = durability;
        Bytes = batch.Bytes;
        MayUseReserve = batch.MakesRoom || !puts;
        HasSystem = system > 0;
        HasOnlySystem = system == batch.Changes.Length;
        return Begin(shards, cancellationToken);
    }

    /// <summary>Prepares the request for dropping a slot. Returns its outcome.</summary>
    public ValueTask<StoreWrite> Begin(StorePlace place, CancellationToken cancellationToken)
    {
        Batch = null;
        Durability = Durability.Fsync;
        Bytes = 0;
        MayUseReserve = true;
        Place = place;
        HasSystem = HasOnlySystem = place.Area == StoreArea.System;
        return Begin(1, cancellationToken);
    }

    /// <summary>
    /// Takes the outcome of one writer's part. The last part answers the caller, whose code runs elsewhere unless it
    /// <paramref name="continuesHere"/>.
    /// </summary>
    public void Settle(StoreWrite outcome, bool continuesHere = false)
    {
        switch (outcome)
        {
            case StoreWrite.Done:
                Interlocked.Increment(ref _done);
                break;
            case StoreWrite.Failed:
                Interlocked.Increment(ref _failed);
                break;
            default:
                Interlocked.Exchange(ref _refused, (int)outcome);
                break;
        }

        if (Interlocked.Decrement(ref _parts) != 0)
        {
            return;
        }

        queue.GiveBack(Bytes);

        // With one part done and another refused, the whole is neither: the caller may only be told that the outcome is unknown.
        var whole = _failed > 0 || (_refused != 0 && _done > 0) ? StoreWrite.Failed : (StoreWrite)_refused;
        if (Interlocked.Exchange(ref _settled, 1) == 0)
        {
            _core.RunContinuationsAsynchronously = !continuesHere;
            _core.SetResult(whole);
        }

        LetGo();
    }

    StoreWrite IValueTaskSource<StoreWrite>.GetResult(short token)
    {
        try
        {
            return _core.GetResult(token);
        }
        finally
        {
            // Waits for a callback that is under way, so that it cannot hit the next use of this object.
            _cancellation.Dispose();
            LetGo();
        }
    }

    ValueTaskSourceStatus IValueTaskSource<StoreWrite>.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource<StoreWrite>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);

    private ValueTask<StoreWrite> Begin(int shards, CancellationToken cancellationToken)
    {
        _core.Reset();
        _settled = 0;
        _holders = 2;
        _parts = shards;
        _refused = 0;
        _done = 0;
        _failed = 0;
        Thread = 0;
        _token = cancellationToken;
        _cancellation = cancellationToken.CanBeCanceled
            ? cancellationToken.UnsafeRegister(static self => ((WriteRequest)self!).StopWaiting(), this)
            : default;
        return new ValueTask<StoreWrite>(this, _core.Version);
    }

    private void StopWaiting()
    {
        if (Interlocked.Exchange(ref _settled, 1) == 0)
        {
            _core.RunContinuationsAsynchronously = true;
            _core.SetException(new OperationCanceledException(_token));
        }
    }

    private void LetGo()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            Batch = null;
            _token = default;
            _cancellation = default;
            queue.Recycle(this);
        }
    }
}
