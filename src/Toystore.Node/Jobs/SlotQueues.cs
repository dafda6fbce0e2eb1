using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;
using Toystore.Core.Placement;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// A queue for each slot, whose items are worked on in batches, one batch at a time. An item that finds its slot idle begins on the
/// caller's thread, with those that arrive in the same round of its socket loop; later ones make the next batch. The callers bound the
/// number of items.
/// </summary>
/// <typeparam name="TItem">The work.</typeparam>
/// <typeparam name="TResult">The result of an item.</typeparam>
/// <param name="work">Works on a batch, and returns the results of its first items, at least one. The others begin the next batch.</param>
internal sealed class SlotQueues<TItem, TResult>(Func<Slot, TItem[], ValueTask<TResult[]>> work)
{
    private const int BatchItemsMax = 256;

    // Guards the dictionary and the chains in it. A slot in the dictionary is being worked on.
    private readonly Lock _lock = new();
    private readonly Dictionary<Slot, (Waiting? First, Waiting? Last)> _busy = [];

    /// <summary>Adds an item, and returns its result.</summary>
    public ValueTask<TResult> RunAsync(Slot slot, TItem item)
    {
        var waiting = new Waiting(item);
        bool isBusy;
        lock (_lock)
        {
            ref var chain = ref CollectionsMarshal.GetValueRefOrAddDefault(_busy, slot, out isBusy);
            chain.Last?.Next = waiting;
            chain = (chain.First ?? waiting, waiting);
        }

        if (!isBusy)
        {
            _ = WorkAsync(slot);
        }

        return waiting.Result;
    }

    private async Unawaited WorkAsync(Slot slot)
    {
        await SocketLoop.EndOfRound;
        while (Take(slot) is ({ } waiting, var items))
        {
            TResult[]? results = null;
            Exception? mistake = null;
            try
            {
                results = await work(slot, items);
            }
            catch (Exception problem)
            {
                mistake = problem; // it costs this batch, and not the slot
            }

            var ended = results?.Length ?? items.Length;
            for (var index = 0; index < ended; index++, waiting = waiting.Next!)
            {
                waiting.End(results is null ? default! : results[index], mistake);
            }

            if (ended < items.Length)
            {
                PutBack(slot, waiting, items.Length - ended);
            }
        }
    }

    private void PutBack(Slot slot, Waiting first, int count)
    {
        var last = first;
        for (; count > 1; count--)
        {
            last = last.Next!;
        }

        lock (_lock)
        {
            var later = _busy[slot];
            last.Next = later.First;
            _busy[slot] = (first, later.Last ?? last);
        }
    }

    // Returns the first waiter of the next batch, and the items of all. Null if none waits: the slot is idle then.
    private (Waiting? First, TItem[] Items) Take(Slot slot)
    {
        lock (_lock)
        {
            var (first, last) = _busy[slot];
            var count = 0;
            for (var next = first; next is not null && count < BatchItemsMax; next = next.Next)
            {
                count++;
            }

            if (count == 0)
            {
                _busy.Remove(slot);
                return (null, []);
            }

            var (items, rest) = (new TItem[count], first);
            for (var index = 0; index < count; index++, rest = rest.Next)
            {
                items[index] = rest!.Item;
            }

            _busy[slot] = (rest, rest is null ? null : last);
            return (first, items);
        }
    }

    // Unlike a task, it does not send a caller that has no synchronization context to the thread pool when a socket loop completes it.
    private sealed class Waiting(TItem item) : IValueTaskSource<TResult>
    {
        private ManualResetValueTaskSourceCore<TResult> _source;

        public TItem Item => item;

        public Waiting? Next { get; set; }

        public ValueTask<TResult> Result => new(this, _source.Version);

        public void End(TResult result, Exception? mistake)
        {
            if (mistake is null)
            {
                _source.SetResult(result);
            }
            else
            {
                _source.SetException(mistake);
            }
        }

        public TResult GetResult(short token) => _source.GetResult(token);

        public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _source.OnCompleted(continuation, state, token, flags);
    }
}
