using System.Buffers;
using System.Buffers.Binary;
using Toystore.Core.Bytes;

namespace Toystore.Core.Versions;

/// <summary>One of the <see cref="PackedElements"/>. A dot and a number name the same content everywhere and forever.</summary>
/// <remarks>
/// <code>
/// u8 changes (1 actor, 2 reading, 4 generation) | [u64 node, u64 generation of the actor] | [u64 reading] | [u64 generation] |
/// varint number | varint length, name | varint length, value
/// </code>
/// A part in brackets is there exactly if it differs from the element before, or from 0 for the first.
/// </remarks>
internal ref struct PackedElement
{
    /// <summary>The most bytes that an encoded element takes beside its name and value.</summary>
    public const int OverheadMax = 1 + (4 * sizeof(ulong)) + (3 * Varint.BytesMax);

    /// <summary>The dot of the write, which its head and its other elements share.</summary>
    public Dot Dot { get; set; }

    /// <summary>The number that tells the elements of one write apart. Commands list a collection in the order of these.</summary>
    public ulong Number { get; set; }

    /// <summary>The generation that a head has to list for the element to show.</summary>
    public ulong Generation { get; set; }

    /// <summary>The name.</summary>
    public ReadOnlySpan<byte> Name { get; set; }

    /// <summary>The value.</summary>
    public ReadOnlySpan<byte> Value { get; set; }

    /// <summary>A hash of the dot and the number. Fixed forever, since digests cross the wire.</summary>
    public readonly ulong Hash => SplitMix.Mix(DotHash.Of(Dot) + Number);

    /// <summary>Compares by dot, then by number.</summary>
    public readonly int CompareTo(scoped in PackedElement other) =>
        Dot == other.Dot ? Number.CompareTo(other.Number) : Dot.CompareTo(other.Dot);

    /// <summary>Returns the parts that differ from those of the element before.</summary>
    public readonly PackedChanges ChangesFrom(in Dot dot, ulong generation) =>
        (Dot.Actor == dot.Actor ? 0 : PackedChanges.Actor)
        | (Dot.Time == dot.Time ? 0 : PackedChanges.Reading)
        | (Generation == generation ? 0 : PackedChanges.Generation);
}

/// <summary>The optional parts of an encoded <see cref="PackedElement"/>.</summary>
[Flags]
internal enum PackedChanges : byte
{
    None = 0,
    Actor = 1,
    Reading = 2,
    Generation = 4,
}

/// <summary>Enumerates encoded <see cref="PackedElement"/>s in place.</summary>
internal ref struct PackedReader(ReadOnlySpan<byte> bytes)
{
    private ByteReader _from = new(bytes);
    private PackedElement _current;
    private PackedChanges _changes;

    /// <summary>The element that was read last.</summary>
    public readonly PackedElement Current => _current;

    /// <summary>True if all bytes were read, and none were missing.</summary>
    public readonly bool IsWhole => _from.IsWhole;

    /// <summary>True if a <see cref="PackedWriter"/> would have written the current element like this, given the one before.</summary>
    public readonly bool IsSoundAfter(scoped in PackedElement last) =>
        _current.Dot.Time != default && last.CompareTo(_current) < 0 && _changes == _current.ChangesFrom(last.Dot, last.Generation);

    /// <summary>Returns this reader, for <c>foreach</c>.</summary>
    public readonly PackedReader GetEnumerator() => this;

    /// <summary>Reads the next element. Returns false at the end, and if the bytes are cut off.</summary>
    public bool MoveNext()
    {
        if (_from.IsAtEnd)
        {
            return false;
        }

        _changes = (PackedChanges)_from.U8();
        if (_changes != PackedChanges.None)
        {
            var actor = (_changes & PackedChanges.Actor) != 0 ? _from.Actor() : _current.Dot.Actor;
            var time = (_changes & PackedChanges.Reading) != 0 ? new HybridTime(_from.U64()) : _current.Dot.Time;
            _current.Dot = new Dot(actor, time);
            if ((_changes & PackedChanges.Generation) != 0)
            {
                _current.Generation = _from.U64();
            }
        }

        _current.Number = _from.Number();
        _current.Name = _from.Take(_from.Number(int.MaxValue));
        _current.Value = _from.Take(_from.Number(int.MaxValue));
        return !_from.HasFailed;
    }
}

/// <summary>Encodes <see cref="PackedElement"/>s into a pooled buffer. For one use.</summary>
internal ref struct PackedWriter()
{
    private const int BufferBytesMin = 4096;

    private byte[] _buffer = [];
    private int _length;
    private int _count;
    private ulong _digest;
    private PackedElement _last;

    /// <summary>Adds an element, which has to sort after the last one.</summary>
    public void Add(scoped in PackedElement element)
    {
        Invariant.Require(_last.CompareTo(element) < 0, "packed elements ascend");
        Reserve(PackedElement.OverheadMax + element.Name.Length + element.Value.Length);
        var changes = element.ChangesFrom(_last.Dot, _last.Generation);
        _buffer[_length++] = (byte)changes;
        if ((changes & PackedChanges.Actor) != 0)
        {
            Write(element.Dot.Actor.Node.Value);
            Write(element.Dot.Actor.Generation);
        }

        if ((changes & PackedChanges.Reading) != 0)
        {
            Write(element.Dot.Time.Value);
        }

        if ((changes & PackedChanges.Generation) != 0)
        {
            Write(element.Generation);
        }

        _length += Varint.Write(_buffer.AsSpan(_length), element.Number);
        Write(element.Name);
        Write(element.Value);
        _last = new PackedElement
        {
            Dot = element.Dot,
            Number = element.Number,
            Generation = element.Generation,
        };
        _digest ^= element.Hash;
        _count++;
    }

    /// <summary>Returns the elements, and gives the buffer back.</summary>
    public readonly PackedElements Finish()
    {
        if (_count == 0)
        {
            return PackedElements.None;
        }

        var elements = new PackedElements(_buffer.AsSpan(0, _length).ToArray(), _count, _digest);
        ArrayPool<byte>.Shared.Return(_buffer);
        return elements;
    }

    private void Reserve(int bytes)
    {
        if (_buffer.Length - _length < bytes)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(BufferBytesMin, _length + bytes));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            _buffer = larger;
        }
    }

    private void Write(ulong number)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_buffer.AsSpan(_length), number);
        _length += sizeof(ulong);
    }

    private void Write(scoped ReadOnlySpan<byte> bytes)
    {
        _length += Varint.Write(_buffer.AsSpan(_length), (ulong)bytes.Length);
        bytes.CopyTo(_buffer.AsSpan(_length));
        _length += bytes.Length;
    }
}
