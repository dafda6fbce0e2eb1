using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Node.Eviction;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Removes what a risen floor has made superfluous in a slot: tombstones, expired values, versions that lost, and stale entries of
/// contexts. Reads only the keys and parts that <see cref="UntidySlots"/> names.
/// </summary>
/// <remarks>
/// The owners of a slot learn of its new floor one after the other, from the exchanges between them. If one owner purged at once, the next
/// exchange would find everything purged missing there, and have the others' copies of it sent, merged and purged key by key: several times
/// the work of a sweep. So the sweeper first has the others hear of the floor soon (<see cref="Announce"/>), and waits a moment. Then all
/// owners purge at the same time, and compare nothing meanwhile (<see cref="IsPurging"/>).
/// </remarks>
internal sealed class Sweeper(
    IStore store,
    Replica replica,
    SlotFloors floors,
    UntidySlots untidy,
    Func<Key, bool> lastWriteWins,
    NodeCounters counters,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private const int SlotsAtOnce = 256;
    private const int RecordsAtOnce = 1024; // other scans wait behind them
    private const int PauseAfterScans = 1; // as a multiple of the time worked
    private const int PauseAfterKeys = 3; // longer: a minute of a queue's tombstones is due at once, and would cost a third of its rate
    private static readonly TimeSpan PauseWhenAhead = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WithoutPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(5); // floors rise every 30 s, and a sweep should end well before

    private readonly Channel<(Slot Slot, long RoseAt)> _risen = Channel.CreateUnbounded<(Slot Slot, long RoseAt)>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private readonly int[] _isQueued = new int[Slot.Count]; // so that no slot is in the queue twice
    private TimeSpan _worked; // the time worked since the last pause

    /// <summary>Returns the time between the rise of a slot's floor and its sweep.</summary>
    public Func<Slot, TimeSpan> WaitTimeout { get; init; } = static _ => TimeSpan.Zero;

    /// <summary>Called when slots begin to wait for their sweep.</summary>
    public Action Announce { get; init; } = static () => { };

    /// <summary>Returns true while the work that follows sweeps cannot keep up with them. They are slowed down meanwhile.</summary>
    public Func<bool> IsAhead { get; set; } = static () => false;

    /// <summary>The gate that slows down writers while sweeps cannot keep up with them; null for none.</summary>
    public PurgeGate? Gate { get; set; }

    /// <summary>True while there are slots to sweep that need not wait.</summary>
    public bool IsPurging
    {
        get;
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Starts to sweep slots.</summary>
    public override void Start()
    {
        floors.Rose += Add;
        base.Start();
    }

    /// <summary>Stops, and ends what is under way.</summary>
    public override async ValueTask DisposeAsync()
    {
        floors.Rose -= Add;
        await base.DisposeAsync();
    }

    private void Add(SlotSet risen)
    {
        var isWaiting = false;
        foreach (var slot in untidy.Among(risen).Slots())
        {
            if (untidy.Has(slot, floors[slot]) && Interlocked.Exchange(ref _isQueued[slot.Index], 1) == 0)
            {
                _risen.Writer.TryWrite((slot, time.GetTimestamp()));
                isWaiting |= WaitTimeout(slot) > TimeSpan.Zero;
            }
        }

        if (isWaiting && !IsPurging)
        {
            Announce();
        }
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        try
        {
            while (true)
            {
                IsPurging &= _risen.Reader.TryPeek(out var waiting);
                if (!IsPurging || !IsLate(waiting))
                {
                    Gate?.Open();
                }

                var first = await _risen.Reader.ReadAsync(Stopping);
                var wait = WaitOf(first);
                if (wait > TimeSpan.Zero)
                {
                    IsPurging = false;
                    await Task.Delay(wait, time, Stopping);
                }

                IsPurging = true;
                List<DueSlot> due = [Take(first.Slot)];
                while (due.Count < SlotsAtOnce && _risen.Reader.TryPeek(out var next) && WaitOf(next) <= TimeSpan.Zero)
                {
                    _ = _risen.Reader.TryRead(out _);
                    due.Add(Take(next.Slot));
                }

                await SweepAsync(due, first);
            }
        }
        finally
        {
            Gate?.Open();
        }
    }

    private TimeSpan WaitOf((Slot Slot, long RoseAt) risen) => WaitTimeout(risen.Slot) - time.GetElapsedTime(risen.RoseAt);

    private bool IsLate((Slot Slot, long RoseAt) risen) => -WaitOf(risen) >= LateAfter;

    private DueSlot Take(Slot slot)
    {
        Volatile.Write(ref _isQueued[slot.Index], 0);
        return new DueSlot(slot, untidy.TakeKeys(slot, floors[slot]), untidy.Take(slot, floors[slot]));
    }

    // The keys come first, so that the scans have fewer records to pass.
    private async Task SweepAsync(List<DueSlot> due, (Slot Slot, long RoseAt) first)
    {
        foreach (var keys in due.SelectMany(static each => each.Keys).Chunk(RecordsAtOnce))
        {
            await SweepStepAsync(() => LookUpAsync(keys), first, PauseAfterKeys);
        }

        var scans = new Queue<SweepScan>(SweepScan.Cover(due.Select(static each => (each.Slot, each.Parts)), store, floors, untidy));
        while (scans.Count > 0)
        {
            await SweepStepAsync(() => ScanAsync(scans), first, PauseAfterScans);
        }
    }

    private async Task SweepStepAsync(Func<Task<List<DueKey>>> find, (Slot Slot, long RoseAt) first, int pauseFactor)
    {
        var began = time.GetTimestamp();
        int purged;
        using (var watch = replica.WatchWrites())
        {
            purged = await SweepAsync(await find(), watch);
        }

        if (IsLate(first))
        {
            Gate?.NoteLateStep(purged);
        }

        // A pause is of no use to clients that have to wait for the sweep.
        if (Gate is not { IsEngaged: true })
        {
            await PauseAsync(time.GetElapsedTime(began), pauseFactor);
        }

        if (IsAhead())
        {
            await Task.Delay(PauseWhenAhead, time, Stopping);
        }
    }

    // Returns those of some keys that can be swept. If the disk fails, they are left to the scans of the next sweep.
    private async Task<List<DueKey>> LookUpAsync(Key[] keys)
    {
        var due = new DueKeys(floors, untidy);
        try
        {
            await store.ShowKeysAsync(keys.Distinct(), due.See, Stopping);
        }
        catch (StoreException problem)
        {
            foreach (var key in keys)
            {
                untidy.Note(Slot.Of(key), StoreOrder.HashOf(key), floors[Slot.Of(key)]);
            }

            Log.NotSwept(logger, Slot.Of(keys[0]), problem.Message);
        }

        return due.Found;
    }

    // Reads a page of each of the next scans, and queues those again that have more. Returns the keys to sweep.
    private async Task<List<DueKey>> ScanAsync(Queue<SweepScan> scans)
    {
        var begun = new List<(SweepScan Scan, Task<StoreKey?> Page)>();
        for (var records = 0; records < RecordsAtOnce && scans.TryDequeue(out var scan); records += scan.PageRecords)
        {
            begun.Add((scan, scan.ReadPageAsync(Stopping)));
        }

        await StoreReads.UntilEndedAsync(begun.ConvertAll(static each => each.Page));
        var found = new List<DueKey>();
        foreach (var (scan, page) in begun)
        {
            try
            {
                if (scan.GoesOnAfter(await page))
                {
                    scans.Enqueue(scan);
                }

                found.AddRange(scan.Due);
            }
            catch (StoreException problem)
            {
                Retry(scan, scans, problem);
            }
        }

        return found;
    }

    // A slot that cannot be read must not keep its neighbours from being swept.
    private void Retry(SweepScan failed, Queue<SweepScan> scans, StoreException problem)
    {
        foreach (var (slot, parts) in failed.Parts)
        {
            if (failed.Parts.Count > 1)
            {
                SweepScan.Cover([(slot, parts)], store, floors, untidy).ForEach(scans.Enqueue);
            }
            else
            {
                untidy.Note(slot, parts, floors[slot]);
                Log.NotSwept(logger, slot, problem.Message);
            }
        }
    }

    // Returns the number of records that were removed. Those that only became smaller do not count.
    private async Task<int> SweepAsync(List<DueKey> due, WriteWatch watch)
    {
        var removed = 0;
        var sweeps = due.ConvertAll(each => new KeySweep(each.Key, each.Seen, lastWriteWins(each.Key)));
        var outcomes = await replica.SweepAsync(sweeps, watch, () => removed++);
        foreach (var ((key, _, at), outcome) in due.Zip(outcomes))
        {
            if (outcome == StoreWrite.Done)
            {
                counters.CountSwept();
            }
            else if (outcome is not null)
            {
                untidy.Note(Slot.Of(key), StoreOrder.HashOf(key), at);
            }
        }

        return removed;
    }

    // Pauses for a multiple of the time worked, to leave that time to clients.
    private async ValueTask PauseAsync(TimeSpan worked, int factor)
    {
        _worked += worked;
        if (_worked >= WithoutPause)
        {
            var pause = factor * _worked;
            _worked = default;
            await Task.Delay(pause, time, Stopping);
        }
    }

    // A slot with its keys and its parts to sweep.
    private readonly record struct DueSlot(Slot Slot, IEnumerable<Key> Keys, ulong Parts);
}
