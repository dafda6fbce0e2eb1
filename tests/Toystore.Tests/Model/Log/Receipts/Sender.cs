namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>A process that sends the batches of two connections, retries them, and decides their outcomes.</summary>
internal sealed class Sender(ReceiptWorld world, int id, int node)
{
    private readonly Network _network = world.Network;
    private readonly BrokenReceipt _broken = world.Broken;
    private readonly int _process = world.Network.ProcessOf(node);

    // A node reads the committed length from its own log. A client learns it only from answers.
    private readonly bool _isClient = world.Network.In(50);
    private readonly List<Call> _open = [];
    private readonly Call?[] _lastOfConnection = new Call?[2];
    private int _numbers;
    private int _committed;
    private int _term;

    public bool IsAlive => _network.ProcessOf(node) == _process;

    public Call Submit(Operation[] operations)
    {
        _numbers++;
        var connection = _network.Below(2);
        var call = new Call(id, _numbers, _lastOfConnection[connection], operations, _network.Now);
        _lastOfConnection[connection] = call;
        _open.Add(call);
        _network.Start(Retry(call));
        return call;
    }

    private IEnumerable<int> Retry(Call call)
    {
        while (IsAlive && call.Outcome == Outcome.Open)
        {
            if (_network.Now - call.Begin > world.Deadline)
            {
                End(call, Outcome.Unknown);
                yield break;
            }

            Send(call);
            yield return 10 + _network.Below(30);
        }
    }

    private void Send(Call call)
    {
        if (!_isClient)
        {
            var (length, committed) = world.Log.LengthsAt(node);
            _committed = Math.Max(_committed, _broken == BrokenReceipt.IndexIsUncommitted ? length : committed);
        }

        if (call.OpenTries == 0 || _broken == BrokenReceipt.RetryNamesNewIndex)
        {
            call.Known = _committed;
        }

        call.OpenTries++;
        var predecessor = call.Previous is { Outcome: not Outcome.Answered } previous ? previous.Number : 0;
        var batch = new Batch(id, call.Number, predecessor, _open[0].Number, call.Known, call.Operations);
        var target = _network.In(90) || _network.IsCalm ? world.Log.LeaderKnownTo(node) : _network.Below(Network.Size);
        _network.Call<Answer>(node, target, reply => world.Serve(target, batch, reply), answer => Receive(call, answer));
    }

    private void Receive(Call call, Answer answer)
    {
        _committed = Math.Max(_committed, answer.Committed);
        if (call.Outcome != Outcome.Open)
        {
            return;
        }

        if (answer is Answer.Done done)
        {
            call.Done = done;
            TakeReplies();
            return;
        }

        call.OpenTries--;
        var mayHaveRun = call.OpenTries > 0;
        if (answer is Answer.Forgotten && (mayHaveRun || _broken == BrokenReceipt.FirstTryIsUnknown))
        {
            End(call, Outcome.Unknown);
        }
        else if (answer is Answer.Refused && !_network.IsCalm && (!mayHaveRun || _broken == BrokenReceipt.MergesWithOpenTry))
        {
            if (call.Previous is not { Outcome: Outcome.Open } && _network.In(30))
            {
                End(call, Outcome.Merged);
            }
        }
    }

    private void TakeReplies()
    {
        foreach (var call in _open.ToList())
        {
            var isNext = call.IsNext || _broken == BrokenReceipt.RepliesAreTakenInAnyOrder;
            if (isNext && call.Done is { } done && (done.Term >= _term || _broken == BrokenReceipt.ReplyOfOlderTermIsTaken))
            {
                _term = Math.Max(_term, done.Term);
                End(call, Outcome.Answered);
            }
        }
    }

    private void End(Call call, Outcome outcome)
    {
        call.Outcome = outcome;
        call.End = _network.Now;
        _open.Remove(call);
        _network.Say?.Invoke($"{call}");
    }
}
