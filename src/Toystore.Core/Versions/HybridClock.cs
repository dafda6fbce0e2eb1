namespace Toystore.Core.Versions;

/// <summary>
/// Mints the dots of one actor: a hybrid logical clock (Kulkarni et al. 2014) whose readings only grow, whatever the wall clock does.
/// </summary>
/// <remarks>
/// The clock adopts readings that it observes, so that a write made after a read is ordered after what was read. A reading further ahead
/// than the skew bound is not adopted: one node with a wrong clock must not drag the others along. The clock lives as long as its actor,
/// which no process takes over from another, so nothing of it has to be stored. Not thread-safe: it has one owner.
/// </remarks>
internal sealed class HybridClock
{
    private readonly TimeSpan _skewMax;
    private HybridTime _last;

    /// <summary>
    /// Creates a clock for <paramref name="actor"/> that mints only readings above <paramref name="last"/>, and adopts readings at most
    /// <paramref name="skewMax"/> ahead of the caller's time.
    /// </summary>
    public HybridClock(ActorId actor, HybridTime last, TimeSpan skewMax)
    {
        Actor = actor;
        _last = last;
        _skewMax = skewMax;
    }

    /// <summary>The actor whose dots the clock mints.</summary>
    public ActorId Actor { get; }

    /// <summary>The highest reading minted or adopted.</summary>
    public HybridTime Last => _last;

    /// <summary>Returns a new dot. Allocates nothing.</summary>
    public Dot Mint(UnixTime now)
    {
        var wall = HybridTime.At(now);
        _last = wall > _last ? wall : _last.Next;
        return new Dot(Actor, _last);
    }

    /// <summary>
    /// Adopts a reading made elsewhere. False, with nothing adopted, if it is further ahead of <paramref name="now"/> than the skew bound.
    /// </summary>
    public bool TryObserve(HybridTime reading, UnixTime now)
    {
        if (reading <= _last)
        {
            return true;
        }

        if (reading > HybridTime.At(now + _skewMax))
        {
            return false;
        }

        _last = reading;
        return true;
    }

    /// <summary>
    /// Raises the clock, so that it mints only readings above <paramref name="floor"/>, however far ahead that is: every member's clock has
    /// passed a reading before it becomes a floor.
    /// </summary>
    public void Raise(HybridTime floor)
    {
        if (floor > _last)
        {
            _last = floor;
        }
    }

    /// <summary>
    /// Adopts every reading that a vector has above its floor, as <see cref="TryObserve(HybridTime, UnixTime)"/> does. False if any was too
    /// far ahead; the others are adopted all the same.
    /// </summary>
    public bool TryObserve(VersionVector seen, UnixTime now) => TryObserve(seen.Entries, now);

    /// <summary>Adopts the readings of a vector's entries.</summary>
    internal bool TryObserve(ReadOnlySpan<Dot> entries, UnixTime now)
    {
        var adopted = true;
        foreach (var entry in entries)
        {
            adopted &= TryObserve(entry.Time, now);
        }

        return adopted;
    }
}
