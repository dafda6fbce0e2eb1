using System.Buffers;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The progress of this node's copies in the log (docs/protocols/writing-behind.md). Safe to call from any thread.
/// </summary>
/// <remarks>
/// The log numbers each slot's records. The <em>position</em> in a slot says that the copy has all of them up to that number, so one owner
/// at the right position can answer for the slot. It rises as the leader's stream is stored, or when an exchange has brought all that
/// another owner had. Any loss sets it to 0, which is true of every copy.
/// <para>
/// Stored under <c>log/positions</c>: u8 version 1, and <see cref="SlotNumbers"/>. They are saved when the log is cut. After a restart, the
/// leader streams the rest again.
/// </para>
/// </remarks>
internal sealed class Positions(IStore store, ShardCounters counters, CurrentCluster cluster, TimeProvider time, ILogger logger)
{
    private const byte Version = 1;

    private static readonly StoreKey Place = StoreKey.System("log/positions");

    private readonly TurnOrder _saves = new();
    private readonly Lock _lock = new(); // guards all fields below. Positions are also read without it
    private readonly SlotNumbers _positions = new();
    private readonly Dictionary<Slot, (long First, long Last)> _ahead = []; // the last unbroken range that was stored after a gap
    private readonly Dictionary<NodeId, SlotNumbers> _searched = []; // the cuts that were known when an exchange with an owner began
    private readonly int[] _lostAt = new int[Slot.Count]; // the value of _losses after each slot's last loss
    private SlotNumbers _cuts = new();
    private SlotNumbers _saved = new();
    private int _losses;

    /// <summary>Raised when the copies lack records that the log will not bring.</summary>
    public event Action? FellBehind;

    /// <summary>The number of losses so far. Ask before the work that a position will rest on.</summary>
    public int Losses => Volatile.Read(ref _losses);

    /// <summary>The position in a slot.</summary>
    public long this[Slot slot] => Volatile.Read(ref _positions[slot]);

    /// <summary>Reads the positions from the disk; call it once. They count only in slots that have lost nothing since.</summary>
    public async Task LoadAsync(SlotSet intact, CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        if (read.Status == StoreReadStatus.Found && Decode(read.Bytes) is { } saved)
        {
            lock (_lock)
            {
                _saved = saved;
                foreach (var slot in intact.Slots())
                {
                    _positions[slot] = saved[slot];
                }
            }
        }
    }

    /// <summary>Syncs the copies, and then their positions. Returns those; null if the disk has refused.</summary>
    public async Task<SlotNumbers?> SaveAsync()
    {
        using var turn = _saves.Take();
        await turn.Begun;
        var positions = SlotNumbers.Of(slot => this[slot]);
        if (positions.Below(_saved).Count + _saved.Below(positions).Count == 0)
        {
            return positions;
        }

        // The positions are in one shard. The counters show if another one later loses the records that they stand for.
        var batch = new StoreBatch { MakesRoom = true }.Put(Place, Encode(positions));
        if (!await counters.RaiseAsync() || !await SystemWrites.SyncAsync(store, batch))
        {
            return null;
        }

        _saved = positions;
        return positions;
    }

    /// <summary>Notes that the copies may lack anything in some slots.</summary>
    public void Lose(SlotSet slots)
    {
        if (slots.Count == 0)
        {
            return;
        }

        lock (_lock)
        {
            _losses++;
            _searched.Clear();
            foreach (var slot in slots.Slots())
            {
                _lostAt[slot.Index] = _losses;
                _ahead.Remove(slot);
                Volatile.Write(ref _positions[slot], 0);
            }
        }
    }

    /// <summary>Returns those of the slots that have had no loss since <see cref="Losses"/> had a value.</summary>
    public SlotSet IntactSince(int losses, SlotSet slots)
    {
        lock (_lock)
        {
            return new SlotSet(slots.Slots().Where(slot => _lostAt[slot.Index] <= losses));
        }
    }

    /// <summary>
    /// Notes that a slot's records with a number are stored. <paramref name="losses"/>: <see cref="Losses"/> before that.
    /// </summary>
    public void NoteStored(Slot slot, long number, int losses)
    {
        bool isNewGap;
        lock (_lock)
        {
            if (_lostAt[slot.Index] > losses)
            {
                return;
            }

            if (number <= _positions[slot] + 1)
            {
                Raise(slot, number);
                return;
            }

            isNewGap = !_ahead.TryGetValue(slot, out var range) || number > range.Last + 1 || number < range.First;
            _ahead[slot] = isNewGap ? (number, number) : (range.First, Math.Max(range.Last, number));
        }

        if (isNewGap)
        {
            FellBehind?.Invoke();
        }
    }

    /// <summary>Notes the numbers up to which the log no longer has the slots' records.</summary>
    public void NoteCuts(SlotNumbers cuts)
    {
        var behind = _positions.Below(cuts).Intersect(SlotSet.OwnedBy(cluster.Now.Whole.Ring, cluster.Now.Self));
        lock (_lock)
        {
            cuts.Raise(_cuts); // a log knows only the cuts of its own slots
            _cuts = cuts;
            AcceptLosses(behind);
        }

        if (behind.Count > 0)
        {
            FellBehind?.Invoke();
        }
    }

    /// <summary>True if a copy lacks records that the log has cut. A slot that is still moving here does not count.</summary>
    public bool HasGaps()
    {
        var now = cluster.Now.Whole;
        var behind = _positions.Below(Volatile.Read(ref _cuts)).Intersect(SlotSet.OwnedBy(now.Ring, now.Self));
        return behind.Count > 0 && behind.Slots().Any(slot => now.Ring.Placement(slot).Readable.Contains(now.Self));
    }

    /// <summary>Adds the positions to the terms of an exchange that begins now.</summary>
    public ExchangeTerms AddTo(ExchangeTerms terms)
    {
        lock (_lock)
        {
            var positions = SlotNumbers.Of(slot => terms.Knowing.Contains(slot) ? _positions[slot] : 0);
            return terms with { Positions = positions, PositionLosses = _losses, Cuts = _cuts };
        }
    }

    /// <summary>Notes that an exchange has brought all that the other owner had in some slots when it began.</summary>
    public void NoteMerged(ExchangeTerms mine, ExchangeTerms theirs, SlotSet slots)
    {
        lock (_lock)
        {
            foreach (var slot in slots.Slots().Where(slot => _lostAt[slot.Index] <= mine.PositionLosses))
            {
                Raise(slot, theirs.Positions?[slot] ?? 0);
            }

            var behind = _positions.Below(mine.Cuts!).Intersect(slots);
            if (behind.Count > 0 && _losses == mine.PositionLosses)
            {
                _searched.TryAdd(theirs.Process.Node, new SlotNumbers());
                foreach (var slot in behind.Slots())
                {
                    _searched[theirs.Process.Node][slot] = mine.Cuts![slot];
                }

                AcceptLosses(behind);
            }
        }
    }

    private static SlotNumbers? Decode(ReadOnlyMemory<byte> record)
    {
        var isSound = SystemRecord.TryDecode(Place, record, out var payload);
        var from = new ByteReader(payload);
        from.Require(isSound && from.U8() == Version);
        var positions = SlotNumbers.Read(ref from);
        return from.IsWhole ? positions : null;
    }

    private static byte[] Encode(SlotNumbers positions)
    {
        var payload = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(payload);
        to.U8(Version);
        positions.Write(to);
        return SystemRecord.Encode(Place, payload.WrittenSpan);
    }

    private void Raise(Slot slot, long number)
    {
        if (_ahead.Count > 0 && _ahead.TryGetValue(slot, out var range) && range.First <= number + 1)
        {
            _ahead.Remove(slot);
            number = Math.Max(number, range.Last);
        }

        Volatile.Write(ref _positions[slot], Math.Max(_positions[slot], number));
    }

    // If no other owner had reached a cut either, this copy now has all that is left. The slot would otherwise never be served again.
    private void AcceptLosses(SlotSet behind)
    {
        var now = cluster.Now.Whole;
        var accepted = 0;
        foreach (var slot in behind.Slots())
        {
            var cut = _cuts[slot];
            foreach (var owner in now.Ring.AllOwners(slot))
            {
                if (now.IsOtherMember(owner))
                {
                    cut = Math.Min(cut, _searched.GetValueOrDefault(owner)?[slot] ?? 0);
                }
            }

            if (cut > _positions[slot])
            {
                Raise(slot, cut);
                accepted++;
            }
        }

        if (accepted > 0)
        {
            Log.RecordsLost(logger, accepted);
        }
    }
}
