using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Keeps late writes and old copies from arriving below a floor, where they could bring purged data back (docs/protocols/floors.md, rules 5
/// to 9). This node's <em>mark</em> is the clock reading up to which it refuses new writes. The mark is on the disk before other members
/// hear of it, and never falls. The node's <em>stamp</em> is a number that changes whenever copies on their way here become too old to be
/// accepted unchecked. This class also decides whether the process accepts new writes at all.
/// </summary>
/// <remarks>
/// Stored under <c>healing/mark</c>: u8 version 1, u64 mark; synced. A disk without a mark is new, or was lost. Its process accepts no new
/// writes until it has heard the mark of a member that has one. While a cluster is being founded no member has one. A majority of members
/// with new disks is then enough, and all of them begin with a mark behind the fastest clock among them.
/// </remarks>
internal sealed class Marks(IStore store, DotMint mint, NodeRandom random, int members, TimeSpan margin, TimeProvider time, ILogger logger)
{
    private const byte Version = 1;
    private const int PayloadBytes = 9;
    private const int YieldsBeforePause = 100;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);
    private static readonly StoreKey Place = StoreKey.System("healing/mark");

    private readonly TaskCompletionSource _heard = new(); // continuations run at once: only the start of the node waits for it
    private readonly Lock _lock = new(); // guards the members with new disks, and their clocks
    private readonly Dictionary<NodeId, HybridTime> _clocksOfNewDisks = [];
    private readonly int[] _writersInside = new int[2]; // by phase: the writers between Enter and Leave
    private readonly int[] _losses = new int[1024]; // index: the lower bits of a slot
    private readonly TurnOrder _turns = new();
    private ulong _mark;
    private ulong _stamp = random.Next();
    private int _phase; // its lowest bit flips at each wait, so that the wait ignores writers that enter later
    private volatile bool _isTold;
    private volatile bool _isLoaded;

    /// <summary>The time by which marks stay behind clocks.</summary>
    public TimeSpan Margin => margin;

    /// <summary>Returns the highest reading that the uncorrected system clock allows.</summary>
    public Func<HybridTime> ReadingMax { get; init; } = static () => new HybridTime(ulong.MaxValue);

    /// <summary>The members in other regions.</summary>
    public IReadOnlyCollection<NodeId> FarMembers { get; init; } = [];

    /// <summary>The current mark. New writes at or below it are refused.</summary>
    public HybridTime Mark => new(Volatile.Read(ref _mark));

    /// <summary>The current stamp; never 0.</summary>
    public ulong Stamp => Volatile.Read(ref _stamp) | 1;

    /// <summary>
    /// Returns the current stamp for copies of keys in a slot; never 0. Equals <see cref="Stamp"/> until a record of the slot is lost.
    /// </summary>
    public ulong StampOf(Slot slot) => Stamp + (2 * (ulong)LossesOf(slot));

    /// <summary>Returns a number that rises whenever a record of a slot is lost.</summary>
    public int LossesOf(Slot slot) => Volatile.Read(ref _losses[slot.Index % _losses.Length]);

    /// <summary>True if this node's mark counts for others: its disk is not new, or it has heard a mark itself.</summary>
    public bool IsTold => _isTold;

    /// <summary>True if this process accepts new writes.</summary>
    public bool TakesNew => _heard.Task.IsCompleted;

    /// <summary>The task that completes when this process accepts new writes.</summary>
    public Task Heard => _heard.Task;

    /// <summary>Reads the mark from the disk. Returns false if the disk did not return it; the caller then tries again.</summary>
    public async Task<bool> LoadAsync(CancellationToken cancellationToken)
    {
        var read = await store.GetAsync(Place, cancellationToken);
        if (read.Status == StoreReadStatus.Unreadable)
        {
            return false;
        }

        // A damaged mark is ignored, as if the disk were new.
        if (
            read.Status == StoreReadStatus.Found
            && SystemRecord.TryDecode(Place, read.Bytes, out var payload)
            && payload.Length == PayloadBytes
            && payload.Span[0] == Version
        )
        {
            var mark = new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(payload.Span[1..]));
            mint.Raise(mark);
            Volatile.Write(ref _mark, mark.Value);
            _isTold = true;
        }

        _isLoaded = true;
        if (members == 1)
        {
            await BeginAsync(default);
        }

        return true;
    }

    /// <summary>
    /// Processes the mark of another member, or its clock if it has no mark yet. Returns false if this node has not read its own mark yet,
    /// or could not store a new one.
    /// </summary>
    public async Task<bool> HearAsync(NodeId from, bool isTold, HybridTime mark, HybridTime clock)
    {
        if (TakesNew || !_isLoaded)
        {
            return _isLoaded;
        }

        if (isTold)
        {
            return await BeginAsync(mark);
        }

        lock (_lock)
        {
            _clocksOfNewDisks[from] = clock;
            if (_isTold || !AreEnoughToFound(_clocksOfNewDisks.Keys))
            {
                return true;
            }

            var fastest = _clocksOfNewDisks.Values.Append(mint.Reading).Max();
            mark = FloorRounds.MarkFor(fastest, fastest, margin, default);
        }

        return await BeginAsync(mark);
    }

    /// <summary>
    /// True if this node and some others with new disks are a majority of the members, and span two regions if there are several. One
    /// region may have lost all its disks, however large it is (docs/protocols/regions.md, rule 9).
    /// </summary>
    public bool AreEnoughToFound(ICollection<NodeId> others) =>
        others.Count + 1 > members / 2 && (FarMembers.Count == 0 || FarMembers.Any(others.Contains));

    /// <summary>Starts to accept new writes without hearing a mark, because no other member is left to send one.</summary>
    public Task BeginAloneAsync() => TakesNew || !_isLoaded ? Task.CompletedTask : BeginAsync(default);

    /// <summary>
    /// Raises the mark towards a goal, on the disk and for all writes, but no further than this node's own clock allows. Returns false if
    /// the disk did not store it.
    /// </summary>
    public ValueTask<bool> RaiseTowardsAsync(HybridTime goal)
    {
        // A majority may be wrong too, and purging cannot be undone. So the slowest system clock still limits the floors.
        var clock = new HybridTime(Math.Min(mint.Reading.Value, ReadingMax().Value));
        return RaiseAsync(FloorRounds.MarkFor(goal, clock, margin, Mark));
    }

    /// <summary>
    /// Raises the mark to at least this reading. When it returns true, no new write at or below the mark is on its way to the store any
    /// more.
    /// </summary>
    public ValueTask<bool> RaiseAsync(HybridTime mark) => RaiseAsync(mark, isFirst: false);

    /// <summary>
    /// Changes the stamp, so that copies read before are too old. Returns the new stamp once nothing that was accepted under the old one is
    /// on its way to the store.
    /// </summary>
    public async ValueTask<ulong> RestampAsync()
    {
        using var turn = _turns.Take();
        await turn.Begun;
        Interlocked.Exchange(ref _stamp, random.Next());
        await WaitForWritersAsync();
        return Stamp;
    }

    /// <summary>Notes that a record of a slot is lost. Copies of keys in the slot that were read before are too old.</summary>
    public void Lose(Slot slot) => Interlocked.Increment(ref _losses[slot.Index % _losses.Length]);

    /// <summary>
    /// Decides whether to accept a container that has arrived, given what this node holds. Call it between <see cref="Enter"/> and
    /// <see cref="Leave"/>.
    /// </summary>
    public CopyRefusal Admit(Slot slot, in VersionView held, in VersionView incoming, in Arrival arrival)
    {
        var isCurrent = arrival.Stamp == StampOf(slot);
        if (arrival.Completes && !isCurrent)
        {
            // The container may have been read before a write that this node acknowledged and then lost.
            return CopyRefusal.Stale;
        }

        if (!arrival.IsForeign)
        {
            return CopyRefusal.None;
        }

        if ((arrival.IsOffer || arrival.Newest != default) && !TakesNew)
        {
            return CopyRefusal.NotHeard;
        }

        return Admissions.Of(held, incoming, arrival.Newest, Mark, isCurrent) switch
        {
            Admission.Taken => CopyRefusal.None,
            Admission.TooLow => CopyRefusal.TooLow,
            Admission.Stale => CopyRefusal.Stale,
            _ => throw new InvariantException("there is no such admission"),
        };
    }

    /// <summary>
    /// Enters the critical section that runs from checking the mark to handing the write to the store. Nothing may be awaited in it.
    /// Returns the value to pass to <see cref="Leave"/>.
    /// </summary>
    public int Enter()
    {
        while (true)
        {
            var phase = Volatile.Read(ref _phase) & 1;
            Interlocked.Increment(ref _writersInside[phase]);
            if ((Volatile.Read(ref _phase) & 1) == phase)
            {
                return phase;
            }

            Interlocked.Decrement(ref _writersInside[phase]);
        }
    }

    /// <summary>Leaves the section that <see cref="Enter"/> has entered.</summary>
    public void Leave(int phase) => Interlocked.Decrement(ref _writersInside[phase]);

    private async ValueTask<bool> RaiseAsync(HybridTime mark, bool isFirst)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        if (mark <= Mark)
        {
            // A new disk stores its first mark even if that does not rise.
            return !isFirst || await WriteAsync(Mark);
        }

        return await RaiseInTurnAsync(mark);
    }

    private async ValueTask<bool> RaiseInTurnAsync(HybridTime mark)
    {
        if (!await WriteAsync(mark))
        {
            return false;
        }

        mint.Raise(mark);
        Volatile.Write(ref _mark, mark.Value);
        await WaitForWritersAsync();
        return true;
    }

    // A writer that has checked the old mark may still be about to hand its write over. That takes a few microseconds, or as long as the
    // disk delays the write. The caller holds a turn of _turns.
    private async ValueTask WaitForWritersAsync()
    {
        var phase = Interlocked.Increment(ref _phase) - 1;
        for (var looked = 0; Volatile.Read(ref _writersInside[phase & 1]) != 0; looked++)
        {
            if (looked < YieldsBeforePause)
            {
                await Task.Yield();
            }
            else
            {
                await Task.Delay(Pause, time);
            }
        }
    }

    private async Task<bool> BeginAsync(HybridTime mark)
    {
        if (!await RaiseAsync(mark, isFirst: !_isTold))
        {
            return false;
        }

        _isTold = true;
        if (_heard.TrySetResult())
        {
            Log.TakesWrites(logger, Mark);
        }

        return true;
    }

    private ValueTask<bool> WriteAsync(HybridTime mark)
    {
        var payload = new byte[PayloadBytes];
        payload[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), mark.Value);
        return SystemWrites.SyncAsync(store, new StoreBatch().Put(Place, SystemRecord.Encode(Place, payload)));
    }
}
