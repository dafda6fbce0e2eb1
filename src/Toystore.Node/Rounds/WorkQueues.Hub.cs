using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <content>
/// The hub's queue. All slots that this node has borrowed share it, so a job may use any of them without taking locks in an order.
/// </content>
internal sealed partial class WorkQueues : ISlotQueues
{
    private readonly SlotLine _hub = new();
    private long[]? _usedAt; // by slot: when a job for several slots last used it; 0 unless it is borrowed
    private int _borrowed;

    /// <summary>The number of slots that this node has borrowed.</summary>
    public int Borrowed => Volatile.Read(ref _borrowed);

    /// <inheritdoc/>
    public bool IsBorrowed(Slot slot) => _usedAt is { } usedAt && Volatile.Read(ref usedAt[slot.Index]) != 0;

    /// <summary>True if a request belongs in the hub's queue. Its slot may have been given back while it waited there.</summary>
    public bool BelongsToHub(Slot slot, LeaderRole role) => role == LeaderRole.Borrower || IsBorrowed(slot);

    /// <summary>Notes that a job for several slots has used a slot. Only for the hub's work.</summary>
    public void NoteUse(Slot slot)
    {
        if (IsBorrowed(slot))
        {
            _usedAt![slot.Index] = time.GetTimestamp() | 1;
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
    public Task BorrowAsync(Slot slot)
    {
        lock (_lock)
        {
            if (IsBorrowed(slot) || !_busy.ContainsKey(slot))
            {
                Borrow(slot);
                return Task.CompletedTask;
            }
        }

        return BetweenRoundsAsync(slot, () =>
        {
            lock (_lock)
            {
                Borrow(slot);
                _hub.Waiting.AddRange(_busy[slot].Waiting); // the hub is at work, and takes them next
                _busy[slot].Waiting.Clear();
                return true;
            }
        });
    }

    /// <inheritdoc/>
    public void Return(Slot slot)
    {
        lock (_lock)
        {
            if (IsBorrowed(slot))
            {
                (_usedAt![slot.Index], _borrowed) = (0, _borrowed - 1);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<T> BetweenRoundsAsync<T>(Slot slot, Func<T> act)
    {
        while (true)
        {
            var pause = new Pause<T>(slot, act);
            Add(pause, toHub: false);
            if (await pause.Result is (true, var result))
            {
                return result!;
            }
        }
    }

    private void Borrow(Slot slot)
    {
        if (!IsBorrowed(slot))
        {
            ((_usedAt ??= new long[Slot.Count])[slot.Index], _borrowed) = (time.GetTimestamp() | 1, _borrowed + 1);
        }
    }

    // An action that has a slot's turn. It does not run if the slot has changed queues while it waited.
    private sealed class Pause<T>(Slot slot, Func<T> act) : RoundWork(slot)
    {
        private readonly Completion<(bool, T?)> _ended = new();
        private (bool HasRun, T? Result) _result;

        public ValueTask<(bool, T?)> Result => _ended.Result;

        public override void Open(RoundStart round) => _result = IsAtHub == Queues!.IsBorrowed(Slot) ? (true, act()) : default;

        public override ValueTask<Ending> RunAsync() => new(Ending.Decided(null));

        protected override void Conclude(WriteOutcome? outcome) { }

        protected override void Answer(Exception? problem)
        {
            if (problem is null)
            {
                _ended.Complete(_result);
            }
            else
            {
                _ended.Fail(problem);
            }
        }
    }
}
