using System.Runtime.InteropServices;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Tasks;

namespace Toystore.Node.Running;

/// <summary>Fetches the <see cref="KnownNames"/> of slots in which a load has found nothing, in the background, a few at a time.</summary>
internal sealed class NameLoader(ReplicatedLog log, KnownNames names, HotKeys keys, OwnerCalls owners, CurrentCluster cluster)
{
    private const int SlotsAtOnce = 64;

    private readonly Dictionary<ulong, HashSet<Slot>> _wanted = []; // by lane: a hash of the slot's owners
    private ClusterSnapshot? _followed;
    private bool _isAsking;

    /// <summary>Notes that a load from another node has found nothing.</summary>
    public void NoteAbsent(Slot slot)
    {
        if (!names.HasBegun(slot) && !cluster.Now.Whole.Owns(slot))
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_wanted, cluster.Now.LaneOf(slot), out _) ??= []).Add(slot);
        }
    }

    /// <summary>Asks for the next lists. To be called at the start of a turn.</summary>
    public void Work()
    {
        // The keys of a prefix that was local have never come through the log.
        if (_followed != cluster.Now)
        {
            _followed = cluster.Now;
            _wanted.Clear();
            names.Clear();
        }

        if (!_isAsking && _wanted.Count > 0)
        {
            var (lane, wanted) = _wanted.MaxBy(static each => each.Value.Count);
            var slots = wanted.Take(SlotsAtOnce).ToList();
            wanted.ExceptWith(slots);
            if (wanted.Count == 0)
            {
                _wanted.Remove(lane);
            }

            _ = AskAsync(slots);
        }
    }

    private async Unawaited AskAsync(List<Slot> slots)
    {
        _isAsking = true;
        var begun = slots.ConvertAll(names.Begin);
        var answers = await owners.ReadNamesAsync(slots.ConvertAll(slot => new WantedSlot(slot, keys.NeededIn(slot))));
        await log.Turn;
        _isAsking = false;
        for (var index = 0; index < slots.Count; index++)
        {
            if (answers?[index] is not { } hashes)
            {
                names.Drop(slots[index], begun[index]);
            }
            else if (hashes.Length < KnownNames.RecordsMax)
            {
                begun[index].Complete(hashes);
            }
        }
    }
}
