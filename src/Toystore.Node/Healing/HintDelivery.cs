using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Delivers hints to the owners that missed the writes, once these can be reached: page by page, in the order of the disk, at the pace that
/// the receiver grants (<see cref="HintPace"/>). A hint is removed when the owner has merged it with an fsync, unless it has changed
/// meanwhile. If the owner no longer owns the slot, or is no longer a member, the present owners get the hint. A distant owner gets
/// many pages at a time (<see cref="HintWindow"/>).
/// </summary>
/// <remarks>
/// A <em>pass</em> is one walk through all hints for an owner, and each owner has at most one at a time. A check every second begins the
/// passes that are due; there are no checks while there are no hints. All members with hints for an owner that comes back would begin at
/// the same moment, so each one waits for a random time first. A pass in which something failed is followed by a pause, which doubles as
/// long as nothing is delivered. The calls go straight to the links, whatever the failure detector says of the owner, since no client waits
/// for them.
/// </remarks>
internal sealed partial class HintDelivery(
    HintStore hintStore,
    Replica replica,
    IPeers links,
    Func<NodeId, PeerHealth> health,
    Func<ClusterSnapshot> cluster,
    HintLimits limits,
    Foreground foreground,
    NodeCounters counters,
    NodeRandom random,
    TimeProvider time,
    ILogger logger
) : IBackgroundJob
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StartSpread = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan UnreadableMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _loaded = new();
    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<NodeId, DeliveryState> _states = [];
    private ITimer? _timer;
    private Task _check = Task.CompletedTask;
    private bool _isArmed;
    private long _unreadableSince;

    /// <summary>Completes when the hints on the disk have been counted.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>Counts the hints on the disk, and starts to deliver.</summary>
    public void Start()
    {
        lock (_lock)
        {
            _timer = time.CreateTimer(static delivery => ((HintDelivery)delivery!).Woken(), this, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            _isArmed = true;
        }

        hintStore.Kept += Arm;
    }

    /// <summary>Stops, and ends what is under way.</summary>
    public async ValueTask DisposeAsync()
    {
        hintStore.Kept -= Arm;
        _stopping.Cancel();
        Task[] underway;
        lock (_lock)
        {
            _timer?.Dispose();
            _timer = null;
            underway = [_check, .. _states.Values.Select(state => state.Pass)];
        }

        await Task.WhenAll(underway);
        _stopping.Dispose();
    }

    /// <summary>
    /// True while the writes that an owner missed are on their way from here, and the owner takes them: then no exchange need look for
    /// them.
    /// </summary>
    public bool IsBringing(NodeId target)
    {
        if (hintStore.TallyOf(target).Count == 0)
        {
            return false;
        }

        lock (_lock)
        {
            return _states.TryGetValue(target, out var state) && state.Failures == 0;
        }
    }

    private void Arm()
    {
        lock (_lock)
        {
            if (!_isArmed && _timer is not null)
            {
                _isArmed = true;
                _timer.Change(Tick, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Woken()
    {
        lock (_lock)
        {
            if (_timer is not null)
            {
                _check = CheckAsync();
            }
        }
    }

    private async Task CheckAsync()
    {
        await Task.Yield();
        try
        {
            if (hintStore.IsLoaded || await LoadAsync())
            {
                _loaded.TrySetResult();
                foreach (var tally in hintStore.Tallies())
                {
                    BeginPassIfDue(tally);
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            return;
        }
        catch (ObjectDisposedException)
        {
            return; // the store was closed meanwhile
        }

        lock (_lock)
        {
            var finished = _states
                .Where(each => each.Value.Pass.IsCompleted && hintStore.TallyOf(each.Key).Count == 0)
                .Select(each => each.Key)
                .ToList();
            foreach (var gone in finished)
            {
                _states.Remove(gone);
            }

            _isArmed = !hintStore.IsLoaded || hintStore.Any;
            if (_isArmed)
            {
                _timer?.Change(Tick, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private async Task<bool> LoadAsync()
    {
        if (await hintStore.LoadAsync(_stopping.Token))
        {
            return true;
        }

        return IsUnreadableForLong(ref _unreadableSince)
            && await hintStore.SalvageAsync([.. cluster().Topology.Members.ToArray().Select(member => member.Id)], _stopping.Token);
    }

    // Begins a pass for an owner if there is a reason to.
    private void BeginPassIfDue(HintTally tally)
    {
        var isMember = cluster().Ring.Member(tally.Target) is not null;
        var isAway = isMember && tally.Target != cluster().Self && health(tally.Target).State == PeerState.Refusing;
        lock (_lock)
        {
            if (!_states.TryGetValue(tally.Target, out var state))
            {
                _states.Add(tally.Target, state = new DeliveryState());
            }

            if (!state.Pass.IsCompleted || _timer is null)
            {
                return;
            }

            state.HasBeenAway |= isAway;
            var mustSweep = UnixTime.From(time.GetUtcNow()) - tally.Oldest > limits.AgeMax && state.SweepFrom.HasPassed(time);
            if (isAway && !mustSweep && hintStore.Doubted(tally.Target).Count == 0)
            {
                // Remembered, so that the owner's return is noticed.
                state.WasAway = true;
                return;
            }

            if (!isAway && state.WasAway)
            {
                state.WasAway = false;
                state.Failures = 0;
                state.From = Deadline.After(StartSpread * (random.Below(1024) / 1024.0), time);
            }

            if (isAway || state.From.HasPassed(time))
            {
                state.SweepFrom = Deadline.After(limits.AgeMax / 16, time);
                state.Pass = PassAsync(tally, state, isAway);
            }
        }
    }

    private async Task PassAsync(HintTally tally, DeliveryState state, bool isAway)
    {
        await Task.Yield();
        try
        {
            foreach (var slot in hintStore.Doubted(tally.Target))
            {
                await hintStore.RecountAsync(tally.Target, slot, _stopping.Token);
            }

            if (!isAway && !state.HasLoggedStart)
            {
                state.HasLoggedStart = true;
                if (cluster().Ring.Member(tally.Target) is null)
                {
                    logger.Reroutes(tally.Target, tally.Count);
                }
                else
                {
                    logger.Begins(tally.Target, tally.Count);
                }
            }

            var delivered = state.Delivered;
            state.Window = new HintWindow();
            var isDone = isAway ? await WalkAsync(tally.Target, state, SweepAsync) : await WalkAsync(tally.Target, state, DeliverAsync);
            if (isDone && !isAway)
            {
                state.Failures = 0;
                await RecountRestAsync(tally.Target);
                if (hintStore.TallyOf(tally.Target).Count == 0)
                {
                    state.HasLoggedStart = false;
                    logger.Delivered(tally.Target, state.Delivered);
                    state.Delivered = 0;
                }
            }
            else if (!isAway)
            {
                if (state.Delivered > delivered)
                {
                    state.Failures = 0;
                }

                var pause = PauseMin * Math.Pow(2, Math.Min(state.Failures++, 5));
                state.From = Deadline.After((pause < PauseMax ? pause : PauseMax) * (0.5 + (random.Below(1024) / 2048.0)), time);
            }
        }
        catch (Exception end)
            when (end is ObjectDisposedException || (end is OperationCanceledException && _stopping.IsCancellationRequested))
        {
            // The node stops.
        }
    }

    // Recounts the hints that are left after a pass without failures. They arrived during the pass, and the counts know their age only
    // roughly.
    private async Task RecountRestAsync(NodeId target)
    {
        foreach (var slot in hintStore.SlotsOf(target))
        {
            await hintStore.RecountAsync(target, slot, _stopping.Token);
        }
    }

    // Visits all hints for an owner, page by page. True if nothing failed.
    private async Task<bool> WalkAsync(
        NodeId target,
        DeliveryState state,
        Func<NodeId, DeliveryState, IReadOnlyList<StoreRecord>, Task<PageEnd>> visit
    )
    {
        StoreKey? after = null;
        var underway = new Queue<(Task<PageEnd> End, long Bytes)>();
        var isWhole = true;
        try
        {
            while (!_stopping.IsCancellationRequested)
            {
                var hints = state.Window.PageHints(backlog: state.HasBeenAway ? hintStore.TallyOf(target).Count : 0);
                var page = await hintStore.PageAsync(target, after, hints, HintWindow.PageBytes, _stopping.Token);
                state.UnreadableSince = 0;
                if (page.Records.Count > 0)
                {
                    after = page.Records[^1].Key;
                    underway.Enqueue((visit(target, state, page.Records), page.Records.Sum(static record => (long)record.Bytes.Length)));
                }

                while (
                    underway.Count > 0 && (page.Complete || state.Window.IsFull(underway.Count, underway.Sum(static each => each.Bytes)))
                )
                {
                    var end = await underway.Dequeue().End;
                    isWhole &= end == PageEnd.Done;
                    if (end == PageEnd.Stop)
                    {
                        return false;
                    }
                }

                if (page.Complete)
                {
                    return isWhole;
                }
            }
        }
        catch (StoreException)
        {
            if (IsUnreadableForLong(ref state.UnreadableSince))
            {
                await hintStore.SalvageAsync([target], _stopping.Token);
            }
        }
        finally
        {
            await Task.WhenAll(underway.Select(static each => each.End));
        }

        return false;
    }

    private enum PageEnd : byte
    {
        /// <summary>Delivered: everything is where it belongs.</summary>
        Done,

        /// <summary>Failed in part; the next page may go through.</summary>
        Failed,

        /// <summary>Stopped: the receiver is away, or overloaded.</summary>
        Stop,
    }

    /// <summary>The state of the delivery to one owner. Only its pass, and the check that begins it, touch this.</summary>
    private sealed class DeliveryState
    {
        public Task Pass = Task.CompletedTask;
        public HintWindow Window = new(); // of the current pass
        public Deadline From; // the earliest start of the next pass
        public Deadline SweepFrom; // the earliest time to drop expired hints while the owner is away
        public long Delivered;
        public int Failures;
        public long UnreadableSince;
        public bool WasAway = true;
        public bool HasBeenAway; // unlike WasAway, only if this node has seen that, and until all hints are delivered
        public bool HasLoggedStart;
    }
}
