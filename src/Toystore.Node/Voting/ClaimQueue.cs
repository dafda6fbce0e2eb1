using System.Diagnostics;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// Limits the attempts to get ballots that are under way. Callers that have to wait share the next attempt, so a burst makes elections
/// larger instead of more numerous. The work that waits for ballots bounds the queue. Safe to call from any thread.
/// </summary>
/// <param name="attemptsMax">The number of attempts that run at a time.</param>
/// <param name="attempt">Gets and recovers the ballots of some slots, and returns a claim for each.</param>
/// <param name="time">The clock.</param>
internal sealed class ClaimQueue(
    int attemptsMax,
    Func<ClusterSnapshot, List<Slot>, Deadline, Task<Dictionary<Slot, Claim>>> attempt,
    TimeProvider time
)
{
    private const int SharedSlotsMax = 2048; // one caller may bring more

    private readonly Lock _lock = new(); // guards both fields below, and the batches while they wait
    private readonly List<Batch> _waiting = [];
    private int _running;

    /// <summary>
    /// Makes one attempt for some slots. The timeout begins with the attempt. <paramref name="mayShare"/>: false if other callers
    /// must not depend on these slots.
    /// </summary>
    public Task<ClaimAttempt> AttemptAsync(ClusterSnapshot cluster, IReadOnlyCollection<Slot> slots, TimeSpan timeout, bool mayShare)
    {
        Batch batch;
        lock (_lock)
        {
            if (mayShare && _waiting.Find(each => each.HasRoomFor(cluster, slots.Count)) is { } shared)
            {
                return shared.Join(slots, timeout);
            }

            batch = new Batch(cluster, mayShare);
            if (_running == attemptsMax)
            {
                _waiting.Add(batch);
                return batch.Join(slots, timeout);
            }

            _running++;
        }

        var result = batch.Join(slots, timeout);
        _ = RunAsync(batch);
        return result;
    }

    private async Unawaited RunAsync(Batch first)
    {
        for (var batch = first; batch is not null; batch = TakeNext())
        {
            try
            {
                var began = time.GetTimestamp();
                var claims = await attempt(batch.Cluster, [.. batch.Slots.Distinct()], Deadline.After(batch.Timeout, time));
                batch.Callers.ForEach(caller => caller.SetResult(new ClaimAttempt(claims, began)));
            }
            catch (Exception problem)
            {
                batch.Callers.ForEach(caller => caller.TrySetException(problem));
            }

            Activity.Current = null; // later attempts are not part of the first caller's trace
        }
    }

    private Batch? TakeNext()
    {
        lock (_lock)
        {
            if (_waiting is not [var next, ..])
            {
                _running--;
                return null;
            }

            _waiting.RemoveAt(0);
            return next;
        }
    }

    private sealed class Batch(ClusterSnapshot cluster, bool isShared)
    {
        public ClusterSnapshot Cluster => cluster;

        public List<Slot> Slots { get; } = [];

        public TimeSpan Timeout { get; private set; }

        // Each caller has its own task, since a task continues only its first awaiter on the same thread.
        public List<TaskCompletionSource<ClaimAttempt>> Callers { get; } = [];

        public bool HasRoomFor(ClusterSnapshot other, int slots) =>
            isShared && ReferenceEquals(cluster, other) && Slots.Count + slots <= SharedSlotsMax;

        public Task<ClaimAttempt> Join(IEnumerable<Slot> slots, TimeSpan timeout)
        {
            Slots.AddRange(slots);
            if (timeout > Timeout)
            {
                Timeout = timeout;
            }

            Callers.Add(new());
            return Callers[^1].Task;
        }
    }
}

/// <summary>The result of an attempt of a <see cref="ClaimQueue"/>.</summary>
/// <param name="Claims">The claim of each slot, including those of other callers.</param>
/// <param name="Began">The timestamp at which the attempt left the queue.</param>
internal readonly record struct ClaimAttempt(Dictionary<Slot, Claim> Claims, long Began);
