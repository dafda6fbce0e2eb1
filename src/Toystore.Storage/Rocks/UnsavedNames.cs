using System.Runtime.InteropServices;
using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The names of new keys that the log has and the database lacks. Its write buffer is a skip list, in which a name far from the last one
/// costs two dozen misses of the processor's cache. So names are gathered, and saved in order.
/// </summary>
internal sealed class UnsavedNames
{
    private const int DueBytes = 512 << 10; // they are sorted within the processor's cache
    private const int BytesMax = 8 * DueBytes;

    private readonly Lock _lock = new(); // guards _added, and its replacement
    private Names _added = new();
    private Names _taken = new();

    /// <summary>True if enough names are here to be saved in the background.</summary>
    public bool AreDue => _added.Bytes >= DueBytes;

    /// <summary>True if so many names are here that writes have to wait until they are saved.</summary>
    public bool AreTooMany => _added.Bytes >= BytesMax;

    /// <summary>Adds the names of keys.</summary>
    public void Add(List<Key> keys)
    {
        lock (_lock)
        {
            foreach (var key in keys)
            {
                _added.Add(key.Span);
            }
        }
    }

    /// <summary>Removes all names, and shows them to a visitor in order, as keys of the database. For one thread at a time.</summary>
    public void Take(Action<ReadOnlySpan<byte>> visitor)
    {
        lock (_lock)
        {
            (_taken, _added) = (_added, _taken);
        }

        _taken.ShowInOrder(visitor);
        _taken.Clear();
    }

    private sealed class Names
    {
        private readonly List<(int At, int Length)> _places = [];
        private byte[] _bytes = [];

        public int Bytes { get; private set; }

        public void Add(ReadOnlySpan<byte> key)
        {
            var (at, length) = (Bytes, 1 + key.Length);
            if (at + length > _bytes.Length)
            {
                Array.Resize(ref _bytes, 2 * (at + length));
            }

            _bytes[at] = StoreKeyBytes.Names;
            key.CopyTo(_bytes.AsSpan(at + 1));
            _places.Add((at, length));
            Bytes += length;
        }

        public void ShowInOrder(Action<ReadOnlySpan<byte>> visitor)
        {
            var bytes = _bytes;
            CollectionsMarshal.AsSpan(_places).Sort((x, y) => bytes.AsSpan(x.At, x.Length).SequenceCompareTo(bytes.AsSpan(y.At, y.Length)));
            foreach (var (at, length) in _places)
            {
                visitor(bytes.AsSpan(at, length));
            }
        }

        public void Clear()
        {
            (Bytes, _bytes) = (0, _bytes.Length <= BytesMax ? _bytes : []);
            _places.Clear();
        }
    }
}
