using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>Switches a running node to the next topology, without losing the writes that are in flight under the old one.</summary>
/// <remarks>
/// There are two steps. First (<see cref="Follow"/>), requests use the new topology at once, and the slots that the node gains count as
/// incomplete. Second, when all writes accepted under the old topology are visible in the store, anti-entropy, floors and reports use the
/// new one too. From then on, data copied from this node contain every write that it has acknowledged, or ever will, to a coordinator that
/// has not heard of the change (docs/protocols/moves.md, rule 12).
/// </remarks>
internal sealed class Succession(
    CurrentCluster cluster,
    KnownSlots known,
    HintStore hints,
    Marks marks,
    IStore store,
    RepairService rounds,
    ExchangeResults exchanges,
    ExchangeLoop loop,
    FormerCopies former,
    TimeProvider time
) : BackgroundLoop
{
    private static readonly TimeSpan BetweenTries = TimeSpan.FromSeconds(1);

    private volatile ClusterSnapshot _settled = cluster.Now;

    /// <summary>The topology that all parts of this node use, exchanges included.</summary>
    public ClusterSnapshot Settled => _settled;

    /// <summary>
    /// Uses a later topology, which is on the disk, from now on. To be called in order. False if the topology is not later.
    /// </summary>
    public bool Follow(Topology topology)
    {
        var before = cluster.Now;
        if (topology.Epoch.Lineage == before.Epoch.Lineage && topology.Epoch.Number <= before.Epoch.Number)
        {
            return false;
        }

        var next = new ClusterSnapshot(before.Self, topology, new Ring(topology));
        known.Follow(next.Whole.Ring);
        hints.Inherit(SlotSet.OwnedBy(next.Whole.Ring, next.Self).Except(SlotSet.OwnedBy(before.Whole.Ring, before.Self)));
        cluster.Follow(next);
        Wakeup.Set();
        return true;
    }

    /// <summary>Stops, and ends what is under way.</summary>
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        cluster.Settle(cluster.Now);
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        while (true)
        {
            await Wakeup.WaitAsync();
            Stopping.ThrowIfCancellationRequested();
            var next = cluster.Now;
            if (!ReferenceEquals(next, _settled) && !await SettleAsync(next))
            {
                // The disk takes no writes now, and nothing may be copied from here before it does.
                await Task.Delay(BetweenTries, time, Stopping);
                Wakeup.Set();
            }
        }
    }

    private async Task<bool> SettleAsync(ClusterSnapshot next)
    {
        await marks.RestampAsync();
        var isSafe = await StoreBarrier.PassAsync(store);
        cluster.Settle(next);
        if (!isSafe)
        {
            return false;
        }

        rounds.Follow(next);
        exchanges.Follow(rounds.Sharing());
        _settled = next;
        loop.Follow(next);
        former.Follow();
        return true;
    }
}
