using System.Globalization;
using System.Numerics;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Simulation.Histories;

/// <summary>Observes every disk write, to track where each dot is stored, and which disks lost it to an injected fault.</summary>
/// <remarks>
/// This is the only place that relaxes the guarantees. They hold "while fewer than W of the replicas that acknowledged lose their disks".
/// So each disk that loses a write to a wipe, a rollback, a power cut or corruption counts as one holder fewer (<see cref="Lost"/>), and a
/// read must show the write only if R still overlaps with the rest. There are two exceptions. First, a power cut does not excuse losing a
/// write that had to be synced. Second, an owner that was wiped, lost unsynced writes or has a corrupt record does not count for reads
/// until it is refilled. One such loss therefore excuses nothing if W owners held the write when the client was answered; a loss before
/// that moment can be refilled without the write (docs/decisions/0007). A rollback is such a loss too where the other holders stay
/// reachable (docs/protocols/restarts.md); elsewhere it is not always detected. A record that was written over an unreadable one is flagged
/// as incomplete, and is treated as corrupt. With regions, only losses in the group of the holders count, and those of one region are as
/// one loss while a holder is left.
/// </remarks>
internal sealed partial class DotLedger(IClusterUnderTest cluster, Func<long> tick)
{
    private static readonly int ShortestFloorKey = FloorRecords.PlaceOf(0).Key.Length;
    private static readonly Dictionary<StoreKey, int> FloorRows = Enumerable
        .Range(0, FloorRecords.Rows)
        .ToDictionary(FloorRecords.PlaceOf, row => row);

    private readonly Dictionary<(int Node, Key Key), HeldRecord> _visible = [];
    private readonly Dictionary<Key, List<Dot>> _dotsOf = [];
    private readonly Dictionary<Dot, StoredDot> _first = [];
    private readonly Dictionary<Dot, List<Loss>> _losses = [];
    private readonly HashSet<(int Node, StoreBatch Batch)> _unsynced = [];

    private readonly Dictionary<(int Holder, StoreKey Place), HeldRecord> _hints = [];
    private readonly Dictionary<Dot, List<Loss>> _hintLosses = [];
    private readonly Dictionary<(int Holder, Key Key), long> _keptUntil = [];
    private readonly Dictionary<(int Holder, StoreKey Place), long> _keptSince = []; // in the world's time
    private readonly HashSet<(int Node, Key Key)> _damagedPlatters = [];
    private readonly HashSet<(int Node, Key Key)> _unknowing = [];
    private readonly HashSet<int> _replaced = [];
    private readonly HashSet<int> _retired = [];
    private readonly HashSet<int> _lostDisks = [];
    private readonly Dictionary<(int Node, int Row), ulong[]> _floors = [];
    private readonly HashSet<(int Node, int Row)> _damagedFloors = []; // until their record is written again

    /// <summary>Hears of every hint that its holder has removed: what it held last.</summary>
    public Action<int, StoreKey, Container>? HintRemoved { get; set; }

    /// <summary>Hears of every live dot that is written to a disk, and who wrote it there first.</summary>
    public Action<StoredDot, StoredDot>? Stored { get; set; }

    /// <summary>
    /// The number of nodes whose disk was wiped, rolled back, corrupted, removed with data on it, or lost power without fsync.
    /// </summary>
    public int LostDisks => _lostDisks.Count;

    /// <summary>Dots of a key that were ever live on a disk, in the order in which they appeared.</summary>
    public IReadOnlyList<Dot> DotsOf(Key key) => _dotsOf.GetValueOrDefault(key) ?? [];

    /// <summary>What a node shows of a key.</summary>
    public HeldRecord Visible(int node, Key key) =>
        _visible.GetValueOrDefault((node, key), HeldRecord.Nothing).Under(FloorOf(node, Slot.Of(key)));

    /// <summary>
    /// Returns a node's synced copy of a key. If that is damaged and there is a newer unsynced version, returns that one.
    /// </summary>
    public HeldRecord Synced(int node, Key key) => Synced(node, key, FloorOf(node, Slot.Of(key)));

    /// <summary>The same under another floor than the one that is on its disk now.</summary>
    public HeldRecord Synced(int node, Key key, HybridTime floor) =>
        (
            _damagedPlatters.Contains((node, key))
                ? _visible.GetValueOrDefault((node, key), HeldRecord.Nothing)
                : HeldRecord.Of(key, cluster.OnDisk(node, StoreKey.Data(key), synced: true))
        ).Under(floor);

    /// <summary>
    /// The floor of a slot on a node's platter; 0 if there is none, or it is lost. An unsynced floor does not count, since a power cut may
    /// discard it.
    /// </summary>
    public HybridTime FloorOf(int node, Slot slot) =>
        _floors.TryGetValue((node, slot.Index / FloorRecords.SlotsOfARow), out var row)
        && row[slot.Index % FloorRecords.SlotsOfARow] is not FloorRecords.Lost and var floor
            ? new HybridTime(floor)
            : default;

    /// <summary>
    /// Hears of every record of floors that is synced, or found changed: the node, the row, and what the floors of its slots were and are,
    /// <see cref="FloorRecords.Lost"/> where one is lost.
    /// </summary>
    public Action<int, int, ulong[], ulong[]>? FloorsMoved { get; set; }

    /// <summary>True if an owner had a record of a key garbled, and has not been given all of it back since.</summary>
    public bool IsUnknowing(int node, Key key) => _unknowing.Contains((node, key));

    /// <summary>The owners of a key, as indexes of nodes.</summary>
    public IEnumerable<int> OwnersOf(Key key) => OwnersOf(key, Group.All);

    /// <summary>The owners of a key in one group, as indexes of nodes.</summary>
    public IEnumerable<int> OwnersOf(Key key, Group group)
    {
        var owners = new List<int>();
        foreach (var owner in group.In(cluster.Ring).Owners(Slot.Of(key)))
        {
            owners.Add(IndexOf(owner));
        }

        return owners;
    }

    /// <summary>
    /// Returns the nodes that may have stored a write as owners. If slots move, that is every node, since the sender may have used another
    /// topology.
    /// </summary>
    public IEnumerable<int> HoldersOf(Key key, Group group) =>
        cluster.Chronicle is null ? OwnersOf(key, group) : Enumerable.Range(0, cluster.Nodes);

    /// <summary>The name of a node.</summary>
    public static NodeId IdOf(int node) => new((ulong)node + 1);

    /// <summary>The node that mints as this one; -1 if there is none.</summary>
    public int IndexOf(NodeId id) => id.Value - 1 < (ulong)cluster.Nodes ? (int)id.Value - 1 : -1;

    /// <summary>True if a node's disk was wiped or rolled back at some time.</summary>
    public bool WasReplaced(int node) => _replaced.Contains(node);

    /// <summary>
    /// A batch became visible on a disk; or, with <paramref name="synced"/>, reached the platter, at once or after it had been visible.
    /// </summary>
    public void Written(int node, StoreBatch batch, bool synced)
    {
        foreach (var change in synced ? batch.Changes : [])
        {
            if (change.Key.Area == StoreArea.Data)
            {
                _damagedPlatters.Remove((node, change.Key.Key));
            }
            else if (change.Key.Area == StoreArea.System)
            {
                NoteFloors(node, change.Key);
            }
        }

        if (_retired.Contains(node))
        {
            Outlive(node, batch);
            return;
        }

        if (synced && _unsynced.Remove((node, batch)))
        {
            return;
        }

        if (!synced)
        {
            _unsynced.Add((node, batch));
        }

        foreach (var change in batch.Changes)
        {
            if (change.Key.Area == StoreArea.Data)
            {
                var record = HeldRecord.Of(change.Key.Key, change.Delete ? default : change.Bytes);
                Hold(node, change.Key.Key, record);
                if (record is { IsReadable: true, IsComplete: true })
                {
                    _unknowing.Remove((node, change.Key.Key));
                }
            }
            else if (change.Key.Area == StoreArea.System)
            {
                NoteKnown(node, change.Key);
            }
            else if (change.Key.Area == StoreArea.Hints)
            {
                var before = _hints.GetValueOrDefault((node, change.Key), HeldRecord.Nothing);
                HoldHint(node, change.Key, HeldRecord.OfHint(change.Key, change.Delete ? default : change.Bytes));
                if (change.Delete && !before.Container.IsEmpty)
                {
                    HintRemoved?.Invoke(node, change.Key, before.Container);
                }
            }
        }
    }

    /// <summary>Notes the versions of an effect that the log has committed.</summary>
    public void Logged(int node, Key key, Container container)
    {
        foreach (var sibling in container.Siblings)
        {
            Appear(new StoredDot(node, key, sibling, 0));
        }
    }

    /// <summary>Returns the losses of hints that held a dot.</summary>
    public IReadOnlyList<Loss> HintLossesOf(Dot dot) => _hintLosses.GetValueOrDefault(dot) ?? [];

    /// <summary>Returns the time since a hint was created. Later writes of its key do not renew it.</summary>
    public TimeSpan AgeOfHint(int holder, StoreKey place) => TimeSpan.FromTicks(cluster.Loop.Now - _keptSince[(holder, place)]);

    /// <summary>True if anything is kept for an owner anywhere.</summary>
    public bool AnyHints => _hints.Count > 0;

    /// <summary>A readable list of the hints and their holders.</summary>
    public string Hints =>
        string.Join(
            "; ",
            _hints.Select(each =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"n{each.Key.Holder + 1:x} keeps {each.Key.Place.Key} for {each.Key.Place.Target}: {each.Value.Container}"
                )
            )
        );

    /// <summary>How many members have kept anything of a key in the place of an owner since a moment, or do so now.</summary>
    public int KeepersSince(Key key, long moment) =>
        _hints
            .Keys.Where(each => each.Place.Key == key)
            .Select(each => each.Holder)
            .Concat(_keptUntil.Where(each => each.Key.Key == key && each.Value > moment).Select(each => each.Key.Holder))
            .Distinct()
            .Count();

    /// <summary>
    /// The members that keep a dot in the place of an owner, on the platter if <paramref name="synced"/>: who does so, and for which owner.
    /// </summary>
    public IEnumerable<(int Holder, int Owner)> KeepersOf(Key key, Dot dot, bool synced)
    {
        foreach (var ((holder, place), held) in _hints)
        {
            if (
                place.Key == key
                && (synced ? HeldRecord.OfHint(place, cluster.OnDisk(holder, place, synced: true)) : held).StateOf(dot) != DotState.Unheard
            )
            {
                yield return (holder, IndexOf(place.Target));
            }
        }
    }

    /// <summary>What is on the platter of a key was damaged.</summary>
    public void Damaged(int node, Key key)
    {
        _damagedPlatters.Add((node, key));
        DiskChanged(node, DiskLoss.Garbled);
    }

    /// <summary>
    /// Notes damage to a record, if it has floors. A process that has read it before goes on with those; the next one has lost them.
    /// </summary>
    public void NoteDamageToFloors(int node, StoreKey place)
    {
        if (FloorRows.TryGetValue(place, out var row))
        {
            _damagedFloors.Add((node, row));
        }
    }

    /// <summary>A disk changed from outside: looks what is on it now.</summary>
    public void DiskChanged(int node, DiskLoss how)
    {
        if (_retired.Contains(node))
        {
            return;
        }

        if (how is DiskLoss.PowerCut or DiskLoss.Wiped or DiskLoss.RolledBack)
        {
            _unsynced.RemoveWhere(each => each.Node == node);
        }

        if (how is DiskLoss.Wiped or DiskLoss.RolledBack)
        {
            _replaced.Add(node);
            _unknowing.RemoveWhere(each => each.Node == node);
            _damagedPlatters.RemoveWhere(each => each.Node == node);
        }

        var isHarmless = how == DiskLoss.Nothing || (how == DiskLoss.PowerCut && cluster.Durability == WriteDurability.Fsync);
        if (!isHarmless)
        {
            _lostDisks.Add(node);
        }

        var moment = tick();
        LookAtKnown(node, how, moment);
        var befores = _dotsOf.Keys.ToDictionary(key => key, key => Visible(node, key));
        foreach (var key in befores.Keys)
        {
            NoteFloors(node, FloorRecords.PlaceOf(Slot.Of(key).Index / FloorRecords.SlotsOfARow));
            var before = befores[key];
            var held = HeldRecord.Of(key, cluster.OnDisk(node, StoreKey.Data(key), synced: false));

            // The floors may have outlived the records of another shard, whose loss they would hide.
            var after = how == DiskLoss.RolledBack && cluster.KeepsOtherOwnerUp ? held : held.Under(FloorOf(node, Slot.Of(key)));

            // A version that hid a damaged one went with the power.
            var cause = how == DiskLoss.PowerCut && _damagedPlatters.Contains((node, key)) ? DiskLoss.Garbled : how;
            var hasLost = how != DiskLoss.Nothing && NoteLosses(node, key, before, after, cause, moment);
            Hold(node, key, held);
            if (hasLost && cause == DiskLoss.Garbled)
            {
                _unknowing.Add((node, key));
            }

            for (var target = 0; target < cluster.Nodes; target++)
            {
                var place = StoreKey.Hint(IdOf(target), key);
                var kept = HeldRecord.OfHint(place, cluster.OnDisk(node, place, synced: false));
                if (how != DiskLoss.Nothing)
                {
                    NoteHintLosses(node, place, kept, how, moment);
                }

                HoldHint(node, place, kept);
            }
        }
    }

    /// <summary>
    /// Returns the number of the holders in <paramref name="fact"/> that no longer count for these dots, because of disk faults since.
    /// </summary>
    /// <param name="dots">The dots to check.</param>
    /// <param name="fact">Who was known to hold them, and since when.</param>
    /// <param name="key">Of which key.</param>
    /// <param name="saysSo">
    /// True for reads, in which an owner reports that it has lost data. False for minting a last write, which does not ask about that.
    /// </param>
    public int Lost(IReadOnlyList<Dot> dots, Fact fact, Key key, bool saysSo = true)
    {
        var nodes = 0u;
        var saysSoOfAll = true;
        foreach (var dot in dots)
        {
            foreach (var loss in LossesOf(dot))
            {
                if (
                    loss.Moment > fact.Since
                    && !(fact.IsDurable && loss.How == DiskLoss.PowerCut)
                    && !loss.IsOutside(fact.Group, Slot.Of(key))
                )
                {
                    nodes |= 1u << loss.Node;
                    saysSoOfAll &= (loss.How != DiskLoss.RolledBack || cluster.KeepsOtherOwnerUp) && loss.Moment > fact.Known;
                }
            }
        }

        var count = BitOperations.PopCount(nodes);
        var writes = fact.Group == Group.All ? fact.Copies : cluster.Ring.OfRegion(fact.Group.Region).QuorumsOf(Slot.Of(key)).Writes;
        return (count == 1 || AreInOneRegion(nodes)) && writes > count && saysSoOfAll && saysSo && fact.Copies >= writes ? 0 : count;
    }

    /// <summary>What disks lost of a dot.</summary>
    public IReadOnlyList<Loss> LossesOf(Dot dot) => _losses.GetValueOrDefault(dot) ?? [];

    /// <summary>True if an owner's disk shows the value of a write.</summary>
    public bool IsLiveSomewhere(WriteOp write) =>
        OwnersOf(write.Key).Any(owner => write.Dots.Exists(dot => Visible(owner, write.Key).StateOf(dot) == DotState.Live));

    /// <summary>Where a write is now, for a person.</summary>
    public string Whereabouts(WriteOp write)
    {
        var places = new List<string>();
        foreach (var owner in OwnersOf(write.Key))
        {
            var record = Visible(owner, write.Key);
            var state =
                !record.IsReadable ? "an unreadable record"
                : write.Dots.Any(dot => record.StateOf(dot) == DotState.Live) ? "it"
                : write.Dots.Any(dot => record.StateOf(dot) == DotState.Replaced) ? "seen it replaced"
                : "never heard of it";
            var lost = write.Dots.SelectMany(LossesOf).Any(loss => loss.Node == owner) ? ", and its disk once lost it" : "";
            places.Add(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"n{owner + 1:x} has {state}{lost} ({(record.IsReadable ? record.Container.ToString() : "?")})"
                )
            );
        }

        var kept = write
            .Dots.SelectMany(dot => KeepersOf(write.Key, dot, synced: false))
            .Distinct()
            .Select(each => string.Create(CultureInfo.InvariantCulture, $"n{each.Holder + 1:x} keeps it for n{each.Owner + 1:x}"));
        return "Now " + string.Join("; ", places.Concat(kept)) + ".";
    }

    private bool AreInOneRegion(uint nodes) =>
        nodes != 0
        && cluster.Regions is { } regions
        && Enumerable.Range(0, cluster.Nodes).Where(node => ((nodes >> node) & 1) != 0).DistinctBy(regions.RegionOf).Count() == 1;

    private void NoteFloors(int node, StoreKey place)
    {
        // The length tells most of them apart: what is written most often beside them is shorter.
        if (place.Key.Length < ShortestFloorKey || !FloorRows.TryGetValue(place, out var row))
        {
            return;
        }

        var bytes = cluster.OnDisk(node, place, synced: true);
        var after = new ulong[FloorRecords.SlotsOfARow];
        var isReadable = FloorRecords.TryRead(row, bytes.IsEmpty ? default : new StoreRead(StoreReadStatus.Found, bytes), after);
        if (!isReadable && _damagedFloors.Contains((node, row)))
        {
            return;
        }

        var before = _floors.GetValueOrDefault((node, row)) ?? new ulong[FloorRecords.SlotsOfARow];
        if (_damagedFloors.Remove((node, row)))
        {
            Array.Fill(before, FloorRecords.Lost);
        }

        _floors[(node, row)] = after;
        FloorsMoved?.Invoke(node, row, before, after);
    }

    private bool NoteLosses(int node, Key key, HeldRecord before, HeldRecord after, DiskLoss how, long moment)
    {
        var hasLost = false;
        foreach (var dot in DotsOf(key))
        {
            var had = before.StateOf(dot);
            var has = after.StateOf(dot);
            if (had == DotState.Unheard || (has != DotState.Unheard && (had != DotState.Replaced || has != DotState.Live)))
            {
                continue;
            }

            if (!_losses.TryGetValue(dot, out var losses))
            {
                _losses.Add(dot, losses = []);
            }

            losses.Add(new Loss(moment, node, how, cluster.Ring));
            hasLost = true;
        }

        return hasLost;
    }

    private void NoteHintLosses(int node, StoreKey place, HeldRecord after, DiskLoss how, long moment)
    {
        var before = _hints.GetValueOrDefault((node, place), HeldRecord.Nothing);
        foreach (var dot in DotsOf(place.Key))
        {
            if (before.StateOf(dot) != DotState.Unheard && after.StateOf(dot) == DotState.Unheard)
            {
                if (!_hintLosses.TryGetValue(dot, out var losses))
                {
                    _hintLosses.Add(dot, losses = []);
                }

                losses.Add(new Loss(moment, node, how, cluster.Ring));
            }
        }
    }

    private void HoldHint(int node, StoreKey place, HeldRecord record)
    {
        if (record.Container.IsEmpty)
        {
            Forget(node, place);
            return;
        }

        if (!_hints.ContainsKey((node, place)))
        {
            _keptSince[(node, place)] = cluster.Loop.Now;
        }

        _hints[(node, place)] = record;
        foreach (var sibling in record.Container.Siblings)
        {
            Appear(new StoredDot(node, place.Key, sibling, 0));
        }
    }

    private void Forget(int node, StoreKey place)
    {
        if (_hints.Remove((node, place)))
        {
            _keptUntil[(node, place.Key)] = tick();
        }
    }

    private void Hold(int node, Key key, HeldRecord record)
    {
        if (record is { IsReadable: true, IsComplete: false })
        {
            NoteLosses(node, key, Visible(node, key), record, DiskLoss.Garbled, tick());
        }

        var before = Visible(node, key);
        var stayed = 0;
        foreach (var sibling in record.Container.Siblings)
        {
            stayed += before.StateOf(sibling.Dot) == DotState.Live ? 1 : 0;
        }

        _visible[(node, key)] = record;
        foreach (var sibling in record.Container.Siblings)
        {
            Appear(new StoredDot(node, key, sibling, stayed));
        }
    }

    private void Appear(StoredDot now)
    {
        if (!_first.TryGetValue(now.Sibling.Dot, out var first))
        {
            _first.Add(now.Sibling.Dot, first = now);
            if (!_dotsOf.TryGetValue(now.Key, out var dots))
            {
                _dotsOf.Add(now.Key, dots = []);
            }

            dots.Add(now.Sibling.Dot);
        }

        Stored?.Invoke(now, first);
    }
}

/// <summary>A live dot on a disk.</summary>
/// <param name="Node">Whose disk.</param>
/// <param name="Key">Of which key.</param>
/// <param name="Sibling">What it names.</param>
/// <param name="Stayed">Values of the key that were on this disk before and are still there.</param>
internal sealed record StoredDot(int Node, Key Key, Sibling Sibling, int Stayed);
