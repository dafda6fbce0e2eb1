using System.Runtime.InteropServices;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>
/// The hashes of the keys that have records, in the slots where the leader would have to ask another node. Most keys of a job queue are
/// new, and without these nearly every batch would wait for a load that finds nothing.
/// </summary>
/// <remarks>
/// A slot's list begins with the keys of one owner at the needed position. Any other key that the log has is in memory, and is added
/// when it leaves. So a key that is neither in memory nor listed has no record. Purged keys stay listed until the list is made again.
/// </remarks>
internal sealed class KnownNames
{
    /// <summary>The number of records beyond which a slot gets no list.</summary>
    public const int RecordsMax = 4096;

    private const int Slack = 64;

    private readonly Names?[] _slots = new Names?[Slot.Count];

    /// <summary>Returns the hash that stands for a key.</summary>
    public static uint HashOf(ReadOnlySpan<byte> key) => (uint)StoreOrder.HashOf(key).Value;

    /// <summary>True if the log has no record of a key, other than what memory has.</summary>
    public bool IsAbsent(HotKey hot) => _slots[hot.Slot.Index] is { IsWhole: true } names && !names.Has(HashOf(hot.Key.Span));

    /// <summary>True if a slot has a list, or is about to get one, or has too many keys for one.</summary>
    public bool HasBegun(Slot slot) => _slots[slot.Index] is not null;

    /// <summary>Begins the list of a slot, before its owner is asked.</summary>
    public Names Begin(Slot slot) => _slots[slot.Index] = new Names();

    /// <summary>Drops a list that no owner has completed, so that it can be begun again.</summary>
    public void Drop(Slot slot, Names names)
    {
        if (_slots[slot.Index] == names)
        {
            _slots[slot.Index] = null;
        }
    }

    /// <summary>Drops the list of a slot that has been at another log.</summary>
    public void Drop(Slot slot) => _slots[slot.Index] = null;

    /// <summary>Drops all lists.</summary>
    public void Clear() => Array.Clear(_slots);

    /// <summary>Notes a key that leaves memory with a record.</summary>
    public void Add(HotKey hot)
    {
        if (_slots[hot.Slot.Index] is { } names && !names.TryAdd(HashOf(hot.Key.Span)))
        {
            Drop(hot.Slot, names);
        }
    }

    /// <summary>The list of one slot.</summary>
    internal sealed class Names
    {
        private readonly List<uint> _hashes = [];
        private int _countMax = RecordsMax;

        /// <summary>True once an owner's keys have been added.</summary>
        public bool IsWhole { get; private set; }

        /// <summary>Adds the keys of an owner.</summary>
        public void Complete(uint[] hashes)
        {
            _hashes.AddRange(hashes);
            _countMax = (2 * _hashes.Count) + Slack;
            IsWhole = true;
        }

        public bool Has(uint hash) => CollectionsMarshal.AsSpan(_hashes).Contains(hash);

        /// <summary>Adds a key. Returns false if the list has grown so much that it should be made again.</summary>
        public bool TryAdd(uint hash)
        {
            if (!Has(hash))
            {
                _hashes.Add(hash);
            }

            return _hashes.Count <= _countMax;
        }
    }
}
