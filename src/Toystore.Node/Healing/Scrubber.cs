using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Reads everything on the disk, slowly, round after round, and verifies each record, so that damage to a record that is never read is
/// found while other owners still have a copy. A damaged record counts as lost here, and is restored like any other; a damaged hint counts
/// as a write that its owner misses. The position is not kept over a restart.
/// </summary>
internal sealed class Scrubber(
    IStore store,
    Replica replica,
    RecordRepairer repairer,
    HintStore hintStore,
    Foreground foreground,
    ScrubLimits limits,
    Task after,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private const int PageRecords = 256;
    private const int PageBytes = 256 << 10;
    private const int BytesEach = 64; // the cost of a record besides its bytes
    private static readonly Slot LastSlot = new(Slot.Count - 1);

    private long _records;
    private long _bytes;
    private long _rounds;
    private int _slot;

    /// <summary>The progress of the present round, and totals.</summary>
    public ScrubProgress Progress =>
        new(
            Volatile.Read(ref _slot) / (double)Slot.Count,
            Interlocked.Read(ref _rounds),
            Interlocked.Read(ref _records),
            Interlocked.Read(ref _bytes)
        );

    /// <summary>The action that is told of each head of a collection without elements (<see cref="BareHeads"/>).</summary>
    public Action<Key> FoundBareHead { get; set; } = static _ => { };

    /// <summary>True if scrubbing is switched on.</summary>
    public bool IsOn => limits.BytesPerSecond > 0;

    /// <summary>Starts, once other work that reads the whole disk has ended.</summary>
    public override void Start()
    {
        if (IsOn)
        {
            base.Start();
        }
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await after.WaitAsync(Stopping);
        while (true)
        {
            await ScrubAsync();
            await ScrubHintsAsync();
            Volatile.Write(ref _slot, 0);
            Interlocked.Increment(ref _rounds);
            await Task.Delay(limits.Pause, time, Stopping);
        }
    }

    private async Task ScrubAsync()
    {
        // A page covers many slots. One unreadable slot must not keep the others from being verified, so a failed scan is repeated with
        // half as many slots, and a complete one is followed by twice as many.
        Key? last = null;
        SlotSet? unreadable = null;
        var heads = new BareHeads(FoundBareHead);
        var width = Slot.Count;
        for (var slot = 0; slot < Slot.Count; )
        {
            Volatile.Write(ref _slot, slot);
            var first = new Slot((ushort)slot);
            var end = Math.Min(slot + width, Slot.Count);
            StorePage page;
            try
            {
                page = await store.ScanAsync(StoreArea.Data, first, last, new Slot((ushort)(end - 1)), PageRecords, PageBytes, Stopping);
            }
            catch (StoreException) when (end - slot > 1)
            {
                width = (end - slot) / 2;
                continue;
            }
            catch (StoreException problem)
            {
                Log.NotScrubbed(logger, first, problem.Message);
                await repairer.SearchAsync(first);
                (unreadable ??= new()).Add(first);
                slot++;
                last = null;
                continue;
            }

            foreach (var record in page.Records)
            {
                var held = replica.Decode(record);
                if (held.Unknowing)
                {
                    repairer.Add(record.Key.Key);
                }

                heads.See(record.Key, held.Container);
            }

            (slot, last) = page.Complete ? (end, default(Key?)) : (page.Records[^1].Key.Slot.Index, page.Records[^1].Key.Key);
            if (page.Complete)
            {
                width = Math.Min(2 * width, Slot.Count);
            }

            await SpendAsync(page);
        }

        heads.EndSlot();
        if (unreadable is not null)
        {
            await repairer.SearchOwnAsync(unreadable);
        }
    }

    private async Task ScrubHintsAsync()
    {
        var first = new StorePlace(StoreArea.Hints, default);
        Key? after = null;
        for (var isComplete = false; !isComplete; )
        {
            StorePage page;
            try
            {
                page = await store.ScanAsync(
                    first,
                    after,
                    StorePlace.Hints(new NodeId(ulong.MaxValue), LastSlot),
                    PageRecords,
                    PageBytes,
                    Stopping
                );
            }
            catch (StoreException)
            {
                return; // delivery salvages what is left
            }

            foreach (var record in page.Records)
            {
                first = record.Key.Place;
                after = record.Key.Key;
                if (HintFormat.Decode(record.Key, record.Bytes) is null)
                {
                    await hintStore.LoseAsync(record);
                }
            }

            isComplete = page.Complete;
            await SpendAsync(page);
        }
    }

    private async ValueTask SpendAsync(StorePage page)
    {
        var bytes = page.Records.Sum(static record => (long)record.Key.Key.Length + record.Bytes.Length);
        Interlocked.Add(ref _records, page.Records.Count);
        Interlocked.Add(ref _bytes, bytes);
        bytes += BytesEach * (long)page.Records.Count;
        if (bytes > 0)
        {
            await Task.Delay(TimeSpan.FromSeconds(bytes / (limits.BytesPerSecond * foreground.Spend(bytes))), time, Stopping);
        }
    }
}

/// <summary>The limits of scrubbing.</summary>
/// <param name="BytesPerSecond">The most bytes that are read in a second; 0 for no scrubbing.</param>
/// <param name="Pause">The pause between two rounds.</param>
internal sealed record ScrubLimits(long BytesPerSecond, TimeSpan Pause);
