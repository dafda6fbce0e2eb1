using System.Collections.Concurrent;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>The leader's calls to the owners, of which it may be one. Safe to call from any thread.</summary>
internal sealed class OwnerCalls(
    CurrentCluster cluster,
    IPeers peers,
    Reach reach,
    Owner own,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
)
{
    private const int TimeoutsOfWaitMax = 8;

    /// <summary>The reply to an operation whose key no owner within reach can answer for. Its sender may merge it.</summary>
    public static readonly Reply OutOfReach = Errors.Of(
        ErrorCause.Unavailable,
        "No owner with the latest copy of the key can be reached; nothing was done. Try again when more nodes are up."
    );

    private static readonly Reply TooSlow = Errors.Of(ErrorCause.Busy, "The owners of the key are slow, or catching up; nothing was done.");

    private static readonly Reply NoCopy = Errors.Of(
        ErrorCause.Busy,
        "The key's only copy is damaged, or its owner is catching up; nothing was done. See `toystore status`."
    ) with
    {
        Code = RefusalCode.NoCopy,
    };

    private static readonly TimeSpan LongerWaitLasts = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<NodeId, Deadline> _slowUntil = new(); // owners that are asked last
    private volatile LongerWait? _longer; // null until no owner has answered a load within the long wait

    // The time that an owner gets once none has answered quickly.
    private TimeSpan LongWait => _longer is { } longer && !longer.Until.HasPassed(time) ? longer.Span : 2 * limits.Timeout;

    /// <inheritdoc cref="Owner.Peek"/>
    public Container? PeekOwn(Slot slot, Key key, long needed) => own.Peek(slot, key, needed);

    /// <summary>Asks one owner. Returns null if it has not answered in time.</summary>
    public async Task<OwnerAnswer?> AskAsync(NodeId owner, OwnerRequest request, Deadline deadline)
    {
        var now = cluster.Now;
        if (owner == now.Self)
        {
            await Task.Yield(); // leave the log's loop
            var answering = own.AnswerAsync(request).AsTask();
            return answering.IsCompleted || await Alarm.EndsBeforeAsync(answering, deadline, wheel) ? await answering : null;
        }

        var reply = await peers.CallAsync(owner, now.Epoch, new PeerRequest.ToOwner(request.Encode()), deadline, CancellationToken.None);
        return reply is PeerReply.OfLog(var bytes) ? OwnerAnswer.Decode(bytes) : null;
    }

    /// <summary>
    /// Reads records that have the same owners. Returns null for each that no owner answers for, and then the error. Once it has
    /// <paramref name="bytesMax"/>, it leaves the others null without an error.
    /// </summary>
    public async Task<(Container?[] Copies, Reply? Failure)> ReadAsync(List<WantedRecord> records, long bytesMax = long.MaxValue)
    {
        var bytes = 0L;
        var copies = new Container?[records.Count];
        var open = Enumerable.Range(0, records.Count).ToList();
        var failure = await AskInTurnAsync(
            Slot.Of(records[0].Key),
            () => new OwnerRequest.Read(open.ConvertAll(index => records[index])),
            answer =>
            {
                foreach (var (index, copy) in open.Zip((answer as OwnerAnswer.Copies)?.Each ?? []))
                {
                    copies[index] = copy;
                    bytes += copy is null ? 0 : ContainerCodec.SizeOf(copy);
                }

                var answered = open.RemoveAll(index => copies[index] is not null);
                return open.Count == 0 || bytes >= bytesMax ? LoadStep.Done
                    : answered > 0 ? LoadStep.Further
                    : LoadStep.Unanswered;
            }
        );
        return (copies, failure);
    }

    /// <summary>Asks one owner for the keys of some slots that have the same owners. Returns null if that fails.</summary>
    public async Task<IReadOnlyList<uint[]?>?> ReadNamesAsync(List<WantedSlot> slots)
    {
        var now = cluster.Now.Whole;
        var owner = now.Ring.AllOwners(slots[0].Slot).ToArray().MinBy(each => RankOf(now, each));
        try
        {
            var answer = await AskAsync(owner, new OwnerRequest.ReadNames(slots), Deadline.After(limits.Timeout, time));
            return answer is OwnerAnswer.Names(var each) && each.Count == slots.Count ? each : null;
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Reads all element records of a collection. Returns the error if that fails; otherwise null.</summary>
    /// <param name="collection">The collection.</param>
    /// <param name="take">Takes a record.</param>
    /// <param name="untilRoomAsync">Completes when there is memory for another page.</param>
    public async Task<Reply?> ReadElementsAsync(WantedRecord collection, Action<Key, Container> take, Func<ValueTask> untilRoomAsync)
    {
        var from = ReadOnlyMemory<byte>.Empty;
        while (true)
        {
            var failure = await AskInTurnAsync(Slot.Of(collection.Key), () => new OwnerRequest.ReadElements(collection, from), TakePage);
            if (failure is not null || from.IsEmpty)
            {
                return failure;
            }

            await untilRoomAsync();
        }

        LoadStep TakePage(OwnerAnswer answer)
        {
            if (answer is not OwnerAnswer.Elements(var records, var next))
            {
                return LoadStep.Unanswered;
            }

            foreach (var (key, container) in records)
            {
                take(key, container);
            }

            from = next;
            return LoadStep.Done;
        }
    }

    // Asks the owners of a slot one after the other, and again after a pause, for as long as the load gets further.
    private async Task<Reply?> AskInTurnAsync(Slot slot, Func<OwnerRequest> next, Func<OwnerAnswer, LoadStep> take)
    {
        var began = time.GetTimestamp();
        var patience = limits.Timeout / 4;
        for (var pause = FirstPause; ; pause = pause * 2 < PauseMax ? pause * 2 : PauseMax)
        {
            var now = cluster.Now.Whole;
            var all = now.Ring.AllOwners(slot).ToArray();
            var inReach = all.Where(owner => !reach.IsOutOfReach(now, owner)).OrderBy(owner => RankOf(now, owner)).ToList();
            var haveAllAnswered = true;
            foreach (var owner in inReach)
            {
                var step = LoadStep.Further;
                while (step == LoadStep.Further)
                {
                    var answer = await AskAsync(owner, next(), Deadline.After(patience, time));
                    step = answer is null ? LoadStep.Unanswered : take(answer);
                    if (step == LoadStep.Further)
                    {
                        began = time.GetTimestamp();
                    }

                    if (answer is null)
                    {
                        haveAllAnswered = false;
                        _slowUntil[owner] = Deadline.After(limits.Timeout, time);
                    }
                }

                if (step == LoadStep.Done)
                {
                    return null;
                }
            }

            // An owner in reach may only lack records that are on their way. After a moment it must be catching up from the others.
            var waited = time.GetElapsedTime(began);
            if (inReach.Count == 0 || (inReach.Count < all.Length && haveAllAnswered && waited > limits.Timeout / 4))
            {
                return OutOfReach;
            }

            if (all.Length == 1 && haveAllAnswered && waited > limits.Timeout / 4)
            {
                return NoCopy;
            }

            // The record may be large. With four owners or more, the short tries alone take the whole timeout.
            if (!haveAllAnswered && patience < limits.Timeout)
            {
                patience = LongWait;
            }
            else if (waited > limits.Timeout)
            {
                if (!haveAllAnswered)
                {
                    NoteTooShort(patience);
                }

                return TooSlow;
            }

            await Task.Delay(pause, time);
        }
    }

    // Disks that need longer for a page would otherwise never have their collections loaded.
    private void NoteTooShort(TimeSpan wait)
    {
        var next = Math.Min(2 * wait.Ticks, TimeoutsOfWaitMax * limits.Timeout.Ticks);
        _longer = new LongerWait(TimeSpan.FromTicks(next), Deadline.After(LongerWaitLasts, time));
    }

    private (bool IsSlow, bool IsFar, bool IsOther) RankOf(ClusterSnapshot now, NodeId owner) =>
        (
            !reach.IsUp(now, owner, Up.Likely) || (_slowUntil.TryGetValue(owner, out var until) && !until.HasPassed(time)),
            !now.IsNear(owner),
            owner != now.Self
        );

    private sealed record LongerWait(TimeSpan Span, Deadline Until);

    private enum LoadStep
    {
        Unanswered,
        Further,
        Done,
    }
}
