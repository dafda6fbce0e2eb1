using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <content>
/// The slots that this node has borrowed from their leaders as the hub, which runs the jobs with keys in several slots. Work for borrowed
/// slots waits in the same lines as any other.
/// </content>
internal sealed partial class WorkQueues : ISlotQueues
{
    private long[]? _usedAt; // by slot: when a job for several slots last used it; 0 unless it is borrowed
    private int _borrowed;

    /// <summary>The snapshots of backups, which end with the ballots of their slots.</summary>
    public required SlotSnapshots Snapshots { get; init; }

    /// <summary>The number of slots that this node has borrowed.</summary>
    public int Borrowed => Volatile.Read(ref _borrowed);

    /// <inheritdoc/>
    public bool IsBorrowed(Slot slot) => _usedAt is { } usedAt && Volatile.Read(ref usedAt[slot.Index]) != 0;

    /// <inheritdoc/>
    public bool IsInUse(Slot slot)
    {
        lock (_lock)
        {
            return _busy.GetValueOrDefault(slot)?.Holder is not null;
        }
    }

    /// <summary>True if this node runs a request as the hub. Its slot may have been given back while it waited.</summary>
    public bool BelongsToHub(Slot slot, LeaderRole role) => role == LeaderRole.Borrower || IsBorrowed(slot);

    /// <summary>Notes that a job for several slots has used a slot. Only for the hub's work.</summary>
    public void NoteUse(Slot slot)
    {
        // The slot may be given back at this moment, and must not count as borrowed again.
        if (_usedAt is { } usedAt && Volatile.Read(ref usedAt[slot.Index]) is not 0 and var last)
        {
            Interlocked.CompareExchange(ref usedAt[slot.Index], NonZeroTimestamp(), last);
        }
    }

    /// <inheritdoc/>
    public bool HasWork(Slot slot)
    {
        lock (_lock)
        {
            return _busy.ContainsKey(slot);
        }
    }

    /// <inheritdoc/>
    public bool IsUnusedByHub(Slot slot, TimeSpan span)
    {
        if (Snapshots.Has(slot))
        {
            return false;
        }

        lock (_lock)
        {
            return IsBorrowed(slot) && time.GetElapsedTime(_usedAt![slot.Index]) >= span && !IsAwaitedByHubWork(slot);
        }
    }

    /// <summary>Returns the borrowed slots that no job for several slots has used for some time.</summary>
    public List<Slot> Unused(TimeSpan span) =>
        [
            .. (_usedAt ?? [])
                .Index()
                .Where(each => each.Item != 0 && time.GetElapsedTime(each.Item) >= span)
                .Select(static each => new Slot((ushort)each.Index)),
        ];

    /// <inheritdoc/>
    public async Task BorrowAsync(Slot slot)
    {
        Task borrowed;
        lock (_lock)
        {
            // Work of the hub is not waited for, since it may be waiting for this loan.
            var line = _busy.GetValueOrDefault(slot);
            if (line?.Holder is null || line.Holder.IsAtHub)
            {
                Borrow(slot);
                return;
            }

            line.Borrower ??= new TaskCompletionSource();
            borrowed = line.Borrower.Task;
        }

        await borrowed;
        await Task.Yield(); // leave the call stack of the work that has ended
    }

    /// <inheritdoc/>
    public void Return(Slot slot)
    {
        lock (_lock)
        {
            if (IsBorrowed(slot))
            {
                _usedAt![slot.Index] = 0;
                _borrowed--;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<T> BetweenRoundsAsync<T>(Slot slot, Func<T> act, bool passesUnopened = false)
    {
        var pause = new Pause<T>(slot, act);
        NextRound? begun = null;
        lock (_lock)
        {
            // If the slot is not borrowed, the hub's work has not touched it, and the action goes ahead of that work. It must: the work may
            // be waiting to borrow the slot from the very node that waits for the action.
            var line = IsBorrowed(slot) ? null : _busy.GetValueOrDefault(slot);
            var passesHub = line is not null && (line.Holder is { IsAtHub: true } || line.Waiting.Exists(static work => work.IsAtHub));
            var passes = passesHub || (passesUnopened && line is not null);
            if (passes && MayActAheadOf(line!.Holder, passesUnopened))
            {
                return act();
            }

            Register(pause, toHub: false);
            if (passes)
            {
                pause.Number = 0; // lines are sorted by this number, and the pause goes to the front
                pause.Lines.Add(line!);
                line!.Waiting.Insert(0, pause);
            }
            else
            {
                Enqueue(pause, [slot], ref begun);
            }
        }

        Begin(begun);
        return await pause.Result;
    }

    /// <inheritdoc/>
    public SlotHold TryHold(IEnumerable<Slot> slots)
    {
        var holder = new Pause<bool>(default, static () => true); // it joins no round
        lock (_lock)
        {
            Register(holder, toHub: false);
            holder.EndedBefore = _ended;
            var held = slots.Where(slot => !IsBorrowed(slot) && !_busy.ContainsKey(slot) && TryTake(holder, slot)).ToList();
            return new SlotHold(held, () => Release(holder));
        }
    }

    // True if an action need not wait for the work that holds a slot which is not borrowed. Work has no authority until a round opens it.
    private static bool MayActAheadOf(RoundWork? holder, bool passesUnopened) =>
        holder is null || holder.IsAtHub || (passesUnopened && holder.Authority is null);

    // Sets the lowest bit, so that the timestamp is never 0, which in _usedAt means "not borrowed".
    private long NonZeroTimestamp() => time.GetTimestamp() | 1;

    private bool IsAwaitedByHubWork(Slot slot) =>
        _busy.GetValueOrDefault(slot) is { } line && line.Waiting.Exists(static work => work is { IsAtHub: true, MayGoToOwners: false });

    private bool RunsAtHub(RoundWork work) => work.IsAtHub || (!work.IsShared && IsBorrowed(work.Slot));

    // Borrows a slot that has just become free, if the hub waits for it.
    private void BorrowIfAwaited(SlotLine line, ref List<TaskCompletionSource>? borrowers)
    {
        if (line.Borrower is { } borrower)
        {
            line.Borrower = null;
            Borrow(line.Slot);
            (borrowers ??= []).Add(borrower);
        }
    }

    private void Borrow(Slot slot)
    {
        if (!IsBorrowed(slot))
        {
            (_usedAt ??= new long[Slot.Count])[slot.Index] = NonZeroTimestamp();
            _borrowed++;
        }
    }

    // Work that only runs an action, while no other work has its slot.
    private sealed class Pause<T>(Slot slot, Func<T> act) : RoundWork(slot)
    {
        private readonly Completion<T> _ended = new();
        private T? _result;

        public ValueTask<T> Result => _ended.Result;

        public override void Open(RoundStart round) => _result = act();

        // The action has run in Open. RunAgain is the ending that stores nothing; Conclude ignores it, so the pause does not run again.
        public override ValueTask<Ending> RunAsync() => new(Ending.RunAgain);

        protected override void Conclude(WriteAttempt attempt) { }

        protected override void Answer(Exception? problem)
        {
            if (problem is null)
            {
                _ended.Complete(_result!);
            }
            else
            {
                _ended.Fail(problem);
            }
        }
    }
}
