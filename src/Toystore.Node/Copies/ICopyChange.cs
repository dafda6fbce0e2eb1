using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>A change of a copy: a write of a client, or a container that has arrived.</summary>
internal interface ICopyChange
{
    /// <summary>
    /// True if the change gets a dot of this node. It then has to build on everything that the node has of the key, in whatever place.
    /// </summary>
    bool IsNew { get; }

    /// <summary>True if the change makes an incomplete copy whole.</summary>
    bool Completes { get; }

    /// <summary>
    /// True if the change, when this node stores it as a hint for an owner, counts as one of the W copies that the write needs.
    /// </summary>
    bool Counts { get; }

    /// <summary>True if the change may use the reserve of the disk, although it needs room.</summary>
    bool UsesReserve { get; }

    /// <summary>
    /// True if the new value may become the key's only one. The node then tries to skip reading the old values' bytes, and asks
    /// <see cref="Replaces"/> whether it can do without them.
    /// </summary>
    bool MayReplaceAll { get; }

    /// <summary>True if the change replaces all values of a copy, and does not need their bytes.</summary>
    bool Replaces(Container held);

    /// <summary>Applies the change to the content of a copy, or refuses it. Stores nothing.</summary>
    LocalWrite ApplyTo(CopyRules rules, StoreKey place, Container held);
}

/// <summary>The versions of a key that a write replaces.</summary>
internal enum Coverage : byte
{
    /// <summary>The values that its writer has seen. Any others stay beside it.</summary>
    Seen,

    /// <summary>The values that it was computed from. The write is refused if this owner holds any other.</summary>
    Read,

    /// <summary>
    /// The values that its writer has seen, and all that this owner holds at the first try. Retries replace nothing further, since others
    /// may have read the first try and built on it.
    /// </summary>
    Held,

    /// <summary>All values that this owner holds, at every try: the last write wins.</summary>
    All,
}

/// <summary>A write of a client, as the owner that coordinates it applies it to its own copy.</summary>
/// <param name="Value">The value to write; null to delete.</param>
/// <param name="Seen">The versions that the client had seen.</param>
/// <param name="Covers">The versions that the write replaces.</param>
/// <param name="RequestId">The client's identifier of the write; null if there is none.</param>
/// <param name="Above">The clock reading that the write's dot must exceed; 0 if any dot will do.</param>
internal readonly record struct ClientWrite(Value? Value, VersionVector Seen, Coverage Covers, Guid? RequestId, HybridTime Above)
    : ICopyChange
{
    /// <summary>The highest dot that other owners hold under last-write-wins, which this write replaces; none if none was found.</summary>
    public Dot Last { get; init; }

    /// <summary>
    /// The dot of an earlier try of this write, which was too low for other owners; none for a first try. If the dot is still live here,
    /// this write replaces it. If not, the earlier try has taken effect, and must not do so twice. Unrelated to
    /// <see cref="ICopyChange.Replaces"/>.
    /// </summary>
    public Dot Replaces { get; init; }

    /// <summary>The number of the topology in which the slot last changed, as the coordinator knows it; 0 matches any.</summary>
    public ulong Since { get; init; }

    /// <summary>The permit, which is withdrawn if the client stops waiting; null if the write cannot be withdrawn.</summary>
    public WritePermit? Permit { get; init; }

    /// <summary>The kind of the value, if there is one.</summary>
    public ValueKind Kind { get; init; }

    /// <summary>The packed elements that go with a head; null to drop all that the write covers.</summary>
    public PackedWrite? Packed { get; init; }

    bool ICopyChange.IsNew => true;

    bool ICopyChange.Completes => false;

    bool ICopyChange.Counts => true;

    bool ICopyChange.UsesReserve => false;

    bool ICopyChange.MayReplaceAll => RequestId is null && Covers != Coverage.Seen;

    // Coverage.Read replaces all values or is refused. Any other write over a collection needs the bytes of its head (the key's own
    // record), which say which element records the write replaces.
    bool ICopyChange.Replaces(Container held) => Covers == Coverage.Read || !held.Has(ValueKind.Collection);

    LocalWrite ICopyChange.ApplyTo(CopyRules rules, StoreKey place, Container held) => rules.Apply(place, held, this);
}

/// <summary>
/// Settles the race between a write that is about to begin and its timeout. A slow disk may answer just as the client is told that nothing
/// was done, and a paused process may resume long after the deadline.
/// </summary>
/// <param name="time">The clock for the deadline; null if there is none.</param>
/// <param name="deadline">The deadline after which the write does not begin.</param>
internal sealed class WritePermit(TimeProvider? time = null, Deadline deadline = default)
{
    private const int Open = 0;
    private const int Begun = 1;
    private const int Withdrawn = 2;
    private int _state = Open;

    /// <summary>Returns true if the write may happen; after that, it can no longer be withdrawn.</summary>
    public bool TryBegin() => (time is null || !deadline.HasPassed(time)) && Interlocked.CompareExchange(ref _state, Begun, Open) == Open;

    /// <summary>Returns true if the write will not happen.</summary>
    public bool TryWithdraw() => Interlocked.CompareExchange(ref _state, Withdrawn, Open) == Open;
}

/// <summary>The origin of a container that has arrived.</summary>
/// <param name="IsForeign">True if another member sent the container outside anti-entropy, or if this node keeps it for an owner.</param>
/// <param name="Newest">The dot of the new write in the container; none for a mere copy.</param>
/// <param name="Stamp">This node's stamp as the sender knew it before it read the container; 0 if the sender did not know it.</param>
internal readonly record struct Arrival(bool IsForeign, Dot Newest, ulong Stamp)
{
    /// <summary>The number of the topology in which the slot last changed, as the sender knows it; 0 matches any.</summary>
    public ulong Since { get; init; }

    /// <summary>True if the container comes from a former member, so that nobody vouches for it.</summary>
    public bool IsOffer { get; init; }

    /// <summary>True if the container makes an incomplete copy whole.</summary>
    public bool Completes { get; init; }
}

/// <summary>A container that has arrived, to be merged into a copy.</summary>
/// <param name="Container">The container.</param>
/// <param name="Arrival">The origin of the container.</param>
internal readonly record struct Arrived(Container Container, Arrival Arrival) : ICopyChange
{
    /// <inheritdoc/>
    public bool Counts { get; init; }

    /// <inheritdoc/>
    public bool UsesReserve { get; init; }

    bool ICopyChange.IsNew => false;

    bool ICopyChange.Completes => Arrival.Completes;

    bool ICopyChange.MayReplaceAll => true;

    bool ICopyChange.Replaces(Container held) => ReferenceEquals(held.Merge(Container), Container);

    LocalWrite ICopyChange.ApplyTo(CopyRules rules, StoreKey place, Container held) => rules.Merge(place, held, Container, Arrival);
}
