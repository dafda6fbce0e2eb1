using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// A request from the node that began an exchange to the other one, encoded by <see cref="ExchangeCodec"/>.
/// <c>docs/protocols/anti-entropy.md</c> has the steps.
/// </summary>
internal abstract record ExchangeRequest
{
    private ExchangeRequest() { }

    /// <summary>
    /// Asks which rows differ. <paramref name="Ticket"/>: the sender's mark, fixed before the exchange began. Answered by
    /// <see cref="ExchangeAnswer.Rows"/>.
    /// </summary>
    public sealed record Rows(HybridTime Ticket, IReadOnlyList<RowHash> Items) : ExchangeRequest;

    /// <summary>Asks which slots differ. Answered by <see cref="ExchangeAnswer.Slots"/>.</summary>
    public sealed record Slots(ulong Salt, IReadOnlyList<RowRoots> Items) : ExchangeRequest;

    /// <summary>Asks which leaves differ. Answered by <see cref="ExchangeAnswer.Leaves"/>.</summary>
    public sealed record Leaves(ulong Salt, IReadOnlyList<SlotLeaves> Items) : ExchangeRequest;

    /// <summary>
    /// Lists the records of some leaves, and asks which of them the receiver lacks and what it has instead. Answered by
    /// <see cref="ExchangeAnswer.Lists"/>.
    /// </summary>
    public sealed record Lists(ulong Salt, IReadOnlyList<SlotLists> Items) : ExchangeRequest;

    /// <summary>Sends records to merge durably, and asks for others. Answered by <see cref="ExchangeAnswer.Records"/>.</summary>
    public sealed record Records(IReadOnlyList<HeldRecord> Pushed, IReadOnlyList<WantedRecords> Wanted) : ExchangeRequest;

    /// <summary>
    /// Ends the exchange: of the settled slots, both nodes now hold whatever either of them held when it began. Answered by
    /// <see cref="ExchangeAnswer.Finished"/>.
    /// </summary>
    public sealed record Finished(HybridTime Ticket, SlotSet Settled) : ExchangeRequest;
}

/// <summary>The other node's answer, item by item in the order of the request.</summary>
internal abstract record ExchangeAnswer
{
    private ExchangeAnswer() { }

    /// <summary>
    /// The rows that differ: bit i of <paramref name="Differing"/> is row i; a row that cannot be compared counts as different.
    /// <paramref name="Ticket"/>: the lower ticket of both nodes.
    /// </summary>
    public sealed record Rows(HybridTime Ticket, UInt128 Differing) : ExchangeAnswer;

    /// <summary>The slots that differ.</summary>
    public sealed record Slots(IReadOnlyList<RowRootsAnswer> Items) : ExchangeAnswer;

    /// <summary>The leaves that differ.</summary>
    public sealed record Leaves(IReadOnlyList<SlotLeavesAnswer> Items) : ExchangeAnswer;

    /// <summary>The records that differ.</summary>
    public sealed record Lists(IReadOnlyList<SlotListsAnswer> Items) : ExchangeAnswer;

    /// <summary>
    /// The outcome for each record that was pushed, and the records that were wanted: as many of these as fit, from the first on.
    /// </summary>
    public sealed record Records(IReadOnlyList<PushAnswer> Pushed, IReadOnlyList<WantedAnswer> Wanted) : ExchangeAnswer;

    /// <summary>The confirmation that the node has noted the result.</summary>
    public sealed record Finished : ExchangeAnswer
    {
        /// <summary>The only instance.</summary>
        public static readonly Finished Instance = new();
    }
}

/// <summary>A row, 0 to 127, with the slots of it to compare (bit i is slot 128 * row + i) and a hash of their roots.</summary>
internal readonly record struct RowHash(byte Row, UInt128 Slots, ulong Hash);

/// <summary>Some slots of a row, with their roots in order, shortened to 24 bits.</summary>
internal readonly record struct RowRoots(byte Row, UInt128 Slots, IReadOnlyList<uint> Roots);

/// <summary>
/// The comparison of a row's slots: those that differ; those that cannot be compared here (this node is no owner, or does not know the tree
/// now); the XOR of the whole hashes of the others, which tells whether any only looked equal; and the depths of the trees of those that
/// differ, in order.
/// </summary>
internal readonly record struct RowRootsAnswer(UInt128 Differing, UInt128 Unavailable, ulong EqualSum, IReadOnlyList<byte> Depths);

/// <summary>
/// Leaves of a slot whose tree is folded to 2^<paramref name="Depth"/> leaves: all of them, or those in <paramref name="Selected"/>,
/// ascending; with their hashes in order, shortened to 16 bits.
/// </summary>
internal readonly record struct SlotLeaves(Slot Slot, byte Depth, IReadOnlyList<ushort>? Selected, IReadOnlyList<ushort> Hashes);

/// <summary>
/// The comparison of a slot's leaves, in the order of the request. Bit i of <paramref name="Differing"/> (bit i % 8 of byte i / 8) is 1 if
/// the i-th leaf differs; null if the slot cannot be compared. <paramref name="EqualSum"/>: the XOR of the whole hashes of the other
/// leaves.
/// </summary>
internal readonly record struct SlotLeavesAnswer(IReadOnlyList<byte>? Differing, ulong EqualSum);

/// <summary>Leaves of a slot, each with its records.</summary>
internal readonly record struct SlotLists(Slot Slot, byte Depth, IReadOnlyList<LeafList> Leaves);

/// <summary>The records of a leaf, ordered by the hash of the key; for each, the hash of its versions, shortened to 24 bits.</summary>
internal readonly record struct LeafList(ushort Leaf, IReadOnlyList<uint> Records);

/// <summary>
/// The comparison of a slot's records, leaf by leaf in the order of the request; null if the slot cannot be read.
/// <paramref name="SameSum"/>: the XOR of the whole hashes of the records that both nodes hold.
/// </summary>
internal readonly record struct SlotListsAnswer(IReadOnlyList<LeafAnswer>? Leaves, ulong SameSum);

/// <summary>
/// The differences of a leaf: positions of listed records that this node lacks or has otherwise, and its records that are not listed.
/// </summary>
internal readonly record struct LeafAnswer(IReadOnlyList<ushort> Lacking, IReadOnlyList<Headline> Others);

/// <summary>A summary of a record: the beginning of its key's hash, and the highest dot that it knows.</summary>
internal readonly record struct Headline(KeyPrefix Key, Dot Highest);

/// <summary>A key and its container.</summary>
internal readonly record struct HeldRecord(Key Key, Container Container);

/// <summary>A request for all records of a slot whose key hash begins with these bits.</summary>
internal readonly record struct WantedRecords(Slot Slot, KeyPrefix Key);

/// <summary>The outcome for a record that was pushed.</summary>
internal enum PushOutcome : byte
{
    /// <summary>Merged and durable; the node now holds exactly the versions that were pushed.</summary>
    Same = 0,

    /// <summary>Merged and durable; the node now holds other versions, which it returns.</summary>
    Other = 1,

    /// <summary>Not stored.</summary>
    NotStored = 2,
}

/// <summary>The outcome for a record that was pushed, with the container now held if that has other versions.</summary>
internal readonly record struct PushAnswer(PushOutcome Outcome, Container? Held);

/// <summary>The records that were wanted; null if they could not be read.</summary>
internal readonly record struct WantedAnswer(IReadOnlyList<HeldRecord>? Records);
