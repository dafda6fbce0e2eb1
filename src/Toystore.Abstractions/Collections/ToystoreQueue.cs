using System.Diagnostics.CodeAnalysis;
using Toystore.Core;

namespace Toystore.Collections;

/// <summary>
/// A list that is used first in, first out. An item is dequeued at most once: one whose dequeue has an unknown outcome, or whose worker
/// dies, is lost. For jobs that must not be lost, use a work queue.
/// </summary>
/// <remarks>
/// A worker waits with a command that removes nothing (<c>BLMOVE</c> from the head of the list to its head), and then pops. So if its node
/// dies during the wait, it knows that no item was lost, and goes on waiting. With <c>BLPOP</c> it could not know.
/// </remarks>
[SuppressMessage("Naming", "CA1711", Justification = "It is a queue, but its members are asynchronous.")]
public sealed class ToystoreQueue<T> : TypedCollection<T>
{
    private const int BadItemsBeforePause = 10;

    // A request that may take an item is never cancelled, so a wait is made of short ones.
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(30);

    private int _badItemsInARow;
    private volatile bool _lastPopFoundItem; // only a hint, which saves a busy worker the wait

    internal ToystoreQueue(IToystore store, Key key, ObjectFormat<T> format)
        : base(store, key, format, CollectionType.List) { }

    /// <summary>Adds an item at the end. Returns the new length.</summary>
    public ValueTask<long> EnqueueAsync(T item, CancellationToken cancellationToken = default) =>
        NumberAsync("RPUSH", [BytesOf(item)], cancellationToken);

    /// <summary>Removes the first item, atomically, and waits for one if the queue is empty. Cancelling may take a second.</summary>
    /// <exception cref="ToystoreException">
    /// No node can be reached at the start, the queue has been unavailable for 30 s, or the outcome of a pop is unknown. Or the item cannot
    /// be deserialized (<see cref="ToystoreError.WrongType"/>); it is then moved to the end of the queue.
    /// </exception>
    public async ValueTask<T> DequeueAsync(CancellationToken cancellationToken = default) =>
        (await TryDequeueAsync(Timeout.InfiniteTimeSpan, cancellationToken)).Item!;

    /// <summary>Removes the first item, atomically, and waits up to <paramref name="wait"/> for one.</summary>
    /// <exception cref="ToystoreException">As for <see cref="DequeueAsync"/>, or the queue is unavailable when the wait ends.</exception>
    public async ValueTask<(bool Found, T? Item)> TryDequeueAsync(TimeSpan wait = default, CancellationToken cancellationToken = default)
    {
        var limit = wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait;
        var outcome = limit < WaitMin ? await PopAsync(cancellationToken) : await PopWithinAsync(limit, cancellationToken);
        return outcome switch
        {
            CommandOutcome.Text(var bytes) => (true, await DeserializeOrRequeueAsync(bytes)),
            CommandOutcome.Nothing => (false, default),
            _ => throw ToystoreException.Of(Key, outcome),
        };
    }

    /// <summary>Returns all items in their order, without removing them. They are read page by page.</summary>
    public IAsyncEnumerable<T> AllAsync(CancellationToken cancellationToken = default) =>
        ElementsAsync(cancellationToken).Select(element => ObjectOf(element.Value));

    private async ValueTask<CommandOutcome> PopWithinAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        var began = Time.GetTimestamp();
        var lastAnswered = began;
        var outcome = await (_lastPopFoundItem ? PopAsync(cancellationToken) : WaitAndPopAsync(limit, cancellationToken));
        if (outcome is CommandOutcome.NotDone { IsUnreachable.Value: true })
        {
            return outcome;
        }

        while (limit - Time.GetElapsedTime(began) >= WaitMin)
        {
            switch (outcome)
            {
                case CommandOutcome.Nothing:
                    lastAnswered = Time.GetTimestamp();
                    break;
                case CommandOutcome.NotDone { Reason: NotDoneReason.Unavailable or NotDoneReason.Overloaded }
                    when Time.GetElapsedTime(lastAnswered) < OutageMax:
                    await Task.Delay(RetryPause, Time, cancellationToken);
                    break;
                default:
                    return outcome;
            }

            outcome = await WaitAndPopAsync(limit - Time.GetElapsedTime(began), cancellationToken);
        }

        return outcome;
    }

    private async ValueTask<CommandOutcome> WaitAndPopAsync(TimeSpan left, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var seconds = Math.Clamp(left.TotalSeconds, WaitMin.TotalSeconds, Slice.TotalSeconds);
        var waited = await WaitForItemAsync(seconds, cancellationToken);
        switch (waited)
        {
            case CommandOutcome.Text:
                return await PopAsync(cancellationToken);
            case CommandOutcome.Unknown(var detail):
                return new CommandOutcome.NotDone(NotDoneReason.Unavailable, detail); // whether it ran or not, the list is the same
            case CommandOutcome.Nothing or CommandOutcome.NotDone { Reason: NotDoneReason.Unavailable or NotDoneReason.Overloaded }:
                return waited;
            default:
                // The user may not move items, or the list is full.
                var popped = await TryRunAsync("BLPOP", [seconds], cancellationToken);
                return popped is CommandOutcome.Many([_, var item]) ? item : popped;
        }
    }

    private async ValueTask<CommandOutcome> WaitForItemAsync(double seconds, CancellationToken cancellationToken)
    {
        Untraced.Begin();
        return await TryRunAsync("BLMOVE", [Databases.NameOf(Key), "LEFT", "LEFT", seconds], cancellationToken);
    }

    private async ValueTask<CommandOutcome> PopAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var outcome = await TryRunAsync("LPOP", [], cancellationToken);
        _lastPopFoundItem = outcome is CommandOutcome.Text;
        return outcome;
    }

    // A bad item goes to the end, where it blocks no others. This cannot be cancelled, since that would lose the item.
    private async ValueTask<T> DeserializeOrRequeueAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var item = ObjectOf(bytes);
            _badItemsInARow = 0;
            return item;
        }
        catch (Exception problem) // converters and constructors may throw anything
        {
            var isRequeued = await TryRunAsync("RPUSH", [bytes], CancellationToken.None) is CommandOutcome.Number;
            if (Interlocked.Increment(ref _badItemsInARow) > BadItemsBeforePause)
            {
                await Task.Delay(RetryPause, Time, CancellationToken.None); // a worker that logs and goes on must not spin
            }

            var fate = isRequeued ? "It was moved to the end of the queue" : "It was removed, and putting it back may have failed";
            var cause = (problem as ToystoreException)?.InnerException ?? problem;
            throw new ToystoreException(
                $"An item of {Key} is not a {typeof(T).Name} in JSON. {fate}. UnreadableBytes has a copy. {cause.Message}",
                mayBeDone: !isRequeued,
                cause
            )
            {
                Reason = ToystoreError.WrongType,
                Key = Key,
                UnreadableBytes = bytes,
            };
        }
    }
}
