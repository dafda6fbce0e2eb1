using Toystore.Core.Placement;

namespace Toystore.Node.Backup;

/// <summary>Backs up one row of 128 slots, incrementally. The <em>base</em> is the same row in the previous backup.</summary>
/// <remarks>
/// If all owners of a slot still have the Merkle root that the base recorded, the slot is reused without being read. Any other slot is read
/// completely, and only the chunks that the base lacks are stored. So a delete is noticed even if its tombstone was purged between two
/// backups.
/// </remarks>
internal sealed class RowWriter(RowWriter.Shared shared, int row)
{
    private const int SmallPackBytes = 256 << 10;
    private const int SmallPacksMax = 16;

    // A row must finish well within the two days for which retention keeps packs that nothing refers to yet.
    private static readonly TimeSpan RowTimeMax = TimeSpan.FromDays(1);

    private readonly PackWriter _packs = new(shared.Archive);
    private readonly SlotWriter?[] _writers = new SlotWriter?[BackupRow.SlotCount];
    private readonly int _first = row * BackupRow.SlotCount;

    /// <summary>Stores the row, and what it needs.</summary>
    public async Task<RowNote> WriteAsync(RowNote? earlier, CancellationToken cancellationToken)
    {
        var from = shared.Cluster.Time.GetUtcNow();
        var basis = await ReadBaseAsync(earlier, cancellationToken);
        var reusable = ReusableOf(basis);
        _packs.Offer(basis, reusable);
        var changed = await ChangedSlotsAsync(earlier?.Terms == shared.Terms ? basis : BackupRow.Empty, reusable, cancellationToken);
        Array.ForEach(changed, slot => _writers[slot - _first] = new SlotWriter(slot - _first, _packs));
        await ReadAsync(changed, cancellationToken);
        await _packs.FlushAsync(cancellationToken);
        var slots = new BackupSlot[BackupRow.SlotCount];
        var doubts = new List<SlotDoubt>();
        foreach (var (index, read) in _writers.Index())
        {
            var isTakenOver =
                read is { IsUnread: true } && basis != BackupRow.Empty && basis.Slots[index].Chunks.All(chunk => shared.Has(chunk.Pack));
            slots[index] =
                read is null ? basis.Slots[index]
                : isTakenOver ? basis.Slots[index] with { Hash = null }
                : read.ToSlot(hasAllRecords: shared.Prefix.Length == 0);
            if (read?.Doubt is { } reason)
            {
                var asOf = isTakenOver
                    ? Array.Find(earlier!.Doubts, doubt => doubt.Slot == _first + index)?.AsOf ?? earlier.From
                    : default(DateTimeOffset?);
                doubts.Add(new SlotDoubt(_first + index, reason, asOf));
            }
        }

        var file = basis != BackupRow.Empty && slots.SequenceEqual(basis.Slots) ? default : new BackupRow(slots).ToFile(shared.Archive.Key);
        var name = file.IsEmpty ? earlier!.Name : await shared.Archive.AddAsync(file, cancellationToken);
        var to = shared.Cluster.Time.GetUtcNow();
        return to - from < RowTimeMax
            ? new RowNote(name, shared.Terms, slots.Sum(static slot => slot.Keys), _packs.BytesWritten + file.Length, from, to, [.. doubts])
            : throw new BackupException("The backup has stalled for more than a day, and its last files may be gone.");
    }

    private async Task<BackupRow> ReadBaseAsync(RowNote? earlier, CancellationToken cancellationToken)
    {
        try
        {
            return earlier is null ? BackupRow.Empty : await shared.Archive.RowAsync(earlier, cancellationToken);
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            return BackupRow.Empty;
        }
    }

    // Returns the packs of the base that can be reused. A pack is not reused if it is damaged, if less than half of its chunks are still in
    // use, or if it is one of many small packs.
    private HashSet<Pack> ReusableOf(BackupRow basis)
    {
        var packs = basis
            .Chunks.CountBy(static chunk => chunk.Pack)
            .Where(named => shared.Has(named.Key) && 2 * named.Value >= named.Key.Chunks);
        var reusable = packs.Select(static named => named.Key).ToHashSet();
        var small = reusable.Where(static pack => pack.Bytes < SmallPackBytes).OrderByDescending(static pack => pack.Bytes).ToList();
        reusable.ExceptWith(small.Count > SmallPacksMax ? small.Skip(SmallPacksMax / 4) : []);
        return reusable;
    }

    private async Task<int[]> ChangedSlotsAsync(BackupRow basis, HashSet<Pack> reusable, CancellationToken cancellationToken)
    {
        var all = Enumerable.Range(_first, BackupRow.SlotCount).ToArray();
        var asked = Array.FindAll(all, slot =>
            basis.Slots[slot - _first] is { Hash: not null } its && its.Chunks.All(chunk => reusable.Contains(chunk.Pack))
        );
        if (asked.Length == 0)
        {
            return all;
        }

        var query = new SlotQuery(asked, SlotDetail.Hashes, [], null) { Cut = shared.Cut.Cut };
        var page = await shared.Cluster.AskAsync(its => its.ReadSlotsAsync(query, cancellationToken), cancellationToken);
        return
        [
            .. all.Except(
                page.Slots.Where(state => state.Hash == basis.Slots[state.Slot - _first].Hash).Select(static state => state.Slot)
            ),
        ];
    }

    private async Task ReadAsync(int[] slots, CancellationToken cancellationToken)
    {
        var query = new SlotQuery(slots, SlotDetail.Values, shared.Prefix, null) { Cut = shared.Cut.Cut };
        await foreach (var page in shared.Cluster.PagesAsync(query, cancellationToken))
        {
            await Task.Yield(); // leaves the thread that has read the answer to its sockets
            foreach (var state in page.Slots)
            {
                _writers[state.Slot - _first]!.Note(state);
                if (state.HasLostSnapshot)
                {
                    shared.Cut.HasLostSnapshot = true;
                }
            }

            // A bare entry (only a key) stands for a collection, which is read separately.
            foreach (var entry in page.Entries)
            {
                var slot = _writers[Slot.Of(entry.Key).Index - _first]!;
                if (entry.IsBare)
                {
                    await AddCollectionAsync(slot, entry, cancellationToken);
                }
                else
                {
                    await slot.AddAsync(entry, cancellationToken);
                }
            }

            foreach (var finished in page.Slots.SkipLast(page.Next is null ? 0 : 1))
            {
                await _writers[finished.Slot - _first]!.CutAsync(cancellationToken);
            }

            await BeatAsync(cancellationToken);
        }
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        await shared.BeatAsync(cancellationToken);
        await shared.Cut.KeepAsync(cancellationToken);
    }

    private async ValueTask AddCollectionAsync(SlotWriter slot, BackupEntry entry, CancellationToken cancellationToken)
    {
        var page = await ReadPartAsync(slot, entry, after: null, cancellationToken);
        if (page.Entries is not [{ Part: { } first }])
        {
            slot.Forget(); // the records that were read have a collection, and this backup has none
            return;
        }

        var parts = new PartCutter(entry.Key, first);
        for (var part = first; ; part = page.Entries[0].Part!)
        {
            foreach (var each in parts.Add(part.Elements))
            {
                await slot.AddAsync(each, cancellationToken);
            }

            if (page.Next is null)
            {
                break;
            }

            page = await ReadPartAsync(slot, entry, page.Next, cancellationToken);
            if (page.Entries is not [{ Part: { } next }] || next.Type != first.Type)
            {
                slot.Doubt ??= "a collection could not be read to its end";
                break;
            }
        }

        await slot.AddAsync(parts.Last(), cancellationToken);
    }

    private async Task<PartPage> ReadPartAsync(SlotWriter slot, BackupEntry entry, string? after, CancellationToken cancellationToken)
    {
        var query = new PartQuery(entry.Key.Span.ToArray(), after) { Cut = shared.Cut.Cut };
        PartPage page;
        do
        {
            await BeatAsync(cancellationToken);
            page = await shared.Cluster.AskAsync(its => its.ReadPartAsync(query, cancellationToken), cancellationToken);
        } while (page.IsLoading);

        slot.Doubt ??= page.Doubt;
        if (page.HasLostSnapshot)
        {
            slot.Forget(); // the hash may count a record that only the lost snapshot had
            shared.Cut.HasLostSnapshot = true;
        }

        return page;
    }

    /// <summary>The parts of a run that its rows share.</summary>
    /// <param name="Cluster">The cluster.</param>
    /// <param name="Archive">The archive.</param>
    /// <param name="Prefix">The prefix of the keys.</param>
    /// <param name="Terms">The hash of the prefix and the policies.</param>
    /// <param name="Stored">The length of each file of a pack that is there, and is not known to be damaged.</param>
    /// <param name="BeatAsync">The function that says at the place that the run goes on.</param>
    /// <param name="Cut">The cut that the rows are read from.</param>
    public sealed record Shared(
        RetryingCluster Cluster,
        Archive Archive,
        byte[] Prefix,
        string Terms,
        Dictionary<string, long> Stored,
        Func<CancellationToken, Task> BeatAsync,
        RunCut Cut
    )
    {
        /// <summary>True if a pack of an earlier backup is there.</summary>
        public bool Has(Pack pack) => Stored.GetValueOrDefault(Archive.PackFile(pack.Name)) == pack.Bytes;
    }
}
