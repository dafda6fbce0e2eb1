using System.Collections.Immutable;

namespace Toystore.Tests.Model.Log.Loans;

/// <summary>
/// A main log and the logs of two owner sets, which share four slots. Clients append to one slot or to two, and send each write to any
/// log until it is answered. Slots move between the sets, <c>order</c> changes, copies are rolled back, and backups are taken.
/// </summary>
internal sealed class LoanWorld
{
    public const int Slots = 4;

    private const int Lanes = 3;

    private static readonly int[][] Voters =
    [
        [0, 1, 2, 3, 4],
        [0, 1, 2],
        [2, 3, 4],
    ];

    private readonly GivenLog<Entry>[] _logs;
    private readonly Leader?[,] _leaders = new Leader?[Voters.Length, Network.Size];
    private readonly int[] _sets = [1, 1, 2, 2];
    private readonly Record[,] _copies = new Record[Network.Size, Slots];
    private readonly Dictionary<(int Slot, int Number), Record> _streamed = [];
    private readonly List<Call> _calls = [];
    private readonly List<ImmutableArray<int>> _backups = [];
    private readonly int _acrossPercent;
    private bool _ordersAll;
    private bool _hasRolledBack;
    private int _pauses;
    private string? _violation;

    private LoanWorld(ulong seed, BrokenLoan broken, Action<string>? trace)
    {
        Network = new Network(seed, trace);
        Broken = broken;
        _acrossPercent = Network.OneOf(3, 10, 30);
        for (var slot = 0; slot < Slots; slot++)
        {
            var empty = _streamed[(slot, 0)] = new Record(slot, 0, []);
            Array.ForEach(Voters[0], node => _copies[node, slot] = empty);
        }

        _logs =
        [
            .. Voters.Select(
                (voters, log) => new GivenLog<Entry>(Network, term => _leaders[log, term.Node] = new Leader(this, log, term), voters)
            ),
        ];
    }

    public Network Network { get; }

    public BrokenLoan Broken { get; }

    /// <summary>Runs a seed. Returns the first violation; null if there is none.</summary>
    public static string? Run(ulong seed, BrokenLoan broken, Action<string>? trace = null) => new LoanWorld(seed, broken, trace).Run();

    public int HomeOf(int slot) => _ordersAll ? 0 : _sets[slot];

    /// <summary>Returns a slot's list from an owner in reach that is at a position; null if there is none.</summary>
    public ImmutableList<int>? Read(int node, int slot, int needed) =>
        Network
            .Shuffled(OwnersOf(slot).Where(owner => Network.Reaches(node, owner) && _copies[owner, slot].Number >= needed))
            .Select(owner => _copies[owner, slot].Value)
            .FirstOrDefault();

    /// <summary>Sends a committed record to its owners.</summary>
    public void Stream(int node, Record record)
    {
        if (_streamed.TryGetValue((record.Slot, record.Number), out var known) && !known.Value.SequenceEqual(record.Value))
        {
            _violation ??= $"a number is given twice: {record.Number} of slot {record.Slot}";
        }

        _streamed[(record.Slot, record.Number)] = record;
        Array.ForEach(OwnersOf(record.Slot), owner => Network.Send(node, owner, () => Store(owner, record)));
    }

    public bool IsStored(Record record) => OwnersOf(record.Slot).Count(owner => _copies[owner, record.Slot].Number >= record.Number) >= 2;

    /// <summary>Calls the node that one of a log's voters takes for its leader.</summary>
    public void Ask<T>(int from, int log, Action<Leader, Action<T>> serve, Action<T> receive)
    {
        var node = _logs[log].LeaderKnownTo(Network.OneOf(Voters[log]));
        Network.Call(
            from,
            node,
            reply =>
            {
                if (_leaders[log, node] is { Term.IsOver: false } leader)
                {
                    serve(leader, reply);
                }
            },
            receive
        );
    }

    private string? Run()
    {
        for (var lane = 0; lane < Lanes; lane++)
        {
            Network.Start(Write(lane));
        }

        Network.Every(Network.OneOf(40, 100, 400), () => Unless(Network.IsCalm, Network.OneOf(_logs).Disturb));
        Network.Every(250, () => Unless(Network.IsCalm, ChangeTopology));
        Network.Every(500, () => Unless(Network.IsCalm || _hasRolledBack, RollBack));
        Network.Every(100, () => Unless(Network.IsCalm, BackUp));
        Network.Every(10, Exchange);
        Network.Run(1500);
        Network.Calm();
        if (!Network.RunUntil(() => _violation is not null || _calls.TrueForAll(static call => call.AnsweredAt is not null)))
        {
            return "a write is never answered";
        }

        Network.Run(700); // for late tries, and the last records
        return _violation ?? JudgeCopies() ?? _backups.Select(JudgeBackup).FirstOrDefault(static problem => problem is not null);
    }

    private static void Unless(bool isOff, Action action)
    {
        if (!isOff)
        {
            action();
        }
    }

    private int[] OwnersOf(int slot) => Voters[_sets[slot]];

    private void Store(int node, Record record)
    {
        if (record.Number > _copies[node, record.Slot].Number)
        {
            _copies[node, record.Slot] = record;
        }
    }

    private IEnumerable<int> Write(int lane)
    {
        while (!Network.IsCalm)
        {
            var slots = Network.Shuffled(Enumerable.Range(0, Slots))[..(Network.In(_acrossPercent) ? 2 : 1)];
            var call = new Call(_calls.Count, lane, slots, Network.Now);
            _calls.Add(call);
            while (call.AnsweredAt is null)
            {
                var log = slots.Length > 1 || Network.In(30) ? 0 : HomeOf(slots[0]);
                Ask<bool>(
                    Network.Below(Network.Size),
                    log,
                    (leader, reply) => leader.Run(call, () => reply(true)),
                    _ => call.AnsweredAt ??= Network.Now
                );
                yield return 1 + Network.Below(12);
            }
        }
    }

    // The move of the copies has a model of its own. Here it is one step, in which the new owners get all that the old ones have.
    private void ChangeTopology()
    {
        if (Network.In(25))
        {
            _ordersAll = !_ordersAll;
            return;
        }

        var slot = Network.Below(Slots);
        var last = OwnersOf(slot).Select(owner => _copies[owner, slot]).MaxBy(static record => record.Number)!;
        _sets[slot] = 3 - _sets[slot];
        Array.ForEach(OwnersOf(slot), owner => Store(owner, last));
        Network.Say?.Invoke($"slot {slot} moves to set {_sets[slot]}");
    }

    // The log survives such a disk by its own rules, so only the copies go back here.
    private void RollBack()
    {
        var node = Network.Below(Network.Size);
        _hasRolledBack = true;
        Network.Crash(node, 10);
        for (var slot = 0; slot < Slots; slot++)
        {
            _copies[node, slot] = _streamed.GetValueOrDefault((slot, Network.Below(_copies[node, slot].Number + 1)))
                ?? _streamed[(slot, 0)];
        }
    }

    private void Exchange()
    {
        var slot = Network.Below(Slots);
        var owners = Network.Shuffled(OwnersOf(slot));
        var copy = _copies[owners[0], slot];
        Network.Send(owners[0], owners[1], () => Store(owners[1], copy));
    }

    // The cut counts only if the pauses of the main log and of all its borrowers have lasted until each had begun.
    private void BackUp()
    {
        if (_logs[0].Latest is not { IsOver: false } term)
        {
            return;
        }

        var id = ++_pauses;
        var main = _leaders[0, term.Node]!;
        int[] logs = [0, .. main.Borrowers];
        var numbers = new int[Slots];
        var paused = 0;
        var resumed = 0;
        main.Pause(id, NotePaused);
        foreach (var log in logs[1..])
        {
            Ask<ImmutableArray<int>>(term.Node, log, (leader, reply) => leader.Pause(id, reply), NotePaused);
        }

        void NotePaused(ImmutableArray<int> own)
        {
            numbers = [.. numbers.Zip(own, Math.Max)];
            foreach (var log in ++paused == logs.Length ? logs : [])
            {
                Ask<bool>(term.Node, log, (leader, reply) => leader.Resume(id, () => reply(true)), _ => NoteResumed());
            }
        }

        void NoteResumed()
        {
            if (++resumed == logs.Length)
            {
                _backups.Add([.. numbers]);
            }
        }
    }

    private string? JudgeCopies()
    {
        for (var slot = 0; slot < Slots; slot++)
        {
            var list = OwnersOf(slot).Select(owner => _copies[owner, slot]).MaxBy(static record => record.Number)!.Value;
            var calls = list.ConvertAll(id => _calls[id]);
            var problem =
                list.Distinct().Count() < list.Count ? "a write runs twice"
                : _calls.Exists(call => call.Slots.Contains(slot) && !list.Contains(call.Id)) ? "an answered write is lost"
                : calls.Zip(calls.Skip(1)).Any(static pair => pair.Second.AnsweredAt < pair.First.BeganAt) ? "writes change places"
                : null;
            if (problem is not null)
            {
                return $"{problem} in slot {slot}";
            }
        }

        return null;
    }

    private string? JudgeBackup(ImmutableArray<int> numbers)
    {
        var lists = numbers.Select((number, slot) => _streamed[(slot, number)].Value).ToList();
        var kept = lists.SelectMany(static list => list).Select(id => _calls[id]).ToHashSet();
        var lastBegin = kept.Select(static call => call.BeganAt).DefaultIfEmpty().Max();
        return kept.Any(call => !call.Slots.All(slot => lists[slot].Contains(call.Id))) ? "a backup has half of a write"
            : _calls.Exists(call => call.AnsweredAt < lastBegin && !kept.Contains(call)) ? "a backup lacks an earlier write"
            : null;
    }
}
