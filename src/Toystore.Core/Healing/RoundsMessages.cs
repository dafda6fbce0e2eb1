using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// A request from one member to another, for floors and moves (docs/protocols/anti-entropy.md), encoded by <see cref="RoundsCodec"/>.
/// </summary>
internal abstract record RoundsRequest
{
    private RoundsRequest() { }

    /// <summary>
    /// Asks for the receiver's mark and tells the sender's, so that both have heard of each other. A process takes no new write before it
    /// has heard a mark. Answered by <see cref="RoundsAnswer.Marked"/>. <paramref name="IsTold"/>: true if the sender's disk is not new, or
    /// it has heard another member's mark; otherwise its own may be too low. <paramref name="Disk"/>: the sender's statement about its
    /// disk.
    /// </summary>
    public sealed record Hello(bool IsTold, HybridTime Mark, HybridTime Clock, DiskWord Disk) : RoundsRequest;

    /// <summary>
    /// Asks to raise the mark towards <paramref name="Goal"/>, sync the store, and report. Answered by <see cref="RoundsAnswer.Reported"/>.
    /// </summary>
    public sealed record Report(HybridTime Goal) : RoundsRequest;

    /// <summary>Begins an exchange on these terms. Answered by <see cref="RoundsAnswer.Begun"/>.</summary>
    public sealed record Begin(ExchangeTerms Terms) : RoundsRequest
    {
        /// <summary>
        /// True if the sender no longer owns these slots, and gives what it still has of them to the owners: nothing comes back, and
        /// nothing is proven for floors.
        /// </summary>
        public bool IsGift { get; init; }
    }

    /// <summary>A question of the exchange with this number. Answered by <see cref="RoundsAnswer.Stepped"/>.</summary>
    public sealed record Step(ulong Number, ExchangeRequest Question) : RoundsRequest;

    /// <summary>
    /// Ends the exchange with this number. Its settled slots are synced at the sender, and the receiver must sync them, too.
    /// <paramref name="Row"/>: the sender's row, valid once the receiver has synced. <paramref name="Stood"/>: the settled slots whose
    /// floor did not move at the sender meanwhile. Answered by <see cref="RoundsAnswer.Ended"/>.
    /// </summary>
    public sealed record End(ulong Number, OwnerRow Row, SlotSet Stood) : RoundsRequest;

    /// <summary>Asks for the number of keys that show a value, slot by slot. Answered by <see cref="RoundsAnswer.Counted"/>.</summary>
    public sealed record CountKeys(SlotSet Slots) : RoundsRequest
    {
        /// <summary>True to ask for <see cref="SlotCount.Databases"/>.</summary>
        public bool ByDatabase { get; init; }
    }

    /// <summary>
    /// Asks for the receiver's progress with slots that move, and for the members it misses. Answered by
    /// <see cref="RoundsAnswer.Standing"/>.
    /// </summary>
    public sealed record AskStanding : RoundsRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly AskStanding Instance = new();
    }
}

/// <summary>The answer to a request.</summary>
internal abstract record RoundsAnswer
{
    private RoundsAnswer() { }

    /// <summary>
    /// The sender's mark, clock reading and stamp. <paramref name="IsTold"/> and <paramref name="Disk"/> are as in
    /// <see cref="RoundsRequest.Hello"/>. <paramref name="Memory"/>: what the sender knew of earlier processes of the asker.
    /// </summary>
    public sealed record Marked(bool IsTold, HybridTime Mark, HybridTime Clock, ulong Stamp, DiskWord Disk, DiskMemory Memory)
        : RoundsAnswer;

    /// <summary>The report, and the sender's stamp from now on.</summary>
    public sealed record Reported(MemberReport Report, bool IsTold, ulong Stamp) : RoundsAnswer;

    /// <summary>
    /// The confirmation that an exchange has begun under this number, on these terms, for the slots that both sides named; with the
    /// sender's stamp from now on.
    /// </summary>
    public sealed record Begun(ulong Number, ulong Stamp, ExchangeTerms Terms) : RoundsAnswer;

    /// <summary>The answer to a question of an exchange.</summary>
    public sealed record Stepped(ExchangeAnswer Answer) : RoundsAnswer;

    /// <summary>
    /// The confirmation that the settled slots are synced, with the sender's row and the slots whose floor did not move there meanwhile.
    /// </summary>
    public sealed record Ended(OwnerRow Row, SlotSet Stood) : RoundsAnswer;

    /// <summary>
    /// The sender's progress with slots that move, and the members that it holds dead, ascending by id, with the time for each.
    /// </summary>
    public sealed record Standing(MoveStanding Moves, IReadOnlyList<MemberAbsence> Absent) : RoundsAnswer;

    /// <summary>
    /// The numbers of keys that show a value, where the last write wins. <paramref name="Slots"/>: those of the requested slots whose reads
    /// the sender answers and whose data it knows. <paramref name="Holding"/>: those of them that hold anything. <paramref name="Counts"/>:
    /// one entry for each of the latter, in order.
    /// </summary>
    public sealed record Counted(SlotSet Slots, SlotSet Holding, IReadOnlyList<SlotCount> Counts) : RoundsAnswer;

    /// <summary>A refusal, because the sender does not know the exchange (any more), or has become another process: begin anew.</summary>
    public sealed record Void : RoundsAnswer
    {
        /// <summary>The only instance.</summary>
        public static readonly Void Instance = new();
    }
}

/// <summary>
/// The root of a slot's tree, shortened to 32 bits, and the number of its keys that show a value. Owners with the same root count the same.
/// </summary>
internal readonly record struct SlotCount(uint Root, int Keys)
{
    /// <summary>
    /// The counts of the databases that have keys; null unless they were asked for. <see cref="Keys"/> is that of database 0.
    /// </summary>
    public IReadOnlyList<DatabaseCount>? Databases { get; init; }
}

/// <summary>A member's statement about its own disk.</summary>
/// <param name="Life">The number of the member's process. Its upper half is that of the disk's id, its lower half is random.</param>
/// <param name="Tide">A number on the disk that only grows: at every start, and now and then while the member writes. If another member
/// remembers a higher one, the disk is an older copy of itself.</param>
/// <param name="IsNew">True if the disk had noted no founding when this process started, and has never taken a write.</param>
internal readonly record struct DiskWord(ulong Life, ulong Tide, bool IsNew);

/// <summary>A member's memory of another member's disk.</summary>
/// <param name="HasMet">True if it has heard of an earlier process of that member which may have had another disk.</param>
/// <param name="Tide">The highest tide that any earlier process told; 0 if there was none.</param>
internal readonly record struct DiskMemory(bool HasMet, ulong Tide);
