using System.Runtime.InteropServices;
using Toystore.Core.Placement;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Collections;

/// <summary>
/// A queue for each slot, whose items are worked on in batches, one batch at a time. An item that finds its slot idle begins on the
/// caller's thread, with those that arrive in the same round of its socket loop; later ones make the next batch. The callers bound the
/// number of items.
/// </summary>
/// <typeparam name="TItem">The work.</typeparam>
/// <typeparam name="TResult">The result of an item.</typeparam>
/// <param name="work">Works on a batch, and returns a result for each item.</param>
internal sealed class SlotQueues<TItem, TResult>(Func<Slot, List<TItem>, ValueTask<TResult[]>> work)
{
    private const int BatchItemsMax = 256;

    // Guards the dictionary and the queues in it. A slot in the dictionary is being worked on.
    private readonly Lock _lock = new();
    private readonly Dictionary<Slot, Queue<Waiting>> _busy = [];

    /// <summary>Adds an item, and returns its result.</summary>
    public Task<TResult> RunAsync(Slot slot, TItem item)
    {
        var waiting = new Waiting(item);
        bool isFirst;
        lock (_lock)
        {
            ref var queue = ref CollectionsMarshal.GetValueRefOrAddDefault(_busy, slot, out var isBusy);
            (queue ??= new Queue<Waiting>()).Enqueue(waiting);
            isFirst = !isBusy;
        }

        if (isFirst)
        {
            _ = WorkAsync(slot);
        }

        return waiting.Task;
    }

    private async Unawaited WorkAsync(Slot slot)
    {
        await SocketLoop.EndOfRound;
        while (Next(slot) is { } batch)
        {
            TResult[]? results = null;
            Exception? mistake = null;
            try
            {
                results = await work(slot, batch.ConvertAll(static waiting => waiting.Item));
            }
            catch (Exception problem)
            {
                mistake = problem; // it costs this batch, and not the slot
            }

            for (var index = 0; index < batch.Count; index++)
            {
                _ = results is null ? batch[index].TrySetException(mistake!) : batch[index].TrySetResult(results[index]);
            }
        }
    }

    private List<Waiting>? Next(Slot slot)
    {
        lock (_lock)
        {
            if (_busy[slot] is not { Count: > 0 } queue)
            {
                _busy.Remove(slot);
                return null;
            }

            var batch = new List<Waiting>(Math.Min(queue.Count, BatchItemsMax));
            while (batch.Count < BatchItemsMax && queue.TryDequeue(out var next))
            {
                batch.Add(next);
            }

            return batch;
        }
    }

    private sealed class Waiting(TItem item) : TaskCompletionSource<TResult>
    {
        public TItem Item => item;
    }
}
