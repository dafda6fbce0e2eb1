using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Toystore.EntityFrameworkCore;

/// <summary>
/// The state that all contexts share which enqueue into one client or node. A context that was created by hand has no services of the
/// application, so the store of its queue is its only way there. Safe to use from any thread.
/// </summary>
internal sealed class StoreOutboxes
{
    private static readonly ConditionalWeakTable<object, StoreOutboxes> ByOrigin = [];

    private readonly Lock _gate = new(); // guards changes to the outboxes, and the ticks
    private long _lastTicks;

    /// <summary>The outboxes of the applications that use the store.</summary>
    public ImmutableList<Outbox> All { get; private set; } = [];

    /// <summary>Returns the state of a store.</summary>
    public static StoreOutboxes Of(IToystore store) => ByOrigin.GetOrCreateValue(IHasOrigin.Of(store) ?? (object)store);

    /// <summary>Adds an outbox, unless it is there.</summary>
    public void Add(Outbox outbox)
    {
        lock (_gate)
        {
            All = All.Remove(outbox).Add(outbox);
        }
    }

    /// <summary>Removes an outbox.</summary>
    public void Remove(Outbox outbox)
    {
        lock (_gate)
        {
            All = All.Remove(outbox);
        }
    }

    /// <summary>Returns the time of a new row. It is later than the one before, even if the clock stands still or steps back.</summary>
    public long NextTicks(DateTimeOffset now)
    {
        lock (_gate)
        {
            _lastTicks = Math.Max(_lastTicks + 1, now.UtcTicks);
            return _lastTicks;
        }
    }
}
