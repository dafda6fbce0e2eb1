using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <content>
/// Stores what the jobs have changed: as one set that is whole at each owner that takes it, or as several if it is too large. If that
/// fails, memory and the replies are taken back.
/// </content>
internal sealed partial class CommandWork
{
    private const int RecordsMax = 10_000;
    private const int SetBytesMax = 32 << 20;
    private const int LeftoversAtOnce = 500; // few, since clients' writes wait behind them

    private static readonly WriteOptions Options = new() { OmitsContext = true };
    private static readonly WriteOutcome NothingToStore = new WriteOutcome.Done(default, 0, default);

    private static readonly WriteOutcome PartlyStored = new WriteOutcome.Unknown(
        0,
        0,
        "The write is too large for one batch, and only a part of it is known to be stored."
    );

    private static readonly Reply Undone = Errors.Of(
        ErrorCause.Busy,
        "A write that ran together with this command could not be stored; this command changed nothing."
    );

    private readonly List<(JobRequest Request, int Index, bool HasChanged)> _uncommitted = []; // the replies that rest on a change
    private List<OrderNeededException>? _unsorted;
    private CommitPlan? _plan;
    private IEnumerator<PlannedWrite>? _leftovers;
    private WriteSet? _set; // the one that is being stored
    private bool _isProposed;
    private int _stored; // the number of the plan's writes before that set

    /// <inheritdoc/>
    protected override void Conclude(WriteOutcome? outcome)
    {
        NoteDots();
        outcome = outcome is WriteOutcome.Done || _stored == 0 ? outcome : PartlyStored;
        if (outcome is WriteOutcome.Done)
        {
            Announce();
            return;
        }

        // The lead has ended. The next round refuses the atomic operations, and runs the others without it.
        outcome = _isProposed && outcome is WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable } ? null : outcome;
        _plan?.Revert(_keys, mayBeStored: outcome is WriteOutcome.Unknown);
        foreach (var (request, index, hasChanged) in Enumerable.Reverse(_uncommitted))
        {
            if (outcome is null)
            {
                request.Replies.RemoveAt(index);
            }
            else
            {
                request.Replies[index] = hasChanged || _plan is null ? Errors.Of(outcome) : Undone;
            }
        }
    }

    /// <inheritdoc/>
    protected override void Close(bool hasFailed)
    {
        if (_writesLarge)
        {
            parts.LargeWrites.Leave();
        }

        _keys.End();
        foreach (var key in _keys.Keys)
        {
            if (hasFailed && key.Changes > 0)
            {
                parts.Cache.Remove(key.Key);
            }
        }

        _unsorted?.ForEach(Sort);
    }

    private static List<PlannedWrite> Next(IEnumerator<PlannedWrite> writes, int count)
    {
        var next = new List<PlannedWrite>();
        while (next.Count < count && writes.MoveNext())
        {
            next.Add(writes.Current);
        }

        return next;
    }

    // Returns the number of writes from an index on that fit into one set.
    private static int CountOfSet(List<PlannedWrite> all, int first, out long bytes)
    {
        var count = 0;
        for (bytes = 0; first + count < all.Count && count < RecordsMax && bytes < SetBytesMax; count++)
        {
            bytes += all[first + count].Key.Length + (all[first + count].Write.Value?.Bytes.Length ?? 0);
        }

        return count;
    }

    private static IEnumerable<(Slot, List<PlannedWrite>)> BySlot(IEnumerator<PlannedWrite> writes)
    {
        while (Next(writes, LeftoversAtOnce) is { Count: > 0 } some)
        {
            foreach (var group in some.GroupBy(static write => Slot.Of(write.Key)))
            {
                yield return (group.Key, [.. group]);
            }
        }
    }

    // Elements that are left when this fails show no more, and are purged once the floor has passed (CollectionTidier).
    private static async Unawaited RemoveAsync(LeaderParts parts, IEnumerator<PlannedWrite> leftovers)
    {
        var coordination = parts.Coordination;
        using (leftovers)
        {
            foreach (var (slot, some) in BySlot(leftovers))
            {
                await Task.Yield();
                var cluster = coordination.Cluster.Now;
                var deadline = Deadline.After(coordination.Limits.Timeout, coordination.Time);
                var set = new WriteSet([.. some.Select(each => each.PlaceIn(slot))], [.. some.Select(static each => each.Write)], Options)
                {
                    IsAtomic = false,
                    BeginBy = deadline,
                    Deadline = deadline,
                };
                if (cluster.Owns(slot) && await Commit.OfOneAsync(coordination, parts.Coordinator, cluster, set) is not WriteOutcome.Done)
                {
                    return;
                }
            }
        }
    }

    // Returns the ending for the last set of the changes, after it has stored those before it.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Ending> PlanAsync()
    {
        _plan = new CommitPlan(parts.Cache, parts.Coordination.Random, UnixTime.From(_keys.Now), parts.Floors, _cluster.Topology);
        _plan.Add(_keys);
        _leftovers = _plan.Leftovers?.GetEnumerator();
        if (_leftovers is not null)
        {
            _plan.Writes.AddRange(Next(_leftovers, Math.Min(LeftoversAtOnce, RecordsMax - _plan.Writes.Count)));
        }

        var isKnown = _plan.KnownRecords();
        var receipts = _hasReceiptToStore ? PlanReceipts(_plan.Writes) : 0;
        while (_stored < _plan.Writes.Count)
        {
            _set = NextSet(isKnown, _stored == 0 ? receipts : 0);
            var ending = await Authority.FinishAsync(_set);
            if (ending.Kind == EndingKind.Decided || _stored + _set.Places.Length == _plan.Writes.Count)
            {
                return Note(ending);
            }

            var storing = new AwaitedOutcome();
            EndingBatch.RunAlone(parts, _cluster, ending, storing);
            var outcome = await storing.Result;
            if (outcome is not WriteOutcome.Done)
            {
                return Ending.Decided(outcome);
            }

            NoteDots();
            _stored += _set.Places.Length;
        }

        return Note(Authority.Finish(NothingToStore, _deadline));
    }

    private Ending Note(Ending last)
    {
        _isProposed = last.Kind == EndingKind.Propose;
        return last;
    }

    private WriteSet NextSet(Predicate<Key>? isKnown, int receipts)
    {
        var all = _plan!.Writes;
        var count = receipts + CountOfSet(all, _stored + receipts, out var bytes);
        var (places, writes) = (new StoreKey[count], new Copies.ClientWrite[count]);
        for (var index = 0; index < count; index++)
        {
            (places[index], writes[index]) = (
                all[_stored + index].PlaceIn(Authority.SlotOf(all[_stored + index].Key)),
                all[_stored + index].Write
            );
        }

        var deadline = Deadline.After(parts.Coordination.Limits.TimeoutOf(bytes + (500L * count)), Time);
        return new WriteSet(places, writes, Options)
        {
            IsAtomic = _isAtomic,
            BeginBy = _stored == 0 ? _deadline : deadline,
            Deadline = deadline,
            IsKnown = isKnown,
        };
    }

    private void NoteDots()
    {
        for (var index = 0; index < _set?.Dots.Length; index++)
        {
            _plan!.Writes[_stored + index].Element?.Dot = _set.Dots[index];
        }
    }

    private void Announce()
    {
        if (_plan is not { } plan)
        {
            return;
        }

        foreach (var (key, cached) in plan.Changed)
        {
            if (Authority.SpansSlots && !_cluster.Owns(Slot.Of(key)))
            {
                parts.Wake(key);
            }

            if (cached is not null)
            {
                parts.Cache.NoteUse(cached);
            }
            else if (_keys.IfOpen(key) is StoredKey { Cached: not null })
            {
                parts.Cache.Remove(key);
            }

            if (cached is { Collection.Count: 0 })
            {
                parts.Tidier.Note(key);
            }
        }

        plan.Messages?.ForEach(parts.Publish);
        foreach (var (key, name) in CollectionsMarshal.AsSpan(plan.Events))
        {
            parts.Streams.Announce(key, name);
        }

        if (_leftovers is not null)
        {
            _ = RemoveAsync(parts, _leftovers);
        }
    }

    // The key counts as loading meanwhile, so that its jobs wait and no others do.
    private void Sort(OrderNeededException needed)
    {
        if (needed.Key is StoredKey { Cached: { Loading.IsCompleted: true } cached } && parts.Cache.Find(cached.Key) == cached)
        {
            cached.Loading = parts.LongWork.TryRunAsync(() => cached.Collection.OrderOf(needed.Order));
        }
    }
}
