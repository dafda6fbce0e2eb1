using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Jobs;

/// <content>The receipts of the batches (<see cref="Receipt"/>). Their records stay out of the keyspace, so that no script sees
/// them.</content>
internal sealed partial class CommandWork
{
    private const int ReceiptsBytesMax = 4 << 20; // of the replies that one round keeps

    private readonly Dictionary<Key, OpenReceipt> _receipts = [];
    private long _receiptsBytes;
    private bool _hasReceiptToStore;

    // Without a ballot nothing runs that the sender would send again.
    private Receipt? ReceiptOf(JobRequest request) =>
        request.Jobs.Length > 0 && Authority.MayRunAtomic(request) ? request.Batch.Receipt : null;

    // Returns false if no job of the request may run in this round.
    private async ValueTask<bool> AdmitsAsync(JobRequest request, Receipt receipt)
    {
        if (!_receipts.ContainsKey(receipt.Key))
        {
            await TryOpenAsync([receipt.Key], _deadline);
        }

        if (LacksSlot(request, request.Jobs[0], [receipt.Slot], out var refusal) && refusal is not null)
        {
            request.Replies.Add(refusal);
        }

        return Authority.TryEnter(receipt.Slot)
            && _receipts.TryGetValue(receipt.Key, out var open)
            && (open.Admits(receipt) || request.Jobs[0].Purpose == SlotPurpose.Receipt);
    }

    private void NoteReplies(JobRequest request, Receipt receipt)
    {
        if (Authority.CommitsAtomically && request.HasChanged)
        {
            _receiptsBytes += request.Replies.Sum(static reply => JobCodec.SizeBound(reply));
            _receipts[receipt.Key].Set(receipt, _receiptsBytes <= ReceiptsBytesMax ? JobCodec.Encode(request.Replies) : default);
            _hasReceiptToStore = true;
        }
    }

    private Reply SettleReceipt(JobRequest request)
    {
        if (ReceiptOf(request) is not { } receipt)
        {
            return NoQuorum();
        }

        var open = _receipts[receipt.Key];
        var reply = open.Settle(receipt);
        Authority.NoteAtomic();
        _hasReceiptToStore |= open.Changed is not null;
        return reply;
    }

    // Returns their number. They go first, so that a change which is stored in several sets is never taken for void. Nor is it known to be
    // whole, so its replies are left out.
    private int PlanReceipts(List<PlannedWrite> writes)
    {
        Invariant.Require(Authority.CommitsAtomically, "a receipt is stored atomically with its batch (rule 14)");
        var (count, isOneSet) = (0, CountOfSet(writes, 0, out _) == writes.Count);
        foreach (var open in _receipts.Values.Where(static open => open.Changed is not null))
        {
            writes.Insert(count++, open.ToWrite(keepsReplies: isOneSet));
        }

        return count;
    }
}
