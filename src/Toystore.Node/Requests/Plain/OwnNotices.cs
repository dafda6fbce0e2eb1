using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// The notices that the writes of a batch leave at their coordinator. They end when its own disk has answered, which may be after the
/// batch has ended.
/// </summary>
internal sealed class OwnNotices(HeldKeys holds)
{
    private readonly List<Notice> _notices = [];

    /// <summary>Returns the verdict on this node's copy of a write, by the number that <see cref="TryJoin"/> gave it.</summary>
    public CopyCounts this[int number] => CollectionsMarshal.AsSpan(_notices)[number].Verdict;

    /// <summary>Adds a write to a group under a notice. Returns false, and leaves nothing, if the key is held or cannot join.</summary>
    public bool TryJoin(WriteGroup group, in StoreKey place, in PlainWrite write, ulong name, out int number)
    {
        number = _notices.Count;
        var watch = holds.Watch(place.Slot);
        if (holds.TryNotice(place, name) != HoldState.Free)
        {
            return false;
        }

        if (!group.TryJoin(place, write))
        {
            holds.EndNotice(place, name);
            return false;
        }

        _notices.Add(new Notice(place, name, watch));
        return true;
    }

    /// <summary>Ends all notices once the group's write has ended.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask EndAfterAsync(ValueTask storing)
    {
        await storing;
        foreach (ref var notice in CollectionsMarshal.AsSpan(_notices))
        {
            notice.Verdict = holds.Judge(notice.Place, notice.Name, notice.Watch, isLast: true);
        }
    }

    /// <summary>Forgets the notices, which have ended.</summary>
    public void Clear() => _notices.Clear();

    private struct Notice(in StoreKey place, ulong name, HoldWatch watch)
    {
        public readonly StoreKey Place = place;
        public readonly ulong Name = name;
        public readonly HoldWatch Watch = watch;
        public CopyCounts Verdict = CopyCounts.No;
    }
}
