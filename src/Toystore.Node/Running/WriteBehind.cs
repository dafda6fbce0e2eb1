using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>Seals the slots that have been dirty for long enough, and streams their records to the owners.</summary>
internal sealed class WriteBehind
{
    private const int SealedWeightOfTurn = 1 << 20;
    private const long LagMax = 16 << 20;
    private const long RemainingMax = 64 << 20;
    private const int TimeoutsOfPause = 2; // for the owners to store what is left, and to take their snapshots

    // Up to 24 MiB of entries, which a new leader replays in about a third of a second.
    private static readonly long UnsealedBytesMax = MemoryBudgets.OfProcess.LogEntries * 3 / 4;
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(50); // slots that fall due within it share an entry and a message
    private static readonly TimeSpan WaitForAll = TimeSpan.FromMilliseconds(200);

    private readonly ReplicatedLog _log;
    private readonly Backlog _backlog;
    private readonly EntryWriter _entries;
    private readonly OwnerCalls _calls;
    private readonly CurrentCluster _cluster;
    private readonly Reach _reach;
    private readonly BehindIntervals _intervals;
    private readonly NodeLimits _limits;
    private readonly TimeProvider _time;
    private readonly Queue<Dirtied> _young = [];
    private readonly Queue<Dirtied> _old = []; // those with element records, which have outlasted the short interval
    private readonly Queue<Flush> _flushes = [];
    private volatile Dictionary<NodeId, RecordStream> _streams = []; // replaced, never changed: a long operation reads it too
    private ClusterSnapshot? _followed;
    private StreamPause? _pause; // the last one, which may have ended
    private long _announced = -1; // the end of the backlog when its confirmation was last asked for
    private long _committed;

    public WriteBehind(
        ReplicatedLog log,
        Backlog backlog,
        EntryWriter entries,
        OwnerCalls calls,
        CurrentCluster cluster,
        Reach reach,
        BehindIntervals intervals,
        NodeLimits limits,
        TimeProvider time
    )
    {
        _log = log;
        _backlog = backlog;
        _entries = entries;
        _calls = calls;
        _cluster = cluster;
        _reach = reach;
        _intervals = intervals;
        _limits = limits;
        _time = time;
        FollowTopology(cluster.Now);
        backlog.Dirtied += slot => _young.Enqueue(new Dirtied(slot, backlog.Numbers[slot.Slot], time.GetTimestamp(), entries.Bytes));
    }

    /// <summary>The highest number of each slot's records that any owner has stored.</summary>
    public SlotNumbers Delivered { get; } = new();

    /// <summary>The streams to the members.</summary>
    public IReadOnlyCollection<RecordStream> Streams => _streams.Values;

    /// <summary>The index of the first entry with an effect that is not sealed; null if there is none.</summary>
    public long? FirstUnsealed => (Oldest(_old) ?? Oldest(_young))?.Slot.FirstIndex;

    /// <summary>
    /// True if so many owners lag that some slot may lack W which keep up. Writes wait then, or the backlog would have no bound.
    /// </summary>
    public bool IsBehind { get; private set; }

    /// <summary>True if writes have to wait, for the owners or for a backup's cut.</summary>
    public bool HoldsWrites => IsBehind || (_pause is { HoldsWrites: true } && IsPaused);

    /// <summary>The owners for which writes wait; none unless <see cref="IsBehind"/>. Safe to read from any thread.</summary>
    public List<NodeId> LaggingOwners =>
        IsBehind ? [.. _streams.Values.Where(stream => IsLagging(_cluster.Now, stream)).Select(static stream => stream.Owner)] : [];

    /// <summary>The weight of the sealed records that the log still has. Safe to read from any thread.</summary>
    public long BacklogBytes => _backlog.Weight;

    /// <summary>True if <see cref="RefusalIn"/> may refuse anything.</summary>
    public bool MayRefuse { get; private set; }

    /// <summary>True during a <see cref="Pause"/>. Writes need not wait for one, so it ends when too many records do.</summary>
    public bool IsPaused => _pause?.Until.HasPassed(_time) == false && _backlog.End - _pause.End <= RemainingMax;

    /// <summary>Returns the error for a write in a slot that too few owners can store; null if it may go ahead.</summary>
    public Reply? RefusalIn(Slot slot, bool needsRoom)
    {
        var now = _cluster.Now;
        if (needsRoom && LacksOwners(now, slot, static stream => !stream.IsFull))
        {
            return Errors.Of(ErrorCause.DiskFull, "The disks of the key's owners are full; nothing was done. Delete keys, or add space.");
        }

        var isLogFull = _backlog.RemainingWeight > RemainingMax;
        return isLogFull && LacksOwners(now, slot, static stream => stream.IsWorking) ? OwnerCalls.OutOfReach : null;
    }

    /// <summary>Seals all slots.</summary>
    public void SealAll()
    {
        foreach (var dirty in _old.Concat(_young))
        {
            _entries.Seal(dirty.Slot.Slot);
        }
    }

    /// <summary>
    /// Completes once W owners have all sealed records, in each slot that has as many within reach. The result is false if a slot has not.
    /// </summary>
    public Task<bool> WhenStoredAsync()
    {
        var stored = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _flushes.Enqueue(new Flush(_backlog.End, _time.GetTimestamp(), stored));
        _log.Wake();
        return stored.Task;
    }

    /// <summary>
    /// Seals all slots, and holds all later records back for a moment, so that the owners' copies show one point of the log. Returns the
    /// same pause if it is asked again. Returns null while another one lasts, and once this one has ended.
    /// </summary>
    public StreamPause? Pause(long id, bool holdsWrites)
    {
        if (_pause?.Id != id && !IsPaused)
        {
            SealAll();
            var until = Deadline.After(TimeoutsOfPause * _limits.Timeout, _time);
            _pause = new StreamPause(id, _backlog.End, SlotNumbers.Of(slot => _backlog.Numbers[slot]), WhenStoredAsync(), until)
            {
                HoldsWrites = holdsWrites,
            };
        }

        return IsPaused && _pause!.Id == id ? _pause : null;
    }

    /// <summary>True if a pause holds back a slot's records with a number.</summary>
    public bool HoldsBack(Slot slot, long number) => IsPaused && number > _pause!.Numbers[slot];

    /// <summary>Ends a pause. Returns false if it had ended by itself, or was that of another leader.</summary>
    public bool TryResume(long id)
    {
        if (IsPaused && _pause!.Id == id)
        {
            _pause = _pause with { Until = Deadline.After(TimeSpan.Zero, _time), WasResumed = true };
            _log.Wake();
        }

        return _pause is { WasResumed: true } && _pause.Id == id;
    }

    /// <summary>Notes that the log has taken a slot from another. After a leap of its numbers, the owners have to hear the cuts.</summary>
    public void NoteTaken(Slot slot, bool hasLeapt)
    {
        var now = _cluster.Now;
        if (hasLeapt || !(_backlog.Loans.Log.IsMain || now.HomeOf(slot) == _backlog.Loans.Log))
        {
            _followed = null;
        }
    }

    /// <summary>Seals the slots that are due. Returns the time at which the next one is.</summary>
    public Deadline? Seal()
    {
        var (young, old) = _intervals.Under(_cluster.Now);
        var end = _backlog.End + SealedWeightOfTurn;
        while (_backlog.End < end && Oldest(_old) is { } dirty && IsDue(dirty, old))
        {
            _entries.Seal(dirty.Slot.Slot);
        }

        while (_backlog.End < end && Oldest(_young) is { } dirty && IsDue(dirty, young))
        {
            if (dirty.Slot.HasElements && !IsDue(dirty, old))
            {
                _old.Enqueue(_young.Dequeue());
            }
            else
            {
                _entries.Seal(dirty.Slot.Slot);
            }
        }

        if (_announced != _backlog.End)
        {
            var announced = _announced = _backlog.End;
            _entries.WhenConfirmed(() => _committed = announced);
        }

        return Earlier(DueAt(Oldest(_old), old), DueAt(Oldest(_young), young));
    }

    /// <summary>Sends the committed records to the owners that are ready for more.</summary>
    public void Stream()
    {
        var now = _cluster.Now;
        FollowTopology(now);
        var lagging = 0;
        var failing = 0;
        MayRefuse = _backlog.RemainingWeight > RemainingMax;
        foreach (var stream in _streams.Values)
        {
            // What the owners are told of the cut must be committed too.
            if (_entries.CommittedBefore > 0)
            {
                stream.Work(now, IsPaused ? Math.Min(_committed, _pause!.End) : _committed);
            }

            MayRefuse |= stream.IsFull;
            failing += !stream.IsWorking && now.Voters.Ring.Involves(stream.Owner) ? 1 : 0;
            lagging += IsLagging(now, stream) ? 1 : 0;
        }

        IsBehind = lagging > 0 && lagging + failing > now.Topology.Quorums.Copies - now.Topology.Quorums.Writes;
        EndFlushes(now);
    }

    /// <summary>Returns the earlier of two times.</summary>
    public static Deadline? Earlier(Deadline? one, Deadline? other) => one is null || other?.Timestamp < one.Value.Timestamp ? other : one;

    private bool IsLagging(ClusterSnapshot now, RecordStream stream) =>
        LagOf(stream) > LagMax && stream.IsWorking && now.Voters.Ring.Involves(stream.Owner);

    private long LagOf(RecordStream stream) => (IsPaused ? _pause!.End : _backlog.End) - Math.Max(stream.Passed, _backlog.CutAt);

    private void FollowTopology(ClusterSnapshot now)
    {
        if (now == _followed)
        {
            return;
        }

        _followed = now;
        _streams = ReceiversUnder(now).ToDictionary(static member => member, StreamTo);
        foreach (var stream in _streams.Values)
        {
            stream.Restart();
        }

        RecordStream StreamTo(NodeId member) =>
            _streams.GetValueOrDefault(member) ?? new RecordStream(member, _log, _backlog, Delivered, _calls, _limits, _time);
    }

    // A set log has streams only to the owners of the slots that it has, is to get, or has records of.
    private IEnumerable<NodeId> ReceiversUnder(ClusterSnapshot now)
    {
        var loans = _backlog.Loans;
        var members = now.Topology.Members.ToArray().Select(static member => member.Id);
        if (loans.Log.IsMain)
        {
            return members;
        }

        var slots = new SlotSet(SlotSet.All().Slots().Where(slot => loans.Holds(slot) || now.HomeOf(slot) == loans.Log));
        slots.UnionWith(new SlotSet(_backlog.Sealed.Select(static each => each.Part.Slot)));
        return members.Where(member => member == now.Self || slots.OwnedToo(now.Whole.Ring, member) is not null);
    }

    // Slots that were sealed early are still in the queues.
    private Dirtied? Oldest(Queue<Dirtied> queue)
    {
        while (queue.TryPeek(out var first))
        {
            if (first.Slot.IsDirty && first.Number == _backlog.Numbers[first.Slot.Slot])
            {
                return first;
            }

            queue.Dequeue();
        }

        return null;
    }

    private bool IsDue(Dirtied dirty, TimeSpan interval) =>
        _entries.Bytes - dirty.EntryBytes > UnsealedBytesMax || DueAt(dirty, interval)!.Value.HasPassed(_time);

    private Deadline? DueAt(Dirtied? dirty, TimeSpan interval)
    {
        var step = (long)(Slack.TotalSeconds * _time.TimestampFrequency);
        return dirty is { At: var at } ? new Deadline((at + (long)(interval.TotalSeconds * _time.TimestampFrequency)) / step * step) : null;
    }

    // A flush is not stored before the earlier ones. It is dropped when no operation can be waiting for it any more.
    private void EndFlushes(ClusterSnapshot now)
    {
        while (_flushes.TryPeek(out var flush))
        {
            if (IsStored(now, flush))
            {
                flush.Stored.SetResult(!UnstoredBefore(now, flush.End).Any());
            }
            else if (_time.GetElapsedTime(flush.BeganAt) < BatchTry.TimeoutsMax * _limits.Timeout)
            {
                return;
            }

            _flushes.Dequeue();
        }
    }

    private bool IsStored(ClusterSnapshot now, Flush flush)
    {
        var end = flush.End;
        var waitsForAll = _time.GetElapsedTime(flush.BeganAt) < WaitForAll;
        var isAwaited = _streams.Values.Any(stream => stream.Passed < end && stream.IsWorking && now.Voters.Ring.Involves(stream.Owner));
        return _committed >= end
            && !(waitsForAll && isAwaited)
            && UnstoredBefore(now, end).All(slot => LacksOwners(now, slot, stream => !_reach.IsOutOfReach(now, stream.Owner)));
    }

    // Returns the slots in which fewer than W owners have the records before a place.
    private IEnumerable<Slot> UnstoredBefore(ClusterSnapshot now, long end) =>
        _backlog
            .Sealed.Skip(_backlog.PlaceOf(Math.Min(end, _streams.Values.Min(static stream => stream.Passed))))
            .TakeWhile(each => each.Start < end)
            .Where(each => LacksOwners(now, each.Part.Slot, stream => stream.Passed > each.Start))
            .Select(static each => each.Part.Slot);

    private bool LacksOwners(ClusterSnapshot now, Slot slot, Func<RecordStream, bool> counts)
    {
        var counted = default(OwnerSet);
        var owners = now.Ring.AllOwners(slot);
        for (var position = 0; position < owners.Length; position++)
        {
            if (_streams.TryGetValue(owners[position], out var stream) && counts(stream))
            {
                counted.Add(position);
            }
        }

        return OwnersNeeded.Of(now, slot, isStrict: true).Missing(counted) > 0;
    }

    // The end of the backlog, and the timestamp, when all slots were sealed.
    private readonly record struct Flush(long End, long BeganAt, TaskCompletionSource<bool> Stored);

    // A slot, with its number, the timestamp and the length of the term's entries when it became dirty.
    private readonly record struct Dirtied(DirtySlot Slot, long Number, long At, long EntryBytes);
}

/// <summary>A time in which the owners get no records beyond one point of the log.</summary>
/// <param name="Id">The id that its caller has given it.</param>
/// <param name="End">The place in the backlog at which the streams stop.</param>
/// <param name="Numbers">The last number of each slot before that place.</param>
/// <param name="Stored">The task that completes when W owners have the records up to there.</param>
/// <param name="Until">The time at which the streams go on.</param>
internal sealed record StreamPause(long Id, long End, SlotNumbers Numbers, Task Stored, Deadline Until)
{
    /// <summary>True if no write runs meanwhile.</summary>
    public bool HoldsWrites { get; init; }

    /// <summary>True once its caller has ended it in time.</summary>
    public bool WasResumed { get; init; }
}

/// <summary>
/// The times for which a slot stays dirty. The longer it does, the more of its writes replace each other before any is stored.
/// </summary>
/// <param name="OfKeys">The interval of a slot without element records that have changed.</param>
/// <param name="OfElements">The interval of any other. The items of a queue mostly come and go within it.</param>
/// <param name="BetweenCuts">The interval at which the log is cut.</param>
internal sealed record BehindIntervals(TimeSpan OfKeys, TimeSpan OfElements, TimeSpan BetweenCuts)
{
    private static readonly TimeSpan WithRegions = TimeSpan.FromMilliseconds(100);

    /// <summary>The intervals of the product.</summary>
    public static BehindIntervals Default { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(2));

    /// <summary>The time for which a slot stays at the main log after an operation has needed it there.</summary>
    public TimeSpan Stay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the intervals under a topology. A region that is cut off goes on from its copies, so they must not lag for long.
    /// </summary>
    public (TimeSpan OfKeys, TimeSpan OfElements) Under(ClusterSnapshot now) =>
        now.Topology.Regions.IsEmpty ? (OfKeys, OfElements) : (WithRegions, WithRegions);
}
