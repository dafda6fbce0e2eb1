using System.Buffers;
using Toystore.Calls;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Logs;

namespace Toystore.Node.Running;

/// <summary>The kinds of item in an entry.</summary>
internal enum EntryItem : byte
{
    /// <summary>A key and a container.</summary>
    Effect = 1,

    /// <summary>A key and a container, with <see cref="Running.Effect.IsNewElement"/>.</summary>
    NewElement = 2,

    /// <summary>A slot, the number of this seal (see <see cref="Backlog"/>), and the index of the entry with its first effect.</summary>
    Seal = 3,

    /// <summary>A sender, the number of its batch, <see cref="BatchReceipt.End"/>, and some replies.</summary>
    Receipt = 4,

    /// <summary>A <see cref="RecordPart"/> that outlives a cut, or has come from another log.</summary>
    Remaining = 5,

    /// <summary>The last number of each slot, and <see cref="Receipts.Horizon"/>.</summary>
    Checkpoint = 6,

    /// <summary>A <see cref="Running.CallReceipt"/>.</summary>
    CallReceipt = 7,

    /// <summary>The <see cref="CallReceipts.Horizon"/>. In a checkpoint, the receipts that still count follow it.</summary>
    CallHorizon = 8,

    /// <summary>A <see cref="Running.Handover"/>, and the log that has borrowed the slot.</summary>
    Handover = 9,

    /// <summary>All <see cref="Running.Loans"/>, in a checkpoint.</summary>
    Loans = 10,
}

/// <summary>
/// Writes the next entry, and keeps the <see cref="Backlog"/> in step with it. All that the leader does in one turn of the log's loop is
/// one entry, which is committed whole or not at all.
/// </summary>
internal sealed class EntryWriter(ReplicatedLog log, Backlog backlog)
{
    private const int KeptBytesMax = 4 << 20;
    private const int NumberBits = 40;

    private readonly Queue<(LogMark Mark, List<Action> Actions)> _unconfirmed = [];
    private readonly Queue<(LogMark Mark, List<Action> Actions)> _awaitingTerm = [];
    private ArrayBufferWriter<byte> _entry = new();
    private List<Action>? _actions;
    private List<Action>? _termActions;
    private bool _needsRound; // true if an action needs a majority to confirm the term
    private long _appendedBytes;
    private long _first; // the lowest number that a slot may have here

    /// <summary>The index at which the entry will begin.</summary>
    public long Index => log.NextIndex;

    /// <summary>The index before which all entries of this term are known to be committed; 0 until one is.</summary>
    public long CommittedBefore { get; private set; }

    /// <summary>True if too few voters have a disk that takes writes, so that nothing more is committed. It lasts a whole turn.</summary>
    public bool IsStuck { get; private set; }

    /// <summary>The length of all entries of this term so far, in bytes.</summary>
    public long Bytes => _appendedBytes + _entry.WrittenCount;

    /// <summary>True if no action waits for a commit or a confirmation.</summary>
    public bool IsIdle => _unconfirmed.Count == 0 && _awaitingTerm.Count == 0;

    /// <summary>Returns the number from which records go on after a break in the topology with this number.</summary>
    public static long LeapOf(ulong since) => (long)since << NumberBits;

    /// <summary>True if a break lies between two numbers.</summary>
    public static bool IsLeap(long from, long to) => from >> NumberBits != to >> NumberBits;

    /// <summary>Seals what earlier leaders have left dirty, so that the copies can answer for every key.</summary>
    /// <param name="unbrokenSince">See <see cref="Electorate.UnbrokenSince"/>.</param>
    public void BeginTerm(ulong unbrokenSince)
    {
        // After a break, owners may have stored records that this log lacks. Their positions must not count, so the numbers leap.
        _first = LeapOf(unbrokenSince);
        Predicate<SealedPart> isEarlier = each => each.Part.Number < _first && backlog.Loans.Holds(each.Part.Slot);
        var earlier = backlog.Sealed.FindAll(isEarlier);
        backlog.Sealed.RemoveAll(isEarlier);
        foreach (var slot in backlog.Numbers.Below(SlotNumbers.Of(slot => backlog.Loans.Holds(slot) ? _first : 0)).Slots())
        {
            backlog.Numbers[slot] = _first;
        }

        earlier.ForEach(each => AddAsEffects(each.Part));
        backlog.Dirty.ToList().ForEach(dirty => Seal(dirty.Slot));
    }

    /// <summary>Adds an effect.</summary>
    public void Add(Slot slot, in Effect effect)
    {
        backlog.Add(slot, effect, Index);
        RecordPart.WriteRecord(Begin(effect.IsNewElement ? EntryItem.NewElement : EntryItem.Effect), effect.Key, effect.Container);
    }

    /// <summary>Seals a slot, if it is dirty.</summary>
    public void Seal(Slot slot)
    {
        if (backlog.IfDirty(slot) is { } dirty)
        {
            var number = backlog.Numbers[slot] + 1;
            var to = Begin(EntryItem.Seal);
            to.U16(slot.Index);
            to.Long(number);
            to.Long(dirty.FirstIndex);
            backlog.Seal(dirty, number);
        }
    }

    /// <summary>Seals a slot, and gives it to another log.</summary>
    public void Give(Slot slot, LogId receiver)
    {
        Seal(slot);
        Add(new Handover(slot, backlog.Loans.CountOf(slot) + 1, backlog.Numbers[slot]), borrower: receiver);
    }

    /// <summary>Takes a slot from another log, with those of its uncut records that are new here.</summary>
    public void Take(Handover handover, IEnumerable<RecordPart> parts)
    {
        var slot = handover.Slot;
        Seal(slot); // only a log that has lost entries has effects there
        var last = backlog.Numbers[slot];
        var number = Math.Max(handover.Number, Math.Max(last, _first));
        Add(handover with { Number = number }, borrower: LogId.Main);
        foreach (var part in parts)
        {
            if (number != handover.Number)
            {
                AddAsEffects(part);
            }
            else if (part.Number > last)
            {
                part.Write(Begin(EntryItem.Remaining));
                backlog.Add(part, Index);
            }
        }

        Seal(slot);
    }

    /// <summary>Adds the horizon of numbered writes.</summary>
    public void AddHorizon(CallReceipts receipts) => Begin(EntryItem.CallHorizon).U64((ulong)receipts.Horizon);

    /// <summary>Adds replies of a batch.</summary>
    public void Add(BatchReceipt receipt, ReadOnlyMemory<byte> replies)
    {
        var to = Begin(EntryItem.Receipt);
        to.U64(receipt.Sender);
        to.Long(receipt.Number);
        to.Long(receipt.End);
        to.Counted(replies.Span);
    }

    /// <summary>Adds the receipt of a numbered write.</summary>
    public void Add(CallReceipt receipt) => receipt.Write(Begin(EntryItem.CallReceipt));

    /// <summary>Adds all that the earlier entries are still needed for, so that they can be cut.</summary>
    public void AddCheckpoint(Receipts receipts, IEnumerable<RecordPart> remaining)
    {
        var to = Begin(EntryItem.Checkpoint);
        backlog.Numbers.Write(to);
        to.Long(receipts.Horizon);
        foreach (var receipt in receipts.All)
        {
            receipt.Logged.ForEach(replies => Add(receipt, replies));
        }

        if (backlog.Loans.HaveBegun)
        {
            backlog.Loans.Write(Begin(EntryItem.Loans));
        }

        AddHorizon(receipts.Calls);
        foreach (var receipt in receipts.Calls.All)
        {
            Add(receipt);
        }

        foreach (var part in remaining)
        {
            part.Write(Begin(EntryItem.Remaining));
        }
    }

    /// <summary>
    /// Runs an action once this entry and all before it are committed, and a majority has since confirmed that this node leads. It never
    /// runs if the term ends first.
    /// </summary>
    public void WhenConfirmed(Action action)
    {
        _needsRound = true;
        WhenCommitted(action);
    }

    /// <summary>Runs an action once this entry and all before it are committed. Another node may be leading by then.</summary>
    public void WhenCommitted(Action action) => (_actions ??= []).Add(action);

    /// <summary>Runs an action once a majority has confirmed that this node leads, whatever becomes of the open entries.</summary>
    public void WhenTermIsConfirmed(Action action) => (_termActions ??= []).Add(action);

    /// <summary>Ends the turn: appends the entry, unless it is empty, and asks for the confirmations that its actions need.</summary>
    public void Finish()
    {
        if (_entry.WrittenCount > 0 || _actions is not null)
        {
            Append();
        }

        if (_termActions is not null)
        {
            _awaitingTerm.Enqueue((log.Confirm() with { Index = log.Commit }, _termActions));
            _termActions = null;
        }

        RunReached(); // an action that needs no answer of a follower would wait for the next turn
    }

    /// <summary>Runs the actions whose entries are confirmed.</summary>
    public void RunConfirmed()
    {
        RunReached();
        IsStuck = CommittedBefore > 0 && log.Disks.AreTooFew;
    }

    private void Add(Handover handover, LogId borrower)
    {
        var to = Begin(EntryItem.Handover);
        handover.Write(to);
        to.Number(borrower.Value);
        backlog.Add(handover, borrower);
    }

    private void AddAsEffects(RecordPart part) =>
        RecordPart.ReadRecords(part.Bytes)!.ForEach(record => Add(part.Slot, new Effect(record.Key, record.Container)));

    private void Append()
    {
        var mark =
            _entry.WrittenCount > 0 ? log.Append(_entry.WrittenMemory)
            : _needsRound ? log.Confirm()
            : log.MarkEntries();
        _unconfirmed.Enqueue((mark, _actions ?? []));
        _actions = null;
        _needsRound = false;
        _appendedBytes += _entry.WrittenCount;
        _entry.ResetWrittenCount();
        if (_entry.Capacity > KeptBytesMax)
        {
            _entry = new ArrayBufferWriter<byte>();
        }
    }

    private void RunReached()
    {
        while (_unconfirmed.TryPeek(out var first) && log.HasReached(first.Mark))
        {
            _unconfirmed.Dequeue();
            CommittedBefore = first.Mark.Index + 1;
            first.Actions.ForEach(static action => action());
        }

        while (_awaitingTerm.TryPeek(out var first) && log.HasReached(first.Mark))
        {
            _awaitingTerm.Dequeue();
            first.Actions.ForEach(static action => action());
        }
    }

    private ByteWriter Begin(EntryItem item)
    {
        var to = new ByteWriter(_entry);
        to.U8((byte)item);
        return to;
    }
}
