using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Remembers which keys have been written since it began, so that a record which a scan has read meanwhile need not be read again under
/// its key's turn. Keys share the bits of a filter: it may report a write that did not happen, but never misses one. Dispose it.
/// </summary>
/// <param name="end">Unregisters the watch.</param>
internal sealed class WriteWatch(Action<WriteWatch> end) : IDisposable
{
    private const int HashBits = 18; // 32 KiB, of which 10,000 writes set 4 %

    private readonly ulong[] _written = new ulong[(1 << HashBits) / 64];

    /// <summary>Notes a write that has ended. For one thread at a time.</summary>
    public void Note(Key key)
    {
        var bit = BitOf(key);
        _written[bit / 64] |= 1UL << (bit % 64);
    }

    /// <summary>Notes that any key may have changed.</summary>
    public void NoteAll() => Array.Fill(_written, ulong.MaxValue);

    /// <summary>True if a write of the key may have ended since the watch began. The caller holds the key's turn.</summary>
    public bool MayHaveChanged(Key key)
    {
        var bit = BitOf(key);
        return (_written[bit / 64] & (1UL << (bit % 64))) != 0;
    }

    /// <inheritdoc/>
    public void Dispose() => end(this);

    private static int BitOf(Key key) => (int)(StoreOrder.HashOf(key).Value % (1 << HashBits));
}
