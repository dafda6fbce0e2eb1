using Toystore.Calls;

namespace Toystore.Client;

/// <summary>
/// Gives writes their numbers. A lane has one write under way at a time, so the leader needs one receipt for each. There are as many as
/// were ever needed at once. Safe to use from any thread.
/// </summary>
internal sealed class Lanes(ClientContext context)
{
    private readonly Lock _lock = new(); // guards the fields below
    private readonly Stack<CallTry> _free = []; // the last write of each lane that is not in use
    private long _leaderAhead; // of this machine's clock, in ticks

    private long OwnTime => context.Time.GetUtcNow().UtcTicks;

    /// <summary>Returns the first try of a new write.</summary>
    public CallTry Take()
    {
        var now = OwnTime;
        lock (_lock)
        {
            now += _leaderAhead;
            return _free.TryPop(out var last)
                ? new CallTry(last.Lane, Math.Max(last.Number + 1, now), isRepeat: false)
                : new CallTry(context.DrawLane(), now, isRepeat: false);
        }
    }

    /// <summary>Frees the lane of a write that has ended.</summary>
    public void Return(CallTry ended)
    {
        lock (_lock)
        {
            _free.Push(ended);
        }
    }

    /// <summary>Numbers the next writes by the leader's time, in new lanes, since the numbers of the others may be ahead of it.</summary>
    public void Adopt(long leaderTime)
    {
        var now = OwnTime;
        lock (_lock)
        {
            _leaderAhead = leaderTime - now;
            _free.Clear();
        }
    }
}
