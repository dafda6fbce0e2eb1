using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// The notices that the writes of a batch leave at their coordinator. A <em>notice</em> marks a key while a plain write of it is under way,
/// so that a round which wants the key waits for the write (docs/protocols/holds.md). The notices end when the coordinator's own disk has
/// answered, which may be after the batch has ended.
/// </summary>
internal sealed class OwnNotices(HeldKeys holds)
{
    private readonly List<Notice> _notices = [];

    /// <summary>
    /// Returns whether this node's copy of a write counts towards its quorum, which it does not if a round may have missed the write.
    /// <paramref name="number"/>: the one that <see cref="TryJoin"/> gave the write.
    /// </summary>
    public CopyCounts this[int number] => CollectionsMarshal.AsSpan(_notices)[number].Verdict;

    /// <summary>Adds a write to a group under a notice. Returns false, and leaves nothing, if the key is held or cannot join.</summary>
    public bool TryJoin(WriteGroup group, in StoreKey place, in PlainWrite write, ulong noticeId, out int number)
    {
        number = _notices.Count;
        var watch = holds.Watch(place.Slot);
        if (holds.TryNotice(place, noticeId) != HoldState.Free)
        {
            return false;
        }

        if (!group.TryJoin(place, write))
        {
            holds.EndNotice(place, noticeId);
            return false;
        }

        _notices.Add(new Notice(place, noticeId, watch));
        return true;
    }

    /// <summary>Ends all notices once the group's write has ended.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask EndAfterAsync(ValueTask storing)
    {
        await storing;
        foreach (ref var notice in CollectionsMarshal.AsSpan(_notices))
        {
            // Judge ends the notice, and decides whether the copy counts. isLast says that the copy has no dot above this write's.
            notice.Verdict = holds.Judge(notice.Place, notice.Id, notice.Watch, isLast: true);
        }
    }

    /// <summary>Forgets the notices, which have ended.</summary>
    public void Clear() => _notices.Clear();

    private struct Notice(in StoreKey place, ulong noticeId, HoldWatch watch)
    {
        public readonly StoreKey Place = place;
        public readonly ulong Id = noticeId;
        public readonly HoldWatch Watch = watch;
        public CopyCounts Verdict = CopyCounts.No;
    }
}
