using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Running;

/// <summary>Runs an operation in a set log. The reply is an error if that log has no leader in reach.</summary>
internal delegate Task<Reply> AskSetLog(LogId log, Operation operation);

/// <summary>
/// Lends the main log's slots to their homes, and <em>recalls</em> those that it needs (docs/protocols/loans.md). Only for its leader.
/// </summary>
/// <remarks>
/// Both directions share one call, <c>toy.trade</c>, which can be repeated at will. So a new leader need not know what its predecessor has
/// sent: an operation that comes here for a lent slot has the loan sent again.
/// </remarks>
internal sealed class Lender(
    ReplicatedLog log,
    Loans loans,
    Transfers transfers,
    EntryWriter entries,
    WriteBehind behind,
    HotKeys keys,
    AskSetLog askAsync,
    CurrentCluster cluster,
    TimeSpan stay,
    NodeLimits limits,
    TimeProvider time
)
{
    private const int TimeoutsOfOpenTries = 5; // for which senders may still ask an emptied log what has become of their batches

    private static readonly TimeSpan StayOfElement = TimeSpan.FromMicroseconds(100); // both logs load the collection anew
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AnswerCounts = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AfterDelay = TimeSpan.FromMilliseconds(10);
    private static readonly Reply NoDisks = Errors.Of(
        ErrorCause.ReadOnly,
        "Too few voting nodes have a disk that takes writes, which commands across slots need; nothing was done. See `toystore status`."
    );

    private readonly Dictionary<LogId, Borrower> _borrowers = [];
    private readonly Dictionary<Slot, Deadline> _keptUntil = [];
    private readonly SlotSet _acknowledged = new(); // the slots whose present loan a trade has delivered
    private readonly long _beganAt = time.GetTimestamp();
    private SlotSet _astray = new(); // the slots that may not be at their homes
    private ClusterSnapshot? _reviewed;
    private Deadline _nextReview;

    /// <summary>Keeps the slot of a key at the main log for a while, once it is here.</summary>
    public void Keep(Key key)
    {
        var slot = Slot.Of(key);
        var until = Deadline.After(stay + (StayOfElement * (keys.Find(key)?.Elements?.Collection.Count ?? 0)), time);
        if (!cluster.Now.HomeOf(slot).IsMain && until.Timestamp > _keptUntil.GetValueOrDefault(slot).Timestamp)
        {
            _keptUntil[slot] = until;
        }
    }

    /// <summary>Asks for a lent slot. Returns the error if it cannot be had now; null if it is on its way.</summary>
    public Reply? Recall(Slot slot)
    {
        if (entries.IsStuck)
        {
            return NoDisks;
        }

        var borrower = BorrowerOf(loans.BorrowerOf(slot));
        borrower.Unsettled.Add(slot);
        borrower.Recalled.Add(slot);
        return borrower.Failure;
    }

    /// <summary>
    /// Has a loan sent again, since an operation on its slot has come here. Returns true if that is under way already, and worth the wait.
    /// </summary>
    public bool OfferAgain(Slot slot)
    {
        var borrower = BorrowerOf(loans.BorrowerOf(slot));
        return !borrower.Unsettled.Add(slot) && borrower.Failure is null && !entries.IsStuck;
    }

    /// <summary>True if a set log has given all its slots back for good, and nobody waits for it.</summary>
    public bool IsDrained(LogId id) =>
        !loans.Borrowers.Contains(id)
        && BorrowerOf(id).ReturnIndex < entries.CommittedBefore
        && time.GetElapsedTime(BorrowerOf(id).ReturnedAt) > TimeoutsOfOpenTries * limits.Timeout;

    /// <summary>Begins the trades that are due. Returns the time at which one is to be repeated; null if none is.</summary>
    public Deadline? Work()
    {
        var now = cluster.Now;

        // A set log that got a slot during a backup's cut would not know of that cut.
        if (!(now.HasSetLogs || loans.HaveBegun) || behind.IsPaused || entries.IsStuck)
        {
            return null;
        }

        if (_nextReview.HasPassed(time))
        {
            Review(now);
        }

        Deadline? due = null;
        foreach (var borrower in _borrowers.Values)
        {
            if (borrower.IsTrading || !borrower.HasBusiness)
            {
                continue;
            }

            if (borrower.NextTradeAt.HasPassed(time))
            {
                BeginTrade(borrower);
            }
            else
            {
                due = WriteBehind.Earlier(due, borrower.NextTradeAt);
            }
        }

        return due;
    }

    // Lends the slots that are free, and recalls those that are not at their homes.
    private void Review(ClusterSnapshot now)
    {
        _nextReview = Deadline.After(stay / 5, time);
        if (now != _reviewed)
        {
            _reviewed = now;
            _astray = SlotSet.All();
        }

        List<Slot> free = [];
        List<Handover> lost = [];
        foreach (var slot in _astray.ToArray())
        {
            var home = now.HomeOf(slot);
            var borrower = loans.BorrowerOf(slot);
            if (borrower == home || borrower.Since > now.Epoch.Number)
            {
                _astray.Remove(slot);
            }
            else if (!borrower.IsMain && now.ElectorateOf(borrower) is null)
            {
                lost.Add(new Handover(slot, loans.CountOf(slot) + 1, EntryWriter.LeapOf(now.Epoch.Number)));
            }
            else if (!borrower.IsMain)
            {
                Recall(slot);
            }
            else if (_keptUntil.GetValueOrDefault(slot).HasPassed(time) && !keys.SlotsInUse.Contains(slot))
            {
                free.Add(slot);
            }
        }

        // Only a forced topology drops a log that still has slots.
        transfers.Take(new Transfer(lost, Parts: [], Horizon: 0, Receipts: []));
        foreach (var id in _borrowers.Keys.Where(id => id.Since <= now.Epoch.Number && now.ElectorateOf(id) is null).ToList())
        {
            _borrowers.Remove(id);
        }

        foreach (var slots in free.GroupBy(now.HomeOf))
        {
            Lend(BorrowerOf(slots.Key), [.. slots]);
        }
    }

    // A log that has not answered lately gets an empty trade first. Until it answers, its slots are better off here.
    private void Lend(Borrower borrower, List<Slot> slots)
    {
        borrower.NeedsProbe = borrower.IsKnownUpUntil.HasPassed(time);
        if (!borrower.NeedsProbe)
        {
            transfers.Give(slots, borrower.Id);
            slots.ForEach(slot => _keptUntil.Remove(slot));
            borrower.Unsettled.UnionWith(slots);
            slots.ForEach(_acknowledged.Remove);
        }
    }

    // The offer leaves once all that it says is committed: its loans, and the writes behind its receipts.
    private void BeginTrade(Borrower borrower)
    {
        var offer = transfers.Pack(borrower.Unsettled, hasReceipts: !borrower.Unsettled.All(_acknowledged.Contains));
        var recalled = offer.Slots.Select(static handover => handover.Slot).Where(borrower.Recalled.Contains).ToList();
        borrower.IsTrading = true;
        borrower.NeedsProbe = false;
        entries.WhenCommitted(() => _ = TradeAsync(borrower, offer with { Recalled = recalled }));
    }

    private async Unawaited TradeAsync(Borrower borrower, Transfer offer)
    {
        var reply = await askAsync(borrower.Id, RecordCommands.Trade(offer));
        await log.Turn;
        borrower.IsTrading = false;
        if (reply is not Reply.Bulk(var bytes) || Transfer.Decode(bytes) is not { } answer)
        {
            borrower.Failure = reply as Reply.Error;
            borrower.IsKnownUpUntil = default;
            borrower.NextTradeAt = Deadline.After(AfterFailure, time);
            return;
        }

        borrower.Failure = null;
        borrower.IsKnownUpUntil = Deadline.After(AnswerCounts, time);
        TakeBack(borrower, answer);
        var offered = offer.Slots.Select(static handover => handover.Slot).ToList();
        _acknowledged.UnionWith(new SlotSet(offered));
        borrower.Unsettled.ExceptWith(offered.Except(borrower.Recalled));

        // A slot that a long operation uses is asked for again.
        if (offer.Recalled.Any(borrower.Recalled.Contains))
        {
            borrower.NextTradeAt = Deadline.After(AfterDelay, time);
        }
    }

    private void TakeBack(Borrower borrower, Transfer answer)
    {
        var returned = answer.Slots.Where(handover => loans.BorrowerOf(handover.Slot) == borrower.Id).ToList();
        if (returned.Count > 0)
        {
            transfers.Take(answer with { Slots = returned });
            var slots = returned.ConvertAll(static handover => handover.Slot);
            borrower.Recalled.ExceptWith(slots);
            _astray.UnionWith(new SlotSet(slots));
            borrower.ReturnIndex = entries.Index;
            borrower.ReturnedAt = time.GetTimestamp();
        }
    }

    private Borrower BorrowerOf(LogId id) =>
        _borrowers.GetValueOrDefault(id) ?? (_borrowers[id] = new Borrower(id) { ReturnedAt = _beganAt });

    private sealed class Borrower(LogId id)
    {
        public LogId Id => id;

        // The lent slots that the next trade offers: it may not have them, or has to give them back.
        public HashSet<Slot> Unsettled { get; } = [];

        // Those of them that it has to give back.
        public HashSet<Slot> Recalled { get; } = [];

        public bool NeedsProbe { get; set; }

        public bool HasBusiness => NeedsProbe || Unsettled.Count > 0;

        public bool IsTrading { get; set; }

        // The error of the last trade; null if it has succeeded.
        public Reply? Failure { get; set; }

        public Deadline NextTradeAt { get; set; }

        public Deadline IsKnownUpUntil { get; set; }

        // The entry with the last return in this term; 0 stands for all of earlier terms.
        public long ReturnIndex { get; set; }

        public long ReturnedAt { get; set; }
    }
}
