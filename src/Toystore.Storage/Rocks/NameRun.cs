using System.Runtime.InteropServices;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>Some names of keys in one array, in the form of keys of the database (<see cref="StoreKeyBytes.Names"/>).</summary>
internal sealed class NameRun
{
    private readonly List<(int At, ushort Length, Slot Slot)> _places = [];
    private byte[] _bytes = [];

    /// <summary>The length of all names together.</summary>
    public int Bytes { get; private set; }

    /// <summary>The number of names.</summary>
    public int Count => _places.Count;

    /// <summary>Returns a name.</summary>
    public ReadOnlySpan<byte> this[int index] => _bytes.AsSpan(_places[index].At, _places[index].Length);

    /// <summary>Returns the key of a name, with its slot.</summary>
    public RecordName RecordOf(int index) => new(_places[index].Slot, this[index][1..]);

    /// <summary>Adds the name of a key.</summary>
    public void Add(Slot slot, ReadOnlySpan<byte> key)
    {
        var length = 1 + key.Length;
        if (Bytes + length > _bytes.Length)
        {
            Array.Resize(ref _bytes, (Bytes + length) * 3 / 2);
        }

        _bytes[Bytes] = StoreKeyBytes.Names;
        key.CopyTo(_bytes.AsSpan(Bytes + 1));
        _places.Add((Bytes, (ushort)length, slot));
        Bytes += length;
    }

    /// <summary>Puts the names in order.</summary>
    public void Sort()
    {
        var bytes = _bytes;
        CollectionsMarshal.AsSpan(_places).Sort((x, y) => bytes.AsSpan(x.At, x.Length).SequenceCompareTo(bytes.AsSpan(y.At, y.Length)));
    }

    /// <summary>Returns the index of the first name that is not before <paramref name="start"/>. The names must be in order.</summary>
    public int IndexFrom(ReadOnlySpan<byte> start)
    {
        var low = 0;
        for (var high = Count; low < high; )
        {
            var middle = (low + high) / 2;
            if (this[middle].SequenceCompareTo(start) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>Puts a name in the place of an earlier one.</summary>
    public void Move(int from, int to) => _places[to] = _places[from];

    /// <summary>Removes some names. Their bytes stay in use.</summary>
    public void RemoveRange(int index, int count) => _places.RemoveRange(index, count);

    /// <summary>Removes all names, and keeps the memory.</summary>
    public void Clear()
    {
        Bytes = 0;
        _places.Clear();
    }
}
