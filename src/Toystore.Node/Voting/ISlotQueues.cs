using Toystore.Core.Placement;

namespace Toystore.Node.Voting;

/// <summary>
/// The queues in which a leader's work waits, as far as <see cref="Leads"/> needs them. The queues are implemented in a higher layer, since
/// their rounds depend on voting.
/// </summary>
internal interface ISlotQueues
{
    /// <summary>True if this node runs a slot's work as the hub.</summary>
    bool IsBorrowed(Slot slot);

    /// <summary>True if work runs in a slot now.</summary>
    bool IsInUse(Slot slot);

    /// <summary>True if work runs in a slot, or waits for it.</summary>
    bool HasWork(Slot slot);

    /// <summary>
    /// True if a slot is borrowed, no job for several slots has used it for some time, none waits for it, and it has no snapshot.
    /// </summary>
    bool IsUnusedByHub(Slot slot, TimeSpan span);

    /// <summary>Marks a slot as borrowed. Waits only for work that this node runs there as an owner.</summary>
    Task BorrowAsync(Slot slot);

    /// <summary>Marks a slot as no longer borrowed. Only for work that has the slot, and is done with its keys.</summary>
    void Return(Slot slot);

    /// <summary>
    /// Runs an action between two rounds of a slot. <paramref name="passesUnopened"/>: true to wait for an owner's work only if that has
    /// begun to read its keys, and not while it waits for ballots.
    /// </summary>
    Task<T> BetweenRoundsAsync<T>(Slot slot, Func<T> act, bool passesUnopened = false);

    /// <summary>Reserves each of the given slots that is idle and not borrowed, as an owner's round would.</summary>
    SlotHold TryHold(IEnumerable<Slot> slots);
}

/// <summary>Slots in which no work runs until this is disposed of, which must happen exactly once.</summary>
internal sealed class SlotHold(List<Slot> slots, Action release) : IDisposable
{
    /// <summary>The slots.</summary>
    public List<Slot> Slots => slots;

    /// <inheritdoc/>
    public void Dispose() => release();
}
