namespace Toystore.Storage.Rocks;

/// <summary>
/// The records of one shard for a page of a scan: those of the database, merged with unsaved ones, which replace them. Dispose it.
/// </summary>
/// <param name="saved">The cursor over the database.</param>
/// <param name="unsaved">The unsaved records from the start of the page on, in order.</param>
internal sealed class PageCursor(ShardCursor saved, IReadOnlyList<UnsavedRecord> unsaved) : IDisposable
{
    private int _next; // among the unsaved records
    private bool _isAtUnsaved;

    /// <inheritdoc cref="ShardCursor.IsValid"/>
    public bool IsValid => _isAtUnsaved || saved.IsValid;

    /// <inheritdoc cref="ShardCursor.Key"/>
    public ReadOnlySpan<byte> Key => _isAtUnsaved ? unsaved[_next].Key : saved.Key;

    /// <inheritdoc cref="ShardCursor.Value"/>
    public ReadOnlySpan<byte> Value => _isAtUnsaved ? unsaved[_next].Value : saved.Value;

    /// <inheritdoc cref="ShardCursor.ReadBody"/>
    public byte[] ReadBody() => _isAtUnsaved ? Value.ToArray() : saved.ReadBody();

    /// <summary>Moves to the start of the page, or past that key if it <paramref name="isExcluded"/>.</summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public void Seek(ReadOnlySpan<byte> start, bool isExcluded)
    {
        saved.Seek(start);
        if (isExcluded && saved.IsValid && saved.Key.SequenceEqual(start))
        {
            saved.Next();
        }

        ChooseLeast();
    }

    /// <inheritdoc cref="ShardCursor.Next"/>
    public void Next()
    {
        if (!_isAtUnsaved || (saved.IsValid && saved.Key.SequenceEqual(Key)))
        {
            saved.Next();
        }

        if (_isAtUnsaved)
        {
            _next++;
        }

        ChooseLeast();
    }

    public void Dispose() => saved.Dispose();

    private void ChooseLeast() =>
        _isAtUnsaved = _next < unsaved.Count && (!saved.IsValid || unsaved[_next].Key.SequenceCompareTo(saved.Key) <= 0);
}

/// <summary>A copy of an unsaved record, with the key that the database would have for it.</summary>
internal readonly struct UnsavedRecord(byte[] bytes, int keyLength)
{
    public ReadOnlySpan<byte> Key => bytes.AsSpan(0, keyLength);

    public ReadOnlySpan<byte> Value => bytes.AsSpan(keyLength);

    /// <summary>Copies a record.</summary>
    public static UnsavedRecord Of(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        var keyLength = StoreKeyBytes.HeaderLength(place.Area) + key.Length;
        var bytes = GC.AllocateUninitializedArray<byte>(keyLength + record.Length);
        StoreKeyBytes.Write(place, key, bytes);
        record.CopyTo(bytes.AsSpan(keyLength));
        return new UnsavedRecord(bytes, keyLength);
    }
}
