using Toystore.Core.Logs;

namespace Toystore.Tests.Model.Voters;

/// <summary>One seed: clients and random faults for a while, then a healthy cluster, which must settle.</summary>
internal sealed class VoterRun
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly VoterWorld _world;
    private readonly Action[] _faults;
    private readonly TimeSpan _pace;
    private readonly double _noise;

    private VoterRun(int seed, VoterRule off, Action<string>? trace)
    {
        var shape = new Random(~seed);
        var options = new LogOptions { MessageBytesMax = shape.GetItems([1, 100, 1 << 20], 1)[0], WindowBytesMax = 200 << shape.Next(12) };
        _world = new VoterWorld(shape.GetItems([1, 2, 3, 3, 3, 4, 5, 5, 5], 1)[0], seed, off, options, copies: shape.Next(1, 4))
        {
            Trace = trace,
            TopologyDelayMax = shape.GetItems([0.02, 0.5, 3], 1)[0] * Second,
        };
        _pace = shape.GetItems([0.02, 0.3, 1.5], 1)[0] * Second;
        _noise = shape.GetItems([0, 0.03, 0.3], 1)[0];
        Action[] faults =
        [
            Restart,
            Restart,
            Partition,
            Partition,
            CutLink,
            Pause,
            SlowDisk,
            FailDisk,
            HandOver,
            Wipe,
            RollBack,
            ChangeVoters,
        ];
        _faults = [.. shape.GetItems(faults, shape.Next(3, 9)), Mend];

        // A tenth of the runs go beyond what the log promises. Their voters must still agree in the end.
        _world.MayLose = shape.Next(10) == 0;
        if (_world.MayLose)
        {
            _faults = [.. _faults, Force];
        }
    }

    private Random Random => _world.Random;

    private List<VoterNode> Electors => [.. _world.Electorate.Electors.Select(id => _world[(int)id.Value])];

    /// <summary>Runs a seed, and returns the promise that it has broken; null if none.</summary>
    public static string? Failure(int seed, VoterRule off = VoterRule.None, Action<string>? trace = null)
    {
        try
        {
            new VoterRun(seed, off, trace).Run();
            return null;
        }
        catch (Exception failure)
        {
            return failure is VoterFailure ? failure.Message : $"{failure}";
        }
    }

    private void Run()
    {
        Request();
        Settle();
        for (var fault = 0; fault < 40; fault++)
        {
            _world.Noise = _noise;
            _faults[Random.Next(_faults.Length)]();
            AwaitNextFault();
        }

        Settle();
    }

    // Elections are short, so half of the faults wait for one.
    private void AwaitNextFault()
    {
        var end = _world.Now + _world.UpTo(_pace);
        if (Random.Next(2) == 0)
        {
            var highest = HighestTerm();
            while (_world.Now < end + Second && HighestTerm() <= highest)
            {
                _world.Run(0.002 * Second);
            }

            end = _world.Now + _world.UpTo(0.015 * Second);
        }

        _world.Run(end - _world.Now);
    }

    private Term HighestTerm() => _world.Nodes.Max(static node => node.Voter?.Term ?? default);

    // Clients also ask leaders that have been replaced without knowing it.
    private void Request()
    {
        _world.After(_world.UpTo(0.08 * Second), Request);
        foreach (var leader in _world.Nodes.Where(node => node.Leads && node.PausedUntil <= _world.Now))
        {
            switch (Random.Next(8))
            {
                case < 4:
                    _world.Write(leader);
                    break;
                case < 7:
                    _world.Read(leader);
                    break;
                default:
                    _world.Step(leader, voter => voter.Cut(voter.Commit - Random.Next(20)));
                    break;
            }
        }
    }

    private void Settle()
    {
        Mend();
        _world.Noise = 0;
        _world.Run(TimeSpan.Zero);
        var answers = _world.Answers;
        _world.RunUntil("clients are answered", () => _world.Answers > answers + 3 && _world.Electorate.Former.IsEmpty);
        var answered = _world.MayLose ? _world.Leader?.Applied : _world.Answered;
        _world.RunUntil("all voters catch up", () => Electors.TrueForAll(node => IsVerified(node) && node.Applied >= answered));
    }

    private void Mend()
    {
        _world.Heal();
        foreach (var node in _world.Nodes)
        {
            node.IsDiskFailing = false;
            node.WriteTimeMax = 0.004 * Second;
            Start(node);
        }
    }

    private void Start(VoterNode node)
    {
        if (!node.IsUp)
        {
            _world.Start(node);
        }
    }

    private VoterNode Victim() => Random.Next(2) == 0 && _world.Leader is { } leader ? leader : Electors[Random.Next(Electors.Count)];

    private void Restart()
    {
        var node = Victim();
        _world.Crash(node);
        _world.After(_world.UpTo(2 * _pace), () => Start(node));
    }

    private void Partition()
    {
        _world.Heal();
        _world.Isolate([Victim(), .. Electors.Where(_ => Random.Next(5) == 0)]);
    }

    private void CutLink() => _world.CutOneWay(Victim(), Victim());

    private void Pause() => Victim().PausedUntil = _world.Now + _world.UpTo(2 * Second);

    private void SlowDisk() => Victim().WriteTimeMax = 2 * Second;

    private void FailDisk() => Victim().IsDiskFailing = true;

    private void HandOver()
    {
        if (_world.Leader is { } leader)
        {
            _world.Step(leader, voter => voter.HandOver(Electors[Random.Next(Electors.Count)].Id));
        }
    }

    private void ChangeVoters() => _world.ChangeVoters(DrawVoters());

    private void Force() => _world.ChangeVoters(DrawVoters(), survivors: VoterGroup.AllOf(Victim().Id));

    private IEnumerable<VoterNode> DrawVoters()
    {
        var voters = _world.Nodes.ToArray();
        Random.Shuffle(voters);
        var kept = Electors.Where(_ => Random.Next(4) > 0);
        return kept.Concat(voters).Distinct().Take(Random.GetItems([1, 2, 3, 3, 5], 1)[0]);
    }

    private void Wipe()
    {
        var node = Victim();
        if (MayDamage(node))
        {
            _world.Wipe(node);

            // A topology in which the node is the only voter names nobody to ask.
            while (_world.ElectorateOf(node).Electors.Count() == 1)
            {
                node.Topology++;
            }

            _world.After(_world.UpTo(_pace), () => Start(node));
        }
    }

    // A silent rollback is survived only while the others can be reached, so nothing else goes wrong until the voter has caught up.
    private void RollBack()
    {
        var node = Victim();
        if (node.Snapshot is null)
        {
            // A node that is rolled back to a time when it was the only voter knows of nobody to ask.
            var others = _world.Nodes.FindAll(each => _world.ElectorateOf(each).Electors.Count() > 1);
            others.ForEach(static each => each.Snapshot = (each.Disk, each.Topology));
        }
        else if (MayDamage(node) && _world.Nodes.TrueForAll(each => each.PausedUntil <= _world.Now && !each.IsDamaged && IsCurrent(each)))
        {
            _world.RollBack(node);
            Settle();
            _world.Nodes.ForEach(static each => each.Snapshot = null);
        }
    }

    // A node that has yet to learn that it is a voter answers nobody.
    private bool IsCurrent(VoterNode node) => !Electors.Contains(node) || node.Voter is not null;

    // Every quorum keeps a disk that has lost nothing.
    private bool MayDamage(VoterNode victim)
    {
        _world.Nodes.FindAll(IsVerified).ForEach(static node => node.IsDamaged = false);
        return _world.Electorate.Groups.All(group =>
            group.Members.Select(id => _world[(int)id.Value]).Count(node => node.IsDamaged || node == victim) < group.Needed
        );
    }

    private static bool IsVerified(VoterNode node) => node.Voter?.Trust == DiskTrust.Verified;
}
