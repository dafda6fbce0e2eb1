using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>
/// A model of late records beside Dynamo: a string and a hash with element records, in one slot with three owners among five nodes.
/// Operations go through the log, to quorums, and to the fallback, while floors rise and tombstones are swept. One disk may be lost.
/// </summary>
/// <remarks>
/// Frames between copies arrive at once or never, since the model of floors shows that stamps stop the late ones. Everything to and from
/// the leader may be late. Records are cut, but entries are not; the model of positions does that.
/// </remarks>
internal sealed partial class RecordWorld
{
    public static readonly int[] Owners = [0, 1, 2];

    private readonly GivenLog<Entry> _log;
    private readonly Leader?[] _leaders = new Leader?[Network.Size];
    private readonly int[] _lags;
    private int _disksToLose;

    private RecordWorld(ulong seed, BrokenRecord broken, Action<string>? trace)
    {
        Network = new Network(seed, trace);
        Broken = broken;
        _log = new GivenLog<Entry>(Network, term => _leaders[term.Node] = new Leader(this, term));
        Interval = Network.OneOf(3, 20, 80);
        EvictionPercent = Network.OneOf(0, 5, 50);
        StreamPause = Network.OneOf(2, 2, 10);
        _lags = Network.OneOf<int[]>([0], [0, 0, 10], [0, 0, 0, 200]);
        _disksToLose = Network.OneOf(0, 1, 1);
        LoadTimeout = Network.OneOf(9, 200);
        Members = [.. Enumerable.Range(0, Network.Size).Select(_ => new Member(Network) { Lag = Network.OneOf(_lags) })];
        Network.Crashed += node => Members[node].Crash();
        Network.Every(Network.OneOf(15, 40, 150), Disturb);
        Network.Every(40, () => MaybeLoseDisk(Network.OneOf(Owners)));
        Network.Every(40, () => Members[Network.Below(Network.Size)].Lag = Network.OneOf(_lags));
        Network.Every(Network.OneOf(5, 40), CutRecords);
        Network.Every(1, () => HearStamp(Network.Below(Network.Size)));
        StartClients();
        StartHealing();
    }

    public Network Network { get; }

    public BrokenRecord Broken { get; }

    public Member[] Members { get; }

    /// <summary>The ticks for which the slot stays dirty.</summary>
    public int Interval { get; private set; }

    /// <summary>The ticks after which the leader gives a load up.</summary>
    public int LoadTimeout { get; }

    public int EvictionPercent { get; private set; }

    /// <summary>The most ticks between two messages of the stream.</summary>
    public int StreamPause { get; private set; }

    /// <summary>The number up to which two owners have synced the records, so that no leader streams them.</summary>
    public int Cut { get; private set; }

    /// <summary>Returns the first violation of a run, or null.</summary>
    public static string? Run(ulong seed, BrokenRecord broken, Action<string>? trace = null)
    {
        var world = new RecordWorld(seed, broken, trace);
        world.Network.Run(400);
        world.Network.Calm();
        var stuck = world.Settle();
        return Judge.Violation(world._operations, world._settledAt) ?? stuck;
    }

    public HybridTime FloorKnownTo(int node) =>
        Owners.Where(owner => Network.Reaches(node, owner)).Select(owner => Members[owner].Copy.Floor).DefaultIfEmpty().Max();

    /// <summary>Loses an owner's disk by chance, above all if no other has one of its versions.</summary>
    public void MaybeLoseDisk(int node)
    {
        var isOnlyHolder = Members[node]
            .Copy.Hints.Exists(hint => Owners.Count(owner => Members[owner].Copy.Read(hint.Name).Context.Covers(hint.Dot)) == 1);
        if (Network.IsCalm || _disksToLose == 0 || !Network.In(isOnlyHolder ? 60 : 1))
        {
            return;
        }

        _disksToLose--;
        Network.Say?.Invoke($"n{node} gets a new disk");
        Network.Crash(node, 5);
        Members[node].Wipe();
        Members[node].RefillsFrom.UnionWith(Owners.Where(owner => owner != node));
    }

    private void AskLeader<T>(int node, Action<Leader, Action<T>> serve, Action<T> receive)
    {
        var deposed = Array.Find(_leaders, leader => leader is { Term.IsOver: false } && leader.Term != _log.Latest);
        var target = deposed is not null && Network.In(50) ? deposed.Term.Node : _log.LeaderKnownTo(node);
        Network.Call(node, target, Serve, receive);

        void Serve(Action<T> reply)
        {
            if (_leaders[target] is { Term.IsOver: false } leader)
            {
                serve(leader, reply);
            }
        }
    }

    // The stamp comes with any message of the leader.
    private void HearStamp(int node)
    {
        var from = _log.LeaderKnownTo(node);
        if (Network.Reaches(from, node) && _leaders[from] is { Term.IsOver: false } leader)
        {
            Members[node].Stamp = leader.Stamp;
        }
    }

    private void CutRecords()
    {
        var owners = Network.Shuffled(Owners.Where(Network.IsUp)).Take(2).Select(owner => Members[owner]).ToList();
        if (owners.Count == 2)
        {
            owners.ForEach(static owner => owner.Sync());
            Cut = Math.Max(Cut, owners.Min(static owner => owner.Copy.Position));
        }
    }

    private void Disturb()
    {
        if (!Network.IsCalm)
        {
            _log.Disturb();
        }
    }
}
