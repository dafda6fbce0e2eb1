using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <summary>
/// The snapshots that backups have asked this leader for (docs/protocols/backup.md). A snapshot is copy-on-write: it is empty at first, and
/// gets the <em>image</em> of each key that a round opens for writing. The slot at the moment of the snapshot is these images, and every
/// other key as it is now. Safe to call from any thread.
/// </summary>
/// <param name="bytesMax">The memory for all images. A snapshot that would exceed it is dropped, and its backup takes another.</param>
/// <param name="random">The source of ids.</param>
/// <param name="time">The clock.</param>
internal sealed class SlotSnapshots(long bytesMax, NodeRandom random, TimeProvider time)
{
    /// <summary>The time after its last use at which a snapshot is dropped.</summary>
    public static readonly TimeSpan UnusedMax = TimeSpan.FromMinutes(2);

    private const int SnapshotsOfSlotMax = 4; // for backups that overlap, and for snapshots whose id has never reached their backup
    private const int BytesOfImage = 400;

    private readonly Lock _lock = new(); // guards the fields below, and the snapshots
    private readonly Dictionary<Slot, List<Snapshot>> _bySlot = [];
    private long _bytes;
    private long _begun;
    private volatile bool _hasAny;

    /// <summary>The number of snapshots that have begun so far; 0 while there are none.</summary>
    public long Begun => _hasAny ? Volatile.Read(ref _begun) : 0;

    /// <summary>True if a slot has a snapshot.</summary>
    public bool Has(Slot slot)
    {
        lock (_lock)
        {
            return _bySlot.ContainsKey(slot);
        }
    }

    /// <summary>Begins a snapshot, and returns its id. The rounds that begin afterwards add their keys to it.</summary>
    public long Begin(Slot slot, Tenure tenure)
    {
        lock (_lock)
        {
            if (_bySlot.GetValueOrDefault(slot) is { Count: SnapshotsOfSlotMax } full)
            {
                Drop(slot, full.MinBy(static each => each.Expiry.Timestamp)!);
            }

            var snapshot = new Snapshot((long)random.Next(), ++_begun, tenure) { Expiry = Deadline.After(UnusedMax, time) };
            _bySlot[slot] = [.. _bySlot.GetValueOrDefault(slot) ?? [], snapshot];
            _hasAny = true;
            return snapshot.Id;
        }
    }

    /// <summary>
    /// Returns a snapshot, and keeps it for longer. Returns null if it is gone, or if another node may have led the slot.
    /// </summary>
    public Snapshot? Use(Slot slot, long id, Tenure tenure)
    {
        lock (_lock)
        {
            var snapshot = _bySlot.GetValueOrDefault(slot)?.Find(each => each.Id == id && each.Tenure == tenure);
            snapshot?.Expiry = Deadline.After(UnusedMax, time);
            return snapshot;
        }
    }

    /// <summary>Drops the snapshots of a slot that were begun in another tenure. Returns true if there were any.</summary>
    public bool DropBroken(Slot slot, Tenure tenure)
    {
        lock (_lock)
        {
            var broken = _bySlot.GetValueOrDefault(slot)?.FindAll(each => each.Tenure != tenure) ?? [];
            broken.ForEach(each => Drop(slot, each));
            return broken.Count > 0;
        }
    }

    /// <summary>Drops a snapshot that its backup has read.</summary>
    public void End(Slot slot, Snapshot snapshot)
    {
        lock (_lock)
        {
            Drop(slot, snapshot);
        }
    }

    /// <summary>Adds a key that no job has changed yet to the snapshots of its slot that lack it.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="key">The key.</param>
    /// <param name="begun">The value of <see cref="Begun"/> before the round. A later snapshot shows all changes of the round.</param>
    public void Preserve(Slot slot, StoredKey key, long begun)
    {
        lock (_lock)
        {
            KeyImage? image = null;
            var bytes = BytesOfImage + (key.Found.Collection?.Memory ?? 0) + ContainerCodec.SizeOf(key.Record);
            var lacking = _bySlot.GetValueOrDefault(slot)?.FindAll(each => each.Number <= begun && each.Find(key.Key) is null) ?? [];
            foreach (var snapshot in lacking)
            {
                if (key.Certainty < Certainty.Strict || key.IsPartial || _bytes + bytes > bytesMax)
                {
                    Drop(slot, snapshot);
                    continue;
                }

                snapshot.Add(image ??= new KeyImage(key), bytes);
                _bytes += bytes;
            }
        }
    }

    /// <summary>Drops the snapshots that nobody has used for <see cref="UnusedMax"/>.</summary>
    public void DropUnused()
    {
        lock (_lock)
        {
            foreach (var (slot, snapshots) in _bySlot.ToList())
            {
                snapshots.FindAll(each => each.Expiry.HasPassed(time)).ForEach(each => Drop(slot, each));
            }
        }
    }

    private void Drop(Slot slot, Snapshot snapshot)
    {
        if (_bySlot.GetValueOrDefault(slot) is not { } snapshots || !snapshots.Remove(snapshot))
        {
            return;
        }

        _bytes -= snapshot.Bytes;
        if (snapshots.Count == 0)
        {
            _bySlot.Remove(slot);
            _hasAny = _bySlot.Count > 0;
        }
    }

    /// <summary>The images of one slot. Only the work whose turn it is in the slot's queue may read them.</summary>
    internal sealed class Snapshot(long id, long number, Tenure tenure)
    {
        private readonly Dictionary<Key, KeyImage> _images = [];
        private readonly SortedSet<StorePosition> _order = [];

        public long Id => id;

        /// <summary>The position among all snapshots of this node, from 1 on.</summary>
        public long Number => number;

        public Tenure Tenure => tenure;

        public Deadline Expiry { get; set; }

        public long Bytes { get; private set; }

        /// <summary>Returns the image of a key; null if no job has opened the key for writing.</summary>
        public KeyImage? Find(Key key) => _images.GetValueOrDefault(key);

        /// <summary>Returns the images after one key and up to another, in the order of the store. Null stands for no bound.</summary>
        public IEnumerable<KeyImage> Between(Key? after, Key? last)
        {
            var lower = after is { } first ? StorePosition.Of(first) : _order.Min;
            var upper = last is { } end ? StorePosition.Of(end) : _order.Max;
            return _order.Count == 0 || lower.CompareTo(upper) > 0
                ? []
                : _order.GetViewBetween(lower, upper).Where(at => at.Key != after).Select(at => _images[at.Key]);
        }

        public void Add(KeyImage image, long bytes)
        {
            _images.Add(image.Key, image);
            _order.Add(StorePosition.Of(image.Key));
            Bytes += bytes;
        }
    }
}

/// <summary>An uninterrupted time as the leader of a slot.</summary>
/// <param name="Since">The number of the topology in which the slot last changed.</param>
/// <param name="Lead">The ballot; null for a slot's only owner, as long as it has needed none.</param>
internal readonly record struct Tenure(ulong Since, SlotLead? Lead);

/// <summary>A key as it was before a round changed it. Elements never change, so it shares them with the collection.</summary>
internal sealed class KeyImage(StoredKey key)
{
    private readonly Element[] _elements = [.. key.Found.Collection?.All ?? []];

    public Key Key { get; } = key.Key;

    public Container Record { get; } = key.Record;

    public KeyType Type { get; } = key.Found.Type;

    public DateTimeOffset? ExpiresAt { get; } = key.Found.ExpiresAt;

    /// <summary>The number of elements.</summary>
    public int Count => _elements.Length;

    /// <summary>The task that calls <see cref="Sort"/> on another thread; null if there is none.</summary>
    public Task? Sorting { get; set; }

    /// <summary>The elements in the order of pages; null before <see cref="Sort"/>.</summary>
    public ElementOrder? Order
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Makes <see cref="Order"/>.</summary>
    public void Sort() => Order = new ElementOrder(ElementPage.ComparerOf(Type), _elements);
}
