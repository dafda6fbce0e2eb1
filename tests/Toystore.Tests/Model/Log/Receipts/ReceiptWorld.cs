namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>A model of receipts: senders pipeline batches of pushes and reads to one list, across changes of the leader and cuts.</summary>
internal sealed class ReceiptWorld
{
    private readonly Leader?[] _leaders = new Leader?[Network.Size];
    private readonly Sender?[] _senders = new Sender?[Network.Size];
    private readonly List<Call> _calls = [];
    private readonly int _pushPercent;
    private int _ids;

    private ReceiptWorld(ulong seed, BrokenReceipt broken, Action<string>? trace)
    {
        Network = new Network(seed, trace);
        Broken = broken;
        Log = new GivenLog<Entry>(Network, term => _leaders[term.Node] = new Leader(this, term));
        Minute = Network.OneOf(8, 30, 150);
        Deadline = Network.OneOf(60, 300);
        ParkPercent = Network.OneOf(0, 10, 40);
        CutPercent = Network.OneOf(5, 40);
        _pushPercent = Network.OneOf(25, 70);
        Network.Every(Network.OneOf(10, 30), () => UnlessCalm(Log.Disturb));
        Network.Every(Network.OneOf(10, 30), () => UnlessCalm(SubmitSome));
    }

    public Network Network { get; }

    public BrokenReceipt Broken { get; }

    public GivenLog<Entry> Log { get; }

    /// <summary>The ticks after which the leader forgets a silent sender. Safety must not depend on it, so it may be very short.</summary>
    public int Minute { get; private set; }

    /// <summary>The ticks after which a sender gives a batch up.</summary>
    public int Deadline { get; private set; }

    public int ParkPercent { get; }

    public int CutPercent { get; private set; }

    private Leader Latest => _leaders[Log.Latest!.Node]!;

    /// <summary>Returns the first violation of a run, or null.</summary>
    public static string? Run(ulong seed, BrokenReceipt broken, Action<string>? trace = null)
    {
        var world = new ReceiptWorld(seed, broken, trace);
        world.Network.Run(600);
        world.Network.Calm();
        var stuck = world.Settle();
        return Judge.Violation(world._calls, world.Latest.List) ?? stuck;
    }

    public void Serve(int node, Batch batch, Action<Answer> reply)
    {
        if (_leaders[node] is { Term.IsOver: false } leader)
        {
            leader.Receive(batch, reply);
        }
        else
        {
            reply(new Answer.Refused(0));
        }
    }

    private void UnlessCalm(Action action)
    {
        if (!Network.IsCalm)
        {
            action();
        }
    }

    private void SubmitSome()
    {
        var node = Network.Below(Network.Size);
        for (var batches = 1 + Network.Below(4); batches > 0 && Network.IsUp(node); batches--)
        {
            Submit(node);
        }
    }

    private Call Submit(int node)
    {
        if (_senders[node] is not { IsAlive: true })
        {
            _senders[node] = new Sender(this, NextId(), node);
        }

        Operation[] operations =
        [
            .. Enumerable.Range(0, 1 + Network.Below(3)).Select(_ => new Operation(NextId(), Network.In(_pushPercent))),
        ];
        _calls.Add(_senders[node]!.Submit(operations));
        return _calls[^1];
    }

    private int NextId() => ++_ids;

    // Without faults, new senders get answers, although they know no index. In the end the log is cut, and nobody is remembered.
    private string? Settle()
    {
        Network.Run(350);
        Minute = 100;
        Deadline = 300;
        CutPercent = 40;
        Array.Clear(_senders);
        var calls = Enumerable.Range(0, Network.Size).Select(Submit).ToList();
        if (!Network.RunUntil(() => calls.TrueForAll(static call => call.Outcome == Outcome.Answered)))
        {
            return "a batch is not answered without any fault";
        }

        var length = Latest.Term.Entries.Count;
        return Network.RunUntil(() => Latest.HasForgottenAll && Latest.Term.First >= length) ? null : "receipts stay";
    }
}
