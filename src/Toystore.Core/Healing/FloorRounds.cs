using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// Raises the floors of slots (docs/protocols/floors.md): the reading up to which every owner durably holds every write, or knows it to be
/// superseded, whichever member minted it. One member's view, in memory only; no leader is needed.
/// </summary>
/// <remarks>
/// <code>
/// two rounds of reports ─► ticket ─► an exchange with each other owner ─► pairs ─► row ─► told to the others ─► lowest of all rows = floor
/// </code>
/// <para>
/// <b>Ticket.</b> The reading up to which copies are only with owners, or in flight, where they will be refused. All members have promised
/// to take no new write up to their marks, and the ticket is the lowest mark. It takes two rounds of reports that the same processes
/// answered, with no undelivered copy dropped between them. <b>Pair.</b> The ticket of a settled exchange: whatever either owner held up to
/// it, both hold. <b>Row.</b> The lowest pair of an owner with all others.
/// </para>
/// <para>
/// All of this is valid for one set of processes, and only one set is kept: as soon as another set answers a round, everything before is
/// forgotten. A process that ends takes with it what only it had heard, so nothing from its time may be combined with what comes after.
/// That also holds for members that own nothing of the slot.
/// </para>
/// <para>
/// <b>Slots that move</b> (docs/protocols/moves.md, rules 15 and 16). Old and new owners together count as the owners. Whenever a slot
/// changes, everything proven about it is forgotten, and tickets need reports of members that knew the change. So each stage costs two
/// rounds before the floor rises again; meanwhile it stays. A slot that names a removed owner keeps its floor until it has moved.
/// </para>
/// </remarks>
internal sealed class FloorRounds
{
    private readonly TimeSpan _margin;
    private readonly NodeId _self;
    private readonly SlotReadings _settled = new();
    private Topology _topology;
    private NodeId[] _members; // in the order of the topology
    private SlotSet _own;
    private SlotSet?[] _shared; // the slots that each other member owns together with this one; null if none
    private SlotReadings?[] _pairs; // by member
    private SlotReadings?[] _rows;
    private SlotSet _orphaned; // slots that name an owner that is no member
    private ReportRound? _asked;

    /// <summary>
    /// Creates the view of one member. <paramref name="margin"/>: the distance of marks behind the slowest clock, so that a write in flight
    /// is seldom refused; default 10 s.
    /// </summary>
    public FloorRounds(Ring ring, NodeId self, ActorId process, TimeSpan margin)
    {
        Process = process;
        _margin = margin;
        _self = self;
        _members = [];
        _pairs = [];
        _rows = [];
        (_topology, _own, _shared, _orphaned) = Count(ring);
    }

    /// <summary>The process whose view this is.</summary>
    public ActorId Process { get; private set; }

    /// <summary>The set of processes for which everything here is valid.</summary>
    public ProcessSet Processes { get; private set; }

    /// <summary>
    /// The mark that members are asked for: the lowest clock of the last round, less the margin; 0 before the first round. So no clock that
    /// is ahead drags the others along.
    /// </summary>
    public HybridTime Goal => _asked is null ? default : Before(_asked.LowestClock, _margin);

    /// <summary>
    /// Returns the mark that a member sets when it is asked for a goal: at most its own clock less the margin, and never less than its
    /// present mark.
    /// </summary>
    public static HybridTime MarkFor(HybridTime goal, HybridTime clock, TimeSpan margin, HybridTime mark)
    {
        var own = Before(clock, margin);
        var wanted = goal < own ? goal : own;
        return wanted > mark ? wanted : mark;
    }

    /// <summary>Adopts a newer topology: for slots that have changed, nothing is proven any more.</summary>
    public void Follow(Ring ring)
    {
        var changed = SlotSet.ChangedAfter(ring.Topology, _topology.Epoch.Number);
        (_topology, _own, _shared, _orphaned) = Count(ring);
        var nothing = new SlotReadings();
        _settled.Take(changed, nothing);
        foreach (var readings in _pairs.Concat(_rows))
        {
            readings?.Take(changed, nothing);
        }
    }

    /// <summary>Returns the other members that own slots together with this one, and those slots.</summary>
    public IEnumerable<(NodeId Other, SlotSet Shared)> Sharing()
    {
        for (var index = 0; index < _members.Length; index++)
        {
            if (_shared[index] is { } shared)
            {
                yield return (_members[index], shared.Copy());
            }
        }
    }

    /// <summary>Returns the slots that only this member owns: there its ticket is the floor.</summary>
    public SlotSet OwnedAlone()
    {
        var alone = _own.Copy();
        foreach (var shared in _shared)
        {
            if (shared is not null)
            {
                alone.ExceptWith(shared);
            }
        }

        return alone;
    }

    /// <summary>Continues as another process, after this member has lost something: everything that it has heard is void.</summary>
    public void Become(ActorId process)
    {
        if (process != Process)
        {
            Process = process;
            _asked = null;
            Forget(ProcessSet.None);
        }
    }

    /// <summary>
    /// Evaluates a complete round of reports, and returns the number of slots with a ticket from it. The round is void if the members have
    /// changed, or if one of them reported under a newer topology, which may have other members.
    /// </summary>
    public int Complete(ReportRound round)
    {
        Invariant.Require(round.IsComplete, "a round is over when all members have reported");
        if (!round.IsOfAllIn(_topology) || round.NewestDocument > _topology.Epoch.Number)
        {
            _asked = null;
            return 0;
        }

        var processes = round.Processes;
        var before = _asked;
        var isConfirmed = before is not null && before.Processes == processes && round.HasNoDropsSince(before);
        _asked = round;
        if (processes != Processes)
        {
            Forget(processes);
        }

        if (!isConfirmed)
        {
            return 0;
        }

        var tickets = 0;
        var ticket = round.LowestMark;
        var unheard = SlotSet.ChangedAfter(_topology, Math.Min(round.OldestDocument, before!.OldestDocument));
        unheard.UnionWith(_orphaned);
        if (_topology.Settings.Electorate is not null)
        {
            // A stand-in may deliver a version after its owner has reported, and before it reports itself. Then only the next round shows
            // that the log lacks it.
            if (before.LowestMark < ticket)
            {
                ticket = before.LowestMark;
            }

            unheard.UnionWith(before.Held);
            unheard.UnionWith(round.BehindLog);
        }

        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            var free = ~(round.Held[row] | unheard[row]);
            _settled.Raise(row, free, ticket);
            tickets += (int)UInt128.PopCount(free);
        }

        return tickets;
    }

    /// <summary>Returns the ticket of a slot; 0 if there is none.</summary>
    public HybridTime TicketOf(Slot slot) => _settled[slot];

    /// <summary>
    /// Returns this side's terms for an exchange that begins. <paramref name="floors"/>: its present floors; <paramref name="knowing"/>:
    /// the slots of which it has lost nothing.
    /// </summary>
    public ExchangeTerms TermsFor(SlotSet slots, SlotReadings floors, SlotSet knowing)
    {
        var known = knowing.Copy();
        known.IntersectWith(slots);
        return new ExchangeTerms(Process, Processes, slots, _settled.Within(slots), floors.Within(slots), known)
        {
            Document = _topology.Epoch.Number,
        };
    }

    /// <summary>
    /// Ends an exchange whose settled slots are synced on both sides, and sets the pairs. False, with nothing set, if this side has become
    /// another process since the exchange began: then the exchange does not count.
    /// </summary>
    public bool Agree(ExchangeTerms mine, ExchangeTerms theirs, SlotSet settled)
    {
        if (mine.Process != Process)
        {
            return false;
        }

        if (mine.Processes == Processes && Of(_pairs, theirs.Process.Node) is { } pairs)
        {
            pairs.Raise(mine.TicketsWith(theirs).Within(settled));
        }

        return true;
    }

    /// <summary>
    /// Returns this owner's row, to send to the other side. The exchange with the terms <paramref name="mine"/> and
    /// <paramref name="theirs"/> counts already, since both sides agree on it by sending their rows.
    /// </summary>
    public OwnerRow RowOf(SlotSet settled, ExchangeTerms mine, ExchangeTerms theirs)
    {
        var agreed = mine.Processes == Processes ? mine.TicketsWith(theirs) : new SlotReadings();
        return new OwnerRow(Processes, settled, RowOf(settled, Array.IndexOf(_members, theirs.Process.Node), agreed));
    }

    /// <summary>Takes the row of another owner. A row for another set of processes does not count.</summary>
    public void Hear(NodeId from, OwnerRow row)
    {
        if (row.Processes == ProcessSet.None || row.Processes != Processes || Of(_rows, from) is not { } rows)
        {
            return;
        }

        rows.Raise(row.Readings.Within(row.Slots));
    }

    /// <summary>
    /// Returns the floor of a slot as far as this member can prove it: the lowest row of its owners. 0 if nothing is proven, or if this
    /// member does not own the slot.
    /// </summary>
    public HybridTime FloorOf(Slot slot) => FloorsOf(new SlotSet([slot]))[slot];

    /// <summary>Returns the floors of some slots, like <see cref="FloorOf"/>.</summary>
    public SlotReadings FloorsOf(SlotSet slots)
    {
        var own = slots.Copy();
        own.IntersectWith(_own);
        var floors = RowOf(own, -1, new SlotReadings());
        for (var other = 0; other < _members.Length; other++)
        {
            if (_shared[other] is { } shared)
            {
                floors.Lower(shared, _rows[other]);
            }
        }

        return floors;
    }

    // The lowest pair. A sole owner holds all of the slot: the ticket is its row.
    private SlotReadings RowOf(SlotSet slots, int partner, SlotReadings agreed)
    {
        var row = _settled.Within(slots);
        for (var other = 0; other < _members.Length; other++)
        {
            if (_shared[other] is { } shared)
            {
                var pairs = _pairs[other];
                if (other == partner)
                {
                    pairs = pairs?.Copy() ?? new SlotReadings();
                    pairs.Raise(agreed);
                }

                row.Lower(shared, pairs);
            }
        }

        return row;
    }

    private (Topology Topology, SlotSet Own, SlotSet?[] Shared, SlotSet Orphaned) Count(Ring ring)
    {
        NodeId[] members = [.. ring.Topology.Members.ToArray().Select(member => member.Id)];
        _pairs = Moved(_pairs);
        _rows = Moved(_rows);
        _members = members;
        var own = SlotSet.OwnedBy(ring, _self);
        var shared = new SlotSet?[members.Length];
        for (var other = 0; other < members.Length; other++)
        {
            shared[other] = members[other] == _self ? null : own.OwnedToo(ring, members[other]);
        }

        var orphaned = new SlotSet();
        foreach (var slot in own.Slots())
        {
            foreach (var owner in ring.AllOwners(slot))
            {
                if (ring.Member(owner) is null)
                {
                    orphaned.Add(slot);
                }
            }
        }

        return (ring.Topology, own, shared, orphaned);

        SlotReadings?[] Moved(SlotReadings?[] readings) =>
            Array.ConvertAll(members, member => Array.BinarySearch(_members, member) is >= 0 and var at ? readings[at] : null);
    }

    private void Forget(ProcessSet processes)
    {
        Processes = processes;
        _settled.Clear();
        Array.Clear(_pairs);
        Array.Clear(_rows);
    }

    // Null for a node that is no member.
    private SlotReadings? Of(SlotReadings?[] readings, NodeId member) =>
        Array.IndexOf(_members, member) is >= 0 and var at ? readings[at] ??= new SlotReadings() : null;

    private static HybridTime Before(HybridTime reading, TimeSpan span)
    {
        var less = default(HybridTime) + span;
        return reading <= less ? default : new HybridTime(reading.Value - less.Value);
    }
}
