using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>
/// One add of an element to one key. Its name is unique: it is the member of a set, the value in a hash, the item of a list. An item that
/// is moved to another list is a second one there, with the same name.
/// </summary>
/// <param name="key">The key of the collection.</param>
/// <param name="field">The field in a hash, which later adds may write again; otherwise the name.</param>
/// <param name="name">The name.</param>
internal sealed class Item(Key key, string field, string name)
{
    public Key Key => key;

    public string Field { get; } = field;

    public string Name => name;

    /// <summary>The command that adds it; null for one that was moved here by a command whose client does not know that.</summary>
    public CommandOp? Adder { get; set; }

    /// <summary>The same item in the list that it was moved from; null if it was added here.</summary>
    public Item? Source { get; init; }

    /// <summary>True if its command has failed within a transaction that was done.</summary>
    public bool IsRefused { get; set; }

    /// <summary>
    /// The versions that have carried it: none if it was removed in the entry that added it, several if it got a new dot.
    /// </summary>
    public List<StoredVersion> Versions { get; } = [];

    /// <summary>True if its client was told that it is added.</summary>
    public bool IsDone => Adder?.Told == Told.Done && !IsRefused;

    public override string ToString() => $"{name} in {key}";
}

/// <summary>A version of a head or an element, as it was when it first came onto a disk.</summary>
/// <param name="Record">The key of its record.</param>
/// <param name="Sibling">The version.</param>
/// <param name="Held">The record on that disk.</param>
/// <param name="Moment">The place in the order of all that was begun and ended.</param>
/// <param name="At">The world's time.</param>
/// <param name="Batch">The new versions that were stored together, itself included.</param>
/// <param name="IsHint">True if that disk was of a member that stood in for an owner.</param>
internal sealed record StoredVersion(
    Key Record,
    Sibling Sibling,
    HeldRecord Held,
    long Moment,
    TimeSpan At,
    IReadOnlyList<StoredVersion> Batch,
    bool IsHint
)
{
    public Dot Dot => Sibling.Dot;

    /// <summary>The element, if this is a packed one; <see cref="Sibling"/> then has only its dot.</summary>
    public PackedVersion? Packed { get; init; }

    /// <summary>
    /// The writes of the key that have dropped this packed element, which leaves no tombstone. A write that merely follows one of these
    /// is not listed, or any later removal would excuse a lost element.
    /// </summary>
    public List<StoredVersion> DroppedBy { get; } = [];

    /// <summary>True if its writer may have known of another version of the record.</summary>
    public bool Knows(StoredVersion other) => Record == other.Record && Held.StateOf(other.Dot) != DotState.Unheard;

    /// <summary>True if another version of the record was replaced where this one was stored.</summary>
    public bool Follows(StoredVersion other) =>
        Knows(other) && (other.Packed is { } packed ? !packed.IsIn(Held.Container) : Held.StateOf(other.Dot) == DotState.Replaced);

    public override string ToString() => Packed is null ? $"{Dot}" : $"{Dot}#{Packed.Number}";
}
