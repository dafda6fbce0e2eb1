using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The next step of an exchange, which the node carries out. There is exactly one at a time; each names the method that takes its result.
/// </summary>
internal abstract record ExchangeStep
{
    private ExchangeStep() { }

    /// <summary>A request to send to the other node; the answer goes to <see cref="Exchange.Answered"/>.</summary>
    public sealed record Ask(ExchangeRequest Request) : ExchangeStep;

    /// <summary>
    /// A pause until writes in flight have arrived everywhere (about a quarter of a second: longer than most take); then call
    /// <see cref="Exchange.Paused"/>.
    /// </summary>
    public sealed record Pause : ExchangeStep
    {
        /// <summary>The only instance.</summary>
        public static readonly Pause Instance = new();
    }

    /// <summary>Leaves whose records to list here; the lists go to <see cref="Exchange.Listed"/>.</summary>
    public sealed record List(IReadOnlyList<LeafRange> Leaves) : ExchangeStep;

    /// <summary>Records to read here; they go to <see cref="Exchange.Fetched"/>.</summary>
    public sealed record Fetch(IReadOnlyList<WantedRecords> Wanted) : ExchangeStep;

    /// <summary>Records to merge here, durably; the container that each key then has goes to <see cref="Exchange.Merged"/>.</summary>
    public sealed record Merge(IReadOnlyList<HeldRecord> Records) : ExchangeStep;

    /// <summary>The end of the exchange, with its result.</summary>
    public sealed record Done(ExchangeResult Result) : ExchangeStep;
}

/// <summary>
/// One leaf of a slot folded to 2^<paramref name="Depth"/> leaves: the records whose key hash is from <see cref="First"/> to
/// <see cref="Last"/>.
/// </summary>
internal readonly record struct LeafRange(Slot Slot, int Depth, int Leaf)
{
    /// <summary>The lowest key hash of the leaf.</summary>
    public KeyHash First => new((ulong)Leaf << 32 << (32 - Depth));

    /// <summary>The highest key hash of the leaf.</summary>
    public KeyHash Last => new(First.Value | (ulong.MaxValue >> Depth));
}

/// <summary>
/// A record as an exchange lists it: the hashes of its key and of its versions, the highest dot that it knows, and its approximate size on
/// the wire in bytes. Records without versions are left out.
/// </summary>
internal readonly record struct ListedRecord(KeyHash Key, VersionsHash Versions, Dot Highest, int Bytes)
{
    /// <summary>Returns the entry of a record for the list.</summary>
    public static ListedRecord Of(KeyHash hash, Key key, Container container) =>
        new(hash, VersionsHash.Of(hash, container), HighestOf(container), key.Length + ContainerCodec.SizeOf(container));

    // A context may have been stripped of entries below a floor, and then does not cover all live dots.
    private static Dot HighestOf(Container container)
    {
        var seen = container.Context.Highest;
        return container.LastWrite is { } last && last.Dot.CompareTo(seen) > 0 ? last.Dot : seen;
    }
}

/// <summary>The purpose of an exchange.</summary>
internal enum ExchangeManner : byte
{
    /// <summary>
    /// Comparison of two owners that should hold the same. Differences are checked twice, with a pause between, since writes may be in
    /// flight.
    /// </summary>
    Compares,

    /// <summary>Refill of slots that this side does not know: differences are expected, so there are no pauses.</summary>
    Refills,

    /// <summary>
    /// Handover of slots that this side no longer owns. Records only go to the other side, which at the end holds all of a settled slot, or
    /// has seen it replaced.
    /// </summary>
    Gives,

    /// <summary>
    /// Fetch from an owner that may be unable to store anything. Records only come to this side, which at the end holds all of a settled
    /// slot, or has seen it replaced.
    /// </summary>
    Takes,
}

/// <summary>The limits of one exchange.</summary>
/// <param name="SlotsMax">The number of slots to look into; more that differ are left to the next exchange. With 0, only rows are
/// compared. Default 1024.</param>
/// <param name="MessageBytes">The size that a message aims at; a larger item goes alone. Default 64 KiB.</param>
/// <param name="MessageItems">The number of leaves listed, and of records sent, asked for or read, for one message: urgent requests wait
/// behind them. Default 64.</param>
/// <param name="ContainerBytes">The bytes of containers sent and received after which the exchange ends. Default 8 MiB.</param>
internal sealed record ExchangeLimits(
    int SlotsMax = 1024,
    int MessageBytes = 64 << 10,
    int MessageItems = 64,
    long ContainerBytes = 8 << 20
);

/// <summary>The result of an exchange for one slot.</summary>
internal enum SlotVerdict : byte
{
    /// <summary>Not compared to the end, so it may differ; left to another exchange.</summary>
    Unfinished = 0,

    /// <summary>Equal.</summary>
    Equal = 1,

    /// <summary>Differed; both sides now durably hold all that either held when the exchange began.</summary>
    Repaired = 2,

    /// <summary>Not compared, because its tree is not known here at present.</summary>
    Rebuilding = 3,

    /// <summary>Not compared, because the other node does not own it, or does not know its tree at present.</summary>
    Unavailable = 4,
}

/// <summary>The repair of a slot: the numbers of keys, and of bytes of keys and containers, in each direction.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="IsPhantom">True if leaves differed, twice, but their records did not: nothing was moved. A write may have come at the wrong
/// moment; if it happens again, a tree is wrong and needs a scan.</param>
/// <param name="KeysSent">The number of keys sent to the other node.</param>
/// <param name="BytesSent">The number of bytes sent to the other node.</param>
/// <param name="KeysReceived">The number of keys received from the other node.</param>
/// <param name="BytesReceived">The number of bytes received from the other node.</param>
internal readonly record struct SlotRepair(Slot Slot, bool IsPhantom, int KeysSent, long BytesSent, int KeysReceived, long BytesReceived);

/// <summary>The result of an exchange.</summary>
internal sealed class ExchangeResult
{
    private readonly SlotVerdicts _verdicts;
    private readonly Dictionary<Slot, Instant> _moments;
    private readonly Instant _began;

    internal ExchangeResult(
        HybridTime ticket,
        SlotSet compared,
        Instant began,
        SlotVerdicts verdicts,
        Dictionary<Slot, Instant> moments,
        IReadOnlyList<SlotRepair> repairs,
        string? problem
    )
    {
        Ticket = ticket;
        Compared = compared;
        Repairs = repairs;
        Problem = problem;
        _began = began;
        _verdicts = verdicts;
        _moments = moments;
    }

    /// <summary>
    /// The lower of the tickets that both sides had before the exchange began. In the slots that are <see cref="Settled"/>, both now hold
    /// whatever either held then.
    /// </summary>
    public HybridTime Ticket { get; }

    /// <summary>The slots that the exchange was about.</summary>
    public SlotSet Compared { get; }

    /// <summary>The repairs of the slots that were examined down to their keys.</summary>
    public IReadOnlyList<SlotRepair> Repairs { get; }

    /// <summary>The reason why the exchange ended early; null if it did not.</summary>
    public string? Problem { get; }

    /// <summary>Returns the result for a slot that the exchange was about.</summary>
    public SlotVerdict Of(Slot slot) => _verdicts.Of(slot);

    /// <summary>
    /// Returns the moment at which this node read the data that was then found equal, or repaired: the beginning of the exchange or later.
    /// Meaningless unless the slot is settled.
    /// </summary>
    public Instant MomentOf(Slot slot) => _moments.GetValueOrDefault(slot, _began);

    /// <summary>Returns this result together with those of later exchanges about its unfinished slots, under the same ticket.</summary>
    internal ExchangeResult ContinuedBy(ExchangeResult[] later)
    {
        ExchangeResult[] all = [this, .. later];
        var verdicts = new SlotVerdicts();
        foreach (var result in all)
        {
            verdicts.Adopt(result._verdicts, result.Compared);
        }

        return new ExchangeResult(
            Ticket,
            Compared,
            _began,
            verdicts,
            _moments,
            [.. all.SelectMany(static result => result.Repairs)],
            Array.Find(all, static result => result.Problem is not null)?.Problem
        );
    }

    /// <summary>The slots that are equal or repaired.</summary>
    public SlotSet Settled => _verdicts.Among(Compared, SlotVerdict.Equal, SlotVerdict.Repaired);

    /// <summary>The slots that another exchange should continue with.</summary>
    public SlotSet Unfinished => _verdicts.Among(Compared, SlotVerdict.Unfinished);
}
