using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>
/// The slots in which this node has answered without the log, so that the log may lack what its clients have written or seen. Their
/// operations wait until the owners have delivered. Safe to call from any thread.
/// </summary>
/// <remarks>
/// An owner <em>delivers</em> by sending the log the versions that it has got from outside it (<see cref="OutsideDelivery"/>).
/// Each node tracks its own slots, since the leader cannot know which keys the other side of a partition has written.
/// </remarks>
internal sealed class MergedSlots(
    LogClients logs,
    OwnerCalls owners,
    Reach reach,
    CurrentCluster cluster,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
)
{
    private static readonly TimeSpan AnswerWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10); // an owner that cannot deliver must not stop the log

    private readonly Lock _lock = new(); // guards the fields below
    private SlotSet _merged = new();
    private SlotSet _mergedSinceAsking = new();
    private Task<SlotSet>? _asking; // the last survey of the owners
    private Deadline? _givesUpAt; // null until the first survey after a merge
    private bool _hasAny; // also read without the lock

    /// <summary>Notes that a request has ended without the log. Call it before the client gets the answer.</summary>
    public void Note(Slot slot)
    {
        // A leader that has refused a write for lack of W owners refuses its delivery too, so each such write would stop the slot.
        var now = cluster.Now;
        var needed = logs.For(slot).Finder.Route is null ? 1 : now.Ring.QuorumsOf(slot).Writes;
        if (OwnersInReach(now, slot).Count() < needed)
        {
            return;
        }

        lock (_lock)
        {
            _merged.Add(slot);
            _mergedSinceAsking.Add(slot);
            _givesUpAt = null;
            _hasAny = true;
        }
    }

    /// <summary>True if some operations must not go to the log before <see cref="TryDeliverAsync"/>.</summary>
    public bool HoldUp(Operation[] operations)
    {
        if (!Volatile.Read(ref _hasAny))
        {
            return false;
        }

        lock (_lock)
        {
            return MayUse(operations, _merged);
        }
    }

    /// <summary>Has the owners deliver what some operations must see. False if the log is not in reach, or they need more time.</summary>
    public async ValueTask<bool> TryDeliverAsync(Operation[] operations, LeaderFinder finder)
    {
        if ((finder.Route ?? await finder.FindAsync()) is null)
        {
            return false;
        }

        // A survey that is under way may have begun before the last merge. Later merges are concurrent with the operations.
        var until = Deadline.After(limits.Timeout / 2, time);
        for (var surveys = 1; HoldUp(operations); surveys++)
        {
            var asking = JoinSurvey();
            if (!await Alarm.EndsBeforeAsync(asking, until, wheel))
            {
                return false;
            }

            if (surveys > 1 && !MayUse(operations, await asking))
            {
                break;
            }
        }

        return true;
    }

    // The deliveries themselves never wait. An operation without keys may use any slot.
    private static bool MayUse(Operation[] operations, SlotSet slots) =>
        Array.Exists(operations, operation =>
            !RecordCommands.IsSync(operation)
            && (KeysOf(operation) is { Count: > 0 } keys ? keys.Exists(key => slots.Contains(Slot.Of(key))) : slots.Count > 0)
        );

    private static List<Key> KeysOf(Operation operation) =>
        !operation.IsTransaction && Operation.CommandOf(operation.Commands[0]).Name == NodeCommands.Values
            ? GatheredGets.KeysIn(operation.Commands[0][1])
            : [.. operation.Keys];

    private Task<SlotSet> JoinSurvey()
    {
        lock (_lock)
        {
            if (_asking is null or { IsCompleted: true })
            {
                _mergedSinceAsking = new SlotSet();
                _givesUpAt ??= Deadline.After(WaitMax, time);
                _asking = SurveyAsync(_merged.ToArray(), _givesUpAt.Value);
            }

            return _asking;
        }
    }

    // Returns the slots that have yet to be delivered.
    private async Task<SlotSet> SurveyAsync(Slot[] slots, Deadline givesUpAt)
    {
        await Task.Yield(); // leave the lock
        var now = cluster.Now;
        var asked = slots.SelectMany(slot => OwnersInReach(now, slot)).Distinct().ToList();
        var deadline = Deadline.After(AnswerWait, time);
        var answers = await Task.WhenAll(asked.Select(owner => owners.AskAsync(owner, OwnerRequest.Deliver.Instance, deadline)));
        var answerOf = asked.Zip(answers).ToDictionary();
        var left = new SlotSet(givesUpAt.HasPassed(time) ? [] : slots.Where(slot => !IsDelivered(now, slot, answerOf)));
        lock (_lock)
        {
            _merged = left.Union(_mergedSinceAsking);
            _hasAny = _merged.Count > 0;
        }

        if (left.Count > 0)
        {
            await Task.Delay(AfterFailure, time);
        }

        return left;
    }

    // A write that W owners have is in the log if fewer than W have failed to deliver. Nobody waits for an owner that is out of reach.
    private static bool IsDelivered(ClusterSnapshot now, Slot slot, Dictionary<NodeId, OwnerAnswer?> answerOf)
    {
        var failed = Array.FindAll(now.Whole.Ring.AllOwners(slot).ToArray(), owner =>
            answerOf.GetValueOrDefault(owner) is not OwnerAnswer.Undelivered(var slots) || slots.Contains(slot)
        );
        return failed.Length < now.Ring.QuorumsOf(slot).Writes || !Array.Exists(failed, answerOf.ContainsKey);
    }

    private IEnumerable<NodeId> OwnersInReach(ClusterSnapshot now, Slot slot) =>
        now.Whole.Ring.AllOwners(slot).ToArray().Where(owner => !reach.IsOutOfReach(now, owner));
}
