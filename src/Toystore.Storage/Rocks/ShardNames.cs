using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The names of a shard's keys in order (<see cref="StoreKeyBytes.Names"/>), so that a prefix is one range. Lists them, and rebuilds them
/// if some may be missing.
/// </summary>
/// <remarks>
/// A name is logged in the batch that makes the first record of its key, and removed in the batch that removes the record. There may be
/// names without a record, but never the reverse. The names of a deferred group reach the database later (<see cref="NameSaver"/>), and
/// with their records at the latest.
/// </remarks>
internal sealed unsafe class ShardNames(ShardDatabase database, Tuning tuning, NameSaver unsavedNames)
{
    private const int NamesAtOnce = 256;

    private bool _hasNames; // false while some may be missing from the database and from the batch that is being filled
    private volatile bool _showsNames; // true once that batch is in the database
    private bool _isMarked; // true once the database says so itself
    private byte[]? _unnamed; // where the records begin whose names may be missing; empty before the first one, null after the last

    /// <summary>True if <see cref="AddMissing"/> has something to do. For the writer thread only.</summary>
    public bool AreMissing => _unnamed is not null;

    /// <summary>True if the database has the names of all its records.</summary>
    public bool AreWhole => _showsNames;

    /// <summary>True once the database is marked as having all names. For the writer thread only.</summary>
    public bool AreMarked => _isMarked;

    /// <summary>Returns the name of the database's manifest: null if there is no database yet, empty if that cannot be told.</summary>
    public string? ManifestName()
    {
        try
        {
            return File.ReadAllText(Path.Combine(database.Directory, "CURRENT")).Trim();
        }
        catch (Exception problem) when (problem is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Finds out whether all names are there, given the <see cref="ManifestName"/> from before the database was opened.</summary>
    /// <remarks>
    /// A release that keeps no names may have written to the database. But whoever opens it for writing gives it a new manifest. So all
    /// names are there if the mark, which was made by the last one who kept them, has the name of the manifest before this opening.
    /// </remarks>
    public void NoteOpened(string? manifest)
    {
        _hasNames = manifest is null || (manifest.Length > 0 && manifest == MarkedManifest());
        _showsNames = _hasNames;
        _isMarked = false;
        _unnamed = _hasNames ? null : [];
    }

    /// <summary>
    /// Adds some of the names that are missing to a batch, before all changes that may remove them. For the writer thread only. If the
    /// batch is not written, the database has to be opened anew before another one.
    /// </summary>
    public void AddMissing(NativeBatch batch)
    {
        if (_unnamed!.Length == 0)
        {
            batch.DropRange([StoreKeyBytes.Names], [StoreKeyBytes.Names + 1]); // some may be of keys that are gone
        }

        try
        {
            var from = _unnamed.Length == 0 ? [(byte)StoreArea.Data] : _unnamed;
            _unnamed = PutNames(batch, from, [(byte)StoreArea.Data + 1], NamesAtOnce, delete: false);
            _hasNames = _unnamed is null;
        }
        catch (StoreException)
        {
            _unnamed = null; // nobody can tell all names while a part of the disk cannot be read
        }
    }

    /// <summary>Adds to the first batch after all names are there the mark that says so. For the writer thread only.</summary>
    public void Mark(NativeBatch batch)
    {
        if (_hasNames && !_isMarked)
        {
            batch.Put([StoreKeyBytes.Names], Encoding.UTF8.GetBytes(ManifestName() ?? ""), delete: false);
            _isMarked = true;
        }
    }

    /// <summary>Notes that the database has the batch that <see cref="AddMissing"/> may have added to.</summary>
    public void NoteBatchWritten() => _showsNames = _hasNames;

    /// <summary>Adds to a batch the removal of the names of the records that the database has in a range.</summary>
    public void Drop(NativeBatch batch, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        try
        {
            _ = PutNames(batch, first, end, int.MaxValue, delete: true);
        }
        catch (StoreException)
        {
            // Some names are left without a record, which does no harm.
        }
    }

    /// <summary>
    /// Adds to a list the next keys that begin with a prefix, in order, from <paramref name="from"/> on. Returns false if some may be
    /// missing. <paramref name="snapshot"/>: null for the present keys.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    [SkipLocalsInit]
    public bool TryRead(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int max, List<Key> names, ShardSnapshot? snapshot)
    {
        if (!_showsNames)
        {
            return false;
        }

        Span<byte> start = [StoreKeyBytes.Names, .. from.SequenceCompareTo(prefix) > 0 ? from : prefix];
        var end = stackalloc byte[1 + Key.BytesMax];
        var endLength = WriteEnd(prefix, new Span<byte>(end, 1 + Key.BytesMax));
        SortedSet<Key> unsaved;
        using (database.Use())
        {
            unsaved = snapshot is null ? unsavedNames.Find(start, new ReadOnlySpan<byte>(end, endLength), max) : [];
        }

        // The first names of a prefix are a lookup, of the elements of a small collection, say. Hundreds of those share a block.
        using var cursor = new ShardCursor(database, snapshot, end, endLength, readAheadBytes: 0, fillsCache: from.IsEmpty);
        for (cursor.Seek(start); cursor.IsValid && names.Count < max; cursor.Next())
        {
            if (cursor.Key.Length > 1) // not the mark
            {
                names.Add(Key.From(cursor.Key[1..].ToArray()));
            }
        }

        if (unsaved.Count > 0)
        {
            unsaved.UnionWith(names);
            names.Clear();
            names.AddRange(unsaved.Take(max));
        }

        return true;
    }

    // Returns the length of the first key after all names with a prefix.
    private static int WriteEnd(ReadOnlySpan<byte> prefix, Span<byte> end)
    {
        var kept = prefix.TrimEnd(byte.MaxValue);
        end[0] = StoreKeyBytes.Names;
        kept.CopyTo(end[1..]);
        end[kept.Length]++;
        return 1 + kept.Length;
    }

    // Adds or removes the names of the next records in a range. Returns where the rest begins, or null if there is none.
    private byte[]? PutNames(NativeBatch batch, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int max, bool delete)
    {
        fixed (byte* until = end)
        {
            using var cursor = new ShardCursor(database, snapshot: null, until, end.Length, readAheadBytes: 0);
            cursor.Seek(first);
            for (var count = 0; cursor.IsValid; cursor.Next(), count++)
            {
                if (count == max)
                {
                    return cursor.Key.ToArray();
                }

                batch.Put([StoreKeyBytes.Names, .. cursor.Key[StoreKeyBytes.HeaderLength(StoreArea.Data)..]], default, delete);
            }
        }

        return null;
    }

    private string? MarkedManifest()
    {
        _ = PinnedValue.Read(database.Handle, tuning.Read, [StoreKeyBytes.Names], directory: null, out var mark);
        using (mark)
        {
            return mark.IsThere ? Encoding.UTF8.GetString(mark.Bytes) : null;
        }
    }
}
