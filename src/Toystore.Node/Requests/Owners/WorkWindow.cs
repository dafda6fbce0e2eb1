using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Requests;

/// <summary>
/// Limits the calls to leaders that this node has under way, so that each ends well within its timeout. The others wait here, before their
/// timeout begins. The callers bound their number. Safe to call from any thread.
/// </summary>
/// <remarks>
/// <para>
/// A call is a conditional write, or a batch of jobs, which takes a place for each slot. So a slot with a long script takes one place,
/// however many jobs wait for it. As in TCP, the window grows while it is the limit and replies are quick, and shrinks when they are slow.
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

    /// <summary>True if no call is under way.</summary>
    public bool IsIdle => Volatile.Read(ref _underway) == 0;

    /// <summary>The places that a caller may <see cref="Add"/>: never the whole window, and some even if it is full.</summary>
    public int PlacesForTurn
    {
        get
        {
            var size = (int)Volatile.Read(ref _size);
            return Math.Clamp(size - Volatile.Read(ref _underway), size / 4, size * 3 / 4);
        }
    }

    /// <summary>Returns the lane of a slot. That of the hub is 0.</summary>
    public static ulong LaneOf(ClusterSnapshot cluster, Slot slot)
    {
        var owners = cluster.Ring.Owners(slot);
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

    /// <summary>Gives a caller that has a place several more, which it has to <see cref="Leave"/> as one.</summary>
    public Place Add(Place place, int count)
    {
        if (place.Lane is not { } lane)
        {
            return place;
        }

        lock (_lock)
        {
            lane.Underway += count;
            _underway += count;
            if (2 * _underway >= InitialSize)
            {
                _busyAt = place.GrantedAt;
            }
        }

        return place with
        {
            Count = count,
        };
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
            lane.Underway -= place.Count;
            _underway -= place.Count;
            Resize(time.GetElapsedTime(place.GrantedAt, now), place, hasSucceeded);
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

    // Over a whole window of replies, slow ones halve the size, moderate ones add a quarter, and quick ones double it. A reply is slow
    // after a quarter of the timeout, since one step of a vote may take only half of it.
    private void Resize(TimeSpan took, Place place, bool hasSucceeded)
    {
        var places = place.Count;
        if (took > timeout / 4)
        {
            _size = Math.Max(SizeMin, _size - (0.5 * places));
        }
        else if (hasSucceeded && (_backlogged.Count > 0 || place.GrantedAt > place.AskedAt || 2 * places >= _size))
        {
            _size = Math.Min(SizeMax, _size + (places * (took > timeout / 16 ? 0.25 : 1)));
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
    internal readonly record struct Place(Lane? Lane, long AskedAt, long GrantedAt, int Count = 1)
    {
        /// <summary>True if the call may begin.</summary>
        public bool IsGranted => Lane is not null;
    }

    /// <summary>The calls for slots that have the same owners and leader.</summary>
    internal sealed class Lane
    {
        /// <summary>The calls that wait, oldest first.</summary>
        public Queue<Waiter> Waiting { get; } = [];

        /// <summary>The number of places that its calls have.</summary>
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
