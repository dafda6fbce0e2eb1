using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>The delivery of a page of hints, and of a single hint.</summary>
internal sealed partial class HintDelivery
{
    private bool IsUnreadableForLong(ref long since)
    {
        if (since == 0)
        {
            since = time.GetTimestamp();
        }

        return time.GetElapsedTime(since) > UnreadableMax;
    }

    // Drops hints that are too old, unless they count towards W.
    private async Task<PageEnd> SweepAsync(NodeId target, DeliveryState state, IReadOnlyList<StoreRecord> page)
    {
        foreach (var record in page)
        {
            await DropIfTooOldAsync(record);
        }

        return PageEnd.Done;
    }

    private async Task DropIfTooOldAsync(StoreRecord record)
    {
        var target = record.Key.Target;
        var slot = record.Key.Slot;
        if (HintFormat.Decode(record.Key, record.Bytes) is not { } hint)
        {
            await hintStore.LoseAsync(record);
        }
        else if (!hint.Counts && UnixTime.From(time.GetUtcNow()) - hint.Since > limits.AgeMax && await hintStore.RemoveAsync(record))
        {
            logger.TooOld(1, target, slot);
            hintStore.Miss(target, slot);
        }
    }

    private async Task<PageEnd> DeliverAsync(NodeId target, DeliveryState state, IReadOnlyList<StoreRecord> page)
    {
        var snapshot = cluster().Whole;
        if (!await WaitForGrantsAsync(snapshot, target, page, state.Window))
        {
            return PageEnd.Stop;
        }

        var ends = await Task.WhenAll(page.Select(record => DeliverAsync(snapshot, record, state.Window.IsWide)).ToList());
        Interlocked.Add(ref state.Delivered, ends.Count(end => end == PageEnd.Done));
        return ends.Max();
    }

    private async Task<PageEnd> DeliverAsync(ClusterSnapshot snapshot, StoreRecord record, bool isBackground)
    {
        var target = record.Key.Target;
        if (HintFormat.Decode(record.Key, record.Bytes) is not { } hint)
        {
            await DropIfTooOldAsync(record);
            return PageEnd.Done;
        }

        var store = new PeerRequest.Store(record.Key.Key, hint.Container, Durability.Fsync, TellHigher: false, Completes: false)
        {
            IsBackground = isBackground,
        };
        var end = IsForTargetOnly(snapshot, record.Key.Slot, target, hint)
            ? await GiveAsync(snapshot, target, store, record)
            : await RerouteAsync(snapshot, store, hint, record);
        if (end == PageEnd.Done && await hintStore.RemoveAsync(record))
        {
            counters.CountDeliveredHint();
        }

        return end;
    }

    // True if delivering the hint to its target is enough, as it usually is. But if owners have changed, a hint that counts towards W may
    // have been kept in place of a removed member, and has to go to the current owners (docs/protocols/moves.md, rule 23).
    private static bool IsForTargetOnly(ClusterSnapshot snapshot, Slot slot, NodeId target, HintRecord hint) =>
        snapshot.IsMember(target)
        && snapshot.Ring.IsOwner(slot, target)
        && (!hint.Counts || (snapshot.Topology.Former.IsEmpty && snapshot.Topology.SinceOf(slot) == 1));

    // Gives the hint to all its receivers. For one that does not take it now, a hint is kept under that owner's id.
    private async Task<PageEnd> RerouteAsync(ClusterSnapshot snapshot, PeerRequest.Store store, HintRecord hint, StoreRecord record)
    {
        var end = PageEnd.Done;
        var target = record.Key.Target;

        // Only a pass whose target is in another region calls other regions. Any other pass keeps a new hint for each distant owner, which
        // that owner's own pass delivers.
        var staysNear = snapshot.IsNear(target) || snapshot.Ring.Member(target) is null;
        foreach (var owner in ReceiversOf(snapshot, record.Key))
        {
            if (staysNear && !snapshot.IsNear(owner) && await (await KeepForAsync(owner)).Stored == StoreWrite.Done)
            {
                continue;
            }

            if (await GiveAsync(snapshot, owner, store, record) == PageEnd.Done)
            {
                continue;
            }

            var canKeepNewHint = owner != snapshot.Self && owner != target;
            if (!canKeepNewHint || await (await KeepForAsync(owner)).Stored != StoreWrite.Done)
            {
                end = PageEnd.Failed;
            }
        }

        return end;

        ValueTask<LocalWrite> KeepForAsync(NodeId owner) =>
            hintStore.KeepAsync(owner, store.Key, hint.Container, Durability.Fsync, hint.Counts);
    }

    // Returns the owners in the target's region, and those of each group in which the hint may have counted: the key's own, and that of
    // this node's region, on which global keys fall back. Without regions these are all owners.
    private static NodeId[] ReceiversOf(ClusterSnapshot snapshot, StoreKey hint) =>
        Array.FindAll(snapshot.Ring.AllOwners(hint.Slot).ToArray(), owner =>
            snapshot.IsMember(owner)
            && (
                snapshot.For(hint.Key).Ring.IsOwner(hint.Slot, owner)
                || snapshot.Fallback.Ring.IsOwner(hint.Slot, owner)
                || snapshot.Topology.RegionOf(owner) == snapshot.Topology.RegionOf(hint.Target)
            )
        );

    private async Task<PageEnd> GiveAsync(ClusterSnapshot snapshot, NodeId owner, PeerRequest.Store store, StoreRecord record)
    {
        if (owner == snapshot.Self)
        {
            var local = await replica.MergeAsync(store.Key, store.Container, Durability.Fsync, completes: false);
            return await local.Stored == StoreWrite.Done ? PageEnd.Done : PageEnd.Failed;
        }

        var epoch = snapshot.EpochOf(record.Key.Slot);
        var reply = await links.CallAsync(owner, epoch, store, Deadline.After(CallTimeout, time), _stopping.Token);
        if (reply is PeerReply.Stale(var stamp))
        {
            // The owner refuses copies that were read before its stamp changed, since such a hint may have been dropped meanwhile. So the
            // hint is read again, and resent with the new stamp if it is still here, unchanged.
            if (await hintStore.RecordAsync(record.Key, _stopping.Token) is not { } now || !now.Bytes.Span.SequenceEqual(record.Bytes.Span))
            {
                return PageEnd.Failed;
            }

            reply = await links.CallAsync(owner, epoch, store with { Stamp = stamp }, Deadline.After(CallTimeout, time), _stopping.Token);
        }

        return reply switch
        {
            PeerReply.Stale => PageEnd.Failed,
            PeerReply.Stored => PageEnd.Done,
            PeerReply.Refused { Reason: not StoreWrite.Overloaded } => PageEnd.Failed,
            _ => PageEnd.Stop,
        };
    }

    // Waits until the receiver is ready. A page for a target that is no longer a member goes to several owners, and each is asked for room
    // for all of it.
    private async Task<bool> WaitForGrantsAsync(ClusterSnapshot snapshot, NodeId target, IReadOnlyList<StoreRecord> page, HintWindow window)
    {
        var receivers = snapshot.Ring.Member(target) is not null
            ? [target]
            : page.SelectMany(record => ReceiversOf(snapshot, record.Key)).Where(snapshot.IsNear).Distinct().Order().ToList();
        var bytes = page.Sum(record => (long)record.Bytes.Length);
        var ask = new PeerRequest.AskRoom(page.Count, bytes, (byte)Math.Ceiling(foreground.Spend(bytes) * 64));
        foreach (var receiver in receivers.Where(receiver => receiver != snapshot.Self))
        {
            if (!await WaitForGrantAsync(snapshot, receiver, ask, window) && receiver == target)
            {
                return false;
            }
        }

        return true;
    }

    private async Task<bool> WaitForGrantAsync(ClusterSnapshot snapshot, NodeId receiver, PeerRequest.AskRoom ask, HintWindow window)
    {
        while (true)
        {
            var asked = time.GetTimestamp();
            var reply = await links.CallAsync(receiver, snapshot.Epoch, ask, Deadline.After(CallTimeout, time), _stopping.Token);
            if (reply is not PeerReply.Room room)
            {
                return false;
            }

            window.Observe(time.GetElapsedTime(asked), room.Wait);
            var wait = room.Wait < CallTimeout ? room.Wait : CallTimeout;
            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait, time, _stopping.Token);
            }

            if (room.Granted)
            {
                return true;
            }
        }
    }
}
