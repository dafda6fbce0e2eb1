using Toystore.Core;

namespace Toystore.Server;

/// <summary>
/// The store as the endpoints use it: only a few large values are written or read at a time, and others wait for their turn. A value on its
/// way to its owners is in memory about six times: as it was received, as a record, as frames to the others, and for the disk. More values
/// at once would only wait in later queues, or be refused there.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="time">The clock for the waiting time.</param>
/// <param name="bytesOf">Returns the length of a key's value, or 0 if that is small or unknown; null if no lengths are known.</param>
internal sealed class SpacedValues(IToystore store, TimeProvider time, Func<Key, int>? bytesOf = null) : DelegatingToystore(store)
{
    private readonly ValueMemory _room = new(MemoryBudgets.OfProcess.ValuesBeingWritten, time);

    // Reads may wait longer, because no slow client holds up their turns, but not as long as a client with a timeout of 5 s.
    private readonly ValueMemory _reads = new(MemoryBudgets.OfProcess.ValuesBeingWritten, time) { WaitTimeout = TimeSpan.FromSeconds(4) };

    /// <summary>The test whether a key is local.</summary>
    public Predicate<Key> IsLocal { get; init; } = static _ => false;

    /// <inheritdoc/>
    public override ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        options is not { HasRoom: true } && bytesOf?.Invoke(key) is { } bytes && !ValueMemory.IsSmall(bytes)
            ? GetLargeAsync(key, bytes, options, cancellationToken)
            : base.GetAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        ValueMemory.IsSmall(value.Bytes.Length)
            ? base.PutAsync(key, value, options, cancellationToken)
            : PutLargeAsync(key, value, options, cancellationToken);

    private async ValueTask<ReadOutcome> GetLargeAsync(Key key, int bytes, ReadOptions? options, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        using var place = await _reads.For(IsLocal(key)).TakeAsync(bytes, options?.Timeout / 2, cancellationToken);
        return place.IsThere
            ? await base.GetAsync(
                key,
                options?.Timeout is { } all ? options with { Timeout = time.Left(all, began) } : options,
                cancellationToken
            )
            : new ReadOutcome.Overloaded(TimeSpan.FromSeconds(1));
    }

    private async ValueTask<WriteOutcome> PutLargeAsync(Key key, Value value, WriteOptions? options, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var room = _room.For(IsLocal(key));
        using var place = await room.TakeAsync(value.Bytes.Length, options?.Timeout / 2, cancellationToken); // the other half is for the write itself
        return place.IsThere
            ? await base.PutAsync(
                key,
                value,
                options?.Timeout is { } all ? options with { Timeout = time.Left(all, began) } : options,
                cancellationToken
            )
            : new WriteOutcome.NotDone(
                NotDoneReason.Overloaded,
                "The write timed out behind other large values. Send it again after a moment."
            );
    }
}
