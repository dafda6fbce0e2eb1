using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// One exchange with another owner, on the side that begins it: finds the slots, leaves and records that differ, and merges them on both
/// sides.
/// </summary>
/// <remarks>
/// <code>
/// rows ─► slots ─► pause ─► slots again ─► leaves ─► pause ─► leaves again ─► lists ─► records both ways ─► finished
///   └ equal: done    └ equal      └ equal     └ equal            └ equal         └ nothing: done
/// </code>
/// <para>
/// An exchange does no I/O: each method takes the result of the last step and returns the next one (<see cref="ExchangeStep"/>), which the
/// node carries out. Hashes are shortened on the wire to 16 or 24 bits, so hashes that look equal are not trusted: each answer carries the
/// sum (XOR) of the whole 64-bit hashes of all that the answerer took for equal. If that differs from this side's own sum, something only
/// looked equal (1 in 65,536 leaves that differ), and the slot is left to the next exchange, whose salt differs.
/// </para>
/// <para>
/// <b>The meaning of a settled slot.</b> For every key, what one side held at some moment after the exchange began equals what the other
/// side held at some moment after it began, or has been merged there. So both sides now hold whatever either of them held before the
/// exchange began - above all, before the ticket was fixed - or have seen it replaced. Concurrent writes cannot undo that: what a key holds
/// only grows.
/// </para>
/// <para>
/// <b>The direction of a record.</b> Containers are larger than the messages that find them, so each record goes one way if possible. The
/// other side names the highest dot that it knows of the key. If this side has seen that dot, its own record goes there; otherwise the
/// other side's record comes here. If both sides know something new, the receiver notices after merging, and the merged record goes back.
/// </para>
/// </remarks>
internal sealed partial class Exchange
{
    private readonly SlotTrees _trees;
    private readonly SlotSet _compared;
    private readonly ExchangeLimits _limits;
    private readonly ulong _salt;
    private readonly ExchangeManner _manner;
    private readonly SlotVerdicts _verdicts = new();
    private readonly Dictionary<Slot, Instant> _moments = [];
    private readonly List<SlotWork> _works = [];
    private HybridTime _ticket;
    private Instant _began;
    private Instant _now;
    private object? _awaited;

    /// <summary>
    /// Creates an exchange about slots that both sides own. <paramref name="ticket"/>: this side's mark, which must have been fixed before
    /// <see cref="Begin"/> (0 for none). <paramref name="random"/>: the source of the salt for the hashes. <paramref name="manner"/>: the
    /// purpose of the exchange.
    /// </summary>
    public Exchange(
        SlotTrees trees,
        SlotSet slots,
        HybridTime ticket,
        ExchangeLimits limits,
        Random random,
        ExchangeManner manner = ExchangeManner.Compares
    )
    {
        _trees = trees;
        _compared = slots;
        _ticket = ticket;
        _limits = limits;
        _manner = manner;
        _salt = (ulong)random.NextInt64(long.MinValue, long.MaxValue);
    }

    /// <summary>Starts the exchange.</summary>
    public ExchangeStep Begin(Instant now)
    {
        _began = _now = now;
        return AskRows();
    }

    /// <summary>Handles the answer to <see cref="ExchangeStep.Ask"/>. An answer that does not fit the question ends the exchange.</summary>
    public ExchangeStep Answered(ExchangeAnswer answer, Instant now) =>
        Go<Func<ExchangeAnswer, ExchangeStep?>>(now)(answer) ?? Break("the other node's answer does not match the request");

    /// <summary>Continues after <see cref="ExchangeStep.Pause"/>.</summary>
    public ExchangeStep Paused(Instant now) => Go<Func<ExchangeStep>>(now)();

    /// <summary>
    /// Handles the records in the leaves of <see cref="ExchangeStep.List"/>, in their order; null for a leaf that could not be read.
    /// </summary>
    public ExchangeStep Listed(IReadOnlyList<IReadOnlyList<ListedRecord>?> lists, Instant now) =>
        Go<Func<IReadOnlyList<IReadOnlyList<ListedRecord>?>, ExchangeStep>>(now)(lists);

    /// <summary>
    /// Handles the records of <see cref="ExchangeStep.Fetch"/>, in its order and without those that are gone; null where they could not be
    /// read.
    /// </summary>
    public ExchangeStep Fetched(IReadOnlyList<IReadOnlyList<HeldRecord>?> records, Instant now) =>
        Go<Func<IReadOnlyList<IReadOnlyList<HeldRecord>?>, ExchangeStep>>(now)(records);

    /// <summary>
    /// Handles the containers that the keys of <see cref="ExchangeStep.Merge"/> now durably have, in its order; null for one that could not
    /// be stored.
    /// </summary>
    public ExchangeStep Merged(IReadOnlyList<Container?> results, Instant now) =>
        Go<Func<IReadOnlyList<Container?>, ExchangeStep>>(now)(results);

    /// <summary>
    /// Ends the exchange early, whatever it waits for: the other node cannot be reached, or more urgent work is due. Slots whose hashes
    /// were equal stay settled, but the other node has not been told. Slots under repair are not settled: their last step may be in flight.
    /// </summary>
    public ExchangeResult Stop(string why)
    {
        _awaited = null;
        return Break(why).Result;
    }

    private ExchangeStep.Ask Ask(ExchangeRequest request, Func<ExchangeAnswer, ExchangeStep?> then)
    {
        _awaited = then;
        return new ExchangeStep.Ask(request);
    }

    private ExchangeStep.Pause Pause(Func<ExchangeStep> then)
    {
        _awaited = then;
        return ExchangeStep.Pause.Instance;
    }

    private T Go<T>(Instant now)
        where T : Delegate
    {
        var then = _awaited as T;
        Invariant.Require(then is not null, "an exchange is given what it asked for, once");
        _awaited = null;
        _now = now;
        return then;
    }

    private void Settle(Slot slot, SlotVerdict verdict, Instant moment) =>
        Settle(slot.Index / SlotSet.RowLength, UInt128.One << (slot.Index % SlotSet.RowLength), verdict, moment);

    private void Settle(int row, UInt128 slots, SlotVerdict verdict, Instant moment)
    {
        _verdicts.Set(row, slots, verdict);
        if (moment != _began)
        {
            foreach (var slot in SlotSet.SlotsOf(row, slots))
            {
                _moments[slot] = moment;
            }
        }
    }

    private ExchangeStep.Done Break(string problem)
    {
        foreach (var work in _works)
        {
            work.HasFailed = true;
        }

        return new ExchangeStep.Done(Conclude(problem));
    }

    private ExchangeStep Finish()
    {
        var result = Conclude(null);
        var settled = result.Settled;
        return _ticket.Value == 0 || settled.Count == 0
            ? new ExchangeStep.Done(result)
            : Ask(new ExchangeRequest.Finished(_ticket, settled), answer =>
                answer is ExchangeAnswer.Finished ? new ExchangeStep.Done(result) : null
            );
    }

    private ExchangeResult Conclude(string? problem)
    {
        var repairs = new List<SlotRepair>();
        foreach (var work in _works.Where(work => work.Records > 0 || work.IsListed))
        {
            var moved = work.KeysSent + work.KeysReceived;
            if (work.IsListed && !work.HasFailed)
            {
                Settle(work.Slot, moved > 0 ? SlotVerdict.Repaired : SlotVerdict.Equal, work.ReadAt);
            }

            repairs.Add(
                new SlotRepair(
                    work.Slot,
                    work.IsListed && !work.HasFailed && moved == 0,
                    work.KeysSent,
                    work.BytesSent,
                    work.KeysReceived,
                    work.BytesReceived
                )
            );
        }

        return new ExchangeResult(_ticket, _compared, _began, _verdicts, _moments, repairs, problem);
    }
}
