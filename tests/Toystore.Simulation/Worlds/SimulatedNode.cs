using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Network;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;

namespace Toystore.Simulation.Worlds;

/// <summary>One machine of a world: its disk and its clocks outlive the processes on it, one after another.</summary>
internal sealed class SimulatedNode(World world, int index, NodeSetup setup, NodeClock clock, SimulatedDisk disk)
{
    private readonly NodeLog _log = new(setup.Self.ToString(), world.Trace, (node, level, text) => world.Oracles.Logged(node, level, text));
    private readonly Chance _power = world.For($"power {index}");
    private SimulatedTransport? _transport;
    private SimulatedStore? _store;
    private Lazy<RedisEndpoint>? _redis; // most runs have no Redis client
    private Task? _stopping;
    private int _lives;
    private int _reasonsToBeDown;
    private int _boots;
    private bool _mustNotice;

    /// <summary>Its place among the members: 0 for n1.</summary>
    public int Index => index;

    public NodeId Id => setup.Self;

    /// <summary>Where the others find it.</summary>
    public string Address => setup.Member.PeerEndpoint.ToString();

    public NodeClock Clock => clock;

    public SimulatedDisk Disk => disk;

    /// <summary>What its disk does to the process.</summary>
    public DiskConditions Conditions { get; } = new();

    /// <summary>The process; null if none runs.</summary>
    public Life? Life { get; private set; }

    /// <summary>The process that runs, or that ran last; null before the first start.</summary>
    public Life? LastLife { get; private set; }

    /// <summary>The node in that process, once it has a topology; null if there is none.</summary>
    public NodeEngine? Engine => Running?.Engine;

    /// <summary>The node in that process; null if there is none.</summary>
    public NodeLifetime? Running { get; private set; }

    /// <summary>The trees that its store keeps; null if there is none.</summary>
    public SlotTrees? Trees { get; private set; }

    /// <summary>True from when it takes requests until it is stopped or killed, or has heard that it is no member any more.</summary>
    public bool IsUp
    {
        get => field && Running is { Departure: null };
        private set;
    }

    /// <summary>The calls of all its clients.</summary>
    public ClientCalls Calls { get; } = new();

    /// <summary>True if it is up and serves Redis clients, which a witness does not.</summary>
    public bool ServesRedis => IsUp && Engine is { Snapshot.IsWitness: false };

    /// <summary>True if its store has met a write error and trusts the disk no more.</summary>
    public bool HasFailedDisk => Life is not null && _store?.HasFailed == true;

    /// <summary>True if a write of a key is on its way to its disk.</summary>
    public bool IsWriting(Key key) => Life is not null && _store?.IsWriting(StoreKey.Data(key)) == true;

    /// <summary>True if its disk was wiped or rolled back.</summary>
    public bool HasLostDisk { get; private set; }

    /// <summary>
    /// True if its process runs on a disk that is an older copy, others remember more of it, and it has not found out. Only of the first
    /// process on such a disk.
    /// </summary>
    public bool HasMissedRollBack => _mustNotice && Engine is { Introductions.HasFoundOlderDisk: false };

    /// <summary>True if the disk was rolled back by so little that some member could not tell.</summary>
    public bool HadUndetectableRollBack { get; private set; }

    /// <summary>The tide on the disk (see <see cref="DiskLife"/>).</summary>
    public ulong Tide => DiskLife.TideOf(disk.Visible(DiskLife.Place));

    private string WhileMoving => world.Ring.Topology.MovingCount > 0 ? " while slots move" : "";

    /// <summary>
    /// Starts a process, unless one runs or a fault still keeps the machine down. Ends when it takes requests, or has died before.
    /// </summary>
    public async Task StartAsync()
    {
        if (Life is not null || _reasonsToBeDown > 0)
        {
            return;
        }

        var life = Life = new Life(world.Loop, Id.ToString());
        LastLife = life;
        clock.Life = life;
        world.Trace.Note(life.Name, "starts");
        var chance = world.For($"node {index} life {++_lives}");
        var isUp =
            await life.RunAsync(
                async () =>
                {
                    var store = new SimulatedStore(disk, life, chance.Fork("disk"), Conditions);
                    _store = store;
                    Trees = store.Trees;
                    var transport = _transport = world.Network.Join(Id, life);
                    var network = new PeerNetwork(
                        world.PeerOptions with
                        {
                            Self = Id,
                            Keys = new PeerKeys(await KeysAsync(store))
                            {
                                FillNonce = world.For($"handshakes {index} life {_lives}").NextBytes,
                            },
                        },
                        setup.Topology,
                        listen: null,
                        transport,
                        clock,
                        chance.Fork("peers"),
                        new NodeLogs(_log)
                    );
                    var seams = new NodeSeams(store, network, clock, chance.Fork("engine"), _log)
                    {
                        Gossip = new SimulatedGossip(world.Network, Id, setup.Member.PeerEndpoint, life),
                        Version = "0.8.0+" + new string('0', 40), // as long as one with a commit
                        FillNonce = chance.Fork("nonces").NextBytes,
                        Healing = world.Shape.Healing,
                        Moves = world.Shape.Moves,
                        ClockInterval = world.Shape.HasWrongClock ? ClockMonitor.UsualInterval : null,
                        CollectionCacheBytes = world.Shape.CollectionCacheBytes,
                        RecentKeyBytes = index % 3 == 2 ? 1 << 10 : 1 << 20, // some nodes run out of it, and scan
                        Packing = world.Shape.Packing,
                        ShareTime = world.Shape.Counters?.ShareTime ?? default,
                        PromptHintsMax = world.Shape.PromptHintsMax,
                        Intervals = world.Shape.Intervals,
                        Committed = (at, piece) => world.Oracles.Committed(index, at, piece),
                        Reads = world.Read,
                        Boot = new Guid(_boots, (short)index, 0, new byte[8]),
                        Process = () => new ProcessFigures(index + 1, 0, 0, 0),
                    };
                    var running = Running = new NodeLifetime(
                        setup with
                        {
                            LevelToFound = world.Shape.Upgrade?.From ?? ClusterLevel.Newest,
                            FoundsMixed = true, // so that a few keys meet many combinations of owners
                            SettingsToFound = world.Shape.Settings,
                            PolicyToFound = ConflictPolicy.Siblings, // a shape that replaces says so in its options
                            Swim = world.Options.Membership.Over(world.Options.Network),
                        },
                        world.Options,
                        seams
                    );
                    _redis = new(() => new RedisEndpoint(world, life, running, seams, Calls, world.For($"redis {index} life {_lives}")));
                    await running.StartAsync(CancellationToken.None);
                    if (world.IsElastic || world.Shape.Upgrade is not null)
                    {
                        _ = RiseAsync(life, running);
                        return false;
                    }

                    await running.Up;
                    return true;
                },
                whenGone: false
            )
            && Life == life;
        if (isUp)
        {
            IsUp = true;
            world.Trace.Note(life.Name, "is up");
            world.BeginTrouble();
            world.EndTrouble();
        }
    }

    private async ValueTask<KeyRing> KeysAsync(IStore store) =>
        disk.Visible(MembershipRecords.KeysKey) is { Length: > 0 }
            ? await KeyDistribution.ReadInForceAsync(setup.Keys, new MembershipRecords(store, setup.Topology.ClusterId, _log), default)
            : setup.Keys;

    // A joining node waits until it is admitted, a removed one forever, and one of an old cluster until that is raised.
    private async Task RiseAsync(Life life, NodeLifetime running)
    {
        try
        {
            await running.Up;
        }
        catch (OperationCanceledException)
        {
            return;
        }

        if (Life == life && _stopping is null)
        {
            IsUp = true;
            world.Trace.Note(life.Name, "is up");
        }
    }

    /// <summary>Returns a connection to its Redis port; null if it is not up, or dies first.</summary>
    public Task<RedisConnection?> ConnectAsync() => IsUp ? _redis!.Value.ConnectAsync() : Task.FromResult<RedisConnection?>(null);

    /// <summary>Stops the process cleanly, if one runs. Ends when it is gone.</summary>
    public Task StopAsync()
    {
        if (Life is not { } life || _stopping is not null)
        {
            return _stopping ?? Task.CompletedTask;
        }

        if (Running is { } running && (IsUp || Engine is { Snapshot.AwaitsRaise: true }))
        {
            return _stopping = StopAsync(life, running);
        }

        // It was still about to start.
        Kill(powerLoss: false);
        return Task.CompletedTask;
    }

    /// <summary>Kills the process. <paramref name="powerLoss"/>: true if unsynced writes may be lost too.</summary>
    public void Kill(bool powerLoss)
    {
        if (Life is not { } life)
        {
            return;
        }

        world.Trace.Note(life.Name, powerLoss ? "loses power" : "is killed");
        if (_transport is { } transport)
        {
            transport.LosesPower = powerLoss;
        }

        EndLife(life);
        if (powerLoss)
        {
            _boots++;
            disk.LosePower(_power);
        }
    }

    /// <summary>Keeps the machine down until a matching <see cref="Release"/>.</summary>
    public void Hold() => _reasonsToBeDown++;

    /// <summary>Undoes one hold.</summary>
    public void Release() => _reasonsToBeDown--;

    /// <summary>The disk is replaced by an empty one. Kill the process first.</summary>
    public void Wipe()
    {
        world.Trace.Note(Id.ToString(), $"its disk is wiped{WhileMoving}");
        HasLostDisk = true;
        disk.Wipe();
    }

    /// <summary>The disk is as it was. Kill the process first.</summary>
    public void RollBack(DiskSnapshot snapshot)
    {
        world.Trace.Note(Id.ToString(), $"its disk is rolled back{WhileMoving}");
        HasLostDisk = true;
        disk.RollBackTo(snapshot);
        _mustNotice = world.Nodes.Exists(other => other != this && TideKnownTo(other) > Tide);
        HadUndetectableRollBack |= !AllRememberMoreThan(Tide);
    }

    /// <summary>True if every other member could tell this node that a disk with this tide is an older copy.</summary>
    public bool AllRememberMoreThan(ulong tide) =>
        world.Nodes.TrueForAll(other => other == this || world.Ring.Member(other.Id) is null || TideKnownTo(other) > tide);

    private ulong TideKnownTo(SimulatedNode other) => MetMembers.TideOf(Id, other.Disk.Visible(MetMembers.Place));

    private async Task StopAsync(Life life, NodeLifetime running)
    {
        IsUp = false;
        world.Trace.Note(life.Name, "stops");
        await life.RunAsync(
            async () =>
            {
                await running.DisposeAsync();
                return true;
            },
            whenGone: true
        );
        if (Life == life)
        {
            world.Trace.Note(life.Name, "has stopped");
            EndLife(life);
        }
    }

    private void EndLife(Life life)
    {
        world.BeginTrouble();
        world.EndTrouble();
        _stopping = null;
        _mustNotice = false;
        IsUp = false;
        Life = null;
        Running = null;
        Trees = null;
        life.End();
        _transport = null;
        _store = null;
        _redis = null;
    }
}
