using System.Collections;
using Toystore.Core.Bytes;

namespace Toystore.Core.Voting;

/// <summary>
/// A list that stays encoded: its length, and then its entries. It is a slice of a frame, or of a leader's block, so an owner passes it
/// from the socket to the disk without making an object. The default is empty.
/// </summary>
/// <param name="Bytes">The encoded list; no bytes if it is empty.</param>
internal readonly record struct Entries<T>(ReadOnlyMemory<byte> Bytes) : IEnumerable<T>
    where T : struct, IEntry<T>
{
    /// <summary>True if there is no entry.</summary>
    public bool IsEmpty => Bytes.IsEmpty;

    /// <summary>The number of entries.</summary>
    public int Count => IsEmpty ? 0 : (int)new ByteReader(Bytes.Span).Number();

    /// <summary>Reads a list, and checks all its entries.</summary>
    public static Entries<T> Read(ref ByteReader from)
    {
        var rest = from.Rest();
        var count = from.Count(bytesEach: 1);
        for (var index = 0; index < count; index++)
        {
            _ = T.Read(ref from);
        }

        return count == 0 || from.HasFailed ? default : new Entries<T>(rest[..^from.Left]);
    }

    /// <summary>Writes the list.</summary>
    public void Write(ByteWriter to) => to.Bytes(IsEmpty ? [0] : Bytes.Span);

    /// <inheritdoc cref="IEnumerable{T}.GetEnumerator"/>
    public Enumerator GetEnumerator() => new(Bytes);

    IEnumerator<T> IEnumerable<T>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Decodes one entry after the other.</summary>
    internal struct Enumerator : IEnumerator<T>
    {
        private ReadOnlyMemory<byte> _rest;

        public Enumerator(ReadOnlyMemory<byte> list)
        {
            var from = new ByteReader(list);
            _ = from.Number();
            _rest = from.Rest();
        }

        public T Current { get; private set; }

        readonly object IEnumerator.Current => Current;

        public bool MoveNext()
        {
            if (_rest.IsEmpty)
            {
                return false;
            }

            var from = new ByteReader(_rest);
            Current = T.Read(ref from);
            _rest = from.Rest();
            return true;
        }

        public readonly void Reset() => throw new NotSupportedException();

        public readonly void Dispose() { }
    }
}

/// <summary>An item of <see cref="Entries{T}"/>.</summary>
internal interface IEntry<TSelf>
{
    /// <summary>Reads an entry, whose keys and values are slices of the bytes.</summary>
    static abstract TSelf Read(ref ByteReader from);
}
