using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The names of new keys that the log has and the database lacks. Its write buffer is a skip list, in which a name far from the last one
/// costs two dozen misses of the processor's cache. So names are gathered, and saved in order.
/// </summary>
/// <remarks>
/// <code>
/// fresh ──sorted──► a few waiting runs ──┬─► the database, if the key has a value
///                                        ├─► spared runs, if it has a tombstone that is spared
///                                        └─► nowhere, if it is gone
/// </code>
/// The runs wait so that the keys of a queue have become tombstones by their turn. The table knows which names are still unsaved. One
/// thread at a time may save or find names, while another adds some.
/// </remarks>
/// <param name="records">The table with the records of the keys.</param>
/// <param name="saving">The lock under which records are saved and removed.</param>
/// <param name="save">Writes some names to the database.</param>
internal sealed class UnsavedNames(RecordTable records, Lock saving, Action<NameRun> save)
{
    private const int DueBytes = 512 << 10; // they are sorted within the processor's cache
    private const int BytesMax = 8 * DueBytes;
    private const int WaitingRunsMax = 4;
    private const int SavedAtOnce = 256; // other writes to the database wait for them

    private readonly Lock _adding = new(); // guards _fresh, and its replacement
    private readonly Queue<NameRun> _waiting = new();
    private readonly NameRun _piece = new();
    private List<NameRun> _spared = [];
    private NameRun _fresh = new();
    private NameRun? _unused;

    /// <summary>True if enough names are fresh to call <see cref="SaveOldest"/> in the background.</summary>
    public bool AreDue => _fresh.Bytes >= DueBytes;

    /// <summary>True if so many names are fresh that writes have to wait for <see cref="SaveOldest"/>.</summary>
    public bool AreTooMany => _fresh.Bytes >= BytesMax;

    /// <summary>The number of names that <see cref="Find"/> may have to look at.</summary>
    public int Searched => _spared.Concat(_waiting).Sum(static run => run.Count);

    /// <summary>Adds the names of keys. Put their records into the table before disposing of the result.</summary>
    public Lock.Scope Add(List<StoreKey> keys)
    {
        var scope = _adding.EnterScope();
        foreach (var key in keys)
        {
            _fresh.Add(key.Slot, key.Key.Span);
        }

        return scope;
    }

    /// <summary>Makes a waiting run of the fresh names, and saves the oldest run if too many wait.</summary>
    public void SaveOldest()
    {
        _waiting.Enqueue(TakeFresh());
        if (_waiting.Count > WaitingRunsMax)
        {
            Save(_waiting.Dequeue(), Tombstones.Spare);
        }
    }

    /// <summary>Saves the fresh names, which <see cref="Find"/> does not search.</summary>
    public void SaveFresh() => Save(TakeFresh(), Tombstones.Save);

    /// <summary>Saves all names.</summary>
    public void SaveAll(Tombstones tombstones)
    {
        List<NameRun> runs = [.. _spared, .. _waiting, TakeFresh()];
        _spared = [];
        _waiting.Clear();
        runs.ForEach(run => Save(run, tombstones));
    }

    /// <summary>Returns the first keys with unsaved names in the runs, from <paramref name="start"/> to before an end.</summary>
    public SortedSet<Key> Find(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int max)
    {
        var found = new SortedSet<Key>();
        foreach (var run in _spared.Concat(_waiting))
        {
            FindIn(run, start, end, max, found);
        }

        _spared.RemoveAll(static run => run.Count == 0);
        return found;
    }

    // Removes the names that are saved or gone on its way, or each page of a listing would walk over them again.
    private void FindIn(NameRun run, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int max, SortedSet<Key> found)
    {
        var index = run.IndexFrom(start);
        var kept = index;
        for (; index < run.Count && run[index].SequenceCompareTo(end) < 0; index++)
        {
            var record = run.RecordOf(index);
            if (found.Count == max && record.Key.SequenceCompareTo(found.Max.Span) >= 0)
            {
                break;
            }

            if (records.HasUnsavedName(record))
            {
                found.Add(Key.From(record.Key.ToArray()));
                run.Move(index, kept);
                kept++;
            }

            if (found.Count > max)
            {
                found.Remove(found.Max);
            }
        }

        run.RemoveRange(kept, index - kept);
    }

    private NameRun TakeFresh()
    {
        NameRun taken;
        lock (_adding)
        {
            taken = _fresh;
            _fresh = _unused ?? new NameRun();
        }

        _unused = null;
        taken.Sort();
        return taken;
    }

    private void Save(NameRun run, Tombstones tombstones)
    {
        NameRun? spared = null;
        for (var first = 0; first < run.Count; first += SavedAtOnce)
        {
            // Without the lock, a name could reach the database after the removal of its key, and stay for ever.
            lock (saving)
            {
                for (var index = first; index < Math.Min(first + SavedAtOnce, run.Count); index++)
                {
                    var record = run.RecordOf(index);
                    var fate = records.TakeName(record, tombstones);
                    if (fate == NameFate.Due)
                    {
                        _piece.Add(new Slot(record.Slot), record.Key);
                    }
                    else if (fate == NameFate.Spared)
                    {
                        spared ??= new NameRun();
                        spared.Add(new Slot(record.Slot), record.Key);
                    }
                }

                save(_piece);
                _piece.Clear();
            }
        }

        if (spared is not null)
        {
            _spared.Add(spared);
        }

        if (run.Bytes < BytesMax)
        {
            run.Clear();
            _unused = run;
        }
    }
}
