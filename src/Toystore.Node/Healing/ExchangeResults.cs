using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Copies;

namespace Toystore.Node.Healing;

/// <summary>
/// The results of the exchanges that this node began, and the comparisons that operators have ordered. An order is done once an exchange
/// that began after it has compared everything to the end. Results for single slots are kept only for the last few slots that were ordered.
/// </summary>
internal sealed class ExchangeResults
{
    private const int SlotsRemembered = 64;

    private readonly TimeProvider _time;
    private readonly Lock _lock = new(); // guards all entries
    private readonly SortedDictionary<NodeId, PeerResults> _peers = [];
    private long _lastOrderNumber;

    /// <summary>Creates the results, given each other owner and the slots that this node shares with it.</summary>
    public ExchangeResults(TimeProvider time, IEnumerable<(NodeId Other, SlotSet Shared)> others)
    {
        _time = time;
        Follow(others);
    }

    /// <summary>Follows a newer topology, which has these other owners, and these slots that this node owns together with each.</summary>
    public void Follow(IEnumerable<(NodeId Other, SlotSet Shared)> others)
    {
        lock (_lock)
        {
            var now = others.ToDictionary(each => each.Other, each => each.Shared);
            foreach (var gone in _peers.Keys.Where(other => !now.ContainsKey(other)).ToList())
            {
                _peers.Remove(gone);
            }

            foreach (var (other, shared) in now)
            {
                if (_peers.TryGetValue(other, out var peer))
                {
                    peer.Shared = shared;
                }
                else
                {
                    _peers.Add(other, new PeerResults(shared));
                }
            }
        }
    }

    /// <summary>
    /// Totals of the exchanges that this node began: how many compared everything to the end, and the keys and bytes each way.
    /// </summary>
    public ExchangeTotals Totals
    {
        get
        {
            lock (_lock)
            {
                return field;
            }
        }
        private set;
    }

    /// <summary>The other owners, by id, with the slots that this node owns together with each.</summary>
    public IReadOnlyList<(NodeId Other, SlotSet Shared)> Others
    {
        get
        {
            lock (_lock)
            {
                return [.. _peers.Select(peer => (peer.Key, peer.Value.Shared))];
            }
        }
    }

    /// <summary>Orders a comparison of everything with all other owners, or of one slot with its owners.</summary>
    public void Order(Slot? slot)
    {
        lock (_lock)
        {
            foreach (var peer in _peers.Values)
            {
                if (slot is not { } one)
                {
                    peer.All.Order(++_lastOrderNumber);
                }
                else if (peer.Shared.Contains(one))
                {
                    peer.Of(one).Order(++_lastOrderNumber);
                }
            }
        }
    }

    /// <summary>True if a comparison of everything with another owner has been ordered, and is not done yet.</summary>
    public bool IsOrdered(NodeId other)
    {
        lock (_lock)
        {
            return _peers.TryGetValue(other, out var peer) && peer.All.IsOrdered;
        }
    }

    /// <summary>Returns the slot that has waited longest for an ordered comparison with another owner; null if there is none.</summary>
    public Slot? OrderedSlot(NodeId other)
    {
        lock (_lock)
        {
            if (!_peers.TryGetValue(other, out var peer))
            {
                return null;
            }

            var slots = peer.Slots;
            var at = slots.FindIndex(each => each.Entry.IsOrdered);
            return at >= 0 ? slots[at].Slot : null;
        }
    }

    /// <summary>Notes a write that another owner has missed and that has no hint, if this node can repair its slot.</summary>
    public void NoteMissed(NodeId other, Slot slot)
    {
        lock (_lock)
        {
            if (_peers.TryGetValue(other, out var peer) && peer.Shared.Contains(slot))
            {
                var missed = peer.Missed ??= new MissedWrites(_time.GetTimestamp());
                missed.Count++;
                missed.Last = _time.GetTimestamp();
                missed.Slots.Add(slot);
            }
        }
    }

    /// <summary>Returns the writes of <see cref="NoteMissed"/>. An owner's writes count until all their slots are repaired.</summary>
    public List<OwedWrites> Unrepaired()
    {
        lock (_lock)
        {
            return
            [
                .. from peer in _peers
                let missed = peer.Value.Missed
                where missed is not null
                select new OwedWrites(peer.Key, missed.Count, _time.GetElapsedTime(missed.First)),
            ];
        }
    }

    /// <summary>Begins an exchange, and returns its slots: one, or all that both nodes own.</summary>
    public SlotSet Begin(NodeId other, Slot? slot)
    {
        lock (_lock)
        {
            if (!_peers.TryGetValue(other, out var peer))
            {
                return new SlotSet();
            }

            var entry = slot is { } one ? peer.Of(one) : peer.All;
            entry.Underway = _time.GetTimestamp();
            entry.OrdersSeen = entry.Orders;
            return slot is { } only ? new SlotSet([only]) : peer.Shared.Copy();
        }
    }

    /// <summary>Ends an exchange; without a result if it never began.</summary>
    public void End(NodeId other, Slot? slot, ExchangeResult? result)
    {
        var unfinished = result is null ? 0 : result.Compared.Count - result.Settled.Count;
        lock (_lock)
        {
            if (!_peers.TryGetValue(other, out var peer))
            {
                return; // the other node no longer owns anything together with this one
            }

            var entry = slot is { } one ? peer.Of(one) : peer.All;
            entry.End(_time, result, unfinished);
            if (result is not null && peer.Missed is { } missed && missed.Last < entry.Underway)
            {
                missed.Slots.ExceptWith(result.Settled);
                missed.Slots.IntersectWith(peer.Shared);
                peer.Missed = missed.Slots.Count == 0 ? null : missed;
            }

            if (slot is { } done && !entry.IsOrdered)
            {
                peer.Forget(SlotsRemembered, done);
            }
        }
    }

    /// <summary>Counts an exchange that this node began, whatever its reason; without a result if it never began.</summary>
    public void Count(ExchangeResult? result)
    {
        lock (_lock)
        {
            Totals = Totals.With(result, result is null ? 0 : result.Compared.Count - result.Settled.Count);
        }
    }

    /// <summary>
    /// Reports the repairs with another owner, of everything or of one slot. <paramref name="trees"/>: the combined hash of the trees of
    /// the slots that both own.
    /// </summary>
    public PeerRepair Look(NodeId other, Slot? slot, bool isAway, string? trees)
    {
        lock (_lock)
        {
            var peer = _peers.GetValueOrDefault(other) ?? new PeerResults(new SlotSet());
            var entry = slot is not { } one ? peer.All : peer.Slots.FirstOrDefault(each => each.Slot == one).Entry ?? new Entry();
            return new PeerRepair(
                other.ToString(),
                isAway,
                entry.IsOrdered,
                entry.Began is { } began ? _time.GetElapsedTime(began).TotalSeconds : null,
                entry.Took.TotalSeconds,
                entry.Compared,
                entry.Unfinished,
                entry.Totals.KeysSent,
                entry.Totals.KeysReceived,
                entry.Totals.BytesSent,
                entry.Totals.BytesReceived,
                entry.Problem,
                trees
            );
        }
    }

    /// <summary>The entries for one other owner.</summary>
    private sealed class PeerResults(SlotSet shared)
    {
        public SlotSet Shared = shared; // replaced, never changed
        public readonly Entry All = new();
        public readonly List<(Slot Slot, Entry Entry)> Slots = [];
        public MissedWrites? Missed;

        public Entry Of(Slot slot)
        {
            var at = Slots.FindIndex(each => each.Slot == slot);
            if (at < 0)
            {
                at = Slots.Count;
                Slots.Add((slot, new Entry()));
            }

            return Slots[at].Entry;
        }

        // Slots that still have to be compared are never forgotten; there are no more of them than slots.
        public void Forget(int limit, Slot latest)
        {
            for (var at = 0; at < Slots.Count && Slots.Count > limit; at++)
            {
                if (!Slots[at].Entry.IsOrdered && Slots[at].Slot != latest)
                {
                    Slots.RemoveAt(at--);
                }
            }
        }
    }

    /// <summary>The writes that only an exchange can bring to another owner, with the timestamps of the first and the last.</summary>
    private sealed class MissedWrites(long first)
    {
        public readonly long First = first;
        public readonly SlotSet Slots = new();
        public long Last;
        public long Count;
    }

    /// <summary>The last exchange about everything, or about one slot.</summary>
    private sealed class Entry
    {
        public long Underway; // the timestamp at which the latest exchange began
        public long OrdersSeen; // the value of Orders at that time
        public long Orders; // the number of the latest order
        public bool IsOrdered;
        public long? Began;
        public TimeSpan Took;
        public int Compared;
        public int Unfinished;
        public ExchangeTotals Totals; // of the last exchange, or of all that an order has taken
        public string? Problem;

        public void Order(long number)
        {
            Orders = number;
            IsOrdered = true;
            Totals = default;
        }

        public void End(TimeProvider time, ExchangeResult? result, int unfinished)
        {
            if (result is null)
            {
                Problem = "the other node did not take part, or one of the two has just started";
                return;
            }

            Totals = (IsOrdered ? Totals : default).With(result, unfinished);
            Began = Underway;
            Took = time.GetElapsedTime(Underway);
            Problem = result.Problem;
            Compared = result.Compared.Count;
            Unfinished = unfinished;

            // The order stays open if the exchange was incomplete, or if a newer order came while it ran.
            IsOrdered &= result.Problem is not null || unfinished > 0 || OrdersSeen != Orders;
        }
    }
}

/// <summary>Totals of all exchanges that a node has begun.</summary>
internal readonly record struct ExchangeTotals(
    long Whole,
    long Partial,
    long NotBegun,
    long KeysSent,
    long KeysReceived,
    long BytesSent,
    long BytesReceived
)
{
    /// <summary>Returns the totals with one more exchange.</summary>
    public ExchangeTotals With(ExchangeResult? result, int unfinished) =>
        result is null
            ? this with
            {
                NotBegun = NotBegun + 1,
            }
            : new ExchangeTotals(
                Whole + (unfinished == 0 && result.Problem is null ? 1 : 0),
                Partial + (unfinished == 0 && result.Problem is null ? 0 : 1),
                NotBegun,
                KeysSent + result.Repairs.Sum(repair => repair.KeysSent),
                KeysReceived + result.Repairs.Sum(repair => repair.KeysReceived),
                BytesSent + result.Repairs.Sum(repair => repair.BytesSent),
                BytesReceived + result.Repairs.Sum(repair => repair.BytesReceived)
            );
}
