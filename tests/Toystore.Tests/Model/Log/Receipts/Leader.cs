namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>The leader of one term: it runs each batch once, after its predecessor, and keeps the receipts across cuts.</summary>
internal sealed class Leader
{
    private readonly ReceiptWorld _world;
    private readonly Network _network;
    private readonly BrokenReceipt _broken;
    private readonly Term<Entry> _term;
    private readonly Dictionary<int, Account> _accounts = [];
    private readonly List<(Batch Batch, Action<Answer> Reply)> _waiting = [];

    // The highest end of any sender that is forgotten.
    private int _horizon;

    public Leader(ReceiptWorld world, Term<Entry> term)
    {
        _world = world;
        _network = world.Network;
        _broken = world.Broken;
        _term = term;
        for (var index = term.First; index < term.Entries.Count; index++)
        {
            Replay(term.Entries[index], index + 1);
        }

        _network.Start(ResumeAndCut());
    }

    public Term<Entry> Term => _term;

    public List<int> List { get; private set; } = [];

    public bool HasForgottenAll => _accounts.Count == 0;

    public void Receive(Batch batch, Action<Answer> reply)
    {
        var account = AccountOf(batch.Sender);
        account.HeardAt = _network.Now;
        account.Raise(batch.Lowest);
        if (!account.Receipts.ContainsKey(batch.Number) && batch.Known < _horizon && _broken != BrokenReceipt.HorizonIsIgnored)
        {
            reply(new Answer.Forgotten(_term.Committed));
            return;
        }

        _waiting.Add((batch, reply));
        Resume();
    }

    private void Replay(Entry? entry, int end)
    {
        if (entry is Entry.Ran ran)
        {
            List.AddRange(ran.Pushed);
            Restore(ran.Receipts);
            AccountOf(ran.Sender).Raise(ran.Lowest);
            AccountOf(ran.Sender).End = end;
        }
        else if (entry is Entry.Checkpoint checkpoint)
        {
            List = [.. checkpoint.List];
            _horizon = checkpoint.Horizon;
            _accounts.Clear();
            Restore(checkpoint.Receipts);
            foreach (var sender in checkpoint.Senders)
            {
                AccountOf(sender.Sender).Raise(sender.Lowest);
                AccountOf(sender.Sender).End = sender.End;
            }
        }
    }

    private void Restore(Receipt[] receipts)
    {
        foreach (var receipt in _broken == BrokenReceipt.ReceiptsAreNotReplayed ? [] : receipts)
        {
            AccountOf(receipt.Sender).Receipts[receipt.Number] = receipt;
            AccountOf(receipt.Sender).Logged[receipt.Number] = receipt;
        }
    }

    private IEnumerable<int> ResumeAndCut()
    {
        while (!_term.IsOver)
        {
            Resume();
            if (_network.In(_world.CutPercent))
            {
                Cut();
            }

            yield return 1 + _network.Below(10);
        }
    }

    private void Resume() => _waiting.RemoveAll(each => TryFinish(each.Batch, each.Reply));

    // Returns false if the batch has to wait: for its predecessor, or because it is parked.
    private bool TryFinish(Batch batch, Action<Answer> reply)
    {
        var account = AccountOf(batch.Sender);
        if (batch.Number < account.Lowest && _broken != BrokenReceipt.LowestIsIgnored)
        {
            return true;
        }

        var receipt = account.Receipts.GetValueOrDefault(batch.Number);
        if (receipt is { IsWhole: true } && _broken == BrokenReceipt.ReceiptIsAnsweredAtOnce)
        {
            reply(new Answer.Done(_term.Committed, _term.Number, receipt.Replies));
            return true;
        }

        if (receipt is not { IsWhole: true })
        {
            var isNext = batch.Predecessor < account.Lowest || account.Receipts.GetValueOrDefault(batch.Predecessor) is { IsWhole: true };
            if (!isNext && _broken != BrokenReceipt.PredecessorIsIgnored)
            {
                return false;
            }

            receipt = RunUntilParked(batch, account, [.. receipt?.Replies ?? []]);
        }

        if (receipt.IsWhole)
        {
            _term.Confirm(() => reply(new Answer.Done(_term.Committed, _term.Number, receipt.Replies)));
        }

        return receipt.IsWhole;
    }

    private Receipt RunUntilParked(Batch batch, Account account, List<int> replies)
    {
        var pushed = new List<int>();
        while (replies.Count < batch.Operations.Length && !_network.In(_world.ParkPercent))
        {
            if (batch.Operations[replies.Count] is { Pushes: true } push)
            {
                List.Add(push.Id);
                pushed.Add(push.Id);
            }

            replies.Add(List.Count);
        }

        var receipt = new Receipt(batch.Sender, batch.Number, batch.Predecessor, [.. replies], replies.Count == batch.Operations.Length);
        account.Receipts[batch.Number] = receipt;
        _network.Say?.Invoke($"term {_term.Number} runs {batch.Sender}.{batch.Number}: replies {string.Join(' ', replies)}");
        if (pushed.Count > 0 || _broken != BrokenReceipt.ReadsDoNotRaiseHorizon)
        {
            account.End = _term.Entries.Count + 1;
        }

        if (pushed.Count > 0)
        {
            var receipts = receipt.IsWhole || _broken != BrokenReceipt.ParkedWithoutReceipt ? Unlogged(receipt, account) : [];
            receipts.ForEach(each => account.Logged[each.Number] = each);
            var lowest = _broken == BrokenReceipt.LowestIsNotLogged ? 0 : account.Lowest;
            _term.Append(new Entry.Ran(batch.Sender, lowest, [.. receipts], [.. pushed]));
        }

        return receipt;
    }

    // Returns a receipt, and those of its connection's earlier batches that only memory has, since they ended with reads.
    private List<Receipt> Unlogged(Receipt receipt, Account account)
    {
        List<Receipt> chain = [receipt];
        while (_broken != BrokenReceipt.EarlierReadsAreNotLogged && account.Receipts.TryGetValue(chain[^1].Predecessor, out var earlier))
        {
            if (ReferenceEquals(account.Logged.GetValueOrDefault(earlier.Number), earlier))
            {
                break;
            }

            chain.Add(earlier);
        }

        return chain;
    }

    private void Cut()
    {
        foreach (var (sender, account) in _accounts.ToList())
        {
            if (_network.Now - account.HeardAt > _world.Minute && _broken != BrokenReceipt.SendersAreKept)
            {
                _horizon = Math.Max(_horizon, account.End);
                _accounts.Remove(sender);
                _waiting.RemoveAll(each => each.Batch.Sender == sender);
            }
        }

        var index = _term.Entries.Count;
        _term.Append(
            new Entry.Checkpoint(
                [.. List],
                [
                    .. _accounts
                        .Where(static each => each.Value.End > 0)
                        .Select(static each => (each.Key, each.Value.Lowest, each.Value.End)),
                ],
                _broken == BrokenReceipt.CheckpointWithoutReceipts
                    ? []
                    : [.. _accounts.Values.SelectMany(static each => each.Logged.Values)],
                _broken == BrokenReceipt.CheckpointWithoutHorizon ? 0 : _horizon
            )
        );
        _term.Confirm(() => _term.Cut(index));
    }

    private Account AccountOf(int sender)
    {
        _accounts.TryAdd(sender, new Account { HeardAt = _network.Now });
        return _accounts[sender];
    }

    /// <summary>All that the leader knows of one sender.</summary>
    private sealed class Account
    {
        public Dictionary<int, Receipt> Receipts { get; } = [];

        /// <summary>The receipts as the log has them, which may be shorter or missing if reads came last.</summary>
        public Dictionary<int, Receipt> Logged { get; } = [];

        public int Lowest { get; private set; } = 1;

        /// <summary>The length of the log with the entry that the sender's last batch has, or would have if it wrote.</summary>
        public int End { get; set; }

        public int HeardAt { get; set; }

        public void Raise(int lowest)
        {
            for (; Lowest < lowest; Lowest++)
            {
                Receipts.Remove(Lowest);
                Logged.Remove(Lowest);
            }
        }
    }
}
