namespace Toystore.Tests.Model.Log;

/// <summary>Five nodes under a seeded schedule of crashes, partitions and late messages. A message takes 1 to 3 ticks.</summary>
internal sealed class Network
{
    public const int Size = 5;

    private readonly PriorityQueue<Action, (int Time, int Order)> _events = new();
    private readonly int[] _processes = new int[Size];
    private readonly int[] _downUntil = new int[Size];
    private readonly Action<string>? _trace;
    private readonly int _latePercent;
    private readonly int _lateMax;
    private readonly bool _holdsLastMessages;
    private Chance _chance;
    private Func<int, int, bool> _isCut = static (_, _) => false;
    private int? _slowSender;
    private int _order;

    public Network(ulong seed, Action<string>? trace)
    {
        _chance = new Chance(seed);
        _trace = trace;
        _holdsLastMessages = In(70);
        _latePercent = OneOf(0, 0, 3, 15);
        _lateMax = OneOf(30, 100, 300);
    }

    /// <summary>Raised when a node's process ends.</summary>
    public event Action<int>? Crashed;

    public int Now { get; private set; }

    /// <summary>True once the faults have ended.</summary>
    public bool IsCalm { get; private set; }

    /// <summary>Adds a line to the trace. Null if the run has none, so that the line is not even formatted.</summary>
    public Action<string>? Say => _trace is null ? null : line => _trace($"{Now, 5} {line}");

    public int Below(int bound) => _chance.Below(bound);

    public bool In(int percent) => _chance.In(percent);

    public T OneOf<T>(params ReadOnlySpan<T> choices) => choices[Below(choices.Length)];

    public int[] Shuffled(IEnumerable<int> nodes) => [.. nodes.OrderBy(_ => Below(1000))];

    public bool IsUp(int node) => Now >= _downUntil[node];

    /// <summary>Returns the number of a node's process, which changes with each crash.</summary>
    public int ProcessOf(int node) => _processes[node];

    public bool Reaches(int from, int to) => IsUp(from) && IsUp(to) && (from == to || !_isCut(from, to));

    public void After(int ticks, Action action) => _events.Enqueue(action, (Now + ticks, _order++));

    /// <summary>Repeats an action for good, at random intervals with this mean.</summary>
    public void Every(int ticks, Action action)
    {
        Action? repeat = null;
        repeat = () =>
        {
            action();
            After(1 + Below(2 * ticks), repeat!);
        };
        After(1 + Below(2 * ticks), repeat);
    }

    /// <summary>Runs a procedure that yields the ticks for which it pauses.</summary>
    public void Start(IEnumerable<int> procedure) => Continue(procedure.GetEnumerator());

    /// <summary>Sends a message. It may overtake others, and outlive both its sender and the process that it was meant for.</summary>
    public void Send(int from, int to, Action receive)
    {
        if (!Reaches(from, to))
        {
            return;
        }

        var isLate = !IsCalm && (from == _slowSender || In(_latePercent));
        var process = ProcessOf(from);
        After(1 + Below(isLate ? _lateMax : 3), Arrive);

        // The last messages of a process that has crashed are the most dangerous, so they are often held up.
        void Arrive()
        {
            if (ProcessOf(from) != process && !IsCalm && _holdsLastMessages)
            {
                process = ProcessOf(from);
                After(30 + Below(150), Arrive);
            }
            else if (IsUp(to))
            {
                receive();
            }
        }
    }

    /// <summary>Sends a request, whose answer reaches only the process that has asked.</summary>
    public void Call<T>(int from, int to, Action<Action<T>> serve, Action<T> receive)
    {
        var process = ProcessOf(from);
        Send(from, to, () => serve(answer => Send(to, from, () => Deliver(answer))));

        void Deliver(T answer)
        {
            if (ProcessOf(from) == process)
            {
                receive(answer);
            }
        }
    }

    public void Crash(int node, int downtime)
    {
        Say?.Invoke($"n{node} crashes for {downtime}");
        _processes[node]++;
        _downUntil[node] = Now + downtime;
        Crashed?.Invoke(node);
    }

    public void Restart(int node) => _downUntil[node] = Now;

    /// <summary>Crashes the victim, delays all that it sends, cuts it off from one node or with one, or heals the network.</summary>
    public void Disturb(int victim)
    {
        var other = Below(Size);
        switch (Below(10))
        {
            case 0 or 1:
                Crash(victim, OneOf(1, 10, 60));
                break;
            case 2:
                Say?.Invoke($"the link of n{victim} and n{other} is cut");
                _isCut = (a, b) => (a == victim && b == other) || (a == other && b == victim);
                break;
            case 3 or 4:
                Say?.Invoke($"n{victim} and n{other} are cut off");
                _isCut = (a, b) => (a == victim || a == other) != (b == victim || b == other);
                break;
            case 5 or 6:
                Say?.Invoke($"all that n{victim} sends is late");
                _slowSender = victim;
                break;
            default:
                Say?.Invoke("the network heals");
                _slowSender = null;
                _isCut = static (_, _) => false;
                break;
        }
    }

    /// <summary>Ends the faults: all nodes run and reach each other. Messages that are already late stay so.</summary>
    public void Calm()
    {
        Say?.Invoke("the faults end");
        IsCalm = true;
        _isCut = static (_, _) => false;
        Array.Clear(_downUntil);
    }

    public void Run(int ticks)
    {
        var end = Now + ticks;
        while (_events.TryPeek(out _, out var due) && due.Time <= end)
        {
            Now = due.Time;
            _events.Dequeue()();
        }

        Now = end;
    }

    /// <summary>Runs until a condition holds. False if it does not within 2,000 ticks.</summary>
    public bool RunUntil(Func<bool> condition)
    {
        for (var steps = 0; steps < 200; steps++)
        {
            if (condition())
            {
                return true;
            }

            Run(10);
        }

        return false;
    }

    private void Continue(IEnumerator<int> procedure)
    {
        if (procedure.MoveNext())
        {
            After(procedure.Current, () => Continue(procedure));
        }
    }
}
