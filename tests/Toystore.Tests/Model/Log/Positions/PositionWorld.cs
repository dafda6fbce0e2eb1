namespace Toystore.Tests.Model.Log.Positions;

/// <summary>
/// A model of positions, loads and cuts: two slots of counters with N = 3 and W = 2 on five nodes, of which three or five vote. The first
/// slot moves. Disks lose unsynced writes, single records, or everything.
/// </summary>
internal sealed partial class PositionWorld
{
    public const int Slots = 2;

    private readonly Placement[] _placements = [Placement.Settled(0, [0, 1, 2]), Placement.Settled(0, [1, 2, 3])];
    private readonly Dictionary<int, (Term<Entry> Term, Leader Leader)> _leaders = [];
    private readonly List<Answered> _answered = [];
    private readonly bool[] _isStalled = new bool[Network.Size];
    private bool _hasLoad = true;

    private PositionWorld(ulong seed, BrokenPosition broken, Action<string>? trace)
    {
        Network = new Network(seed, trace);
        Broken = broken;
        Log = new GivenLog<Entry>(Network, term => _leaders[term.Node] = (term, new Leader(this, term)));
        Interval = Network.OneOf(1, 10, 40);
        CutPause = Network.OneOf(5, 30);
        var stallPercent = Network.OneOf(0, 30, 50);
        for (var node = 0; node < Network.Size; node++)
        {
            for (var slot = 0; slot < Slots; slot++)
            {
                Copies[node, slot] = new Copy(_placements[slot], broken);
            }
        }

        Network.Every(Network.OneOf(3, 8), RequestAtRandom);
        Network.Every(1, () => StoreFromOwnLog(Network.OneOf(Log.Voters), Network.Below(Slots)));
        Network.Every(10, () => _isStalled[Network.Below(Network.Size)] = Network.In(stallPercent));
        Network.Every(5, CheckCutRecords);
        StartRepairs();
        StartFaults();
    }

    public Network Network { get; }

    public BrokenPosition Broken { get; }

    public GivenLog<Entry> Log { get; }

    /// <summary>The copies, by node and slot.</summary>
    public Copy[,] Copies { get; } = new Copy[Network.Size, Slots];

    /// <summary>The ticks for which a slot stays dirty.</summary>
    public int Interval { get; }

    /// <summary>The most ticks between two cuts.</summary>
    public int CutPause { get; }

    /// <summary>Returns the first violation of a run, or null.</summary>
    public static string? Run(ulong seed, BrokenPosition broken, Action<string>? trace = null)
    {
        var world = new PositionWorld(seed, broken, trace);
        world.Network.Run(600);
        world.Network.Calm();
        var stuck = world.Settle();
        return world.JudgeAnswers() ?? world.JudgeLoss() ?? stuck ?? world._shortage;
    }

    /// <summary>Stores committed records, from the stream or from the node's own log, unless the disk is stalled.</summary>
    public void Store(int node, int slot, Backlog backlog)
    {
        var copy = Copies[node, slot];
        if (copy.Placement.All.Contains(node) && (Network.IsCalm || !_isStalled[node]))
        {
            copy.Store(backlog);
        }
    }

    private void StoreFromOwnLog(int voter, int slot)
    {
        var (length, committed) = Log.LengthsAt(voter);
        if (Network.IsUp(voter) && Copies[voter, slot].Placement.All.Contains(voter))
        {
            var end = Broken == BrokenPosition.VoterStoresUncommitted ? length : committed;
            Store(voter, slot, Backlog.Of(Log.EntriesAt(voter, end), slot));
        }
    }

    private void RequestAtRandom()
    {
        if (_hasLoad)
        {
            Request(Network.Below(Slots), Network.Below(Copy.Keys), increments: Network.In(75));
        }
    }

    private void Request(int slot, int key, bool increments)
    {
        var node = Network.Below(Network.Size);
        var target = Log.LeaderKnownTo(node);
        var begin = Network.Now;
        Network.Call<int>(node, target, Serve, Receive);

        void Serve(Action<int> reply)
        {
            if (_leaders.TryGetValue(target, out var led) && !led.Term.IsOver)
            {
                Network.Start(led.Leader.Run(slot, key, increments, reply));
            }
        }

        void Receive(int value)
        {
            _answered.Add(new Answered(slot, key, increments, value, begin, Network.Now));
            Network.Say?.Invoke($"{_answered[^1]}");
        }
    }

    private sealed record Answered(int Slot, int Key, bool Increments, int Value, int Begin, int End);
}
