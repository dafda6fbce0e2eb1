using Toystore.Core.Placement;

namespace Toystore.Node.Voting;

/// <summary>
/// Notices that clients keep using new slots, so that it is cheaper to get all remaining ballots ahead of their use. Safe to call from any
/// thread.
/// </summary>
/// <remarks>
/// Neither one large script nor repeated elections in a few slots say anything about the next job. So one claim counts for only a few
/// slots, and a slot counts only once.
/// </remarks>
/// <param name="threshold">The number of new slots within two minutes that is high demand.</param>
/// <param name="time">The clock.</param>
internal sealed class SlotDemand(int threshold, TimeProvider time)
{
    private const int CountedOfClaimMax = 16;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new(); // guards the fields below
    private SlotSet? _seen; // null until a window begins
    private long _windowStart;
    private int _count;

    /// <summary>Counts the slots that one claim has won. Returns true if demand is high, and then counts from zero again.</summary>
    public bool Add(IEnumerable<Slot> won)
    {
        lock (_lock)
        {
            if (_seen is null || time.GetElapsedTime(_windowStart) > Window)
            {
                _seen = new SlotSet();
                _windowStart = time.GetTimestamp();
                _count = 0;
            }

            _count += Math.Min(won.Count(_seen.Add), CountedOfClaimMax);
            if (_count < threshold)
            {
                return false;
            }

            _seen = null;
            return true;
        }
    }
}
