using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Hands over the data that this node still has of slots that it no longer owns (docs/protocols/moves.md, rules 17, 21 and 22). No read
/// uses these copies, and they hold floors back as long as they exist. This class gives them to the owners, and drops a slot when W of the
/// owners have confirmed that they have all of it. With regions, that goes for the voters and for this region's owners, the two
/// groups in which this node can have acknowledged writes.
/// </summary>
/// <remarks>
/// <b>Order.</b> A floor claims that everything older is known here. So the floor is removed from the disk before the data are: data
/// without a floor are a copy like any other, but a floor without data would be a false claim. From then on this node mints nothing in that
/// slot under its former actor, whose next dot would claim to have seen what was dropped.
/// </remarks>
internal sealed class FormerCopies(
    CurrentCluster cluster,
    IStore store,
    Replica replica,
    SlotFloors floors,
    DotMint mint,
    ExchangeClient client,
    Func<NodeId, PeerHealth> health,
    HealingTiming timing,
    NodeRandom random,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private readonly Dictionary<NodeId, SlotSet> _confirmed = []; // what each owner has confirmed; touched by the loop only
    private ulong _confirmedUnder; // the number of the topology under which they confirmed
    private long _dropped;

    /// <summary>The number of slots that this process has dropped.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Follows a newer topology, under which there may be slots to hand over.</summary>
    public void Follow() => Wakeup.Set();

    /// <summary>
    /// Returns the slots of which this node may have data without owning them. As long as the trees of the store are not built, these
    /// include slots without data.
    /// </summary>
    public SlotSet Slots()
    {
        var now = cluster.Now.Whole;
        var former = SlotSet.All();
        former.ExceptWith(SlotSet.OwnedBy(now.Ring, now.Self));
        var empty = store.Trees.EmptyOf(former);
        empty.ExceptWith(floors.All.Above(new SlotReadings()));
        former.ExceptWith(empty);
        return former;
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        await floors.Loaded;
        while (true)
        {
            if (Ready() is { Count: > 0 } ready)
            {
                await GiveAsync(ready);
            }

            // The slots that are left could not be given yet, or their trees are not built. If there are none, only a newer topology
            // can bring some.
            var pause = Slots().Count == 0 ? Timeout.InfiniteTimeSpan : timing.Soon * (0.5 + (random.Below(1024) / 2048.0));
            using var timer = time.CreateTimer(static wake => ((Signal)wake!).Set(), Wakeup, pause, Timeout.InfiniteTimeSpan);
            await Wakeup.WaitAsync();
            Stopping.ThrowIfCancellationRequested();
        }
    }

    private SlotSet Ready() => new(Slots().ToArray().Where(store.Trees.IsReady));

    private async Task GiveAsync(SlotSet slots)
    {
        var now = cluster.Now;
        var changed = SlotSet.ChangedAfter(now.Topology, _confirmedUnder);
        _confirmedUnder = now.Epoch.Number;
        foreach (var confirmed in _confirmed.Values)
        {
            confirmed.ExceptWith(changed);
        }

        foreach (var member in now.Topology.Members.ToArray())
        {
            var wanted = SlotSet.OwnedBy(now.Voters.Ring, member.Id);
            wanted.UnionWith(SlotSet.OwnedBy(now.Local.Ring, member.Id));
            wanted.IntersectWith(slots);
            if (_confirmed.TryGetValue(member.Id, out var has))
            {
                wanted.ExceptWith(has);
            }
            else
            {
                _confirmed.Add(member.Id, has = new SlotSet());
            }

            if (wanted.Count > 0 && member.Id != now.Self && health(member.Id).State != PeerState.Refusing)
            {
                has.UnionWith(await client.GiveAsync(member.Id, wanted, Stopping));
            }
        }

        var given = new SlotSet(slots.ToArray().Where(slot => IsGiven(now.Voters.Ring, slot) && IsGiven(now.Local.Ring, slot)));
        if (given.Count > 0)
        {
            await DropAsync(given);
        }
    }

    // True if enough of the slot's old owners, and enough of its new ones, have confirmed it: W, or all that are still members. One of the
    // two sets may have been removed with its region.
    private bool IsGiven(Ring ring, Slot slot)
    {
        var placement = ring.Placement(slot);
        var isAnyLeft = placement.All.ToArray().Any(owner => ring.Member(owner) is not null);
        return HasEnough(placement.Old, placement.OldQuorums.Writes) && HasEnough(placement.New, placement.NewQuorums.Writes);

        bool HasEnough(ReadOnlySpan<NodeId> set, int needed)
        {
            var holders = 0;
            var left = 0;
            foreach (var owner in set)
            {
                left += ring.Member(owner) is null ? 0 : 1;
                holders += ring.Member(owner) is not null && _confirmed.TryGetValue(owner, out var has) && has.Contains(slot) ? 1 : 0;
            }

            return isAnyLeft && holders >= Math.Min(needed, left);
        }
    }

    private async Task DropAsync(SlotSet given)
    {
        mint.Forget(given);
        if (!await floors.ForgetAsync(() => cluster.While(now => given = new SlotSet(given.ToArray().Where(slot => IsFormer(now, slot))))))
        {
            return;
        }

        // The topology must not change between the check and the drop.
        var ends = await replica.DropAsync(
            given,
            slot =>
                cluster.While(now =>
                    IsFormer(now, slot) ? store.DropSlotAsync(StoreArea.Data, slot, CancellationToken.None).AsTask() : null
                ),
            Stopping
        );
        var dropped = ends.Count(end => end == StoreWrite.Done);
        Interlocked.Add(ref _dropped, dropped);
        Log.Dropped(logger, dropped);
    }

    // False for a slot that this node has gained since the owners confirmed, as it may have new writes, and for one that it has gained and
    // lost again, as that has not been given yet.
    private bool IsFormer(ClusterSnapshot now, Slot slot) => !now.Whole.Owns(slot) && now.Topology.SinceOf(slot) <= _confirmedUnder;
}
