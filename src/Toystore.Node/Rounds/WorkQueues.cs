using System.Runtime.InteropServices;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// The work that waits at a leader, in a line for each slot. A slot is in one round at a time, which is all the locking that atomic
/// operations need. Work that becomes ready together shares its round. The callers bound the amount of work. Safe to call from any thread.
/// </summary>
/// <remarks>
/// Work for several slots waits in the line of each, and starts when it is first in all of them and they are all free. Every line is in the
/// order of <see cref="RoundWork.Number"/>, and running work never waits for a slot. So there is no deadlock, and no work starves.
/// </remarks>
/// <param name="runRound">Runs a round. Each work calls <see cref="Release"/> when it ends.</param>
/// <param name="newWork">Creates work for jobs.</param>
/// <param name="limits">The timeouts and limits.</param>
/// <param name="wheel">The timers.</param>
/// <param name="time">The clock.</param>
internal sealed partial class WorkQueues(
    Action<List<RoundWork>> runRound,
    Func<CommandWork> newWork,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
) : WheelEntry
{
    private const int WorkOfRoundMax = 256;
    private const int RecordsOfSlotMax = 64;
    private const int SparesMax = 1024;
    private const int SpareEntriesMax = 32 << 10; // so that only a few of the spare works are large

    private readonly Lock _lock = new(); // guards the fields below, and all lines
    private readonly Dictionary<Slot, SlotLine> _busy = [];
    private readonly Stack<SlotLine> _spares = [];
    private readonly Stack<CommandWork> _spareWork = [];
    private readonly List<NextRound> _forming = []; // one for each calling context, so that a blocked context delays no other
    private long _lastNumber;
    private int _count;
    private long _jobs;
    private long _hubJobs;
    private long _ended; // the number of pieces of work that have ended, which serves as a logical clock
    private long[]? _freedAt; // by slot: the value of _ended when it was last freed; null until work has run at the hub

    /// <summary>The amount of work that waits or runs.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The number of jobs that have arrived since the start, and the part of them that was for the hub.</summary>
    public (long All, long AtHub) Jobs => (Volatile.Read(ref _jobs), Volatile.Read(ref _hubJobs));

    /// <summary>Adds jobs to the last work that waits for one of their slots, or else to new work.</summary>
    public void Add(JobRequest request)
    {
        var toHub = request.IsShared ? request.Role != LeaderRole.Owner : BelongsToHub(request.Slot, request.Role);
        ReadOnlySpan<Slot> slots = toHub || request.IsShared ? CollectionsMarshal.AsSpan(request.Slots) : [request.Slot];
        NextRound? begun = null;
        lock (_lock)
        {
            _jobs += request.Jobs.Length;
            _hubJobs += toHub ? request.Jobs.Length : 0;
            if (LastWaitingFor(slots) is not CommandWork work || work.IsAtHub != toHub || !work.TryAdd(request))
            {
                work = _spareWork.TryPop(out var spare) ? spare : newWork();
                work.Slot = slots[0];
                work.TryAdd(request);
                Register(work, toHub);
            }

            Enqueue(work, slots, ref begun);
        }

        Begin(begun);
    }

    /// <summary>Adds other work. <paramref name="toHub"/>: true to run it as the hub even if its slot is not borrowed.</summary>
    public void Add(RoundWork work, bool toHub)
    {
        NextRound? begun = null;
        lock (_lock)
        {
            Register(work, toHub);
            Enqueue(work, [work.Slot], ref begun);
        }

        Begin(begun);
    }

    /// <summary>
    /// Gives running work one more slot. Returns false if earlier work waits for the slot, or if it was in use at any time since the work
    /// started. The work's clock and its list of snapshots would be older than the slot then, and an expired key could come back.
    /// </summary>
    public bool TryTake(RoundWork work, Slot slot)
    {
        lock (_lock)
        {
            if (_freedAt?[slot.Index] > work.EndedBefore)
            {
                return false;
            }

            var line = LineOf(slot);
            if (line.Holder is not null)
            {
                return line.Holder == work || slot == work.Slot; // operations on different records share their slot
            }

            if (line.Waiting is [var first, ..] && first.Number < work.Number)
            {
                return false;
            }

            line.Hold(work);
            work.Lines.Add(line);
            return true;
        }
    }

    /// <summary>True if running work has a slot.</summary>
    public bool Has(RoundWork work, Slot slot)
    {
        lock (_lock)
        {
            return _busy.GetValueOrDefault(slot)?.Holder == work;
        }
    }

    /// <summary>Frees the slots of work that has ended. The work that is next in their lines joins a round.</summary>
    public void Release(RoundWork work)
    {
        NextRound? begun = null;
        List<TaskCompletionSource>? borrowers = null;
        lock (_lock)
        {
            _count--;
            _ended++;
            foreach (var line in work.Lines)
            {
                if (--line.Running == 0)
                {
                    BorrowIfAwaited(line, ref borrowers);
                    Free(line, ref begun);
                }
            }

            work.Lines.Clear();
        }

        Begin(begun);
        borrowers?.ForEach(static borrower => borrower.SetResult());
    }

    /// <summary>Keeps work that has ended and was cleared, for other jobs. <paramref name="size"/>: the entries of its lists.</summary>
    public void Reuse(CommandWork work, int size)
    {
        lock (_lock)
        {
            if (_spareWork.Count < SparesMax && (long)size * (_spareWork.Count + 1) <= SpareEntriesMax)
            {
                _spareWork.Push(work);
            }
        }
    }

    // This method and those below it require the lock, as far as Begin.
    private RoundWork? LastWaitingFor(ReadOnlySpan<Slot> slots)
    {
        RoundWork? latest = null;
        foreach (var slot in slots)
        {
            if (_busy.GetValueOrDefault(slot)?.Waiting is [.., var last] && (latest is null || last.Number > latest.Number))
            {
                latest = last;
            }
        }

        return latest;
    }

    private void Register(RoundWork work, bool toHub)
    {
        work.Queues = this;
        work.IsAtHub = toHub;
        work.Number = ++_lastNumber;
        _count++;
    }

    private void Enqueue(RoundWork work, ReadOnlySpan<Slot> slots, ref NextRound? begun)
    {
        foreach (var slot in slots)
        {
            var line = LineOf(slot);
            if (line.Waiting is not [.., var last] || last != work)
            {
                line.Waiting.Add(work);
                work.Lines.Add(line);
            }
        }

        if (work.Lines[0].IsFreeFor(work))
        {
            Join(work, ref begun);
        }
        else
        {
            ScheduleSweep();
        }
    }

    private SlotLine LineOf(Slot slot)
    {
        ref var line = ref CollectionsMarshal.GetValueRefOrAddDefault(_busy, slot, out _);
        line ??= _spares.TryPop(out var spare) ? spare : new SlotLine();
        line.Slot = slot;
        return line;
    }

    private void Free(SlotLine line, ref NextRound? begun)
    {
        line.Holder = null;
        _freedAt?[line.Slot.Index] = _ended;
        Advance(line, ref begun);
    }

    private void Advance(SlotLine line, ref NextRound? begun)
    {
        if (line.Waiting is [var next, ..])
        {
            Join(next, ref begun);
        }
        else if (_busy.Remove(line.Slot) && _spares.Count < SparesMax)
        {
            _spares.Push(line);
        }
    }

    // Adds work that may be ready to a round that has not begun. A new round is put in front of `begun`.
    private void Join(RoundWork work, ref NextRound? begun)
    {
        if (work.IsInNextRound)
        {
            return;
        }

        work.IsInNextRound = true;
        var context = SocketLoop.IsAtWork ? Thread.CurrentThread : SynchronizationContext.Current ?? (object)TaskScheduler.Current;
        foreach (var round in _forming)
        {
            if (round.Context == context && round.Work.Count < WorkOfRoundMax)
            {
                round.Work.Add(work);
                return;
            }
        }

        begun = new NextRound(context, [work], begun);
        _forming.Add(begun);
    }

    // Work that lacks a slot keeps its places, and joins another round when that slot is freed.
    private void StartIfReady(RoundWork work, List<RoundWork> round)
    {
        work.IsInNextRound = false;
        foreach (var line in work.Lines)
        {
            if (!line.IsFreeFor(work))
            {
                ScheduleSweep();
                return;
            }
        }

        var first = round.Count;
        var waiting = work.Lines[0].Waiting;
        Start(work, round);
        while (waiting is [RecordWork next, ..] && MayRunBeside(next, CollectionsMarshal.AsSpan(round)[first..]))
        {
            Start(next, round);
        }
    }

    private void Start(RoundWork work, List<RoundWork> round)
    {
        foreach (var line in work.Lines)
        {
            line.Waiting.Remove(work);
            line.Hold(work);
        }

        work.IsAtHub = RunsAtHub(work);
        work.EndedBefore = _ended;
        if (work.IsAtHub)
        {
            _freedAt ??= new long[Slot.Count];
        }

        round.Add(work);
    }

    // Operations on different records share their slot. A conditional write is the only write of its key in a round: two would become one
    // record, and the retry of the first would not find its request id.
    private bool MayRunBeside(RecordWork next, ReadOnlySpan<RoundWork> started)
    {
        foreach (var work in started)
        {
            var isOfAnotherRecord = work is RecordWork earlier && earlier.Key != next.Key;
            if (!isOfAnotherRecord)
            {
                return false;
            }
        }

        return started.Length < RecordsOfSlotMax && RunsAtHub(next) == started[0].IsAtHub;
    }

    // Starts the new rounds. Each yields first, so that the requests which have arrived together can still join it.
    private void Begin(NextRound? begun)
    {
        for (var round = begun; round is not null; round = round.BegunWith)
        {
            _ = BeginAsync(round);
        }
    }

    private async Unawaited BeginAsync(NextRound round)
    {
        if (SocketLoop.IsAtWork)
        {
            await SocketLoop.Last;
        }
        else
        {
            await Task.Yield();
        }

        List<RoundWork> all;
        lock (_lock)
        {
            _forming.Remove(round);
            all = new List<RoundWork>(round.Work.Count);
            round.Work.ForEach(work => StartIfReady(work, all));
        }

        if (all.Count > 0)
        {
            runRound(all);
        }
    }

    /// <summary>The work that has a slot, and the work that waits for it.</summary>
    internal sealed class SlotLine
    {
        public Slot Slot { get; set; }

        public List<RoundWork> Waiting { get; } = [];

        /// <summary>The running work, or one of several operations on records; null if the slot is free.</summary>
        public RoundWork? Holder { get; set; }

        public int Running { get; set; }

        /// <summary>The hub's wait to borrow the slot when the running work has ended; null if it does not wait.</summary>
        public TaskCompletionSource? Borrower { get; set; }

        public bool IsFreeFor(RoundWork work) => Holder is null && Waiting[0] == work;

        public void Hold(RoundWork work)
        {
            Holder = work;
            Running++;
        }
    }

    private sealed class NextRound(object context, List<RoundWork> work, NextRound? begunWith)
    {
        public object Context => context;

        public List<RoundWork> Work => work;

        public NextRound? BegunWith => begunWith;
    }
}
