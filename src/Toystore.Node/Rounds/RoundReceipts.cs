using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Jobs;

namespace Toystore.Node.Rounds;

/// <summary>
/// The records of the <see cref="Receipt"/>s that one piece of work has opened. A receipt is stored together with a batch's changes and has
/// its replies, so that a sender which loses the leader can find out whether the batch has run. The records stay out of the work's
/// keyspace, so that no script sees them.
/// </summary>
internal sealed class RoundReceipts
{
    private const int RepliesBytesMax = 4 << 20;

    private readonly Dictionary<Key, OpenReceipt> _open = [];
    private long _repliesBytes;

    /// <summary>True if some record has to be stored.</summary>
    public bool HaveChanged { get; private set; }

    /// <summary>Adds a record that was read, unless it is open already.</summary>
    public void Add(Key key, Container record) => _open.TryAdd(key, new OpenReceipt(record));

    /// <summary>Returns the record of a receipt; null if it is not open.</summary>
    public OpenReceipt? Find(Receipt receipt) => _open.GetValueOrDefault(receipt.Key);

    /// <summary>Notes that a batch has run. Its replies are kept as long as those of the round are not too large.</summary>
    public void NoteReplies(Receipt receipt, List<Reply> replies)
    {
        _repliesBytes += replies.Sum(static reply => JobCodec.SizeBound(reply));
        _open[receipt.Key].Set(receipt, _repliesBytes <= RepliesBytesMax ? JobCodec.Encode(replies) : default);
        HaveChanged = true;
    }

    /// <inheritdoc cref="OpenReceipt.Settle"/>
    public Reply Settle(Receipt receipt)
    {
        var open = _open[receipt.Key];
        var reply = open.Settle(receipt);
        HaveChanged |= open.Changed is not null;
        return reply;
    }

    /// <summary>
    /// Puts the changed records before the other writes, and returns their number. If a change takes several write sets and breaks off, its
    /// receipt is then already stored, so the sender never concludes that nothing has run. Such a receipt has no replies, since the change
    /// may be stored only in part.
    /// </summary>
    public int Prepend(List<PlannedWrite> writes, bool isOneSet)
    {
        var count = 0;
        foreach (var open in _open.Values)
        {
            if (open.Changed is not null)
            {
                writes.Insert(count++, open.ToWrite(keepsReplies: isOneSet));
            }
        }

        return count;
    }
}
