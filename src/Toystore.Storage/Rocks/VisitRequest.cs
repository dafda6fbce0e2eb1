using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>
/// A call of <see cref="IStore.VisitAsync"/> that is not finished yet. Each shard that has some of the slots does a part of it.
/// </summary>
internal sealed class VisitRequest
{
    private readonly Shard[] _shards;
    private readonly DiskThreads _scans;
    private readonly Action<Slot> _visit;
    private readonly List<Slot>?[] _slots;
    private readonly ShardSnapshot?[] _snapshots;
    private readonly TaskCompletionSource<IStoreSnapshot> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? _problem;
    private int _parts;

    public VisitRequest(Shard[] shards, DiskThreads scans, IReadOnlyList<Slot> slots, Action<Slot> visit)
    {
        _shards = shards;
        _scans = scans;
        _visit = visit;
        _slots = new List<Slot>?[shards.Length];
        _snapshots = new ShardSnapshot?[shards.Length];
        foreach (var slot in slots)
        {
            (_slots[slot.Index % shards.Length] ??= []).Add(slot);
        }

        _parts = _slots.Count(static part => part is not null);
    }

    /// <summary>The snapshot, once every part is done.</summary>
    public Task<IStoreSnapshot> Done => _done.Task;

    /// <summary>Hands the parts to the writers of their shards.</summary>
    public void Begin(ShardWriter[] writers)
    {
        if (_parts == 0)
        {
            _done.SetResult(new RocksSnapshot(_shards, _snapshots, _scans));
        }

        for (var i = 0; i < _slots.Length; i++)
        {
            if (_slots[i] is not null)
            {
                writers[i].Enqueue(this);
            }
        }
    }

    /// <summary>Does the part of a shard. Called by its writer, between two batches.</summary>
    public void Run(int shard)
    {
        try
        {
            _snapshots[shard] = _shards[shard]
                .TakeSnapshot([.. _slots[shard]!.Select(static slot => new SlotRange(slot.Index, slot.Index))]);
            _slots[shard]!.ForEach(_visit);
        }
        catch (Exception problem)
        {
            // The caller gets the exception, whatever it is; the writer goes on.
            Volatile.Write(ref _problem, problem);
        }

        End();
    }

    /// <summary>Fails a part whose writer has ended and takes no more.</summary>
    public void Refuse()
    {
        Volatile.Write(ref _problem, new ObjectDisposedException(nameof(RocksDbStore)));
        End();
    }

    private void End()
    {
        if (Interlocked.Decrement(ref _parts) != 0)
        {
            return;
        }

        var snapshot = new RocksSnapshot(_shards, _snapshots, _scans);
        if (Volatile.Read(ref _problem) is { } problem)
        {
            snapshot.Dispose();
            _done.SetException(problem);
            return;
        }

        _done.SetResult(snapshot);
    }
}
