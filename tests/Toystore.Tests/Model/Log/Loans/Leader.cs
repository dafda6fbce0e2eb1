using System.Collections.Immutable;

namespace Toystore.Tests.Model.Log.Loans;

/// <summary>The leader of one term in one log. Log 0 is the main one.</summary>
internal sealed class Leader
{
    private const int Stay = 30;
    private const int PauseMax = 120;

    private readonly LoanWorld _world;
    private readonly int _log;
    private readonly Term<Entry> _term;
    private readonly ImmutableList<int>?[] _memory = new ImmutableList<int>?[LoanWorld.Slots];
    private readonly int[] _keptUntil = new int[LoanWorld.Slots];
    private readonly HashSet<int> _unsettled = [];
    private readonly HashSet<int> _recalled = [];
    private Entry _state;
    private (int Id, int Until, ImmutableArray<int> Numbers) _pause;

    public Leader(LoanWorld world, int log, Term<Entry> term)
    {
        _world = world;
        _log = log;
        _term = term;
        _state = term.Entries.OfType<Entry>().LastOrDefault() ?? Entry.First;
        if (Is(BrokenLoan.CheckpointWithoutLoans) && term.Entries.Take(term.First).OfType<Entry>().LastOrDefault() is { } cut)
        {
            _state = _state with { Loans = [.. _state.Loans.Zip(cut.Loans, static (now, then) => now == then ? new Loan(0, 0) : now)] };
        }

        Network.Start(Work());
    }

    public Term<Entry> Term => _term;

    /// <summary>The set logs that have slots of the main log.</summary>
    public int[] Borrowers => [.. Enumerable.Range(0, LoanWorld.Slots).Where(slot => !Holds(slot)).Select(BorrowerOf).Distinct()];

    private Network Network => _world.Network;

    private bool IsPaused => Network.Now < _pause.Until;

    /// <summary>Runs a try of a write. It gets no reply unless it has run.</summary>
    public void Run(Call call, Action reply)
    {
        if (_state.Receipts.GetValueOrDefault(call.Lane) is { } last && last.Id >= call.Id)
        {
            _term.Confirm(last.Id == call.Id ? reply : static () => { });
            return;
        }

        if (!TryAdmit(call) || (IsPaused && !Is(BrokenLoan.PauseHoldsNoWrites)) || !call.Slots.All(TryLoad))
        {
            return;
        }

        var next = _state with { Receipts = _state.Receipts.SetItem(call.Lane, call) };
        foreach (var slot in call.Slots)
        {
            var record = new Record(slot, next.Numbers[slot] + 1, _memory[slot]!.Add(call.Id));
            _memory[slot] = record.Value;
            next = next with { Numbers = next.Numbers.SetItem(slot, record.Number), Uncut = next.Uncut.Add(record) };
            Network.Say?.Invoke($"log {_log} writes call {call.Id} as record {record.Number} of slot {slot}");
        }

        Append(next);
        _term.Confirm(reply);
    }

    /// <summary>Answers the main log: takes a slot, gives it back if that is asked, and replies with it unless it is held.</summary>
    public void Trade(Transfer offer, bool isRecalled, Action<Transfer?> reply)
    {
        if (offer.Count > _state.Loans[offer.Slot].Count || (Is(BrokenLoan.LateLoanIsTaken) && !Holds(offer.Slot)))
        {
            Take(offer);
        }

        if (isRecalled && Holds(offer.Slot))
        {
            Give(offer.Slot, receiver: 0);
        }

        var answer = Holds(offer.Slot) ? null : Pack(offer.Slot);
        When(isCommitted: !Is(BrokenLoan.ReturnsBeforeCommit), () => reply(answer));
    }

    /// <summary>Holds the writes back for a moment, and replies with each slot's last number.</summary>
    public void Pause(int id, Action<ImmutableArray<int>> reply)
    {
        if (_pause.Id != id && !IsPaused)
        {
            _pause = (id, Network.Now + PauseMax, _state.Numbers);
            _term.Confirm(() => reply(_pause.Numbers));
        }
    }

    /// <summary>Ends a pause, and replies only if it has lasted.</summary>
    public void Resume(int id, Action reply)
    {
        if (_pause.Id == id && IsPaused)
        {
            _pause.Until = 0;
            _term.Confirm(reply);
        }
    }

    private bool Is(BrokenLoan broken) => _world.Broken == broken;

    private bool Holds(int slot) => int.IsEvenInteger(_state.Loans[slot].Count) == (_log == 0);

    private int BorrowerOf(int slot) => _state.Loans[slot].Borrower;

    private bool TryAdmit(Call call)
    {
        foreach (var slot in _log == 0 ? call.Slots : [])
        {
            var needsMain = call.Slots.Length > 1;
            if (needsMain)
            {
                _keptUntil[slot] = Network.Now + Stay;
            }

            if (!Holds(slot) && needsMain)
            {
                _recalled.Add(slot);
            }

            if (!Holds(slot) && (needsMain || !Is(BrokenLoan.LoanIsNotSentAgain)))
            {
                _unsettled.Add(slot);
            }
        }

        return call.Slots.All(Holds);
    }

    private bool TryLoad(int slot) => (_memory[slot] ??= _world.Read(_term.Node, slot, _state.Numbers[slot])) is not null;

    private IEnumerable<int> Work()
    {
        while (!_term.IsOver)
        {
            var uncut = _state.Uncut;
            _term.Confirm(() => uncut.ForEach(record => _world.Stream(_term.Node, record)));
            if (Network.In(20))
            {
                Cut();
            }

            if (_log == 0 && (!IsPaused || Is(BrokenLoan.LendsDuringPause)))
            {
                Lend(Network.Below(LoanWorld.Slots));
            }

            yield return 1 + Network.Below(6);
        }
    }

    private void Cut()
    {
        var index = _term.Entries.Count;
        if (_state.Uncut.Exists(_world.IsStored))
        {
            Append(_state with { Uncut = _state.Uncut.RemoveAll(_world.IsStored) });
            _term.Confirm(() => _term.Cut(index));
        }
    }

    private void Lend(int slot)
    {
        var home = _world.HomeOf(slot);
        if (Holds(slot) && home != 0 && Network.Now >= _keptUntil[slot])
        {
            Give(slot, home);
            _unsettled.Add(slot);
        }
        else if (!Holds(slot) && BorrowerOf(slot) != home)
        {
            _unsettled.Add(slot);
            _recalled.Add(slot);
        }

        if (_unsettled.Contains(slot) && !Holds(slot))
        {
            var offer = Pack(slot);
            var borrower = BorrowerOf(slot);
            var isRecalled = _recalled.Contains(slot);
            When(isCommitted: !Is(BrokenLoan.LendsBeforeCommit), () =>
                _world.Ask<Transfer?>(
                    _term.Node,
                    borrower,
                    (leader, reply) => leader.Trade(offer, isRecalled, reply),
                    answer => NoteTraded(offer, borrower, answer)
                )
            );
        }
    }

    private void NoteTraded(Transfer offer, int borrower, Transfer? answer)
    {
        var slot = offer.Slot;
        if (answer is not null && !_term.IsOver && BorrowerOf(slot) == borrower && answer.Count > _state.Loans[slot].Count)
        {
            Take(answer);
            _recalled.Remove(slot);
        }

        if (!_recalled.Contains(slot) && _state.Loans[slot].Count == offer.Count)
        {
            _unsettled.Remove(slot);
        }
    }

    private void Give(int slot, int receiver)
    {
        Network.Say?.Invoke($"log {_log} gives slot {slot} to log {receiver}");
        Append(_state with { Loans = _state.Loans.SetItem(slot, new Loan(_state.Loans[slot].Count + 1, receiver)) });
        if (!Is(BrokenLoan.MemoryOutlivesLoan))
        {
            _memory[slot] = null;
        }
    }

    private Transfer Pack(int slot) =>
        new(
            slot,
            _state.Loans[slot].Count,
            _state.Numbers[slot],
            [.. _state.Uncut.Where(record => record.Slot == slot)],
            [
                .. _state.Receipts.Values.Where(call =>
                    !Is(BrokenLoan.LoanWithoutReceipts) && (!Is(BrokenLoan.OnlyReceiptsOfSlot) || call.Slots.Contains(slot))
                ),
            ]
        );

    private void Take(Transfer transfer)
    {
        Network.Say?.Invoke($"log {_log} takes slot {transfer.Slot} with count {transfer.Count}");
        var last = _state.Numbers[transfer.Slot];
        var newer = transfer.Receipts.Where(call => call.Id > (_state.Receipts.GetValueOrDefault(call.Lane)?.Id ?? -1));
        Append(
            new Entry(
                _state.Loans.SetItem(transfer.Slot, new Loan(transfer.Count, Borrower: 0)),
                _state.Numbers.SetItem(transfer.Slot, Is(BrokenLoan.LoanWithoutNumber) ? last : Math.Max(last, transfer.Number)),
                _state.Uncut.AddRange(transfer.Records.Where(record => record.Number > last)),
                _state.Receipts.SetItems(newer.Select(static call => KeyValuePair.Create(call.Lane, call)))
            )
        );
    }

    private void Append(Entry next)
    {
        _state = next;
        _term.Append(next);
    }

    private void When(bool isCommitted, Action action)
    {
        if (isCommitted)
        {
            _term.Confirm(action);
        }
        else
        {
            action();
        }
    }
}
