using System.Runtime.InteropServices;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// The work that waits at a leader, in a queue for each slot. A slot is in one round at a time, which is all the locking that atomic
/// operations need. Slots that become ready together share their round. The callers bound the amount of work. Safe to call from any thread.
/// </summary>
/// <param name="runRound">Runs a round. Each work calls <see cref="Release"/> when it ends.</param>
/// <param name="newWork">Creates work for jobs.</param>
/// <param name="time">The clock.</param>
internal sealed partial class WorkQueues(Action<List<RoundWork>> runRound, Func<CommandWork> newWork, TimeProvider time)
{
    private const int SlotsOfRoundMax = 256;
    private const int RecordsOfSlotMax = 64;
    private const int SparesMax = 1024;

    private readonly Lock _lock = new(); // guards the fields below, and all queues
    private readonly Dictionary<Slot, SlotLine> _busy = [];
    private readonly Stack<SlotLine> _spares = [];
    private readonly Stack<CommandWork> _spareWork = [];
    private readonly List<NextRound> _forming = []; // one for each context, since a caller's may be held up, and must hold up no others

    /// <summary>The amount of work that waits or runs.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _busy.Values.Append(_hub).Sum(static line => line.Running + line.Waiting.Count);
            }
        }
    }

    /// <summary>Adds jobs to the last work of their slot, or else to new work.</summary>
    public void Add(JobRequest request)
    {
        NextRound? begun;
        lock (_lock)
        {
            var line = LineOf(request.Slot, request.Role == LeaderRole.Borrower, out begun);
            if (line.Waiting is not [.., CommandWork last] || !last.TryAdd(request))
            {
                last = _spareWork.TryPop(out var spare) ? spare : newWork();
                last.Slot = request.Slot;
                line.Waiting.Add(last);
                last.TryAdd(request);
            }
        }

        Begin(begun);
    }

    /// <summary>Adds other work. <paramref name="toHub"/>: true to add it to the hub's queue even if its slot is not borrowed.</summary>
    public void Add(RoundWork work, bool toHub)
    {
        NextRound? begun;
        lock (_lock)
        {
            LineOf(work.Slot, toHub, out begun).Waiting.Add(work);
        }

        Begin(begun);
    }

    /// <summary>Notes that work of a slot has ended. After the last one, the slot joins the next round or is idle.</summary>
    public void Release(RoundWork work)
    {
        NextRound? begun = null;
        lock (_lock)
        {
            var line = work.IsAtHub ? _hub : _busy[work.Slot];
            if (--line.Running > 0)
            {
                return;
            }

            if (line.Waiting.Count > 0)
            {
                begun = Join(line);
            }
            else if (line != _hub && _busy.Remove(work.Slot) && _spares.Count < SparesMax)
            {
                _spares.Push(line);
            }
        }

        Begin(begun);
    }

    /// <summary>Keeps work that has ended and was cleared, for other jobs.</summary>
    public void Reuse(CommandWork work)
    {
        lock (_lock)
        {
            if (_spareWork.Count < SparesMax)
            {
                _spareWork.Push(work);
            }
        }
    }

    // Takes the jobs at the head of a queue, or its first operations on different records. A conditional write is the only write of its
    // key in a round: two would become one record, and the retry of the first would not find its request id.
    private void Take(SlotLine line, List<RoundWork> round)
    {
        var (waiting, count) = (line.Waiting, 1);
        while (count < Math.Min(waiting.Count, RecordsOfSlotMax) && IsOfAnotherRecord(waiting, count))
        {
            count++;
        }

        foreach (var work in CollectionsMarshal.AsSpan(waiting)[..count])
        {
            (work.Queues, work.IsAtHub) = (this, line == _hub);
            round.Add(work);
        }

        waiting.RemoveRange(0, count);
        line.Running = count;
    }

    private static bool IsOfAnotherRecord(List<RoundWork> waiting, int index) =>
        waiting[index] is RecordWork next && waiting.Take(index).All(work => work is RecordWork earlier && earlier.Key != next.Key);

    // Requires the lock. A slot that was idle joins the next round.
    private SlotLine LineOf(Slot slot, bool toHub, out NextRound? begun)
    {
        if (toHub || IsBorrowed(slot))
        {
            begun = _hub is { Running: 0, Waiting.Count: 0 } ? Join(_hub) : null;
            return _hub;
        }

        ref var line = ref CollectionsMarshal.GetValueRefOrAddDefault(_busy, slot, out var isBusy);
        line ??= _spares.TryPop(out var spare) ? spare : new SlotLine();
        begun = isBusy ? null : Join(line);
        return line;
    }

    // Requires the lock. Returns the round if it is a new one.
    private NextRound? Join(SlotLine line)
    {
        var context = SocketLoop.IsAtWork ? Thread.CurrentThread : SynchronizationContext.Current ?? (object)TaskScheduler.Current;
        foreach (var round in _forming)
        {
            if (round.Context == context && round.Lines.Count < SlotsOfRoundMax)
            {
                round.Lines.Add(line);
                return null;
            }
        }

        _forming.Add(new NextRound(context, [line]));
        return _forming[^1];
    }

    // The slots of all requests that have arrived together join a new round before it runs.
    private void Begin(NextRound? round)
    {
        if (round is not null)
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
            all = new List<RoundWork>(round.Lines.Count);
            round.Lines.ForEach(line => Take(line, all));
        }

        runRound(all);
    }

    private sealed class SlotLine
    {
        public List<RoundWork> Waiting { get; } = [];

        public int Running { get; set; }
    }

    private sealed class NextRound(object context, List<SlotLine> lines)
    {
        public object Context => context;

        public List<SlotLine> Lines => lines;
    }
}
