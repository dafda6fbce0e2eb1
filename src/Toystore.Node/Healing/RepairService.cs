using System.Buffers;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Answers members that ask for this node's mark and report, and takes the other side in the exchanges that they begin. Keeps what both
/// sides have proven together (<see cref="FloorRounds"/>).
/// </summary>
/// <remarks>
/// Each side of an exchange (an anti-entropy session) begins by naming its <em>terms</em>: its slots, its floors and its tickets. A
/// <em>ticket</em> is the clock reading up to which only owners can still have copies of a slot. A side ends by sending its <em>row</em>:
/// for each slot, the reading up to which it has agreed with all other owners. The lowest row becomes the floor. A <em>gift</em> is a
/// one-way exchange, in which a former owner hands over its data (<see cref="FormerCopies"/>).
/// </remarks>
internal sealed class RepairService
{
    private const int AnswerBytes = 64 << 10;
    private const int SessionsPerMemberMax = ExchangeClient.AtOnce + 1; // one may be a gift
    private const int RefillBytes = 1 << 20; // a node that does not know the slot is in a hurry

    private readonly IStore _store;
    private readonly HintStore _hints;
    private readonly SlotFloors _floors;
    private readonly Marks _marks;
    private readonly DotMint _mint;
    private readonly NodeCounters _counters;
    private readonly SlotReader _reader;
    private readonly KnownSlots _known;
    private readonly Introductions _introductions;
    private readonly CurrentCluster _cluster;
    private readonly Lock _lock = new(); // guards all fields below
    private Dictionary<NodeId, SlotSet> _shared; // the slots that this node owns together with each other owner
    private readonly FloorRounds _rounds;
    private readonly List<Session> _sessions = []; // in the order in which they began
    private ulong _lastExchangeNumber; // two processes never use the same numbers

    public RepairService(
        CurrentCluster cluster,
        IStore store,
        HintStore hints,
        SlotFloors floors,
        Marks marks,
        DotMint mint,
        NodeCounters counters,
        SlotReader reader,
        KnownSlots known,
        Introductions introductions
    )
    {
        _cluster = cluster;
        _store = store;
        _hints = hints;
        _floors = floors;
        _marks = marks;
        _mint = mint;
        _counters = counters;
        _reader = reader;
        _known = known;
        _introductions = introductions;
        _rounds = new FloorRounds(cluster.Now.Whole.Ring, cluster.Now.Self, mint.Actor, marks.Margin);
        _shared = _rounds.Sharing().ToDictionary(each => each.Other, each => each.Shared);
        _lastExchangeNumber = mint.Actor.Generation;
    }

    /// <summary>The data that this node still has of slots that it does not own.</summary>
    public FormerCopies? Former { get; set; }

    /// <summary>The copies' positions in the log.</summary>
    public required Positions Positions { get; init; }

    /// <summary>The versions that the log may lack.</summary>
    public required OutsideVersions Outside { get; init; }

    /// <summary>The comparison of this node's disk after a restart.</summary>
    public required DiskCheck Check { get; init; }

    /// <summary>Follows a newer topology. All writes accepted under older ones must be visible to comparisons by now.</summary>
    public void Follow(ClusterSnapshot cluster)
    {
        lock (_lock)
        {
            _rounds.Follow(cluster.Whole.Ring);
            _shared = _rounds.Sharing().ToDictionary(each => each.Other, each => each.Shared);
        }
    }

    /// <summary>The clock reading to which members are asked to raise their marks.</summary>
    public HybridTime Goal
    {
        get
        {
            lock (_lock)
            {
                _rounds.Become(_mint.Actor);
                return _rounds.Goal;
            }
        }
    }

    /// <summary>Returns this node's standing: its progress with moving slots, and the members that it has declared dead.</summary>
    public Func<RoundsAnswer> Standing { get; set; } = static () => RoundsAnswer.Void.Instance;

    /// <summary>Counts the keys of some slots.</summary>
    public Func<RoundsRequest.CountKeys, RoundsAnswer> Count { get; set; } = static _ => RoundsAnswer.Void.Instance;

    /// <summary>Answers a message from another member.</summary>
    public async ValueTask<PeerReply> AnswerAsync(
        ClusterSnapshot cluster,
        NodeId from,
        ReadOnlyMemory<byte> message,
        CancellationToken cancellationToken
    )
    {
        RoundsAnswer? answer = RoundsCodec.ReadRequest(message) switch
        {
            RoundsRequest.Hello hello => await _introductions.AnswerAsync(from, hello),
            RoundsRequest.Report report => (RoundsAnswer?)await ReportAsync(report.Goal) ?? RoundsAnswer.Void.Instance,
            RoundsRequest.Begin when !_introductions.MayServe => RoundsAnswer.Void.Instance,
            RoundsRequest.Begin begin => await BeginAsync(from, begin.Terms, begin.IsGift),
            RoundsRequest.Step step => await StepAsync(from, step, cancellationToken),
            RoundsRequest.End end => await EndAsync(from, end),
            RoundsRequest.AskStanding => Standing(),
            RoundsRequest.CountKeys when !_introductions.MayServe => RoundsAnswer.Void.Instance,
            RoundsRequest.CountKeys count => Count(count),
            _ => null,
        };
        if (answer is null)
        {
            return new PeerReply.Failed($"{cluster.Self} cannot read the request about floors");
        }

        var buffer = new ArrayBufferWriter<byte>();
        RoundsCodec.Write(answer, buffer);
        return new PeerReply.Rounds(buffer.WrittenMemory);
    }

    /// <summary>
    /// Returns this node's own report, once its mark is raised towards a goal and its store is synced; null if it cannot report.
    /// </summary>
    public async ValueTask<RoundsAnswer.Reported?> ReportAsync(HybridTime goal)
    {
        var process = _mint.Actor;
        var document = _cluster.Now.Epoch.Number;
        if (!_introductions.MayServe || !_marks.TakesNew || !await _marks.RaiseTowardsAsync(goal))
        {
            return null;
        }

        var stamp = await _marks.RestampAsync();

        // Versions that the log may lack count as hints (docs/protocols/writing-behind.md, rule 35).
        var slots = Outside.SlotsUpTo(_marks.Mark);
        if (!await StoreBarrier.PassAsync(_store) || _hints.SlotsWithHints() is not { } held)
        {
            return null;
        }

        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            slots[row] |= new UInt128(held[(2 * row) + 1], held[2 * row]);
        }

        // Data of slots that this node does not own count as hints (docs/protocols/moves.md, rule 17).
        if (Former is { } former)
        {
            slots.UnionWith(former.Slots());
        }

        var report = new MemberReport(process, _marks.Mark, _mint.Reading, slots, (ulong)(_counters.DroppedHints + (Former?.Dropped ?? 0)))
        {
            Document = document,
        };
        return _mint.Actor == process && _cluster.Now.Epoch.Number == document
            ? new RoundsAnswer.Reported(report, _marks.IsTold, stamp)
            : null;
    }

    /// <summary>Completes a round in which all members have reported.</summary>
    public void Complete(ReportRound round)
    {
        lock (_lock)
        {
            _rounds.Become(_mint.Actor);
            _rounds.Complete(round);
        }

        _known.HearOfCopies(round.Held, round.OldestDocument);
    }

    /// <summary>Returns the other owners that share slots with this node, by id, and these slots.</summary>
    public IReadOnlyList<(NodeId Other, SlotSet Shared)> Sharing()
    {
        lock (_lock)
        {
            return [.. _rounds.Sharing()];
        }
    }

    /// <summary>Returns the slots that this node owns together with another.</summary>
    public SlotSet SharedWith(NodeId other)
    {
        lock (_lock)
        {
            return _shared.TryGetValue(other, out var shared) ? shared.Copy() : new SlotSet();
        }
    }

    /// <summary>
    /// Returns those of the slots that have not changed since both sides named their terms: an exchange proves nothing about any other
    /// slot, and moves nothing there (docs/protocols/moves.md, rule 12).
    /// </summary>
    public SlotSet Unchanged(SlotSet slots, ExchangeTerms mine, ExchangeTerms theirs)
    {
        var unchanged = slots.Copy();
        unchanged.ExceptWith(SlotSet.ChangedAfter(_cluster.Now.Topology, Math.Min(mine.Document, theirs.Document)));
        return unchanged;
    }

    /// <summary>Returns this node's terms for an exchange that begins now.</summary>
    public ExchangeTerms TermsFor(SlotSet slots)
    {
        lock (_lock)
        {
            _rounds.Become(_mint.Actor);

            var knowing = _known.KnownOf(slots).Except(_floors.Lost);
            var terms = _rounds.TermsFor(slots, _floors.All, knowing);
            return Positions.AddTo(terms);
        }
    }

    /// <summary>
    /// Prepares this side of an exchange. If there is a ticket, data accepted from now on must have been read after this moment, and all
    /// data accepted before can be compared. False if the store does not confirm that.
    /// </summary>
    public async ValueTask<bool> ReadyAsync(ExchangeTerms mine, ExchangeTerms theirs)
    {
        if (mine.Processes == ProcessSet.None || mine.Processes != theirs.Processes)
        {
            return true;
        }

        await _marks.RestampAsync();
        return await StoreBarrier.PassAsync(_store);
    }

    /// <summary>
    /// Returns those of the slots whose floor has not moved since the exchange began. To be called once everything is compared: where a
    /// floor has moved, something may have been purged before the comparison.
    /// </summary>
    public SlotSet StoodSince(ExchangeTerms mine, SlotSet settled)
    {
        var stood = settled.Except(_floors.All.Within(settled).Differing(mine.Floors.Within(settled)));
        return Positions.IntactSince(mine.PositionLosses, stood);
    }

    /// <summary>
    /// Syncs this side of an exchange, and returns its row. Null if the store does not confirm the sync, or this node has become another
    /// process.
    /// </summary>
    public async ValueTask<OwnerRow?> CloseAsync(ExchangeTerms mine, ExchangeTerms theirs, SlotSet settled)
    {
        if (!await StoreBarrier.PassAsync(_store))
        {
            return null;
        }

        lock (_lock)
        {
            _rounds.Become(_mint.Actor);
            return mine.Process == _rounds.Process ? _rounds.RowOf(settled, mine, theirs) : null;
        }
    }

    /// <summary>
    /// Concludes an exchange once both sides are synced: records what it proves, and what the other node's row adds. This node now has the
    /// other node's data, so it adopts the floors that the other node had at the beginning, where that node had lost nothing
    /// (docs/protocols/floors.md, rule 14). <paramref name="stood"/>: the slots in which the other node's floor did not move meanwhile.
    /// Returns the number of floors that rose.
    /// </summary>
    public async ValueTask<int> AgreeAsync(ExchangeTerms mine, ExchangeTerms theirs, SlotSet settled, OwnerRow row, SlotSet stood)
    {
        settled = Unchanged(settled, mine, theirs);
        SlotReadings floors;
        lock (_lock)
        {
            _rounds.Become(_mint.Actor);
            if (!_rounds.Agree(mine, theirs, settled))
            {
                return 0;
            }

            _rounds.Hear(theirs.Process.Node, row);
            floors = _rounds.FloorsOf(settled);
        }

        Positions.NoteMerged(mine, theirs, settled.Intersect(stood));
        floors.Raise(theirs.FloorsToAdopt.Within(settled));
        var risen = floors.Above(_floors.All);
        var (refilled, damaged) = _known.Merged(
            theirs.Process.Node,
            settled,
            theirs.Knowing,
            stood,
            Math.Min(mine.Document, theirs.Document)
        );
        risen.UnionWith(refilled.Intersect(_floors.Lost));

        // The mark rises first. A floor was below every member's mark when it was proven, but a member that lost its disk may have begun
        // with a lower mark.
        var highest = floors.Within(risen).Highest;
        var isRaised = true;
        if (risen.Count > 0)
        {
            var isMarkHighEnough = highest <= _marks.Mark || await _marks.RaiseAsync(highest);
            isRaised = isMarkHighEnough && await _floors.RaiseAsync(risen, floors);
        }

        if (refilled.Count > 0)
        {
            // The disk may still have the positions from before the loss, which would count again once the slots are known.
            isRaised = isRaised && await Positions.SaveAsync() is not null;
            await _known.KnowAsync(refilled, isRaised ? await _reader.CompleteAsync(damaged) : [], isRaised);
        }

        return isRaised ? risen.Count : 0;
    }

    /// <summary>Returns the slots that only this node owns.</summary>
    public SlotSet OwnedAlone()
    {
        lock (_lock)
        {
            return _rounds.OwnedAlone();
        }
    }

    /// <summary>
    /// Raises the floors of slots that only this node owns, and that it knows. No other node has to agree, once everything accepted is on
    /// this disk.
    /// </summary>
    public async ValueTask RaiseAloneAsync(SlotSet slots)
    {
        var known = _known.KnownOf(slots).Except(_floors.Lost);
        SlotReadings floors;
        lock (_lock)
        {
            _rounds.Become(_mint.Actor);
            floors = _rounds.FloorsOf(known);
        }

        var risen = floors.Above(_floors.All);
        if (risen.Count > 0)
        {
            await _marks.RestampAsync();
            if (
                await StoreBarrier.PassAsync(_store)
                && (floors.Within(risen).Highest <= _marks.Mark || await _marks.RaiseAsync(floors.Within(risen).Highest))
            )
            {
                await _floors.RaiseAsync(risen, floors);
            }
        }
    }

    private async ValueTask<RoundsAnswer> BeginAsync(NodeId from, ExchangeTerms theirs, bool isGift)
    {
        var slots = isGift ? SlotSet.OwnedBy(_cluster.Now.Whole.Ring, _cluster.Now.Self) : SharedWith(from);
        slots.IntersectWith(theirs.Slots);
        if (!isGift && Check.IsUnverified)
        {
            slots.ExceptWith(Check.WithheldFrom(_cluster.Now.Whole.Ring, from));
        }

        var mine = TermsFor(slots);
        mine = mine with { Slots = Unchanged(mine.Slots, mine, theirs) };
        mine = mine with
        {
            Knowing = mine.Knowing.Intersect(mine.Slots),
            Tickets = mine.Tickets.Within(mine.Slots),
            Floors = mine.Floors.Within(mine.Slots),
        };
        if (theirs.Process.Node != from || !await ReadyAsync(mine, theirs))
        {
            return RoundsAnswer.Void.Instance;
        }

        lock (_lock)
        {
            var session = new Session(++_lastExchangeNumber, mine, theirs, isGift);
            if (_sessions.Count(each => each.Theirs.Process.Node == from) == SessionsPerMemberMax)
            {
                _sessions.RemoveAt(_sessions.FindIndex(each => each.Theirs.Process.Node == from)); // the oldest has been given up
            }

            _sessions.Add(session);
            return new RoundsAnswer.Begun(session.Number, _marks.Stamp, mine);
        }
    }

    private async ValueTask<RoundsAnswer> StepAsync(NodeId from, RoundsRequest.Step step, CancellationToken cancellationToken)
    {
        if (SessionOf(from, step.Number) is not { } session)
        {
            return RoundsAnswer.Void.Instance;
        }

        var mine = Unchanged(session.Mine.Slots, session.Mine, session.Theirs);
        ExchangeAnswer? answer = step.Question switch
        {
            ExchangeRequest.Rows rows => ExchangeResponder.Answer(rows, _store.Trees, mine, default),
            ExchangeRequest.Slots slots => ExchangeResponder.Answer(slots, _store.Trees, mine),
            ExchangeRequest.Leaves leaves => ExchangeResponder.Answer(leaves, _store.Trees, mine),
            ExchangeRequest.Lists lists => ExchangeResponder.Answer(
                lists,
                await _reader.ListAsync(ExchangeResponder.RangesOf(lists), mine.Contains, cancellationToken)
            ),
            ExchangeRequest.Records records => await AnswerAsync(records, mine, session.Theirs.Knowing, cancellationToken),
            _ => null,
        };
        return answer is not null && SessionOf(from, step.Number) == session
            ? new RoundsAnswer.Stepped(answer)
            : RoundsAnswer.Void.Instance;
    }

    private async ValueTask<ExchangeAnswer> AnswerAsync(
        ExchangeRequest.Records records,
        SlotSet mine,
        SlotSet known,
        CancellationToken cancellationToken
    )
    {
        var bytes = records.Wanted.Count > 0 && !known.Contains(records.Wanted[0].Slot) ? RefillBytes : AnswerBytes;
        var merged = await _reader.MergeAsync(records.Pushed, mine.Contains);
        return ExchangeResponder.Answer(records, merged, await _reader.FetchAsync(records.Wanted, bytes, mine.Contains, cancellationToken));
    }

    private async ValueTask<RoundsAnswer> EndAsync(NodeId from, RoundsRequest.End end)
    {
        if (SessionOf(from, end.Number) is not { } session)
        {
            return RoundsAnswer.Void.Instance;
        }

        var settled = end.Row.Slots;
        settled.IntersectWith(session.Mine.Slots);
        if (await CloseAsync(session.Mine, session.Theirs, settled) is not { } row)
        {
            return RoundsAnswer.Void.Instance;
        }

        lock (_lock)
        {
            _sessions.Remove(session);
        }

        var stood = StoodSince(session.Mine, settled);
        if (session.IsGift)
        {
            // A gift proves only that the given data are here.
            return new RoundsAnswer.Ended(
                row with
                {
                    Slots = Unchanged(settled, session.Mine, session.Theirs),
                    Readings = new SlotReadings(),
                },
                stood
            );
        }

        await AgreeAsync(session.Mine, session.Theirs, settled, end.Row, end.Stood);
        return new RoundsAnswer.Ended(row, stood);
    }

    private Session? SessionOf(NodeId from, ulong number)
    {
        lock (_lock)
        {
            return _sessions.Find(each => each.Number == number && each.Theirs.Process.Node == from && each.Mine.Process == _mint.Actor);
        }
    }

    private sealed record Session(ulong Number, ExchangeTerms Mine, ExchangeTerms Theirs, bool IsGift);
}
