using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Server;

/// <summary>
/// A limit on the memory that large values take at a time. A value without room waits for it, first come, first served. Small values are
/// not counted, because the number of requests bounds them.
/// </summary>
/// <param name="bytesMax">The limit, in bytes.</param>
/// <param name="time">The clock for the waiting time.</param>
/// <remarks>
/// .NET's <see cref="System.Threading.RateLimiting.ConcurrencyLimiter"/> does not fit: when the first in its queue gives up, those behind
/// it go on waiting, even if there is room for them.
/// </remarks>
internal sealed class ValueMemory(long bytesMax, TimeProvider time)
{
    /// <summary>
    /// The longest wait for room, 2 s by default. A request may wait twice, at the endpoint and for its turn at the store, and a client
    /// with a timeout of 5 s still gets the answer.
    /// </summary>
    public TimeSpan WaitTimeout { get; init; } = TimeSpan.FromSeconds(2);

    private const int SmallBytes = 64 * 1024;

    private readonly Lock _lock = new(); // guards _waiting and _taken
    private readonly LinkedList<Reservation> _waiting = new(); // at most one per request in progress, for as long as WaitTimeout
    private long _taken;
    private ValueMemory? _ofLocalKeys;

    /// <summary>True if a value of this length needs no room.</summary>
    public static bool IsSmall(long bytes) => bytes <= SmallBytes;

    /// <summary>
    /// Returns this room, or for a local key another one of half the size. A global value may hold its room while it waits for another
    /// region (regions.md, rule 4).
    /// </summary>
    public ValueMemory For(bool isLocal) =>
        isLocal
            ? _ofLocalKeys
                ?? LazyInitializer.EnsureInitialized(ref _ofLocalKeys, () => new(bytesMax / 2, time) { WaitTimeout = WaitTimeout })
            : this;

    /// <summary>
    /// Takes room for a value, or all room if the value is larger than that. Dispose of the result when the value is no longer needed.
    /// <paramref name="limit"/> is the longest wait, if it is shorter than <see cref="WaitTimeout"/>.
    /// </summary>
    public ValueTask<ValuePlace> TakeAsync(long bytes, TimeSpan? limit = null, CancellationToken cancellationToken = default)
    {
        if (IsSmall(bytes))
        {
            return new ValueTask<ValuePlace>(new ValuePlace(true, null));
        }

        var reservation = new Reservation(this, Math.Min(bytesMax, bytes));
        lock (_lock)
        {
            _waiting.AddLast(reservation);
            Grant();
        }

        return reservation.Granted.IsCompleted
            ? new ValueTask<ValuePlace>(new ValuePlace(true, reservation))
            : WaitAsync(reservation, limit < WaitTimeout ? limit.Value : WaitTimeout, cancellationToken);
    }

    /// <summary>
    /// Reads a key, and takes room for its values until their client has them. Their length is known only after the read. If there is no
    /// room, the values are released, and read again once there is, so that waiting requests hold no memory.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(ReadOutcome Outcome, ValuePlace Place)> ReadAsync(
        IToystore store,
        Key key,
        ReadOptions? options,
        CancellationToken cancellationToken
    )
    {
        var began = time.GetTimestamp();
        ReadOutcome? outcome = await store.GetAsync(key, options, cancellationToken);
        var bytes = BytesOf(outcome);
        if (IsSmall(bytes))
        {
            return (outcome, default);
        }

        var taking = TakeAsync(bytes, options?.Timeout is { } whole ? time.Left(whole, began) / 2 : null, cancellationToken);
        if (!taking.IsCompleted)
        {
            outcome = null;
        }

        var place = await taking;
        if (place.IsThere && outcome is not null)
        {
            return (outcome, place);
        }

        try
        {
            var rest = (options ?? new ReadOptions()) with
            {
                Timeout = options?.Timeout is { } all ? time.Left(all, began) : null,
                HasRoom = true,
            };
            return (
                place.IsThere ? await store.GetAsync(key, rest, cancellationToken) : new ReadOutcome.Overloaded(TimeSpan.FromSeconds(1)),
                place
            );
        }
        catch
        {
            place.Dispose();
            throw;
        }
    }

    private static long BytesOf(ReadOutcome outcome)
    {
        var bytes = 0L;
        for (var i = 0; outcome is ReadOutcome.Found found && i < found.Values.Count; i++)
        {
            bytes += found.Values[i].Bytes.Length;
        }

        return bytes;
    }

    private async ValueTask<ValuePlace> WaitAsync(Reservation reservation, TimeSpan limit, CancellationToken cancellationToken)
    {
        try
        {
            await reservation.Granted.WaitAsync(limit, time, cancellationToken);
        }
        catch (Exception end) when (end is TimeoutException or OperationCanceledException)
        {
            lock (_lock)
            {
                if (_waiting.Remove(reservation))
                {
                    Grant(); // the next ones may need less
                    return default;
                }
            }
        }

        return new ValuePlace(true, reservation);
    }

    private void GiveBack(long bytes)
    {
        lock (_lock)
        {
            _taken -= bytes;
            Grant();
        }
    }

    // Called in the lock. Admits the first in the queue, as long as there is room.
    private void Grant()
    {
        while (_waiting.First is { Value: var first } && first.Bytes <= bytesMax - _taken)
        {
            _taken += first.Bytes;
            _waiting.RemoveFirst();
            first.Grant();
        }
    }

    // Memory for one value: first awaited, then held until it is disposed of.
    private sealed class Reservation(ValueMemory memory, long bytes) : IDisposable
    {
        private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _isGivenBack;

        public long Bytes => bytes;

        public Task Granted => _granted.Task;

        public void Grant() => _granted.SetResult();

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isGivenBack, 1) == 0)
            {
                memory.GiveBack(bytes);
            }
        }
    }
}

/// <summary>The room for one value.</summary>
/// <param name="IsThere">False if there was no memory.</param>
/// <param name="Lease">The grant to give back; null if the value is not counted.</param>
internal readonly record struct ValuePlace(bool IsThere, IDisposable? Lease) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => Lease?.Dispose();
}
