using System.Runtime.InteropServices;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>The last batch of each sender, so that no operation runs twice (docs/protocols/writing-behind.md).</summary>
/// <remarks>
/// A sender has one batch under way at a time. The replies of its writes are in the same entry as their effects, so a later leader has
/// them. All other replies are only in memory. That is enough, since each try names the term in which it may run.
/// </remarks>
internal sealed class Receipts(TimeProvider time)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ulong, BatchReceipt> _bySender = [];

    /// <summary>
    /// The length of the log with the last batch of any forgotten sender. A batch that was sent before that may have run without a trace.
    /// </summary>
    public long Horizon { get; private set; }

    /// <summary>The receipts of the numbered writes of .NET clients.</summary>
    public CallReceipts Calls { get; } = new(time);

    /// <summary>All receipts.</summary>
    public IReadOnlyCollection<BatchReceipt> All => _bySender.Values;

    /// <summary>The length of the replies that a checkpoint repeats, in bytes.</summary>
    public long LoggedBytes =>
        Calls.LoggedBytes + All.SelectMany(static receipt => receipt.Logged).Sum(static replies => (long)replies.Length);

    /// <summary>Returns the receipt of a sender's last batch; null if there is none.</summary>
    public BatchReceipt? Of(ulong sender) => _bySender.GetValueOrDefault(sender);

    /// <summary>Returns the receipt of a batch. A new one replaces that of the sender's last batch.</summary>
    public BatchReceipt Open(ulong sender, long number, long index)
    {
        ref var receipt = ref CollectionsMarshal.GetValueRefOrAddDefault(_bySender, sender, out _);
        if (receipt?.Number != number)
        {
            receipt = new BatchReceipt(sender, number);
        }

        receipt.End = Math.Max(receipt.End, index);
        receipt.KeptUntil = Deadline.After(Lifetime, time);
        return receipt;
    }

    /// <summary>Forgets all receipts, at a checkpoint. It repeats those that still count.</summary>
    public void Restart(long horizon)
    {
        Horizon = horizon;
        _bySender.Clear();
        Calls.Clear();
    }

    /// <summary>Forgets the senders that have been silent for a minute, as far as their entries are committed.</summary>
    public void ForgetSilent(long commit)
    {
        Calls.ForgetOld();
        foreach (
            var receipt in All.Where(each =>
                    each.KeptUntil.HasPassed(time) && each.End <= commit && each.Batch is not { IsFinished: false }
                )
                .ToList()
        )
        {
            Horizon = Math.Max(Horizon, receipt.End);
            _bySender.Remove(receipt.Sender);
        }
    }
}

/// <summary>The leader's record of one batch.</summary>
internal sealed class BatchReceipt(ulong sender, long number)
{
    /// <summary>The random id of the sender.</summary>
    public ulong Sender => sender;

    /// <summary>The number of the batch among those of its sender.</summary>
    public long Number => number;

    /// <summary>The index of the last entry that the batch has, or would have if it wrote.</summary>
    public long End { get; set; }

    /// <summary>The time at which the sender may be forgotten.</summary>
    public Deadline KeptUntil { get; set; }

    /// <summary>The replies that the log has, as <see cref="Batch.TakeRepliesToLog"/> has encoded them.</summary>
    public List<ReadOnlyMemory<byte>> Logged { get; } = [];

    /// <summary>The batch; null unless it has come to this leader.</summary>
    public Batch? Batch { get; set; }
}
