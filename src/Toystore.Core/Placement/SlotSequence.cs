using System.Collections;
using System.Numerics;

namespace Toystore.Core.Placement;

/// <summary>Slots in ascending order, given as bits. An enumeration returns the slots that are set when it gets to them.</summary>
/// <param name="words">The bits of the slots, 64 a word.</param>
/// <param name="first">The slot that the lowest bit of the first word stands for.</param>
internal readonly struct SlotSequence(ulong[] words, Slot first) : IEnumerable<Slot>
{
    /// <summary>Enumerates the slots.</summary>
    public Enumerator GetEnumerator() => new(words, first);

    IEnumerator<Slot> IEnumerable<Slot>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>An enumerator of slots.</summary>
    public struct Enumerator : IEnumerator<Slot>
    {
        private readonly ulong[] _words;
        private readonly int _first;
        private int _at;
        private ulong _left;

        internal Enumerator(ulong[] words, Slot first)
        {
            _words = words;
            _first = first.Index;
            _at = -1;
        }

        /// <summary>The current slot.</summary>
        public Slot Current { get; private set; }

        readonly object IEnumerator.Current => Current;

        /// <summary>Moves on to the next slot; false if there is none.</summary>
        public bool MoveNext()
        {
            while (_left == 0)
            {
                if (++_at >= _words.Length)
                {
                    return false;
                }

                _left = _words[_at];
            }

            Current = new Slot((ushort)(_first + (_at * 64) + BitOperations.TrailingZeroCount(_left)));
            _left &= _left - 1;
            return true;
        }

        /// <summary>Goes back to before the first slot.</summary>
        public void Reset()
        {
            _at = -1;
            _left = 0;
        }

        /// <summary>Does nothing: there is nothing to release.</summary>
        public readonly void Dispose() { }
    }
}
