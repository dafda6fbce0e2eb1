using System.Globalization;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Changes;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Faults;

/// <summary>
/// Injects a schedule of faults. Overlapping faults of a wire or a disk combine, and a machine stays down as long as any fault keeps it
/// down.
/// </summary>
internal sealed class FaultDriver
{
    private static readonly TimeSpan Refusing = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(2.1);

    private readonly World _world;
    private readonly Chance _chance;
    private readonly List<Fault> _active = [];
    private readonly List<Task> _underway = [];
    private readonly HashSet<SimulatedNode> _stalling = [];
    private Fault? _partition;
    private bool _isOver;

    public FaultDriver(World world)
    {
        _world = world;
        _chance = world.For("fault details");
        Refresh();
    }

    /// <summary>The number of faults injected so far.</summary>
    public int Begun { get; private set; }

    /// <summary>Schedules each fault for its start time.</summary>
    public void Schedule(IReadOnlyList<Fault> faults)
    {
        foreach (var fault in faults)
        {
            _world.Loop.At(_world.Loop.Now + fault.At.Ticks, _world.Loop.World, () =>
            {
                if (!_isOver && !WouldCostMajority())
                {
                    _underway.Add(HappenAsync(fault));
                }
            });
        }
    }

    /// <summary>Cuts the nodes of a mask off from the others for as long as some work takes, even if all other faults end.</summary>
    public async Task PartitionAsync(int side, Func<Task> work)
    {
        var fault = _partition = new Fault(0, default, default, FaultKind.Partition, 0, side, 1);
        _world.BeginTrouble();
        _active.Add(fault);
        Refresh();
        await work();
        _active.Remove(fault);
        Refresh();
        _world.EndTrouble();
    }

    /// <summary>Ends all faults: everything works again, and every node runs.</summary>
    public async Task EndAsync()
    {
        _isOver = true;
        _active.RemoveAll(fault => fault != _partition);
        Refresh();
        _world.Trace.Note("world", "everything is mended");
        await Task.WhenAll(_underway);
        await _world.StartAllAsync();
        foreach (var node in _world.Nodes)
        {
            await ReplaceFailedDiskAsync(node);
        }

        // Now that nobody writes or starts any more, nobody comes across it by chance. With W = 1 nobody could give it back.
        if (_world.Shape.FaultKinds.Contains(FaultKind.BitFlip) && Math.Min(_world.Shape.W, _world.Shape.Copies) > 1)
        {
            _world
                .Nodes[_world.Shape.Victim]
                .Disk.DamageAny(StoreArea.Data, _chance.Hits(0.5) ? Damage.FlippedBit : Damage.UnreadableBlock, _chance);
        }
    }

    // A member of a new cluster does not count in a majority until it has heard from the others that its slots are empty. A history whose
    // writes would merge without a majority is linearizable only if the first fault comes after that.
    private bool WouldCostMajority() =>
        Begun == 0
        && _world.Shape is { Order.Mix.IsAtomicOnly: false, Settings.WithoutMajority: WithoutMajority.Merge }
        && _world.Nodes.Any(static node => node.Engine is { Known.LacksAny: true });

    private async Task HappenAsync(Fault fault)
    {
        Begun++;
        _world.Trace.Note("fault", fault.ToString());
        var node = _world.Nodes[fault.Node];
        var parts =
            fault.IsOfLink
            || fault.IsBetweenRegions
            || fault.Kind
                is FaultKind.IsolateRegion
                    or FaultKind.Isolate
                    or FaultKind.Partition
                    or FaultKind.KilledAlone
                    or FaultKind.Bridge
                    or FaultKind.Stall;
        if (parts)
        {
            _world.BeginTrouble();
        }

        switch (fault.Kind)
        {
            case FaultKind.Break:
                _world.Network.Break(node.Id, _world.Nodes[fault.Other].Id);
                break;
            case FaultKind.BitFlip:
                node.Disk.DamageAny(
                    AreaDamagedBy(fault),
                    fault.Severity < 0.5 ? Damage.FlippedBit : Damage.UnreadableBlock,
                    _chance,
                    spared: _world.Nodes.Count == 1 ? HostedAcceptor.Place : null // nobody could give the topology back
                );
                break;
            case FaultKind.ClockJump:
                var jump = TimeSpan.FromSeconds(_world.Shape.JumpMax.TotalSeconds * ((2 * fault.Severity) - 1));
                Jump(node, jump);
                await LastAsync(fault);
                Jump(node, -jump);
                break;
            case FaultKind.Kill:
                node.Kill(powerLoss: false);
                await StayDownAsync(node, fault);
                break;
            case FaultKind.PowerLoss:
                node.Kill(powerLoss: true);
                await StayDownAsync(node, fault);
                break;
            case FaultKind.KilledAlone:
                await LastAsActiveAsync(fault, () => node.Kill(powerLoss: fault.Severity < 0.5));
                await StayDownAsync(node, fault);
                break;
            case FaultKind.LateRefusal:
                var full = fault with { Kind = FaultKind.DiskFull, Severity = 1 };
                await LastAsActiveAsync(fault, () => _active.Add(full));
                await _world.Loop.PassAsync(Refusing);
                _active.Remove(full);
                Refresh();
                break;
            case FaultKind.KillSome:
                var some = _world.Nodes.Where(each => ((fault.Other >> each.Index) & 1) != 0).ToList();
                some.ForEach(each => each.Kill(powerLoss: false));
                await Task.WhenAll(some.Select(each => StayDownAsync(each, fault)));
                break;
            case FaultKind.KillAcceptors:
                var most = _world.MostAcceptors(from: fault.Node);
                most.ForEach(each => each.Kill(powerLoss: fault.Severity < 0.5));
                await Task.WhenAll(most.Select(each => StayDownAsync(each, fault)));
                break;
            case FaultKind.KillRegion or FaultKind.WipeRegion:
                await KillRegionAsync(fault);
                break;
            case FaultKind.RefuseRegions:
                foreach (var wire in _world.WiresBetween(_world.Regions!.RegionOf(fault.Node), _world.Regions.RegionOf(fault.Other)))
                {
                    _world.Network.Break(wire.From, wire.To);
                }

                await LastAsActiveAsync(fault, static () => { });
                break;
            case FaultKind.Stall:
                await StallAsync(node, fault);
                break;
            case FaultKind.Stop:
                node.Hold();
                await node.StopAsync();
                await LastAsync(fault);
                node.Release();
                await node.StartAsync();
                break;
            case FaultKind.Wipe:
                if (_world.Shape is { ExcusesNoDamage: true, IsElastic: true })
                {
                    await UntilAsync(() => _world.Ring.Topology.MovingCount > 0);
                }

                node.Kill(powerLoss: true);
                node.Wipe();
                await StayDownAsync(node, fault);
                break;
            case FaultKind.RollBack:
                await RollBackLaterAsync(node, fault, node.Disk.Snapshot(), node.Tide);
                break;
            case FaultKind.CutLogs:
                if (_world.Shape.CutsLogsBelowFloors)
                {
                    await CutLogsBelowFloorsAsync(node);
                }
                else
                {
                    await CutLogsAsync(node, fault);
                }

                break;
            case FaultKind.RollBackToCleanStop:
                node.Hold();
                await node.StopAsync();
                var stopped = node.Disk.Snapshot();
                var tide = node.Tide;
                node.Release();
                await node.StartAsync();
                await RollBackLaterAsync(node, fault, stopped, tide);
                break;
            default:
                await LastAsActiveAsync(fault, static () => { });
                await ReplaceFailedDiskAsync(node);
                break;
        }

        if (parts)
        {
            _world.EndTrouble();
        }

        _world.Trace.Note("fault", string.Create(CultureInfo.InvariantCulture, $"#{fault.Number} is over"));
    }

    // A store that met a write error takes no more writes from this process: an operator sees that the disk is sound again, and starts the
    // node anew.
    private static async Task ReplaceFailedDiskAsync(SimulatedNode node)
    {
        if (node.HasFailedDisk)
        {
            node.Kill(powerLoss: false);
            await node.StartAsync();
        }
    }

    // A node has one such fault at a time, since two would join their pauses into a longer one.
    private async Task StallAsync(SimulatedNode node, Fault fault)
    {
        if (!_stalling.Add(node))
        {
            return;
        }

        for (var until = _world.Loop.Now + fault.Lasts.Ticks; !_isOver && _world.Loop.Now < until; )
        {
            // The requests that arrive during the first pause begin after it, and are under way during the second.
            var first = StallMax * _chance.NextDouble() / 4;
            await PauseAsync(first, thenRuns: _world.Shape.WireDelay * _chance.NextDouble());
            await PauseAsync(StallMax - first, thenRuns: _chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(250)));
        }

        _stalling.Remove(node);

        Task PauseAsync(TimeSpan pause, TimeSpan thenRuns)
        {
            node.Life?.Pause(pause);
            return _world.Loop.PassAsync(pause + thenRuns);
        }
    }

    private Task KillRegionAsync(Fault fault)
    {
        var nodes = _world.Nodes.FindAll(node => _world.AreNear(node.Index, fault.Node));
        nodes.ForEach(node => node.Kill(powerLoss: fault.Severity < 0.5 && _world.Durability == WriteDurability.Fsync));
        if (fault.Kind == FaultKind.WipeRegion)
        {
            _world.Oracles.History.NoteDelivered();
            nodes.ForEach(static node => node.Wipe());
        }

        return Task.WhenAll(nodes.Select(node => StayDownAsync(node, fault)));
    }

    private static StoreArea AreaDamagedBy(Fault fault) => fault.Severity < 0.1 ? StoreArea.System : StoreArea.Data;

    // Where an oracle excuses nothing, the copy first has to be old enough for the other members to detect it.
    private async Task RollBackLaterAsync(SimulatedNode node, Fault fault, DiskSnapshot copy, ulong tideOfCopy)
    {
        await LastAsync(fault);
        if (_world.Shape.ExcusesNoDamage && !await UntilAsync(() => node.AllRememberMoreThan(tideOfCopy)))
        {
            Begun--;
            _world.Trace.Note("fault", $"#{fault.Number} is skipped: the faults ended before every member could detect the rollback");
            return;
        }

        node.Kill(powerLoss: false);
        node.RollBack(copy);
        await node.StartAsync();
    }

    // The two nodes that come back lack the same writes, and may be a quorum. All others stay up, so no write may be lost.
    private async Task CutLogsAsync(SimulatedNode node, Fault fault)
    {
        var behind = _world.Nodes[fault.Other];
        behind.Kill(powerLoss: false);
        var copy = node.Disk.Snapshot();
        await LastAsync(fault);
        node.Kill(powerLoss: false);
        var shards = _chance.Hits(0.3) ? -1 : _chance.Next(1, 1 << node.Disk.Shards);
        node.RollBack(node.Disk.SnapshotWith(copy, shards));
        await Task.WhenAll(node.StartAsync(), behind.StartAsync());
    }

    // The first shard keeps the floors, under which the writes that the others have lost would look deleted.
    private async Task CutLogsBelowFloorsAsync(SimulatedNode node)
    {
        var copy = node.Disk.Snapshot();
        await _world.Loop.PassAsync(TimeSpan.FromMilliseconds(500));
        var written = node.Engine!.Clock.GetUtcNow();
        var slots = SlotSet.OwnedBy(_world.Ring, node.Id);
        await UntilAsync(() => node.Engine!.Floors.All.LowestOf(slots) > HybridTime.At(UnixTime.From(written)));
        node.Kill(powerLoss: false);
        node.RollBack(node.Disk.SnapshotWith(copy, shards: ~1));
        await node.StartAsync();
    }

    // Returns false if all faults end before the condition holds.
    private async Task<bool> UntilAsync(Func<bool> holds)
    {
        while (!_isOver && !holds())
        {
            await _world.Loop.PassAsync(TimeSpan.FromMilliseconds(50));
        }

        return holds();
    }

    private void Jump(SimulatedNode node, TimeSpan ahead)
    {
        // A clock that is set back shows its latest time now, and a dot may have been minted since anybody looked.
        _world.Oracles.History.Clocks.Look();
        node.Clock.Ahead += ahead;
        _world.Oracles.ClockWasSet();
    }

    private async Task LastAsActiveAsync(Fault fault, Action end)
    {
        _active.Add(fault);
        Refresh();
        await LastAsync(fault);
        end();
        _active.Remove(fault);
        Refresh();
    }

    private async Task StayDownAsync(SimulatedNode node, Fault fault)
    {
        node.Hold();
        await LastAsync(fault);
        node.Release();
        await node.StartAsync();
    }

    // Waits until the fault's duration is over, or all faults are ended.
    private async Task LastAsync(Fault fault)
    {
        var until = _world.Loop.Now + fault.Lasts.Ticks;
        while (!_isOver && _world.Loop.Now < until)
        {
            await _world.Loop.PassAsync(TimeSpan.FromTicks(Math.Min(until - _world.Loop.Now, TimeSpan.FromMilliseconds(50).Ticks)));
        }
    }

    private void Refresh()
    {
        foreach (var node in _world.Nodes)
        {
            RefreshDisk(node);
            foreach (var other in _world.Nodes.Where(other => other != node))
            {
                RefreshWire(node, other);
            }
        }
    }

    private void RefreshDisk(SimulatedNode node)
    {
        var shape = _world.Shape;
        var conditions = node.Conditions;
        var here = _active.Where(fault => fault.Node == node.Index && fault.IsOfDisk).ToList();
        var slowness = here.Where(fault => fault.Kind == FaultKind.DiskSlow)
            .Select(fault => 5 + (200 * fault.Severity))
            .DefaultIfEmpty(1)
            .Max();
        conditions.Sync = new Latency(shape.SyncDelay * slowness / 2, shape.SyncDelay * slowness / 2);
        conditions.Write = new Latency(TimeSpan.Zero, shape.SyncDelay * slowness / 20);
        conditions.Read = new Latency(TimeSpan.Zero, shape.SyncDelay * slowness / 2);
        conditions.OsWritesAtOnce = conditions.ReadsFromMemory = slowness > 1 ? 0.1 : 1 - shape.ColdReads;
        conditions.Room = here.Where(fault => fault.Kind == FaultKind.DiskFull)
            .Select(fault => fault.Severity < 0.7 ? Room.Reserve : Room.None)
            .DefaultIfEmpty(Room.Enough)
            .Max();
        conditions.IsReadOnly = here.Any(fault => fault.Kind == FaultKind.DiskReadOnly);
        conditions.WriteErrors = here.Where(fault => fault.Kind == FaultKind.DiskWriteErrors)
            .Select(fault => fault.Severity)
            .DefaultIfEmpty(0)
            .Max();
        conditions.ReadErrors = here.Where(fault => fault.Kind == FaultKind.DiskReadErrors)
            .Select(fault => fault.Severity)
            .DefaultIfEmpty(0)
            .Max();
        if (conditions.ReadErrors > 0)
        {
            conditions.ReadsFromMemory = 0;
        }

        // A disk whose reads hang, writes hang, or both.
        var hangs = here.Where(fault => fault.Kind == FaultKind.DiskHang).ToList();
        conditions.ReadsHang = hangs.Any(fault => fault.Severity < 0.66);
        conditions.WritesHang =
            hangs.Any(fault => fault.Severity > 0.33)
            || _active.Exists(fault => fault.Kind == FaultKind.LateRefusal && fault.Node == node.Index);
    }

    private void RefreshWire(SimulatedNode from, SimulatedNode to)
    {
        var wire = _world.Network[from.Id, to.Id];
        var here = _active.Where(fault => Concerns(fault, from.Index, to.Index)).ToList();
        double Worst(FaultKind kind) => here.Where(fault => fault.Kind == kind).Select(fault => fault.Severity).DefaultIfEmpty(0).Max();
        var slowness = 1 + (50 * Worst(FaultKind.SlowLink));
        wire.DelayMin = (_world.Shape.WireDelay * slowness / 2) + (10 * Worst(FaultKind.ClogRegions) * wire.Distance);
        wire.DelayMean = _world.Shape.WireDelay * slowness / 2;
        wire.Hiccups = _world.Regions is { AreHealthyWithin: true } && _world.AreNear(from.Index, to.Index) ? 0 : 0.02;
        wire.Pieces = 0.05;
        wire.Loss = 0.5 * Worst(FaultKind.LossyLink);
        wire.Duplication = 0.5 * Worst(FaultKind.DuplicatingLink);
        wire.Reordering = 0.5 * Worst(FaultKind.ReorderingLink);
        wire.LateStores = here.Exists(fault => fault.Kind == FaultKind.LateRefusal) ? 0.9 : Worst(FaultKind.LateStores);
        wire.StragglerMean = _world.Shape.StragglerMean;
        var clog = Math.Max(Worst(FaultKind.Clog), Worst(FaultKind.ClogRegions));
        wire.BytesInFlightMax = clog > 0 ? 256 + (int)(4096 * clog) : 256 * 1024;
        wire.BytesPerSecond = clog > 0 ? 4096 + (200_000 * clog) : double.PositiveInfinity;
        wire.SlowWrites = clog > 0 ? 0.5 : 0;
        var refusal = here.FirstOrDefault(fault => fault.Kind is FaultKind.Refuse or FaultKind.RefuseRegions);
        wire.Refuses = refusal is { Severity: < 0.5 };
        wire.Swallows = refusal is { Severity: >= 0.5 };
        wire.IsCut = here.Any(fault =>
            fault.Kind
                is FaultKind.CutOneWay
                    or FaultKind.Isolate
                    or FaultKind.Partition
                    or FaultKind.KilledAlone
                    or FaultKind.Bridge
                    or FaultKind.IsolateRegion
                    or FaultKind.CutRegions
                    or FaultKind.CutRegionsOneWay
        );
    }

    private bool Concerns(Fault fault, int from, int to) =>
        fault.Kind switch
        {
            FaultKind.CutOneWay or FaultKind.Refuse => fault.Node == from && fault.Other == to,
            FaultKind.Isolate or FaultKind.KilledAlone => fault.Node == from || fault.Node == to,
            FaultKind.LateStores => true,
            FaultKind.LateRefusal => fault.Node == from,
            FaultKind.Partition => ((fault.Other >> from) & 1) != ((fault.Other >> to) & 1),
            FaultKind.Bridge => fault.Node != from && fault.Node != to && ((fault.Other >> from) & 1) != ((fault.Other >> to) & 1),
            FaultKind.IsolateRegion => _world.AreNear(fault.Node, from) != _world.AreNear(fault.Node, to),
            FaultKind.CutRegionsOneWay => LeadsAlong(fault, from, to),
            _ when fault.IsBetweenRegions => LeadsAlong(fault, from, to) || LeadsAlong(fault, to, from),
            _ => fault.IsOfLink && ((fault.Node == from && fault.Other == to) || (fault.Node == to && fault.Other == from)),
        };

    private bool LeadsAlong(Fault fault, int one, int other) => _world.AreNear(fault.Node, one) && _world.AreNear(fault.Other, other);
}
