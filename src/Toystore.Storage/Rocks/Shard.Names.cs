using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Core;

namespace Toystore.Storage.Rocks;

// The names of the keys in order (StoreKeyBytes.Names), so that a prefix is one range. A name is logged in the batch that makes the first
// record of its key, and removed in the batch that removes the record. There may be names without a record, but never the reverse.
// The names of a deferred group reach the database later (UnsavedNames), and with their records at the latest.
internal sealed unsafe partial class Shard
{
    private const int NamesAtOnce = 256;

    private readonly Lock _naming = new(); // held while names are saved; taken after _writing, and before _saving
    private UnsavedNames _names;
    private bool _hasLostNames; // true once the database has refused some, which only the log can give back
    private bool _isSavingNames;
    private bool _hasNames; // false while some may be missing from the database and from the batch that is being filled
    private volatile bool _showsNames; // true once that batch is in the database
    private bool _isMarked; // true once the database says so itself
    private byte[]? _unnamed; // where the records begin whose names may be missing; empty before the first one, null after the last

    /// <summary>True if <see cref="AddNames"/> has something to do. For the writer thread only.</summary>
    public bool LacksNames => _unnamed is not null && Trouble is null;

    /// <summary>
    /// Adds some of the names that are missing to a batch, before all changes that may remove them. For the writer thread only. If the
    /// batch is not written, the database has to be opened anew before another one.
    /// </summary>
    private void AddNames(nint batch)
    {
        if (_unnamed!.Length == 0)
        {
            DropRange(batch, [StoreKeyBytes.Names], [StoreKeyBytes.Names + 1]); // some may be of keys that are gone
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
    private void MarkNames(nint batch)
    {
        if (_hasNames && !_isMarked)
        {
            Put(batch, [StoreKeyBytes.Names], Encoding.UTF8.GetBytes(ManifestName() ?? ""), delete: false);
            _isMarked = true;
        }
    }

    /// <summary>
    /// Adds to a list the next keys that begin with a prefix, in order, from <paramref name="from"/> on. Returns false if some may be
    /// missing.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    [SkipLocalsInit]
    public bool TryReadNames(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int max, List<Key> names)
    {
        if (!_showsNames)
        {
            return false;
        }

        Span<byte> start = [StoreKeyBytes.Names, .. from.SequenceCompareTo(prefix) > 0 ? from : prefix];
        var end = stackalloc byte[1 + Key.BytesMax];
        var endLength = WriteEnd(prefix, new Span<byte>(end, 1 + Key.BytesMax));
        SortedSet<Key> unsaved;
        using (Use())
        {
            lock (_naming)
            {
                unsaved = TrySaveNames(static names => names.SaveFresh())
                    ? _names.Find(start, new ReadOnlySpan<byte>(end, endLength), max)
                    : throw new StoreException(Trouble!.Sentence);
            }
        }

        // The first names of a prefix are a lookup, of the elements of a small collection, say. Hundreds of those share a block.
        using var cursor = new ShardCursor(this, snapshot: null, end, endLength, readAheadBytes: 0, fillsCache: from.IsEmpty);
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

    /// <summary>
    /// Shows a visitor the record of a key, but only the head of a large one, and no bytes of a damaged one. Does nothing if there is none.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    [SkipLocalsInit]
    public void Show(in StoreKey key, RecordVisitor visitor)
    {
        using var lease = Use();
        Span<byte> buffer = stackalloc byte[RecordTable.RecordBytesMax]; // for the record, or else for its key
        if (Records.TryRead(key, buffer, out var length, out _))
        {
            if (length > 0)
            {
                visitor(key.Place, key.Key.Span, buffer[..length]);
            }

            return;
        }

        var error = PinnedValue.Read(_db, _tuning.Read, StoreKeyBytes.Write(key, buffer), _directory, out var value);
        using (value)
        {
            if (error.Kind is not (NativeErrorKind.None or NativeErrorKind.Corrupt))
            {
                throw new StoreException($"A record could not be read from the disk: {error.Message}");
            }

            if (value.IsThere || error.Kind == NativeErrorKind.Corrupt)
            {
                visitor(key.Place, key.Key.Span, value.Bytes);
            }
        }
    }

    private void SaveNamesIfDue()
    {
        if (_names.AreTooMany)
        {
            _ = TrySaveNames(static names => names.SaveOldest());
        }
        else if (_names.AreDue && !Volatile.Read(ref _isSavingNames))
        {
            Begin(ref _isSavingNames, () =>
            {
                _ = TrySaveNames(static names => names.SaveOldest());
                Volatile.Write(ref _isSavingNames, false);
                _gate.Exit();
            });
        }
    }

    private bool TrySaveAllNames(Tombstones tombstones) => TrySaveNames(names => names.SaveAll(tombstones));

    private bool TrySaveNames(Action<UnsavedNames> save)
    {
        lock (_naming)
        {
            save(_names);
            if (!_hasLostNames)
            {
                return true;
            }
        }

        NoteStuck();
        return false;
    }

    // Requires _saving.
    private void WriteNames(NameRun names)
    {
        for (var index = 0; index < names.Count; index++)
        {
            Put(_saved, names[index], default, delete: false);
        }

        _hasLostNames |= Fails(WriteToDatabase(_saved));
        Empty(ref _saved);
    }

    private static void PutName(nint batch, Span<byte> record, bool delete)
    {
        // The byte before the key becomes that of a name, and is put back.
        var name = record[(StoreKeyBytes.HeaderLength(StoreArea.Data) - 1)..];
        var last = name[0];
        name[0] = StoreKeyBytes.Names;
        Put(batch, name, default, delete);
        name[0] = last;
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

    private void DropNames(nint batch, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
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

    // Adds or removes the names of the next records in a range. Returns where the rest begins, or null if there is none.
    private byte[]? PutNames(nint batch, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int max, bool delete)
    {
        fixed (byte* until = end)
        {
            using var cursor = new ShardCursor(this, snapshot: null, until, end.Length, readAheadBytes: 0);
            cursor.Seek(first);
            for (var count = 0; cursor.IsValid; cursor.Next(), count++)
            {
                if (count == max)
                {
                    return cursor.Key.ToArray();
                }

                Put(batch, [StoreKeyBytes.Names, .. cursor.Key[StoreKeyBytes.HeaderLength(StoreArea.Data)..]], default, delete);
            }
        }

        return null;
    }

    // A release that keeps no names may have written to the database. But whoever opens it for writing gives it a new manifest. So all
    // names are there if the mark, which was made by the last one who kept them, has the name of the manifest before this opening.
    private void LookForNames(string? manifest)
    {
        _hasNames = manifest is null || (manifest.Length > 0 && manifest == MarkedManifest());
        _showsNames = _hasNames;
        _isMarked = false;
        _unnamed = _hasNames ? null : [];
    }

    private string? MarkedManifest()
    {
        _ = PinnedValue.Read(_db, _tuning.Read, [StoreKeyBytes.Names], directory: null, out var mark);
        using (mark)
        {
            return mark.IsThere ? Encoding.UTF8.GetString(mark.Bytes) : null;
        }
    }

    // Null if there is no database yet, empty if that cannot be told.
    private string? ManifestName()
    {
        try
        {
            return File.ReadAllText(Path.Combine(_directory, "CURRENT")).Trim();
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
}
