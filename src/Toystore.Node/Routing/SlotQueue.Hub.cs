using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Routing;

/// <content>
/// The queue of the jobs for several slots. It too sends one batch at a time, so that many jobs share a round. But it stops waiting for a
/// <em>slow</em> batch, and goes on with the jobs of other clients in other slots. A slot is in one of its batches at a time, and a batch's
/// <see cref="Receipt"/> is in one of its own slots. So no batch overwrites the receipt of another that is under way.
/// </content>
internal sealed partial class SlotQueue
{
    private const int SlowBatchesMax = 8;
    private static readonly TimeSpan UntilSlow = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseBesideSlow = TimeSpan.FromMilliseconds(5);

    private List<SlowBatch>? _slow;

    /// <summary>Answers the last batch if its replies come soon. Otherwise a later <see cref="NextBatch"/> does.</summary>
    public async Task AnswerUnlessSlowAsync(Task<IReadOnlyList<Reply>> sending, TimeProvider time, TimerWheel wheel)
    {
        if (await Alarm.EndsBeforeAsync(sending, Deadline.After(UntilSlow, time), wheel))
        {
            Answer(await sending, time);
            return;
        }

        _batch.ForEach(static pending => pending.IsInSlowBatch = true);
        _slow ??= [];
        _slow.Add(new SlowBatch([.. _batch], sending));
        _batch.Clear();
        if (_slow.Count == SlowBatchesMax)
        {
            await Task.WhenAny(_slow.Select(static slow => slow.Sending));
        }
    }

    // Answers the slow batches that have ended. Returns what the others block; null if there are none.
    private Blocked? CollectSlowBatches(TimeProvider time)
    {
        if (_slow is not { Count: > 0 })
        {
            return null;
        }

        Blocked? blocked = null;
        foreach (var slow in _slow.ToArray())
        {
            if (slow.Sending.IsCompleted)
            {
                _slow.Remove(slow);
                End(slow, time);
                continue;
            }

            blocked ??= new Blocked();
            foreach (var pending in slow.Jobs)
            {
                blocked.Add(pending);
            }
        }

        return blocked;
    }

    private void End(SlowBatch slow, TimeProvider time)
    {
        _batch.AddRange(slow.Jobs);
        _batch.ForEach(static pending => pending.IsInSlowBatch = false);
        try
        {
            Answer(slow.Sending.GetAwaiter().GetResult(), time);
        }
        catch (Exception problem)
        {
            Fail(problem);
        }
    }

    private sealed record SlowBatch(PendingJob[] Jobs, Task<IReadOnlyList<Reply>> Sending);

    // The slots and the clients of the slow batches, and of the jobs that wait behind them.
    private sealed class Blocked
    {
        private readonly HashSet<Slot> _slots = [];
        private readonly HashSet<ClientState> _clients = [];

        public bool Stops(PendingJob pending) =>
            (pending.Job.Client is { } client && _clients.Contains(client)) || _slots.Overlaps(pending.Slots);

        public void Add(PendingJob pending)
        {
            _slots.UnionWith(pending.Slots);
            if (pending.Job.Client is { } client)
            {
                _clients.Add(client);
            }
        }
    }
}
