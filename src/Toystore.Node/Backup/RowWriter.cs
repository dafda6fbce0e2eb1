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
    private const int CollectionsAtOnce = 16;
    private const int SmallPackBytes = 256 << 10;
    private const int SmallPacksMax = 16;

    // A row must finish well within the two days for which retention keeps packs that nothing refers to yet.
    private static readonly TimeSpan RowTimeMax = TimeSpan.FromDays(1);

    private readonly PackWriter _packs = new(shared.Archive);
    private readonly RowSnapshots _snapshots = new(shared.Cluster);
    private readonly SlotWriter?[] _writers = new SlotWriter?[BackupRow.SlotCount];
    private readonly int _first = row * BackupRow.SlotCount;

    /// <summary>Stores the row, and what it needs.</summary>
    public async Task<RowNote> WriteAsync(RowNote? earlier, CancellationToken cancellationToken)
    {
        var from = shared.Cluster.Time.GetUtcNow();
        var basis = await ReadBaseAsync(earlier, cancellationToken);
        var reusable = ReusableOf(basis);
        _packs.Offer(basis, reusable);
        var left = await ChangedSlotsAsync(earlier?.Terms == shared.Terms ? basis : BackupRow.Empty, reusable, cancellationToken);
        if (shared.Cut is not null)
        {
            Array.ForEach(left, slot => _writers[slot - _first] = new SlotWriter(slot - _first, _packs));
            await ReadAsync(left, cancellationToken);
        }

        for (var pass = 0; shared.Cut is null && left.Length > 0; pass++)
        {
            // A slot without a snapshot is read twice to confirm that it has not changed. That second read needs no pause; retries do.
            var needsNoPause =
                pass == 0 || (pass == 1 && Array.Exists(left, slot => _writers[slot - _first] is { MayBeTorn: true, Doubt: null }));
            if (!needsNoPause && !await shared.WaitAsync(cancellationToken))
            {
                break;
            }

            await ReadOrConfirmAsync(left, cancellationToken);
            left = Array.FindAll(left, slot => _writers[slot - _first]!.Problem is not null);
        }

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
            if (read?.Problem is { } reason)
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

        var query = new SlotQuery(asked, SlotDetail.Hashes, [], null) { Cut = shared.Cut?.Cut };
        var page = await shared.Cluster.AskAsync(its => its.ReadSlotsAsync(query, cancellationToken), cancellationToken);
        return
        [
            .. all.Except(
                page.Slots.Where(state => state.Hash == basis.Slots[state.Slot - _first].Hash).Select(static state => state.Slot)
            ),
        ];
    }

    private async Task ReadOrConfirmAsync(int[] slots, CancellationToken cancellationToken)
    {
        var earlier = Array.ConvertAll(slots, slot => _writers[slot - _first]);
        var empty = await _snapshots.BeginAsync(slots, cancellationToken);
        foreach (var slot in slots)
        {
            _writers[slot - _first] = new SlotWriter(slot - _first, _packs) { MayBeTorn = !empty.Contains(slot) };
        }

        await ReadAsync([.. slots.Except(empty)], cancellationToken);
        foreach (var (slot, first) in slots.Zip(earlier))
        {
            if (_writers[slot - _first] is { MayBeTorn: true } second && first?.IsConfirmedBy(second) == true)
            {
                first.MayBeTorn = false;
                _writers[slot - _first] = first;
            }
        }
    }

    private async Task ReadAsync(int[] slots, CancellationToken cancellationToken)
    {
        var query = new SlotQuery(slots, SlotDetail.Values, shared.Prefix, null) { Snapshots = _snapshots.Held, Cut = shared.Cut?.Cut };
        await foreach (var page in shared.Cluster.PagesAsync(query, cancellationToken))
        {
            await Task.Yield(); // leaves the thread that has read the answer to its sockets
            foreach (var state in page.Slots)
            {
                _writers[state.Slot - _first]!.Note(state);
                if (state.HasLostSnapshot)
                {
                    _snapshots.NoteLost(state.Slot);
                    shared.Cut?.HasLostSnapshot = true;
                }
            }

            // A bare entry (only a key) stands for a collection, which is read separately. The first pages of several collections are
            // fetched at once, but not from a cut, where the node has each in memory from its first page on.
            var unasked = new Queue<BackupEntry>(page.Entries.Where(static entry => entry.IsBare));
            var asked = new Queue<PartPage>();
            foreach (var entry in page.Entries)
            {
                if (entry.IsBare && asked.Count == 0)
                {
                    var some = Enumerable
                        .Range(0, Math.Min(shared.Cut is null ? CollectionsAtOnce : 1, unasked.Count))
                        .Select(_ => unasked.Dequeue());
                    await BeatAsync(cancellationToken);
                    asked = new(await Task.WhenAll(some.Select(each => ReadPartAsync(each, null, cancellationToken))));
                }

                var slot = _writers[Slot.Of(entry.Key).Index - _first]!;
                if (entry.IsBare)
                {
                    await AddCollectionAsync(slot, entry, asked.Dequeue(), cancellationToken);
                }
                else
                {
                    await slot.AddAsync(entry, cancellationToken);
                }
            }

            var finished = page.Slots.SkipLast(page.Next is null ? 0 : 1).Select(static state => state.Slot).ToList();
            foreach (var slot in await _snapshots.EndAsync(finished, cancellationToken))
            {
                _writers[slot - _first]!.MayBeTorn = false;
            }

            foreach (var slot in finished)
            {
                await _writers[slot - _first]!.CutAsync(cancellationToken);
            }

            await BeatAsync(cancellationToken);
        }
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        await shared.BeatAsync(cancellationToken);
        await (shared.Cut?.KeepAsync(cancellationToken) ?? _snapshots.KeepAsync(cancellationToken));
    }

    private async ValueTask AddCollectionAsync(SlotWriter slot, BackupEntry entry, PartPage page, CancellationToken cancellationToken)
    {
        NotePage(slot, entry, page);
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

            await BeatAsync(cancellationToken);
            page = await ReadPartAsync(entry, page.Next, cancellationToken);
            NotePage(slot, entry, page);
            if (page.Entries is not [{ Part: { } next }] || next.Type != first.Type)
            {
                slot.Doubt ??= "a collection was deleted while it was read";
                break;
            }
        }

        await slot.AddAsync(parts.Last(), cancellationToken);
    }

    private void NotePage(SlotWriter slot, BackupEntry entry, PartPage page)
    {
        slot.Doubt ??= page.Doubt;
        if (page.HasLostSnapshot)
        {
            slot.Forget(); // the hash may count a record that only the lost snapshot had
            _snapshots.NoteLost(Slot.Of(entry.Key).Index);
            shared.Cut?.HasLostSnapshot = true;
        }
    }

    private async Task<PartPage> ReadPartAsync(BackupEntry entry, string? after, CancellationToken cancellationToken)
    {
        var query = new PartQuery(entry.Key.Span.ToArray(), after)
        {
            Snapshot = _snapshots.IdOf(Slot.Of(entry.Key).Index),
            Cut = shared.Cut?.Cut,
        };
        while (true)
        {
            var page = await shared.Cluster.AskAsync(its => its.ReadPartAsync(query, cancellationToken), cancellationToken);
            if (!page.IsLoading)
            {
                return page;
            }

            await BeatAsync(cancellationToken);
        }
    }

    /// <summary>The parts of a run that its rows share.</summary>
    /// <param name="Cluster">The cluster.</param>
    /// <param name="Archive">The archive.</param>
    /// <param name="Prefix">The prefix of the keys.</param>
    /// <param name="Terms">The hash of the prefix and the policies.</param>
    /// <param name="Stored">The length of each file of a pack that is there, and is not known to be damaged.</param>
    /// <param name="BeatAsync">The function that says at the place that the run goes on.</param>
    /// <param name="Cut">The cut that the rows are read from; null in a cluster with ballots.</param>
    public sealed record Shared(
        RetryingCluster Cluster,
        Archive Archive,
        byte[] Prefix,
        string Terms,
        Dictionary<string, long> Stored,
        Func<CancellationToken, Task> BeatAsync,
        RunCut? Cut
    )
    {
        private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

        private int _pauses;

        /// <summary>True if a pack of an earlier backup is there.</summary>
        public bool Has(Pack pack) => Stored.GetValueOrDefault(Archive.PackFile(pack.Name)) == pack.Bytes;

        /// <summary>
        /// Waits before slots in doubt are read again. Returns false once all rows together have waited for the run's timeout.
        /// </summary>
        public async Task<bool> WaitAsync(CancellationToken cancellationToken)
        {
            if (Interlocked.Increment(ref _pauses) * Pause > Cluster.WaitTimeout)
            {
                return false;
            }

            await Task.Delay(Pause, Cluster.Time, cancellationToken);
            return true;
        }
    }
}
