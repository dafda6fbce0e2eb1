using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Membership;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>A member that learns documents a little late, and gets to know the slots that it gains some at a time.</summary>
internal sealed class Mover(NodeId id)
{
    private readonly Dictionary<Slot, ulong> _known = [];
    private Ring _ring = null!;

    public NodeId Id => id;

    public required Topology Seen
    {
        get => _ring.Topology;
        set => _ring = new Ring(value);
    }

    public bool IsUp { get; set; } = true;

    /// <summary>When it stopped; 0 while it is up.</summary>
    public long Down { get; set; }

    public MoveDriver? Driver { get; set; }

    public AbsenceTimes? Absences { get; set; }

    public IStore Store { get; } = new MemoryStore();

    public FakeLogger Log { get; } = new();

    /// <summary>How many slots it can get to know in one go.</summary>
    public int SlotsAtOnce { get; set; } = 1000;

    public void Work()
    {
        var left = SlotsAtOnce;
        foreach (var slot in _ring.SlotsGainedBy(id))
        {
            if (left > 0 && _known.GetValueOrDefault(slot) != Seen.SinceOf(slot))
            {
                _known[slot] = Seen.SinceOf(slot);
                left--;
            }
        }
    }

    public RoundsAnswer.Standing Standing()
    {
        var known = new SlotSet(_known.Where(each => Seen.SinceOf(each.Key) == each.Value).Select(each => each.Key));
        return new RoundsAnswer.Standing(
            new MoveStanding(Seen.Epoch, known, SlotSet.All(), _ring.SlotsOf(id).IsEmpty, HasRoom: true),
            Absences?.All ?? []
        );
    }
}

/// <summary>Drivers of a cluster over a register that is a variable; every document is checked against the one before it.</summary>
internal sealed class MoveWorld
{
    private readonly EventLoop _loop;
    private readonly NodeClock _time;
    private bool _isOver;

    private MoveWorld(EventLoop loop, Topology first)
    {
        _loop = loop;
        _time = new NodeClock(loop);
        Edition = Edition.First(first, new NodeId(1), _time.GetUtcNow(), "Founded.");
    }

    public Edition Edition { get; private set; }

    public Topology Topology => Edition.Topology;

    public SortedDictionary<NodeId, Mover> Members { get; } = [];

    public TimeSpan? RemoveAfter { get; set; }

    /// <summary>Who proposed each document since the first, except those of <see cref="Change"/>.</summary>
    public List<NodeId> Proposers { get; } = [];

    /// <summary>Whether a member takes another for one that runs.</summary>
    public Func<NodeId, NodeId, bool>? Believes { get; set; }

    /// <summary>Members whose proposals come to nothing.</summary>
    public HashSet<NodeId> Unable { get; } = [];

    public Mover this[int id] => Members[new NodeId((ulong)id)];

    public static void Run(int members, Func<MoveWorld, Task> scenario) =>
        Pump.Run(async loop =>
        {
            var world = new MoveWorld(loop, Clusters.Topology(Clusters.Of(members, 1)));
            foreach (var member in world.Topology.Members.ToArray())
            {
                world.Members.Add(member.Id, new Mover(member.Id) { Seen = world.Topology });
            }

            _ = world.WorkAsync();
            await scenario(world);
            world._isOver = true;
            foreach (var member in world.Members.Values.Where(member => member.Driver is not null))
            {
                await member.Driver!.DisposeAsync();
            }
        });

    /// <summary>Starts the drivers of these members.</summary>
    public void Drive(params int[] ids)
    {
        foreach (var id in ids)
        {
            Start(this[id]);
        }
    }

    public void Start(Mover member)
    {
        var self = member.Id;
        member.Absences = new AbsenceTimes(self, VerdictOn, member.Store, _time);
        member.Driver = new MoveDriver(
            self,
            () => member.Seen,
            other => Believes?.Invoke(self, other) ?? Members[other].IsUp,
            AskAsync,
            (what, change, _) => ChangeAsync(self, what, change),
            member.Absences,
            RemoveAfter,
            new MoveTiming(),
            _time,
            member.Log
        );
        member.Driver.Start();
    }

    public async Task KillAsync(int id)
    {
        var member = this[id];
        member.Down = _time.GetTimestamp() + 1;
        member.IsUp = false;
        if (member.Driver is { } driver)
        {
            member.Driver = null;
            await driver.DisposeAsync();
        }
    }

    /// <summary>What an operator does.</summary>
    public void Change(string what, params TopologyChange[] changes)
    {
        foreach (var join in changes)
        {
            if (((join as TopologyChange.Join)?.Member ?? (join as TopologyChange.Replace)?.New) is { } member)
            {
                Members.Add(member.Id, new Mover(member.Id) { Seen = Topology });
            }
        }

        Take(Topology.After(changes), default, what, isProgress: false);
    }

    public Task PassAsync(TimeSpan time) => Task.Delay(time, _time);

    /// <summary>Lets time pass until nothing is left to be done; says how long that took.</summary>
    public async Task<TimeSpan> SettleAsync(TimeSpan atMost)
    {
        var start = _time.GetTimestamp();
        while (!Topology.IsSettled || Topology.Members.ToArray().Any(member => member.Phase == MemberPhase.Leaving))
        {
            Assert.True(_time.GetElapsedTime(start) < atMost, $"{Topology} after {_time.GetElapsedTime(start)}");
            await PassAsync(TimeSpan.FromMilliseconds(50));
        }

        return _time.GetElapsedTime(start);
    }

    private MemberVerdict? VerdictOn(NodeId member) =>
        Members[member] is { IsUp: false, Down: var down }
            ? new MemberVerdict(MemberState.Dead, default, new NodeId(1), down, "It is dead.")
            : new MemberVerdict(MemberState.Alive, default, default, 1, null);

    private async Task WorkAsync()
    {
        while (!_isOver)
        {
            await PassAsync(TimeSpan.FromMilliseconds(100));
            foreach (var member in Members.Values.Where(member => member.IsUp))
            {
                member.Work();
            }
        }
    }

    private async Task<RoundsAnswer.Standing?> AskAsync(NodeId member, CancellationToken cancellationToken)
    {
        await PassAsync(TimeSpan.FromMilliseconds(1));
        return Members[member] is { IsUp: true } there ? there.Standing() : null;
    }

    private async Task<TopologyOutcome> ChangeAsync(NodeId by, string what, Func<Edition, TopologyVerdict> change)
    {
        await PassAsync(TimeSpan.FromMilliseconds(30));
        if (Unable.Contains(by))
        {
            return new TopologyOutcome(Edition, "It cannot reach them.");
        }

        switch (change(Edition))
        {
            case TopologyVerdict.Refuse(var reason):
                return new TopologyOutcome(Edition, reason);
            case TopologyVerdict.Next(var next) wanted:
                Moving.AssertFollows(Topology, next, isChange: !wanted.IsProgress);
                Proposers.Add(by);
                Take(next, by, what, wanted.IsProgress);
                break;
        }

        return new TopologyOutcome(Edition, null);
    }

    private void Take(Topology next, NodeId by, string what, bool isProgress)
    {
        Edition = Edition.Next(next, next.Epoch, by, _time.GetUtcNow(), what, isProgress);
        foreach (var member in Members.Values)
        {
            _loop.After(TimeSpan.FromMilliseconds(20 + (5 * (double)member.Id.Value)), _loop.World, () =>
            {
                if (member.IsUp && member.Seen.Epoch.Number < next.Epoch.Number)
                {
                    member.Seen = next;
                    member.Driver?.Wake();
                }
            });
        }
    }
}
