namespace Toystore.Core.Voting;

/// <summary>
/// Numbers the lists of slots in one message or record, so that each is written once. Equal lists get one number even if they are
/// different arrays, as they are when separate elections have found the votes of one proposal.
/// </summary>
internal sealed class SlotLists
{
    private static readonly EqualityComparer<ProposedSlot[]> ByContent = EqualityComparer<ProposedSlot[]>.Create(
        static (one, other) => one.AsSpan().SequenceEqual(other),
        static slots => HashCode.Combine(slots.Length, slots[0], slots[^1])
    );

    private Dictionary<ProposedSlot[], int>? _byReference; // so that the content of an array is compared only once
    private Dictionary<ProposedSlot[], int>? _byContent;

    /// <summary>Adds a list, and returns true if it is new. <paramref name="number"/>: from 1; 0 for an empty list.</summary>
    public bool TryAdd(ProposedSlot[] slots, out int number)
    {
        number = 0;
        if (slots.Length == 0 || (_byReference ??= []).TryGetValue(slots, out number))
        {
            return false;
        }

        _byContent ??= new(ByContent);
        var isNew = _byContent.TryAdd(slots, _byContent.Count + 1);
        number = isNew ? _byContent.Count : _byContent[slots];
        _byReference[slots] = number;
        return isNew;
    }
}
