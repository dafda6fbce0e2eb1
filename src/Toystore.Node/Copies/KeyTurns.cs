using System.Diagnostics.CodeAnalysis;
using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Per-key locks, called turns, that also remember the content each copy will have once its pending writes reach the disk. A turn lasts
/// from reading a record to handing the result to the store, and no longer. The next change builds on that result without waiting for the
/// disk, so a hot key is written as fast as any other. Taking a free turn neither waits nor allocates beyond a pooled entry.
/// </summary>
/// <typeparam name="THeld">The content of a copy.</typeparam>
internal sealed class KeyTurns<THeld>
    where THeld : struct
{
    private const int PooledMax = 1024;
    private const int Buckets = 2048; // the bounds on requests keep the chains short

    // Guards the table, the pool, the watches, and every turn's queue and counts. The turns are their own entries in the table: a
    // dictionary would copy each place twice more, and compare the keys again to remove it.
    private readonly Lock _lock = new();
    private readonly Chain[] _turns = new Chain[Buckets];
    private readonly Stack<Turn> _pool = new();
    private readonly List<WriteWatch> _watches = [];
    private int _count;
    private Bar? _bar;

    /// <summary>The number of keys that are being changed.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The turn of one key, and the writes of the key that are under way.</summary>
    internal sealed class Turn
    {
        internal StoreKey Place;
        internal int Hash;
        internal Turn? Next; // in its chain
        internal bool Taken;
        internal bool HasRotted; // the record was found damaged (NoteRotted)
        internal int WritesUnderway;
        internal long Writes; // the number of the latest write
        internal long FirstFailed; // the range of failed writes that later ones may build on; 0 for none
        internal long LastFailed;
        internal Queue<TaskCompletionSource<Turn>>? Waiting;
        internal THeld? Latest;
        internal EncodedContent? Encoded; // stands for Latest until that is needed

        // For the group that holds the turn: the number of its last write of the key. It is stale at any other time.
        internal int InGroup;
    }

    /// <summary>The content of a write as its record. The bytes have to stay as they are until the write has ended.</summary>
    internal readonly record struct EncodedContent(ReadOnlyMemory<byte> Record, Func<ReadOnlyMemory<byte>, THeld> Decode);

    /// <summary>True if a key is being changed, or written to the disk.</summary>
    public bool IsInUse(in StoreKey place)
    {
        lock (_lock)
        {
            return Find(place, place.GetHashCode()) is not null;
        }
    }

    /// <summary>Returns the content that the selected keys will have, for those of them that have writes under way.</summary>
    public List<(StoreKey Place, THeld Held)> Pending(Func<StoreKey, bool> selects)
    {
        var pending = new List<(StoreKey, THeld)>();
        lock (_lock)
        {
            for (var bucket = 0; bucket < Buckets && _count > 0; bucket++)
            {
                for (var turn = _turns[bucket].First; turn is not null; turn = turn.Next)
                {
                    if (selects(turn.Place) && LatestOf(turn) is { } latest)
                    {
                        pending.Add((turn.Place, latest));
                    }
                }
            }
        }

        return pending;
    }

    /// <summary>Waits for the key's turn. End it with <see cref="Leave"/>.</summary>
    public ValueTask<Turn> EnterAsync(StoreKey place)
    {
        lock (_lock)
        {
            return BarOver(place) is { } bar ? EnterAfterAsync(bar, place) : QueueAsync(place);
        }
    }

    /// <summary>
    /// Waits for the key's turn like <see cref="EnterAsync"/>, but returns null if <see cref="BarAsync"/> has blocked the key. Callers that
    /// hold other turns would otherwise deadlock, since the block waits for those.
    /// </summary>
    public Task<Turn>? EnterUnlessBarredAsync(StoreKey place)
    {
        lock (_lock)
        {
            return BarOver(place) is null ? QueueAsync(place).AsTask() : null;
        }
    }

    /// <summary>
    /// Takes the key's turn if that needs no waiting. <paramref name="latest"/>: see <see cref="Latest"/>. End the turn with
    /// <see cref="Leave"/>. If the turn is already held, <paramref name="turn"/> is still set, so that its holder can recognize it.
    /// </summary>
    public bool TryEnter(in StoreKey place, [NotNullWhen(true)] out Turn? turn, out THeld? latest)
    {
        turn = null;
        latest = null;
        lock (_lock)
        {
            if (BarOver(place) is not null)
            {
                return false;
            }

            turn = TurnOf(place);
            if (turn.Taken)
            {
                return false;
            }

            latest = LatestOf(turn);
            turn.Taken = true;
            return true;
        }
    }

    /// <summary>
    /// Blocks changes of the keys that <paramref name="covers"/> selects, until <see cref="Lift"/>. Completes when none of them is being
    /// changed or written to the disk any more. They can then be removed all at once, and no change builds on what was there. Only one such
    /// block may exist at a time.
    /// </summary>
    public Task BarAsync(Func<StoreKey, bool> covers, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            Invariant.Require(_bar is null, "one at a time bars changes");
            _bar = new Bar(covers);
            SignalBarIfClear();
            return UntilClearAsync(_bar.Clear, cancellationToken);
        }
    }

    /// <summary>Starts tracking the keys that are written, removed during <see cref="BarAsync"/>, or found damaged.</summary>
    public WriteWatch Watch()
    {
        var watch = new WriteWatch(End);
        lock (_lock)
        {
            _watches.Add(watch);
        }

        return watch;

        void End(WriteWatch ended)
        {
            lock (_lock)
            {
                _watches.Remove(ended);
            }
        }
    }

    /// <summary>
    /// Notes that the record of a key is damaged. A write under way may have read the record before the damage, so that write is reported
    /// as following a failure.
    /// </summary>
    public void NoteRotted(StoreKey place)
    {
        lock (_lock)
        {
            Find(place, place.GetHashCode())?.HasRotted = true;
            TellWatches(place.Key);
        }
    }

    /// <summary>Lifts the block that <see cref="BarAsync"/> has set.</summary>
    public void Lift()
    {
        Bar? bar;
        lock (_lock)
        {
            bar = _bar;
            _bar = null;
            _watches.ForEach(static watch => watch.NoteAll());
        }

        bar?.Lifted.SetResult();
    }

    /// <summary>Returns the key's content after its pending writes; null if there are none, and the store is up to date.</summary>
    public THeld? Latest(Turn turn)
    {
        lock (_lock)
        {
            return LatestOf(turn);
        }
    }

    /// <summary>
    /// Ends the turn. <paramref name="written"/> or <paramref name="encoded"/>: the content that was handed to the store, if any was.
    /// Returns the number to pass to <see cref="WriteEnded(Turn, long, bool, out bool)"/> when that write ends.
    /// </summary>
    public long Leave(Turn turn, THeld? written, EncodedContent? encoded = null)
    {
        lock (_lock)
        {
            if (written is not null || encoded is not null)
            {
                turn.Latest = written;
                turn.Encoded = encoded;
                turn.WritesUnderway++;
                turn.Writes++;
            }

            var number = turn.Writes;
            Pass(turn);
            return number;
        }
    }

    /// <summary>
    /// Ends a turn in which a write has begun and succeeded, while no other write of the key was under way. Returns true if the write
    /// counts as following a failure (<see cref="NoteRotted"/>).
    /// </summary>
    public bool LeaveWritten(Turn turn)
    {
        lock (_lock)
        {
            var hasRotted = turn.HasRotted;
            turn.HasRotted = false;
            TellWatches(turn.Place.Key);
            Pass(turn);
            return hasRotted;
        }
    }

    /// <summary>
    /// Ends a write as <see cref="WriteEnded(Turn, long, bool, out bool)"/> does, for callers that do not track failures.
    /// </summary>
    public bool WriteEnded(Turn turn, long number) => WriteEnded(turn, number, isDone: true, out _);

    /// <summary>
    /// Notes that a write has arrived on the disk, or has failed. After the last write, the store has the content of the key. Returns false
    /// if another change of the key may be built on this write: one that began meanwhile, ended or not, since writes end in any order.
    /// </summary>
    /// <param name="turn">The key's turn.</param>
    /// <param name="number">The number that <see cref="Leave"/> returned.</param>
    /// <param name="isDone">True if the write is on the disk.</param>
    /// <param name="followsFailure">
    /// True if a completed write was built on a failed one, and so replaced a different record than its writer assumed. Reported at least
    /// once for each such write, after the store has decided on it. False positives are possible.
    /// </param>
    public bool WriteEnded(Turn turn, long number, bool isDone, out bool followsFailure)
    {
        lock (_lock)
        {
            TellWatches(turn.Place.Key);
            turn.WritesUnderway--;
            turn.Latest = turn.WritesUnderway == 0 ? null : LatestOf(turn);
            turn.Encoded = null;
            followsFailure = FollowsFailure(turn, number, isDone);
            followsFailure |= turn.HasRotted;
            turn.HasRotted &= !isDone;
            // While an earlier write is under way, the next change builds on the content after this one.
            var isLast = turn.Writes == number && !turn.Taken && turn.WritesUnderway == 0;
            ForgetIfIdle(turn);
            return isLast;
        }
    }

    private static THeld? LatestOf(Turn turn) => turn.Latest ??= turn.Encoded?.Decode(turn.Encoded.Value.Record);

    // Writes of a key take effect in order: once one has ended, the store has decided on all before it.
    private static bool FollowsFailure(Turn turn, long number, bool isDone)
    {
        var mayBeBuiltOn = turn.Writes > number || turn.Taken || turn.WritesUnderway > 0;
        if (!isDone && mayBeBuiltOn)
        {
            turn.FirstFailed = turn.FirstFailed == 0 ? number : Math.Min(turn.FirstFailed, number);
            turn.LastFailed = Math.Max(turn.LastFailed, number);
        }

        // A write up to the first failure has nothing to report if a pending write will report it, or if no write came after it.
        var hasNothingToReport = number <= turn.FirstFailed && (turn.WritesUnderway > 0 || turn.Writes == turn.FirstFailed);
        if (turn.FirstFailed == 0 || hasNothingToReport)
        {
            return false;
        }

        if (number > turn.LastFailed)
        {
            turn.FirstFailed = 0;
            turn.LastFailed = 0;
        }

        return true;
    }

    private void TellWatches(Key key)
    {
        for (var index = 0; index < _watches.Count; index++)
        {
            _watches[index].Note(key);
        }
    }

    private ValueTask<Turn> QueueAsync(in StoreKey place)
    {
        var turn = TurnOf(place);
        if (!turn.Taken)
        {
            turn.Taken = true;
            return new ValueTask<Turn>(turn);
        }

        var waiter = new TaskCompletionSource<Turn>(TaskCreationOptions.RunContinuationsAsynchronously);
        (turn.Waiting ??= new Queue<TaskCompletionSource<Turn>>()).Enqueue(waiter);
        return new ValueTask<Turn>(waiter.Task);
    }

    private Bar? BarOver(in StoreKey place) => _bar is { } bar && bar.Covers(place) ? bar : null;

    private ref Turn? FirstOf(int hash) => ref _turns[hash & (Buckets - 1)].First;

    private Turn? Find(in StoreKey place, int hash)
    {
        var turn = FirstOf(hash);
        while (turn is not null && (turn.Hash != hash || turn.Place != place))
        {
            turn = turn.Next;
        }

        return turn;
    }

    private Turn TurnOf(in StoreKey place)
    {
        var hash = place.GetHashCode();
        if (Find(place, hash) is not { } turn)
        {
            turn = _pool.TryPop(out var pooled) ? pooled : new Turn();
            turn.Place = place;
            turn.Hash = hash;
            turn.Next = FirstOf(hash);
            FirstOf(hash) = turn;
            _count++;
        }

        return turn;
    }

    // Gives a turn to the next change that waits for it, if there is one.
    private void Pass(Turn turn)
    {
        if (turn.Waiting is { Count: > 0 } waiting)
        {
            waiting.Dequeue().SetResult(turn);
            return;
        }

        turn.Taken = false;
        ForgetIfIdle(turn);
    }

    private static async Task UntilClearAsync(TaskCompletionSource clear, CancellationToken cancellationToken)
    {
        await using var _ = cancellationToken.UnsafeRegister(
            static (it, token) => ((TaskCompletionSource)it!).TrySetCanceled(token),
            clear
        );
        await clear.Task;
    }

    private async ValueTask<Turn> EnterAfterAsync(Bar bar, StoreKey place)
    {
        await bar.Lifted.Task;
        return await EnterAsync(place);
    }

    private void SignalBarIfClear()
    {
        if (_bar is { } bar && !IsAnyUnder(bar))
        {
            bar.Clear.TrySetResult();
        }
    }

    private bool IsAnyUnder(Bar bar)
    {
        foreach (var chain in _turns)
        {
            for (var turn = chain.First; turn is not null; turn = turn.Next)
            {
                if (bar.Covers(turn.Place))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private struct Chain
    {
        public Turn? First;
    }

    // The block that BarAsync sets. Clear completes when no covered key is in use, and Lifted when changes may go on.
    private sealed record Bar(Func<StoreKey, bool> Covers)
    {
        public TaskCompletionSource Clear { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Lifted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private void ForgetIfIdle(Turn turn)
    {
        if (turn.Taken || turn.WritesUnderway > 0)
        {
            return;
        }

        turn.FirstFailed = 0;
        turn.LastFailed = 0;
        ref var link = ref FirstOf(turn.Hash);
        while (link != turn)
        {
            link = ref link!.Next;
        }

        link = turn.Next;
        _count--;
        if (BarOver(turn.Place) is not null)
        {
            SignalBarIfClear();
        }

        turn.Place = default;
        turn.Next = null;
        turn.HasRotted = false;
        if (_pool.Count < PooledMax)
        {
            _pool.Push(turn);
        }
    }
}
