using Toystore.Core.Healing;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Commits writes in groups. One thread per shard takes all waiting requests, writes them as one native batch with one sync, and answers
/// them all. While the disk syncs, the next group gathers by itself; no request ever waits for a timer.
/// </summary>
/// <remarks>
/// <code>
/// callers   a b       c d e f g            h
/// writer    [a |sync.........][b..g |sync.........][h |sync....]
/// </code>
/// With one caller a write costs one sync; with 64 it costs a 64th of one. RocksDB's own group commit was measured at a sixth of this,
/// because every caller needs a thread there. A group in which no request asks for <see cref="Durability.Fsync"/> is not synced.
/// <para>
/// A write that need not be synced takes a few microseconds, less than waking a thread for it. So the thread that holds the <em>write
/// lock</em> writes. Usually that is the writer thread. But a caller of such a write that finds the write lock free and no sync waiting
/// takes the write lock and writes at once. It also writes the next few groups that gather in the meantime, as long as none of them needs a
/// sync.
/// </para>
/// <para>
/// The node syncs its own state about once a second, which takes along all that clients have written without a sync. These would stand
/// still for tens of milliseconds. So such a request is <em>postponed</em>: the writer thread first syncs the log without the write lock.
/// </para>
/// <para>
/// The thread that holds the write lock is also the one writer of the trees of the shard's slots (<see cref="SlotTrees"/>), and runs visits
/// between two groups.
/// </para>
/// </remarks>
internal sealed partial class ShardWriter
{
    private const int GroupRequestsMax = 1024;
    private const long GroupBytesMax = 4 << 20;
    private const int GroupsByOneCaller = 4;

    // While names are missing, the writer thread adds some with each group that it writes, and whenever nothing else has been written for
    // this long.
    private static readonly TimeSpan NamesPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan NamesPauseWithoutRoom = TimeSpan.FromSeconds(1);

    private readonly Shard _shard;
    private readonly ShardSlots _share;
    private readonly SlotTrees _trees;
    private readonly FreeSpace _room;
    private readonly long _reserve;
    private readonly Reclaiming _reclaiming;
    private readonly WriteTally _tally;
    private readonly WriteTally _syncsAhead;
    private readonly Thread _thread;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards _waiting, _postponed, _visitsWaiting, _syncsWaiting, _lookAgain, _ending and _isWriteLockHeld. The thread that took the write
    // lock owns _group and _visits.
    private readonly object _lock = new();
    private readonly Queue<WriteRequest> _waiting = new();
    private readonly Queue<WriteRequest> _postponed = new();
    private readonly Queue<VisitRequest> _visitsWaiting = new();
    private readonly List<WriteRequest> _group = new(GroupRequestsMax);
    private readonly List<VisitRequest> _visits = [];
    private TimeSpan _namesPause = NamesPause; // of the writer thread alone
    private int _syncsWaiting;
    private bool _lookAgain;
    private bool _ending;
    private bool _isWriteLockHeld;

    public ShardWriter(Shard shard, ShardSlots share, SlotTrees trees, FreeSpace room, long reserve, TimeProvider time)
    {
        _shard = shard;
        _share = share;
        _trees = trees;
        _room = room;
        _reserve = reserve;
        shard.Stuck += LookAgain;
        _tally = new WriteTally(time);
        _syncsAhead = new WriteTally(time);
        var policy = new ReclaimPolicy(trees, share, () => Written.Bytes, time);
        _reclaiming = new Reclaiming(policy, reserve / 4, () => room.Free - reserve, time);
        _thread = new Thread(Work) { IsBackground = true, Name = FormattableString.Invariant($"toystore-write-{share.Index}") };
        _thread.Start();
    }

    /// <summary>The counts of what the writer has written.</summary>
    public StoreWork Written => _tally.Work;

    /// <summary>The time that the current write or sync has taken so far; zero if there is none.</summary>
    public TimeSpan UnderWay => new(Math.Max(_tally.UnderWay.Ticks, _syncsAhead.UnderWay.Ticks));

    /// <summary>The time of the slowest recent write (<see cref="WriteTally.WriteTime"/>), or of a sync that holds writes up.</summary>
    public TimeSpan WriteTime =>
        new(Math.Max(_tally.WriteTime.Ticks, Volatile.Read(ref _syncsWaiting) > 0 ? _syncsAhead.UnderWay.Ticks : 0));

    // True if the next group may take long, so that no caller should write it. Requires the lock.
    private bool NeedsThread => _syncsWaiting > 0 || _visitsWaiting.Count > 0 || _lookAgain || _shard.Trouble is not null;

    /// <summary>Queues a request, or writes it at once. After <see cref="EndAsync"/> it fails at once.</summary>
    public void Enqueue(WriteRequest request)
    {
        lock (_lock)
        {
            if (_ending)
            {
                request.Settle(StoreWrite.Failed);
                return;
            }

            if (request.HasOnlySystem && (_postponed.Count > 0 || (request.Durability == Durability.Fsync && _shard.HasMuchUnsynced)))
            {
                _postponed.Enqueue(request);
                Monitor.Pulse(_lock);
                return;
            }

            if (request.HasSystem)
            {
                EndPostponing();
            }

            Add(request);
            if (GatheredWrites.Includes(this))
            {
                request.Thread = Environment.CurrentManagedThreadId;
                return; // until WriteWaiting, unless another thread writes it before
            }

            if (_isWriteLockHeld || NeedsThread)
            {
                if (!_isWriteLockHeld)
                {
                    Monitor.Pulse(_lock);
                }

                return;
            }

            TakeGroup();
        }

        WriteHere(continues: false);
    }

    /// <summary>Writes the requests that the current thread has held back (<see cref="GatheredWrites"/>), or has them written.</summary>
    public void WriteWaiting()
    {
        lock (_lock)
        {
            if (_isWriteLockHeld || _waiting.Count == 0)
            {
                return; // whoever has the write lock looks again at what waits
            }

            if (NeedsThread)
            {
                Monitor.Pulse(_lock);
                return;
            }

            TakeGroup();
        }

        WriteHere(continues: true);
    }

    // Writes the group that the caller has taken, and some of those that gather meanwhile.
    private void WriteHere(bool continues)
    {
        for (var group = 1; WriteHere(continues, mayGoOn: group < GroupsByOneCaller); group++) { }
    }

    // Writes the group that the caller has taken. Returns true if the caller then has the write lock again, with another group.
    private bool WriteHere(bool continues, bool mayGoOn)
    {
        WriteAndSettle(continues);
        lock (_lock)
        {
            if (!_isWriteLockHeld && mayGoOn && _waiting.Count > 0 && !NeedsThread)
            {
                TakeGroup();
                return true;
            }

            if (!_isWriteLockHeld && (_waiting.Count > 0 || _visitsWaiting.Count > 0 || _lookAgain || _ending))
            {
                Monitor.Pulse(_lock);
            }

            return false;
        }
    }

    /// <summary>Makes the writer check whether a disk that refused writes takes them again.</summary>
    public void LookAgain()
    {
        lock (_lock)
        {
            _lookAgain = true;
            Monitor.Pulse(_lock);
        }
    }

    /// <summary>
    /// Refuses further requests. Completes when all waiting ones are written, the log is on disk and the shard is closed.
    /// </summary>
    public Task EndAsync()
    {
        lock (_lock)
        {
            _ending = true;
            Monitor.Pulse(_lock);
        }

        return _ended.Task;
    }

    // Requires the lock.
    private void Add(WriteRequest request)
    {
        _waiting.Enqueue(request);
        _syncsWaiting += request.Durability == Durability.Fsync ? 1 : 0;
    }

    // Requires the lock.
    private void EndPostponing()
    {
        while (_postponed.TryDequeue(out var request))
        {
            Add(request);
        }
    }

    private void Work()
    {
        while (WaitForWork(out var hasPen))
        {
            if (hasPen)
            {
                WriteAndSettle(continues: false);
                continue;
            }

            _syncsAhead.Begin();
            _shard.SyncAhead();
            _syncsAhead.End();
            lock (_lock)
            {
                EndPostponing();
            }
        }

        _shard.Dispose();
        _ended.SetResult();
    }

    // Returns false at the end. Otherwise the thread has the write lock and a group, or requests are postponed.
    private bool WaitForWork(out bool hasPen)
    {
        lock (_lock)
        {
            hasPen = false;
            while (_postponed.Count == 0 && (_isWriteLockHeld || (_waiting.Count == 0 && _visitsWaiting.Count == 0 && !_lookAgain)))
            {
                if (_ending && !_isWriteLockHeld)
                {
                    return false;
                }

                if (!_shard.LacksNames)
                {
                    Monitor.Wait(_lock);
                }
                else if (!Monitor.Wait(_lock, _namesPause) && !_isWriteLockHeld)
                {
                    break;
                }
            }

            if (_postponed.Count == 0)
            {
                _lookAgain = false;
                hasPen = true;
                TakeGroup();
            }

            return true;
        }
    }

    // Takes the write lock and the next group. Requires the lock, and a free write lock.
    private void TakeGroup()
    {
        _isWriteLockHeld = true;
        while (_visitsWaiting.TryDequeue(out var visit))
        {
            _visits.Add(visit);
        }

        for (
            var bytes = 0L;
            _group.Count < GroupRequestsMax && bytes < GroupBytesMax && _waiting.TryDequeue(out var request);
            bytes += request.Bytes
        )
        {
            _syncsWaiting -= request.Durability == Durability.Fsync ? 1 : 0;
            _group.Add(request);
        }
    }

    // Writes a group. A thread that `continues` then releases the write lock, and resumes the callers whose requests it has held back.
    private void WriteAndSettle(bool continues)
    {
        foreach (var visit in _visits)
        {
            visit.Run(_share.Index);
        }

        _visits.Clear();
        var outcome = StoreWrite.Failed;
        var isWhole = false;
        try
        {
            outcome = WriteGroup();
            isWhole = true;
        }
        finally
        {
            if (!isWhole)
            {
                _group.ForEach(Doubt);
            }

            var own = Settle(outcome, continues);
            _group.Clear();
            lock (_lock)
            {
                _isWriteLockHeld = false;
                if (!isWhole)
                {
                    Monitor.Pulse(_lock); // the write threw, so another thread has to take the next group
                }
            }

            own?.ForEach(request => request.Settle(outcome, continuesHere: true));
        }
    }

    // Answers the callers of the group, except for those that go on here, which are returned.
    private List<WriteRequest>? Settle(StoreWrite outcome, bool continues)
    {
        List<WriteRequest>? own = null;
        foreach (var request in _group)
        {
            if (continues && request.Thread == Environment.CurrentManagedThreadId)
            {
                (own ??= new List<WriteRequest>(_group.Count)).Add(request);
            }
            else
            {
                request.Settle(outcome);
            }
        }

        return own;
    }

    /// <summary>
    /// Writes those requests of the group that may be written, and refuses the others. Returns the outcome of the requests left in the
    /// group.
    /// </summary>
    private StoreWrite WriteGroup()
    {
        if (_shard.Trouble is not null)
        {
            TryRecover();
        }

        if (_shard.Trouble is { } trouble)
        {
            return trouble.Outcome;
        }

        RefuseWithoutRoom();
        var addsNames = _shard.LacksNames && Thread.CurrentThread == _thread && HasRoomForNames();
        if (_group.Count == 0 && !addsNames)
        {
            return StoreWrite.Done;
        }

        var sync = _group.Exists(static request => request.Durability == Durability.Fsync);
        _tally.Begin();
        var error = _shard.Write(_group, _share, sync, addsNames);
        var took = _tally.End();
        if (error.Kind == NativeErrorKind.None)
        {
            var bytes = 0L;
            var removed = 0;
            foreach (var request in _group)
            {
                removed += ApplyToTrees(request);
                bytes += request.Bytes;
            }

            NoteRemoved(removed);
            if (_group.Count > 0)
            {
                _tally.Add(_group.Count, bytes, sync ? took : null);
            }

            return StoreWrite.Done;
        }

        if (error.WroteNothing)
        {
            return _shard.Trouble!.Outcome;
        }

        _group.ForEach(Doubt);
        return StoreWrite.Failed;
    }
}
