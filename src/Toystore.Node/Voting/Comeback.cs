using Toystore.Core.Placement;

namespace Toystore.Node.Voting;

/// <summary>
/// The schedule by which a node takes its slots back after a start or a slow disk: it waits, and then takes them evenly over twenty
/// seconds. A disk that is slow again soon after doubles the wait, so that leadership does not flap. Not thread-safe.
/// </summary>
internal sealed class Comeback(TimeProvider time)
{
    private static readonly TimeSpan WaitAfterStart = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WaitAfterSlowDisk = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(8);
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan SlowDiskRememberedFor = TimeSpan.FromMinutes(10);

    private TimeSpan _wait;
    private long _waitsSince;

    /// <summary>The reason why the node is coming back.</summary>
    public ComebackCause Cause { get; private set; }

    /// <summary>The number of slots that are not back yet.</summary>
    public int SlotsLeft =>
        Cause == ComebackCause.None ? 0 : (int)(Slot.Count * Math.Clamp(1 - ((time.GetElapsedTime(_waitsSince) - _wait) / Spread), 0, 1));

    private bool IsWaiting => Cause != ComebackCause.None && time.GetElapsedTime(_waitsSince) < _wait;

    /// <summary>Gives all slots up after a start.</summary>
    public void BeginAfterStart()
    {
        Cause = ComebackCause.Start;
        _wait = WaitAfterStart;
        _waitsSince = time.GetTimestamp();
    }

    /// <summary>Gives all slots up for a slow disk. Returns false if they were given up for it already.</summary>
    public bool NoteSlowDisk()
    {
        var isNew = !(Cause == ComebackCause.SlowDisk && IsWaiting);
        if (isNew)
        {
            var isRepeated = _wait >= WaitAfterSlowDisk && time.GetElapsedTime(_waitsSince) < _wait + SlowDiskRememberedFor;
            _wait = isRepeated ? TimeSpan.FromTicks(Math.Min(2 * _wait.Ticks, WaitMax.Ticks)) : WaitAfterSlowDisk;
        }

        Cause = ComebackCause.SlowDisk;
        _waitsSince = time.GetTimestamp();
        return isNew;
    }

    /// <summary>Begins the wait anew, unless slots are coming back already.</summary>
    public void Postpone()
    {
        if (IsWaiting)
        {
            _waitsSince = time.GetTimestamp();
        }
    }

    /// <summary>Takes all slots back.</summary>
    public void End() => Cause = ComebackCause.None;
}

/// <summary>The reasons for a <see cref="Comeback"/>.</summary>
internal enum ComebackCause : byte
{
    /// <summary>The node has all its slots.</summary>
    None,

    /// <summary>The node has started, and is cold.</summary>
    Start,

    /// <summary>The node's disk has hung or crawled.</summary>
    SlowDisk,
}
