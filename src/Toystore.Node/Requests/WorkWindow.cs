using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Requests;

/// <summary>
/// Limits the calls to leaders that this node has under way, so that each ends well within its timeout. The others wait here, before their
/// timeout begins. The callers bound their number. Safe to call from any thread.
/// </summary>
/// <remarks>
/// <para>
/// A call is one batch of a slot's jobs, or one conditional write. So a slot with a long script takes one place, however many jobs wait
/// for it. As in TCP, the window grows while calls wait and replies are quick, and shrinks when replies are slow.
/// </para>
/// <para>
/// Slots with the same owners and leader fail together, so they share a <em>lane</em>. A free place goes to the lane with the fewest
/// calls, and a lane without any always gets one. Slots without a quorum therefore cannot starve the others.
/// </para>
/// </remarks>
/// <param name="timeout">The timeout of a request.</param>
/// <param name="time">The node's clock.</param>
internal sealed class WorkWindow(TimeSpan timeout, TimeProvider time)
{
    /// <summary>The number of places at first, and after a quiet time: the next burst may be of costlier work than the last.</summary>
    public const int InitialSize = 64;

    private const int SizeMin = 16;
    private const int SizeMax = 1024;

    private readonly Lock _lock = new(); // guards the fields below, and the lanes
    private readonly Dictionary<ulong, Lane> _lanes = []; // one for each set of owners that the cluster has had
    private readonly List<Lane> _backlogged = [];
    private double _size = InitialSize;
    private int _underway;
    private long _busyAt; // when the initial size was last exceeded
    private long _waits;

    /// <summary>The number of calls that have had to wait.</summary>
    public long Waits => Volatile.Read(ref _waits);

    /// <summary>Returns the lane of a slot, or of the hub.</summary>
    public static ulong LaneOf(ClusterSnapshot cluster, Slot? slot)
    {
        if (slot is null)
        {
            return 0;
        }

        var owners = cluster.Ring.Owners(slot.Value);
        var lane = owners[0].Value;
        foreach (var owner in owners)
        {
            var spread = owner.Value * 0x9e3779b97f4a7c15;
            lane += spread ^ (spread >> 29);
        }

        return lane;
    }

    /// <summary>
    /// Waits for a place, which the caller has to <see cref="Leave"/>. None is granted if no call of the lane has succeeded for two
    /// timeouts: that is an outage or a paused process, and the client may have gone to another node.
    /// </summary>
    public ValueTask<Place> EnterAsync(ulong laneId)
    {
        var now = time.GetTimestamp();
        lock (_lock)
        {
            if (!_lanes.TryGetValue(laneId, out var lane))
            {
                lane = new Lane();
                _lanes.Add(laneId, lane);
            }

            if (_underway >= InitialSize || _backlogged.Count > 0)
            {
                _busyAt = now;
            }
            else if (time.GetElapsedTime(_busyAt, now) > timeout / 2)
            {
                _size = InitialSize;
            }

            if (HasPlaceFor(lane) && lane.Waiting.Count == 0)
            {
                return new(Grant(lane, now, now));
            }

            if (lane.Waiting.Count == 0)
            {
                _backlogged.Add(lane);
            }

            var waiter = new Waiter(now);
            lane.Waiting.Enqueue(waiter);
            _waits++;
            return WaitAsync(waiter);
        }
    }

    /// <summary>Frees a place, if it was granted. <paramref name="hasSucceeded"/>: true if a leader has carried out the call.</summary>
    public void Leave(Place place, bool hasSucceeded)
    {
        if (place.Lane is not { } lane)
        {
            return;
        }

        var now = time.GetTimestamp();
        List<Waiter>? resumed = null;
        lock (_lock)
        {
            lane.Underway--;
            _underway--;
            Resize(time.GetElapsedTime(place.GrantedAt, now), hasSucceeded);
            while (HasStalledWaiter(lane, now))
            {
                (resumed ??= []).Add(TakeWaiter(lane, now));
            }

            if (hasSucceeded)
            {
                lane.SucceededAt = now;
            }

            while (_backlogged.Count > 0 && _backlogged.MinBy(static each => each.Underway) is { } next && HasPlaceFor(next))
            {
                (resumed ??= []).Add(TakeWaiter(next, now));
            }
        }

        resumed?.ForEach(static waiter => waiter.SetResult());
    }

    private static async ValueTask<Place> WaitAsync(Waiter waiter)
    {
        await waiter.Task;
        await Task.Yield(); // out of the Leave that has resumed it, so that calls which are resumed together share their round
        return waiter.Place;
    }

    private bool HasPlaceFor(Lane lane) => _underway < _size || lane.Underway == 0;

    private bool HasStalledWaiter(Lane lane, long now) =>
        lane.Waiting.TryPeek(out var first) && time.GetElapsedTime(Math.Max(first.Since, lane.SucceededAt), now) > 2 * timeout;

    // A whole window of replies halves the size, adds a quarter, or doubles it. One step of a vote may take half of the timeout.
    private void Resize(TimeSpan took, bool hasSucceeded)
    {
        if (took > timeout / 4)
        {
            _size = Math.Max(SizeMin, _size - 0.5);
        }
        else if (hasSucceeded && _backlogged.Count > 0)
        {
            _size = Math.Min(SizeMax, _size + (took > timeout / 16 ? 0.25 : 1));
        }
    }

    private Waiter TakeWaiter(Lane lane, long now)
    {
        var isStalled = HasStalledWaiter(lane, now);
        var waiter = lane.Waiting.Dequeue();
        if (!isStalled)
        {
            waiter.Place = Grant(lane, waiter.Since, now);
        }

        if (lane.Waiting.Count == 0)
        {
            _backlogged.Remove(lane);
        }

        return waiter;
    }

    private Place Grant(Lane lane, long since, long now)
    {
        lane.Underway++;
        _underway++;
        return new Place(lane, since, now);
    }

    /// <summary>A place in the window, with the timestamps of the wait for it. The default is a place that was not granted.</summary>
    internal readonly record struct Place(Lane? Lane, long AskedAt, long GrantedAt)
    {
        /// <summary>True if the call may begin.</summary>
        public bool IsGranted => Lane is not null;
    }

    /// <summary>The calls for slots that have the same owners and leader.</summary>
    internal sealed class Lane
    {
        /// <summary>The calls that wait, oldest first.</summary>
        public Queue<Waiter> Waiting { get; } = [];

        /// <summary>The number of calls that have a place.</summary>
        public int Underway { get; set; }

        /// <summary>The timestamp at which a call last succeeded.</summary>
        public long SucceededAt { get; set; } = long.MinValue;
    }

    /// <summary>A call that waits for a place.</summary>
    internal sealed class Waiter(long since) : TaskCompletionSource
    {
        /// <summary>The timestamp at which the wait began.</summary>
        public long Since => since;

        /// <summary>The result of the wait.</summary>
        public Place Place { get; set; }
    }
}
