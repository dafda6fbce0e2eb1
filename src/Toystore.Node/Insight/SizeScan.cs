using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Insight;

/// <summary>
/// The progress of one size scan through the slots. Each slot is read at one owner, so each key counts once. If that owner fails, the
/// next one continues from the same position. Members keep no state for a scan, so it is cancelled by asking no more. No I/O.
/// </summary>
internal sealed class SizeScan(byte[] prefix)
{
    private const int ChunkSlots = 1024;
    private const int FailuresMax = 2;

    private readonly SizeTotals _totals = new();
    private readonly Dictionary<NodeId, MissingMember> _missing = [];
    private readonly Dictionary<NodeId, int> _failures = []; // in a row
    private readonly List<int> _waiting = []; // the unfinished slots of the current chunk
    private readonly HashSet<(int Slot, NodeId Owner)> _declined = []; // in the current chunk
    private SizeCursor? _cursor; // in the first waiting slot
    private int _scanned;
    private int _missed;

    private bool IsDone => _scanned + _missed == Slot.Count;

    /// <summary>Returns the next page to read, and the member to ask; null at the end.</summary>
    public (NodeId Owner, SizeQuery Query)? Next(Ring ring)
    {
        while (!IsDone)
        {
            if (_waiting.Count == 0)
            {
                _waiting.AddRange(Enumerable.Range(_scanned + _missed, ChunkSlots));
                _declined.Clear();
            }

            if (OwnerOf(_waiting[0], ring) is { } owner)
            {
                return (owner, new SizeQuery(_waiting.FindAll(slot => OwnerOf(slot, ring) == owner), _cursor, prefix));
            }

            _waiting.RemoveAt(0);
            _cursor = null;
            _missed++;
        }

        return null;
    }

    /// <summary>Adds the answer to <see cref="Next"/>.</summary>
    public void Add(NodeId owner, SizeQuery query, SizePage page)
    {
        var finished = page.Found.SlotsScanned;
        _failures.Remove(owner);
        _totals.Add(page.Found);
        _scanned += _waiting.RemoveAll(query.Slots.Take(finished).ToHashSet().Contains);
        _cursor = page.Next;
        if (finished < query.Slots.Count)
        {
            var next = query.Slots[finished];
            _waiting.Remove(next);
            _waiting.Insert(0, next);
            if (page.Refusal is { } reason)
            {
                _declined.Add((next, owner));
                _missing[owner] = new MissingMember(owner.ToString(), $"{owner} could not scan some of its slots. {reason}");
            }
        }
    }

    /// <summary>Notes a page that has failed. After two in a row, the member's slots are left to their other owners.</summary>
    public void NoteFailure(NodeId member, MissingMember reason)
    {
        _failures[member] = _failures.GetValueOrDefault(member) + 1;
        if (_failures[member] == FailuresMax)
        {
            _missing[member] = reason;
        }
    }

    /// <summary>Returns the result so far.</summary>
    public BigReport ToReport(int rows) =>
        _totals.ToReport(_scanned, rows) with
        {
            Done = IsDone,
            SlotsMissed = _missed,
            Missing = [.. _missing.Values],
        };

    private NodeId? OwnerOf(int slot, Ring ring)
    {
        foreach (var owner in ring.Owners(new Slot((ushort)slot)))
        {
            if (_failures.GetValueOrDefault(owner) < FailuresMax && !_declined.Contains((slot, owner)))
            {
                return owner;
            }
        }

        return null;
    }
}
