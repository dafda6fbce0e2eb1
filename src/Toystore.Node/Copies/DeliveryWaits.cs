using Toystore.Core.Placement;

namespace Toystore.Node.Copies;

/// <summary>
/// The waits for this node's next attempt to bring its <see cref="OutsideVersions"/> to the log. Each ends with the slots of which the log
/// may still lack a version. Safe to call from any thread.
/// </summary>
internal sealed class DeliveryWaits
{
    private readonly Lock _lock = new(); // guards the fields below
    private TaskCompletionSource<SlotSet>? _next; // null unless somebody waits
    private TaskCompletionSource<SlotSet>? _present;

    /// <summary>Waits for the end of the next attempt that begins.</summary>
    public Task<SlotSet> NextAsync()
    {
        lock (_lock)
        {
            _next ??= new TaskCompletionSource<SlotSet>();
            return _next.Task;
        }
    }

    /// <summary>Notes that an attempt begins. Returns true if somebody waits for it.</summary>
    public bool Begin()
    {
        lock (_lock)
        {
            _present = _next;
            _next = null;
            return _present is not null;
        }
    }

    /// <summary>Ends the waits for the present attempt.</summary>
    public void End(SlotSet undelivered) => _present?.TrySetResult(undelivered);

    /// <summary>Ends all waits, including later ones, since there will be no further attempt.</summary>
    public void Stop()
    {
        End(SlotSet.All());
        _ = NextAsync();
        _next!.TrySetResult(SlotSet.All());
    }
}
