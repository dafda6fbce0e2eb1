using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>
/// Restores a key to owners whose disk garbled it. An owner that may have lost writes of a key is <em>unknowing</em>. It <em>knows</em> the
/// key again once it holds the merged content of N - W + 1 others that know it: every write that W owners acknowledged is with one of
/// those. The merged content of all others will do as well, whatever they know, since nobody has more to give. Otherwise owners that lost
/// something at the same time would wait for each other for ever. But if none of them knows the key and none has anything of it, the loss
/// is reported, not hidden. The only owner of a key knows it again as soon as the key has been written anew.
/// </summary>
/// <remarks>
/// A record may be damaged again during the repair, and lose a newly acknowledged write that the other owners' answers lack. So an owner
/// accepts a container as complete only if it carries the owner's stamp, which changes whenever a record is lost. Otherwise the owner
/// refuses it and returns its stamp, and the others are asked again.
/// <para>
/// With regions, the sources depend on the groups of the damaged owner, and may be far away (docs/protocols/regions.md, rule 9). So each
/// owner restores only its own records, and no read waits for that.
/// </para>
/// </remarks>
internal sealed class RecordHealing(
    NodeCounters counters,
    IPeers peers,
    Replica replica,
    QuorumReadCallServices quorumReadCallServices,
    QuorumWriteCallServices quorumWriteCallServices,
    NodeLimits limits,
    TimeProvider time
)
{
    // The keys being repaired in the background, at most one per read under way. Also the lock that guards them.
    private readonly HashSet<Key> _underway = [];

    /// <summary>The number of keys that are being repaired in the background.</summary>
    public int Count
    {
        get
        {
            lock (_underway)
            {
                return _underway.Count;
            }
        }
    }

    /// <summary>Starts to repair a key in the background, unless a repair is already running.</summary>
    public async Task BeginAsync(ClusterSnapshot cluster, Key key, OwnerSet unknowing)
    {
        lock (_underway)
        {
            if (!_underway.Add(key))
            {
                return;
            }
        }

        counters.CountReadRepair();
        await HealAsync(cluster, key, unknowing, Deadline.After(limits.Timeout, time));
        lock (_underway)
        {
            _underway.Remove(key);
        }
    }

    /// <summary>
    /// Restores the key to the owners that answered that they do not know it. <paramref name="givesUp"/>: true to treat what no owner has
    /// as absent from now on.
    /// </summary>
    public async ValueTask<HealingEnd> HealAsync(
        ClusterSnapshot cluster,
        Key key,
        OwnerSet unknowing,
        Deadline deadline,
        bool givesUp = false
    )
    {
        var slot = Slot.Of(key);
        var quorums = cluster.Ring.QuorumsOf(slot);
        var others = quorums.Copies - quorums.Writes + 1;
        var all = cluster.Ring.AllOwners(slot).Length;
        if ((others >= quorums.Copies && all > 1) || all > OwnerSet.OwnersMax || HasGroups(cluster, slot))
        {
            return HealingEnd.Open;
        }

        var stamps = new Dictionary<int, ulong>();
        for (var tries = 0; ; tries++)
        {
            if (cluster.PositionOfSelf(slot) is >= 0 and var self)
            {
                stamps[self] = replica.StampOf(slot);
            }

            if (
                ((all > 1 ? await ReadSomeAsync(cluster, key, others, deadline) : null) ?? await ReadAllAsync(cluster, key, deadline))
                is not { } read
            )
            {
                return HealingEnd.Open;
            }

            if (read.Answers == 0 && read.Merged.IsEmpty && !givesUp)
            {
                return HealingEnd.NobodyHasAny;
            }

            var holders = 0;
            for (var owner = 0; owner < all; owner++)
            {
                holders += (owner < quorums.Copies && (read.HoldsMerged(owner) || read.IsStale(owner))) || unknowing.Has(owner) ? 1 : 0;
            }

            var needed = OwnersNeeded.Any(all, holders);
            var writing = WriteBack.Begin(
                quorumWriteCallServices,
                limits,
                cluster,
                key,
                read,
                needed,
                deadline,
                onlyStale: true,
                unknowing,
                stamps: stamps
            );
            if ((await writing.DecideAsync()).State == WriteState.Done)
            {
                return HealingEnd.Whole;
            }

            // Each owner may refuse once, to return its stamp.
            if (tries == all || !writing.CopyStamps(stamps))
            {
                return HealingEnd.Open;
            }
        }
    }

    /// <summary>Restores this node's record of a key that it owns.</summary>
    public ValueTask<HealingEnd> HealOwnAsync(ClusterSnapshot cluster, Key key, Deadline deadline) =>
        HasGroups(cluster, Slot.Of(key))
            ? HealFromGroupsAsync(cluster.Whole, key, deadline)
            : HealAsync(cluster.Voters, key, OwnerSet.Of(cluster.Voters.PositionOfSelf(Slot.Of(key))), deadline);

    private static bool HasGroups(ClusterSnapshot cluster, Slot slot) =>
        !cluster.Topology.Regions.IsEmpty && cluster.Whole.Ring.AllOwners(slot).Length > 1;

    private async ValueTask<HealingEnd> HealFromGroupsAsync(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        var slot = Slot.Of(key);
        var losses = replica.LossesOf(slot);
        var answers = await AskAllAsync(cluster, key, deadline);
        var knowing = default(OwnerSet);
        var answered = default(OwnerSet);
        var merged = Container.Empty;
        for (var owner = 0; owner < answers.Length; owner++)
        {
            if (answers[owner] is { } held)
            {
                merged = merged.Merge(held.Container);
                answered.Add(owner);
                if (!held.Unknowing)
                {
                    knowing.Add(owner);
                }
            }
        }

        // Use the current stamp, and compare the number of losses instead. Reports and anti-entropy change the stamp too, so a stamp from
        // before a long round trip might never be accepted.
        var arrival = new Arrival(IsForeign: false, default, replica.StampOf(slot)) { Since = cluster.Topology.SinceOf(slot) };
        var sources = new RefillSources(cluster.Ring, slot, cluster.Self, knowing, answered);
        if (replica.LossesOf(slot) != losses || !(sources.CoverLoss() || sources.AreAllOwners))
        {
            return HealingEnd.Open;
        }

        if (knowing.Count == 0 && merged.IsEmpty)
        {
            return HealingEnd.NobodyHasAny;
        }

        var local = await replica.MergeAsync(key, merged, Durability.Fsync, completes: true, arrival);
        return await local.Stored == StoreWrite.Done && local.Refusal == CopyRefusal.None ? HealingEnd.Whole : HealingEnd.Open;
    }

    private async ValueTask<ReadQuorum?> ReadSomeAsync(ClusterSnapshot cluster, Key key, int needed, Deadline deadline)
    {
        var quorumCall = new QuorumReadCall(quorumReadCallServices, home: null).Begin(
            cluster,
            key,
            needed,
            sloppy: false,
            deadline,
            containersOnly: true,
            own: null,
            CancellationToken.None
        );
        var state = await quorumCall.DecideAsync();
        return state is ReadState.Agreed or ReadState.NeedsRepair && quorumCall.Fold() is { CanRestore: true } read ? read : null;
    }

    // While the slot moves, this includes the owners that answer no reads: they may hold what nobody else does. A removed owner has no more
    // to give.
    private async ValueTask<ReadQuorum?> ReadAllAsync(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        var slot = Slot.Of(key);
        var owners = cluster.Ring.AllOwners(slot).ToArray();
        var readable = cluster.Ring.Owners(slot).Length;
        var answers = await AskAllAsync(cluster, key, deadline);
        var read = new ReadQuorum(readable, needed: 1, owners.Length - readable);
        for (var owner = 0; owner < owners.Length; owner++)
        {
            if (answers[owner] is not { } held)
            {
                if (cluster.IsMember(owners[owner]))
                {
                    return null;
                }

                read.AddFailure(owner);
            }
            else if (owner >= readable)
            {
                read.AddStandIn(owner, held.Container);
            }
            else if (held.Unknowing)
            {
                read.AddUnknowing(owner, held.Container);
            }
            else
            {
                read.AddContainer(owner, held.Container);
            }
        }

        return read;
    }

    private Task<PeerReply.Held?[]> AskAllAsync(ClusterSnapshot cluster, Key key, Deadline deadline) =>
        Task.WhenAll(
            cluster
                .Ring.AllOwners(Slot.Of(key))
                .ToArray()
                .Select(owner => cluster.IsMember(owner) ? AskAsync(cluster, owner, key, deadline) : Task.FromResult<PeerReply.Held?>(null))
        );

    private async Task<PeerReply.Held?> AskAsync(ClusterSnapshot cluster, NodeId owner, Key key, Deadline deadline)
    {
        if (owner != cluster.Self)
        {
            return await peers.CallAsync(
                    owner,
                    cluster.EpochOf(Slot.Of(key)),
                    new PeerRequest.ReadContainer(key),
                    deadline,
                    CancellationToken.None
                ) as PeerReply.Held;
        }

        try
        {
            var own = await replica.ReadAsync(key, CancellationToken.None).AsTask().WaitAsync(deadline.Remaining(time), time);
            return own.Trouble == RecordTrouble.Unreadable ? null : new PeerReply.Held(own.Container, own.Unknowing);
        }
        catch (TimeoutException)
        {
            return null; // a slow disk
        }
    }
}

/// <summary>Outcomes of restoring a key to its owners.</summary>
internal enum HealingEnd : byte
{
    /// <summary>Too few owners answered, or could store the key. To be tried again.</summary>
    Open,

    /// <summary>All owners that needed the repair have a complete copy again.</summary>
    Whole,

    /// <summary>All owners have answered, and all have lost the whole record.</summary>
    NobodyHasAny,
}
